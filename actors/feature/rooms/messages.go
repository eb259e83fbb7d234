package rooms

import (
	"cmp"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var (
	roomRate = policy.NewInt("room_messages_per_second", 20, policy.Setting[int]{Unit: "messages", Min: 1, Max: 1000,
		About: "bounds the messages of a room. 20: more than anybody can read, and 200,000 frames a second in a full room."})
	speakerRate = policy.NewInt("speaker_messages_per_minute", 60, policy.Setting[int]{Unit: "messages", Min: 1, Max: 60_000,
		About: "bounds the messages of one person in a room, after five at once. 60: faster than people type."})
)

const (
	// speakerBurst is how many messages somebody may send at once.
	speakerBurst = 5
	// wholeRoom is the key of the quota that all speakers share. No user has this number.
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
		return nil, entity.Errorf(entity.Invalid, "there is no priority %d", req.Priority)
	case req.Priority == pb.SendToRoomRequest_HIGH && me.Role < pb.Role_ADMIN && tx.Caller().Key() == "":
		return nil, entity.Errorf(entity.Denied, "only admins can speak with a high priority")
	case req.Content.GetText() == nil && req.Content.GetCustom() == nil:
		return nil, entity.Errorf(entity.Invalid, "a room takes only texts and custom messages")
	}
	if err := conversation.ValidateContent(tx, req.Content); err != nil {
		return nil, err
	}
	if err := requireInside(tx); err != nil {
		return nil, err
	}
	spend(tx, req.Priority)
	tx.Signal(&pb.RoomMessage{UserId: me.UserId, Content: req.Content, Priority: req.Priority, Role: staffRank(me.Role)})
	return &pb.SendToRoomResponse{}, nil
}

// spend uses the quotas of the speaker and of the room. All priorities share the latter: low messages are refused when the
// room is one second ahead of its rate, normal ones at two seconds, and high ones at three.
func spend(tx *entity.Tx, priority pb.SendToRoomRequest_Priority) {
	if !tx.Caller().IsTenant() {
		tx.Spend(entity.Quota{Key: tx.Caller().Number, Every: time.Minute / time.Duration(speakerRate.Of(tx)), Burst: speakerBurst,
			Refusal: "you are speaking too fast; wait a moment"})
	}
	rate, seconds := roomRate.Of(tx), 2
	switch priority {
	case pb.SendToRoomRequest_LOW:
		seconds = 1
	case pb.SendToRoomRequest_HIGH:
		seconds = 3
	}
	tx.Spend(entity.Quota{Key: wholeRoom, Every: time.Second / time.Duration(rate), Burst: seconds * rate,
		Refusal: "too many people are speaking at once; try again in a moment"})
}

// requireInside returns an error if the caller is a person who is not in the room.
func requireInside(v entity.Viewer) error {
	if there, err := sees(v, v.Caller().User); err != nil || there {
		return err
	}
	return entity.Errorf(entity.Denied, "enter the room first: subscribe to its channel")
}

// sees is shown for what somebody has to be there for. A server key needs nobody to be there.
func sees(v entity.Viewer, id string) (bool, error) {
	if v.Caller().Key() != "" {
		return true, nil
	}
	return shown(v, id)
}

// shown reports whether somebody is in the room, as far as the caller may know.
func shown(v entity.Viewer, id string) (bool, error) {
	said, err := entity.Ask[*pb.IsInRoomResponse](v, &pb.IsInRoomRequest{UserId: id, ConversationId: v.Self().ID})
	return said.GetYes(), err
}

// people counts its pages by tickets. A user number as the cursor would name somebody who is left out.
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
	resp, moderates := &pb.RoomPeopleResponse{Count: uint32(count)}, conversation.Can(v, me, pb.Right_RESTRICT)
	if len(page) > limit {
		page, resp.Cursor = page[:limit], entity.Cursor(page[limit-1].JoinOrder)
	}
	for _, guest := range page {
		if there, _ := shown(v, guest.User); !there && !v.Caller().IsTenant() { // Without an answer they are left out.
			continue
		}
		item := &pb.RoomStatus{UserId: guest.User}
		if s := statusOf(v, guest.User); moderates || s.GetKind() >= pb.RoomStatus_ADMIN {
			item.Kind, item.Until = s.GetKind(), s.GetUntil()
			if moderates {
				item.Offered = s.GetOffered()
			}
		}
		resp.People = append(resp.People, item)
	}
	return resp, nil
}

// isPresent runs on somebody who may be in a room. To be seen there is to be seen online, by people who share a conversation
// with them. A block and the protection of minors look like a rule that hides it.
func isPresent(v *entity.View, req *pb.IsInRoomRequest) (*pb.IsInRoomResponse, error) {
	inside := v.InRoom(entity.Conversation(v.Self().Tenant, req.ConversationId))
	return &pb.IsInRoomResponse{Yes: inside && user.May(v, user.Requester{Caller: v.Caller(), Acquainted: true}, pb.PrivacyAction_SEE_PRESENCE).Allowed}, nil
}

// mayEnter runs on somebody who wants to enter a room.
func mayEnter(v *entity.View, req *pb.MayEnterRoomRequest) (*pb.MayEnterRoomResponse, error) {
	tenant := v.Self().Tenant
	owner := entity.UserCaller(tenant, req.OwnerId, "")
	resp := &pb.MayEnterRoomResponse{Minor: user.IsMinor(v), TooYoung: user.IsMinor(v) && !user.IsClose(v, owner)}
	for key := range user.Blocked.Scan(v, nil) {
		resp.Blocked = append(resp.Blocked, key.User)
	}
	return resp, nil
}
