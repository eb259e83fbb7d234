// Package cases implements the life cycle that reports, appeals and requests share: they are opened, queued,
// claimed, decided and finally deleted. Other features add outcomes with trust.DefineOutcome.
package cases

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature implements the Cases service.
var Feature = entity.Feature{Name: "cases", Parts: []entity.Part{
	entity.Kind(pb.Kind_CASE, entity.WithoutLog(nil)),
	entity.Command(open),
	entity.Command(reply),
	entity.Command(fileReport),
	entity.Query(get),

	entity.Command(claim),
	entity.Command(move),
	entity.Command(extend),
	entity.Command(decide),
	entity.Command(approve),
	trust.DefineOutcome(pb.CaseDecision_DISMISS, trust.Outcome{Kinds: []pb.Case_Kind{pb.Case_REPORT}, ForTribes: true}),
	trust.DefineOutcome(pb.CaseDecision_ANSWER, trust.Outcome{ // Closing a case releases its hold.
		Kinds: []pb.Case_Kind{pb.Case_SUPPORT, pb.Case_RIGHTS, pb.Case_LEGAL, pb.Case_INCIDENT}, NeedsApproval: trust.HasHold,
	}),
	trust.DefineOutcome(pb.CaseDecision_REFUSE, trust.Outcome{Kinds: []pb.Case_Kind{pb.Case_RIGHTS, pb.Case_LEGAL}, NeedsApproval: trust.HasHold}),

	entity.Command(tick),
	entity.Command(finish),
	entity.Command(forget),

	entity.Query(list),
	entity.Query(staffQueue),
	entity.Query(tribeQueue),
	entity.Command(updateStaffQueue),
	entity.Command(updateTribeQueue),

	entity.Query(mine),
	entity.Command(markRead),
	entity.Command(link),
}}

const (
	day = 24 * time.Hour

	// maxMessages limits a case's history when a message is added, because cases are written even if the disk
	// is nearly full.
	maxMessages = 100
	// maxEntries limits it for any other action that leaves the case open, so that one Step can delete it.
	maxEntries = 150
	// maxCaseAttachments limits the files that a requester can attach to one case, to 200 MiB.
	maxCaseAttachments = 20
	// maxLegalDeadline rejects a mistyped deadline.
	maxLegalDeadline = 366 * day
)

var maxCasesPerDay = policy.NewInt("max_cases_per_day", 5, policy.Setting[int]{Unit: "requests", Min: 1, Max: 50,
	About: "limits the number of support and rights requests that a user can open per day."})

func open(tx *entity.Tx, req *pb.OpenCaseRequest) (*pb.OpenCaseResponse, error) {
	if trust.Cases.Has(tx) {
		return nil, entity.ErrRequestIDReused
	}
	if err := trust.RequireText("text", req.Text); err != nil {
		return nil, err
	}
	c := &pb.Case{Kind: req.Kind, Queue: pb.StaffMember_PRIVACY}
	var err error
	switch {
	case req.Kind == pb.Case_SUPPORT:
		c.Queue = pb.StaffMember_SUPPORT
		err = openAsRequester(tx, c, req)
	case req.Kind == pb.Case_RIGHTS:
		err = openRightsRequest(tx, c, req)
	case req.Kind == pb.Case_LEGAL || req.Kind == pb.Case_INCIDENT:
		err = openAsStaff(tx, c, req)
	default:
		err = entity.ErrFieldInvalid.With("kind", "must be SUPPORT, RIGHTS, LEGAL or INCIDENT")
	}
	if err != nil {
		return nil, err
	}
	trust.Save(tx, c)
	return &pb.OpenCaseResponse{CaseId: c.Id, DueAt: c.DueAt}, nil
}

func openAsRequester(tx *entity.Tx, c *pb.Case, req *pb.OpenCaseRequest) error {
	switch ok, err := user.SpendQuota(tx, "cases", user.DailyQuota(maxCasesPerDay.Of(tx)), 1); {
	case err != nil:
		return err
	case !ok:
		return errDailyCaseLimit
	}
	c.About = tx.Caller().User
	trust.Open(tx, c)
	trust.AddParty(tx, c, c.About)
	return addMessage(tx, c, req.Text, req.Attachments)
}

