package socket

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/centrifugal/centrifuge-go"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// sdkClient is an unmodified Centrifuge client whose connection the test can cut.
type sdkClient struct {
	*centrifuge.Client
	heard        chan string // "c:5 #3", "+c:5 @2", "-c:5", in order
	disconnected chan centrifuge.DisconnectedEvent

	mu   sync.Mutex // guards the fields below
	conn net.Conn
}

// clients has the SDK's two protocols, each with a payload.
var clients = []struct {
	name, payload string
	new           func(string, centrifuge.Config) *centrifuge.Client
	server        func(testing.TB, ...func(*Config)) *fixture
}{
	{"JSON", "json", centrifuge.NewJsonClient, newFixture},
	{"protobuf", "json", centrifuge.NewProtobufClient, newFixture},
	{"protobuf all through", "proto", centrifuge.NewProtobufClient, newFixture},
	{"protobuf over TLS", "proto", centrifuge.NewProtobufClient, withTLS},
}

func (fx *fixture) sdk(new func(string, centrifuge.Config) *centrifuge.Client, payload, user string) *sdkClient {
	s := &sdkClient{heard: make(chan string, 1<<16), disconnected: make(chan centrifuge.DisconnectedEvent, 16)}
	s.Client = new(fx.url(), centrifuge.Config{
		Token: user, Name: "test", TLSConfig: clientTLS, Data: fmt.Appendf(nil, `{"payload":%q,"os":"linux"}`, payload),
		NetDialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			c, err := dialer.DialContext(ctx, network, addr)
			s.mu.Lock()
			defer s.mu.Unlock()
			s.conn = c
			return c, err
		},
	})
	s.OnSubscribed(func(e centrifuge.ServerSubscribedEvent) {
		recovered := ""
		if e.WasRecovering && !e.Recovered {
			recovered = " not recovered"
		}
		s.heard <- fmt.Sprintf("+%s @%d%s", e.Channel, e.StreamPosition.Offset, recovered)
	})
	s.OnUnsubscribed(func(e centrifuge.ServerUnsubscribedEvent) { s.heard <- "-" + e.Channel })
	s.OnPublication(func(e centrifuge.ServerPublicationEvent) {
		s.heard <- fmt.Sprintf("%s #%d %s", e.Channel, e.Offset, textOf(fx.t, payload, e.Data))
	})
	s.OnDisconnected(func(e centrifuge.DisconnectedEvent) { s.disconnected <- e })
	fx.t.Cleanup(s.Close)
	return s
}

var dialer net.Dialer

// textOf returns the text of a message, or the type of another event.
func textOf(t testing.TB, payload string, data []byte) string {
	var body pb.MessageSent
	if payload == "proto" {
		var e pb.Event
		if err := proto.Unmarshal(data, &e); err != nil {
			t.Error(err)
		}
		if err := proto.Unmarshal(e.Body, &body); err != nil {
			t.Error(err)
		}
		return body.GetContent().GetText().GetText()
	}
	var e struct {
		Body struct {
			Content struct{ Text struct{ Text string } }
		}
	}
	if err := json.Unmarshal(data, &e); err != nil {
		t.Errorf("%q: %v", data, err)
	}
	return e.Body.Content.Text.Text
}

// next waits for the next event that the client receives.
func (s *sdkClient) next(t testing.TB) string {
	t.Helper()
	select {
	case h := <-s.heard:
		return h
	case e := <-s.disconnected:
		t.Fatalf("the client was disconnected: %d %s", e.Code, e.Reason)
	case <-time.After(testTimeout):
		t.Fatal("the client receives nothing")
	}
	return ""
}

func (s *sdkClient) cut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.conn.Close() // The connection may already be closed.
}

func (s *sdkClient) connect(t testing.TB) {
	t.Helper()
	if err := s.Connect(); err != nil {
		t.Fatal(err)
	}
}

func TestSDK_SendsAndReceives(t *testing.T) {
	t.Parallel()
	for _, c := range clients {
		t.Run(c.name, func(t *testing.T) {
			fx := c.server(t)
			ref := entity.Conversation(1, 5)
			fx.log(ref, "ann", "bob")
			ann, bob := fx.sdk(c.new, c.payload, "ann"), fx.sdk(c.new, c.payload, "bob")
			ann.connect(t)
			bob.connect(t)
			for _, s := range []*sdkClient{ann, bob} {
				got := []string{s.next(t), s.next(t)}
				slices.Sort(got)
				if got[0] != "+c:5 @0" || !strings.HasPrefix(got[1], "+u:") {
					t.Errorf("the client has %q, want the conversation and the user's own log", got)
				}
			}
			text := "line\nline \u2028 \x00"
			send := &pb.SendRequest{ConversationId: 5, RequestId: "r1", Content: textMessage(text).Content}
			data, err := proto.Marshal(send)
			if c.payload == "json" {
				data, err = json.Marshal(map[string]any{
					"conversation_id": 5, "request_id": "r1",
					"content": map[string]any{"text": map[string]any{"text": text}},
				})
			}
			if err != nil {
				t.Fatal(err)
			}
			result, err := ann.RPC(context.Background(), "Messages.Send", data)
			if err != nil || len(result.Data) == 0 {
				t.Fatalf("the result is %q, %v", result.Data, err)
			}
			for _, s := range []*sdkClient{ann, bob} {
				if got, want := s.next(t), "c:5 #1 "+text; got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			}
			_, err = ann.RPC(context.Background(), "No.Such", []byte(`{}`))
			var refusal *centrifuge.Error
			if !errors.As(err, &refusal) || refusal.Code != 104 {
				t.Errorf("an unknown method gave %v", err)
			}
			if _, err := ann.Publish(context.Background(), "c:5", []byte(`{}`)); !errors.As(err, &refusal) || refusal.Code != 108 {
				t.Errorf("publishing gave %v", err)
			}
		})
	}
}

