package conversation

import (
	"math"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A room has no members and no log, so methods that require membership fail there without storing
// anything. Rows for occupants would cost an fsync per entry, and would be stale after a crash. The Groups methods
// cannot serve rooms, because they need member rows, events and dialogs.

// Tables that control access to a room, written by the rooms feature.
var (
	Rooms        = entity.OneRow[pb.Room]()
	RoomStatuses = entity.TableBy[pb.RoomStatusKey]()
)

// MaxRoomCapacity is the default and maximum capacity of a room.
var MaxRoomCapacity = policy.NewInt("max_room_seats", 10_000, policy.Setting[int]{Unit: "people", Min: 2, Max: 100_000,
	About: "limits the number of users in a room at once, not counting admins. The default matches Easemob."})

// RoomCapacity returns how many users may be in room at once.
func RoomCapacity(v entity.Viewer, room *pb.Room) int {
	if room.Seats == 0 {
		return MaxRoomCapacity.Of(v)
	}
	return min(int(room.Seats), MaxRoomCapacity.Of(v))
}

// RoomStatusOf returns user's status row in the room, or nil. The row may describe an expired mute.
func RoomStatusOf(v entity.Viewer, user string) *pb.RoomStatus {
	if s, ok := RoomStatuses.Get(v, pb.RoomStatusKey(memberKey(v, user))); ok && s.UserId == user {
		return s
	}
	return nil
}

// RequireNotBannedFromRoom returns the room and user's status, or an error if the room does not exist or
// user is banned.
func RequireNotBannedFromRoom(v entity.Viewer, user string) (*pb.Room, *pb.RoomStatus, error) {
	room, ok := Rooms.Get(v)
	if !ok {
		return nil, nil, ErrRoomNotFound
	}
	standing := RoomStatusOf(v, user)
	if standing.GetKind() == pb.RoomStatus_BANNED {
		return nil, nil, errBannedFromRoom
	}
	return room, standing, nil
}

// RequireRoomAccess returns the capacity and block list that apply to user in the room, or an error if
// user may not enter. It queries both the user and the room's owner.
func RequireRoomAccess(v entity.Viewer, user string) (*entity.RoomAccess, error) {
	room, standing, err := RequireNotBannedFromRoom(v, user)
	if err != nil {
		return nil, err
	}
	if err := RequireNotBlockedByOwner(v, user); err != nil {
		return nil, err
	}
	moderating := &entity.RoomAccess{Capacity: math.MaxInt} // Moderators bypass the capacity limit and blocks.
	if user == room.OwnerId {
		return moderating, nil
	}
	said, err := entity.Ask[*pb.MayEnterRoomResponse](v, &pb.MayEnterRoomRequest{UserId: user, OwnerId: room.OwnerId})
	switch {
	case err != nil:
		return nil, err
	case said.TooYoung:
		return nil, errRoomRestrictedForMinors
	case standing.GetKind() == pb.RoomStatus_ADMIN && !said.Minor: // Admins agreed to see all messages, but a minor's blocks still apply.
		return moderating, nil
	}
	return &entity.RoomAccess{Capacity: RoomCapacity(v, room), Blocked: said.Blocked}, nil
}

// RequireNotBlockedByOwner returns an error if the room's owner has blocked user, or is a minor whom user
// may not message. The error is indistinguishable from a ban.
func RequireNotBlockedByOwner(v entity.Viewer, user string) error {
	room, _ := Rooms.Get(v)
	if user == room.OwnerId {
		return nil
	}
	owner, err := entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: room.OwnerId, Towards: user})
	if owner.GetBlocks() || owner.GetMinor() && !owner.Knows {
		return errBannedFromRoom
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
