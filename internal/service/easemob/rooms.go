package easemob

import (
	"cmp"
	"crypto/rand"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	defaultRoomSize = 1000
	minRoomSize     = 2 // Easemob also allows 1.
)

func roomRoutes() []route {
	return append(chatRoutes("chatrooms/{id}", loadRoom),
		route{pattern: "POST chatrooms", serve: createRoom},
		route{pattern: "GET chatrooms", serve: listRooms})
}

// createRoom ignores the request's members, because a room has only its connected occupants. Storing members
// would add a write to entering a room.
func createRoom(r *request) (any, error) {
	s, err := decodeChatSettings(r)
	if err != nil {
		return nil, err
	}
	if s.Owner == "" {
		return nil, illegalArgument("owner must be provided")
	}
	size := cmp.Or(int(s.MaxUsers), min(defaultRoomSize, conversation.MaxRoomCapacity.Of(r.tenant.Policy)))
	start := r.Now()
	created, err := asUser[*pb.CreateRoomResponse](r, userID(s.Owner), &pb.CreateRoomRequest{
		RequestId: rand.Text(), Name: string(valueOr(s.Name, "")), Details: s.details(), Seats: uint32(max(size, minRoomSize)),
	})
	if err != nil {
		return nil, err
	}
	awaitListed(created.ConversationId, start, func() ([]*pb.ListedConversation, error) {
		page, err := asTenant[*pb.ListRoomsResponse](r, &pb.ListRoomsRequest{Limit: newestChatsPolled})
		return page.GetRooms(), err
	})
	return &response{Data: object{"id": formatChatID(created.ConversationId)}}, nil
}

func listRooms(r *request) (any, error) {
	return pageByCursor(r, func(cursor string, limit uint32) (items []object, next string, err error) {
		page, err := asTenant[*pb.ListRoomsResponse](r, &pb.ListRoomsRequest{Cursor: cursor, Limit: limit})
		for _, room := range page.GetRooms() {
			items = append(items, object{
				"id": formatChatID(room.ConversationId), "name": room.Name, "owner": room.OwnerId, "affiliations_count": max(room.Members, 1),
			})
		}
		return items, page.GetCursor(), err
	})
}

// roomChat implements chat with the Rooms service. A user has only one status in a room, so most changes check
// the current one first: unmuting a banned user must not lift the ban.
type roomChat struct {
	chatInfo
	r        *request
	id       uint64
	statuses func() ([]*pb.RoomStatus, error) // reads them once per request
}

func loadRoom(r *request, id uint64) (chat, error) {
	resp, err := asTenant[*pb.GetRoomResponse](r, &pb.GetRoomRequest{ConversationId: id})
	if err != nil {
		return nil, err
	}
	room := resp.Room
	c := &roomChat{r: r, id: id, chatInfo: chatInfo{
		ID: formatChatID(id), Name: room.Name, Owner: resp.OwnerId, Created: resp.CreatedAt, MaxUsers: room.Seats, Count: int(resp.People),
		Description: room.Details.GetDescription(), Avatar: room.Details.GetAvatarUrl(), Custom: room.Details.GetMetadata(),
		Public: true, Muted: room.MutedAll, announcement: room.Announcement, idFields: []string{"id", "chatroomid"},
	}}
	c.statuses = sync.OnceValues(c.readStatuses)
	return c, nil
}

func (c *roomChat) update(s *chatSettings) error {
	req := &pb.ChangeRoomRequest{ConversationId: c.id, Details: s.details()}
	if valueOr(s.Name, "") != "" {
		req.Name = (*string)(s.Name)
	}
	if s.MaxUsers != 0 {
		req.Seats = proto.Uint32(uint32(max(s.MaxUsers, minRoomSize)))
	}
	return runAsTenant(c.r, req)
}

func (c *roomChat) setAnnouncement(announcement string) error {
	return runAsTenant(c.r, &pb.ChangeRoomRequest{ConversationId: c.id, Announcement: &announcement})
}

func (c *roomChat) muteAll(muted bool) error {
	return runAsTenant(c.r, &pb.ChangeRoomRequest{ConversationId: c.id, MutedAll: &muted})
}

func (c *roomChat) dissolve() error {
	return runAsTenant(c.r, &pb.DissolveRoomRequest{ConversationId: c.id})
}

