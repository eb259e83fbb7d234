// Package rooms implements chat rooms, whose messages are never stored. A user is in a room while
// subscribed to its channel, which only the gateway tracks (see gateway/session/rooms.go).
//
// rooms.go manages rooms, messages.go sends messages and lists occupants, statuses.go handles mutes
// and bans, roles.go admins and owners, and attributes.go app-defined values.
package rooms

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature registers the Rooms service and its hooks.
var Feature = entity.Feature{Name: "rooms", Parts: []entity.Part{
	entity.Command(create),
	entity.Query(get),
	entity.Command(change),
	entity.Command(dissolve),
	entity.Query(own),
	entity.Command(updateOwnRooms),

	entity.Command(send),
	entity.Query(people),
	entity.Query(mayEnter),
	entity.Query(isPresent),

	entity.Command(setStatus),
	entity.Query(statuses),
	entity.Command(answerOffer),
	entity.After(onPersonBlocked),
	entity.After(onAgeChanged),
	entity.After(onTieChanged[*pb.FriendChanged]),
	entity.After(onTieChanged[*pb.ContactChanged]),
	entity.After(onTieChanged[*pb.GuardianChanged]),
	entity.Command(applyBlock),
	entity.Before(beforeForgetPerson),
	entity.Verify(pb.Kind_CONVERSATION, check),

	entity.Command(setAttribute),
	entity.Query(listAttributes),
}}

var ownRooms = entity.TableBy[pb.OwnRoomKey]()

// ownRoomsPage is the page size of Rooms.Own. Most users manage fewer rooms.
const ownRoomsPage = 20

func create(tx *entity.Tx, req *pb.CreateRoomRequest) (*pb.CreateRoomResponse, error) {
	if !enabled.Of(tx) {
		return nil, errRoomsDisabled
	}
	if conversation.Info.Has(tx) {
		return nil, entity.ErrRequestIDReused
	}
	info := &pb.Conversation{
		Type: pb.Conversation_ROOM, CreatedAt: tx.Now().UnixMilli(), Name: req.Name, Announcement: req.Announcement,
		Permissions: &pb.Permissions{Send: pb.Role_MEMBER, Invite: pb.Role_OWNER, ChangeInfo: pb.Role_ADMIN, Pin: pb.Role_OWNER},
		Roles:       []*pb.CustomRole{{Id: allowList, Allows: []pb.Right_Kind{pb.Right_SEND}}},
		LastRole:    allowList,
		Large:       true, // Deliver signals to subscribers rather than members.
	}
	room := &pb.Room{OwnerId: tx.Caller().User, Seats: req.Seats}
	if err := validate(tx, info, req.Seats); err != nil {
		return nil, err
	}
	if _, err := conversation.UpdateDetails(tx, req.Details); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	conversation.Rooms.Put(tx, room)
	put(tx, &pb.RoomStatus{UserId: room.OwnerId, Kind: pb.RoomStatus_OWNER})
	return &pb.CreateRoomResponse{ConversationId: tx.Self().ID}, nil
}

func validate(tx *entity.Tx, info *pb.Conversation, seats uint32) error {
	if most := conversation.MaxRoomCapacity.Of(tx); seats == 1 || int(seats) > most {
		return errInvalidRoomCapacity.With(most)
	}
	return conversation.Validate(tx.Policy(), info)
}

func get(v *entity.View, _ *pb.GetRoomRequest) (*pb.GetRoomResponse, error) {
	if err := requireVisitor(v); err != nil {
		return nil, err
	}
	_, count := v.Occupants(0, 0)
	mine := statusOf(v, v.Caller().User)
	resp := &pb.GetRoomResponse{Room: infoOf(v), People: uint32(count), Status: mine.GetKind(), Until: mine.GetUntil(), Offered: mine.GetOffered()}
	if v.Caller().IsTenant() {
		room, _ := conversation.Rooms.Get(v)
		resp.OwnerId = room.OwnerId
		resp.CreatedAt = conversation.Of(v).CreatedAt
	}
	return resp, nil
}

// requireVisitor returns an error if the caller may not enter the room. It ignores the room's capacity.
func requireVisitor(v entity.Viewer) error {
	me, err := requireGuest(v)
	if err == nil && me.Role < pb.Role_OWNER {
		_, err = conversation.RequireRoomAccess(v, me.UserId)
	}
	return err
}

func infoOf(v entity.Viewer) *pb.RoomInfo {
	info := conversation.Of(v)
	room, _ := conversation.Rooms.Get(v)
	return &pb.RoomInfo{
		ConversationId: v.Self().ID, Name: info.Name, Announcement: info.Announcement, Details: conversation.Details(v),
		Seats: uint32(conversation.RoomCapacity(v, room)), MutedAll: info.Permissions.Send > pb.Role_MEMBER,
	}
}

