package conversation

import (
	"math"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// A room has no members and no log. So everything that needs a member refuses there, and stores nothing.

// The tables that decide who may enter a room. The feature rooms writes them.
var (
	Rooms        = entity.OneRow[pb.Room]()
	RoomStatuses = entity.TableBy[pb.RoomStatusKey]()
)

// MaxRoomCapacity is the size of a room, unless its admins choose less.
var MaxRoomCapacity = policy.NewInt("max_room_seats", 10_000, policy.Setting[int]{Unit: "people", Min: 2, Max: 100_000,
	About: "bounds the people who are in a room at once, without its admins. 10,000: as in Easemob."})

// RoomCapacity returns how many people may be in a room at once.
func RoomCapacity(v entity.Viewer, room *pb.Room) int {
	if room.Seats == 0 {
		return MaxRoomCapacity.Of(v)
	}
	return min(int(room.Seats), MaxRoomCapacity.Of(v))
}

// RoomStatusOf returns the row of a user in a room, or nil. It may be that of a mute which is over.
func RoomStatusOf(v entity.Viewer, user string) *pb.RoomStatus {
	if s, ok := RoomStatuses.Get(v, pb.RoomStatusKey(memberKey(v, user))); ok && s.UserId == user {
		return s
	}
	return nil
}

// RequireNotBannedFromRoom returns an error if there is no room, or somebody is banned from it.
func RequireNotBannedFromRoom(v entity.Viewer, user string) (*pb.Room, *pb.RoomStatus, error) {
	room, ok := Rooms.Get(v)
	if !ok {
		return nil, nil, ErrRoomNotFound
	}
	standing := RoomStatusOf(v, user)
	if standing.GetKind() == pb.RoomStatus_BANNED {
		return nil, nil, errBannedFromRoom()
	}
	return room, standing, nil
}

func errBannedFromRoom() error {
	return entity.Errorf(entity.Denied, "an admin has removed you from this room")
}

// RequireRoomAccess returns how somebody may enter a room, or an error that says why they may not. It asks them, and the owner.
func RequireRoomAccess(v entity.Viewer, user string) (*entity.RoomAccess, error) {
	room, standing, err := RequireNotBannedFromRoom(v, user)
	if err != nil {
		return nil, err
	}
	if err := RequireNotBlockedByOwner(v, user); err != nil {
		return nil, err
	}
	moderating := &entity.RoomAccess{Capacity: math.MaxInt} // Neither a crowd nor a block keeps them from it.
	if user == room.OwnerId {
		return moderating, nil
	}
	said, err := entity.Ask[*pb.MayEnterRoomResponse](v, &pb.MayEnterRoomRequest{UserId: user, OwnerId: room.OwnerId})
	switch {
	case err != nil:
		return nil, err
	case said.TooYoung:
		return nil, entity.Errorf(entity.Denied, "until you are 18, you can enter only the rooms of your friends, contacts and guardian")
	case standing.GetKind() == pb.RoomStatus_ADMIN && !said.Minor: // They have accepted that. A minor is spared it.
		return moderating, nil
	}
	return &entity.RoomAccess{Capacity: RoomCapacity(v, room), Blocked: said.Blocked}, nil
}

// RequireNotBlockedByOwner returns an error if the owner of a room has blocked somebody, or is a minor to whom they may not write.
// To them it looks like a ban.
func RequireNotBlockedByOwner(v entity.Viewer, user string) error {
	room, _ := Rooms.Get(v)
	if user == room.OwnerId {
		return nil
	}
	owner, err := entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: room.OwnerId, Towards: user})
	if owner.GetBlocks() || owner.GetMinor() && !owner.Knows {
		return errBannedFromRoom()
	}
	return err
}

func roomScope(v *entity.View, viewer entity.Caller) entity.ReadScope {
	seating, err := RequireRoomAccess(v, viewer.User)
	if err != nil {
		return entity.ReadScope{}
	}
	return entity.ReadScope{Intervals: entity.FullScope.Intervals, SignalsOnly: true, RoomAccess: seating}
}
