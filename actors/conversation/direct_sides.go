package conversation

import (
	"cmp"
	"slices"

	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/actors/pb"
)

// Each of the two people in a direct conversation has a side. Whoever has a closed side is a
// former member, but no event says so: both read the same log, and an event would show the other
// person that they were blocked. So neither the number of members, nor receipts, nor anything
// else may differ for them from a person who is just quiet.

// InitDirect adds the two people of a new direct conversation, and emits said. asks means that the
// other person has to accept before me can see anything of them.
func InitDirect(tx *entity.Tx, said entity.Message, me, other string, side pb.Side, asks bool) error {
	info := Info.Edit(tx)
	if err := activateMember(tx, info, me, pb.Role_MEMBER, pb.Admission_HOW_UNSPECIFIED, 1); err != nil {
		return err
	}
	if side == pb.Side_CLOSED {
		enrollClosed(tx, info, other) // Their number says nothing about their side.
	} else if err := activateMember(tx, info, other, pb.Role_MEMBER, pb.Admission_HOW_UNSPECIFIED, 1); err != nil {
		return err
	}
	if info.Silent = info.NextNumber - 1; asks {
		info.Asked = info.Silent
	}
	info.LatestFrom, info.Turns = 1, 1
	Info.Put(tx, info)
	tx.Emit(said)
	tellSide(tx, info, me, other, pb.Side_SIDE_UNSPECIFIED, false)
	if side != pb.Side_CLOSED {
		tellSide(tx, info, other, me, side, false)
	}
	return nil
}

// enrollClosed adds somebody who hears nothing of the conversation. Their erasure still has to find it.
func enrollClosed(tx *entity.Tx, info *pb.Conversation, user string) {
	key, m := editOrCreateMember(tx, info, user)
	Members.Put(tx, key, m)
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.DialogSideChangedRequest{ConversationId: tx.Self().ID, UserId: user, Unaware: true})
}

// SideOf returns the side of a current or former member of a direct conversation.
func SideOf(v entity.Viewer, m *pb.Member) pb.Side {
	switch {
	case !isCurrent(m):
		return pb.Side_CLOSED
	case Of(v).GetAsked() == m.Number:
		return pb.Side_ASKED
	default:
		return pb.Side_SIDE_UNSPECIFIED
	}
}

// ClosedAt returns the people of a direct conversation whose sides were closed at any of some events.
func ClosedAt(v entity.Viewer, seqs ...uint64) (users []string) {
	if info := Of(v); info.GetType() != pb.Conversation_DIRECT || info.Members == 2 && slices.Min(seqs) >= info.LatestFrom {
		return nil
	}
	for _, m := range Members.Scan(v, nil) {
		if slices.ContainsFunc(seqs, func(seq uint64) bool { return !entity.ReadScope{Intervals: m.Readable}.Allows(seq) }) {
			users = append(users, m.UserId)
		}
	}
	return users
}

// SetSide changes the side of a member of a direct conversation. A side that was closed reads from
// now on. gone removes the dialog of the member.
func SetSide(tx *entity.Tx, m *pb.Member, side pb.Side, gone bool) error {
	info := Info.Edit(tx)
	if gone && isCurrent(m) && peerReusesErasedID(tx, m) {
		gone = false // It is the chat with an erased person again.
		defer tx.Tell(entity.User(tx.Self().Tenant, m.UserId), &pb.DialogPeerErasedRequest{ConversationId: tx.Self().ID})
	}
	switch closed := side == pb.Side_CLOSED; {
	case closed && isCurrent(m):
		closeSide(tx, info, m.UserId)
	case !closed && !isCurrent(m):
		from := tx.Head().Seq + 1
		if err := activateMember(tx, info, m.UserId, pb.Role_MEMBER, pb.Admission_HOW_UNSPECIFIED, from); err != nil {
			return err
		}
		info.LatestFrom = max(info.LatestFrom, from)
	}
	switch {
	case side == pb.Side_ASKED:
		info.Asked, info.AskedOrdinal = m.Number, tx.Head().Ordinal
	case side == pb.Side_SIDE_UNSPECIFIED && info.Asked == m.Number:
		info.Asked = 0
		showMarker(tx, m)
	}
	info.Turns++
	Info.Put(tx, info)
	tellSide(tx, info, m.UserId, Name(tx, peerOf(tx, m)), side, gone)
	return nil
}

// closeSide makes a member a former one without an event.
func closeSide(tx *entity.Tx, info *pb.Conversation, user string) {
	key := memberKey(tx, user)
	m := Members.Edit(tx, key)
	if head := tx.Head().Seq; m.Readable[len(m.Readable)-1].From > head {
		m.Role, m.Readable = pb.Role_ROLE_UNSPECIFIED, m.Readable[:len(m.Readable)-1] // Nothing was sent since they returned.
	} else {
		closeAt(m, head)
	}
	putMember(tx, key, m)
	if !tx.Mutant(mutant.EventToClosedSide) {
		CurrentMembers.Delete(tx, pb.CurrentMemberKey(key))
	}
	info.Members--
}

