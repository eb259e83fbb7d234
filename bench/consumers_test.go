package bench

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// BenchmarkConsumers measures the overhead of a consumer that does no work. It alternates between a server with the
// consumer and a server without it, in one process. It reports the median CPU time per message, and the median
// difference between the two servers.
func BenchmarkConsumers(b *testing.B) {
	const turns = 9
	f := &noopConsumer{}
	client := clientCost(b, dialects[0].Dialect)
	without := newBenchServer(b, dialects[0].Dialect, runtime.GOMAXPROCS(0), nil)
	with := newBenchServer(b, dialects[0].Dialect, runtime.GOMAXPROCS(0), map[string]host.Consumer{"webhooks": f})
	var plain, followed, more []float64
	b.ResetTimer()
	for range turns {
		cost := func(w *benchServer) float64 {
			runtime.GC()
			began := cpuOf(b, syscall.RUSAGE_SELF)
			w.send(max(1, b.N/turns), 8)
			return micros(cpuOf(b, syscall.RUSAGE_SELF)-began, max(1, b.N/turns)) - client
		}
		plain = append(plain, cost(without))
		followed = append(followed, cost(with))
		more = append(more, followed[len(followed)-1]-plain[len(plain)-1])
	}
	b.StopTimer()
	without.verify()
	with.verify()
	for name, all := range map[string][]float64{"without": plain, "with": followed, "difference": more} {
		slices.Sort(all)
		b.ReportMetric(all[turns/2], fmt.Sprintf("us/msg-%s", name))
	}
	b.ReportMetric(float64(f.handled.Load()), "handled")
	b.ReportMetric(0, "ns/op")
}

// noopConsumer counts journal events and does nothing else.
type noopConsumer struct{ handled atomic.Int64 }

func (*noopConsumer) Wants(entity.Tenant) bool { return true }

func (c *noopConsumer) Handle(_ entity.JournalEntry, done func(error)) {
	c.handled.Add(1)
	go done(nil) // The goroutine ends when done returns.
}

// BenchmarkPast starts a new consumer that replays the history of a store with b.N messages, while a user sends
// messages one at a time. It reports the send latency with and without the consumer, and the consumer's cost per event.
// Run it with -benchtime 1000000x.
func BenchmarkPast(b *testing.B) {
	m := newDialogUser(b)
	m.all(b.N/dialogsOfOne+1, func(i, n int) (string, string, proto.Message) {
		return fmt.Sprint("friend", i), "Messages.Send", &pb.SendRequest{ConversationId: m.ids[i], Content: said}
	}, func(int, proto.Message) {})
	const calls = 500
	took := func() (median, slow float64) {
		var all []float64
		for range calls {
			began := time.Now()
			m.call("Messages.Send", &pb.SendRequest{ConversationId: m.ids[0], Content: said})
			all = append(all, float64(time.Since(began).Microseconds()))
		}
		slices.Sort(all)
		return all[calls/2], all[calls*99/100]
	}
	stop := func() {
		if err := m.host.Stop(context.Background()); err != nil {
			b.Fatal(err)
		}
	}
	stop()
	m.start(nil)
	alone, aloneSlow := took()
	stop()
	f := &noopConsumer{}
	historian := entity.Feature{Name: "historian", Parts: []entity.Part{
		entity.ConsumedBy(entity.Consumer{Name: "historian", Events: []proto.Message{&pb.MessageSent{}}, Backfill: true}),
	}}
	reg, err := entity.New(append(slices.Clone(feature.All), historian)...)
	if err != nil {
		b.Fatal(err)
	}
	began := cpuOf(b, syscall.RUSAGE_SELF)
	b.ResetTimer()
	m.reg = reg
	m.start(map[string]host.Consumer{"historian": f})
	with, withSlow := took()
	for f.handled.Load() < int64(b.N) {
		time.Sleep(time.Millisecond)
	}
	b.StopTimer()
	var heap runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&heap)
	b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/event")
	b.ReportMetric(alone, "us/call-alone")
	b.ReportMetric(aloneSlow, "us/slow-call-alone")
	b.ReportMetric(with, "us/call")
	b.ReportMetric(withSlow, "us/slow-call")
	b.ReportMetric(float64(heap.HeapAlloc)/(1<<20), "heap-MB")
	b.ReportMetric(0, "ns/op")
}

var said = pb.TextContent("what people say")
