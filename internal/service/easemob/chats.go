package easemob

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Groups and rooms have nearly the same endpoints. This file and chat_members.go serve them for both, and
// groups.go and rooms.go make the native calls.

// Limits that match Easemob's.
const (
	defaultChatPage   = 10
	maxChatPage       = 1000 // chats or members
	maxChatsDescribed = 100
	maxAffiliations   = 10_000 // members in the details of one chat
	maxMemberBatch    = 60
)

// Limits on reading a native list. They fit the members of the largest group.
const (
	maxCollectedItems = 100_000
	maxCollectedPages = 1000
)

// A chat is a group or room, loaded for one request.
type chat interface {
	info() *chatInfo
	update(settings *chatSettings) error
	setAnnouncement(announcement string) error
	muteAll(muted bool) error
	dissolve() error

	members(cursor string, limit uint32) (users []string, next string, err error)
	memberPage(skip, size int) ([]string, error)
	admins() ([]string, error)
	setRole(user string, role pb.Role) error
	bans() ([]string, error)
	ban(user string) error
	unban(user string) error
	mutes() ([]chatMute, error)
	mute(user string, until int64) error // until is in Unix milliseconds, or 0 for a permanent mute
	unmute(user string) error
}

// chatInfo is Easemob's description of a group or room.
type chatInfo struct {
	ID           string   `json:"id"`
	Name         string   `json:"name"`
	Description  string   `json:"description"`
	Avatar       string   `json:"avatar"`
	Custom       string   `json:"custom"`
	Owner        string   `json:"owner"`
	Created      int64    `json:"created"`
	MaxUsers     uint32   `json:"maxusers"`
	Public       bool     `json:"public"`
	MembersOnly  bool     `json:"membersonly"`
	AllowInvites bool     `json:"allowinvites"`
	Muted        bool     `json:"mute"`
	Disabled     bool     `json:"disabled"`
	Count        int      `json:"affiliations_count"`
	Affiliations []object `json:"affiliations"`

	announcement string
	idFields     []string // the names under which responses repeat the ID
}

func (c *chatInfo) info() *chatInfo { return c }

// withID adds the chat's ID to the data of a response.
func (c *chatInfo) withID(data object) object {
	for _, name := range c.idFields {
		data[name] = c.ID
	}
	return data
}

// chatSettings is the body of a request that creates or updates a chat. A nil field was not sent.
type chatSettings struct {
	Name              *text    `json:"name"`
	Description       *text    `json:"description"`
	Avatar            *text    `json:"avatar"`
	Custom            *text    `json:"custom"`
	MaxUsers          number   `json:"maxusers"`
	Public            *boolean `json:"public"`
	MembersOnly       *boolean `json:"membersonly"`
	AllowInvites      *boolean `json:"allowinvites"`
	InviteNeedConfirm *boolean `json:"invite_need_confirm"` // ignored: the invitee's privacy settings decide

	GroupID  text       `json:"groupid"`
	Owner    text       `json:"owner"`
	Members  list[text] `json:"members"`
	NewOwner text       `json:"newowner"`

	NameAlias        *text    `json:"groupname"`
	DescriptionAlias *text    `json:"desc"`
	MembersOnlyAlias *boolean `json:"members_only"`
}

func decodeChatSettings(r *request) (*chatSettings, error) {
	s := &chatSettings{}
	if err := r.decode(s); err != nil {
		return nil, err
	}
	if s.MaxUsers != number(uint32(s.MaxUsers)) {
		return nil, illegalArgument("maxusers is out of range")
	}
	s.Name = cmp.Or(s.NameAlias, s.Name)
	s.Description = cmp.Or(s.Description, s.DescriptionAlias)
	s.MembersOnly = cmp.Or(s.MembersOnly, s.MembersOnlyAlias)
	return s, nil
}

func (s *chatSettings) details() *pb.ChatDetails {
	return &pb.ChatDetails{Description: (*string)(s.Description), AvatarUrl: (*string)(s.Avatar), Metadata: (*string)(s.Custom)}
}

// valueOr returns *p, or fallback if p is nil.
func valueOr[T any](p *T, fallback T) T { return *cmp.Or(p, &fallback) }

