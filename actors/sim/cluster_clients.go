package sim

import (
	"slices"
	"time"

	"kith/actors/entity"
)

// clients are those of a Cluster.
type clients struct {
	all        []*client
	queries    []*pendingQuery
	attempts   map[*entity.Call]*attempt
	latest     map[sender]int // the last request that has reached each entity
	requests   int            // so far
	unanswered int            // requests and readings
}

func newClients() clients {
	return clients{attempts: map[*entity.Call]*attempt{}, latest: map[sender]int{}}
}

// A client sends the commands of a device to one node. If it loses that, it repeats them at another one, in order. It
// gives up those without a request id, unless it knows that they were not done.
type client struct {
	caller entity.Caller
	node   *Node // nil: it has no connection
	open   []*request
}

// A request is a command that a client wants done once.
type request struct {
	call    *entity.Call
	serial  int
	began   time.Duration
	last    *attempt // nil: it is not sent
	reached bool     // a Step of it is durable
	done    bool     // one has changed rows
}

// An attempt is a request that was given to a node.
type attempt struct {
	*request
	left    bool   // its client has gone
	denied  bool   // the node has said that it was not done
	batch   *batch // of its last Step; nil: there was none
	outcome string // of that Step
}

// A pendingQuery is a query that has no reply yet.
type pendingQuery struct {
	call *entity.Call
	node *Node // nil: it has to be asked again
}

// dropOneIn is how many commands a client sends, on average, before its connection breaks.
const dropOneIn = 25

func (c *Cluster) submit(call *entity.Call) {
	if c.unanswered++; call.Method.ReadOnly() {
		c.queries = append(c.queries, &pendingQuery{call: call})
		c.reconnect()
		return
	}
	i := slices.IndexFunc(c.all, func(cl *client) bool { return cl.caller == call.Caller })
	if i < 0 {
		i, c.all = len(c.all), append(c.all, &client{caller: call.Caller})
	}
	cl := c.all[i]
	c.requests++
	cl.open = append(cl.open, &request{call: call, serial: c.requests, began: c.w.elapsed})
	if c.send(cl); !c.w.lastRun && c.oneIn(dropOneIn) {
		c.drop(cl)
	}
}

// reconnect lets all go on who have no node.
func (c *Cluster) reconnect() {
	for _, cl := range c.all {
		c.send(cl)
	}
	for _, q := range c.queries {
		if q.node == nil && len(c.nodes) > 0 {
			c.runQueryAt(q, c.anyNode())
		}
	}
}

// leave disconnects all from a node.
func (c *Cluster) leave(n *Node) {
	for _, cl := range c.all {
		if cl.node == n {
			c.drop(cl)
		}
	}
	for _, q := range c.queries {
		if q.node == n {
			q.node = nil
		}
	}
}

func (c *Cluster) drop(cl *client) {
	cl.node = nil
	cl.open = slices.DeleteFunc(cl.open, func(r *request) bool {
		if r.last == nil || r.last.left {
			return false
		}
		if r.last.left = true; r.call.RequestID != "" || r.last.denied {
			return false
		}
		c.unanswered--
		return true
	})
}

// send sends what a client has not sent over its connection.
func (c *Cluster) send(cl *client) {
	if cl.node == nil && len(cl.open) > 0 && len(c.nodes) > 0 {
		cl.node = c.anyNode()
	}
	for i := 0; cl.node != nil && i < len(cl.open); i++ {
		r, n := cl.open[i], cl.node
		if r.last != nil && !r.last.left {
			continue
		}
		call, a := new(*r.call), &attempt{request: r}
		if r.last != nil && !r.last.denied {
			if c.Counts["calls repeated by clients"]++; c.NewIDs {
				call.RequestID += " again"
			}
		}
		r.last = a
		done := func(res entity.Result) { c.onResult(cl, a, n, res) }
		if refused := n.endpoint.Submit(call, done); refused != nil {
			done(entity.Result{Err: refused})
		} else {
			c.attempts[call] = a
		}
	}
}

// onStep checks that an attempt runs once, and later that its request takes effect once and in its turn.
func (c *Cluster) onStep(a *attempt, out *entity.Outcome) {
	call := a.call
	switch {
	case a.denied:
		c.w.fail("%s was run, although its client was told that it was not", call.Method.Name)
	case a.batch != nil && (a.batch.committed || a.batch.term == c.last.number):
		c.w.fail("%s was sent once and run twice", call.Method.Name)
	case a.batch != nil:
		c.Counts["calls run again by the next leader"]++
	}
	a.batch, a.outcome = c.queued, Format(entity.Outcome{Reply: out.Reply, Err: out.Err})
	does := out.Err == nil && !out.Repeat && len(out.Writes) > 0
	recent := c.w.elapsed-a.began < time.Hour // Request ids are not kept for ever.
	c.w.check.queued.effects = append(c.w.check.queued.effects, func() {
		if does && a.done && recent {
			c.w.fail("%s with the request id %q has taken effect twice", call.Method.Name, call.RequestID)
		}
		// One that was given up may come at any time, and one that comes too soon is answered without a Step.
		if from := (sender{call.Caller, call.To}); !a.reached && (call.RequestID != "" || !a.left) && call.Method.Pace == 0 {
			if a.serial < c.latest[from] {
				c.w.fail("%s of %s/%s was processed after a later call", call.Method.Name, call.Caller.User, call.Caller.Device)
			}
			c.latest[from] = a.serial
		}
		a.reached, a.done = true, a.done || does
	})
}

// onResult checks that the result of an attempt is that of its Step, which is committed.
func (c *Cluster) onResult(cl *client, a *attempt, n *Node, res entity.Result) {
	call, code := a.call, entity.Code(0)
	if res.Err != nil {
		code = res.Err.Code
	}
	got := Format(entity.Outcome{Reply: res.Reply, Err: res.Err})
	switch {
	case code == entity.Unknown, code == entity.Overloaded && a.batch == nil:
		if a.denied = code == entity.Overloaded; !a.left {
			c.drop(cl)
		}
		return
	case call.Method.Pace != 0, call.To.Tenant != call.Caller.Tenant: // They may be answered without a Step.
	case a.batch == nil || !a.batch.committed:
		c.w.fail("%s has answered %s, which is not committed: %s", n, call.Method.Name, got)
	case got != a.outcome:
		c.w.fail("%s has answered %s with\n%s\nwant\n%s", n, call.Method.Name, got, a.outcome)
	}
	if a.left {
		return
	}
	if !slices.Contains(cl.open, a.request) {
		c.w.fail("%s has answered %s twice", n, call.Method.Name)
	}
	cl.open = slices.DeleteFunc(cl.open, func(r *request) bool { return r == a.request })
	c.unanswered, c.releasedRevision = c.unanswered-1, max(c.releasedRevision, n.revision())
	c.Counts["commands answered"]++
	c.w.check.onReply(res)
}

// runQueryAt runs a query at a node, when that is sure to have all that any client has heard before.
func (c *Cluster) runQueryAt(q *pendingQuery, n *Node) {
	heard := c.releasedRevision
	q.node = n
	n.endpoint.Confirm(func(sure bool) {
		switch {
		case n.stopped:
		case !sure:
			q.node = nil
		case n.revision() < heard:
			c.w.fail("%s would answer a query at commit %d, and a client has heard of %d", n, n.revision(), heard)
		default:
			n.Query(q.call, func(res entity.Result) {
				c.queries = slices.DeleteFunc(c.queries, func(other *pendingQuery) bool { return other == q })
				c.unanswered--
				c.Counts["queries answered"]++
				c.w.check.checkQuery(q.call, res)
			})
		}
	})
}
