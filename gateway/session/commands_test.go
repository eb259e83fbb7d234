package session

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/ratelimit"
	"kith/gateway/wire"
)

// signedIn returns a connected session of ann.
func signedIn(t *testing.T) (*world, *line) {
	w := newWorld(t)
	l := w.open(wire.JSON)
	l.connect("ann")
	return w, l
}

func TestCommands(t *testing.T) {
	t.Run("unsupported commands are error 108", func(t *testing.T) {
		_, l := signedIn(t)
		for _, cmd := range []*protocol.Command{
			{Publish: &protocol.PublishRequest{}}, {Presence: &protocol.PresenceRequest{}},
			{PresenceStats: &protocol.PresenceStatsRequest{}}, {History: &protocol.HistoryRequest{}},
			{SubRefresh: &protocol.SubRefreshRequest{}},
		} {
			cmd.Id = l.next()
			l.send(cmd)
			expect(t, l.got(), "error 108")
		}
	})
	t.Run("rpc errors", func(t *testing.T) {
		w, l := signedIn(t)
		for _, c := range []struct{ method, data, want string }{
			{"No.Such", `{}`, "error 104"},
			{"Devices.Connect", `{}`, "error 104"},             // The method is internal: only the gateway may call it.
			{"Devices.Connect", `{"nonsense":1}`, "error 104"}, // The request is not even decoded.
			{"Messages.Send", `{"nonsense":1}`, "error 107"},
			{"Messages.Send", `{}`, "error 107"},
			{"Messages.Send", `{"conversation_id":5}`, "error 103"},
		} {
			w.reply = func(*entity.Call) entity.Result {
				return entity.Result{Err: entity.Errorf(entity.Denied, "you may not")}
			}
			l.rpc(c.method, c.data)
			w.settle()
			expect(t, l.got(), c.want)
		}
	})
	t.Run("a reply that is too large is an error", func(t *testing.T) {
		w, l := signedIn(t)
		w.reply = func(*entity.Call) entity.Result {
			return entity.Result{Reply: &pb.ListDialogsResponse{Cursor: strings.Repeat("x", maxReplyBytes)}}
		}
		l.rpc("Dialogs.List", `{}`)
		w.settle()
		expect(t, l.got(), "error 413")
		l.rpc("Messages.Send", `{"conversation_id":5}`) // The command took effect, so it is not refused.
		w.settle()
		expect(t, l.got(), "error 504")
	})
	t.Run("unsubscribing without a subscription succeeds, and a ping is answered", func(t *testing.T) {
		_, l := signedIn(t)
		l.send(&protocol.Command{Id: 2, Unsubscribe: &protocol.UnsubscribeRequest{Channel: "c:5"}}, &protocol.Command{Id: 3, Ping: &protocol.PingRequest{}})
		expect(t, l.got(), "unsubscribed", "pinged")
	})
}

func TestMisuse(t *testing.T) {
	t.Run("a violation of the protocol ends the session", func(t *testing.T) {
		for name, c := range map[string]struct {
			message string
			want    string
		}{
			"not JSON":                    {"{", "close 3501"},
			"nothing":                     {"", "close 3501"},
			"no id":                       {`{"rpc":{"method":"Messages.Send"}}`, "close 3501"},
			"connect twice":               {`{"id":9,"connect":{}}`, "close 3501"},
			"a message outside of an rpc": {`{"send":{"data":{}}}`, "close 3508"},
			"too many commands":           {strings.Repeat(`{"id":1,"ping":{}}`+"\n", wire.MaxCommands) + `{"id":1,"ping":{}}`, "close 4500"},
		} {
			_, l := signedIn(t)
			l.session.Receive([]byte(c.message))
			got := l.got()
			if got[len(got)-1] != c.want {
				t.Errorf("%s: got %q, want %q", name, got[len(got)-1], c.want)
			}
		}
	})
	t.Run("the first command must be connect", func(t *testing.T) {
		w := newWorld(t)
		l := w.open(wire.JSON)
		l.rpc("Messages.Send", `{}`)
		expect(t, l.got(), "close 3501")
	})
	t.Run("commands that are sent along with connect run after it, in order", func(t *testing.T) {
		w := newWorld(t)
		l := w.open(wire.JSON)
		l.send(l.connectCommand("ann"), &protocol.Command{Id: 7, History: &protocol.HistoryRequest{}}, &protocol.Command{Id: 8, Ping: &protocol.PingRequest{}})
		expect(t, l.got())
		w.settle()
		expect(t, l.got(), "connected u:ann@1", "error 108", "pinged")
	})
	t.Run("a request that waits for connect is not overwritten by later ones", func(t *testing.T) {
		l := newWorld(t).open(wire.Protobuf)
		l.send(l.connectCommand("ann"))
		l.rpc("Messages.Send", "first")
		l.rpc("Messages.Edit", "other")
		if got := l.session.waiting[0].Rpc; got.GetMethod() != "Messages.Send" || string(got.Data) != "first" {
			t.Errorf("the first one is now %q with %q", got.GetMethod(), got.GetData())
		}
	})
	t.Run("too many requests are refused, and too many refusals end the session", func(t *testing.T) {
		w := newWorld(t)
		ratelimit.RequestsPerMinute.Set(&w.policy, 60)
		ratelimit.RequestBurst.Set(&w.policy, 3)
		l := w.open(wire.JSON)
		l.connect("ann")
		ping := func(n int) (granted, refused int) {
			for range n {
				l.send(&protocol.Command{Id: l.next(), Ping: &protocol.PingRequest{}})
				for _, line := range l.got() {
					switch line {
					case "pinged":
						granted++
					case "error 111":
						refused++
					}
				}
			}
			return granted, refused
		}
		if granted, refused := ping(10); granted != 3 || refused != 7 {
			t.Errorf("of 10 requests %d were granted and %d refused, want 3 and 7", granted, refused)
		}
		w.now = w.now.Add(2 * time.Second)
		if granted, _ := ping(10); granted != 2 {
			t.Errorf("after two seconds %d were granted, want 2", granted)
		}
		ping(maxRefusals)
		if l.session.state != closed {
			t.Error("the session was not ended")
		}
	})
}

