package push

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v5"
	signer "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"kith.example/actors/pb"
	"kith.example/internal/legal"
)

func inPEM(t testing.TB, key any) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

func inFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func shownJSON(id, seq uint64, body string, badge int) string {
	return fmt.Sprintf(`{"type":"show","tag":"c:%d","conversation_id":%[1]d,"seq":%d,"title":"ann","body":%q,"badge":%d}`, id, seq, body, badge)
}

// The expected formats come from firebase.google.com/docs/reference/fcm/rest/v1/projects.messages and
// developers.google.com/identity/protocols/oauth2/service-account.
func TestFCM_RequestFormat(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, true)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	account, err := json.Marshal(serviceAccount{"acme-1", "key-1", inPEM(t, key), "push@acme-1.example", s.URL + "/token"})
	must(t, err)
	fx := newFixture(t, Config{FCM: FCM{KeyFile: inFile(t, string(account))}}, func(w *Worker) {
		s.trusted(w)
		w.tenant(1).providers[pb.PushAddress_FCM].(*fcm).url = s.URL
	})
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_FCM, Token: "bob:APA91"})
	id := fx.direct("bob")
	seq := fx.say(id, "Lunch?")

	tokenRequest := s.next()
	if got := fx.poolUse("push_attempts"); got != 1 {
		t.Errorf("the request for a token holds %d connections, want 1", got)
	}
	form, err := url.ParseQuery(string(tokenRequest.reply(http.StatusOK, `{"access_token":"ya29.x","expires_in":3599,"token_type":"Bearer"}`).body))
	must(t, err)
	assertion, err := jwt.Parse(form.Get("assertion"), func(*jwt.Token) (any, error) { return &key.PublicKey, nil },
		jwt.WithValidMethods([]string{"RS256"}), jwt.WithIssuer("push@acme-1.example"), jwt.WithAudience(s.URL+"/token"), jwt.WithExpirationRequired())
	must(t, err)
	if scope := assertion.Claims.(jwt.MapClaims)["scope"]; scope != "https://www.googleapis.com/auth/firebase.messaging" ||
		form.Get("grant_type") != "urn:ietf:params:oauth:grant-type:jwt-bearer" || assertion.Header["kid"] != "key-1" {
		t.Errorf("the request for a token is %v with %v", form, assertion.Claims)
	}
	r := s.next().reply(http.StatusOK, `{"name":"projects/acme-1/messages/1"}`)
	r.wantHeader(t, "Authorization", "Bearer ya29.x")
	if r.URL.Path != "/v1/projects/acme-1/messages:send" {
		t.Errorf("the path is %s", r.URL.Path)
	}
	wantJSON(t, r.body, fmt.Sprintf(`{"message":{"token":"bob:APA91","data":{"kith":%q},"android":{"priority":"HIGH","ttl":"2419200s"}}}`,
		shownJSON(id, seq, "Lunch?", 1)))

	fx.call("ann", &pb.JoinCallRequest{ConversationId: id})
	if body := s.next().reply(http.StatusOK, "{}").body; !regexp.MustCompile(`"android":{"priority":"HIGH","ttl":"\d\d?s"}`).Match(body) {
		t.Errorf("a call sent %s, want high priority, a short TTL and no collapse key", body)
	}

	fx.say(id, "the access token is used again")
	s.next().reply(http.StatusNotFound, `{"error":{"code":404,"status":"NOT_FOUND","details":[
		{"@type":"type.googleapis.com/google.firebase.fcm.v1.FcmError","errorCode":"UNREGISTERED"}]}}`).wantHeader(t, "Authorization", "Bearer ya29.x")
	fx.counted("fcm", gone, 1)
	if fx.registered("bob") {
		t.Error("a token that is unregistered was kept")
	}

	fx.register("cat", &pb.PushAddress{Provider: pb.PushAddress_FCM, Token: "cat:APA91", SystemDisplay: true})
	id = fx.direct("cat")
	wantDisplayed := func(body, tag, channel string) {
		t.Helper()
		want := fmt.Sprintf(`"body":%q,"tag":"%s:%d","channel_id":%q}`, body, tag, id, channel)
		if got := string(s.next().reply(http.StatusOK, "{}").body); !strings.Contains(got, want) {
			t.Errorf("sent %s, want a notification with %s", got, want)
		}
	}
	seq = fx.say(id, "Lunch?")
	wantDisplayed("Lunch?", "c", "messages")
	fx.call("ann", &pb.RevokeRequest{ConversationId: id, Seq: seq})
	wantDisplayed("This message was deleted.", "c", "silent")
	fx.call("ann", &pb.JoinCallRequest{ConversationId: id})
	wantDisplayed("Incoming voice call", "call", "calls")

	fx.say(id, "the project is wrong")
	s.next().reply(http.StatusNotFound, `{"error":{"code":404,"status":"NOT_FOUND","message":"cat:APA91"}}`, "Retry-After", "3600")
	fx.counted("fcm", unauthorized, 1)
	if !fx.registered("cat") {
		t.Error("a wrong project has ended a token")
	}
	if log := fx.logged.String(); !strings.Contains(log, "push provider failing") || strings.Contains(log, "APA91") {
		t.Errorf("the log is %q, want a warning without a token", log)
	}
}

