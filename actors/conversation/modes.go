package conversation

import (
	"math"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// RequireLoose returns an error if the messages of this conversation must stay in it. What somebody
// wishes after they were blocked does not bind the person who has blocked them.
func RequireLoose(v entity.Viewer) error {
	info := Of(v)
	if len(info.GetProtectedBy()) == 0 {
		return nil
	}
	if me := person(v, v.Caller()); info.Type == pb.Conversation_DIRECT && me != nil && !present(me) && !slices.Contains(info.ProtectedBy, me.Number) &&
		info.ProtectedAt > (entity.Reach{Intervals: me.Readable}).Last(math.MaxUint64) {
		return nil
	}
	return entity.Errorf(entity.Denied, "this conversation is protected: its messages cannot be forwarded")
}

// SetDiscreet decides whether a member shows the others what they read here, and that they type.
// It reports whether that is a change.
func SetDiscreet(tx *entity.Tx, m *pb.Member, on bool) (changed bool) {
	key := pb.MarkerKey{Member: m.Number}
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
	row, _ := Markers.Get(v, pb.MarkerKey{Member: m.Number})
	return row.GetDiscreet()
}

// SignalOpenly sends a signal about the caller to the members who are not discreet, except to some
// user numbers, which are sorted. Members may be read one by one, so it is for small conversations.
func SignalOpenly(tx *entity.Tx, body entity.Message, except []uint64) {
	if Of(tx).GetDiscreet() == 0 && len(except) == 0 {
		tx.Signal(body)
		return
	}
	var users []uint64
	for key := range Present.Scan(tx, nil) {
		_, excepted := slices.BinarySearch(except, key.User)
		if m, _ := Members.Get(tx, pb.MemberKey(key)); !excepted && !Discreet(tx, m) {
			users = append(users, key.User)
		}
	}
	tx.SignalTo(users, body)
}
