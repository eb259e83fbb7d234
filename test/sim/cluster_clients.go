package sim

import (
	"slices"
	"time"

	"kith.example/actors/entity"
)

// clients holds the state of a Cluster's simulated clients.
type clients struct {
	all        []*client
	queries    []*pendingQuery
	attempts   map[*entity.Call]*attempt
	latest     map[sender]int // serial of each sender's last processed request
	requests   int            // total number of requests
	unanswered int            // pending commands and queries
}

func newClients() clients {
	return clients{attempts: map[*entity.Call]*attempt{}, latest: map[sender]int{}}
}

// client sends one device's commands to a node. After a disconnect, it retries them in order on a random
// node. It abandons commands without a request ID, unless it knows that they did not run.
type client struct {
	caller entity.Caller
	node   *Node // nil while disconnected
	open   []*request
}

// request is a command that must take effect at most once across all its attempts.
type request struct {
	call    *entity.Call
	serial  int
	began   time.Duration
	last    *attempt // nil until sent
	reached bool     // an attempt's Step is durable
	done    bool     // an attempt has changed rows
}

// attempt is one submission of a request to a node.
type attempt struct {
	*request
	left    bool   // the client has disconnected
	denied  bool   // the node reported that the command did not run
	batch   *batch // batch of the latest Step; nil if none has run
	outcome string // formatted outcome of the latest Step
}

// A pendingQuery is a query that has no reply yet.
type pendingQuery struct {
	call *entity.Call
	node *Node // nil if the query must be resent
}

// dropOneIn is how many commands a client sends, on average, before its connection breaks.
const dropOneIn = 25

func (c *Cluster) submit(call *entity.Call) {
	c.unanswered++
	if call.Method.ReadOnly() {
		c.queries = append(c.queries, &pendingQuery{call: call})
		c.reconnect()
		return
	}
	i := slices.IndexFunc(c.all, func(cl *client) bool { return cl.caller == call.Caller })
	if i < 0 {
		i = len(c.all)
		c.all = append(c.all, &client{caller: call.Caller})
	}
	cl := c.all[i]
	c.requests++
	cl.open = append(cl.open, &request{call: call, serial: c.requests, began: c.w.elapsed})
	c.send(cl)
	if !c.w.lastRun && c.oneIn(dropOneIn) {
		c.drop(cl)
	}
}

// reconnect assigns nodes to disconnected clients and resends their calls.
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

// leave disconnects all clients from n.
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
		r.last.left = true
		if r.call.RequestID != "" || r.last.denied {
			return false
		}
		c.unanswered--
		return true
	})
}

// send submits the requests that cl has not yet sent on its current connection.
func (c *Cluster) send(cl *client) {
	if cl.node == nil && len(cl.open) > 0 && len(c.nodes) > 0 {
		cl.node = c.anyNode()
	}
	for i := 0; cl.node != nil && i < len(cl.open); i++ {
		r := cl.open[i]
		n := cl.node
		if r.last != nil && !r.last.left {
			continue
		}
		call := new(*r.call)
		a := &attempt{request: r}
		if r.last != nil && !r.last.denied {
			c.Counts["calls repeated by clients"]++
			if c.NewIDs {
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

// onStep checks that an attempt runs only once. When the Step is durable, it also checks that the request
// took effect at most once and in order.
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
	a.batch = c.queued
	a.outcome = Format(entity.Outcome{Reply: out.Reply, Err: out.Err})
	does := out.Err == nil && !out.Repeat && len(out.Writes) > 0
	recent := c.w.elapsed-a.began < time.Hour // Request IDs eventually expire.
	c.w.check.queued.effects = append(c.w.check.queued.effects, func() {
		if does && a.done && recent {
			c.w.fail("%s with the request id %q has taken effect twice", call.Method.Name, call.RequestID)
		}
		// Skip the order check for abandoned requests, which may arrive at any time, and for paced
		// methods, which may be answered without a Step.
		if from := (sender{call.Caller, call.To}); !a.reached && (call.RequestID != "" || !a.left) && call.Method.Pace == 0 {
			if a.serial < c.latest[from] {
				c.w.fail("%s of %s/%s was processed after a later call", call.Method.Name, call.Caller.User, call.Caller.Device)
			}
			c.latest[from] = a.serial
		}
		a.reached = true
		a.done = a.done || does
	})
}

// onResult checks that an attempt's result matches the outcome of a committed Step.
func (c *Cluster) onResult(cl *client, a *attempt, n *Node, res entity.Result) {
	call := a.call
	code := entity.Code(0)
	if res.Err != nil {
		code = res.Err.Code
	}
	got := Format(entity.Outcome{Reply: res.Reply, Err: res.Err})
	switch {
	case code == entity.Unknown, code == entity.Overloaded && a.batch == nil:
		a.denied = code == entity.Overloaded
		if !a.left {
			c.drop(cl)
		}
		return
	case call.Method.Pace != 0, call.To.Tenant != call.Caller.Tenant: // These calls may be answered without a Step.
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
	c.unanswered--
	c.releasedRevision = max(c.releasedRevision, n.revision())
	c.Counts["commands answered"]++
	c.w.check.onReply(res)
}

// runQueryAt runs a linearizable query on n, and checks that n has every commit that any client has
// already seen.
func (c *Cluster) runQueryAt(q *pendingQuery, n *Node) {
	heard := c.releasedRevision
	q.node = n
	n.endpoint.Confirm(func(sure bool) {
		switch {
		case n.stopped:
		case !sure:
			q.node = nil
		case n.revision() < heard:
			c.w.fail("%s would answer a query at revision %d, but a client has seen revision %d", n, n.revision(), heard)
		default:
			n.Query(q.call, func(res entity.Result) {
				c.queries = slices.DeleteFunc(c.queries, func(other *pendingQuery) bool { return other == q })
				c.unanswered--
				c.Counts["queries answered"]++
				c.w.check.checkQuery(n.Replica, q.call, res)
			})
		}
	})
}