// The expected format comes from
// developer.apple.com/documentation/usernotifications/sending-notification-requests-to-apns.
func TestAPNs_RequestFormat(t *testing.T) {
	t.Parallel()
	fx, s, key := newAPNsFixture(t)
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_APNS, Token: "00FC13AD"})
	id := fx.direct("bob")
	seq := fx.say(id, "Lunch?")

	r := s.next().reply(http.StatusOK, "")
	if r.ProtoMajor != 2 || r.URL.Path != "/3/device/00fc13ad" || r.Header.Get("apns-collapse-id") == "" || r.Header.Get("apns-expiration") == "" {
		t.Errorf("the request is %s %s with %v", r.Proto, r.URL.Path, r.Header)
	}
	r.wantHeader(t, "apns-topic", "example.acme")
	r.wantHeader(t, "apns-push-type", "alert")
	r.wantHeader(t, "apns-priority", "10")
	token, err := jwt.Parse(strings.TrimPrefix(r.Header.Get("authorization"), "bearer "), func(*jwt.Token) (any, error) { return &key.PublicKey, nil },
		jwt.WithValidMethods([]string{"ES256"}), jwt.WithIssuer("DEF123GHIJ"))
	must(t, err)
	if token.Header["kid"] != "ABC123DEFG" || token.Claims.(jwt.MapClaims)["iat"] == nil {
		t.Errorf("the token has %v and %v", token.Header, token.Claims)
	}
	wantJSON(t, r.body, fmt.Sprintf(`{"aps":{"alert":{"title":"ann","body":"Lunch?"},"badge":1,"sound":"default","thread-id":"c:%d"},"kith":%s}`,
		id, shownJSON(id, seq, "Lunch?", 1)))

	fx.call("ann", &pb.RevokeRequest{ConversationId: id, Seq: seq})
	back := s.next().reply(http.StatusGone, `{"reason":"Unregistered","timestamp":1767225600000}`)
	back.wantHeader(t, "apns-collapse-id", r.Header.Get("apns-collapse-id"))
	back.wantHeader(t, "authorization", r.Header.Get("authorization"))
	wantJSON(t, back.body, fmt.Sprintf(`{
		"aps":{"alert":{"body":%[3]q},"badge":0,"thread-id":"c:%[1]d","content-available":1,"interruption-level":"passive"},
		"kith":{"type":"retract","tag":"c:%[1]d","conversation_id":%[1]d,"seq":%[2]d,"body":%[3]q}}`, id, seq, "This message was deleted."))
	fx.counted("apns", gone, 1)
	if fx.registered("bob") {
		t.Error("a token that is unregistered was kept")
	}
}

func newAPNsFixture(t *testing.T) (*fixture, *fakeProvider, *ecdsa.PrivateKey) {
	t.Helper()
	s := newFakeProvider(t, true)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	fx := newFixture(t, Config{
		APNs: APNs{KeyFile: inFile(t, inPEM(t, key)), KeyID: "ABC123DEFG", TeamID: "DEF123GHIJ", Topic: "example.acme"},
	}, func(w *Worker) {
		s.trusted(w)
		w.tenant(1).providers[pb.PushAddress_APNS].(*apns).url = s.URL
	})
	return fx, s, key
}

func TestAPNs_OnlyRingingUsesVoIPToken(t *testing.T) {
	t.Parallel()
	fx, s, _ := newAPNsFixture(t)
	want := func(token, topic, pushType, priority string, alerts bool) {
		t.Helper()
		r := s.next().reply(http.StatusOK, "")
		r.wantHeader(t, "apns-topic", topic)
		r.wantHeader(t, "apns-push-type", pushType)
		r.wantHeader(t, "apns-priority", priority)
		if r.URL.Path != "/3/device/"+token || strings.Contains(string(r.body), `"alert"`) != alerts {
			t.Errorf("sent %s to %s, want token %s and alert = %t", r.body, r.URL.Path, token, alerts)
		}
	}
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_APNS, Token: "0A", VoipToken: "0B"})
	id := fx.direct("bob")
	fx.call("ann", &pb.JoinCallRequest{ConversationId: id})
	want("0b", "example.acme.voip", "voip", "10", false)
	fx.call("bob", &pb.JoinCallRequest{ConversationId: id})
	want("0a", "example.acme", "alert", "5", false)
	fx.say(id, "Lunch?")
	want("0a", "example.acme", "alert", "10", true)

	fx.register("cat", &pb.PushAddress{Provider: pb.PushAddress_APNS, Token: "0C"})
	fx.call("ann", &pb.JoinCallRequest{ConversationId: fx.direct("cat")})
	want("0c", "example.acme", "alert", "10", true)
}

