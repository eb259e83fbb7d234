package rooms

import (
	"cmp"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var (
	enabled = policy.NewBool("rooms", true, policy.Setting[bool]{
		Profiles: map[string]bool{"kaliu": false, "baba": false, "chatters": false, "embedded": false},
		About:    "lets users create rooms, which are live chats without a history. Turning it off keeps existing rooms."})
	roomRate = policy.NewInt("room_messages_per_second", 20, policy.Setting[int]{Unit: "messages", Min: 1, Max: 1000,
		About: "limits the total message rate of a room. The default is faster than anyone can read, and fans out to 200,000 frames per " +
			"second in a full room."})
	speakerRate = policy.NewInt("speaker_messages_per_minute", 60, policy.Setting[int]{Unit: "messages", Min: 1, Max: 60_000,
		About: "limits each user's message rate in a room, after a burst of 5 messages."})
)

const (
	// speakerBurst is the burst size of the per-user rate limit.
	speakerBurst = 5
	// wholeRoom is the key of the room-wide quota. It cannot collide with a user number.
	wholeRoom = 0
)

func send(tx *entity.Tx, req *pb.SendToRoomRequest) (*pb.SendToRoomResponse, error) {
	me, err := requireGuest(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireRight(tx, me, pb.Right_SEND); err != nil {
		return nil, err
	}
	switch {
	case pb.SendToRoomRequest_Priority_name[int32(req.Priority)] == "":
		return nil, entity.ErrFieldInvalid.With("priority", "must be LOW, HIGH or PRIORITY_UNSPECIFIED")
	case req.Priority == pb.SendToRoomRequest_HIGH && me.Role < pb.Role_ADMIN && tx.Caller().Key() == "":
		return nil, errRoomPriorityDenied
	case req.Content.GetText() == nil && req.Content.GetCustom() == nil, req.Content.GetText().GetPreview() != nil:
		return nil, errRoomContentNotSupported
	}
	if err := conversation.ValidateContent(tx, req.Content); err != nil {
		return nil, err
	}
	if err := requireInside(tx); err != nil {
		return nil, err
	}
	spend(tx, req.Priority)
	tx.CountMessage()
	tx.Signal(&pb.RoomMessage{UserId: me.UserId, Content: req.Content, Priority: req.Priority, Role: staffRank(me.Role)})
	return &pb.SendToRoomResponse{}, nil
}

// spend charges a message to the sender's and the room's rate limits. All priorities share the room's
// limit, but with different bursts: one second's worth of messages for low, two for normal and three for
// high.
func spend(tx *entity.Tx, priority pb.SendToRoomRequest_Priority) {
	if tx.Caller().Key() == "" { // A server key has its own rate limit, even when it acts as a user.
		tx.Spend(entity.Quota{Key: tx.Caller().Number, Every: time.Minute / time.Duration(speakerRate.Of(tx)), Burst: speakerBurst,
			Err: errRoomSenderRateLimited})
	}
	rate := roomRate.Of(tx)
	seconds := 2
	switch priority {
	case pb.SendToRoomRequest_LOW:
		seconds = 1
	case pb.SendToRoomRequest_HIGH:
		seconds = 3
	}
	tx.Spend(entity.Quota{Key: wholeRoom, Every: time.Second / time.Duration(rate), Burst: seconds * rate,
		Err: errRoomRateLimited})
}

// requireInside returns an error unless the caller is in the room or uses a server key.
func requireInside(v entity.Viewer) error {
	if there, err := sees(v, v.Caller().User); err != nil || there {
		return err
	}
	return errNotInRoom
}

// sees is like shown, but always returns true for a server key, which is exempt from presence checks.
func sees(v entity.Viewer, id string) (bool, error) {
	if v.Caller().Key() != "" {
		return true, nil
	}
	return shown(v, id)
}

// shown reports whether a user is in the room and visible to the caller.
func shown(v entity.Viewer, id string) (bool, error) {
	said, err := entity.Ask[*pb.IsInRoomResponse](v, &pb.IsInRoomRequest{UserId: id, ConversationId: v.Self().ID})
	return said.GetYes(), err
}

// people uses the join order as its cursor, because a user number could reveal a hidden occupant.
func people(v *entity.View, req *pb.RoomPeopleRequest) (*pb.RoomPeopleResponse, error) {
	me, err := requireGuest(v)
	if err != nil {
		return nil, err
	}
	if err := requireInside(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, min(cmp.Or(req.Limit, entity.MaxPeople), entity.MaxPeople))
	if err != nil {
		return nil, err
	}
	page, count := v.Occupants(after, limit+1)
	resp := &pb.RoomPeopleResponse{Count: uint32(count)}
	moderates := conversation.Can(v, me, pb.Right_RESTRICT)
	if len(page) > limit {
		resp.Cursor = entity.Cursor(page[limit-1].JoinOrder)
		page = page[:limit]
	}
	visible := entity.Each(v, page, func(guest entity.Occupant) bool {
		there, err := shown(v, guest.User)
		return err == nil && there // A rejection omits the user.
	})
	for i, guest := range page {
		if !visible[i] && !v.Caller().IsTenant() {
			continue
		}
		item := &pb.RoomStatus{UserId: guest.User}
		if s := statusOf(v, guest.User); moderates || s.GetKind() >= pb.RoomStatus_ADMIN {
			item.Kind = s.GetKind()
			item.Until = s.GetUntil()
			if moderates {
				item.Offered = s.GetOffered()
			}
		}
		resp.People = append(resp.People, item)
	}
	return resp, nil
}

// isPresent runs on a possible occupant. Being listed in a room reveals that a user is online, so it
// applies their presence rule for acquaintances. The result does not reveal whether a rule, a block or age
// protection hid them.
func isPresent(v *entity.View, req *pb.IsInRoomRequest) (*pb.IsInRoomResponse, error) {
	inside := v.InRoom(entity.Conversation(v.Self().Tenant, req.ConversationId))
	return &pb.IsInRoomResponse{Yes: inside && user.May(v, user.Requester{Caller: v.Caller(), Acquainted: true}, pb.PrivacyAction_SEE_PRESENCE).Allowed}, nil
}

// mayEnter runs on the user who wants to enter a room.
func mayEnter(v *entity.View, req *pb.MayEnterRoomRequest) (*pb.MayEnterRoomResponse, error) {
	tenant := v.Self().Tenant
	owner := entity.UserCaller(tenant, req.OwnerId, "")
	resp := &pb.MayEnterRoomResponse{Minor: user.IsMinor(v), TooYoung: user.IsMinor(v) && !user.IsClose(v, owner)}
	for key := range user.Blocked.Scan(v, nil) {
		resp.Blocked = append(resp.Blocked, key.User)
	}
	return resp, nil
}
