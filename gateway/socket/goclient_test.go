package socket

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/gateway/session"
)

// goClient is a client.Client that records the events it receives.
type goClient struct {
	*client.Client
	heard chan string // "c:5 #3 hello", "signal 99 of c:5", "gap c:5", "over 3001", in order
}

// transports has a function that returns the server's URL for each of the Go client's transports.
var transports = map[string]func(*fixture) string{
	"WebSocket": func(fx *fixture) string { return fx.url() },
	"raw TCP":   func(fx *fixture) string { return fx.tcp() },
}

func (fx *fixture) tcp() string { return "tcp://" + fx.server.Addr(Stream).String() }

func (fx *fixture) goClient(t testing.TB, url, user string, known map[string]client.Position) *goClient {
	t.Helper()
	o := &goClient{heard: make(chan string, 1<<12)}
	c, err := client.Dial(testContext(t), client.Config{
		URL: url, Token: user, App: `a "test"`, Known: known,
		Event: func(channel string, e *pb.Event) {
			body := &pb.MessageSent{}
			if err := body.UnmarshalVT(e.Body); err != nil {
				t.Error(err)
			}
			o.heard <- fmt.Sprintf("%s #%d %s", channel, e.Seq, body.GetContent().GetText().GetText())
		},
		Signal:       func(e *pb.Event) { o.heard <- fmt.Sprintf("signal %d of %s", e.Type, e.Channel) },
		Gap:          func(channel string) { o.heard <- "gap " + channel },
		Disconnected: func(code uint32, _ string) { o.heard <- fmt.Sprint("over ", code) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	o.Client = c
	return o
}

func (o *goClient) expectEvents(t testing.TB, want ...string) {
	t.Helper()
	for _, w := range want {
		select {
		case got := <-o.heard:
			if got != w {
				t.Fatalf("received %q, want %q", got, w)
			}
		case <-time.After(testTimeout):
			t.Fatalf("%q was never received", w)
		}
	}
}

func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	t.Cleanup(cancel)
	return ctx
}

func TestGoClient_SameOnBothTransports(t *testing.T) {
	t.Parallel()
	for name, url := range transports {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, rawTCP)
			ref := entity.Conversation(1, 5)
			fx.log(ref, "ann", "bob")
			ann := fx.goClient(t, url(fx), "ann", nil)
			bob := fx.goClient(t, url(fx), "bob", nil)
			send := &pb.SendRequest{ConversationId: 5, RequestId: "r1", Content: textMessage("one").Content}
			reply := &pb.SendResponse{}
			if err := ann.Call(testContext(t), "Messages.Send", send, reply); err != nil || reply.Seq != 1 {
				t.Fatalf("the reply is %v, %v", reply, err)
			}
			got, err := bob.CallJSON(testContext(t), "Messages.Send", []byte(`{"conversation_id":5,"content":{"text":{"text":"two"}}}`))
			if err != nil || string(got) != `{"seq":2,"at":1}` {
				t.Fatalf("the reply in JSON is %s, %v", got, err)
			}
			for _, o := range []*goClient{ann, bob} {
				o.expectEvents(t, "c:5 #1 one", "c:5 #2 two")
			}
			fx.turns <- func() {
				e := &entity.Event{
					Ref:      ref,
					Type:     &entity.EventType{Number: 99, Name: "Typing"},
					Body:     &pb.MessageRevoked{},
					Audience: &entity.Audience{Users: fx.logs[ref].members},
				}
				fx.hub.Published(e)
				fx.hub.Released()
			}
			bob.expectEvents(t, "signal 99 of c:5")
			var refusal *client.Error
			if err := ann.Call(testContext(t), "Messages.History", &pb.HistoryRequest{ConversationId: 5}, &pb.HistoryResponse{}); !errors.As(err, &refusal) ||
				refusal.Code != 103 || refusal.Msg != "you may not" {
				t.Errorf("a denied call gave %v", err)
			}
			if err := ann.Call(testContext(t), "No.Such", &pb.HistoryRequest{}, &pb.HistoryResponse{}); !errors.As(err, &refusal) || refusal.Code != 104 {
				t.Errorf("an unknown method gave %v", err)
			}
			for method, request := range map[string]string{"No.Such": `{}`, "Messages": `{}`, "MessageSent": `{}`, "Messages.Send": `{"x":1}`} {
				if _, err := ann.CallJSON(testContext(t), method, []byte(request)); !errors.As(err, &refusal) {
					t.Errorf("%s %s gave %v", method, request, err)
				}
			}
			if err := ann.Subscribe(testContext(t), "no such channel"); !errors.As(err, &refusal) {
				t.Errorf("subscribing to a channel that does not exist gave %v", err)
			}
			over, cancel := context.WithCancel(context.Background())
			cancel()
			if err := ann.Call(over, "Messages.Send", send, reply); !errors.Is(err, context.Canceled) {
				t.Errorf("a canceled call gave %v", err)
			}
		})
	}
}

