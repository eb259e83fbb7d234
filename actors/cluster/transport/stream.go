package transport

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/clusterpb"
)

// SendQueue buffers the items for one stream. Adding never blocks. On overflow the stream ends, so
// the receiver never sees a silent gap.
type SendQueue[T any] struct {
	limit int // maximum total weight of queued items
	more  chan struct{}

	mu      sync.Mutex // guards the fields below
	open    bool
	waiting []T
	weight  int
}

// NewSendQueue returns a closed queue with a limit on the total weight of its items.
func NewSendQueue[T any](limit int) *SendQueue[T] {
	return &SendQueue[T]{limit: limit, more: make(chan struct{}, 1)}
}

// Add queues an item, or drops it if the queue is closed.
func (q *SendQueue[T]) Add(item T, weight int) {
	q.addLazily(item, weight)
	select {
	case q.more <- struct{}{}:
	default: // A wakeup is already pending.
	}
}

// addLazily is like add, but the item waits until the next add.
func (q *SendQueue[T]) addLazily(item T, weight int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.open = q.open && q.weight <= q.limit
	if q.open {
		q.waiting = append(q.waiting, item)
		q.weight = q.weight + weight
	}
}

// Reset discards all queued items, and opens or closes the queue.
func (q *SendQueue[T]) Reset(open bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.open = open
	q.waiting = nil
	q.weight = 0
}

// ErrTooSlow ends a stream whose queue has overflowed.
var ErrTooSlow = errors.New("stream queue overflowed: the receiver is too slow")

// Drain passes queued items to send until ctx is done or send fails, and then closes the queue. Items that
// are queued during a send form the next batch.
func (q *SendQueue[T]) Drain(ctx context.Context, send func([]T) error) error {
	defer q.Reset(false)
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-q.more:
		}
		q.mu.Lock()
		items := q.waiting
		open := q.open
		q.waiting = nil
		q.weight = 0
		q.mu.Unlock()
		if !open {
			return ErrTooSlow
		}
		if len(items) == 0 {
			continue
		}
		if err := send(items); err != nil && err != io.EOF { // After EOF, Recv returns the cause and ends ctx.
			return err
		}
	}
}

// MessageQueue is the SendQueue of a stream of batches.
type MessageQueue struct{ *SendQueue[*clusterpb.Message] }

// NewMessageQueue returns a closed queue of at most about maxBytes.
func NewMessageQueue(maxBytes int) MessageQueue {
	return MessageQueue{NewSendQueue[*clusterpb.Message](maxBytes)}
}

// messageOverhead is the approximate memory of a queued message, besides its encoded size.
const messageOverhead = 128

// Put queues a message, or drops it if the queue is closed.
func (q MessageQueue) Put(m *clusterpb.Message) { q.Add(m, messageOverhead+proto.Size(m)) }

// PutLazily is like put, but the message may wait for the next heartbeat.
func (q MessageQueue) PutLazily(m *clusterpb.Message) { q.addLazily(m, messageOverhead+proto.Size(m)) }

// SendTo is Drain for a stream of batches.
func (q MessageQueue) SendTo(ctx context.Context, send func(*clusterpb.Batch) error) error {
	return q.Drain(ctx, func(all []*clusterpb.Message) error { return send(&clusterpb.Batch{Messages: all}) })
}

// ReceiveAll passes each message of a stream to handle, until either fails.
func ReceiveAll[T any](recv func() (T, error), handle func(T) error) error {
	for {
		m, err := recv()
		if err == nil {
			err = handle(m)
		}
		if err != nil {
			return err
		}
	}
}

// ReceiveMessages is ReceiveAll for a stream of batches.
func ReceiveMessages(recv func() (*clusterpb.Batch, error), handle func(*clusterpb.Message) error) error {
	return ReceiveAll(recv, func(b *clusterpb.Batch) (err error) {
		for i := 0; i < len(b.Messages) && err == nil; i++ {
			err = handle(b.Messages[i])
		}
		return err
	})
}

// ReceiveWithin reads a stream's next message into m. After the timeout it calls end, which must cancel the stream.
func ReceiveWithin(timeout time.Duration, stream grpc.ClientStream, m proto.Message, end context.CancelCauseFunc) error {
	defer time.AfterFunc(timeout, func() { end(context.DeadlineExceeded) }).Stop()
	return stream.RecvMsg(m)
}

// AwaitAccepted is ReceiveWithin for the only message that the server sends. It also calls end when the
// stream fails later.
func AwaitAccepted(stream grpc.ClientStream, accepted proto.Message, timeout time.Duration, end context.CancelCauseFunc) error {
	if err := ReceiveWithin(timeout, stream, accepted, end); err != nil {
		return err
	}
	go func() { end(stream.RecvMsg(&clusterpb.Empty{})) }() // Exits when the stream ends.
	return nil
}

// RedialAfter is the delay between attempts to open a stream.
const RedialAfter = 200 * time.Millisecond

// Redial reruns stream whenever it returns, until ctx is done. end cancels the stream's context.
func Redial(ctx context.Context, stream func(ctx context.Context, end context.CancelCauseFunc)) {
	for ctx.Err() == nil {
		one, end := context.WithCancelCause(ctx)
		stream(one, end)
		end(nil)
		Sleep(ctx, RedialAfter)
	}
}

// Sleep waits for d. It returns false if ctx is done first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// maxChunkBytes limits the data in one message of a byte stream.
const maxChunkBytes = 64 << 10

// ChunkWriter is an io.Writer that sends chunks.
type ChunkWriter func(*clusterpb.Chunk) error

// Write implements io.Writer.
func (send ChunkWriter) Write(b []byte) (n int, err error) {
	for n < len(b) {
		end := min(len(b), n+maxChunkBytes)
		if err := send(&clusterpb.Chunk{Data: b[n:end]}); err != nil {
			return n, err
		}
		n = end
	}
	return n, nil
}

// chunkReader is an io.Reader over the data of a stream's messages.
type chunkReader[T interface{ GetData() []byte }] struct {
	recv func() (T, error)
	rest []byte
}

// NewChunkReader returns a reader of the data in the messages from recv.
func NewChunkReader[T interface{ GetData() []byte }](recv func() (T, error)) io.Reader {
	return &chunkReader[T]{recv: recv}
}

// Read implements io.Reader.
func (r *chunkReader[T]) Read(b []byte) (int, error) {
	for len(r.rest) == 0 {
		m, err := r.recv()
		if err != nil {
			return 0, err
		}
		r.rest = m.GetData()
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

const (
	// PollInterval is the polling period for short waits.
	PollInterval = 10 * time.Millisecond
)
