package automod

import (
	"cmp"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
)

const (
	// reportsToLimit is how many recipients must agree with a spam rule.
	reportsToLimit = 3
	limitDuration  = day
)

var autoLimit = policy.NewBool("spam_auto_limit", false, policy.Setting[bool]{
	About: "limits a user for 24 hours if a spam rule flags them and three strangers they wrote to report spam. Reports alone never " +
		"limit anyone."})

var (
	unsolicitedChats = entity.TableBy[pb.UnsolicitedChatKey]()
	suspicions       = entity.OneRow[pb.SpamSuspicion]()
)

// beforeFileReport collects spam reports on the reported user, because each message has its own case.
func beforeFileReport(tx *entity.Tx, req *pb.FileReportRequest) error {
	if c, _ := trust.Cases.Get(tx); !autoLimit.Of(tx) || req.Report.GetReason() != pb.Case_SPAM || req.About == "" || c.GetState() == pb.Case_CLOSED {
		return nil
	}
	grounds := &pb.SuspectSpamRequest{CaseId: tx.Self().ID}
	if reporter := req.Report.Author; reporter != "" {
		grounds = &pb.SuspectSpamRequest{ConversationId: tx.DirectNumber(req.About, reporter)}
	}
	tx.Tell(entity.User(tx.Self().Tenant, req.About), grounds)
	return nil
}

func suspect(tx *entity.Tx, req *pb.SuspectSpamRequest) (*pb.SuspectSpamResponse, error) {
	row := suspicions.Edit(tx)
	switch {
	case req.CaseId != 0:
		row.CaseId = req.CaseId
	case len(row.ReportedChats) < reportsToLimit && !slices.Contains(row.ReportedChats, req.ConversationId) && isUnsolicited(tx, req.ConversationId):
		row.ReportedChats = append(row.ReportedChats, req.ConversationId)
	default:
		return &pb.SuspectSpamResponse{}, nil
	}
	if !row.Limited && row.CaseId != 0 && len(row.ReportedChats) == reportsToLimit {
		row.Limited = true
		tx.Tell(entity.Case(tx.Self().Tenant, row.CaseId), &pb.LimitSpammerRequest{})
	}
	row.At = cmp.Or(row.At, tx.Now().UnixMilli())
	suspicions.Put(tx, row)
	return &pb.SuspectSpamResponse{}, nil
}

func isUnsolicited(v entity.Viewer, chat uint64) bool {
	return slices.ContainsFunc(recentHours(v), func(hour uint32) bool {
		return unsolicitedChats.Has(v, pb.UnsolicitedChatKey{Hour: hour, Id: chat})
	})
}

func limit(tx *entity.Tx, _ *pb.LimitSpammerRequest) (*pb.LimitSpammerResponse, error) {
	if c := trust.Cases.Edit(tx); c.State == pb.Case_OPEN {
		trust.Impose(tx, c, &pb.Sanction{
			Kind: pb.Sanction_LIMITED, Automated: true, Until: tx.Now().Add(limitDuration).UnixMilli(),
			Statement: "Your messages matched our spam rules, and several recipients reported them.",
		})
	}
	return &pb.LimitSpammerResponse{}, nil
}
