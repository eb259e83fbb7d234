package conversation

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// RequireUnprotected returns an error if content protection prevents the caller from copying the message
// at seq out of the conversation. If a message is protected, so are all later ones.
func RequireUnprotected(v entity.Viewer, seq uint64) error {
	if (len(Of(v).GetProtectedBy()) > 0 || IsThread(v)) && ProtectionApplies(v, lookupMember(v, v.Caller()), seq) {
		return errChatProtected
	}
	return nil
}

// ProtectionApplies reports whether the message at seq is protected from member m. Comments inherit the
// protection of their post.
//
// In a direct conversation, protection set by the peer applies only if m has participated and m's side has
// been open at some point since it was set. Otherwise a stranger could protect an abusive message request
// from being forwarded. It does not cover messages exchanged with an erased user whose ID the peer reuses.
func ProtectionApplies(v entity.Viewer, m *pb.Member, seq uint64) bool {
	info := Of(v)
	if IsThread(v) {
		above := entity.AskOptional[*pb.IsProtectedResponse](v, &pb.IsProtectedRequest{ConversationId: info.ParentId, Seq: info.Post})
		return above == nil || above.Yes // Fail closed.
	}
	wishes := info.GetProtectedBy()
	if len(wishes) == 0 || info.Type != pb.Conversation_DIRECT || m == nil || slices.Contains(wishes, m.Number) {
		return len(wishes) > 0
	}
	if m.Number == info.Asked || m.Number == info.Silent {
		return false
	}
	if other := Peer(v, m); other != nil && reusesErasedID(v, other) && (len(other.Readable) == 0 || seq < other.Readable[0].From) {
		return false
	}
	heard := entity.ReadScope{Intervals: m.Readable}.Last(math.MaxUint64)
	return isCurrent(m) || slices.ContainsFunc(info.ProtectedSeqs, func(at uint64) bool { return at <= heard })
}

// ClearProtection removes the given member's protection setting, if any.
func ClearProtection(info *pb.Conversation, number uint32) {
	if i := slices.Index(info.ProtectedBy, number); i >= 0 {
		info.ProtectedBy = slices.Delete(info.ProtectedBy, i, i+1)
		if i < len(info.ProtectedSeqs) {
			info.ProtectedSeqs = slices.Delete(info.ProtectedSeqs, i, i+1)
		}
	}
}

// SetDiscreet turns m's discreet mode on or off, and reports whether it changed. Discreet mode hides read
// receipts and typing indicators.
func SetDiscreet(tx *entity.Tx, m *pb.Member, on bool) (changed bool) {
	key := pb.ReadMarkerKey{Member: m.Number}
	row := Markers.Edit(tx, key)
	if row.Discreet == on {
		return false
	}
	row.Discreet = on
	Markers.Put(tx, key, row)
	info := Info.Edit(tx)
	if on {
		info.Discreet++
	} else {
		info.Discreet--
	}
	Info.Put(tx, info)
	return true
}

// Discreet reports whether m has discreet mode on in this conversation.
func Discreet(v entity.Viewer, m *pb.Member) bool {
	if Of(v).GetDiscreet() == 0 {
		return false // The common case needs no marker lookup.
	}
	row, _ := Markers.Get(v, pb.ReadMarkerKey{Member: m.Number})
	return row.GetDiscreet()
}

// SignalNonDiscreet sends a signal from the caller to members who are not in discreet mode, skipping the
// sorted user numbers in except. It may read every member row, so use it only in small conversations.
func SignalNonDiscreet(tx *entity.Tx, body proto.Message, except []uint64) {
	if Of(tx).GetDiscreet() == 0 && len(except) == 0 {
		tx.Signal(body)
		return
	}
	var users []uint64
	for key := range CurrentMembers.Scan(tx, nil) {
		_, excepted := slices.BinarySearch(except, key.User)
		if m, _ := Members.Get(tx, pb.MemberKey(key)); !excepted && !Discreet(tx, m) {
			users = append(users, key.User)
		}
	}
	tx.SignalTo(users, body)
}
