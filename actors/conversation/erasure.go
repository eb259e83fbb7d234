package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// EraseMessages controls whether erasing a user also deletes their messages.
var EraseMessages = policy.NewBool("account_delete_messages", true, policy.Setting[bool]{
	Profiles: map[string]bool{"kaliu": false},
	About: "deletes a user's messages for everyone when the user deletes their account. If false, the messages are kept and " +
		"anonymized, as the kaliu profile's rules require."})

// ErasesMessagesOf reports whether erasing an account deletes its messages. A bot's messages stay, because they are what
// its users asked or paid for.
func ErasesMessagesOf(v entity.Viewer, userID string) bool {
	return EraseMessages.Of(v) && !entity.IsBot(userID)
}

// EraseMember deletes an erased user's membership rows, which anonymizes their member number. The kernel
// deletes the user's other rows. It returns the seq range that may contain the user's messages.
func EraseMember(tx *entity.Tx, m *pb.Member) (from, through uint64) {
	SetDiscreet(tx, m, false)
	if peer := Peer(tx, m); peer != nil {
		tx.Tell(entity.User(tx.Self().Tenant, peer.UserId), &pb.DialogPeerErasedRequest{ConversationId: tx.Self().ID})
	}
	info := Info.Edit(tx)
	key := memberKey(tx, m.UserId)
	if info.Type == pb.Conversation_DIRECT { // A group stays protected, because its admins share the setting.
		ClearProtection(info, m.Number)
	}
	if CurrentMembers.Has(tx, pb.CurrentMemberKey(key)) {
		info.Members--
		removeBot(info, key.User)
		changeRoster(info)
		info.Large = info.Large && int(info.Members) >= smallBelow.Of(tx)
		CurrentMembers.Delete(tx, pb.CurrentMemberKey(key))
	}
	if Admins.Has(tx, pb.AdminKey(key)) {
		Admins.Delete(tx, pb.AdminKey(key))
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
	if IsDeserted(info) {
		DropPhoto(tx)
	}
	ReviewReaders(tx)
	ReviewCleared(tx)
	switch {
	case info.Type == pb.Conversation_DIRECT:
		return 1, tx.Head().Seq // The peer may still have history that the user cleared.
	case len(m.Readable) == 0:
		return 1, 0
	}
	through = m.Readable[len(m.Readable)-1].Through
	if through == 0 {
		through = tx.Head().Seq
	}
	return m.Readable[0].From, through
}

// AllMembersErased reports whether every current and former member, apart from bots and assistants, has been
// erased. If so, it also calls ClearNames. It is false for a thread, whose readers are its parent's members, and for a
// group that the app keeps open.
func AllMembersErased(tx *entity.Tx) bool {
	if IsThread(tx) || Of(tx).GetAppOwned() {
		return false
	}
	for _, m := range Members.Scan(tx, nil) {
		if !entity.IsAutomated(m.UserId) {
			return false
		}
	}
	ClearNames(tx)
	return true
}

// RevokeBatch is the number of messages that one Step can always revoke. Revoking a message writes about 10 rows, plus one
// per mention, and sends up to 20 tells.
const RevokeBatch = 20

// RevokeAsServer revokes a message on the server's behalf. It does nothing if the message no longer
// exists.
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
