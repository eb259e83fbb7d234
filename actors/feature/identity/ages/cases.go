package ages

import (
	"cmp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// reportQuota limits a user's daily calls of Report. It is about the size of a school class.
const (
	reportQuota     user.DailyQuota = 20
	reportQuotaName                 = "age reports"
)

func caseKinds() []pb.Case_Kind {
	return []pb.Case_Kind{pb.Case_REPORT, pb.Case_SUPPORT, pb.Case_RIGHTS}
}

func correctAgeOutcome() trust.Outcome {
	return trust.Outcome{
		Kinds: caseKinds(), Offered: canDecideAge, NeedsApproval: trust.IsAboutStaff,
		Validate: func(tx *entity.Tx, _ *pb.Case, d *pb.CaseDecision) error {
			age, err := ageOf(tx, d.BirthDate, "")
			if age.GetRefusedUntil() != 0 {
				return errUnderageEraseRequired
			}
			return err
		},
		Apply: func(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
			tx.Tell(tx.Person(c.About).Ref(), &pb.CorrectAgeRequest{UserId: c.About, BirthDate: d.BirthDate})
			return nil
		},
	}
}

func eraseUnderageOutcome() trust.Outcome {
	return trust.Outcome{
		Kinds:         caseKinds(),
		Offered:       func(v entity.Viewer, c *pb.Case) bool { return user.AskAge.Of(v) && canDecideAge(v, c) },
		NeedsApproval: func(entity.Viewer, *pb.Case) bool { return true },
		Apply: func(tx *entity.Tx, c *pb.Case, _ *pb.CaseDecision) error {
			tx.Tell(tx.Person(c.About).Ref(), &pb.EraseUnderageRequest{})
			return nil
		},
	}
}

// canDecideAge excludes support staff, who see no account data, and server keys, which need the users scope
// to change an age. Without ask_age, staff correct only what a user has entered for Nearby, at that user's request.
func canDecideAge(v entity.Viewer, c *pb.Case) bool {
	hasAges := user.AskAge.Of(v) || user.NearbyEnabled.Of(v) && c.Kind != pb.Case_REPORT
	return hasAges && c.About != "" && !c.AboutErased && c.Queue != pb.StaffMember_SUPPORT && !v.Caller().IsTenant()
}

func report(tx *entity.Tx, req *pb.ReportAgeRequest) (*pb.ReportAgeResponse, error) {
	me := tx.Caller().User
	_, err := user.RequireOther(tx, req.UserId)
	if err := cmp.Or(requireAges(tx), err, user.ValidateReason(req.Reason), user.Claim(tx, me)); err != nil {
		return nil, err
	}
	if reportQuota.Exhausted(tx.Now(), user.QuotaUsage(tx, reportQuotaName)) {
		return nil, errTooManyAgeReports.With(int(reportQuota))
	}
	if _, err := entity.Ask[*pb.AgeBandResponse](tx, &pb.AgeBandRequest{UserId: req.UserId}); err != nil {
		return nil, err
	}
	user.RecordQuotaUsage(tx, reportQuotaName, reportQuota, 1)
	user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_REPORT_SENT})
	reportUser(tx, req.UserId, &pb.CaseEntry{Author: me, Reason: pb.Case_FALSE_AGE, Text: req.Reason})
	return &pb.ReportAgeResponse{}, nil
}

func reportUser(tx *entity.Tx, id string, entry *pb.CaseEntry) {
	trust.Report(tx, &pb.FileReportRequest{Subject: &pb.CaseSubject{Type: pb.CaseSubject_USER}, About: id, Report: entry})
}

func review(v *entity.View, _ *pb.ReviewAgeRequest) (*pb.ReviewAgeResponse, error) {
	c, reviewer, err := trust.RequireReviewer(v)
	if err != nil {
		return nil, err
	}
	if reviewer != trust.Staff || c.State == pb.Case_CLOSED || !canDecideAge(v, c) {
		return nil, trust.ErrCaseNotFound
	}
	age, err := entity.Ask[*pb.AgeBandResponse](v, &pb.AgeBandRequest{UserId: c.About})
	return &pb.ReviewAgeResponse{Band: age.GetBand(), MinAge: uint32(user.MinAge.Of(v))}, err
}

func getBand(v *entity.View, req *pb.AgeBandRequest) (*pb.AgeBandResponse, error) {
	age, _ := user.Ages.Get(v)
	return &pb.AgeBandResponse{Band: age.GetBand()}, user.RequireKnown(v, req.UserId)
}
