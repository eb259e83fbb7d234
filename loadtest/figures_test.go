package loadtest_test

import (
	"testing"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
	"kith.example/loadtest/inprocess"
)

func TestFigures_HaveUniqueNames(t *testing.T) {
	one := new(1.0)
	bytes := new(uint64(1))
	for _, r := range []*loadtest.Report{
		{
			Rate:               one,
			RSS:                bytes,
			CPUPerMessage:      one,
			CPUPerDelivery:     one,
			CPUPerLogin:        one,
			Fsyncs:             bytes,
			BytesPerConnection: one,
			Moves:              &loadtest.FailoverCounts{},
		},
		{Details: &features.FilesReport{CPUPerFile: one, QuietRSS: bytes, PeakRSS: bytes}},
		{Details: &features.AssistantReport{}},
		{Details: &features.PushReport{}},
		{Details: &inprocess.NearbyReport{}, RSS: bytes}, {Details: &inprocess.TribeReport{}, RSS: bytes}, {Details: &inprocess.SearchReport{}, RSS: bytes},
	} {
		all := r.Figures()
		for _, f := range all {
			if first, _ := all.Find(f.Name); first != f {
				t.Errorf("%q and %q are both named %s", first.Title(), f.Title(), f.Name)
			}
		}
	}
}