// A chatLoader loads a group or a room by its native ID.
type chatLoader func(r *request, id uint64) (chat, error)

// chatRoutes returns the endpoints for an existing chat below base, such as "chatgroups/{id}".
func chatRoutes(base string, load chatLoader) []route {
	return []route{
		{pattern: "GET " + base, serve: load.describe},
		{pattern: "PUT " + base, serve: load.then(updateChat)},
		{pattern: "DELETE " + base, serve: load.then(dissolveChat)},
		{pattern: "GET " + base + "/announcement", serve: load.then(getAnnouncement)},
		{pattern: "POST " + base + "/announcement", serve: load.then(setAnnouncement)},
		{pattern: "GET " + base + "/users", serve: load.then(listMembers)},
		{pattern: "GET " + base + "/admin", serve: load.then(listAdmins)},
		{pattern: "POST " + base + "/admin", serve: load.then(addAdmin)},
		{pattern: "DELETE " + base + "/admin/{user}", serve: load.then(removeAdmin)},
		{pattern: "GET " + base + "/blocks/users", serve: load.then(listBans)},
		{pattern: "POST " + base + "/blocks/users", serve: load.then(banMembers)},
		{pattern: "POST " + base + "/blocks/users/{user}", serve: load.then(banMembers)},
		{pattern: "DELETE " + base + "/blocks/users/{user}", serve: load.then(unbanMembers)},
		{pattern: "GET " + base + "/mute", serve: load.then(listMutes)},
		{pattern: "POST " + base + "/mute", serve: load.then(muteMembers)},
		{pattern: "DELETE " + base + "/mute/{user}", serve: load.then(unmuteMembers)},
		{pattern: "POST " + base + "/ban", serve: load.then(setMuteAll)},
		{pattern: "DELETE " + base + "/ban", serve: load.then(setMuteAll)},
	}
}

// find returns the chat with an Easemob ID, or nil if there is none.
func (load chatLoader) find(r *request, id string) (chat, error) {
	n, err := strconv.ParseUint(id, 10, entity.NumberBits)
	if err != nil || n == 0 {
		return nil, nil
	}
	c, err := load(r, n)
	if slices.Contains([]string{"conversation_not_found", "room_not_found", "not_group_or_channel", "not_available_for_pages"}, reasonOf(err)) {
		return nil, nil
	}
	return c, err
}

// then returns a handler that loads the chat in the path and passes it to serve.
func (load chatLoader) then(serve func(*request, chat) (any, error)) func(*request) (any, error) {
	return func(r *request) (any, error) {
		c, err := load.find(r, r.path("id"))
		if c == nil {
			return nil, cmp.Or(err, chatNotFound(r))
		}
		return serve(r, c)
	}
}

func chatNotFound(r *request) error {
	return newError(404, "service_resource_not_found", "grpID %s does not exist!", r.path("id"))
}

// describe returns the details of the chats in a comma-separated list, and omits unknown ones.
func (load chatLoader) describe(r *request) (any, error) {
	if r.path("id") == "super_admin" { // This is another endpoint, not a room.
		return nil, errNotImplemented
	}
	ids := strings.Split(r.path("id"), ",")
	if len(ids) > maxChatsDescribed {
		return nil, illegalArgument("at most %d IDs are allowed", maxChatsDescribed)
	}
	var found []*chatInfo
	for _, id := range ids {
		c, err := load.find(r, id)
		if err != nil {
			return nil, err
		}
		if c == nil {
			continue
		}
		users, next, err := collectPages("", min(maxAffiliations, maxCollectedItems/len(ids)), c.members)
		if err != nil {
			return nil, err
		}
		info := c.info()
		info.Affiliations = affiliations(c, users)
		if next == "" {
			info.Count = len(users)
		}
		found = append(found, info)
	}
	if len(found) == 0 {
		return nil, chatNotFound(r)
	}
	return listResponse(found), nil
}

