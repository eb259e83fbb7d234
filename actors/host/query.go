package host

import (
	"kith.example/actors/entity"
)

// Query runs a query on the durable view, in the pool.
func (r *Replica) Query(call *entity.Call, done func(entity.Result)) {
	policy := r.policyOf(call)
	if policy == nil {
		done(entity.Result{Err: errTenantNotServed})
		return
	}
	asked := r.Clock.Elapsed()
	r.enqueueRead(call.Caller, forQueries, call.Canceled, func(refusal *entity.Error) {
		if refusal == nil && call.Canceled != nil && r.Clock.Elapsed()-asked > maxQueryTime {
			r.metrics.overloaded.Inc()
			refusal = entity.ErrServerOverloaded
		}
		if refusal != nil {
			done(entity.Result{Err: limitError(refusal, isClientRequest(call))})
			return
		}
		read := r.beginRead(r.Storage.Snapshot())
		defer read.end()
		read.watchdog.canceled = call.Canceled
		if !read.Owns(call.To) {
			done(entity.Result{Err: ErrShardMoved})
			return
		}
		out := read.registry.Query(&read.store, call, read.env(policy))
		r.recordFaults(call.Method.Name, &out)
		done(read.result(&out))
	})
}

// enqueueRead schedules answer on the fair queue. answer receives an error if the queue is full or the
// caller has disconnected.
func (r *Replica) enqueueRead(who entity.Caller, why readClass, gone func() bool, answer func(refusal *entity.Error)) {
	r.inFlight.Add(1)
	refusal := r.queue.add(who, why, readTask{run: answer, canceled: gone}, func() bool { return r.Scheduler.Query(r.runNextRead) })
	if refusal != nil {
		r.metrics.overloaded.Inc()
		r.reply(answer, refusal)
	}
}

// WithView runs look in the query pool with a View of the user's own entity, and waits for it to return.
// The view reads the rows of other replica sets remotely, and not at one instant.
func (r *Replica) WithView(who entity.Caller, look func(v *entity.View)) *entity.Error {
	policy := r.Policy(who.Tenant)
	if policy == nil {
		return errTenantNotServed
	}
	done := make(chan *entity.Error, 1)
	r.enqueueRead(who, forQueries, nil, func(refusal *entity.Error) {
		if refusal != nil {
			done <- refusal
			return
		}
		read := r.beginRead(r.clusterView())
		defer read.end()
		env := entity.Env{
			Now:             r.Now(),
			SystemTime:      r.Clock.Now(),
			Policy:          policy,
			LastWrite:       r.lastWrites.last,
			LastWriteBound:  r.lastWrites.bound,
			LastDialogWrite: r.lastWrites.lastOfDialogs,
			Incarnation:     r.incarnation(),
		}
		if read.Owns(who.Ref()) { // The node does not see the writes to other sets' users.
			env.Results = &r.results
		}
		out := read.registry.WithView(read.view, who, env, look)
		r.recordFaults("user view", &out)
		done <- out.Err
	})
	return <-done
}

// runNextRead runs the next read task, followed by any tasks that its completion unblocks.
func (r *Replica) runNextRead() {
	for again := true; again; {
		q, of, gone := r.queue.next()
		for _, left := range gone {
			r.metrics.dropped.Inc()
			r.reply(left.run, errQueryCanceled)
		}
		if of == nil {
			return
		}
		r.reply(q.run, nil)
		again = r.queue.finish(of)
	}
}

// Positions reads the positions of logs for one viewer. It calls done with them from
// another goroutine, in the order of refs. gone may be nil; if it returns true, the viewer
// has disconnected and nothing is read.
func (r *Replica) Positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position)) {
	policy := r.Policy(viewer.Tenant)
	fail := func(err *entity.Error) {
		all := make([]entity.Position, len(refs))
		for i, ref := range refs {
			all[i] = entity.Position{Ref: ref, Err: err}
		}
		done(all)
	}
	if policy == nil {
		fail(errTenantNotServed)
		return
	}
	r.enqueueRead(viewer, forLogs, gone, func(refusal *entity.Error) {
		if refusal != nil {
			fail(refusal)
			return
		}
		all := make([]entity.Position, len(refs))
		for i, ref := range refs {
			read := r.beginRead(r.Storage.Snapshot())
			all[i] = read.position(ref, viewer, policy)
			read.end()
		}
		done(all)
	})
}

// Replay reads at most limit events of a log after a seq, as one viewer may see them. It
// calls done from another goroutine. For gone, see Positions.
func (r *Replica) Replay(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	policy := r.Policy(viewer.Tenant)
	if policy == nil || ref.Tenant != viewer.Tenant {
		done(entity.Page{Err: entity.ErrLogNotFound})
		return
	}
	r.enqueueRead(viewer, forLogs, gone, func(refusal *entity.Error) {
		if refusal != nil {
			done(entity.Page{Err: refusal})
			return
		}
		read := r.beginRead(r.Storage.Snapshot())
		page := entity.Page{Err: ErrShardMoved}
		if read.Owns(ref) {
			page = read.registry.Replay(read.view, ref, viewer, policy, after, limit)
		}
		read.end()
		r.recordReadFault(ref, page.Fault)
		done(page)
	})
}

// recordReadFault logs and counts a log that could not be read.
func (r *Replica) recordReadFault(ref entity.Ref, fault error) {
	if fault != nil {
		r.metrics.unreadable.Inc()
		r.Log.Error("failed to read event log", "kind", ref.Kind.String(), "error", fault)
	}
}

// meteredReader counts the rows and bytes read, including those of asks, so that the caller can be
// charged.
type meteredReader struct {
	entity.Reader
	rows, bytes int
}

// Get implements entity.Reader. A missing row counts as one.
func (m *meteredReader) Get(key []byte) (val []byte, ok bool, err error) {
	val, ok, err = m.Reader.Get(key)
	m.rows++
	m.bytes += len(val)
	return val, ok, err
}

// Scan implements entity.Reader. An empty range counts as one row.
func (m *meteredReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	rows := 0
	err := m.Reader.Scan(lower, upper, reverse, func(key, val []byte) bool {
		rows++
		m.bytes += len(val)
		return yield(key, val)
	})
	m.rows += max(1, rows)
	return err
}

// A lazyIndex opens a view of the index when it is first read, because most queries never do.
type lazyIndex struct {
	of   *Replica
	view entity.Snapshot
}

func (l *lazyIndex) open() entity.Reader {
	if l.view == nil {
		l.view = l.of.Index.Snapshot()
	}
	return l.view
}

func (l *lazyIndex) close() {
	if l.view != nil {
		l.of.closeView(l.view)
	}
}

// Get implements entity.Reader.
func (l *lazyIndex) Get(key []byte) ([]byte, bool, error) { return l.open().Get(key) }

// Scan implements entity.Reader.
func (l *lazyIndex) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return l.open().Scan(lower, upper, reverse, yield)
}
