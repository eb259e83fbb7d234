package rooms

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxAdmins limits a room's admins, including pending offers but not the owner. The value matches
	// Easemob's.
	maxAdmins = 99
	// maxStatuses limits the banned, muted and allowlisted users. One Step must count them all, and
	// step_reads can be as low as 2,000.
	maxStatuses = 1500
	// maxMute is the maximum duration of a timed mute.
	maxMute = 366 * 24 * time.Hour
	// allowList is the ID of the custom role that can send messages while the whole room is muted.
	allowList = 1
)

// requireGuest returns a synthetic Member for the caller, so that the usual rights checks apply. It
// rejects banned users and users blocked by the owner, who may not have been unsubscribed yet. Both get
// the same error. Without the owner's block acting as a ban, everyone except the owner would see the blocked user's
// messages.
func requireGuest(v entity.Viewer) (*pb.Member, error) {
	_, standing, err := conversation.RequireNotBannedFromRoom(v, v.Caller().User)
	if err != nil {
		return nil, err
	}
	me := &pb.Member{UserId: v.Caller().User, Role: rankOf(standing.GetKind())}
	if v.Caller().Key() == "" && !v.Caller().IsTenant() || me.Role == pb.Role_ADMIN {
		if err := conversation.RequireNotBlockedByOwner(v, me.UserId); err != nil {
			return nil, err
		}
	}
	switch {
	case v.Caller().IsTenant():
		me.Role = pb.Role_OWNER
	case standing.GetKind() == pb.RoomStatus_MUTED:
		me.Restriction = &pb.Restriction{Denies: []pb.Right_Kind{pb.Right_SEND}, Until: standing.Until}
	case standing.GetKind() == pb.RoomStatus_ALLOWED:
		me.Roles = []uint32{allowList}
	}
	return me, nil
}

// require is like requireGuest, but also checks that the caller has right.
func require(v entity.Viewer, right pb.Right_Kind) (*pb.Member, error) {
	me, err := requireGuest(v)
	if err != nil {
		return nil, err
	}
	return me, conversation.RequireRight(v, me, right)
}

func rankOf(kind pb.RoomStatus_Kind) pb.Role {
	switch kind {
	case pb.RoomStatus_OWNER:
		return pb.Role_OWNER
	case pb.RoomStatus_ADMIN:
		return pb.Role_ADMIN
	}
	return pb.Role_MEMBER
}

// staffRank returns rank if it is ADMIN or OWNER, and ROLE_UNSPECIFIED otherwise.
func staffRank(rank pb.Role) pb.Role {
	if rank < pb.Role_ADMIN {
		return pb.Role_ROLE_UNSPECIFIED
	}
	return rank
}

// statusOf returns a user's current status, or nil.
func statusOf(v entity.Viewer, user string) *pb.RoomStatus {
	if s := conversation.RoomStatusOf(v, user); s != nil && !muteExpired(v, s) {
		return s
	}
	return nil
}

// muteExpired reports whether a timed mute has expired. Its row can remain for up to an hour, until the
// next sweep.
func muteExpired(v entity.Viewer, s *pb.RoomStatus) bool {
	return s.Until != 0 && s.Until <= v.Now().UnixMilli()
}

