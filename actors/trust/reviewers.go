package trust

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A Reviewer is the capacity in which a caller reviews a case.
type Reviewer int

// The kinds of reviewers.
const (
	Staff          Reviewer = iota + 1 // a user with the role of the case's queue, or a server key
	TribeModerator                     // a user who can delete messages in the case's tribe
)

// RequireReviewer returns a copy of the case if the caller may review it. Staff must have claimed it, so that
// the audit log records their access. Claiming is a separate command, because a query cannot write that entry.
func RequireReviewer(v entity.Viewer) (*pb.Case, Reviewer, error) {
	c := Cases.Edit(v)
	reviewer, err := ReviewerOf(v, c)
	if err != nil {
		return nil, 0, err
	}
	if me, _ := Users.Get(v, UserKey(v, Actor(v))); reviewer == Staff && me.GetAccessUntil() <= v.Now().UnixMilli() {
		return nil, 0, errClaimRequired
	}
	return c, reviewer, nil
}

// ReviewerOf returns the caller's capacity in a case. A case about the caller appears not to exist, unless
// they opened it. A tribe's moderators may review their own reports, because they can delete the content anyway.
func ReviewerOf(v entity.Viewer, c *pb.Case) (Reviewer, error) {
	me := Actor(v)
	party := IsParty(v, me)
	switch {
	case c.Id == 0 || c.About == me:
	case (!party || SingleStaff.Of(v)) && isStaffFor(v, c):
		return Staff, nil
	case c.TribeId != 0 && entity.AskOptional[*pb.ListCasesResponse](v, &pb.TribeQueueRequest{ConversationId: c.TribeId}) != nil:
		return TribeModerator, nil
	}
	if party {
		return 0, errOwnCase
	}
	return 0, ErrCaseNotFound
}

// isStaffFor reports whether the caller has the role of the case's queue. Server keys also review tribes' cases.
func isStaffFor(v entity.Viewer, c *pb.Case) bool {
	if c.Queue == 0 {
		return v.Caller().IsTenant()
	}
	return HasRole(v, c.Queue)
}