// members lists the owner, even if absent, and then the other occupants.
func (c *roomChat) members(cursor string, limit uint32) (users []string, next string, err error) {
	if cursor == "" {
		return []string{c.Owner}, entity.Cursor(0), nil
	}
	page, err := asTenant[*pb.RoomPeopleResponse](c.r, &pb.RoomPeopleRequest{ConversationId: c.id, Cursor: cursor, Limit: limit})
	for _, occupant := range page.GetPeople() {
		if occupant.UserId != c.Owner {
			users = append(users, occupant.UserId)
		}
	}
	return users, page.GetCursor(), err
}

func (c *roomChat) memberPage(skip, size int) ([]string, error) {
	return readPage(c.members, "", skip, size)
}

func (c *roomChat) admins() ([]string, error) { return c.usersWith(pb.RoomStatus_ADMIN) }

func (c *roomChat) setRole(user string, role pb.Role) error {
	if role == pb.Role_MEMBER {
		return runAsTenant(c.r, &pb.SetRoomStatusRequest{ConversationId: c.id, UserId: user})
	}
	if banned, err := c.bans(); err != nil || slices.Contains(banned, user) {
		return cmp.Or(err, forbiddenOp("user %s is blocked in this room", user))
	}
	if err := c.setStatus(user, pb.RoomStatus_ADMIN, 0); err != nil || role == pb.Role_ADMIN {
		return err
	}
	return c.setStatus(user, pb.RoomStatus_OWNER, 0) // Only an admin can become the owner.
}

func (c *roomChat) bans() ([]string, error) { return c.usersWith(pb.RoomStatus_BANNED) }

func (c *roomChat) ban(user string) error { return c.setStatus(user, pb.RoomStatus_BANNED, 0) }

func (c *roomChat) unban(user string) error { return c.clearStatus(user, pb.RoomStatus_BANNED) }

func (c *roomChat) mutes() (mutes []chatMute, err error) {
	all, err := c.statuses()
	for _, s := range all {
		if s.Kind == pb.RoomStatus_MUTED {
			mutes = append(mutes, chatMute{s.UserId, cmp.Or(s.Until, neverExpires)})
		}
	}
	return mutes, err
}

func (c *roomChat) mute(user string, until int64) error {
	if users, err := c.usersWith(pb.RoomStatus_BANNED, pb.RoomStatus_ADMIN); err != nil || slices.Contains(users, user) {
		return cmp.Or(err, forbiddenOp("user %s is an admin or is blocked, and cannot be muted", user))
	}
	return c.setStatus(user, pb.RoomStatus_MUTED, until)
}

func (c *roomChat) unmute(user string) error { return c.clearStatus(user, pb.RoomStatus_MUTED) }

func (c *roomChat) setStatus(user string, kind pb.RoomStatus_Kind, until int64) error {
	if err := runAsTenant(c.r, &pb.GetUserRequest{UserId: user}); err != nil { // SetStatus accepts unknown users.
		return err
	}
	return runAsTenant(c.r, &pb.SetRoomStatusRequest{ConversationId: c.id, UserId: user, Kind: kind, Until: until})
}

// clearStatus clears a user's status if it is kind.
func (c *roomChat) clearStatus(user string, kind pb.RoomStatus_Kind) error {
	if users, err := c.usersWith(kind); !slices.Contains(users, user) {
		return err
	}
	return runAsTenant(c.r, &pb.SetRoomStatusRequest{ConversationId: c.id, UserId: user})
}

func (c *roomChat) usersWith(kinds ...pb.RoomStatus_Kind) (users []string, err error) {
	all, err := c.statuses()
	for _, s := range all {
		if slices.Contains(kinds, s.Kind) {
			users = append(users, s.UserId)
		}
	}
	return users, err
}

func (c *roomChat) readStatuses() ([]*pb.RoomStatus, error) {
	all, _, err := collectPages("", maxCollectedItems, func(cursor string, limit uint32) ([]*pb.RoomStatus, string, error) {
		page, err := asTenant[*pb.RoomStatusesResponse](c.r, &pb.RoomStatusesRequest{ConversationId: c.id, Cursor: cursor, Limit: limit})
		return page.GetPeople(), page.GetCursor(), err
	})
	return all, err
}
