package server_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// A testBot calls the Bot API of one node.
type testBot struct {
	Token    string `json:"token"`
	ID       int64  `json:"id"`      // in the Bot API
	UserID   string `json:"user_id"` // in native methods
	Username string `json:"username"`

	t *testing.T
	s *testServer
}

// createBot runs kith bot create.
func (s *testServer) createBot(t *testing.T, cmd cli.BotCreateCmd) testBot {
	t.Helper()
	var out strings.Builder
	cmd.AdminFlags = s.adminFlags()
	cmd.JSON = true
	must(t, cmd.Execute(&out))
	b := testBot{t: t, s: s}
	must(t, json.Unmarshal([]byte(out.String()), &b))
	return b
}

// via returns the same bot as a client of another node.
func (b testBot) via(s *testServer) testBot {
	b.s = s
	return b
}

// call calls a method with a JSON body, and requires it to succeed.
func (b testBot) call(method, format string, args ...any) servertest.Response {
	b.t.Helper()
	return b.tryCall(method, format, args...).Want(b.t, 200, `"ok":true`)
}

// tryCall is like call, but accepts any status.
func (b testBot) tryCall(method, format string, args ...any) servertest.Response {
	b.t.Helper()
	return b.post(method, "application/json", fmt.Appendf(nil, format, args...))
}

func (b testBot) post(method, contentType string, body []byte) servertest.Response {
	b.t.Helper()
	return b.s.anonymousClient(b.t).request("POST", "/bot"+b.Token+"/"+method, body, "Content-Type", contentType)
}

// startChat has a user send /start to the bot. It returns the native conversation ID, and the ID of the
// chat and the user in the Bot API.
func (b testBot) startChat(user string) (conversation json.Number, chatID int64) {
	b.t.Helper()
	conversation = json.Number(b.s.clientFor(b.t, user).call("Directs.Open", `{"user_id":%q}`, b.UserID).Field("conversation_id"))
	b.s.SendText(b.t, user, conversation, "/start")
	return conversation, int64(entity.UserNumber(b.s.Tenants.Named("").Number, user))
}
