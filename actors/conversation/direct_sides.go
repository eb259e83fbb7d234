package conversation

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Each user in a direct conversation has a side. A user whose side is closed is a former member, but no
// event records the change: both users read the same log, so an event would reveal a block. To the peer, a
// closed side must be indistinguishable from an inactive user, including in member counts and receipts.

// InitDirect adds both users to a new direct conversation and emits the event said. side is the initial
// side of other. If asks is set, other's activity stays hidden until they accept the message request.
func InitDirect(tx *entity.Tx, said proto.Message, me, other string, side pb.Side, asks bool) error {
	info := Info.Edit(tx)
	if err := activateMember(tx, info, me, pb.Role_MEMBER, pb.Admission_HOW_UNSPECIFIED, 1); err != nil {
		return err
	}
	if side == pb.Side_CLOSED {
		enrollClosed(tx, info, other) // Assign a member number anyway, so that numbers do not reveal a closed side.
	} else if err := activateMember(tx, info, other, pb.Role_MEMBER, pb.Admission_HOW_UNSPECIFIED, 1); err != nil {
		return err
	}
	info.Silent = info.NextNumber - 1
	if asks {
		info.Asked = info.Silent
	}
	info.LatestFrom = 1
	info.Turns = 1
	Info.Put(tx, info)
	tx.Emit(said)
	tellSide(tx, info, me, other, pb.Side_SIDE_UNSPECIFIED, false)
	if side != pb.Side_CLOSED {
		tellSide(tx, info, other, me, side, false)
	}
	return nil
}

// enrollClosed adds user with a closed side. The user sees no dialog, but their entity records the
// conversation so that erasure can find it.
func enrollClosed(tx *entity.Tx, info *pb.Conversation, user string) {
	key, m := editOrCreateMember(tx, info, user)
	Members.Put(tx, key, m)
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.DialogSideChangedRequest{
		ConversationId: tx.Self().ID,
		UserId:         user,
		Unaware:        true,
		Encrypted:      info.Encrypted,
	})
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

// ClosedAt returns the users of a direct conversation whose side was closed at any of the given seqs.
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

// SetSide changes m's side in a direct conversation. Reopening a side does not reveal the messages sent
// while it was closed. If gone is set, m's dialog is removed.
func SetSide(tx *entity.Tx, m *pb.Member, side pb.Side, gone bool) error {
	notifyBotOfSide(tx, m, side)
	info := Info.Edit(tx)
	if gone && isCurrent(m) && peerReusesErasedID(tx, m) {
		gone = false // The dialog reverts to the old chat with the erased user.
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
		info.Asked = m.Number
		info.AskedOrdinal = tx.Head().Ordinal
	case side == pb.Side_SIDE_UNSPECIFIED && info.Asked == m.Number:
		info.Asked = 0
		showMarker(tx, m)
		NotifyRightsChanged(tx, Peer(tx, m)) // The requester's message limit ends.
	}
	info.Turns++
	Info.Put(tx, info)
	tellSide(tx, info, m.UserId, Name(tx, peerOf(tx, m)), side, gone)
	return nil
}

// closeSide ends user's membership without emitting an event.
func closeSide(tx *entity.Tx, info *pb.Conversation, user string) {
	key := memberKey(tx, user)
	m := Members.Edit(tx, key)
	if head := tx.Head().Seq; m.Readable[len(m.Readable)-1].From > head {
		m.Role = pb.Role_ROLE_UNSPECIFIED
		m.Readable = m.Readable[:len(m.Readable)-1] // Nothing was sent since the side reopened.
	} else {
		closeAt(m, head)
	}
	putMember(tx, key, m)
	CurrentMembers.Delete(tx, pb.CurrentMemberKey(key))
	info.Members--
	removeBot(info, key.User)
}

// DiscardHistory removes all messages from the readable ranges of m, whose side must be closed. The peer
// keeps the messages.
func DiscardHistory(tx *entity.Tx, m *pb.Member) {
	const opened = 1 // The opening event stays readable as evidence that the users know each other.
	key := memberKey(tx, m.UserId)
	m = Members.Edit(tx, key)
	m.Readable = upTo(m.Readable, opened)
	putMember(tx, key, m)
}

