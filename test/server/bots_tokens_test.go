package server_test

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

func (b testBot) wantUnauthorized() {
	b.t.Helper()
	b.tryCall("getMe", "").Want(b.t, 401, `{"ok":false,"error_code":401,"description":"Unauthorized"}`)
}

func TestBotTokens_OwnerManagesBot(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann, eve := s.clientFor(t, "ann"), s.clientFor(t, "eve")
	created := ann.call("BotTokens.CreateBot", `{"username":"shop_bot","settings":{"name":"Shop","inline":true}}`)
	b := testBot{Token: created.Field("token"), UserID: created.Field("bot_id"), t: t, s: s}
	wantContains(t, "getMe", b.call("getMe", "").Text, `"is_bot":true,"first_name":"Shop"`, `"supports_inline_queries":true`)
	s.Post(t, "Bots.List", `{}`, bearer(b.Token)...).Want(t, 401, "")

	eve.tryCall("BotTokens.Rotate", `{"bot_id":%q}`, b.UserID).Want(t, 404, "bot_not_found")
	token := ann.call("BotTokens.Rotate", `{"bot_id":%q}`, b.UserID).Field("token")
	b.wantUnauthorized()
	b.Token = token
	b.call("getMe", "")

	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: []string{"write", "moderate"}}, "")
	for _, suspended := range []string{b.UserID, "ann"} {
		s.Post(t, "Users.Suspend", fmt.Sprintf(`{"user_id":%q,"reason":"spam"}`, suspended), bearer(key)...).Want(t, 200, "")
		b.wantUnauthorized()
		s.Post(t, "Users.Reinstate", fmt.Sprintf(`{"user_id":%q}`, suspended), bearer(key)...).Want(t, 200, "")
		b.call("getMe", "")
	}

	limit := &pb.ImposeSanctionRequest{Sanction: &pb.Sanction{Kind: pb.Sanction_LIMITED, CaseId: 1, Automated: true}}
	_, err := s.CallAs(entity.UserCaller(s.Tenants.Named("demo").Number, "eve", ""), "Sanctions.Impose", limit)
	must(t, err)
	s.Post(t, "BotTokens.CreateBot", `{"username":"spam_bot"}`, bearer(s.DeviceToken(t, "eve", "laptop", 0))...).Want(t, 403, "account_limited")
	s.Post(t, "BotTokens.Rotate", fmt.Sprintf(`{"bot_id":%q}`, b.UserID), bearer(key, "ann")...).Want(t, 403, "insufficient_scope")
}

func TestBotTokens_OperatorCommandsApplyOnEveryNode(t *testing.T) {
	t.Parallel()
	leader, second, third := startCluster(t)
	leader.clientFor(t, "ann").call("Profiles.ClaimName", `{"username":"annie"}`)
	leader.AwaitSettled()
	b := second.createBot(t, cli.BotCreateCmd{Username: "Echo_bot", Owner: "@annie", ReadsMessages: true}).via(third)
	b.call("getMe", "").Want(t, 200, fmt.Sprintf(`"id":%d,`, b.ID))
	_, chat := b.startChat("ann")
	b.call("sendMessage", `{"chat_id":%d,"text":"hi"}`, chat).Want(t, 200, `"text":"hi"`)

	flags := cli.BotFlags{AdminFlags: second.adminFlags()}
	run := func(cmd interface{ Execute(io.Writer) error }) string {
		var out strings.Builder
		leader.AwaitSettled()
		must(t, cmd.Execute(&out))
		return strings.TrimSpace(out.String())
	}
	wantContains(t, "kith bot list", run(&cli.BotListCmd{BotFlags: flags}), "Echo_bot", " ann ", "reads-messages")
	token := run(&cli.BotTokenCmd{BotFlags: flags, Username: "echo_bot"})
	if !regexp.MustCompile(`^\d+:[\w-]{35}$`).MatchString(token) {
		t.Errorf("kith bot token = %q, want a token in Telegram's format", token)
	}
	b.wantUnauthorized()
	b.Token = token
	b.call("getMe", "")

	servertest.WantError(t, "deleting a user", (&cli.BotDeleteCmd{BotFlags: flags, Username: "annie"}).Execute(io.Discard), "bot")
	run(&cli.BotDeleteCmd{BotFlags: flags, Username: "@echo_bot"})
	b.wantUnauthorized()
	wantContains(t, "kith bot list", run(&cli.BotListCmd{BotFlags: flags}), "no bots")
}

func TestBotTokens_GuessesAreLimitedAndNeverLogged(t *testing.T) {
	t.Parallel()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	defer log.Close()
	started, err := servertest.StartWithLog(t, servertest.Config(t, t.TempDir()),
		slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})))
	must(t, err)
	s := &testServer{started}
	b := s.createBot(t, cli.BotCreateCmd{Username: "echo_bot"})
	prefix := b.Token[:len(b.Token)-10]
	guess := func(i int) testBot { return testBot{Token: fmt.Sprintf("%s%010d", prefix, i), t: t, s: s} }
	for range 40 { // Retrying one token counts once.
		guess(0).wantUnauthorized()
	}
	b.call("getMe", "")
	floodUntilLimited(t, 30, func(i int) servertest.Response { return guess(i).tryCall("getMe", "") })
	b.tryCall(b.Token, "").Want(t, 404, "method not found")

	_, secret, _ := strings.Cut(prefix, ":")
	wantContains(t, "the log", string(servertest.ReadFile(t, log.Name())), "bot_api", "!"+secret)
	metrics, err := s.Metrics.Gather()
	must(t, err)
	wantContains(t, "the metrics", fmt.Sprint(metrics), "kith_bot_api_calls_total", "!"+secret)
}
