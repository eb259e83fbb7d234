package easemob

import (
	"cmp"
	"crypto/rand"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

const (
	defaultGroupSize = 200
	defaultGroupName = "Group" // Easemob allows groups without a name, but Kith does not.
)

var errGroupFull = newError(403, "exceed_limit", "members size is greater than max user size !")

func groupRoutes() []route {
	load := chatLoader(loadGroup)
	return append(chatRoutes("chatgroups/{id}", load), []route{
		{pattern: "POST chatgroups", serve: createGroup},
		{pattern: "GET chatgroups", serve: listGroups},
		{pattern: "POST chatgroups/{id}/users", serve: load.then(addGroupMembers)},
		{pattern: "POST chatgroups/{id}/users/{user}", serve: load.then(addGroupMembers)},
		{pattern: "DELETE chatgroups/{id}/users/{user}", serve: load.then(removeGroupMembers)},
		{pattern: "GET users/{user}/joined_chatgroups", serve: listJoinedGroups},
	}...)
}

func createGroup(r *request) (any, error) {
	s, err := decodeChatSettings(r)
	if err != nil {
		return nil, err
	}
	owner := userID(s.Owner)
	size := cmp.Or(s.MaxUsers, defaultGroupSize)
	public := valueOr(s.Public, false)
	members := slices.DeleteFunc(distinctUserIDs(s.Members), func(id string) bool { return id == owner })
	switch {
	case owner == "":
		return nil, illegalArgument("owner must be provided")
	case s.GroupID != "":
		return nil, illegalArgument("groupid is not supported; the server assigns the ID")
	case len(members) >= int(size):
		return nil, errGroupFull
	}
	first := members[:min(len(members), conversation.MaxInvites.Of(r.tenant.Policy))]
	start := r.Now()
	created, err := asUser[*pb.CreateGroupResponse](r, owner, &pb.CreateGroupRequest{
		RequestId: rand.Text(), Name: string(cmp.Or(valueOr(s.Name, ""), defaultGroupName)), Details: s.details(),
		MaxMembers: uint32(size), UserIds: first, AddDirectly: true, JoinRule: joinRule(public, valueOr(s.MembersOnly, false)),
		Permissions: &pb.Permissions{Invite: lowestRank(valueOr(s.AllowInvites, false) && !public)},
	})
	if err != nil {
		return nil, err
	}
	g := &groupChat{r: r, id: created.ConversationId}
	if _, err := g.add(members[len(first):]); err != nil {
		return nil, cmp.Or(g.dissolve(), err) // The caller never learns the ID, so the group must not remain.
	}
	g.awaitJoined(true, append([]string{owner}, first...)...)
	awaitListed(g.id, start, func() ([]*pb.ListedConversation, error) {
		page, err := asTenant[*pb.ListGroupsResponse](r, &pb.ListGroupsRequest{Limit: newestChatsPolled})
		return page.GetGroups(), err
	})
	return &response{Data: object{"groupid": formatChatID(g.id)}}, nil
}

func joinRule(public, membersOnly boolean) pb.JoinRule {
	if !public {
		return pb.JoinRule_INVITED
	}
	if membersOnly {
		return pb.JoinRule_BY_REQUEST
	}
	return pb.JoinRule_OPEN
}

// lowestRank returns the permission for an action that admins can always perform.
func lowestRank(membersAllowed boolean) pb.Role {
	if membersAllowed {
		return pb.Role_MEMBER
	}
	return pb.Role_ADMIN
}

func listGroups(r *request) (any, error) {
	return pageByCursor(r, func(cursor string, limit uint32) (items []object, next string, err error) {
		page, err := asTenant[*pb.ListGroupsResponse](r, &pb.ListGroupsRequest{Cursor: cursor, Limit: limit})
		for _, g := range page.GetGroups() {
			if g.Type == pb.Conversation_GROUP && g.Members > 0 {
				created := strconv.FormatInt(g.CreatedAt, 10)
				items = append(items, object{
					"groupid": formatChatID(g.ConversationId), "groupname": g.Name, "type": "group", "affiliations": g.Members,
					"owner": r.tenant.Org + "#" + r.tenant.App + "_" + g.OwnerId, "lastModified": created,
				})
			}
		}
		return items, page.GetCursor(), err
	})
}

func listJoinedGroups(r *request) (any, error) {
	groups, err := pageByNumber(r, func(cursor string, limit uint32) (items []object, next string, err error) {
		page, err := asTenant[*pb.JoinedGroupsResponse](r, &pb.JoinedGroupsRequest{UserId: userID(r.path("user")), Cursor: cursor, Limit: limit})
		for _, g := range page.GetGroups() {
			items = append(items, object{"groupid": formatChatID(g.ConversationId), "groupname": g.Name})
		}
		return items, page.GetCursor(), err
	})
	return listResponse(groups), err
}

func addGroupMembers(r *request, c chat) (any, error) {
	users, err := requestedMembers(r)
	if err != nil {
		return nil, err
	}
	added, err := c.(*groupChat).add(users)
	switch {
	case err != nil:
		return nil, err
	case len(added) == 0:
		return nil, forbiddenOp("can not join this group, reason:user: %s already in group: %s", strings.Join(users, ","), c.info().ID)
	case r.path("user") != "":
		return &response{Data: c.info().withID(object{"action": "add_member", "result": true, "user": added[0]})}, nil
	}
	return &response{Data: c.info().withID(object{"action": "add_member", "newmembers": added})}, nil
}

func removeGroupMembers(r *request, c chat) (any, error) {
	return memberAction(r, c, "remove_member", func(user string) error { return c.(*groupChat).remove(user, false) })
}

// groupChat implements chat with the Groups service.
type groupChat struct {
	chatInfo
	r  *request
	id uint64
}

func loadGroup(r *request, id uint64) (chat, error) {
	g, err := asTenant[*pb.GetGroupResponse](r, &pb.GetGroupRequest{ConversationId: id})
	if err != nil {
		return nil, err
	}
	if g.Type != pb.Conversation_GROUP || g.Members == 0 {
		return nil, conversation.ErrNotFound
	}
	return &groupChat{r: r, id: id, chatInfo: chatInfo{
		ID: formatChatID(id), Name: g.Name, Owner: g.OwnerId, Created: g.CreatedAt, MaxUsers: g.MaxMembers, Count: int(g.Members),
		Description: g.Details.GetDescription(), Avatar: g.Details.GetAvatarUrl(), Custom: g.Details.GetMetadata(),
		Public: g.JoinRule != pb.JoinRule_INVITED, MembersOnly: g.JoinRule != pb.JoinRule_OPEN,
		AllowInvites: g.Permissions.GetInvite() == pb.Role_MEMBER, Muted: g.Permissions.GetSend() > pb.Role_MEMBER,
		announcement: g.Announcement, idFields: []string{"groupid"},
	}}, nil
}

func (g *groupChat) update(s *chatSettings) error {
	req := &pb.ChangeGroupRequest{ConversationId: g.id, Details: s.details()}
	if valueOr(s.Name, "") != "" {
		req.Name = (*string)(s.Name)
	}
	if s.MaxUsers != 0 {
		req.MaxMembers = proto.Uint32(uint32(s.MaxUsers))
	}
	if s.Public != nil || s.MembersOnly != nil {
		req.JoinRule = joinRule(valueOr(s.Public, boolean(g.Public)), valueOr(s.MembersOnly, boolean(g.MembersOnly)))
	}
	if s.AllowInvites != nil {
		req.Permissions = &pb.Permissions{Invite: lowestRank(*s.AllowInvites)}
	}
	return runAsTenant(g.r, req)
}

func (g *groupChat) setAnnouncement(announcement string) error {
	return runAsTenant(g.r, &pb.ChangeGroupRequest{ConversationId: g.id, Announcement: &announcement})
}

func (g *groupChat) muteAll(muted bool) error {
	return runAsTenant(g.r, &pb.ChangeGroupRequest{ConversationId: g.id, Permissions: &pb.Permissions{Send: lowestRank(boolean(!muted))}})
}

func (g *groupChat) dissolve() error {
	return runAsTenant(g.r, &pb.DissolveRequest{ConversationId: g.id})
}

// add adds users in batches, and returns the new members.
func (g *groupChat) add(users []string) (added []string, err error) {
	for batch := range slices.Chunk(users, conversation.MaxInvites.Of(g.r.tenant.Policy)) {
		resp, err := asTenant[*pb.AddGroupMembersResponse](g.r, &pb.AddGroupMembersRequest{ConversationId: g.id, UserIds: batch})
		if reasonOf(err) == "too_many_members" {
			return nil, errGroupFull
		} else if err != nil {
			return nil, err
		}
		added = append(added, resp.UserIds...)
	}
	g.awaitJoined(true, added...)
	return added, nil
}

func (g *groupChat) remove(user string, ban bool) error {
	err := runAsTenant(g.r, &pb.RemoveRequest{ConversationId: g.id, UserId: user, NoBan: !ban})
	if err == nil {
		g.awaitJoined(false, user)
	}
	return err
}

func (g *groupChat) members(cursor string, limit uint32) (users []string, next string, err error) {
	page, err := asTenant[*pb.GroupMembersResponse](g.r, &pb.GroupMembersRequest{ConversationId: g.id, Cursor: cursor, Limit: limit})
	for _, m := range page.GetMembers() {
		users = append(users, m.UserId)
	}
	return users, page.GetCursor(), err
}

func (g *groupChat) memberPage(skip, size int) ([]string, error) {
	if skip == 0 {
		return readPage(g.members, "", 0, size)
	}
	// Find the cursor after the last skipped member. A node that is not yet upgraded skips nobody.
	before, err := asTenant[*pb.GroupMembersResponse](g.r, &pb.GroupMembersRequest{ConversationId: g.id, Skip: uint32(min(skip, maxCollectedItems) - 1), Limit: 1})
	if err != nil || before.Cursor == "" {
		return nil, err
	}
	return readPage(g.members, before.Cursor, skip-1-int(before.Skipped), size)
}

func (g *groupChat) admins() (users []string, err error) {
	// The tenant's largest page fits the highest max_admins.
	page, err := asTenant[*pb.GroupMembersResponse](g.r, &pb.GroupMembersRequest{ConversationId: g.id, Admins: true, Limit: maxChatPage})
	for _, m := range page.GetMembers() {
		if m.Role == pb.Role_ADMIN {
			users = append(users, m.UserId)
		}
	}
	return users, err
}

func (g *groupChat) setRole(user string, role pb.Role) error {
	return runAsTenant(g.r, &pb.SetRoleRequest{ConversationId: g.id, UserId: user, Role: role})
}

func (g *groupChat) bans() ([]string, error) {
	all, _, err := collectPages("", maxCollectedItems, func(cursor string, limit uint32) (users []string, next string, err error) {
		page, err := asTenant[*pb.BansResponse](g.r, &pb.BansRequest{ConversationId: g.id, Cursor: cursor, Limit: limit})
		for _, banned := range page.GetUsers() {
			users = append(users, banned.UserId)
		}
		return users, page.GetCursor(), err
	})
	return all, err
}

func (g *groupChat) ban(user string) error { return g.remove(user, true) }

func (g *groupChat) unban(user string) error {
	return runAsTenant(g.r, &pb.UnbanRequest{ConversationId: g.id, UserId: user})
}

func (g *groupChat) mutes() ([]chatMute, error) {
	all, _, err := collectPages("", maxCollectedItems, func(cursor string, limit uint32) (mutes []chatMute, next string, err error) {
		page, err := asTenant[*pb.GroupMembersResponse](g.r, &pb.GroupMembersRequest{ConversationId: g.id, Cursor: cursor, Limit: limit, Restricted: true})
		for _, m := range page.GetMembers() {
			if m.Role != pb.Role_OWNER && slices.Contains(m.Restriction.GetDenies(), pb.Right_SEND) {
				mutes = append(mutes, chatMute{m.UserId, cmp.Or(m.Restriction.Until, neverExpires)})
			}
		}
		return mutes, page.GetCursor(), err
	})
	return all, err
}

func (g *groupChat) mute(user string, until int64) error {
	return runAsTenant(g.r, &pb.RestrictMemberRequest{ConversationId: g.id, UserId: user, Denies: []pb.Right_Kind{pb.Right_SEND}, Until: until})
}

func (g *groupChat) unmute(user string) error {
	return runAsTenant(g.r, &pb.RestrictMemberRequest{ConversationId: g.id, UserId: user})
}
