package push

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// All simulated browsers use the example keys from section 5 of RFC 8291.
const (
	browserPublic  = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"
	browserPrivate = "q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94"
	browserAuth    = "BTBZMqHH6r4Tts7J_aSIgg"
)

func decoded(t testing.TB, text string) []byte {
	t.Helper()
	b, err := base64.RawURLEncoding.DecodeString(text)
	must(t, err)
	return b
}

func subscription(endpoint string) *pb.PushAddress {
	return &pb.PushAddress{Provider: pb.PushAddress_WEB_PUSH, Token: endpoint, P256Dh: browserPublic, Auth: browserAuth}
}

// decrypt decrypts a request as a browser does.
func (r *request) decrypt(t testing.TB) []byte {
	t.Helper()
	salt := r.body[:16]
	point := r.body[21:86]
	sealed := r.body[86:]
	own, err := ecdh.P256().NewPrivateKey(decoded(t, browserPrivate))
	must(t, err)
	theirs, err := ecdh.P256().NewPublicKey(point)
	must(t, err)
	shared, err := own.ECDH(theirs)
	must(t, err)
	derive := func(secret, salt []byte, info string, n int) []byte {
		key, err := hkdf.Key(sha256.New, secret, salt, info, n)
		must(t, err)
		return key
	}
	material := derive(shared, decoded(t, browserAuth), "WebPush: info\x00"+string(own.PublicKey().Bytes())+string(point), 32)
	block, err := aes.NewCipher(derive(material, salt, "Content-Encoding: aes128gcm\x00", 16))
	must(t, err)
	box, err := cipher.NewGCM(block)
	must(t, err)
	text, err := box.Open(nil, derive(material, salt, "Content-Encoding: nonce\x00", 12), sealed, nil)
	must(t, err)
	return bytes.TrimSuffix(bytes.TrimRight(text, "\x00"), []byte{2})
}

// want checks the type and the body of the notification in a request of Web Push.
func (r *request) want(t testing.TB, kind, body string) *request {
	t.Helper()
	var n pb.PushNotification
	must(t, json.Unmarshal(r.decrypt(t), &n))
	if n.Type != kind || n.Body != body {
		t.Fatalf("the notification is %s %q, want %s %q", n.Type, n.Body, kind, body)
	}
	return r
}

// The other tests check our messages with decrypt. This one checks decrypt with the RFC's example.
func TestWebPush_MatchesRFC8291(t *testing.T) {
	t.Parallel()
	const body = "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_" +
		"yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
	const want = "When I grow up, I want to be a watermelon"
	if got := (&request{body: decoded(t, body)}).decrypt(t); string(got) != want {
		t.Errorf("plaintext = %q, want %q", got, want)
	}
}

func TestWebPush_FollowsNoRedirect(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	fx.register("bob", subscription(s.URL))
	fx.say(fx.direct("bob"), "hello")
	s.next().reply(http.StatusTemporaryRedirect, "", "Location", "/admin")
	fx.counted("web_push", refused, 1)
}

func TestWebPush_SendsAndRetracts(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, true)
	fx := newFixture(t, Config{InsecureEndpoints: true, Contact: "mailto:help@acme.example"}, s.trusted)
	fx.register("bob", subscription(s.URL+"/to/bob"))
	id := fx.direct("bob")
	seq := fx.say(id, "Lunch?")

	shown := s.next().reply(http.StatusCreated, "")
	wantJSON(t, shown.decrypt(t), fmt.Sprintf(`{"type":"show","tag":"c:%d","conversation_id":%[1]d,"seq":%d,"title":"ann","body":"Lunch?","badge":1}`, id, seq))
	shown.wantHeader(t, "Content-Encoding", "aes128gcm")
	shown.wantHeader(t, "TTL", "2419200")
	shown.wantHeader(t, "Urgency", "high")
	if topic := shown.Header.Get("Topic"); topic == "" || len(topic) > 32 || strings.Contains(topic, fmt.Sprint(id)) {
		t.Errorf("Topic = %q, want up to 32 characters that do not name the conversation", topic)
	}
	key := fx.call("bob", &pb.GetPushRequest{}).(*pb.GetPushResponse).VapidKey
	token, ok := strings.CutSuffix(strings.TrimPrefix(shown.Header.Get("Authorization"), "vapid t="), ", k="+key)
	if !ok {
		t.Fatalf("Authorization = %q, want the key %s", shown.Header.Get("Authorization"), key)
	}
	parsed, err := jwt.Parse(token, func(*jwt.Token) (any, error) {
		return ecdsa.ParseUncompressedPublicKey(elliptic.P256(), decoded(t, key))
	},
		jwt.WithValidMethods([]string{"ES256"}), jwt.WithAudience(s.URL), jwt.WithSubject("mailto:help@acme.example"), jwt.WithExpirationRequired())
	must(t, err)
	if ends, _ := parsed.Claims.GetExpirationTime(); time.Until(ends.Time) > 24*time.Hour {
		t.Errorf("the signature ends at %v, want within a day", ends)
	}

	fx.call("bob", &pb.SetPushSettingsRequest{Settings: &pb.PushSettings{Language: "ru"}})
	fx.call("ann", &pb.RevokeRequest{ConversationId: id, Seq: seq})
	back := s.next().reply(http.StatusCreated, "")
	wantJSON(t, back.decrypt(t), fmt.Sprintf(`{"type":"retract","tag":"c:%d","conversation_id":%[1]d,"seq":%d,"body":"Это сообщение удалено."}`, id, seq))
	back.wantHeader(t, "Topic", shown.Header.Get("Topic"))
	fx.counted("web_push", accepted, 2)
}

