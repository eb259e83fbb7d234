package session

import (
	"sync"

	"github.com/centrifugal/protocol"

	"kith/gateway/wire"
)

const (
	// maxReplyBytes bounds one reply. Features split their results into pages that are
	// smaller. A larger reply is refused, so that no phone has to load it.
	maxReplyBytes = 256 << 10
	// unauthenticatedBytes is the budget of a queue before the token is verified. It is
	// enough for a refusal or a ping, and for the reply to connect.
	unauthenticatedBytes = 64 << 10

	// firstBufferBytes is a size of Go's allocator, and no power of two: else the beginnings of all
	// buffers would compete for the same few places in the processor's caches.
	firstBufferBytes = 3456
	// keptBufferBytes bounds the buffers that are returned to the pool, so that a burst
	// does not use memory forever.
	keptBufferBytes = 64 << 10
)

// queue has the data that waits to be written to one connection: whole frames, in
// order. It has a buffer only while there is such data.
type queue struct {
	buf      *buffer
	frames   int  // in buf
	unsent   int  // bytes that the socket had not accepted after the last write
	budget   int  // bytes
	notified bool // Conn.Dirty was called for the current data
}

type buffer struct{ b []byte }

var buffers = sync.Pool{New: func() any { return &buffer{make([]byte, 0, firstBufferBytes)} }}

func getBuffer() *buffer { return buffers.Get().(*buffer) }

func (b *buffer) release() {
	if b != nil && cap(b.b) <= keptBufferBytes {
		b.b = b.b[:0]
		buffers.Put(b)
	}
}

// pending returns the number of bytes that wait in the queue or were not accepted by the
// socket yet.
func (q *queue) pending() int {
	if q.buf == nil {
		return q.unsent
	}
	return q.unsent + len(q.buf.b)
}

// stalled reports whether the socket did not accept everything in the last write.
func (q *queue) stalled() bool { return q.unsent > 0 }

// acceptsSignal reports whether a signal may be queued: only while the queue is less than
// half full.
func (q *queue) acceptsSignal(n int) bool { return q.pending()+n <= q.budget/2 }

// acceptsEvent reports whether an event may be queued. An empty queue accepts any event.
func (q *queue) acceptsEvent(n int) bool {
	pending := q.pending()
	return pending == 0 || pending+n <= q.budget
}

// acceptsReply reports whether a reply may be queued. A reply is not stored anywhere else,
// and the client has requested it. So replies may exceed the budget, up to a limit.
func (q *queue) acceptsReply(n int) bool { return q.pending()+n <= 2*q.budget+maxReplyBytes }

// room returns how many bytes of missed events may be queued. They may use half of the
// budget, so that the other half is left for new events.
func (q *queue) room() int { return q.budget/2 - q.pending() }

func (q *queue) open() *buffer {
	if q.buf == nil {
		q.buf = getBuffer()
	}
	return q.buf
}

// append adds whole frames.
func (q *queue) append(frames []byte, n int) {
	b := q.open()
	b.b = append(b.b, frames...)
	q.frames += n
}

// take empties the queue. The caller must release the buffer. It is nil if the queue was
// empty.
func (q *queue) take() (b *buffer, frames int) {
	b, frames = q.buf, q.frames
	q.buf, q.frames, q.notified = nil, 0, false
	return b, frames
}

// drop discards the queued data.
func (q *queue) drop() {
	b, _ := q.take()
	b.release()
}

// appendFramed appends a frame. fill appends its payload.
func appendFramed(dst []byte, p wire.Protocol, fill func([]byte) []byte) []byte {
	mark := len(dst)
	return p.Close(fill(p.Open(dst)), mark)
}

// appendReply appends a reply or a push in a frame of its own. It panics if r cannot be
// encoded. That would be a bug, because texts from clients were checked when they
// arrived.
func appendReply(dst []byte, p wire.Protocol, r *protocol.Reply) []byte {
	return appendFramed(dst, p, func(dst []byte) []byte {
		out, err := p.AppendReply(dst, r)
		if err != nil {
			panic("session: a reply cannot be encoded: " + err.Error())
		}
		return out
	})
}
