package cluster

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

// sendQueue buffers the items for one stream. Adding never blocks. On overflow the stream ends, so
// the receiver never sees a silent gap.
type sendQueue[T any] struct {
	limit int // maximum total weight of queued items
	more  chan struct{}

	mu      sync.Mutex // guards the fields below
	open    bool
	waiting []T
	weight  int
}

func newSendQueue[T any](limit int) *sendQueue[T] {
	return &sendQueue[T]{limit: limit, more: make(chan struct{}, 1)}
}

// add queues an item, or drops it if the queue is closed.
func (q *sendQueue[T]) add(item T, weight int) {
	q.addLazily(item, weight)
	select {
	case q.more <- struct{}{}:
	default: // A wakeup is already pending.
	}
}

// addLazily is like add, but the item waits until the next add.
func (q *sendQueue[T]) addLazily(item T, weight int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.open = q.open && q.weight <= q.limit
	if q.open {
		q.waiting = append(q.waiting, item)
		q.weight = q.weight + weight
	}
}

// reset discards all queued items, and opens or closes the queue.
func (q *sendQueue[T]) reset(open bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.open = open
	q.waiting = nil
	q.weight = 0
}

var errTooSlow = errors.New("stream queue overflowed: the receiver is too slow")

// drain passes queued items to send until ctx is done or send fails, and then closes the queue. Items that
// are queued during a send form the next batch.
func (q *sendQueue[T]) drain(ctx context.Context, send func([]T) error) error {
	defer q.reset(false)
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
			return errTooSlow
		}
		if len(items) == 0 {
			continue
		}
		if err := send(items); err != nil && err != io.EOF { // After EOF, Recv returns the cause and ends ctx.
			return err
		}
	}
}

// messageQueue is the sendQueue of a stream of batches.
type messageQueue struct{ *sendQueue[*clusterpb.Message] }

func newMessageQueue(maxBytes int) messageQueue {
	return messageQueue{newSendQueue[*clusterpb.Message](maxBytes)}
}

// messageOverhead is the approximate memory of a queued message, besides its encoded size.
const messageOverhead = 128

func (q messageQueue) put(m *clusterpb.Message) { q.add(m, messageOverhead+proto.Size(m)) }

// putLazily is like put, but the message may wait for the next heartbeat.
func (q messageQueue) putLazily(m *clusterpb.Message) { q.addLazily(m, messageOverhead+proto.Size(m)) }

func (q messageQueue) sendTo(ctx context.Context, send func(*clusterpb.Batch) error) error {
	return q.drain(ctx, func(all []*clusterpb.Message) error { return send(&clusterpb.Batch{Messages: all}) })
}

// receiveAll passes each message of a stream to handle, until either fails.
func receiveAll[T any](recv func() (T, error), handle func(T) error) error {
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

// receiveMessages is receiveAll for a stream of batches.
func receiveMessages(recv func() (*clusterpb.Batch, error), handle func(*clusterpb.Message) error) error {
	return receiveAll(recv, func(b *clusterpb.Batch) (err error) {
		for i := 0; i < len(b.Messages) && err == nil; i++ {
			err = handle(b.Messages[i])
		}
		return err
	})
}

// receiveWithin reads a stream's next message into m. After the timeout it calls end, which must cancel the stream.
func receiveWithin(timeout time.Duration, stream grpc.ClientStream, m proto.Message, end context.CancelCauseFunc) error {
	defer time.AfterFunc(timeout, func() { end(context.DeadlineExceeded) }).Stop()
	return stream.RecvMsg(m)
}

// awaitAccepted is receiveWithin for the only message that the server sends. It also calls end when the
// stream fails later.
func awaitAccepted(stream grpc.ClientStream, accepted proto.Message, timeout time.Duration, end context.CancelCauseFunc) error {
	if err := receiveWithin(timeout, stream, accepted, end); err != nil {
		return err
	}
	go func() { end(stream.RecvMsg(&clusterpb.Empty{})) }() // Exits when the stream ends.
	return nil
}

// redialAfter is the delay between attempts to open a stream.
const redialAfter = 200 * time.Millisecond

// redial reruns stream whenever it returns, until ctx is done. end cancels the stream's context.
func redial(ctx context.Context, stream func(ctx context.Context, end context.CancelCauseFunc)) {
	for ctx.Err() == nil {
		one, end := context.WithCancelCause(ctx)
		stream(one, end)
		end(nil)
		sleep(ctx, redialAfter)
	}
}

// sleep waits for d. It returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// maxChunkBytes limits the data in one message of a byte stream.
const maxChunkBytes = 64 << 10

// chunkWriter is an io.Writer that sends chunks.
type chunkWriter func(*clusterpb.Chunk) error

// Write implements io.Writer.
func (send chunkWriter) Write(b []byte) (n int, err error) {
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

func newChunkReader[T interface{ GetData() []byte }](recv func() (T, error)) io.Reader {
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

// receiverTimeout is how long a snapshot or a file waits for a receiver that reads nothing. A transfer pins
// files that may contain deleted data.
const receiverTimeout = time.Minute

// sendChunks runs write for a handler that streams bytes, and gives up after receiverTimeout without progress.
func (g *group) sendChunks(send chunkWriter, write func(chunkWriter) error) error {
	ctx, cancel := context.WithCancel(g.ctx)
	defer cancel()
	return g.serveUntil(ctx, func() error {
		return write(func(c *clusterpb.Chunk) error {
			defer time.AfterFunc(receiverTimeout, cancel).Stop()
			return send(c)
		})
	})
}
