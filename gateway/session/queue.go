package session

import (
	"sync"

	"github.com/centrifugal/protocol"

	"kith.example/gateway/wire"
)

const (
	// maxReplyBytes limits the size of a reply, to protect mobile clients. Features paginate their results
	// to stay below it.
	maxReplyBytes = 256 << 10
	// unauthenticatedBytes is the send queue budget before authentication. It fits an error, a ping or the
	// connect reply.
	unauthenticatedBytes = 64 << 10

	// firstBufferBytes is a buffer's initial capacity. It is a Go allocator size class but not a power of
	// two, which would map the start of every buffer to the same CPU cache sets.
	firstBufferBytes = 1152
	// keptBufferBytes is the largest buffer that is returned to the pool, so that memory is released after
	// a burst.
	keptBufferBytes = 64 << 10
)

// queue is a connection's send queue of complete frames. It holds a buffer only while it is not empty.
type queue struct {
	buf       *buffer
	frames    int   // number of frames in buf
	unsent    int   // bytes that the socket had not accepted after the last write
	budget    int   // bytes
	notified  bool  // Conn.Dirty was called for the current data
	delayed   bool  // the session is in Hub.delayed for the current data
	postponed int32 // bytes at the start of buf that need no write before flushBy
	flushBy   int64 // when Tick flushes the current data, in Unix milliseconds, or 0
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

// needsWrite reports whether the queue holds data that is not postponed.
func (q *queue) needsWrite() bool { return q.buf != nil && len(q.buf.b) > int(q.postponed) }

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

// acceptsReply reports whether an n-byte reply may be queued. Unlike events, replies cannot be reread from
// a log, so they may exceed the budget up to a hard limit.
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

// append queues n complete frames.
func (q *queue) append(frames []byte, n int) {
	b := q.open()
	b.b = append(b.b, frames...)
	q.frames += n
}

// take empties the queue and returns its buffer, or nil if it was empty. The caller must release the
// buffer.
func (q *queue) take() (b *buffer, frames int) {
	b = q.buf
	frames = q.frames
	*q = queue{unsent: q.unsent, budget: q.budget}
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

// appendReply appends a reply or push as one frame. It panics if r cannot be encoded, which indicates a
// bug, because client-supplied strings are validated on arrival.
func appendReply(dst []byte, p wire.Protocol, r *protocol.Reply) []byte {
	return appendFramed(dst, p, func(dst []byte) []byte {
		out, err := p.AppendReply(dst, r)
		if err != nil {
			panic("session: cannot encode reply: " + err.Error())
		}
		return out
	})
}