// showMarker rewrites m's read marker, so that the peer's next sync picks up the previously hidden read
// position. It creates a marker if messages have expired, because those count as read.
func showMarker(tx *entity.Tx, m *pb.Member) {
	if key := (pb.ReadMarkerKey{Member: m.Number}); Markers.Has(tx, key) || lastExpired.Has(tx) {
		Markers.Put(tx, key, Markers.Edit(tx, key))
	}
}

func tellSide(tx *entity.Tx, info *pb.Conversation, user, peer string, side pb.Side, gone bool) {
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.DialogSideChangedRequest{
		ConversationId: tx.Self().ID, Turn: info.Turns, Peer: peer, UserId: user, Side: side, Gone: gone, Encrypted: info.Encrypted,
		Silent: info.Silent != 0 && Name(tx, info.Silent) == user,
		Asks:   info.Turns == 1 && info.Asked != 0 && user == tx.Caller().User,
	})
}

// ResetSide reinitializes m's side when a new account reuses the user ID of m's erased peer. side and asks
// are as in InitDirect.
func ResetSide(tx *entity.Tx, m *pb.Member, side pb.Side, asks bool) error {
	info := Info.Edit(tx)
	unwanted := side == pb.Side_CLOSED && (info.Asked == m.Number || len(m.Readable) == 0)
	info.Silent = m.Number
	info.Asked = 0
	if asks {
		info.Asked = m.Number
		info.AskedOrdinal = tx.Head().Ordinal
	}
	Info.Put(tx, info)
	if side == pb.Side_CLOSED && !isCurrent(m) || side == pb.Side_ASKED && isCurrent(m) { // AnnounceRequest handles the ASKED case.
		return nil
	}
	return SetSide(tx, m, side, unwanted)
}

// AnnounceRequest turns the recipient's old dialog into a message request when an account that reuses an
// erased user's ID sends its first message. Call it after sending a message; it does nothing in other
// cases.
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

// Peer returns the other member of a direct conversation, or nil for other conversation types.
func Peer(v entity.Viewer, me *pb.Member) *pb.Member {
	if Of(v).GetType() != pb.Conversation_DIRECT {
		return nil
	}
	other, _ := Member(v, Name(v, peerOf(v, me)))
	return other
}

