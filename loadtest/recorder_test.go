package loadtest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

func TestRecorder_ComputesRatesAcrossStallAndRestart(t *testing.T) {
	r := &Recorder{began: time.Now(), series: map[string]*result.Series{}, stop: func() {}}
	r.phases = []result.Phase{{Name: result.Measuring, From: 1, To: 8}}
	var now metricSample
	sample := r.sampler(func(context.Context, []Server, bool) metricSample { return now })
	for _, c := range []struct{ second, fsyncs, millis float64 }{{0, 0, 0}, {1, 5, 500}, {2, 105, 600}, {5, 108, 3600}, {6, 10, 10}, {7, 10, 10}} {
		now = metricSample{at: r.began.Add(time.Duration(c.second) * time.Second), counters: map[string]float64{"fsync_rate": c.fsyncs, "fsync_time": c.millis}}
		sample(t.Context())
	}
	report := &Report{}
	r.Finish(report)
	got := fmt.Sprint(report.Series[0].Points, report.Series[1].Points)
	if want := "[[1 5] [2 100] [5 1] [7 0]] [[1 100] [2 1] [5 1000]]"; got != want {
		t.Errorf("the fsyncs and their times are %s, want %s", got, want)
	}
	if f, _ := report.Figures().Find("fsync_time"); f.Value != 3100.0/103 {
		t.Errorf("the mean time is %v, want that of the 103 fsyncs in the measurement", f.Value)
	}
}

func TestRecorder_CountsMessagesPerSecond(t *testing.T) {
	r := &Recorder{began: time.Now(), series: map[string]*result.Series{}}
	l := &load{rules: &simclient.Config{Times: simclient.NewTimes()}}
	seen := &traffic{}
	for _, micros := range []int64{2000, 0, 1000} {
		if micros > 0 {
			simclient.Record(l.rules.Times.Lately, micros*1000)
		}
		l.rules.Times.Take() // Taking the totals must not remove samples from the time series.
		seen.at = time.Now().Add(-sampleEvery)
		seen.sample(r, l)
	}
	if got := r.series["max"].Points; len(got) != 2 || got[0][1] != 2 || got[1][1] != 1 || len(r.series["rate"].Points) != 3 {
		t.Errorf("the longest times are %v, want 2 and 1 ms, and only a rate for the silent second", got)
	}
}

func TestRecorder_FailedRunKeepsOnlyCounts(t *testing.T) {
	r, err := Direct(t.Context(), newFakeServer(codecs["protobuf"]).listen(t), plan(2))
	if err != nil {
		t.Fatal(err)
	}
	r.Lost = 1
	r.More.Row("more", result.Gain("speed", "", 1, result.PerSecond))
	r, _ = Evaluate(t.Context(), r, errors.New("one is lost"), nil)
	var text strings.Builder
	if err := errors.Join(r.WriteJSON(&text), r.WriteTable(&text, false)); err != nil {
		t.Fatal(err)
	}
	for part, want := range map[string]bool{
		`"failed": "one is lost"`: true,
		"lost 1":                  true,
		`"rate": null`:            true,
		"histogram":               false,
		"speed":                   false,
		"checked":                 false,
	} {
		if strings.Contains(text.String(), part) != want {
			t.Errorf("the report is\n%s\nwant %s in it: %v", &text, part, want)
		}
	}
}

func TestRecorder_MergesSeriesOfProcesses(t *testing.T) {
	r := &Recorder{}
	r.start()
	r.join(r.began.Add(10*time.Second), [][]result.Series{
		{{Name: "rate", Points: [][2]float64{{1, 30}, {2, 40}}}, {Name: "p99", Points: [][2]float64{{1, 7}, {2, 8}}}},
		{{Name: "rate", Points: [][2]float64{{1.1, 5}}}, {Name: "p99", Points: [][2]float64{{1.1, 9}}}},
	})
	all := r.end()
	if got, want := fmt.Sprint(all[0].Points, all[1].Points, all[1].Label), "[[11 35]] [[11 9]]p99 of the slowest process"; got != want {
		t.Errorf("the rate and the p99 are %s, want %s", got, want)
	}
}