func TestWebPush_FitsFourKilobytes(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, false)
	fx := newFixture(t, Config{InsecureEndpoints: true}, nil)
	fx.register("bob", subscription(s.URL))
	id := fx.group("bob")
	long := strings.Repeat("<", 64) // JSON escapes each "<" as six bytes.
	fx.call("ann", &pb.ChangeGroupRequest{ConversationId: id, Name: &long})
	fx.call("ann", &pb.ChangeProfileRequest{FirstName: &long, LastName: &long})
	fx.say(id, strings.Repeat("<", 4000))
	wantFourKilobytes(t, s.next().reply(http.StatusCreated, ""), nil)
	for _, c := range []struct{ text, value string }{{"<", strings.Repeat("a", 1000)}, {`"`, strings.Repeat(`"`, 500)}, {"😀", strings.Repeat("<", 166)}} {
		data := []*pb.PushData{{Key: "k", Value: c.value}}
		push := &pb.PushContent{Title: strings.Repeat(c.text, 100), Body: strings.Repeat(c.text, 500), Data: data}
		fx.call("ann/key shop", &pb.SendRequest{ConversationId: id, Content: pb.TextContent("hi"), Push: push})
		wantFourKilobytes(t, s.next().reply(http.StatusCreated, ""), data)
	}
}

// wantFourKilobytes checks that the notification in a Web Push request has the given data, and fits every provider.
func wantFourKilobytes(t *testing.T, r *request, data []*pb.PushData) {
	t.Helper()
	p := &payload{ComposePushResponse: &pb.ComposePushResponse{}, text: r.decrypt(t), counted: true}
	must(t, json.Unmarshal(p.text, &p.Notification))
	if got := p.Notification.Data; len(got) != len(data) || len(got) > 0 && got[0].Value != data[0].Value {
		t.Errorf("data = %v, want %v", got, data)
	}
	forFCM, err := jsonv2.Marshal(string(p.text))
	must(t, err)
	forAPNs, err := json.Marshal(apnsPayload(p))
	must(t, err)
	if max(len(r.body), len(forFCM), len(forAPNs)) > 4000 {
		t.Errorf("bytes: Web Push %d, FCM %d, APNs %d; want at most 4000", len(r.body), len(forFCM), len(forAPNs))
	}
}

func TestWebPush_NeverDialsPrivateAddress(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, true)
	fx := newFixture(t, Config{}, nil)
	for i, host := range []string{"127.0.0.1", "localhost", "[::ffff:127.0.0.1]"} {
		user := fmt.Sprint("user", i)
		fx.register(user, subscription(strings.Replace(s.URL, "127.0.0.1", host, 1)+"/admin"))
		fx.say(fx.direct(user), "hello")
		fx.until("the attempt has failed", func() bool { return fx.queue(user).NotBefore != 0 })
		rejected := valueOf(fx.worker.metrics.attempts.WithLabelValues("acme", "web_push", "not_public"))
		if rejected <= float64(i) || len(s.requests) > 0 {
			t.Errorf("the endpoint at %s was dialed", host)
		}
		if !fx.registered(user) { // A DNS filter can give any push service a private address.
			t.Errorf("the endpoint at %s was deleted", host)
		}
	}
}

// http.Transport limits idle connections only for HTTP/1.1. Users can register any number of hosts, so HTTP/2
// connections to unknown hosts could accumulate.
func TestWebPush_NoHTTP2ForUnknownServices(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, true)
	fx := newFixture(t, Config{}, func(w *Worker) {
		s.trusted(w)
		w.net.public.DialContext = w.net.any.DialContext
		w.net.public.TLSClientConfig.RootCAs = w.net.any.TLSClientConfig.RootCAs
	})
	fx.register("bob", subscription(s.URL+"/bob"))
	fx.say(fx.direct("bob"), "hello")
	if r := s.next().reply(201, ""); r.ProtoMajor != 1 {
		t.Errorf("the request is %s, want HTTP/1.1", r.Proto)
	}
}

func TestWebPush_LimitsDialsToUnknownServices(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, true)
	still := time.Now()
	fx := newFixture(t, Config{}, func(w *Worker) {
		s.trusted(w)
		dial := dialer(w.net.any.DialContext).rateLimited(func() time.Time { return still })
		w.net.public.DialContext = dial
		w.net.public.TLSClientConfig.RootCAs = w.net.any.TLSClientConfig.RootCAs
		for range dialBurst - 1 {
			// The dial fails, but counts toward the rate limit.
			_, _ = dial(context.WithValue(t.Context(), unknownService{}, true), "no network", "")
		}
	})
	fx.register("bob", subscription(s.URL+"/bob"))
	fx.say(fx.direct("bob"), "hello")
	s.next().reply(201, "")
	fx.register("cy", subscription(newFakeProvider(t, true).URL+"/cy"))
	fx.say(fx.direct("cy"), "hello")
	fx.counted("web_push", "unreachable", 1)
}

func TestWebPush_ReusesTokenPerService(t *testing.T) {
	t.Parallel()
	now := time.Now()
	w := newWebPush(&httpClient{now: func() time.Time { return now }}, Config{})
	w.key = entity.Secret{}.PushKey(1)
	header := func(origin string) string {
		h, err := w.authorization(origin)
		must(t, err)
		return h
	}
	first := header("https://a.example")
	if header("https://b.example") == first {
		t.Error("two push services got the same token")
	}
	now = now.Add(vapidReuse - time.Second)
	if header("https://a.example") != first {
		t.Error("a recent token was signed again")
	}
	now = now.Add(time.Second)
	if header("https://a.example") == first {
		t.Error("an old token was reused")
	}
}
