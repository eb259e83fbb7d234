package conversation

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// EraseMessages says whether the messages of an erased person go with them.
var EraseMessages = policy.NewBool("account_delete_messages", true, policy.Setting[bool]{
	Profiles: map[string]bool{"kaliu": false},
	About:    "deletes all messages of somebody who deletes their account, also for others. false: the messages stay, without a name. kaliu: its rules leave them to the group."})

// EraseMember deletes the rows that make an erased person a member, so that their number has no name any
// more. The kernel deletes all other rows about them. It returns the range of the log that can have
// messages of theirs.
func EraseMember(tx *entity.Tx, m *pb.Member) (from, through uint64) {
	SetDiscreet(tx, m, false)
	if peer := Peer(tx, m); peer != nil {
		tx.Tell(entity.User(tx.Self().Tenant, peer.UserId), &pb.DialogPeerErasedRequest{ConversationId: tx.Self().ID})
	}
	info, key := Info.Edit(tx), memberKey(tx, m.UserId)
	if info.Type == pb.Conversation_DIRECT { // The protection of a group is not that of one person.
		ClearProtection(info, m.Number)
	}
	if CurrentMembers.Has(tx, pb.CurrentMemberKey(key)) {
		info.Members--
		info.Large = info.Large && int(info.Members) >= smallBelow.Of(tx)
		CurrentMembers.Delete(tx, pb.CurrentMemberKey(key))
	}
	if Admins.Has(tx, pb.StaffKey(key)) {
		Admins.Delete(tx, pb.StaffKey(key))
	}
	Members.Delete(tx, key)
	Numbers.Delete(tx, pb.MemberNumberKey{Member: m.Number})
	if info.PageOf == m.UserId {
		info.PageOf = ""
	}
	if info.Asked == m.Number {
		info.Asked = 0
	}
	info.Erased++
	Info.Put(tx, info)
	switch {
	case info.Type == pb.Conversation_DIRECT:
		return 1, tx.Head().Seq // They may have cleared it for themselves, while the other person kept it.
	case len(m.Readable) == 0:
		return 1, 0
	}
	through = m.Readable[len(m.Readable)-1].Through
	if through == 0 {
		through = tx.Head().Seq
	}
	return m.Readable[0].From, through
}

// AllMembersErased reports whether all people who could read the conversation were erased. Then nobody needs
// its name any more either.
func AllMembersErased(tx *entity.Tx) bool {
	for _, m := range Members.Scan(tx, nil) {
		if !entity.IsAssistant(m.UserId) {
			return false
		}
	}
	info := Info.Edit(tx)
	info.Name, info.Announcement, info.Roles = "", "", nil
	ClearAdminLog(tx)
	Info.Put(tx, info)
	return true
}

// RevokeBatch is the number of messages that one Step revokes. Each takes about ten rows and one for each
// mention, and twenty tells at most.
const RevokeBatch = 20

// RevokeAsServer revokes a message for the server, unless it does not exist any more.
func RevokeAsServer(tx *entity.Tx, seq uint64) {
	if MessageExists(tx, seq) {
		tx.Rewrite(seq, &pb.MessageSent{Revoked: true})
		tx.EmitAnonymous(&pb.MessageRevoked{Seq: seq})
	}
}

// MessageExists reports whether a message exists and was not revoked.
func MessageExists(v entity.Viewer, seq uint64) bool {
	if e := v.Event(seq); e != nil {
		sent, ok := e.Body.(*pb.MessageSent)
		return ok && !sent.Revoked
	}
	return false
}
