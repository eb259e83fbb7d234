package rooms

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// maxAdmins is the number of admins besides the owner, as in Easemob. Those who were asked to be one count, too.
	maxAdmins = 99
	// maxStatuses bounds the other standings. A Step counts them, and step_reads is at least 2,000.
	maxStatuses = 1500
	// maxMute is the longest mute that ends by itself.
	maxMute = 366 * 24 * time.Hour
	// allowList is the id of the custom role that lets people speak while all are muted.
	allowList = 1
)

// requireGuest returns what the caller would be as a member, so that their rights are decided like everybody's. It
// refuses those who are banned, and in the same words those whom the owner has blocked: their node may not have sent them out yet.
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

// require is requireGuest for somebody who needs a right.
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

// staffRank returns the rank of an admin or the owner, and none for others.
func staffRank(rank pb.Role) pb.Role {
	if rank < pb.Role_ADMIN {
		return pb.Role_ROLE_UNSPECIFIED
	}
	return rank
}

// statusOf returns the standing that somebody has now, or nil.
func statusOf(v entity.Viewer, user string) *pb.RoomStatus {
	if s := conversation.RoomStatusOf(v, user); s != nil && !muteExpired(v, s) {
		return s
	}
	return nil
}

// muteExpired reports whether a mute has ended. Its row is swept within an hour.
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
		return nil, entity.Errorf(entity.Invalid, "user_id: %s", entity.UserIDRule)
	case pb.RoomStatus_Kind_name[int32(req.Kind)] == "":
		return nil, entity.Errorf(entity.Invalid, "there is no standing %d", req.Kind)
	case lasts > maxMute || lasts > 0 && req.Kind != pb.RoomStatus_MUTED:
		return nil, entity.Errorf(entity.Invalid, "only a mute has a time, of up to %s", conversation.FormatDuration(maxMute))
	}
	old := statusOf(tx, req.UserId)
	if old.GetKind() == req.Kind && old.GetUntil() == 0 && old.GetOffered() == 0 && lasts == 0 {
		return &pb.SetRoomStatusResponse{}, nil // Nothing changes.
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
		tx.SignalAnonymous([]uint64{keyOf(tx, req.UserId).User}, &pb.AccessChanged{}) // Sessions do not check again for these standings.
	}
	switch promotes := req.Kind >= pb.RoomStatus_ADMIN && req.Kind > old.GetKind(); {
	case promotes && tx.Caller().Key() == "":
		offer(tx, req.UserId, req.Kind)
	case promotes:
		promote(tx, req.UserId, req.Kind)
	case lasts > 0:
		put(tx, &pb.RoomStatus{UserId: req.UserId, Kind: req.Kind, Until: tx.Now().Add(lasts).UnixMilli()})
	default:
		put(tx, &pb.RoomStatus{UserId: req.UserId, Kind: req.Kind})
	}
	return &pb.SetRoomStatusResponse{}, nil
}

// maySet returns an error if the caller's rank does not allow a change. Nobody is asked to run a room who is not there.
func maySet(tx *entity.Tx, me *pb.Member, req *pb.SetRoomStatusRequest, standing *pb.RoomStatus) error {
	old := standing.GetKind()
	switch {
	case old == pb.RoomStatus_OWNER:
		return entity.Errorf(entity.Denied, "a room needs its owner: make an admin the owner first, or dissolve it")
	case standing.GetOffered() != 0 && req.UserId != me.UserId && me.Role < pb.Role_OWNER: // A new standing would end the owner's offer.
	case max(old, req.Kind) < pb.RoomStatus_ADMIN, req.UserId == me.UserId && req.Kind == pb.RoomStatus_KIND_UNSPECIFIED:
		return nil
	}
	if err := conversation.RequireOwner(me, "appoint and dismiss admins"); err != nil || req.Kind <= old {
		return err
	}
	if req.Kind == pb.RoomStatus_OWNER && old != pb.RoomStatus_ADMIN {
		return entity.Errorf(entity.Denied, "only an admin can become the owner")
	}
	if there, err := sees(tx, req.UserId); err != nil || there {
		return err
	}
	return entity.Errorf(entity.Denied, "only somebody whom you see in the room can be given a role")
}

// requireExistingUser returns an error for a made-up id, for which a standing would leave an account. A server key may name people
// before they come.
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
		return entity.Errorf(entity.Conflict, "%s cannot have a standing in this room, because their number belongs to somebody else", req.UserId)
	case req.Kind == pb.RoomStatus_KIND_UNSPECIFIED, max(row.GetKind(), row.GetOffered()) >= pb.RoomStatus_ADMIN, had && req.Kind < pb.RoomStatus_ADMIN:
		return nil
	}
	switch all := rosterOf(tx); {
	case req.Kind == pb.RoomStatus_ADMIN && len(all.staff)+len(all.asked) > maxAdmins:
		return entity.Errorf(entity.TooLarge, "a room can have at most %d admins", maxAdmins)
	case req.Kind < pb.RoomStatus_ADMIN && all.others >= maxStatuses:
		return entity.Errorf(entity.TooLarge, "at most %d people can be banned, muted or on the allow-list; lift some of that first", maxStatuses)
	}
	return nil
}

// roster summarizes the statuses in a room. A Step's read limit allows loading it only once.
type roster struct {
	staff  []*pb.RoomStatus // The owner and the admins.
	asked  []*pb.RoomStatus // Those who were asked to be an admin.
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

// put writes a standing, and tells the person. Their sessions check at once whether they may stay.
func put(tx *entity.Tx, s *pb.RoomStatus) {
	key := keyOf(tx, s.UserId)
	if s.Since = cmp.Or(s.Since, tx.Now().UnixMilli()); s.Kind == 0 && s.Offered == 0 {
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

// check verifies that a room has one owner, and nothing that could be a message or a member.
func check(v *entity.View, report func(sentence string)) {
	room, exists := conversation.Rooms.Get(v)
	all := rosterOf(v)
	owners := slices.DeleteFunc(slices.Clone(all.staff), func(s *pb.RoomStatus) bool { return s.Kind != pb.RoomStatus_OWNER })
	switch info := conversation.Of(v); {
	case exists && (len(owners) != 1 || owners[0].UserId != room.OwnerId):
		report(fmt.Sprintf("%d people have the standing of the owner, or the room names another one", len(owners)))
	case !exists && len(all.staff)+len(all.asked)+all.others > 0:
		report("it has standings, and is no room")
	case info.GetType() == pb.Conversation_ROOM && (v.Head().Seq != 0 || info.NextNumber != 0):
		report("it is a room, and has a log or members")
	}
}