func setStatus(tx *entity.Tx, req *pb.SetRoomStatusRequest) (*pb.SetRoomStatusResponse, error) {
	right := pb.Right_RESTRICT
	if req.Kind == pb.RoomStatus_BANNED {
		right = pb.Right_BAN
	}
	me, err := require(tx, right)
	if err != nil {
		return nil, err
	}
	lasts := time.Duration(req.Seconds) * time.Second
	switch {
	case !entity.ValidUserID(req.UserId):
		return nil, entity.ErrInvalidUserID.With("user_id")
	case pb.RoomStatus_Kind_name[int32(req.Kind)] == "":
		return nil, entity.ErrFieldInvalid.With("kind", "must be a known RoomStatus.Kind")
	case lasts > maxMute || lasts > 0 && req.Kind != pb.RoomStatus_MUTED:
		return nil, entity.ErrFieldInvalid.With("seconds", "is allowed only with MUTED, and must be at most "+conversation.FormatDuration(maxMute))
	case req.Until != 0 && (req.Until < 0 || req.Kind != pb.RoomStatus_MUTED || lasts > 0 || !tx.Caller().IsTenant()):
		return nil, entity.ErrFieldInvalid.With("until", "is allowed only for the tenant, with MUTED and without seconds")
	}
	old := statusOf(tx, req.UserId)
	if old.GetKind() == req.Kind && old.GetUntil() == 0 && old.GetOffered() == 0 && lasts == 0 && req.Until == 0 {
		return &pb.SetRoomStatusResponse{}, nil
	}
	if err := maySet(tx, me, req, old); err != nil {
		return nil, err
	}
	if old == nil && req.Kind < pb.RoomStatus_ADMIN {
		if err := requireExistingUser(tx, req.UserId); err != nil {
			return nil, err
		}
	}
	if err := requireSpace(tx, req); err != nil {
		return nil, err
	}
	if old.GetKind() == pb.RoomStatus_ADMIN && (req.Kind == pb.RoomStatus_MUTED || req.Kind == pb.RoomStatus_ALLOWED) {
		tx.SignalAnonymous([]uint64{keyOf(tx, req.UserId).User}, &pb.AccessChanged{}) // These statuses do not trigger an access check on their own.
	}
	switch promotes := req.Kind >= pb.RoomStatus_ADMIN && req.Kind > old.GetKind(); {
	case promotes && tx.Caller().Key() == "":
		offer(tx, req.UserId, req.Kind)
	case promotes:
		promote(tx, req.UserId, req.Kind)
	case lasts > 0:
		put(tx, &pb.RoomStatus{UserId: req.UserId, Kind: req.Kind, Until: tx.Now().Add(lasts).UnixMilli()})
	default:
		put(tx, &pb.RoomStatus{UserId: req.UserId, Kind: req.Kind, Until: req.Until})
	}
	return &pb.SetRoomStatusResponse{}, nil
}

// maySet returns an error if the caller's rank does not allow the status change, or if a role is offered
// to a user who is not in the room.
func maySet(tx *entity.Tx, me *pb.Member, req *pb.SetRoomStatusRequest, standing *pb.RoomStatus) error {
	old := standing.GetKind()
	switch {
	case old == pb.RoomStatus_OWNER:
		return errRoomOwnerRequired
	case standing.GetOffered() != 0 && req.UserId != me.UserId && me.Role < pb.Role_OWNER: // Only the owner may override their pending offer.
	case max(old, req.Kind) < pb.RoomStatus_ADMIN, req.UserId == me.UserId && req.Kind == pb.RoomStatus_KIND_UNSPECIFIED:
		return nil
	}
	if err := conversation.RequireOwner(me); err != nil || req.Kind <= old {
		return err
	}
	if req.Kind == pb.RoomStatus_OWNER && old != pb.RoomStatus_ADMIN {
		return errRoomOwnerMustBeAdmin
	}
	if there, err := sees(tx, req.UserId); err != nil || there {
		return err
	}
	return errUserNotInRoom
}

// requireExistingUser rejects an unknown user ID, because storing a status would create an account row for
// it. Server keys may set a status before the user signs up.
func requireExistingUser(tx *entity.Tx, id string) error {
	if there, err := sees(tx, id); err != nil || there {
		return err
	}
	card, err := entity.Ask[*pb.CardResponse](tx, &pb.CardRequest{UserId: id})
	if err == nil && card.Person == nil {
		return user.ErrNotFound.With(id)
	}
	return err
}

