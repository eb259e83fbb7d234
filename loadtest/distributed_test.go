package loadtest

import (
	"context"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
)

// TestMain runs a load worker if the only argument is "worker".
func TestMain(m *testing.M) {
	if !slices.Equal(os.Args[1:], []string{"worker"}) {
		m.Run()
		return
	}
	if err := Work(context.Background(), os.Stdin, os.Stdout, time.Now); err != nil {
		panic(err)
	}
	syscall.Exit(0) // os.Exit waits for a second under the race detector.
}

var twoProcesses = Processes{{os.Args[0], "worker"}, {os.Args[0], "worker"}}

func figure(r *Report, name string) float64 {
	f, _ := r.Figures().Find(name)
	return f.Value
}

func TestProcesses_ProduceOneReport(t *testing.T) {
	s := newFakeServer(codecs["protobuf"])
	p := plan(10)
	var published atomic.Uint64
	s.tamper = func(_ string, _ int, frame []byte) [][]byte {
		published.Add(1)
		return [][]byte{frame}
	}
	p.Rate = 1001
	r, err := twoProcesses.Direct(t.Context(), s.listen(t), p)
	if err != nil {
		t.Fatal(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Sent == 0 || 2*r.Sent != published.Load() || r.Delivered != r.Sent || len(s.conns) != 10 || r.Schedule == nil || figure(r, "processes") != 2 {
		t.Errorf("the report is %+v, after %d publications to %d users", r, published.Load(), len(s.conns))
	}
}

func TestProcesses_SumResults(t *testing.T) {
	took := func(micros, times int64) result.Histogram {
		h := result.Histogram{}.Plus(result.Histogram{})
		if err := h.RecordValues(micros, times); err != nil {
			t.Fatal(err)
		}
		return h
	}
	sum := merge([]commandResult{
		{Rate: 3, Delivered: took(1000, 90), Schedule: &ScheduleReport{Unsent: 1, LateP99Ms: 20}},
		{Rate: 4, Delivered: took(2000, 10), Schedule: &ScheduleReport{Unsent: 2, LateP99Ms: 1, Kept: true}},
	})
	if sum.Rate != 7 || sum.Delivered.Millis(50) != 1 || sum.Delivered.Millis(99) != 2 || *sum.Schedule != (ScheduleReport{Unsent: 3, LateP99Ms: 20}) {
		t.Errorf("the sum is %+v with %+v", sum, sum.Schedule)
	}
}

// doubling returns a server that sends the first message for one user twice.
func doubling(t *testing.T, user int) *Server {
	s := newFakeServer(codecs["protobuf"])
	s.tamper = func(to string, n int, frame []byte) [][]byte {
		if to == UserName(user) && n == 0 {
			return [][]byte{frame, frame}
		}
		return [][]byte{frame}
	}
	return s.listen(t)
}

func TestProcesses_OneFaultFailsAll(t *testing.T) {
	r, err := twoProcesses.Direct(t.Context(), doubling(t, 9), plan(10))
	if exit.Of(err) != exit.Wrong || r == nil || r.Duplicated != 1 {
		t.Errorf("the report is %+v, %v; want one duplicate", r, err)
	}
}

func TestHold_ProbesOldestToNewest(t *testing.T) {
	p := Plan{Kind: "sockets", Connections: 101, Codec: codecs["protobuf"]}
	r, err := twoProcesses.Hold(t.Context(), newFakeServer(codecs["protobuf"]).listen(t), p)
	if err != nil || r.Delivered != 4*probedPairs || figure(r, "sockets") != 101 {
		t.Errorf("the report is %+v, %v", r, err)
	}
	if r, err = twoProcesses.Hold(t.Context(), doubling(t, 100), p); exit.Of(err) != exit.Wrong || r == nil || r.Duplicated != 1 {
		t.Errorf("the report is %+v, %v; want one duplicate", r, err)
	}
}

func TestHold_OneWorkerSendsAndTheOthersProbe(t *testing.T) {
	p := Plan{Kind: "sockets", Connections: 100, Rate: 1, Duration: time.Millisecond, Codec: codecs["protobuf"]}
	r, err := twoProcesses.Hold(t.Context(), newFakeServer(codecs["protobuf"]).listen(t), p)
	if err != nil || r.Delivered <= 2*probedPairs || r.Delivered >= 4*probedPairs {
		t.Errorf("the report is %+v, %v; want the probes of one worker, and a few messages more", r, err)
	}
}

func TestSpans_FillAddressesEvenly(t *testing.T) {
	for _, test := range []struct{ senders, workers, addresses int }{{1, 53, 56}, {0, 19, 20}, {1, 1, 7}, {2, 9, 3}, {0, 2, 64}} {
		counts := make([]int, test.addresses)
		for n := range MaxConnections {
			for worker := range test.workers {
				counts[spanOf(worker, test.senders, test.workers, test.addresses).addressOf(n)]++
			}
			if spread := slices.Max(counts) - slices.Min(counts); spread > 30 {
				t.Fatalf("%+v: after %d users each, the addresses have %v", test, n, counts)
			}
		}
	}
}

func TestHold_ExtrapolatesToMillion(t *testing.T) {
	at := func(sockets int, cpu time.Duration) socketSnapshot {
		h := socketSnapshot{sockets: sockets}
		h.usage = Usage{RSS: 1e8 + 2000*uint64(sockets)}
		h.held.usage.CPU = cpu
		h.held.at = h.at.Add(time.Second)
		return h
	}
	r := &Report{}
	r.addSocketCosts(at(5000, 250*time.Millisecond), at(10_000, 375*time.Millisecond), 2, 4000)
	for name, want := range map[string]float64{"memory_per_connection": 2000, "million_memory": 6.1e9, "million_cpu": 25.125, "million_sockets_per_node": 500_000} {
		if got := figure(r, name); got != want {
			t.Errorf("%s = %v, want %v", name, got, want)
		}
	}
	r = &Report{}
	r.addSocketCosts(at(40, 0), at(100, time.Second), 1, 4000)
	if figure(r, "million_memory") != 0 {
		t.Error("a million is computed from a hundred")
	}
}

func TestProcesses_UseDistinctSourceAddresses(t *testing.T) {
	s := newFakeServer(codecs["protobuf"]).listen(t)
	seen := map[string]bool{}
	for worker := range 2 {
		dial := sourcesOf(worker, s.Address)
		for range sources {
			conn, err := dial(t.Context(), s.Address)
			if err != nil {
				t.Fatal(err)
			}
			seen[conn.LocalAddr().(*net.TCPAddr).IP.String()] = true
			_ = conn.Close() // Nothing was sent.
		}
	}
	if len(seen) != 2*sources || sourcesOf(0, "10.0.0.1:8000") != nil {
		t.Errorf("the addresses are %v, want %d, and only for loopback", seen, 2*sources)
	}
}

func TestUsage_CountsSharedProgramOnce(t *testing.T) {
	if sum := (Usage{}).plus(Usage{RSS: 110, Mapped: 80}).plus(Usage{RSS: 100, Mapped: 70}); sum.RSS != 140 {
		t.Errorf("RSS = %d, want 140", sum.RSS)
	}
}
