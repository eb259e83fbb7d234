package diagnostics

import "kith.example/actors/pb"

// maxSeries limits the cardinality of a Sum, because clients choose the app version. Further series are
// counted without a version, which adds at most one per platform, metric and screen.
const maxSeries = 1000

// A Sum adds up counts by platform, app version, metric and screen. The zero value is empty.
type Sum struct {
	// Counts has one entry per series, in order of first appearance.
	Counts []*pb.DiagnosticCount

	index map[series]*pb.DiagnosticCount
}

type series struct {
	platform pb.DiagnosticCount_Platform
	version  string
	metric   pb.DiagnosticCount_Metric
	screen   pb.DiagnosticCount_Screen
}

// Add adds counts to the sum. It copies only the known fields, so a client cannot store anything else.
func (s *Sum) Add(counts []*pb.DiagnosticCount) {
	if s.index == nil {
		s.index = map[series]*pb.DiagnosticCount{}
	}
	for _, c := range counts {
		key := series{c.Platform, c.AppVersion, c.Metric, c.Screen}
		if s.index[key] == nil && len(s.Counts) >= maxSeries {
			key.version = ""
		}
		if s.index[key] == nil {
			s.index[key] = &pb.DiagnosticCount{Platform: key.platform, AppVersion: key.version, Metric: key.metric, Screen: key.screen}
			s.Counts = append(s.Counts, s.index[key])
		}
		s.index[key].Count += c.Count
	}
}
