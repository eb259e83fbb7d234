package server_test

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// A moderatedChat is an open group or channel that ann owns, with bob and a bot as members. Eve is a stranger.
type moderatedChat struct {
	testBot
	id json.Number
}

func startModeratedChat(t *testing.T, service string) moderatedChat {
	s := startServer(t, t.TempDir())
	c := moderatedChat{testBot: s.createBot(t, cli.BotCreateCmd{Username: "guard_bot"})}
	for user, name := range map[string]string{"ann": "Ann", "bob": "Bob", "eve": "Eve"} {
		s.clientFor(t, user).call("Profiles.Change", `{"first_name":%q}`, name)
	}
	c.id = json.Number(s.clientFor(t, "ann").call(service+".Create", `{"request_id":"1","name":"Club"}`).Field("conversation_id"))
	c.as("ann", "Groups.Change", `,"join_rule":"OPEN"`)
	c.as("bob", "Groups.Join", "")
	c.as("ann", "Groups.Invite", `,"user_ids":[%q]`, c.UserID)
	return c
}

// as calls a native method on the chat. Here and below, more contains further fields, each after a comma.
func (c moderatedChat) as(user, method, more string, args ...any) servertest.Response {
	c.t.Helper()
	return c.s.clientFor(c.t, user).call(method, `{"conversation_id":%s%s}`, c.id, fmt.Sprintf(more, args...))
}

// onChat calls a method of the Bot API on the chat.
func (c moderatedChat) onChat(method, more string, args ...any) servertest.Response {
	return c.tryCall(method, `{"chat_id":-%s%s}`, c.id, fmt.Sprintf(more, args...))
}

// onUser is like onChat, and also passes a user_id.
func (c moderatedChat) onUser(method, user, more string, args ...any) servertest.Response {
	return c.onChat(method, `,"user_id":%d%s`, entity.UserNumber(c.s.Tenants.Named("").Number, user), fmt.Sprintf(more, args...))
}

func (c moderatedChat) setRole(user, role string) {
	c.as("ann", "Groups.SetRole", `,"user_id":%q,"role":%q`, user, role)
}

func (c moderatedChat) wantStatus(user, status string, parts ...string) servertest.Response {
	c.t.Helper()
	member := c.onUser("getChatMember", user, "").Want(c.t, 200, `"status":"`+status+`"`)
	wantContains(c.t, user, member.Text, parts...)
	return member
}

// pendingUpdates returns all updates that the chat has caused so far, without confirming them.
func (c moderatedChat) pendingUpdates() (updates servertest.Response) {
	last := fmt.Sprintf(`"message_id":%d,`, c.s.SendText(c.t, "ann", c.id, "/last"))
	servertest.Eventually(c.t, "the last update", func() bool {
		updates = c.call("getUpdates", "{}")
		return strings.Contains(updates.Text, last)
	})
	return updates
}

func TestBotGroups_BanAndUnban(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	c.s.SendText(t, "bob", c.id, "hello")
	c.onUser("banChatMember", "bob", "").Want(t, 400, "not enough rights to restrict/unrestrict chat member")
	c.setRole(c.UserID, "ADMIN")
	c.onUser("banChatMember", "ann", "").Want(t, 400, "can't remove chat owner")

	until := time.Now().Add(time.Hour).Unix()
	c.onUser("banChatMember", "bob", `,"until_date":%d,"revoke_messages":true`, until).Want(t, 200, "")
	c.wantStatus("bob", "kicked", fmt.Sprint(`"until_date":`, until))
	c.onUser("kickChatMember", "bob", `,"until_date":%d`, time.Now().Unix()+10).Want(t, 200, "")
	c.wantStatus("bob", "kicked", `"until_date":0`)
	c.onChat("getChatMemberCount", "").Want(t, 200, `"result":2`)

	c.onUser("unbanChatMember", "bob", `,"only_if_banned":true`).Want(t, 200, "")
	c.wantStatus("bob", "left", "Bob")
	c.as("bob", "Groups.Join", "")
	c.onUser("restrictChatMember", "bob", `,"permissions":{}`).Want(t, 200, "")
	c.onUser("unbanChatMember", "bob", `,"only_if_banned":true`).Want(t, 200, "")
	c.wantStatus("bob", "restricted", `"is_member":true`)
	c.onUser("unbanChatMember", "bob", "").Want(t, 200, "")
	c.wantStatus("bob", "left")
	c.as("ann", "Messages.History", "").Want(t, 200, "hello")
}

