package cluster

import (
	"context"
	"errors"
	"io"
	"sync"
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
func (o *sendQueue[T]) add(item T, weight int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.open {
		return
	}
	if o.open = o.weight <= o.limit; o.open {
		o.waiting, o.weight = append(o.waiting, item), o.weight+weight
	}
	select {
	case o.more <- struct{}{}:
	default: // A wakeup is already pending.
	}
}

// reset discards all queued items, and opens or closes the queue.
func (o *sendQueue[T]) reset(open bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open, o.waiting, o.weight = open, nil, 0
}

var errTooSlow = errors.New("stream queue overflowed: the receiver is too slow")

// writeTo encodes and writes queued items until ctx is done or the stream fails. Items queued during a
// write are batched into the next write.
func (o *sendQueue[T]) writeTo(ctx context.Context, conn io.ReadWriter, frames func([]byte, []T) ([]byte, error)) error {
	defer o.reset(false)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { // The peer never sends data, so Read returns only when the stream closes.
		_, err := conn.Read(make([]byte, 1))
		cancel(err)
	}()
	const keptBytes = 1 << 20
	var items []T
	var b []byte
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-o.more:
		}
		o.mu.Lock()
		open := o.open
		items, o.waiting, o.weight = o.waiting, items[:0], 0
		o.mu.Unlock()
		if !open {
			return errTooSlow
		}
		var err error
		if b, err = frames(b[:0], items); err == nil && len(b) > 0 {
			_, err = conn.Write(b)
		}
		if err != nil {
			return err
		}
		if clear(items); cap(b) > keptBytes {
			b = nil
		}
	}
}
