package push

import (
	"context"
	"net"
	"net/http"
	"testing"

	"kith.example/actors/pb"
)

// newBrowserFixture registers bob's browser at a push service. All connections go to the fake.
func newBrowserFixture(t *testing.T, host string) (*fixture, *fakeProvider) {
	t.Helper()
	s := newFakeProvider(t, true)
	fx := newFixture(t, Config{InsecureEndpoints: true}, func(w *Worker) {
		s.trusted(w)
		w.net.any.TLSClientConfig.ServerName = "example.com" // The name in the fake's certificate.
		w.net.any.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, s.Listener.Addr().String())
		}
	})
	fx.register("bob", subscription("https://"+host+"/bob"))
	return fx, s
}

// See firebase.google.com/docs/cloud-messaging/throttling-and-quotas.
func TestWebPush_ChromeIsNotThrottled(t *testing.T) {
	t.Parallel()
	const collapsibleBurst = 20
	for _, host := range []string{"fcm.googleapis.com", "FCM.googleapis.com:443"} {
		fx, s := newBrowserFixture(t, host)
		id := fx.direct("bob")
		collapsible := 0
		for range collapsibleBurst + 5 {
			fx.say(id, "hello")
			if s.next().reply(http.StatusCreated, "").Header.Get("Topic") != "" {
				collapsible++
			}
		}
		if collapsible > 0 {
			t.Errorf("%s got %d collapsible messages, and delays those after %d", host, collapsible, collapsibleBurst)
		}
	}
}

func TestWebPush_SafariGetsNoSilentPush(t *testing.T) {
	t.Parallel()
	fx, s := newBrowserFixture(t, "web.push.apple.com")
	id := fx.direct("bob")
	var seq uint64
	for i := range 3 {
		seq = fx.say(id, "Lunch?")
		s.next().reply(http.StatusCreated, "").want(t, "show", "Lunch?")
		fx.counted("web_push", accepted, float64(i+1))
		fx.call("bob/laptop", &pb.MarkReadRequest{ConversationId: id, Seq: seq})
		fx.call("ann", &pb.EditRequest{ConversationId: id, Seq: seq, Content: pb.TextContent("Dinner?")})
		fx.until("the edit is handled", func() bool {
			if len(s.requests) > 0 {
				t.Fatalf("Safari got %s", s.next().reply(http.StatusCreated, "").decrypt(t))
			}
			return valueOf(fx.worker.metrics.attempts.WithLabelValues("acme", "web_push", "skipped")) > float64(i)
		})
	}
	fx.call("ann", &pb.RevokeRequest{ConversationId: id, Seq: seq})
	s.next().reply(http.StatusCreated, "").want(t, retract, "This message was deleted.")
}
