package rooms

import (
	"cmp"
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Who runs a room has it in their list, and hears there whom they have blocked. So people are asked first.

// maxRoomsPerBlock bounds the rooms that hear of one block. In further ones the role stays, and the owner's block holds all the same.
const maxRoomsPerBlock = 200

// offer leaves somebody's standing as it is, and notes the role that they can accept. Without a role it ends the offer.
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
		return nil, entity.Errorf(entity.NotFound, "this offer has ended")
	case req.Accept == 0:
		offer(tx, me, 0)
	default:
		promote(tx, me, offered)
	}
	return &pb.AnswerRoomOfferResponse{}, nil
}

// promote makes somebody an admin or the owner. A former owner becomes an admin.
func promote(tx *entity.Tx, user string, role pb.RoomStatus_Kind) {
	if role == pb.RoomStatus_OWNER {
		user = setOwner(tx, user, rosterOf(tx))
	}
	put(tx, &pb.RoomStatus{UserId: user, Kind: pb.RoomStatus_ADMIN})
	room, _ := conversation.Rooms.Get(tx)
	checkStaffBlocks(tx, room.OwnerId, user)
}

// checkStaffBlocks has the owner and some admins look whether one has blocked the other.
func checkStaffBlocks(tx *entity.Tx, owner string, admins ...string) {
	for _, id := range admins {
		notifyUser(tx, id, pb.Role_ADMIN, owner)
	}
	if len(admins) > 0 {
		notifyUser(tx, owner, pb.Role_OWNER, admins...)
	}
}

// setOwner makes somebody the owner, and returns the former one, whose offers end. All sessions check again, because who may be here
// depends on the owner.
func setOwner(tx *entity.Tx, user string, all roster) (former string) {
	tx.SignalSubscribers(&pb.AccessChanged{})
	for _, s := range slices.Concat(all.staff, all.asked) {
		if s.Offered != 0 && s.UserId != user {
			offer(tx, s.UserId, 0)
		}
	}
	room := conversation.Rooms.Edit(tx)
	former, room.OwnerId = room.OwnerId, user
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

// onPersonBlocked runs on a user.
func onPersonBlocked(tx *entity.Tx, who *pb.PersonBlocked) error {
	tellOwnRooms(tx, &pb.ApplyRoomBlockRequest{UserId: tx.Caller().User, Blocked: who.UserId})
	return nil
}

// onAgeChanged runs on a user. If they have turned out to be a minor, their sessions check where they may stay, and so do all in their rooms.
func onAgeChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	if account, _ := user.Accounts.Get(tx); changed.Rechecked && user.IsMinor(tx) {
		tx.SignalAnonymous([]uint64{tx.Self().ID}, &pb.AccessChanged{})
		tellOwnRooms(tx, &pb.ApplyRoomBlockRequest{UserId: account.GetUserId()})
	}
	return nil
}

func tellOwnRooms(tx *entity.Tx, req *pb.ApplyRoomBlockRequest) {
	left := maxRoomsPerBlock
	for key := range ownRooms.Scan(tx, nil) {
		if left--; left < 0 {
			break
		}
		tx.Tell(entity.Conversation(tx.Self().Tenant, key.Conversation), req)
	}
}

// applyBlock ends the role or the offer of one of two people, if the other is the owner. So the owner's words are no longer in the list of
// somebody who has blocked them, and nobody inherits the room of somebody who has blocked them. An owner who names nobody parts with
// all who may not be here any more.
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

// beforeForgetPerson gives the room of an erased owner to the admin who has been one for the longest time. Without an admin it is
// dissolved. The kernel deletes the standing.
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
	conversation.RoomStatuses.Delete(tx, pb.RoomStatusKey{User: req.User}) // Now, so that there are never two owners.
	setOwner(tx, slices.MinFunc(all.staff, func(a, b *pb.RoomStatus) int { return cmp.Compare(a.Since, b.Since) }).UserId, all)
	return nil
}
