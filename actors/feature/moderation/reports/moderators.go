package reports

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// maxScannedCases limits the search for a moderator's remaining cases, to stay below step_reads.
const maxScannedCases = 500

func route(tx *entity.Tx, req *pb.RouteReportRequest) (*pb.RouteReportResponse, error) {
	trust.RouteReport(tx, req.Report)
	return &pb.RouteReportResponse{}, nil
}

// beforeUpdateTribeQueue informs the moderators of a change in their queue, except the one that the case is about.
//
// A visitor's report causes no notice. A moderator may have blocked the visitor, and suppressing only that
// visitor's notice would identify the reporter.
func beforeUpdateTribeQueue(tx *entity.Tx, req *pb.UpdateTribeQueueRequest) error {
	isReported := func(m *pb.Member) bool { return trust.AboutHash(tx, m.UserId) == cmp.Or(req.New, req.Old).GetAbout() }
	var audience []uint64
	for _, m := range slices.DeleteFunc(trust.TribeModerators(tx), isReported) {
		audience = append(audience, tx.Person(m.UserId).Number)
	}
	if len(audience) == 0 {
		return nil
	}
	tx.SignalAnonymous(audience, &pb.ReportsChanged{})

	notified := slices.DeleteFunc(conversation.ModeratorsToNotify(tx, pb.Right_DELETE_MESSAGES, ""), isReported)
	_, byMember := conversation.Member(tx, tx.Caller().User)
	switch {
	case req.New == nil:
		notify(tx, withoutOtherCases(tx, notified, req.Old.GetId()), true)
	case req.Old == nil && (byMember || req.New.Automated), byMember && req.New.Reporters > req.Old.GetReporters():
		notify(tx, notified, false)
	}
	return nil
}

// withoutOtherCases returns the moderators who can see no case other than id. Cases about a moderator do not
// count, because a remaining notice would reveal them.
func withoutOtherCases(v entity.Viewer, moderators []*pb.Member, id uint64) []*pb.Member {
	scanned := 0
	for _, row := range trust.Queue.Scan(v, nil) {
		moderators = slices.DeleteFunc(moderators, func(m *pb.Member) bool { return row.Id != id && row.About != trust.AboutHash(v, m.UserId) })
		scanned++
		if len(moderators) == 0 || scanned == maxScannedCases {
			break
		}
	}
	return moderators
}

func notify(tx *entity.Tx, moderators []*pb.Member, withdrawn bool) {
	for _, m := range moderators {
		conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, Why: pb.PostNotice_REPORTED, Withdrawn: withdrawn})
	}
}