func TestBotGroups_RestrictFollowsImpliedPermissions(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	c.setRole(c.UserID, "ADMIN")
	const media, rest = `"SEND_IMAGES","SEND_VIDEOS","SEND_VOICE","SEND_FILES",`, `"INVITE","PIN","CHANGE_INFO"`
	for params, denied := range map[string]string{
		`"permissions":{}`:                         `"SEND",` + media + `"SEND_POLLS","SEND_LINKS","REACT",`,
		`"permissions":{"can_send_messages":true}`: media + `"SEND_POLLS","SEND_LINKS",`,
		`"permissions":{"can_send_polls":true}`:    media + `"SEND_LINKS","REACT",`,
		`"permissions":{"can_add_web_page_previews":true,"can_react_to_messages":true}`:            `"SEND_POLLS",`,
		`"permissions":{"can_add_web_page_previews":true},"use_independent_chat_permissions":true`: `"SEND",` + media + `"SEND_POLLS","REACT",`,
		`"can_send_messages":true,"can_send_media_messages":true`:                                  `"SEND_POLLS","SEND_LINKS",`,
	} {
		c.onUser("restrictChatMember", "bob", ",%s", params).Want(t, 200, "")
		wantContains(t, params, c.as("bob", "Groups.Get", "").Text, `"denies":[`+denied+rest+`]`)
	}

	until := time.Now().Add(time.Hour).Unix()
	c.onUser("restrictChatMember", "bob", `,"until_date":%d,"permissions":{"can_send_messages":true,"can_send_photos":true}`, until)
	c.wantStatus("bob", "restricted", `"can_send_photos":true`, `"can_send_videos":false`, fmt.Sprint(`"until_date":`, until))
	c.onUser("restrictChatMember", "bob", `,"permissions":{"can_send_messages":true,"can_send_polls":true,"can_add_web_page_previews":true,
		"can_change_info":true,"can_invite_users":true,"can_pin_messages":true}`)
	c.wantStatus("bob", "member")
}

func TestBotGroups_OnlyModeratorsSeeSanctions(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	c.as("ann", "Groups.Restrict", `,"user_id":"bob","denies":["SEND"]`)
	c.wantStatus("bob", "member", "Bob")
	c.as("ann", "Groups.Remove", `,"user_id":"bob"`)
	c.wantStatus("bob", "left")
	c.setRole(c.UserID, "ADMIN")
	c.wantStatus("bob", "kicked")
	c.wantStatus("eve", "left").WantNot(t, "Eve")
}

func TestBotGroups_OnlyAdminsSeeSubscribers(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Channels")
	for _, user := range []string{"bob", "eve"} {
		c.onUser("getChatMember", user, "").Want(t, 400, "member list is inaccessible")
	}
	c.setRole(c.UserID, "ADMIN")
	c.wantStatus("bob", "member")
	c.wantStatus("eve", "left")
	c.wantStatus(c.UserID, "administrator", `"can_post_messages":true`)
}

func TestBotGroups_AdministratorsIncludeModerators(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	other := c.s.createBot(t, cli.BotCreateCmd{Username: "other_bot"})
	c.as("ann", "Groups.Invite", `,"user_ids":[%q]`, other.UserID)
	c.setRole(other.UserID, "ADMIN")
	c.onChat("getChatAdministrators", "").Want(t, 200, `"creator"`).WantNot(t, "other_bot", "guard_bot", "Bob")
	c.onChat("getChatAdministrators", `,"return_bots":true`).Want(t, 200, "other_bot")

	role := c.as("ann", "Groups.CreateRole", `,"name":"Cleaner","allows":["DELETE_MESSAGES"]`).Field("role_id")
	c.as("ann", "Groups.AssignRoles", `,"user_id":"bob","give":[%s]`, role)
	c.onChat("getChatAdministrators", "").Want(t, 200, `"can_delete_messages":true,"can_restrict_members":false`)
}