func updateChat(r *request, c chat) (any, error) {
	s, err := decodeChatSettings(r)
	if err != nil {
		return nil, err
	}
	updated := object{}
	for name, sent := range map[string]bool{
		"groupname": s.Name != nil, "description": s.Description != nil, "avatar": s.Avatar != nil, "custom": s.Custom != nil,
		"maxusers": s.MaxUsers != 0, "public": s.Public != nil, "membersonly": s.MembersOnly != nil,
		"allowinvites": s.AllowInvites != nil, "invite_need_confirm": s.InviteNeedConfirm != nil,
	} {
		if sent {
			updated[name] = true
		}
	}
	if len(updated) > 0 {
		err = c.update(s)
	}
	if err == nil && s.NewOwner != "" {
		updated["newowner"] = true
		err = transferChat(c, userID(s.NewOwner))
	}
	return &response{Data: updated}, err
}

// transferChat makes user the owner, and the former owner an ordinary member.
func transferChat(c chat, user string) error {
	if user == c.info().Owner {
		return forbiddenOp("new owner and old owner are the same")
	}
	if err := c.setRole(user, pb.Role_OWNER); err != nil {
		return memberError(err, user)
	}
	return c.setRole(c.info().Owner, pb.Role_MEMBER)
}

func dissolveChat(_ *request, c chat) (any, error) {
	return &response{Data: c.info().withID(object{"success": true})}, c.dissolve()
}

func getAnnouncement(_ *request, c chat) (any, error) {
	return &response{Data: object{"announcement": c.info().announcement}}, nil
}

func setAnnouncement(r *request, c chat) (any, error) {
	var body struct {
		Announcement *text `json:"announcement"`
	}
	if err := r.decode(&body); err != nil {
		return nil, err
	}
	if body.Announcement == nil {
		return nil, illegalArgument("announcement is null")
	}
	err := c.setAnnouncement(strings.ReplaceAll(string(*body.Announcement), "\r\n", "\n"))
	if reasonOf(err) == "announcement_too_long" {
		return nil, forbiddenOp("announce info length exceeds limit!")
	}
	return &response{Data: object{"id": c.info().ID, "result": true}}, err
}

func setMuteAll(r *request, c chat) (any, error) {
	muted := r.x.Ctx.IsPost()
	return &response{Data: object{"mute": muted}}, c.muteAll(muted)
}

// A pageReader returns up to limit items of a native list, and the next page's cursor or "".
type pageReader[T any] func(cursor string, limit uint32) (items []T, next string, err error)

// collectPages reads pages from cursor until it has limit items, and returns the cursor after them.
func collectPages[T any](cursor string, limit int, read pageReader[T]) (items []T, next string, err error) {
	for range maxCollectedPages {
		var page []T
		if page, cursor, err = read(cursor, uint32(limit-len(items))); err != nil {
			return nil, "", err
		}
		items = append(items, page...)
		if cursor == "" || len(items) >= limit {
			break
		}
	}
	return items, cursor, nil
}

// pageByCursor responds with the page that the parameters cursor and limit select.
func pageByCursor[T any](r *request, read pageReader[T]) (any, error) {
	items, next, err := collectPages(r.query("cursor"), r.queryInt("limit", defaultChatPage, maxChatPage), read)
	resp := listResponse(items)
	resp.Cursor = next
	return resp, err
}

// pageByNumber returns the page that the parameters pagenum and pagesize select.
func pageByNumber[T any](r *request, read pageReader[T]) ([]T, error) {
	skip, size := numberedPage(r)
	return readPage(read, "", skip, size)
}

// numberedPage returns the offset and size that the parameters pagenum and pagesize select.
func numberedPage(r *request) (skip, size int) {
	size = r.queryInt("pagesize", maxChatPage, maxChatPage)
	return size * (r.queryInt("pagenum", 1, maxCollectedItems+1) - 1), size
}

// readPage returns size items that start skip items after cursor. It also reads the skipped items.
func readPage[T any](read pageReader[T], cursor string, skip, size int) ([]T, error) {
	items, _, err := collectPages(cursor, min(skip+size, maxCollectedItems), read)
	return items[min(skip, len(items)):], err
}

// runAsTenant is like asTenant, but discards the response.
func runAsTenant(r *request, req proto.Message) error {
	_, err := asTenant[proto.Message](r, req)
	return err
}

func forbiddenOp(format string, args ...any) error {
	return newError(403, "forbidden_op", format, args...)
}

func formatChatID(id uint64) string { return strconv.FormatUint(id, 10) }
