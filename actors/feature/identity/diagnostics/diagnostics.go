// Package diagnostics stores daily totals of the crash and usage reports that clients send with their
// users' consent. internal/service/diagnostics receives the reports and records them in batches.
package diagnostics

import (
	"fmt"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Diagnostics service.
var Feature = entity.Feature{Name: "diagnostics", Parts: []entity.Part{
	entity.Query(check),
	entity.Command(record),
	entity.Query(totals),
}}

const (
	day = 24 * time.Hour
	// maxDays is the longest retention, and so the longest period that Totals sums.
	maxDays = 365
	// maxReportCounts lets one report contain every combination of metric and screen.
	maxReportCounts = 64
	// maxCount limits how much one entry of a report can distort the totals.
	maxCount = 100
	// These limits keep an app version too short for an IP address or a device ID.
	maxVersionParts, maxVersionDigits = 3, 4
)

var (
	enabled = policy.NewBool("diagnostics", true, policy.Setting[bool]{
		About: "lets users opt in to sending crash and usage counts to this server."})
	_ = policy.NewDuration("diagnostics_ttl", 30*day, policy.Setting[time.Duration]{Min: day, Max: maxDays * day,
		Promised: map[string][2]time.Duration{"baba": {day, 89 * day}},
		About:    "is how long the daily totals of crash and usage reports are kept. The baba profile requires less than 90 days."})

	purpose = policy.NewPurpose("diagnostics", 1, "to count app crashes and screen views, without storing who reported them", enabled)

	days = entity.TableBy[pb.DiagnosticDayKey]()
)

func check(v *entity.View, req *pb.CheckDiagnosticsRequest) (*pb.CheckDiagnosticsResponse, error) {
	if !enabled.Of(v) || !user.Consented(v, purpose) {
		return nil, errDiagnosticsConsentRequired
	}
	if len(req.Counts) > maxReportCounts {
		return nil, entity.ErrTooManyItems.With("counts", maxReportCounts)
	}
	for _, c := range req.Counts {
		if err := validate(c); err != nil {
			return nil, err
		}
	}
	return &pb.CheckDiagnosticsResponse{}, nil
}

func validate(c *pb.DiagnosticCount) error {
	switch {
	case c.Platform == 0 || pb.DiagnosticCount_Platform_name[int32(c.Platform)] == "":
		return entity.ErrFieldInvalid.With("platform", "must be a known platform")
	case c.Metric == 0 || pb.DiagnosticCount_Metric_name[int32(c.Metric)] == "":
		return entity.ErrFieldInvalid.With("metric", "must be a known metric")
	case pb.DiagnosticCount_Screen_name[int32(c.Screen)] == "":
		return entity.ErrFieldInvalid.With("screen", "must be a known screen")
	case c.AppVersion != "" && !isVersion(c.AppVersion):
		return entity.ErrFieldInvalid.With("app_version", "must be a version number such as 2.14.0")
	case c.Count == 0 || c.Count > maxCount:
		return entity.ErrFieldInvalid.With("count", fmt.Sprintf("must be from 1 to %d", maxCount))
	}
	return nil
}

func isVersion(text string) bool {
	for _, part := range strings.SplitN(text, ".", maxVersionParts) {
		if part == "" || len(part) > maxVersionDigits || strings.Trim(part, "0123456789") != "" {
			return false
		}
	}
	return true
}

func record(tx *entity.Tx, req *pb.RecordDiagnosticsRequest) (*pb.RecordDiagnosticsResponse, error) {
	key := dayKey(tx.Now())
	stored, _ := days.Get(tx, key)
	var sum Sum
	sum.Add(stored.GetCounts())
	sum.Add(req.Counts)
	days.Put(tx, key, &pb.DiagnosticDay{Counts: sum.Counts})
	return &pb.RecordDiagnosticsResponse{}, nil
}

func totals(v *entity.View, req *pb.DiagnosticTotalsRequest) (*pb.DiagnosticTotalsResponse, error) {
	if req.Days == 0 || req.Days > maxDays {
		return nil, entity.ErrFieldInvalid.With("days", fmt.Sprintf("must be from 1 to %d", maxDays))
	}
	var sum Sum
	for ago := range time.Duration(req.Days) { // Newest first, so that recent versions fit into the sum.
		stored, _ := days.Get(v, dayKey(v.Now().Add(-ago*day)))
		sum.Add(stored.GetCounts())
	}
	return &pb.DiagnosticTotalsResponse{Counts: sum.Counts}, nil
}

func dayKey(t time.Time) pb.DiagnosticDayKey {
	return pb.DiagnosticDayKey{Hour: entity.Hour(t.Truncate(day))}
}
