package cases

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// claimTTL is how long a claim reserves a case, and how long one audit entry grants access to it.
const claimTTL = 15 * time.Minute

func claim(tx *entity.Tx, req *pb.ClaimCaseRequest) (*pb.ClaimCaseResponse, error) {
	c := trust.Cases.Edit(tx)
	me := trust.Actor(tx)
	reviewer, err := trust.ReviewerOf(tx, c)
	switch {
	case err != nil:
		return nil, err
	case reviewer == trust.TribeModerator: // Their claim could keep staff from deciding.
		return &pb.ClaimCaseResponse{Claimed: !req.Release && c.State != pb.Case_CLOSED && !isFirstReviewer(tx, c)}, nil
	case req.Release:
		if c.Assignee == me {
			release(c)
		}
	default:
		trust.Audit(tx, "case.read", c)
		trust.AddUser(tx, me)
		access := trust.Users.Edit(tx, trust.UserKey(tx, me))
		access.AccessUntil = tx.Now().Add(claimTTL).UnixMilli()
		trust.Users.Put(tx, trust.UserKey(tx, me), access)
		if c.State != pb.Case_CLOSED && !isClaimedByOther(tx, c) && !isFirstReviewer(tx, c) {
			c.Assignee = me
			c.ClaimedUntil = access.AccessUntil
		}
	}
	trust.Save(tx, c)
	return &pb.ClaimCaseResponse{Claimed: c.Assignee == me}, nil
}

func release(c *pb.Case) {
	c.Assignee = ""
	c.ClaimedUntil = 0
}

// isClaimedByOther ignores a claim that lasts too long, which was made while the clock was ahead.
func isClaimedByOther(v entity.Viewer, c *pb.Case) bool {
	left := time.UnixMilli(c.ClaimedUntil).Sub(v.Now())
	return c.Assignee != trust.Actor(v) && left > 0 && left <= claimTTL
}

// isFirstReviewer reports whether the caller would be reviewing their own decision. A server key is exempt,
// because it stands for all reviewers behind the app's backend.
func isFirstReviewer(v entity.Viewer, c *pb.Case) bool {
	return c.FirstReviewer == trust.Actor(v) && !v.Caller().IsTenant() && !trust.SingleStaff.Of(v)
}

// requireEditable returns a copy of the case if the caller may change it now.
func requireEditable(tx *entity.Tx) (*pb.Case, trust.Reviewer, error) {
	c, reviewer, err := trust.RequireReviewer(tx)
	switch {
	case err != nil:
		return nil, 0, err
	case c.State == pb.Case_CLOSED:
		return nil, 0, errAlreadyDecided
	case reviewer == trust.Staff && isClaimedByOther(tx, c):
		return nil, 0, errClaimedByOther
	}
	return c, reviewer, nil
}

func move(tx *entity.Tx, req *pb.MoveCaseRequest) (*pb.MoveCaseResponse, error) {
	c, reviewer, err := requireEditable(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.ValidateTextField("text", req.Text, trust.MaxTextChars); err != nil {
		return nil, err
	}
	switch {
	case c.Proposal != nil:
		return nil, errAwaitsApproval
	case !canMove(c, req.Queue):
		return nil, errActionUnavailable
	}
	record(tx, c, reviewer, "case.move", &pb.CaseEntry{Type: pb.CaseEntry_MOVE, Text: req.Text})
	if c.Queue != req.Queue {
		release(c)
	}
	c.Queue = req.Queue
	c.TribeId = 0
	c.State = pb.Case_OPEN
	if c.Queue == pb.StaffMember_PRIVACY { // The legal deadline runs from the user's first message.
		c.Kind = pb.Case_RIGHTS
		c.DueAt = trust.Deadline(tx, c, time.UnixMilli(c.OpenedAt))
		c.Alert = 0
		c.Extended = false
	}
	trust.NotifyRequester(tx, c)
	trust.Save(tx, c)
	return &pb.MoveCaseResponse{}, nil
}

// canMove allows a tribe's case to be escalated, and a support request to go to a more privileged queue.
func canMove(c *pb.Case, to pb.StaffMember_Role) bool {
	if c.Kind == pb.Case_SUPPORT {
		return to != c.Queue && (to == pb.StaffMember_MODERATOR || to == pb.StaffMember_PRIVACY)
	}
	return c.TribeId != 0 && to == pb.StaffMember_MODERATOR
}

func extend(tx *entity.Tx, req *pb.ExtendCaseRequest) (*pb.ExtendCaseResponse, error) {
	c, reviewer, err := requireEditable(tx)
	switch {
	case err != nil:
		return nil, err
	case reviewer != trust.Staff:
		return nil, errActionUnavailable
	case c.Extended:
		return nil, errAlreadyExtended
	}
	if err := trust.RequireText("text", req.Text); err != nil {
		return nil, err
	}
	c.DueAt = trust.Deadline(tx, c, time.UnixMilli(c.DueAt))
	c.Alert = 0
	c.Extended = true
	record(tx, c, reviewer, "case.extend", &pb.CaseEntry{Type: pb.CaseEntry_EXTENSION, Party: trust.Requester(tx, c), Text: req.Text})
	trust.NotifyRequester(tx, c)
	trust.Save(tx, c)
	return &pb.ExtendCaseResponse{DueAt: c.DueAt}, nil
}
