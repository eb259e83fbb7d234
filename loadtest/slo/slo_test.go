package slo

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
)

func TestObjective_UsesUnitsOfFigures(t *testing.T) {
	figures := result.Figures{
		result.Cost("p99", "", 50, result.Milliseconds), result.Cost("p99.9", "", 1500, result.Milliseconds), result.Faults("lost", 0),
		result.Cost("cpu", "", 12, result.Microseconds), result.Cost("memory", "", 2048, result.Bytes), result.Gain("rate", "", 900, result.PerSecond),
	}
	for _, c := range []struct {
		text string
		code exit.Code
		says string
	}{
		{"", exit.Held, ""},
		{"p99<=50ms,lost=0", exit.Held, ""},
		{" p99 < 0.051 s , p99.9>1s, cpu<13us, cpu>0.011ms, memory=2KiB, rate>=900/s, rate>899, p99>0", exit.Held, ""},
		{"p99<50ms", exit.Missed, "p99 is 50 ms, expected <50ms"},
		{"p99>50ms", exit.Missed, "p99"},
		{"lost=0,p99.9<1s,memory<1KiB", exit.Missed, "expected <1s; memory is 2 KiB"},
		{"lost=1", exit.Missed, "lost is 0"},
		{"rate>=901", exit.Missed, "rate"},
		{"p98<50ms", exit.Usage, "available metrics: p99, p99.9, lost"},
		{"p99<50", exit.Usage, "as in p99<50ms"},
		{"cpu<50", exit.Usage, "as in cpu<50µs"},
		{"p99<50KiB", exit.Usage, "wrong unit"},
		{"lost<5ms", exit.Usage, "wrong unit"},
		{"p99<50years", exit.Usage, "unknown unit"},
		{"p99", exit.Usage, "invalid threshold"},
		{"lost=0,", exit.Usage, "invalid threshold"},
		{"p99<-1ms", exit.Usage, "invalid threshold"},
		{"rate>" + strings.Repeat("9", 400), exit.Usage, "too large"},
	} {
		o, err := Parse(c.text)
		if err == nil {
			err = o.Check(figures)
		}
		if exit.Of(err) != c.code || !strings.Contains(fmt.Sprint(err), c.says) {
			t.Errorf("%q: %v (code %d), want %d and %q", c.text, err, exit.Of(err), c.code, c.says)
		}
	}
}

func TestParse_RejectsLatencyWithoutUnit(t *testing.T) {
	if _, err := Parse("lost=0,p99.9<50"); exit.Of(err) != exit.Usage {
		t.Errorf("got %v", err)
	}
}

func TestHighest_FindsRate(t *testing.T) {
	const most = 1_000_000
	for _, limit := range []int{0, 1, 7, 999, 1000, 1001, 54_321, most - 1, most} {
		seen := map[int]bool{}
		runs := 0
		held, missed, err := Highest(1000, most, func(rate int) (bool, error) {
			again := seen[rate]
			seen[rate] = true
			runs = runs + 1
			return again && rate <= limit, nil // The first run at each rate fails.
		})
		if err != nil || held > limit || held < limit-limit/precision || (missed <= limit) != (limit == most) || runs > 40 {
			t.Errorf("up to %d: held %d and missed %d after %d runs, %v", limit, held, missed, runs, err)
		}
	}
}

func TestHighest_StopsOnError(t *testing.T) {
	died := errors.New("died")
	held, _, err := Highest(1, 100, func(rate int) (bool, error) {
		if rate > 4 {
			return false, died
		}
		return true, nil
	})
	if held != 0 || !errors.Is(err, died) {
		t.Errorf("held = %d, err = %v; want 0 and %v", held, err, died)
	}
}
