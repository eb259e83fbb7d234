package push

import (
	"net/http"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func iPhone(token string) *pb.PushAddress {
	return &pb.PushAddress{Provider: pb.PushAddress_APNS, Token: token}
}

// wantAllDelivered sends five messages in each tenant, in turn.
func wantAllDelivered(t *testing.T, s *fakeAPNs, fx *fixture) {
	t.Helper()
	var tokens []string
	var chats []uint64
	for i, config := range fx.configs {
		fx.tenant = entity.Tenant(i + 1)
		tokens = append(tokens, s.install(config.APNs.Topic))
		fx.register("bob", iPhone(tokens[i]))
		chats = append(chats, fx.direct("bob"))
	}
	for sent := 1; sent <= 5; sent++ {
		for i, token := range tokens {
			fx.tenant = entity.Tenant(i + 1)
			fx.say(chats[i], "hello")
			fx.until("the notification has arrived", func() bool {
				delivered, refusals := s.outcome(token)
				if refusals != nil {
					t.Fatalf("APNs refused notification %d of %s: %v", sent, tenantNames[i], refusals)
				}
				return delivered == sent
			})
		}
	}
}

func TestAPNs_EveryTenantGetsAllPushes(t *testing.T) {
	t.Parallel()
	for name, second := range map[string]func(s *fakeAPNs, first APNs) APNs{
		"another team": func(s *fakeAPNs, _ APNs) APNs { return s.newKey("GLOBEX") },
		"another key":  func(s *fakeAPNs, _ APNs) APNs { return s.newKey("ACME") },
		"the same key": func(_ *fakeAPNs, first APNs) APNs { return first },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newFakeAPNs(t)
			first := s.newKey("ACME")
			wantAllDelivered(t, s, newTenantsFixture(t, s.trusted, Config{APNs: first}, Config{APNs: second(s, first)}))
		})
	}
}

func TestAPNs_MoreTenantsThanConnections(t *testing.T) {
	t.Parallel()
	s := newFakeAPNs(t)
	fx := newTenantsFixture(t, func(w *Worker) {
		s.trusted(w)
		w.net.dedicated = newDedicatedTransports(2)
	}, Config{APNs: s.newKey("ACME")}, Config{APNs: s.newKey("GLOBEX")}, Config{APNs: s.newKey("INITECH")})
	wantAllDelivered(t, s, fx)
	if open := len(fx.worker.net.dedicated.inUse()); open > 2 {
		t.Errorf("%d connections are open, want at most 2", open)
	}
}

func TestAPNs_NewKeyGetsNewConnection(t *testing.T) {
	t.Parallel()
	s := newFakeAPNs(t)
	fx := newFixture(t, Config{}, s.trusted)
	p := &payload{ComposePushResponse: &pb.ComposePushResponse{Address: iPhone(s.install("ACME.chat")), Notification: &pb.PushNotification{}}}
	for range 2 {
		a, err := newAPNs(fx.worker.net, s.newKey("ACME"))
		must(t, err)
		if result := a.send(t.Context(), p); result.outcome != accepted {
			t.Errorf("APNs answered %s", result.body)
		}
	}
}

func TestAPNs_LogsWrongSettingOnce(t *testing.T) {
	t.Parallel()
	for reason, install := range map[string]func(*fakeAPNs) string{
		"BadDeviceToken":         func(*fakeAPNs) string { return "0abc" }, // A token of the other environment.
		"DeviceTokenNotForTopic": func(s *fakeAPNs) string { return s.install("ACME.shop") },
	} {
		s := newFakeAPNs(t)
		fx := newFixture(t, Config{APNs: s.newKey("ACME")}, s.trusted)
		token := install(s)
		fx.register("bob", iPhone(token))
		id := fx.direct("bob")
		for i := range 3 {
			fx.say(id, "hello")
			fx.counted("apns", refused, float64(i+1))
		}
		if log := fx.logged.String(); strings.Count(log, reason) != 1 || strings.Contains(log, token) {
			t.Errorf("the log is %q, want %s once, and no token", log, reason)
		}
		if !fx.registered("bob") {
			t.Errorf("%s deleted the token", reason)
		}
	}
}

func TestAPNs_GoneVoIPTokenKeepsAlertToken(t *testing.T) {
	t.Parallel()
	fx, s, _ := newAPNsFixture(t)
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_APNS, Token: "0A", VoipToken: "0B"})
	fx.call("ann", &pb.JoinCallRequest{ConversationId: fx.direct("bob")})
	s.next().reply(http.StatusGone, `{"reason":"Unregistered"}`)
	fx.until("the call is pushed again", func() bool {
		if !fx.registered("bob") {
			t.Fatal("the alert token was deleted")
		}
		return len(s.requests) > 0
	})
	if r := s.next().reply(http.StatusOK, ""); r.URL.Path != "/3/device/0a" || !strings.Contains(string(r.body), `"alert"`) {
		t.Errorf("sent %s to %s, want an alert to 0a", r.body, r.URL.Path)
	}
}

func TestAPNs_NewTokenGetsNewConnection(t *testing.T) {
	t.Parallel()
	fx, s, _ := newAPNsFixture(t)
	var sent []*request
	for i, user := range []string{"bob", "cat", "dan"} {
		fx.register(user, iPhone(strings.Repeat("0a", i+1)))
		fx.say(fx.direct(user), "hello")
		sent = append(sent, s.next().reply(http.StatusForbidden, `{"reason":"ExpiredProviderToken"}`, "Retry-After", "3600"))
		fx.counted("apns", unauthorized, float64(i+1))
	}
	bearer := func(i int) string { return sent[i].Header.Get("Authorization") }
	if bearer(1) == bearer(0) || sent[1].RemoteAddr == sent[0].RemoteAddr {
		t.Error("an expired token was not replaced together with its connection")
	}
	if bearer(2) != bearer(1) {
		t.Error("the token was replaced twice in 20 minutes")
	}
}

func TestAPNs_EncryptedMessageStartsExtension(t *testing.T) {
	t.Parallel()
	for decrypt, want := range map[bool]int{false: 0, true: 1} {
		p := &payload{ComposePushResponse: &pb.ComposePushResponse{
			Notification: &pb.PushNotification{Type: "show", Body: "New message", Decrypt: decrypt},
			Address:      &pb.PushAddress{},
		}}
		if got := apnsPayload(p).APS.MutableContent; got != want {
			t.Errorf("with decrypt = %v, mutable-content = %d, want %d", decrypt, got, want)
		}
	}
}