func TestWebhook_RingsWithoutDelay(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	secret := "whsec_" + strings.Repeat("c2VjcmV0", 6)
	fx := newFixture(t, Config{Wait: maxWait, Webhook: Webhook{URL: s.URL, Secret: secret, InsecureHTTP: true, InsecurePrivateAddresses: true}}, nil)
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_WEBHOOK, Token: "huawei:1"})
	fx.call("bob", &pb.SetPushSettingsRequest{Settings: &pb.PushSettings{Language: "zh"}})
	id := fx.direct("bob")
	fx.say(id, "This message is delayed.")
	call := fx.call("ann", &pb.JoinCallRequest{ConversationId: id, Video: true}).(*pb.JoinCallResponse).Call

	var got struct {
		Type string
		Data struct{ Notification json.RawMessage }
	}
	must(t, json.Unmarshal(s.next().reply(http.StatusOK, "").body, &got))
	if got.Type != "push.ring" {
		t.Errorf("type = %q, want push.ring", got.Type)
	}
	wantJSON(t, got.Data.Notification, fmt.Sprintf(`{"type":"ring","tag":"call:%d","conversation_id":%[1]d,"title":"ann","body":"视频来电",
		"badge":1,"call_id":%d,"video":true,"expires_at":%d,"language":"zh"}`, id, call.CallId, call.StartedAt+45_000))
}

func TestWebhook_SignedWithTotalBadge(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	secret := "whsec_" + strings.Repeat("c2VjcmV0", 6)
	fx := newFixture(t, Config{Webhook: Webhook{URL: s.URL, Secret: secret, InsecureHTTP: true, InsecurePrivateAddresses: true}}, nil)
	id := fx.direct("bob")
	muted := fx.group("bob")
	other := fx.group("bob")
	fx.call("bob", &pb.SetMutedRequest{ConversationId: muted, Until: 1 << 50})
	fx.say(muted, "not counted")
	fx.say(other, "counted")
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_WEBHOOK, Token: "huawei:1"})
	seq := fx.say(id, "Lunch?")

	r := s.next().reply(http.StatusGone, "")
	verifier, err := signer.NewWebhook(secret)
	must(t, err)
	must(t, verifier.Verify(r.body, r.Header))
	var got struct {
		Type string
		Data json.RawMessage
	}
	must(t, json.Unmarshal(r.body, &got))
	if got.Type != "push.show" {
		t.Errorf("type = %q, want push.show", got.Type)
	}
	wantJSON(t, got.Data, `{"tenant":"acme","user_id":"bob","device_id":"phone","token":"huawei:1","notification":`+shownJSON(id, seq, "Lunch?", 2)+`}`)
	fx.counted("webhook", gone, 1)
	if fx.registered("bob") {
		t.Error("a token that is gone was kept")
	}
}

func TestConfig_Invalid(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]Config{
		"wait is":                           {Wait: maxWait + 1},
		"contact must":                      {Contact: "help@acme.example"},
		"apns needs":                        {APNs: APNs{Topic: "example.acme"}},
		"webhook.url uses unencrypted http": {Webhook: Webhook{URL: "http://acme.example"}},
		"fcm.key_file: not a":               {FCM: FCM{KeyFile: inFile(t, "{}")}},
		"apns.key_file: not a":              {APNs: APNs{KeyFile: inFile(t, "key"), KeyID: "k", TeamID: "t", Topic: "a"}},
	} {
		if err := cmp.Or(c.Validate(), c.CheckFiles()); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}

func TestTranslations_AreComplete(t *testing.T) {
	t.Parallel()
	phrase := regexp.MustCompile(`(?:return|return "",|Message +=|phrase:) "([A-Z][^"]+)"`)
	for _, file := range []string{"calls.go", "compose.go", "peek.go", "security.go"} {
		source, err := os.ReadFile("../../../actors/feature/messaging/push/" + file)
		must(t, err)
		all := phrase.FindAllStringSubmatch(string(source), -1)
		if len(all) == 0 {
			t.Errorf("%s has no phrases", file)
		}
		for _, language := range []string{"ru", "zh"} {
			for _, found := range all {
				if legal.Translator(language)(found[1]) == found[1] {
					t.Errorf("internal/legal/words/%s.txt needs a line: %s = …", language, found[1])
				}
			}
		}
	}
}
