package operations

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"

	"kith.example/actors/entity"
	"kith.example/gateway/client"
	"kith.example/loadtest/features"
)

const (
	// deviceKeys and envelope are requests with fake keys and ciphertext, which the server does not read.
	deviceKeys = `address: "phone" master_key: "master" device_keys: "keys"`
	envelope   = `envelopes {user_id: "$me" address: "phone" body: "ciphertext $unique"}`
)

// serviceFixtures grow the data of moderation, encryption, bots, Easemob's API and uploads.
var serviceFixtures = []fixture{
	{name: "cases", usual: 100, build: buildCases, ops: []operation{
		page("Cases.List", "queue: SUPPORT", "cases"),
		call("Cases.Get", "case_id: $case", "Help").by("user0"),
		call("Cases.Mine", "", "SUPPORT").by("user0"),
		call("Cases.Open", `kind: SUPPORT text: "Help"`, "case_id").by(newUser).after(createUser),
		page("Audit.List", "", "items"),
	}},
	{name: "announcements", usual: 2, most: 20, build: buildAnnouncements, ops: []operation{
		list("ServiceMessages.List", "", "messages").by(tenant),
	}},
	{name: "staff", usual: 19, most: 190, build: buildStaff, ops: []operation{
		list("Staff.List", "", "members"),
	}},
	{name: "envelopes", usual: 100, most: 1000, build: buildEnvelopes, ops: []operation{
		call("Mailbox.Read", `address: "phone"`, `"envelopes":[{`),
		call("Mailbox.Send", envelope, "{}").by("user0"),
	}},
	{name: "encrypted", usual: 9, most: 90, build: buildEncrypted, ops: []operation{
		list("Encryption.Roster", `$chat address: "phone"`, "user_ids"),
	}},
	{name: "updates", usual: 100, build: buildUpdates, ops: []operation{
		custom("getUpdates", func(s *site, _ string) { s.expectCount("updates", getUpdates(s), min(s.size, pageSize)) }),
		custom("sendMessage", func(s *site, _ string) {
			s.expect(s.fetch(http.MethodPost, "/bot$bot/sendMessage", "", `{"chat_id": $botChat, "text": "hello"}`), "message_id")
		}),
		page("Bots.Disclosed", `$chat bot_id: "$botID"`, "messages"),
	}},
	{name: "easemob", usual: 300, most: 99_000, build: buildEasemob, ops: []operation{
		easemob("group details", http.MethodGet, "chatgroups/$id", "", `"user0"`).linear(),
		easemob("first page of members", http.MethodGet, "chatgroups/$id/users?pagesize=10&pagenum=1", "", `"member"`),
		easemob("last page of members", http.MethodGet, "chatgroups/$id/users?pagesize=10&pagenum=$lastPage", "", `"member"`),
		easemob("admins", http.MethodGet, "chatgroups/$id/admin", "", `"data"`),
		easemob("muted members", http.MethodGet, "chatgroups/$id/mute", "", `"data"`),
		easemob("list users", http.MethodGet, "users?limit=10", "", `"username"`),
		easemob("send to the group", http.MethodPost, "messages/chatgroups", `{"to": ["$id"], "type": "txt", "body": {"msg": "hello"}}`, `"$id":"`),
	}},
	{name: "kilopixels", usual: 1200, most: 48_000, build: func(*site) {}, ops: []operation{
		custom("upload", uploadPhoto).linear().after(makePhoto),
	}},
}

// buildCases opens support requests. Claiming each one adds to the audit log.
func buildCases(s *site) {
	s.call(tenant, "Staff.Grant", `user_id: "$me" roles: [SUPPORT, PRIVACY, AUDITOR]`)
	s.eachUser(func(other string) {
		id := s.call(other, "Cases.Open", `kind: SUPPORT text: "Help"`).get("case_id")
		s.call(me, "Cases.Claim", "case_id: %s", id)
		s.call(me, "Cases.Claim", "case_id: %s release: true", id)
	})
	s.vars["case"] = s.call("user0", "Cases.Open", `kind: SUPPORT text: "Help"`).get("case_id")
}

