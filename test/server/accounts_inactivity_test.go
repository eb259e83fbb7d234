package server_test

import (
	"sync/atomic"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// skippingClock lets a test advance a running server's time. Connections and caches still use the machine's clock.
type skippingClock struct {
	host.Clock
	skipped atomic.Int64
}

func (c *skippingClock) later() host.Clock {
	return servertest.Later(c.Clock, time.Duration(c.skipped.Load()))
}
func (c *skippingClock) Now() time.Time           { return c.later().Now() }
func (c *skippingClock) Status() host.ClockStatus { return c.later().Status() }
func (c *skippingClock) Elapsed() time.Duration {
	return c.Clock.Elapsed() + time.Duration(c.skipped.Load())
}
func (c *skippingClock) skipDays(days int) { c.skipped.Add(int64(days) * int64(24*time.Hour)) }

func startSkippingServer(t *testing.T, set ...string) (*testServer, *skippingClock) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	cfg := servertest.Config(t, t.TempDir(), set...)
	clock := &skippingClock{Clock: host.SystemClock()}
	cfg.Clock = clock
	s, err := startWithConfig(t, cfg)
	must(t, err)
	return s, clock
}

// currentClient returns a client whose token is valid at the server's time.
func (s *testServer) currentClient(t *testing.T, user string) httpClient {
	token, err := s.UserToken(user)
	must(t, err)
	return httpClient{t, s.HTTPURL(), bearer(token)}
}

func TestInactivity_EveryUseCounts(t *testing.T) {
	s, clock := startSkippingServer(t, "tenants.demo.profile=chatters")
	for _, user := range []string{"http", "files", "ai", "key", "calendar", "owner"} {
		s.currentClient(t, user).call("Accounts.Get", "{}")
	}
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	socket := s.connect(t, "socket", "phone")
	bot := s.createBot(t, cli.BotCreateCmd{Username: "shop_bot", Owner: "owner"})
	s.currentClient(t, "calendar").call("Calendars.Open", "{}")
	var feeds struct{ Calendars []struct{ Path string } }
	s.MustCall(t, "calendar", "Calendars.List", "{}", &feeds)
	uses := map[string]func(){
		"http":     func() { s.currentClient(t, "http").call("Dialogs.List", "{}") },
		"files":    func() { s.currentClient(t, "files").request("GET", "/v1/files/none", nil) },
		"ai":       func() { s.currentClient(t, "ai").request("GET", "/v1/models", nil) },
		"key":      func() { s.Post(t, "Dialogs.List", "{}", bearer(key, "key")...).Want(t, 200, "") },
		"calendar": func() { s.Get(t, feeds.Calendars[0].Path).Want(t, 200, "") },
		"owner":    func() { bot.call("getMe", "{}") },
		"socket": func() {
			_, err := socket.CallJSON(t.Context(), "Dialogs.List", []byte("{}"))
			must(t, err)
		},
	}
	s.currentClient(t, "absent").call("Accounts.Get", "{}") // This account is created last, so its timer fires last.
	s.AwaitSettled()
	clock.skipDays(150)
	for _, use := range uses {
		use()
	}
	s.AwaitSettled()
	clock.skipDays(10) // The first warning is due after 153 days.

	isWarned := func(user string) bool {
		reply, err := s.CallAs(entity.UserCaller(s.Tenants.Named("demo").Number, user, ""), "ServiceMessages.SecurityNotices", &pb.SecurityNoticesRequest{})
		must(t, err)
		return len(reply.(*pb.SecurityNoticesResponse).Notices) > 0
	}
	servertest.Eventually(t, "the absent user is warned", func() bool { return isWarned("absent") })
	s.AwaitSettled()
	for user := range uses {
		if isWarned(user) {
			t.Errorf("the user %q was warned of inactivity 10 days after a use", user)
		}
	}
}

func TestInactivity_WarningIsEmailed(t *testing.T) {
	smtp, inbox := flakySMTP(t)
	s, clock := startSkippingServer(t, "tenants.demo.profile=standard", "tenants.demo.accounts=kith",
		"tenants.demo.sign_in.mail.server="+smtp, "tenants.demo.sign_in.mail.from=kith@example.org")
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	s.Post(t, "Users.Create", `{"user_id":"ann"}`, bearer(key)...).Want(t, 200, "")
	s.Post(t, "Credentials.Add", `{"verified":"ann@example.org"}`, bearer(key, "ann")...).Want(t, 200, "")
	s.Post(t, "Accounts.SetIdleDays", `{"days":91}`, bearer(key, "ann")...).Want(t, 200, "")
	clock.skipDays(62)
	wantContains(t, "the email", servertest.Receive(t, inbox), "To: <ann@example.org>", "Subject: Your account will be deleted soon (")
}