// peerOf returns the member number of m's peer in a direct conversation. An account that reuses an erased
// user's ID has a new number.
func peerOf(v entity.Viewer, m *pb.Member) uint32 {
	const both = 1 + 2 // the sum of the two initial member numbers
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

// Readmit re-enrolls the users of a direct conversation who have no member row because an earlier account
// with their ID was erased. Their sides start out closed.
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

// HasPendingRequest reports whether m has a message request that they have not accepted. If so, m's
// activity must be hidden from the peer.
func HasPendingRequest(v entity.Viewer, m *pb.Member) bool {
	asked := Of(v).GetAsked()
	return asked != 0 && asked == m.GetNumber()
}

// FirstRequestMessage returns the seq of the first message of m's pending request that is not quiet, or 0 if there is
// none.
func FirstRequestMessage(v *entity.View, m *pb.Member) (seq uint64) {
	asked := Of(v).AskedOrdinal
	v.MessagesBefore(v.Head().Seq+1, func(e *entity.Event) bool { // MaxRequestMessages limits the scan.
		if e.Ordinal() <= asked || e.Seq <= m.Since {
			return false
		}
		if sent, _ := e.Body.(*pb.MessageSent); !IsQuiet(sent) {
			seq = e.Seq
		}
		return true
	})
	return seq
}

// MaxRequestMessages limits the messages of a message request.
var MaxRequestMessages = policy.NewInt("max_request_messages", 3, policy.Setting[int]{Unit: "messages", Min: 1, Max: 1000,
	About: "limits the number of messages that a user can send before their message request is accepted. The default is enough " +
		"for an introduction."})

// RequestMessagesLeft reports whether m is waiting for the peer to accept a message request, and how many more
// messages m can send until then. The result does not depend on whether the peer's side is closed.
func RequestMessagesLeft(v *entity.View, m *pb.Member) (left uint32, pending bool) {
	info := Of(v)
	if info.Asked == 0 || info.Asked == m.Number {
		return 0, false
	}
	limit := info.AskedOrdinal + uint64(MaxRequestMessages.Of(v))
	return uint32(limit - min(limit, v.Head().Ordinal)), true
}

// VisibleMemberCount returns the member count to show to m.
func VisibleMemberCount(info *pb.Conversation, m *pb.Member) uint32 {
	switch {
	case info.GetType() == pb.Conversation_DIRECT:
		return 2 // Even if a side is closed.
	case info.GetType() == pb.Conversation_PAGE && m.Role < pb.Role_OWNER:
		return 0 // The owner's privacy rules control the follower count; see user.May.
	default:
		return info.GetMembers()
	}
}

// VisibleReadPosition returns m's read position as shown to other members. Reopening a side does not make
// the messages sent while it was closed appear read.
func VisibleReadPosition(v *entity.View, m *pb.Member) Position {
	if read := ReadPosition(v, m); read.Ordinal > m.JoinedOrdinal {
		return read
	}
	return ReadPosition(v, &pb.Member{Number: m.Number})
}

// Clear deletes the entire history of a direct conversation and emits MessagesExpired, which becomes the
// first readable event for both users. It returns the event's seq, or 0 if the caller has no messages.
//
// A user whose side is closed keeps their history. If the caller reuses an erased user's ID, the peer
// keeps the messages exchanged with the erased user.
func Clear(tx *entity.Tx, me *pb.Member) uint64 {
	head := tx.Head()
	kept := uint64(0)
	if firstMessage(tx, me.Readable[0].From).Seq == 0 {
		return 0
	}
	info := Info.Edit(tx)
	earlier := uint64(0)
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
		m.Readable = append(upTo(m.Readable, earlier), &pb.Interval{From: head.Seq + 1})
		m.Since = head.Seq
		m.JoinedOrdinal = head.Ordinal
		putMember(tx, key, m)
		CurrentMembers.Put(tx, pb.CurrentMemberKey(key), &pb.CurrentMember{From: head.Seq + 1})
	}
	info.LatestFrom = head.Seq + 1
	Info.Put(tx, info)
	bitmaps.DeleteAll(tx, nil) // Only later messages can be unread.
	for number := uint32(1); number < info.NextNumber; number++ {
		Hidden.DeleteRange(tx, pb.HiddenMessageKey{Member: number, Seq: kept + 1}, pb.HiddenMessageKey{Member: number + 1})
	}
	HiddenCounts.DeleteRange(tx, pb.HiddenCountKey{Seq: kept + 1}, pb.HiddenCountKey{Seq: head.Seq + 1})
	if kept < head.Seq {
		tx.DropUnreadable(kept+1, head.Seq)
	}
	// Cover the whole range, because earlier MessagesExpired events are no longer readable.
	return tx.EmitAnonymous(&pb.MessagesExpired{From: earlier + 1, Through: head.Seq})
}

// upTo returns the intervals clipped to end at or before seq.
func upTo(all []*pb.Interval, seq uint64) (parts []*pb.Interval) {
	for _, in := range all {
		if in.From <= seq {
			parts = append(parts, &pb.Interval{From: in.From, Through: min(cmp.Or(in.Through, seq), seq)})
		}
	}
	return parts
}

// reusesErasedID reports whether m is a new account with the user ID of an erased member of this direct
// conversation.
func reusesErasedID(v entity.Viewer, m *pb.Member) bool {
	peer := Peer(v, m)
	return m.Number > 2 && peer != nil && peer.Number < m.Number
}

func peerReusesErasedID(v entity.Viewer, m *pb.Member) bool {
	peer := Peer(v, m)
	return peer != nil && reusesErasedID(v, peer)
}

// FirstDeleted returns the first seq in gone's range that was deleted from storage. After Clear, earlier
// messages may be retained for a member whose side is closed.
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

// InvalidateClosedSides makes members with a closed side reload their history after messages at or after
// seq from have changed. These members receive no event about the change.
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
