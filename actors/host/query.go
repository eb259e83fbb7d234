package host

import (
	"kith/actors/entity"
)

// query runs a query on the durable view, in the pool.
func (c *Core) query(call *entity.Call, policy *entity.Policy, done func(entity.Result)) {
	c.ask(call.Caller, false, call.Gone, func(refusal *entity.Error) {
		if refusal != nil {
			done(entity.Result{Err: refusal})
			return
		}
		view, began := c.reader(call.To), c.Clock.Elapsed()
		defer c.giveBack(view)
		read := &reading{store: meter{Reader: view}, lazy: lazyIndex{core: c}}
		out := c.Registry.Query(&read.store, call, entity.Turn{
			Now: c.Now(), Machine: c.Clock.Now(), Policy: policy, Online: c.Online, Guests: c.Guests, Written: c.written.last, Incarnation: c.Storage.Incarnation(),
			Index: read.withIndex(),
		})
		read.lazy.close()
		c.note(call.Method.Name, &out)
		done(entity.Result{
			Reply: out.Reply, Err: out.Err, Rows: read.store.rows + read.index.rows, Bytes: read.store.bytes + read.index.bytes, Took: c.Clock.Elapsed() - began,
		})
	})
}

// ask calls answer in the pool when it is the caller's turn. answer gets a refusal instead
// if too many queries are waiting, or if the caller has disconnected meanwhile.
func (c *Core) ask(who entity.Caller, logs bool, gone func() bool, answer func(refusal *entity.Error)) {
	c.entered.Add(1)
	refusal := c.lines.add(who, logs, question{answer, gone}, func() bool { return c.Scheduler.Query(c.answerNext) })
	if refusal != nil {
		c.metrics.overloaded.Inc()
		c.reply(answer, refusal)
	}
}

// Look calls look with a View of somebody's own entity on the durable view, when it is their turn,
// and waits until it returns.
func (c *Core) Look(who entity.Caller, look func(v *entity.View)) *entity.Error {
	policy := c.policies[who.Tenant]
	if policy == nil {
		return entity.Errorf(entity.NotFound, "there is no such tenant")
	}
	done := make(chan *entity.Error, 1)
	c.ask(who, false, nil, func(refusal *entity.Error) {
		if refusal != nil {
			done <- refusal
			return
		}
		view := c.Storage.Snapshot()
		defer c.giveBack(view)
		out := c.Registry.Look(view, who, entity.Turn{
			Now: c.Now(), Machine: c.Clock.Now(), Policy: policy, Written: c.written.last, Incarnation: c.Storage.Incarnation(),
		}, look)
		c.note("a look at a user", &out)
		done <- out.Err
	})
	return <-done
}

// errGone is the result of queries whose callers have disconnected.
var errGone = entity.Errorf(entity.Expired, "the caller has disconnected")

// answerNext runs the next question, and then those that have let their turn pass because of it.
func (c *Core) answerNext() {
	for again := true; again; {
		q, of, gone := c.lines.next()
		for _, left := range gone {
			c.metrics.dropped.Inc()
			c.reply(left.answer, errGone)
		}
		if of == nil {
			return
		}
		c.reply(q.answer, nil)
		again = c.lines.answered(of)
	}
}

// Positions reads the positions of logs for one viewer. It calls done with them from
// another goroutine, in the order of refs. gone may be nil; if it returns true, the viewer
// has disconnected and nothing is read.
func (c *Core) Positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position)) {
	policy := c.policies[viewer.Tenant]
	fail := func(err *entity.Error) {
		all := make([]entity.Position, len(refs))
		for i, ref := range refs {
			all[i] = entity.Position{Ref: ref, Err: err}
		}
		done(all)
	}
	if policy == nil {
		fail(entity.Errorf(entity.NotFound, "there is no such tenant"))
		return
	}
	c.ask(viewer, true, gone, func(refusal *entity.Error) {
		if refusal != nil {
			fail(refusal)
			return
		}
		all := make([]entity.Position, len(refs))
		for i, ref := range refs {
			view := c.positionReader(ref)
			all[i] = c.Registry.Position(view, ref, viewer, policy, c.Storage.Incarnation())
			c.giveBack(view)
			c.noteRead(ref, all[i].Fault)
		}
		done(all)
	})
}

// Replay reads at most limit events of a log after a seq, as one viewer may see them. It
// calls done from another goroutine. For gone, see Positions.
func (c *Core) Replay(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	policy := c.policies[viewer.Tenant]
	if policy == nil || ref.Tenant != viewer.Tenant {
		done(entity.Page{Err: entity.Errorf(entity.NotFound, "there is no such log, or you may not read it")})
		return
	}
	c.ask(viewer, true, gone, func(refusal *entity.Error) {
		if refusal != nil {
			done(entity.Page{Err: refusal})
			return
		}
		view := c.reader(ref)
		page := c.Registry.Replay(view, ref, viewer, policy, after, limit)
		c.giveBack(view)
		c.noteRead(ref, page.Fault)
		done(page)
	})
}

// noteRead logs and counts a log that could not be read.
func (c *Core) noteRead(ref entity.Ref, fault error) {
	if fault != nil {
		c.metrics.unreadable.Inc()
		c.Log.Error("a log could not be read", "kind", ref.Kind.String(), "error", fault)
	}
}

// reader returns the durable view, or, with a planted bug, one with rows that are not
// durable.
func (c *Core) reader(ref entity.Ref) entity.Snapshot {
	if c.Planted == entity.UndurableQuery {
		return c.undurable(ref)
	}
	return c.Storage.Snapshot()
}

func (c *Core) positionReader(ref entity.Ref) entity.Snapshot {
	if c.Planted == entity.UndurablePosition {
		return c.undurable(ref)
	}
	return c.Storage.Snapshot()
}

// undurable returns a view with the rows in an entity's memory. Only planted bugs use it.
func (c *Core) undurable(ref entity.Ref) entity.Snapshot {
	view := c.Storage.Snapshot()
	s := &c.shards[ref.Shard()]
	s.mu.Lock()
	defer s.mu.Unlock()
	if b := s.boxes[ref]; b != nil {
		return b.memory.Undurable(view)
	}
	return view
}
