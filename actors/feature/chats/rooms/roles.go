package rooms

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Roles are offered rather than assigned, because a role adds the room to the user's list and exposes them
// to messages from users they have blocked.

// maxRoomsPerBlock limits how many rooms are notified of one block. In any further rooms the role is not
// removed, but an owner's block still denies access.
const maxRoomsPerBlock = 200

// offer records a role offer without changing the user's status. A zero role cancels the offer.
func offer(tx *entity.Tx, user string, role pb.RoomStatus_Kind) {
	old := statusOf(tx, user)
	put(tx, &pb.RoomStatus{UserId: user, Kind: old.GetKind(), Until: old.GetUntil(), Since: old.GetSince(), Offered: role})
}

func answerOffer(tx *entity.Tx, req *pb.AnswerRoomOfferRequest) (*pb.AnswerRoomOfferResponse, error) {
	if err := requireVisitor(tx); err != nil {
		return nil, err
	}
	me := tx.Caller().User
	switch offered := statusOf(tx, me).GetOffered(); {
	case offered == 0 || req.Accept != 0 && req.Accept != offered:
		return nil, errRoomOfferNotFound
	case req.Accept == 0:
		offer(tx, me, 0)
	default:
		promote(tx, me, offered)
	}
	return &pb.AnswerRoomOfferResponse{}, nil
}

// promote makes a user an admin or the owner. A replaced owner becomes an admin.
func promote(tx *entity.Tx, user string, role pb.RoomStatus_Kind) {
	if role == pb.RoomStatus_OWNER {
		user = setOwner(tx, user, rosterOf(tx))
	}
	put(tx, &pb.RoomStatus{UserId: user, Kind: pb.RoomStatus_ADMIN})
	room, _ := conversation.Rooms.Get(tx)
	checkStaffBlocks(tx, room.OwnerId, user)
}

// checkStaffBlocks tells the entities of the owner and the given admins to check for blocks between them.
func checkStaffBlocks(tx *entity.Tx, owner string, admins ...string) {
	for _, id := range admins {
		notifyUser(tx, id, pb.Role_ADMIN, owner)
	}
	if len(admins) > 0 {
		notifyUser(tx, owner, pb.Role_OWNER, admins...)
	}
}

// setOwner transfers ownership to user, cancels pending offers and returns the former owner. Access
// depends on the owner, so all sessions recheck it.
func setOwner(tx *entity.Tx, user string, all roster) (former string) {
	tx.SignalSubscribers(&pb.AccessChanged{})
	for _, s := range slices.Concat(all.staff, all.asked) {
		if s.Offered != 0 && s.UserId != user {
			offer(tx, s.UserId, 0)
		}
	}
	room := conversation.Rooms.Edit(tx)
	former = room.OwnerId
	room.OwnerId = user
	conversation.Rooms.Put(tx, room)
	put(tx, &pb.RoomStatus{UserId: user, Kind: pb.RoomStatus_OWNER})
	var admins []string
	for _, s := range all.staff {
		if s.UserId != user && s.UserId != former {
			admins = append(admins, s.UserId)
		}
	}
	checkStaffBlocks(tx, user, admins...)
	return former
}

// onPersonBlocked notifies the rooms that the blocking user manages.
func onPersonBlocked(tx *entity.Tx, who *pb.PersonBlocked) error {
	tellOwnRooms(tx, &pb.ApplyRoomBlockRequest{UserId: tx.Caller().User, Blocked: who.UserId})
	return nil
}

// onAgeChanged handles a user who turns out to be a minor.
func onAgeChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	if changed.Rechecked {
		recheckIfMinor(tx)
	}
	return nil
}

// onTieChanged handles a change to a friend, a contact or the guardian. An event without a user can be about anyone.
func onTieChanged[Event proto.Message](tx *entity.Tx, changed Event) error {
	named, _ := any(changed).(interface{ GetUserId() string })
	if named == nil || named.GetUserId() == "" || !user.IsClose(tx, tx.Person(named.GetUserId())) {
		recheckIfMinor(tx)
	}
	return nil
}

// recheckIfMinor rechecks a minor's access to rooms, and the access of everyone in the rooms that they own.
func recheckIfMinor(tx *entity.Tx) {
	if account, _ := user.Accounts.Get(tx); user.IsMinor(tx) {
		tx.SignalAnonymous([]uint64{tx.Self().ID}, &pb.AccessChanged{})
		tellOwnRooms(tx, &pb.ApplyRoomBlockRequest{UserId: account.GetUserId()})
	}
}

func tellOwnRooms(tx *entity.Tx, req *pb.ApplyRoomBlockRequest) {
	left := maxRoomsPerBlock
	for key := range ownRooms.Scan(tx, nil) {
		left--
		if left < 0 {
			break
		}
		tx.Tell(entity.Conversation(tx.Self().Tenant, key.Conversation), req)
	}
}

// applyBlock removes an admin's role or a pending offer when there is a block between that user and the
// owner. This takes the room off the user's list and prevents them from inheriting it. If the owner sends
// it with no blocked user, all occupants recheck their access.
func applyBlock(tx *entity.Tx, req *pb.ApplyRoomBlockRequest) (*pb.ApplyRoomBlockResponse, error) {
	room, _ := conversation.Rooms.Get(tx)
	if req.Blocked == "" && req.UserId == room.GetOwnerId() {
		tx.SignalSubscribers(&pb.AccessChanged{})
	}
	for _, pair := range [][2]string{{req.UserId, req.Blocked}, {req.Blocked, req.UserId}} {
		switch s := statusOf(tx, pair[1]); {
		case pair[0] != room.GetOwnerId():
		case s.GetKind() == pb.RoomStatus_ADMIN:
			put(tx, &pb.RoomStatus{UserId: s.UserId})
		case s.GetOffered() != 0:
			offer(tx, s.UserId, 0)
		}
	}
	return &pb.ApplyRoomBlockResponse{}, nil
}

// beforeForgetPerson transfers an erased owner's room to its longest-serving admin, or dissolves the room
// if it has no admins. The kernel deletes the statuses of other erased users.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	room, ok := conversation.Rooms.Get(tx)
	if !ok || keyOf(tx, room.OwnerId).User != req.User {
		return nil
	}
	all := rosterOf(tx)
	all.staff = slices.DeleteFunc(all.staff, func(s *pb.RoomStatus) bool { return s.Kind == pb.RoomStatus_OWNER })
	if len(all.staff) == 0 {
		disband(tx)
		return nil
	}
	conversation.RoomStatuses.Delete(tx, pb.RoomStatusKey{User: req.User}) // Delete it first, so that there are never two owners.
	setOwner(tx, slices.MinFunc(all.staff, func(a, b *pb.RoomStatus) int { return cmp.Compare(a.Since, b.Since) }).UserId, all)
	return nil
}