// DiscardHistory takes all messages out of what a member with a closed side may read. The other person keeps them.
func DiscardHistory(tx *entity.Tx, m *pb.Member) {
	const opened = 1 // The seq of the event with which the two have met. It shows that they know each other.
	key := memberKey(tx, m.UserId)
	m = Members.Edit(tx, key)
	m.Readable = upTo(m.Readable, opened)
	putMember(tx, key, m)
}

// showMarker writes the marker of a member again. So a device that synchronizes learns how far
// they had read before others could see it. Expired messages count as read, also without a marker.
func showMarker(tx *entity.Tx, m *pb.Member) {
	if key := (pb.ReadMarkerKey{Member: m.Number}); Markers.Has(tx, key) || lastExpired.Has(tx) {
		Markers.Put(tx, key, Markers.Edit(tx, key))
	}
}

func tellSide(tx *entity.Tx, info *pb.Conversation, user, peer string, side pb.Side, gone bool) {
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.DialogSideChangedRequest{
		ConversationId: tx.Self().ID, Turn: info.Turns, Peer: peer, UserId: user, Side: side, Gone: gone,
		Silent: info.Silent != 0 && Name(tx, info.Silent) == user,
		Asks:   info.Turns == 1 && info.Asked != 0 && user == tx.Caller().User,
	})
}

// ResetSide gives a member their side for somebody who has the user id of the erased person with whom
// they had this conversation. The arguments are those of InitDirect.
func ResetSide(tx *entity.Tx, m *pb.Member, side pb.Side, asks bool) error {
	info := Info.Edit(tx)
	unwanted := side == pb.Side_CLOSED && (info.Asked == m.Number || len(m.Readable) == 0)
	info.Silent, info.Asked = m.Number, 0
	if asks {
		info.Asked, info.AskedOrdinal = m.Number, tx.Head().Ordinal
	}
	Info.Put(tx, info)
	if side == pb.Side_CLOSED && !isCurrent(m) || side == pb.Side_ASKED && isCurrent(m) { // For the latter, see AnnounceRequest.
		return nil
	}
	return SetSide(tx, m, side, unwanted)
}

// AnnounceRequest is for a Step that has sent a message. If it is the first of a request from somebody who has the id of
// an erased person, the other one's dialog becomes that request. Until then it stays their old chat.
func AnnounceRequest(tx *entity.Tx) {
	if info := Of(tx); info.Asked == 0 || info.Erased == 0 || tx.Head().Ordinal != info.AskedOrdinal+1 {
		return
	}
	info := Info.Edit(tx)
	if m, here := Member(tx, Name(tx, info.Asked)); here {
		info.Turns++
		Info.Put(tx, info)
		tellSide(tx, info, m.UserId, Name(tx, peerOf(tx, m)), pb.Side_ASKED, false)
	}
}

// Peer returns the other person in a direct conversation, or nil if this is not one.
func Peer(v entity.Viewer, me *pb.Member) *pb.Member {
	if Of(v).GetType() != pb.Conversation_DIRECT {
		return nil
	}
	other, _ := Member(v, Name(v, peerOf(v, me)))
	return other
}

// peerOf returns the number of the other person in a direct conversation. After somebody was erased,
// whoever has the same user id later gets a new number.
func peerOf(v entity.Viewer, m *pb.Member) uint32 {
	const both = 1 + 2 // The sum of the first two numbers.
	info := Of(v)
	if info.GetErased() == 0 {
		return both - m.Number
	}
	for number := info.NextNumber - 1; number > 0; number-- {
		if number != m.Number && Name(v, number) != "" {
			return number
		}
	}
	return 0
}

// Readmit gives the two people of a direct conversation a number if they have none, because
// somebody with the same user id was erased. Their sides are closed until they are turned.
func Readmit(tx *entity.Tx, users ...string) {
	info := Info.Edit(tx)
	if info.Type != pb.Conversation_DIRECT || info.Erased == 0 {
		return
	}
	for _, user := range users {
		if !Members.Has(tx, memberKey(tx, user)) {
			enrollClosed(tx, info, user)
		}
	}
	Info.Put(tx, info)
}

// HasPendingRequest reports whether a member was asked, by a request, and has not accepted yet. Until
// then nobody may notice what they do.
func HasPendingRequest(v entity.Viewer, m *pb.Member) bool {
	asked := Of(v).GetAsked()
	return asked != 0 && asked == m.GetNumber()
}

