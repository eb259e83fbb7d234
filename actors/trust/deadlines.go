package trust

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

const (
	day = 24 * time.Hour

	// dueSoonPercent is how much of a case's time passes before the first alert.
	dueSoonPercent = 80
)

var (
	reportDeadline = policy.NewDuration("report_deadline", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 90 * day,
		About: "is the time allowed for deciding a report. If a tribe's moderators miss it, the report goes to staff."})
	severeReportDeadline = policy.NewDuration("severe_report_deadline", day, policy.Setting[time.Duration]{Min: time.Hour, Max: 7 * day,
		About: "is the time allowed for deciding a report about child safety, illegal content or a false age."})
	supportDeadline = policy.NewDuration("support_deadline", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 90 * day,
		About: "is the time allowed for resolving a support request."})
	incidentDeadline = policy.NewDuration("incident_deadline", 3*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * day,
		About: "is the time allowed for notifying users of a security incident."})
	appealBusinessDays = policy.NewInt("appeal_business_days", 15, policy.Setting[int]{Unit: "business days", Min: 1, Max: 60,
		About: "is the time allowed for deciding an appeal. The tenant's `calendar` defines business days."})
	rightsBusinessDays = policy.NewInt("rights_business_days", 15, policy.Setting[int]{Unit: "business days", Min: 0, Max: 60,
		Profiles: map[string]int{"baba": 0, "chatters": 0},
		Promised: map[string][2]int{"kaliu": {1, 15}},
		About:    "is the time allowed for answering a rights request. If it is zero, rights_deadline applies instead."})
	rightsDeadline = policy.NewDuration("rights_deadline", 30*day, policy.Setting[time.Duration]{Min: day, Max: 90 * day,
		About: "is the time allowed for answering a rights request if rights_business_days is zero."})
)

// Deadline returns when a case is due if its time starts at from, in Unix milliseconds.
func Deadline(v entity.Viewer, c *pb.Case, from time.Time) int64 {
	after := func(d policy.Duration) int64 { return from.Add(d.Of(v)).UnixMilli() }
	afterBusinessDays := func(n policy.Int) int64 { return v.Policy().Calendar.AddBusinessDays(from, n.Of(v)).UnixMilli() }
	switch {
	case c.Kind == pb.Case_APPEAL:
		return afterBusinessDays(appealBusinessDays)
	case c.Kind == pb.Case_SUPPORT:
		return after(supportDeadline)
	case c.Kind == pb.Case_RIGHTS && rightsBusinessDays.Of(v) > 0:
		return afterBusinessDays(rightsBusinessDays)
	case c.Kind == pb.Case_RIGHTS:
		return after(rightsDeadline)
	case c.Kind == pb.Case_LEGAL || c.Kind == pb.Case_AD: // The period was set when the case was opened.
		return from.UnixMilli() + c.DueAt - c.OpenedAt
	case c.Kind == pb.Case_INCIDENT:
		return after(incidentDeadline)
	case c.Severe || c.Reason == pb.Case_FALSE_AGE:
		return after(severeReportDeadline)
	default:
		return after(reportDeadline)
	}
}

// NextAlert returns when a case reaches its next alert level, if it has one.
func NextAlert(c *pb.Case) (at time.Time, ok bool) {
	switch {
	case c.State == pb.Case_CLOSED || c.Alert == pb.CaseDeadlineAlert_OVERDUE:
		return time.Time{}, false
	case c.Alert == pb.CaseDeadlineAlert_DUE_SOON:
		return time.UnixMilli(c.DueAt), true
	default:
		return time.UnixMilli(c.OpenedAt + (c.DueAt-c.OpenedAt)*dueSoonPercent/100), true
	}
}
