package transport

import (
	"context"
	"sync"
	"time"

	"kith.example/actors/cluster/clusterpb"
)

// A Scope tracks the goroutines and stream handlers of a node, so that it can wait for them when it stops.
type Scope struct {
	Ctx context.Context // done once Cancel is called

	mu      sync.Mutex // serializes Enter with Cancel
	end     context.CancelFunc
	running sync.WaitGroup
}

// NewScope returns a Scope that accepts work.
func NewScope() *Scope {
	s := &Scope{}
	s.Ctx, s.end = context.WithCancel(context.Background())
	return s
}

// Enter starts work that must end with Exit. It returns false instead if the scope is canceled.
func (s *Scope) Enter() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Ctx.Err() != nil {
		return false
	}
	s.running.Add(1)
	return true
}

// Exit ends the work that Enter started.
func (s *Scope) Exit() { s.running.Done() }

// Spawn runs work in a goroutine that Wait waits for. It does nothing if the scope is canceled.
func (s *Scope) Spawn(work func()) {
	if s.Enter() {
		go func() {
			defer s.Exit()
			work()
		}()
	}
}

// Go is like Spawn, but also runs work after Cancel. The caller must itself run in the scope.
func (s *Scope) Go(work func()) { s.running.Go(work) }

// Cancel ends Ctx, and rejects further work.
func (s *Scope) Cancel() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end()
}

// Wait waits for all work. Call it after Cancel.
func (s *Scope) Wait() { s.running.Wait() }

// ServeUntil runs serve for a streaming handler, and returns early if ctx is done. The handler must then
// return, because only that interrupts serve's pending Send or Recv. ctx must derive from s.Ctx.
func (s *Scope) ServeUntil(ctx context.Context, serve func() error) error {
	result := make(chan error, 1)
	s.Spawn(func() { result <- serve() })
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ErrStreamClosed
	}
}

// receiverTimeout is how long a snapshot or a file waits for a receiver that reads nothing. A transfer pins
// files that may contain deleted data.
const receiverTimeout = time.Minute

// SendChunks runs write for a handler that streams bytes, and gives up after receiverTimeout without progress.
func (s *Scope) SendChunks(send ChunkWriter, write func(ChunkWriter) error) error {
	ctx, cancel := context.WithCancel(s.Ctx)
	defer cancel()
	return s.ServeUntil(ctx, func() error {
		return write(func(c *clusterpb.Chunk) error {
			defer time.AfterFunc(receiverTimeout, cancel).Stop()
			return send(c)
		})
	})
}
