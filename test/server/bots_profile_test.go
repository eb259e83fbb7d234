package server_test

import (
	"strings"
	"testing"

	"kith.example/internal/cli"
)

func TestBotProfile_ChangesOneFieldAtATime(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b := s.createBot(t, cli.BotCreateCmd{Username: "shop_bot"})
	b.call("setMyName", `{"name":"Shop"}`)
	b.call("setMyDescription", `{"description":"Press Start"}`)
	b.call("setMyShortDescription", `{"short_description":"Sells shirts"}`)
	b.call("setMyName", `{"name":"Магазин","language_code":"ru"}`)
	b.tryCall("setMyName", `{"name":"Shop ✅"}`).Want(t, 400, "")
	b.tryCall("setMyShortDescription", `{"short_description":%q}`, strings.Repeat("a", 121)).Want(t, 400, "120")
	b.tryCall("setChatMenuButton", `{"menu_button":{"type":"web_app"}}`).Want(t, 400, "not supported")

	ann := s.clientFor(t, "ann")
	ann.call("Bots.Get", `{"bot_id":%q}`, b.UserID).Want(t, 200, `{"name":"Shop","description":"Press Start"}`)
	ann.call("People.Get", `{"user_ids":[%q]}`, b.UserID).Want(t, 200, "Sells shirts")
}