func buildAnnouncements(s *site) {
	s.eachUser(func(other string) {
		s.call(tenant, "ServiceMessages.Send", `category: SECURITY audience {user_ids: %q} title: "Notice" text: "hello"`, other)
	})
}

func buildStaff(s *site) {
	s.call(tenant, "Staff.Grant", `user_id: "$me" roles: ADMIN`)
	s.each(s.size, func(i int) {
		s.call(tenant, "Users.Create", `user_id: "staff%d"`, i)
		s.call(tenant, "Staff.Grant", `user_id: "staff%d" roles: MODERATOR`, i)
	})
}

func publishKeys(s *site, user string) {
	s.call(user, "Keys.SetIdentity", `master_key: "master" self_signing_key: "self" user_signing_key: "user" secrets: "sealed"`)
	s.call(user, "Keys.Publish", deviceKeys)
}

// buildEnvelopes fills the user's mailbox, with one envelope from each sender.
func buildEnvelopes(s *site) {
	publishKeys(s, me)
	s.call(me, "Privacy.Set", "act: SEND_MESSAGE audience: EVERYBODY")
	s.eachUser(func(sender string) { s.call(sender, "Mailbox.Send", envelope) })
}

func buildEncrypted(s *site) {
	publishKeys(s, me)
	s.setChat(s.call(me, "Groups.Create", `name: "Secret" encrypted: true`))
	s.addMembers(s.size)
}

// buildUpdates sends messages to a bot that has not confirmed any.
func buildUpdates(s *site) {
	s.vars["bot"] = s.call(me, "BotTokens.CreateBot", `username: "load_bot" settings {name: "Load"}`).get("token")
	s.vars["botID"] = entity.BotPrefix + "load_bot"
	s.setChat(s.call(me, "Directs.Open", `user_id: "$botID"`))
	s.each(s.size, func(int) { s.post(me, "$chat", "Messages.Send", hello) })
	s.await("the bot's updates", func() bool { return getUpdates(s) >= min(s.size, pageSize) })
}

// getUpdates returns the number of updates in the bot's first page, and sets $botChat to the Bot API's ID of their chat.
func getUpdates(s *site) int {
	var reply struct {
		Result []struct {
			Message struct{ Chat struct{ ID json.Number } }
		}
	}
	s.fail(json.Unmarshal([]byte(s.fetch(http.MethodPost, "/bot$bot/getUpdates", "", fmt.Sprintf(`{"limit": %d}`, pageSize))), &reply))
	for _, update := range reply.Result {
		s.vars["botChat"] = update.Message.Chat.ID.String()
	}
	return len(reply.Result)
}

// buildEasemob creates a group in a stored tenant, because only those have Easemob's API.
func buildEasemob(s *site) {
	key, err := s.server.CreateTenant(s.ctx, "app")
	s.fail(err)
	s.vars["key"] = key
	s.vars["lastPage"] = strconv.Itoa(max(1, s.size/10))
	app := &site{ctx: s.ctx, server: s.server, key: key, vars: s.vars}
	app.call(tenant, "Users.Create", `user_id: "$me"`)
	app.createGroup(s.size)
	s.fail(app.takeError())
}

// easemob is like call, for an endpoint of Easemob's API.
func easemob(name, verb, path, body, want string) operation {
	return custom(name, func(s *site, _ string) { s.expect(s.fetch(verb, "/app/app/"+path, s.vars["key"], body), want) })
}

// makePhoto sets $photo to a JPEG file that the server has not seen.
func makePhoto(s *site) {
	photo, err := features.Photo(int(math.Sqrt(float64(s.size)*1000*4/3)), uint64(s.serial.Add(1)))
	s.fail(err)
	s.vars["photo"] = string(photo)
}

func uploadPhoto(s *site, caller string) {
	photo := s.vars["photo"]
	ref, err := client.Upload(s.ctx, s.server.HTTP, s.token(caller), "photo.jpg", int64(len(photo)), strings.NewReader(photo))
	s.fail(err)
	s.expect(s.fetch(http.MethodGet, "/v1/files/"+ref+"?size=small", s.token(caller), ""), "\xff\xd8")
}