func requireSpace(tx *entity.Tx, req *pb.SetRoomStatusRequest) error {
	row, had := conversation.RoomStatuses.Get(tx, keyOf(tx, req.UserId))
	switch {
	case had && row.UserId != req.UserId:
		return errRoomUserIDCollision.With(req.UserId)
	case req.Kind == pb.RoomStatus_KIND_UNSPECIFIED, max(row.GetKind(), row.GetOffered()) >= pb.RoomStatus_ADMIN, had && req.Kind < pb.RoomStatus_ADMIN:
		return nil
	}
	switch all := rosterOf(tx); {
	case req.Kind == pb.RoomStatus_ADMIN && len(all.staff)+len(all.asked) > maxAdmins:
		return errTooManyRoomAdmins.With(maxAdmins)
	case req.Kind < pb.RoomStatus_ADMIN && all.others >= maxStatuses:
		return errTooManyRoomStatuses.With(maxStatuses)
	}
	return nil
}

// roster summarizes the statuses in a room. A Step's read limit allows loading it only once.
type roster struct {
	staff  []*pb.RoomStatus // The owner and the admins.
	asked  []*pb.RoomStatus // Users with a pending admin offer.
	others int
}

func rosterOf(v entity.Viewer) (all roster) {
	for _, s := range conversation.RoomStatuses.Scan(v, nil) {
		switch {
		case s.Kind >= pb.RoomStatus_ADMIN:
			all.staff = append(all.staff, s)
		case s.Offered != 0:
			all.asked = append(all.asked, s)
		default:
			all.others++
		}
	}
	return all
}

// put stores a status and notifies the user, whose sessions then recheck their access.
func put(tx *entity.Tx, s *pb.RoomStatus) {
	key := keyOf(tx, s.UserId)
	s.Since = cmp.Or(s.Since, tx.Now().UnixMilli())
	if s.Kind == 0 && s.Offered == 0 {
		conversation.RoomStatuses.Delete(tx, key)
	} else {
		conversation.RoomStatuses.Put(tx, key, s)
	}
	notifyUser(tx, s.UserId, staffRank(rankOf(s.Kind)))
	tx.SignalTo([]uint64{key.User}, &pb.RoomStatusChanged{Kind: s.Kind, Until: s.Until, Offered: s.Offered})
}

func notifyUser(tx *entity.Tx, user string, role pb.Role, beside ...string) {
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.NoteRoomRequest{UserId: user, ConversationId: tx.Self().ID, Role: role, Beside: beside})
}

func keyOf(v entity.Viewer, user string) pb.RoomStatusKey {
	return pb.RoomStatusKey{User: entity.UserNumber(v.Self().Tenant, user)}
}

func statuses(v *entity.View, req *pb.RoomStatusesRequest) (*pb.RoomStatusesResponse, error) {
	if _, err := require(v, pb.Right_BAN); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	rows := conversation.RoomStatuses.ScanAfter(v, nil, pb.RoomStatusKey{User: after})
	page, cursor := entity.TakePage(rows, limit, func(k pb.RoomStatusKey) uint64 { return k.User })
	return &pb.RoomStatusesResponse{People: slices.DeleteFunc(page, func(s *pb.RoomStatus) bool { return muteExpired(v, s) }), Cursor: cursor}, nil
}

// check verifies that a room has exactly one owner, and no log or members.
func check(v *entity.View, report func(sentence string)) {
	room, exists := conversation.Rooms.Get(v)
	all := rosterOf(v)
	owners := slices.DeleteFunc(slices.Clone(all.staff), func(s *pb.RoomStatus) bool { return s.Kind != pb.RoomStatus_OWNER })
	switch info := conversation.Of(v); {
	case exists && (len(owners) != 1 || owners[0].UserId != room.OwnerId):
		report(fmt.Sprintf("the room has %d OWNER statuses; want exactly one, matching owner_id", len(owners)))
	case !exists && len(all.staff)+len(all.asked)+all.others > 0:
		report("room statuses exist without a room")
	case info.GetType() == pb.Conversation_ROOM && (v.Head().Seq != 0 || info.NextNumber != 0):
		report("the room has a log or members")
	}
}