func TestBotGroups_PinsObeyPrivacyMode(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	first := c.s.SendText(t, "bob", c.id, "/first")
	second := c.s.SendText(t, "bob", c.id, "/second")
	hidden := c.s.SendText(t, "bob", c.id, "secret")
	c.as("ann", "Pins.Pin", `,"seq":%d`, hidden)
	c.onChat("getChat", "").Want(t, 200, `"can_pin_messages":false`).WantNot(t, "pinned_message")
	c.onChat("pinChatMessage", `,"message_id":%d`, first).Want(t, 400, "not enough rights to manage pinned messages")

	c.as("ann", "Groups.Change", `,"permissions":{"pin":"MEMBER"}`)
	c.onChat("pinChatMessage", `,"message_id":%d`, hidden).Want(t, 400, "message to pin not found")
	c.onChat("pinChatMessage", `,"message_id":%d`, second).Want(t, 200, "")
	c.onChat("pinChatMessage", `,"message_id":%d`, first).Want(t, 200, "")
	for _, text := range []string{"/second", "/first"} {
		c.onChat("getChat", "").Want(t, 200, text)
		c.onChat("unpinChatMessage", "").Want(t, 200, "")
	}
	c.onChat("unpinChatMessage", "").Want(t, 400, "message to unpin not found")
	c.as("ann", "Pins.List", "").Want(t, 200, "secret")
}

func TestBotGroups_JoinRequestsReachOnlyApprovers(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	c.as("ann", "Groups.Change", `,"join_rule":"BY_REQUEST"`)
	c.as("eve", "Groups.AskToJoin", "")
	c.onUser("approveChatJoinRequest", "eve", "").Want(t, 400, "not enough rights to manage chat join requests")
	c.setRole(c.UserID, "ADMIN")
	c.pendingUpdates().Want(t, 200, `"new_chat_member":{"status":"administrator"`).WantNot(t, "chat_join_request")

	c.as("eve", "Groups.WithdrawRequest", "")
	token := c.as("ann", "Groups.CreateLink", `,"name":"Poster","needs_approval":true`).Field("token")
	c.as("eve", "Groups.AskToJoin", `,"link":%q,"text":"secret"`, token)
	wantContains(t, "updates", c.pendingUpdates().WantNot(t, token, "secret").Text, "chat_join_request", "Eve", "Poster", `/join/..."`)

	c.setRole(c.UserID, "MEMBER")
	c.pendingUpdates().WantNot(t, "Eve")
	c.setRole(c.UserID, "ADMIN")
	c.onUser("declineChatJoinRequest", "eve", "").Want(t, 200, "")
	c.pendingUpdates().WantNot(t, "Eve")
	c.onUser("approveChatJoinRequest", "eve", "").Want(t, 400, "HIDE_REQUESTER_MISSING")
}

func TestBotGroups_InviteLinksRequireModerator(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	c.as("ann", "Groups.Change", `,"join_rule":"INVITED"`)
	c.onChat("createChatInviteLink", "").Want(t, 400, "not enough rights")
	c.setRole(c.UserID, "ADMIN")
	limits := fmt.Sprintf(`"expire_date":%d,"member_limit":2`, time.Now().Add(time.Hour).Unix())
	link := c.onChat("createChatInviteLink", ",%s", limits).Want(t, 200, limits).Field("invite_link")
	c.as("eve", "Groups.Join", `,"link":%q`, path.Base(link))
	c.onChat("revokeChatInviteLink", `,"invite_link":%q`, link).Want(t, 200, `"is_revoked":true`)
	c.as("ann", "Groups.Links", "").WantNot(t, "token")
}

func TestBotGroups_ChatsRequireMembership(t *testing.T) {
	t.Parallel()
	c := startModeratedChat(t, "Groups")
	bob := c.wantStatus("bob", "member").Field("id")
	c.tryCall("getChat", `{"chat_id":%s}`, bob).Want(t, 400, "chat not found")
	c.startChat("bob")
	c.call("getChat", `{"chat_id":%s}`, bob).Want(t, 200, `"type":"private","first_name":"Bob"`)
	c.call("getChatMember", `{"chat_id":%s,"user_id":%[1]s}`, bob).Want(t, 200, `"member"`)

	c.onChat("leaveChat", "").Want(t, 200, "")
	for _, method := range []string{"getChat", "getChatMember", "getChatAdministrators", "getChatMemberCount", "leaveChat"} {
		c.onUser(method, "bob", "").Want(t, 403, "bot is not a member")
	}
}
