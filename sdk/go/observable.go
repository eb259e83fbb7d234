package kith

import (
	"context"
	"iter"
)

// An Observable is a value that changes over time.
type Observable[T any] struct {
	client   *Client
	lifetime context.Context
	changed  *notifier
	read     func() T // called with client.mu held
}

// Get returns the current value.
func (o Observable[T]) Get() T {
	value, _ := o.next()
	return value
}

// Watch yields the current value, and then the latest value after each change. A slow loop skips intermediate
// values, and never delays the client. The same value can be yielded twice.
//
// The sequence ends when ctx is done. If the client or timeline stops, it ends after yielding the final value.
func (o Observable[T]) Watch(ctx context.Context) iter.Seq[T] {
	return func(yield func(T) bool) {
		for ctx.Err() == nil {
			final := o.lifetime.Err() != nil
			value, changed := o.next()
			if !yield(value) || final {
				return
			}
			select {
			case <-changed:
			case <-o.lifetime.Done():
			case <-ctx.Done():
			}
		}
	}
}

func (o Observable[T]) next() (T, <-chan struct{}) {
	o.client.mu.Lock()
	defer o.client.mu.Unlock()
	if o.changed.wake == nil {
		o.changed.wake = make(chan struct{})
	}
	return o.read(), o.changed.wake
}

// A notifier wakes the watchers of an Observable. Client.mu guards it.
type notifier struct{ wake chan struct{} }

func (n *notifier) notify() {
	if n.wake != nil {
		close(n.wake)
		n.wake = nil
	}
}