func TestSDK_Recovers(t *testing.T) {
	t.Parallel()
	const messages, cuts = 2000, 4
	for _, c := range clients {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			fx := c.server(t)
			refs := []entity.Ref{entity.Conversation(1, 5), entity.Conversation(1, 6)}
			for _, ref := range refs {
				fx.log(ref, "ann")
			}
			ann := fx.sdk(c.new, c.payload, "ann")
			ann.connect(t)
			ann.next(t) // Ann is connected.
			say := func(n int) {
				for range n {
					for _, ref := range refs {
						fx.say(ref, "hi")
					}
				}
			}
			say(1) // After these messages, the client has a position in both conversations.
			next := map[string]int{}
			for heard := 0; heard < len(refs)*(messages+1); {
				var channel string
				var offset int
				h := ann.next(t)
				if n, _ := fmt.Sscanf(h, "c:%s #%d", &channel, &offset); n < 2 {
					continue // Skip subscription notices.
				}
				next[channel]++
				if offset != next[channel] {
					t.Fatalf("received %q, want offset %d", h, next[channel])
				}
				heard++
				if heard%(len(refs)*messages/cuts) == len(refs) {
					say(messages / cuts)
					ann.cut()
				}
			}
		})
	}
}

func TestSDK_ReportsFailedRecovery(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ref := entity.Conversation(1, 5)
	fx.log(ref, "ann")
	ann := fx.sdk(centrifuge.NewJsonClient, "json", "ann")
	ann.connect(t)
	ann.next(t) // Ann is connected.
	fx.say(ref, "one")
	fx.say(ref, "two")
	for ann.next(t) != "c:5 #2 two" {
	}
	fx.mu.Lock()
	fx.logs[ref].events = fx.logs[ref].events[:1] // Simulate a restore from a backup that lacks the latest events.
	fx.mu.Unlock()
	ann.cut()
	for {
		h := ann.next(t)
		if h == "+c:5 @1 not recovered" {
			break
		}
		if h[0] != '+' {
			t.Fatalf("received the unexpected %q", h)
		}
	}
	fx.say(ref, "other")
	for {
		if h := ann.next(t); h == "c:5 #2 other" {
			break
		} else if h[0] != '+' {
			t.Fatalf("received the unexpected %q", h)
		}
	}
}

func TestSDK_InvalidToken(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	s := fx.sdk(centrifuge.NewJsonClient, "json", "")
	s.connect(t)
	select {
	case e := <-s.disconnected:
		if e.Code != 101 {
			t.Errorf("the client was disconnected with %d %q, want 101", e.Code, e.Reason)
		}
	case <-time.After(testTimeout):
		t.Error("the client still tries to connect")
	}
}

func TestSDK_ErrorHasReasonAndParams(t *testing.T) {
	t.Parallel()
	for _, c := range clients {
		t.Run(c.name, func(t *testing.T) {
			ann := c.server(t).sdk(c.new, c.payload, "ann")
			ann.connect(t)
			ann.next(t)
			request := `{"txt":1}`
			reason := "unknown_field"
			param := "field"
			value := "txt"
			if c.payload == "proto" {
				request = "\xff"
				reason = "malformed_protobuf"
				param = "type"
				value = "SendRequest"
			}
			_, err := ann.RPC(testContext(t), "Messages.Send", []byte(request))
			var sdkErr *centrifuge.Error
			if !errors.As(err, &sdkErr) || sdkErr.Code != entity.Invalid.Wire() || sdkErr.Temporary {
				t.Fatalf("error = %v, want a permanent error with code %d", err, entity.Invalid.Wire())
			}
			var got struct {
				Code, Reason, Detail string
				Params               map[string]string
			}
			if err := json.Unmarshal([]byte(sdkErr.Message), &got); err != nil {
				t.Fatalf("message %q is not JSON: %v", sdkErr.Message, err)
			}
			if got.Code != "invalid" || got.Reason != reason || got.Params[param] != value || !strings.Contains(got.Detail, value) {
				t.Errorf("got %+v, want reason %s with %s=%s", got, reason, param, value)
			}
		})
	}
}
