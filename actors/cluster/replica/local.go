package replica

import (
	"bytes"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage/kv"
)

// FailedPositions returns a position with err for each log.
func FailedPositions(err *entity.Error, refs ...entity.Ref) []entity.Position {
	all := make([]entity.Position, len(refs))
	for i, ref := range refs {
		all[i] = entity.Position{Ref: ref, Err: err}
	}
	return all
}

// Local serves a node's own replica set: to the node's sessions, and to the readers of its feeds.
type Local struct {
	*host.Reader // nil during startup, before any client can connect

	Router  *Router
	Machine *StateMachine
	// ReadIndex calls then once the store has every acknowledged write, or with the reason why that is unknown.
	ReadIndex func(then func(refused *entity.Error))
}

// Commands returns the router of the set's commands.
func (o *Local) Commands() *Router         { return o.Router }
func (o *Local) PublishedRevision() uint64 { return o.Reader.Published(entity.Ref{}) }

// WhenCurrent calls read once the store is recent enough. With several sets, that takes a read index: the
// reader may have seen the effect of a write in another set, such as a new chat in the chat list.
func (o *Local) WhenCurrent(read func(), fail func(*entity.Error)) {
	if !o.Sharded() {
		read()
		return
	}
	o.ReadIndex(func(refused *entity.Error) {
		if refused != nil {
			fail(refused)
		} else {
			read()
		}
	})
}

// ReadQuery runs a query on the local store.
func (o *Local) ReadQuery(call *entity.Call, done func(entity.Result)) {
	done = o.Guard(call, done)
	o.WhenCurrent(func() { o.Query(call, done) }, func(err *entity.Error) { done(entity.Result{Err: err}) })
}

// ReadPositions reads the positions of logs.
func (o *Local) ReadPositions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position)) {
	o.WhenCurrent(func() { o.Reader.Positions(viewer, gone, refs, done) }, func(err *entity.Error) { done(FailedPositions(err, refs...)) })
}

// ReadEvents reads a page of a log.
func (o *Local) ReadEvents(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	o.WhenCurrent(func() { o.Reader.Replay(viewer, gone, ref, after, limit, done) }, func(err *entity.Error) { done(entity.Page{Err: err}) })
}

// ReadInitialPositions needs no read index, because the command that connected the device has just been applied.
func (o *Local) ReadInitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	o.Reader.InitialPositions(viewer, gone, heard, done)
}

// ReadSubscribedPositions reads the positions of the subscriptions that another set has listed.
func (o *Local) ReadSubscribedPositions(
	viewer entity.Caller,
	gone func() bool,
	all []entity.Subscription,
	heard map[entity.Ref]uint64,
	done func(entity.InitialPositions),
) {
	o.WhenCurrent(func() { o.SubscribedPositions(viewer, gone, all, heard, done) }, func(err *entity.Error) {
		done(entity.InitialPositions{Positions: FailedPositions(err, viewer.Ref())})
	})
}

// maxPageBytes limits the rows in one page of a remote scan.
const maxPageBytes = 1 << 20

// ReadPage returns one page of a scan.
func ReadPage(view entity.Reader, req *clusterpb.ReadRows) *clusterpb.ReadResult {
	var rows []entity.Write
	size := 0
	full := false
	err := view.Scan(req.Lower, req.Upper, req.Reverse, func(key, val []byte) bool {
		rows = append(rows, entity.Write{Key: bytes.Clone(key), Val: append([]byte{}, val...)})
		size = size + len(key) + len(val)
		full = len(rows) >= int(req.Limit) || size >= maxPageBytes
		return !full
	})
	if err != nil {
		return &clusterpb.ReadResult{Error: entity.Public(err).Proto()}
	}
	return &clusterpb.ReadResult{Rows: kv.AppendWrites(nil, rows), More: full}
}