func change(tx *entity.Tx, req *pb.ChangeRoomRequest) (*pb.ChangeRoomResponse, error) {
	if _, err := require(tx, pb.Right_CHANGE_SETTINGS); err != nil {
		return nil, err
	}
	old := infoOf(tx)
	info := conversation.Info.Edit(tx)
	room := conversation.Rooms.Edit(tx)
	info.Name = *cmp.Or(req.Name, &info.Name)
	info.Announcement = *cmp.Or(req.Announcement, &info.Announcement)
	room.Seats = *cmp.Or(req.Seats, &room.Seats)
	info.Permissions.Send = pb.Role_MEMBER
	if *cmp.Or(req.MutedAll, &old.MutedAll) {
		info.Permissions.Send = pb.Role_ADMIN
	}
	if err := validate(tx, info, req.GetSeats()); err != nil {
		return nil, err
	}
	if _, err := conversation.UpdateDetails(tx, req.Details); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	conversation.Rooms.Put(tx, room)
	if now := infoOf(tx); !proto.Equal(old, now) {
		tx.Signal(&pb.RoomChanged{Room: now})
	}
	return &pb.ChangeRoomResponse{}, nil
}

func dissolve(tx *entity.Tx, _ *pb.DissolveRoomRequest) (*pb.DissolveRoomResponse, error) {
	me, err := requireGuest(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireOwner(me); err != nil {
		return nil, err
	}
	for _, s := range rosterOf(tx).staff {
		notifyUser(tx, s.UserId, pb.Role_ROLE_UNSPECIFIED)
	}
	disband(tx)
	return &pb.DissolveRoomResponse{}, nil
}

// disband deletes a room, and leaves a tombstone so that its ID is not reused.
func disband(tx *entity.Tx) {
	conversation.Info.Put(tx, &pb.Conversation{Type: pb.Conversation_ROOM, Large: true, CreatedAt: conversation.Of(tx).CreatedAt})
	conversation.Rooms.Delete(tx)
	conversation.RoomStatuses.DeleteAll(tx, nil)
	attributes.DeleteAll(tx, nil)
	conversation.DeleteDetails(tx)
	tx.Signal(&pb.AccessChanged{})
}

func own(v *entity.View, req *pb.OwnRoomsRequest) (*pb.OwnRoomsResponse, error) {
	after, limit, err := entity.ParsePage(v, req.Cursor, min(cmp.Or(req.Limit, ownRoomsPage), ownRoomsPage))
	if err != nil {
		return nil, err
	}
	resp := &pb.OwnRoomsResponse{}
	looked := 0
	weight := 0
	room := func(key pb.OwnRoomKey) *pb.GetRoomResponse {
		return entity.AskOptional[*pb.GetRoomResponse](v, &pb.GetRoomRequest{ConversationId: key.Conversation})
	}
	rows := ownRooms.ScanAfter(v, nil, pb.OwnRoomKey{Conversation: after})
	entity.Prefetch2(v, rows, limit, func(key pb.OwnRoomKey, _ *pb.OwnRoom) { room(key) })
	for key := range rows {
		looked++
		if looked > limit || weight > entity.MaxPageBytes {
			resp.Cursor = entity.Cursor(after)
			break
		}
		after = key.Conversation
		// Confirm the role with the room, because a tell that removes it may be in flight.
		if said := room(key); said.GetStatus() >= pb.RoomStatus_ADMIN {
			resp.Rooms = append(resp.Rooms, said)
			weight = weight + entity.EncodedSize(said)
		}
	}
	return resp, nil
}

// updateOwnRooms runs on a user whose status in a room has changed.
func updateOwnRooms(tx *entity.Tx, req *pb.NoteRoomRequest) (*pb.NoteRoomResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, req.ConversationId))
	if key := (pb.OwnRoomKey{Conversation: req.ConversationId}); req.Role != pb.Role_ROLE_UNSPECIFIED {
		ownRooms.Put(tx, key, &pb.OwnRoom{Role: req.Role})
	} else if ownRooms.Has(tx, key) {
		ownRooms.Delete(tx, key)
	}
	for _, other := range req.Beside {
		if they := tx.Person(other); user.HasBlocked(tx, they) || req.Role == pb.Role_ADMIN && user.IsMinor(tx) && !user.IsClose(tx, they) {
			tx.Tell(entity.Conversation(tx.Self().Tenant, req.ConversationId), &pb.ApplyRoomBlockRequest{UserId: req.UserId, Blocked: other})
		}
	}
	return &pb.NoteRoomResponse{}, nil
}
