package trust

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// UserKey returns the key of a user ID or an Actor in Users.
func UserKey(v entity.Viewer, id string) pb.CaseUserKey {
	return pb.CaseUserKey{User: entity.UserNumber(v.Self().Tenant, id)}
}

// AddUser records that the case stores a user's ID or content, so that their erasure reaches it. It ignores
// empty IDs and server keys.
func AddUser(tx *entity.Tx, id string) {
	if key := UserKey(tx, id); entity.ValidUserID(id) && !Users.Has(tx, key) {
		Users.Put(tx, key, &pb.CaseUser{})
		TellUser(tx, key, &pb.LinkCaseRequest{})
	}
}

// AddParty makes a user a reporter or the requester of an opened case, and adds it to their list.
func AddParty(tx *entity.Tx, c *pb.Case, id string) {
	key := UserKey(tx, id)
	row := Users.Edit(tx, key)
	if row.Erased { // A new account with an erased user's ID must not read that user's entries.
		return
	}
	row.Party = true
	Users.Put(tx, key, row)
	NotifyParty(tx, c, key, c.State == pb.Case_CLOSED)
}

// IsParty reports whether a user is a reporter or the requester.
func IsParty(v entity.Viewer, id string) bool {
	row, _ := Users.Get(v, UserKey(v, id))
	return row.GetParty()
}

// Requester returns the user who opened an appeal or a request about themselves, or "".
func Requester(v entity.Viewer, c *pb.Case) string {
	if c.Kind == pb.Case_REPORT || !IsParty(v, c.About) {
		return ""
	}
	return c.About
}

// NotifyRequester sends the case's state to its requester, if it has one.
func NotifyRequester(tx *entity.Tx, c *pb.Case) {
	if id := Requester(tx, c); id != "" {
		NotifyParty(tx, c, UserKey(tx, id), id != tx.Caller().User)
	}
}

// NotifyParty sends the case's state to one party.
func NotifyParty(tx *entity.Tx, c *pb.Case, key pb.CaseUserKey, unread bool) {
	shown := PartyView(c)
	TellUser(tx, key, &pb.LinkCaseRequest{Own: &pb.OwnCase{
		Id: c.Id, Kind: c.Kind, State: shown.State, Outcome: shown.Outcome, Subject: c.Subject.GetType(), At: tx.Now().UnixMilli(), Unread: unread,
	}})
}

// TellUser sends req to one of the case's users.
func TellUser(tx *entity.Tx, key pb.CaseUserKey, req *pb.LinkCaseRequest) {
	req.CaseId = tx.Self().ID
	tx.Tell(entity.Ref{Tenant: tx.Self().Tenant, Kind: pb.Kind_USER, ID: key.User}, req)
}

// PartyView returns the fields of a case that its parties may see. Reporters get no times, which would reveal
// earlier reports, and learn only whether action was taken.
func PartyView(c *pb.Case) *pb.Case {
	shown := &pb.Case{Id: c.Id, Kind: c.Kind, State: c.State}
	if c.Request != nil {
		shown.Request = &pb.PrivacyRequest{Right: c.Request.Right}
	}
	if c.Proposal != nil {
		shown.State = pb.Case_OPEN // To a party, WAITING means that it is their turn.
	}
	if c.State == pb.Case_CLOSED {
		shown.Outcome = c.Outcome
	}
	if c.Kind != pb.Case_REPORT {
		shown.OpenedAt = c.OpenedAt
		shown.DueAt = c.DueAt
		shown.Extended = c.Extended
		shown.ClosedAt = c.ClosedAt
	} else if shown.Outcome > pb.CaseDecision_SANCTION {
		shown.Outcome = pb.CaseDecision_SANCTION
	}
	return shown
}