// addMessage adds a message from the requester, who is the caller.
func addMessage(tx *entity.Tx, c *pb.Case, text string, refs []string) error {
	attachments, err := trust.Attachments(tx, refs)
	if err != nil {
		return err
	}
	if len(attachments) > 0 && countAttachments(tx)+len(attachments) > maxCaseAttachments {
		return errTooManyCaseAttachments.With(maxCaseAttachments)
	}
	me := tx.Caller().User
	trust.AddEntry(tx, c, &pb.CaseEntry{Type: pb.CaseEntry_MESSAGE, Author: me, Party: me, Text: text, Attachments: attachments})
	return nil
}

func countAttachments(v entity.Viewer) (n int) {
	for _, entry := range trust.Entries.Scan(v, nil) {
		n += len(entry.Attachments)
	}
	return n
}

func openAsStaff(tx *entity.Tx, c *pb.Case, req *pb.OpenCaseRequest) error {
	if err := trust.RequireRole(tx, c.Queue); err != nil {
		return err
	}
	if len(req.Attachments) > 0 {
		return errOnlyRequesterAttaches
	}
	if c.Kind != pb.Case_INCIDENT {
		if _, err := user.RequireOther(tx, req.UserId); err != nil {
			return err
		}
		if _, err := entity.Ask[*pb.GetUserResponse](tx, &pb.GetUserRequest{UserId: req.UserId}); err != nil {
			return err
		}
		c.About = req.UserId
	}
	if c.Kind == pb.Case_LEGAL {
		if req.DueAt <= tx.Now().UnixMilli() || req.DueAt > tx.Now().Add(maxLegalDeadline).UnixMilli() {
			return entity.ErrFieldInvalid.With("due_at", "must be within the next year")
		}
		tx.Tell(entity.User(tx.Self().Tenant, c.About), &pb.LinkLegalCaseRequest{CaseId: tx.Self().ID})
		c.DueAt = req.DueAt
		c.Confidential = req.Confidential
	}
	trust.Open(tx, c)
	record(tx, c, trust.Staff, "case.open", &pb.CaseEntry{Type: pb.CaseEntry_NOTE, Text: req.Text})
	return nil
}

func reply(tx *entity.Tx, req *pb.ReplyToCaseRequest) (*pb.ReplyToCaseResponse, error) {
	c := trust.Cases.Edit(tx)
	reviewer := trust.Reviewer(0)
	requester := trust.Requester(tx, c)
	if requester != trust.Actor(tx) {
		var err error
		if c, reviewer, err = trust.RequireReviewer(tx); err != nil {
			return nil, err
		}
	}
	switch err := trust.RequireText("text", req.Text); {
	case err != nil:
		return nil, err
	case c.State == pb.Case_CLOSED:
		return nil, errCaseClosed
	case c.LastSeq >= maxMessages:
		return nil, errCaseFull
	}
	switch {
	case reviewer == 0:
		if err := addMessage(tx, c, req.Text, req.Attachments); err != nil {
			return nil, err
		}
		setTurn(tx, c, pb.Case_OPEN)
	case len(req.Attachments) > 0:
		return nil, errOnlyRequesterAttaches
	case req.Note || requester == "":
		record(tx, c, reviewer, "case.note", &pb.CaseEntry{Type: pb.CaseEntry_NOTE, Text: req.Text})
	case reviewer == trust.TribeModerator: // Anyone can found a tribe, so this would bypass blocks.
		return nil, errActionUnavailable
	default:
		record(tx, c, reviewer, "case.reply", &pb.CaseEntry{Type: pb.CaseEntry_REPLY, Party: requester, Text: req.Text})
		setTurn(tx, c, pb.Case_WAITING)
	}
	trust.Save(tx, c)
	return &pb.ReplyToCaseResponse{}, nil
}

// setTurn sets the state after a message, unless the case waits for an approver.
func setTurn(tx *entity.Tx, c *pb.Case, state pb.Case_State) {
	if c.Proposal == nil {
		c.State = state
	}
	trust.NotifyRequester(tx, c)
}

// record adds a reviewer's entry. For staff, it also adds the action to the audit log.
func record(tx *entity.Tx, c *pb.Case, reviewer trust.Reviewer, action string, entry *pb.CaseEntry) {
	entry.Author = trust.Actor(tx)
	entry.StaffOnly = reviewer == trust.Staff
	trust.AddEntry(tx, c, entry)
	if reviewer == trust.Staff {
		trust.Audit(tx, action, c)
	}
}