// A client that sends requests but does not read is closed before its replies fill the
// memory.
func TestAClientThatDoesNotReadItsReplies(t *testing.T) {
	w := newWorld(t)
	OutQueueBytes.Set(&w.policy, 64<<10)
	l := w.open(wire.JSON)
	l.connect("ann")
	l.window = 0
	for i := 0; l.session.state == connected; i++ {
		l.send(&protocol.Command{Id: l.next(), Ping: &protocol.PingRequest{}})
		l.session.Flush()
		if n := l.session.out.pending(); n > 512<<10 {
			t.Fatalf("%d bytes wait after %d requests", n, i)
		}
	}
}

// If a client disconnects, its pending queries are not executed.
func TestQueriesOfAClosedSessionAreNotExecuted(t *testing.T) {
	w, l := signedIn(t)
	l.rpc("Messages.History", `{"conversation_id":5}`)
	asked := w.calls[len(w.calls)-1]
	if asked.Canceled == nil || asked.Canceled() {
		t.Fatal("a session that is connected is reported as gone")
	}
	l.session.Closed()
	if !asked.Canceled() {
		t.Error("a closed session is not reported as gone")
	}
}

// A client that keeps sending while the server is busy is refused before the server is
// full. The client does not lose anything.
func TestPendingRequestsAreLimited(t *testing.T) {
	w, l := signedIn(t)
	w.reply = func(*entity.Call) entity.Result { return entity.Result{Reply: &pb.SendResponse{}} }
	send := `{"conversation_id":5,"content":{"text":{"text":"` + strings.Repeat("x", 60<<10) + `"}}}`
	sent := 0
	for ; sent < 1000; sent++ {
		l.rpc("Messages.Send", send)
		if got := l.got(); len(got) > 0 {
			expect(t, got, "error 111")
			break
		}
	}
	if most := ratelimit.MaxHeldOfUser / len(send); sent == 0 || sent > most {
		t.Errorf("%d requests are under way, want at most %d", sent, most)
	}
	w.settle()
	if got := l.got(); len(got) != sent {
		t.Errorf("%d of %d were answered", len(got), sent)
	}
	l.rpc("Messages.Send", send)
	w.settle()
	expect(t, l.got(), "result {}")
}

// What a user reads counts towards their limit, also for requests over another
// connection.
func TestAnExpensiveQueryDelaysTheNextRequests(t *testing.T) {
	w, l := signedIn(t)
	ratelimit.RequestsPerMinute.Set(&w.policy, 60)
	ratelimit.RequestBurst.Set(&w.policy, 10)
	w.reply = func(*entity.Call) entity.Result { return entity.Result{Reply: &pb.HistoryResponse{}, Rows: 100_000} }
	l.rpc("Messages.History", `{"conversation_id":5}`)
	w.settle()
	l.got()
	l.rpc("Messages.History", `{"conversation_id":5}`)
	w.settle()
	expect(t, l.got(), "error 111")

	w.reply = func(*entity.Call) entity.Result { return entity.Result{Reply: &pb.SendResponse{}, Rows: 100_000} }
	for _, refused := range []bool{false, true} {
		l.rpc("Messages.Send", `{"conversation_id":5}`)
		w.settle()
		if got := l.got(); slices.Contains(got, "error 111") != refused {
			t.Errorf("a message gets %q; only an expensive command may delay it", got)
		}
	}
}

func TestPagesThatDoNotFitAreRefusedAndTheSessionGoesOn(t *testing.T) {
	const pages = 20
	w := newWorld(t)
	OutQueueBytes.Set(&w.policy, 64<<10)
	l := w.open(wire.JSON)
	l.connect("ann")
	w.reply = func(*entity.Call) entity.Result {
		return entity.Result{Reply: &pb.ListFriendsResponse{Cursor: strings.Repeat("x", 100<<10)}}
	}
	l.window = 0 // The replies come faster than the network takes them.
	for range pages {
		l.rpc("Friends.List", `{}`)
	}
	w.settle()
	l.window = -1
	l.session.Flush()
	got := l.got()
	if len(got) != pages || l.session.state != connected || !strings.HasPrefix(got[0], "result") || !strings.Contains(got[pages-1], "503") {
		t.Errorf("%d replies, the last %.80q; want %d, the last of which is overloaded", len(got), got[len(got)-1], pages)
	}
}

func TestOnlyAFewForwardsRunAtOnce(t *testing.T) {
	w := newWorld(t)
	l := w.open(wire.JSON)
	l.connect("ann")
	for i := range 100 {
		l.rpc("Messages.Forward", fmt.Sprintf(`{"conversation_id":5,"to_conversation_id":6,"request_id":"%d","seqs":[1]}`, i))
	}
	if n := len(w.work); n == 0 || n > 16 {
		t.Errorf("%d run before the first has been paid for, want 1 to 16", n)
	}
}