// VisibleMemberCount returns the number of members as a member sees it.
func VisibleMemberCount(info *pb.Conversation, m *pb.Member) uint32 {
	switch {
	case info.GetType() == pb.Conversation_DIRECT:
		return 2 // Also if one of them has a closed side.
	case info.GetType() == pb.Conversation_PAGE && m.Role < pb.Role_OWNER:
		return 0 // The owner decides who sees it, see user.May.
	default:
		return info.GetMembers()
	}
}

// VisibleReadPosition returns how far others see that a member has read. What was sent while their side was
// closed does not count as read when it opens again.
func VisibleReadPosition(v *entity.View, m *pb.Member) Position {
	if read := ReadPosition(v, m); read.Ordinal > m.JoinedOrdinal {
		return read
	}
	return ReadPosition(v, &pb.Member{Number: m.Number})
}

// Clear deletes all messages of a direct conversation, however many there are, and emits
// MessagesExpired, from which on both people read. It returns the seq of this event, or 0 if the
// caller has no messages. Whoever has a closed side keeps what they could read, and everybody keeps
// what they had with an erased person whose id the caller has.
func Clear(tx *entity.Tx, me *pb.Member) uint64 {
	head, kept := tx.Head(), uint64(0)
	if firstMessage(tx, me.Readable[0].From).Seq == 0 {
		return 0
	}
	info, earlier := Info.Edit(tx), uint64(0)
	if reusesErasedID(tx, me) {
		earlier = me.Readable[0].From - 1
		kept = earlier
	}
	for key, m := range Members.Scan(tx, nil) {
		if !isCurrent(m) {
			kept = max(kept, entity.ReadScope{Intervals: m.Readable}.Last(head.Seq))
			continue
		}
		m = m.CloneVT()
		m.Readable, m.Since, m.JoinedOrdinal = append(upTo(m.Readable, earlier), &pb.Interval{From: head.Seq + 1}), head.Seq, head.Ordinal
		putMember(tx, key, m)
		CurrentMembers.Put(tx, pb.CurrentMemberKey(key), &pb.CurrentMember{From: head.Seq + 1})
	}
	info.LatestFrom = head.Seq + 1
	Info.Put(tx, info)
	bitmaps.DeleteAll(tx, nil) // Only later messages are counted from now on.
	for number := uint32(1); number < info.NextNumber; number++ {
		Hidden.DeleteRange(tx, pb.HiddenMessageKey{Member: number, Seq: kept + 1}, pb.HiddenMessageKey{Member: number + 1})
	}
	HiddenCounts.DeleteRange(tx, pb.HiddenCountKey{Seq: kept + 1}, pb.HiddenCountKey{Seq: head.Seq + 1})
	if kept < head.Seq {
		tx.DropUnreadable(kept+1, head.Seq)
	}
	// All of them, because nobody will receive earlier events about messages that have expired.
	return tx.EmitAnonymous(&pb.MessagesExpired{From: earlier + 1, Through: head.Seq})
}

// upTo returns the parts of some intervals that end with a seq at the latest.
func upTo(all []*pb.Interval, seq uint64) (parts []*pb.Interval) {
	for _, in := range all {
		if in.From <= seq {
			parts = append(parts, &pb.Interval{From: in.From, Through: min(cmp.Or(in.Through, seq), seq)})
		}
	}
	return parts
}

// reusesErasedID reports whether a member has the id of an erased person with whom the other one had this
// conversation.
func reusesErasedID(v entity.Viewer, m *pb.Member) bool {
	peer := Peer(v, m)
	return m.Number > 2 && peer != nil && peer.Number < m.Number
}

// peerReusesErasedID reports whether the other person succeeds somebody with whom a member had this conversation.
func peerReusesErasedID(v entity.Viewer, m *pb.Member) bool {
	peer := Peer(v, m)
	return peer != nil && reusesErasedID(v, peer)
}

// FirstDeleted returns the seq from which the messages of an event are really deleted. After Clear,
// somebody with a closed side keeps those before it.
func FirstDeleted(tx *entity.Tx, gone *pb.MessagesExpired) uint64 {
	if !hasClosedSide(tx) {
		return gone.From
	}
	return max(gone.From, MessageAt(&tx.View, gone.Through).Seq+1)
}

func hasClosedSide(v entity.Viewer) bool {
	info := Of(v)
	return info.GetType() == pb.Conversation_DIRECT && info.Members < 2
}

// InvalidateClosedSides is for a change of messages from a seq on. Whoever has a closed side gets no event about it,
// so their devices have to load these messages again.
func InvalidateClosedSides(tx *entity.Tx, from uint64) {
	if !hasClosedSide(tx) {
		return
	}
	for _, m := range Members.Scan(tx, nil) {
		if !isCurrent(m) && from <= (entity.ReadScope{Intervals: m.Readable}).Last(tx.Head().Seq) {
			RecordHidden(tx, m, nil)
			tx.Tell(entity.User(tx.Self().Tenant, m.UserId), &pb.SyncHiddenRequest{ConversationId: tx.Self().ID})
		}
	}
}
