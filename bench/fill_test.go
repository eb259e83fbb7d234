package bench

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
)

// BenchmarkFill measures the whole path of messages, with 8 in flight, while the store grows:
// the cost of a message when there are few, and when there are millions. Run it with
// -benchtime 5000000x, which takes some minutes. The metrics are µs per message for each part
// of the run, by the number of messages at its end, and the memory in use at the end.
func BenchmarkFill(b *testing.B) {
	w := newBenchServer(b, dialects[0].Dialect, runtime.GOMAXPROCS(0), nil)
	client := clientCost(b, dialects[0].Dialect)
	b.ResetTimer()
	sent := 0
	for _, until := range []int{fewMessages, b.N / 4, b.N / 2, b.N * 3 / 4, b.N} {
		if until <= sent {
			continue
		}
		began := cpuOf(b, syscall.RUSAGE_SELF)
		w.send(until-sent, 8)
		used := cpuOf(b, syscall.RUSAGE_SELF) - began
		b.ReportMetric(micros(used, until-sent)-client, fmt.Sprintf("us/msg-at-%d", until))
		sent = until
	}
	b.StopTimer()
	w.verify()
	debug.FreeOSMemory()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	b.ReportMetric(float64(m.HeapAlloc)/(1<<20), "heap-MB")
	b.ReportMetric(0, "ns/op")
}

// fewMessages is the number of messages in a store that counts as new.
const fewMessages = 40_000
