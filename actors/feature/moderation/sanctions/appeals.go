package sanctions

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// An appeal is the case whose ID is the sanction's ID, so there can be only one. Its first entry holds the
// user's text and a copy of the sanction. Copies of the original evidence follow. They are copies because the original
// case can expire first.

const (
	// appealPeriod is how long after the decision a sanction that has ended can be appealed.
	appealPeriod = 180 * 24 * time.Hour
	// maxTribeAppealsPerDay limits appeals against tribes' removals, which two accounts can cause at will.
	maxTribeAppealsPerDay = 10
	// maxCopiedEvidence limits the entries that one Step copies. It covers the first report's evidence.
	maxCopiedEvidence = 16
)

func appeal(tx *entity.Tx, req *pb.AppealSanctionRequest) (*pb.AppealSanctionResponse, error) {
	me := tx.Caller().User
	s, err := entity.Ask[*pb.Sanction](tx, &pb.FindSanctionRequest{UserId: me, SanctionId: req.SanctionId})
	switch {
	case err != nil:
		return nil, err
	case trust.Cases.Has(tx):
		return nil, errAlreadyAppealed
	}
	if err := cmp.Or(requireAppealable(tx, s), trust.RequireText("text", req.Text)); err != nil {
		return nil, err
	}
	attachments, err := trust.Attachments(tx, req.Attachments)
	if err != nil {
		return nil, err
	}
	parent := &pb.AppealedCaseResponse{}
	if s.CaseId != 0 {
		if parent, err = entity.Ask[*pb.AppealedCaseResponse](tx, &pb.AppealedCaseRequest{CaseId: s.CaseId, Reviewer: s.Reviewer}); err != nil {
			return nil, err
		}
	}
	c := &pb.Case{Kind: pb.Case_APPEAL, About: me, Reason: s.Rule, ParentId: s.CaseId, FirstReviewer: parent.FirstReviewer, Queue: pb.StaffMember_MODERATOR}
	if s.TribeId != 0 {
		if err := routeTribeAppeal(tx, c, s, parent.ForStaff || len(attachments) > 0); err != nil {
			return nil, err
		}
	}
	trust.Open(tx, c)
	trust.AddParty(tx, c, me)
	s = proto.CloneOf(s)
	s.Reviewer = 0
	trust.AddEntry(tx, c, &pb.CaseEntry{Type: pb.CaseEntry_MESSAGE, Author: me, Party: me, Text: req.Text, Sanction: s, Attachments: attachments})
	for _, entry := range parent.Evidence {
		trust.AddEntry(tx, c, entry)
	}
	trust.Save(tx, c)
	return &pb.AppealSanctionResponse{CaseId: c.Id, DueAt: c.DueAt}, nil
}

func requireAppealable(v entity.Viewer, s *pb.Sanction) error {
	switch {
	case s.AppealState != 0:
		return errAlreadyAppealed
	case s.State == pb.Sanction_LIFTED:
		return errAlreadyLifted
	case s.State == pb.Sanction_ENDED && v.Now().Sub(time.UnixMilli(s.At)) > appealPeriod:
		return errAppealPeriodEnded
	}
	return nil
}

// routeTribeAppeal assigns the appeal c to the tribe that imposed s, unless staff must see it or
// the tribe has no other moderator.
func routeTribeAppeal(tx *entity.Tx, c *pb.Case, s *pb.Sanction, forStaff bool) error {
	if ok, err := user.SpendQuota(tx, "appeals", user.DailyQuota(maxTribeAppealsPerDay), 1); !ok {
		return cmp.Or[error](err, errDailyAppealLimit)
	}
	tribe, err := entity.Ask[*pb.AppealReviewersResponse](tx, &pb.AppealReviewersRequest{ConversationId: s.TribeId, Reviewer: s.Reviewer})
	if err != nil {
		return err
	}
	c.FirstReviewer = cmp.Or(c.FirstReviewer, tribe.FirstReviewer)
	if tribe.HasOther && !forStaff {
		c.Queue = 0
		c.TribeId = s.TribeId
	}
	return nil
}

// appealedCase omits the data of erased users, which an open case still holds but a new case must not receive.
func appealedCase(v *entity.View, req *pb.AppealedCaseRequest) (*pb.AppealedCaseResponse, error) {
	c, _ := trust.Cases.Get(v)
	resp := &pb.AppealedCaseResponse{ForStaff: c.GetQueue() != 0, HasAccount: c != nil && hasAccount(c), ClosedAt: c.GetClosedAt()}
	for _, entry := range trust.Entries.Scan(v, nil) {
		switch author, _ := trust.Users.Get(v, trust.UserKey(v, entry.Author)); {
		case author.GetErased():
		case entry.Type == pb.CaseEntry_DECISION && trust.AboutHash(v, entry.Author) == req.Reviewer:
			resp.FirstReviewer = entry.Author
		case entry.Type == pb.CaseEntry_EVIDENCE && len(resp.Evidence) < maxCopiedEvidence:
			entry = proto.CloneOf(entry)
			entry.Party = ""
			resp.Evidence = append(resp.Evidence, entry)
		}
	}
	return resp, nil
}

// appealReviewers runs on the tribe.
func appealReviewers(v *entity.View, req *pb.AppealReviewersRequest) (*pb.AppealReviewersResponse, error) {
	resp := &pb.AppealReviewersResponse{}
	for _, m := range trust.TribeModerators(v) {
		switch {
		case m.UserId == v.Caller().User:
		case trust.AboutHash(v, m.UserId) == req.Reviewer:
			resp.FirstReviewer = m.UserId
		default:
			resp.HasOther = true
		}
	}
	return resp, nil
}

// decideAppeal implements UPHOLD and LIFT.
func decideAppeal(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	key := pb.CaseEntryKey{Seq: c.DecisionSeq}
	if entry := trust.Entries.Edit(tx, key); !entry.StaffOnly {
		status, err := user.QueryStatus(tx, c.About)
		if err != nil {
			return err
		}
		if !acceptsStatement(status) {
			entry.Text = ""
			trust.Entries.Put(tx, key, entry)
		}
	}
	if d.Outcome == pb.CaseDecision_LIFT {
		returnContent(tx, c)
		tx.Tell(entity.User(tx.Self().Tenant, c.About), &pb.MarkSanctionLiftedRequest{SanctionId: c.Id})
	}
	return nil
}

func closeAppeal(tx *entity.Tx, _ *pb.CloseAppealRequest) (*pb.CloseAppealResponse, error) {
	if c := trust.Cases.Edit(tx); c.Kind == pb.Case_APPEAL && c.State != pb.Case_CLOSED {
		c.Outcome = pb.CaseDecision_LIFT
		returnContent(tx, c)
		trust.Close(tx, c)
		trust.Save(tx, c)
	}
	return &pb.CloseAppealResponse{}, nil
}

// returnContent lets the author read the copy of their removed content. Other evidence stays hidden, because
// it could identify the reporter.
func returnContent(tx *entity.Tx, c *pb.Case) {
	if first, _ := trust.Entries.Get(tx, pb.CaseEntryKey{Seq: 1}); !first.GetSanction().GetContentRemoved() {
		return
	}
	for key, entry := range trust.Entries.Scan(tx, nil) {
		if e := entry.Evidence; e != nil && !e.Context && !e.Unverified && (entry.Author == c.About || e.ImportedBy == c.About) {
			entry = proto.CloneOf(entry)
			entry.Party = c.About
			trust.Entries.Put(tx, key, entry)
		}
	}
}
