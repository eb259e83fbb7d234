package conversation

import (
	"math"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// RequireUnprotected returns an error if the caller must leave a message in this conversation. What holds for a
// message also holds for all later ones.
func RequireUnprotected(v entity.Viewer, seq uint64) error {
	if (len(Of(v).GetProtectedBy()) > 0 || IsThread(v)) && ProtectionApplies(v, lookupMember(v, v.Caller()), seq) {
		return entity.Errorf(entity.Denied, "this conversation is protected: its messages cannot be forwarded")
	}
	return nil
}

// ProtectionApplies reports whether a wish for protection holds for a member and a message. In a direct conversation, the wish
// of the other person holds only for somebody who has taken part and whose side has been open since it was made,
// and not for what they had with an erased person of the same id. Comments are protected with their post.
func ProtectionApplies(v entity.Viewer, m *pb.Member, seq uint64) bool {
	info := Of(v)
	if IsThread(v) {
		above, err := entity.Ask[*pb.IsProtectedResponse](v, &pb.IsProtectedRequest{ConversationId: info.ParentId, Seq: info.Post})
		return err != nil || above.Yes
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

// ClearProtection takes back the wish of a member, if they have one.
func ClearProtection(info *pb.Conversation, number uint32) {
	if i := slices.Index(info.ProtectedBy, number); i >= 0 {
		info.ProtectedBy = slices.Delete(info.ProtectedBy, i, i+1)
		if i < len(info.ProtectedSeqs) {
			info.ProtectedSeqs = slices.Delete(info.ProtectedSeqs, i, i+1)
		}
	}
}

// SetDiscreet decides whether a member shows the others what they read here, and that they type.
// It reports whether that is a change.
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

// Discreet reports whether a member is discreet here.
func Discreet(v entity.Viewer, m *pb.Member) bool {
	if Of(v).GetDiscreet() == 0 {
		return false // As in most conversations, so this saves a row.
	}
	row, _ := Markers.Get(v, pb.ReadMarkerKey{Member: m.Number})
	return row.GetDiscreet()
}

// SignalNonDiscreet sends a signal about the caller to the members who are not discreet, except to some
// user numbers, which are sorted. Members may be read one by one, so it is for small conversations.
func SignalNonDiscreet(tx *entity.Tx, body entity.Message, except []uint64) {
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