func TestGoClient_ReportsRefusal(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	for name, url := range transports {
		if _, err := client.Dial(testContext(t), client.Config{URL: url(fx)}); err == nil ||
			err.Error() != "the server refused the connection: there is no token (code 101)" {
			t.Errorf("over %s a connection without a token gave %v", name, err)
		}
	}
	for _, url := range []string{"", "127.0.0.1:8003", "tcp://127.0.0.1", fx.tcp() + "/path", "http://127.0.0.1:1", "ws://"} {
		if _, err := client.Dial(testContext(t), client.Config{URL: url}); err == nil {
			t.Errorf("%q is an address", url)
		}
	}
}

func TestGoClient_RecoversOverTCP(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	refs := []entity.Ref{entity.Conversation(1, 5), entity.Conversation(1, 6)}
	for _, ref := range refs {
		fx.log(ref, "ann")
	}
	first := fx.goClient(t, fx.tcp(), "ann", nil)
	fx.say(refs[0], "one")
	fx.say(refs[1], "two")
	first.expectEvents(t, "c:5 #1 one", "c:6 #1 two")
	// The client updates its position after it delivers the event.
	waitFor(t, "the last position", func() bool { return first.Positions()["c:6"].Seq > 0 })
	known := first.Positions()
	want := map[string]client.Position{"u:ann": {Epoch: "e1", Seq: 1}, "c:5": {Epoch: "e1", Seq: 1}, "c:6": {Epoch: "e1", Seq: 1}}
	if !maps.Equal(known, want) {
		t.Errorf("the positions are %v, want %v", known, want)
	}
	first.Close()
	first.expectEvents(t, "over 0")
	waitFor(t, "the end of the first", func() bool { return fx.server.Connections() == 0 })
	for i := range 100 {
		fx.say(refs[0], fmt.Sprint("missed ", i))
	}
	known["c:6"] = client.Position{Epoch: "of another store", Seq: 1}
	second := fx.goClient(t, fx.tcp(), "ann", known)
	second.expectEvents(t, "gap c:6")
	for i := range 100 {
		second.expectEvents(t, fmt.Sprintf("c:5 #%d missed %d", i+2, i))
	}
	fx.say(refs[1], "three")
	second.expectEvents(t, "c:6 #2 three")
}

func TestGoClient_AnswersPings(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	session.PingEvery.Set(&fx.policy, 10*time.Minute)
	session.PongTimeout.Set(&fx.policy, time.Minute) // Tokens live for an hour.
	c := fx.goClient(t, fx.tcp(), "ann", nil)
	answered := func() float64 { return fx.count("frames_in_total") }
	for range 3 {
		before := answered()
		fx.shift.Add(int64(session.PingEvery.Of(&fx.policy)))
		waitFor(t, "the answer to a ping", func() bool { return answered() > before })
	}
	fx.log(entity.Conversation(1, 5), "ann")
	if err := c.Call(testContext(t), "Messages.Send", &pb.SendRequest{ConversationId: 5}, &pb.SendResponse{}); err != nil {
		t.Error(err)
	}
}

func TestGoClient_ReportsDisconnectReason(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	c := fx.goClient(t, fx.tcp(), "ann", nil)
	drained := make(chan error, 1)
	go func() { drained <- fx.server.Drain(drainContext(t)) }()
	c.expectEvents(t, "over 3001")
	if err := c.Call(testContext(t), "Messages.Send", &pb.SendRequest{}, &pb.SendResponse{}); err == nil {
		t.Error("a call succeeds after the end")
	}
	if err := errors.Join(<-drained, <-fx.ended); err != nil {
		t.Error(err)
	}
	fx.ended <- nil
}
