package featuretest

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
)

// Loopback presents the rows of one store as several stores, like a store that has just been split. Unlike
// a sharded Server, it works with any rows, and with a search index.
type Loopback struct {
	Stores int           // the number of equal shard ranges
	Rows   entity.Reader // the rows that answer asks
	Env    entity.Env

	RoundTrips int // of the last Query, in sequence

	reg *entity.Registry
}

// Query runs a query that reads its own entity from own. An error or an ask in a loop fails the test.
func (l *Loopback) Query(t testing.TB, reg *entity.Registry, own entity.Reader, c entity.Caller, req proto.Message) proto.Message {
	t.Helper()
	l.RoundTrips = 0
	l.reg = reg.WithStores(l).WithLoopCheck(func(stack string) { t.Errorf("%T asks in a loop:\n%s", req, stack) })
	call, err := reg.NewInternalCall(c, req)
	if err != nil {
		t.Fatal(err)
	}
	out := l.reg.Query(own, call, l.Env)
	if out.Err != nil {
		t.Fatalf("%T: %v %s", req, out.Err, out.Panic)
	}
	return out.Reply
}

// StoreOf implements entity.Stores.
func (l *Loopback) StoreOf(shard uint16) int { return int(shard) * l.Stores / entity.Shards }

// Available implements entity.Stores.
func (*Loopback) Available(uint16) bool { return true }

// Exchange implements entity.Stores.
func (l *Loopback) Exchange(batches []*entity.Batch) error {
	start := l.RoundTrips + 1
	slowest := 0
	for _, b := range batches {
		l.RoundTrips = start
		b.Reply, _ = l.reg.AnswerBatch(l.Rows, b.Request, l.Env) // The reply reports any failure.
		slowest = max(slowest, l.RoundTrips)
	}
	l.RoundTrips = slowest
	return nil
}
