package session

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// signedIn returns a connected session of ann.
func signedIn(t *testing.T) (*fixture, *fakeConn) {
	fx := newFixture(t)
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	return fx, fc
}

func TestCommands(t *testing.T) {
	t.Run("unsupported commands are error 108", func(t *testing.T) {
		_, fc := signedIn(t)
		for _, cmd := range []*protocol.Command{
			{Publish: &protocol.PublishRequest{}}, {Presence: &protocol.PresenceRequest{}},
			{PresenceStats: &protocol.PresenceStatsRequest{}}, {History: &protocol.HistoryRequest{}},
			{SubRefresh: &protocol.SubRefreshRequest{}},
		} {
			cmd.Id = fc.next()
			fc.send(cmd)
			expect(t, fc.got(), "error 108")
		}
	})
	t.Run("rpc errors", func(t *testing.T) {
		fx, fc := signedIn(t)
		for _, c := range []struct{ method, data, want string }{
			{"No.Such", `{}`, "error 104"},
			{"Devices.Connect", `{}`, "error 104"},             // The method is internal: only the gateway may call it.
			{"Devices.Connect", `{"nonsense":1}`, "error 104"}, // The request is not even decoded.
			{"Messages.Send", `{"nonsense":1}`, "error 107"},
			{"Messages.Send", `{}`, "error 107"},
			{"Messages.Send", `{"conversation_id":5}`, "error 103"},
		} {
			fx.reply = func(*entity.Call) entity.Result {
				return entity.Result{Err: &entity.Error{Code: entity.Denied, Msg: "you may not"}}
			}
			fc.rpc(c.method, c.data)
			fx.settle()
			expect(t, fc.got(), c.want)
		}
	})
	t.Run("a reply that is too large is an error", func(t *testing.T) {
		fx, fc := signedIn(t)
		fx.reply = func(*entity.Call) entity.Result {
			return entity.Result{Reply: &pb.ListDialogsResponse{Cursor: strings.Repeat("x", maxReplyBytes)}}
		}
		fc.rpc("Dialogs.List", `{}`)
		fx.settle()
		expect(t, fc.got(), "error 413")
		fc.rpc("Messages.Send", `{"conversation_id":5}`) // The command took effect, so it is not refused.
		fx.settle()
		expect(t, fc.got(), "error 504")
	})
	t.Run("unsubscribing without a subscription succeeds, and a ping is answered", func(t *testing.T) {
		_, fc := signedIn(t)
		fc.send(&protocol.Command{Id: 2, Unsubscribe: &protocol.UnsubscribeRequest{Channel: "c:5"}}, &protocol.Command{Id: 3, Ping: &protocol.PingRequest{}})
		expect(t, fc.got(), "unsubscribed", "pinged")
	})
}

func TestCommands_Misuse(t *testing.T) {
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
			_, fc := signedIn(t)
			fc.session.Receive([]byte(c.message))
			got := fc.got()
			if got[len(got)-1] != c.want {
				t.Errorf("%s: got %q, want %q", name, got[len(got)-1], c.want)
			}
		}
	})
	t.Run("the first command must be connect", func(t *testing.T) {
		fx := newFixture(t)
		fc := fx.open(wire.JSON)
		fc.rpc("Messages.Send", `{}`)
		expect(t, fc.got(), "close 3501")
	})
	t.Run("commands that are sent along with connect run after it, in order", func(t *testing.T) {
		fx := newFixture(t)
		fc := fx.open(wire.JSON)
		fc.send(
			fc.connectCommand("ann"),
			&protocol.Command{Id: 7, History: &protocol.HistoryRequest{}},
			&protocol.Command{Id: 8, Ping: &protocol.PingRequest{}},
		)
		expect(t, fc.got())
		fx.settle()
		expect(t, fc.got(), "connected u:ann@1", "error 108", "pinged")
	})
	t.Run("a request that waits for connect is not overwritten by later ones", func(t *testing.T) {
		fc := newFixture(t).open(wire.Protobuf)
		fc.send(fc.connectCommand("ann"))
		fc.rpc("Messages.Send", "first")
		fc.rpc("Messages.Edit", "other")
		if got := fc.session.waiting[0].Rpc; got.GetMethod() != "Messages.Send" || string(got.Data) != "first" {
			t.Errorf("the first one is now %q with %q", got.GetMethod(), got.GetData())
		}
	})
	t.Run("too many requests are refused, and too many refusals end the session", func(t *testing.T) {
		fx := newFixture(t)
		ratelimit.RequestsPerMinute.Set(&fx.policy, 60)
		ratelimit.RequestBurst.Set(&fx.policy, 3)
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		ping := func(n int) (granted, refused int) {
			for range n {
				fc.send(&protocol.Command{Id: fc.next(), Ping: &protocol.PingRequest{}})
				for _, line := range fc.got() {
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
		fx.now = fx.now.Add(2 * time.Second)
		if granted, _ := ping(10); granted != 2 {
			t.Errorf("after two seconds %d were granted, want 2", granted)
		}
		ping(maxRefusals)
		if fc.session.state != closed {
			t.Error("the session was not ended")
		}
	})
}

// A client that sends requests but does not read is closed before its replies fill the
// memory.
func TestCommands_UnreadReplies(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	fx := newFixture(t)
	OutQueueBytes.Set(&fx.policy, 64<<10)
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	fc.window = 0
	for i := 0; fc.session.state == connected; i++ {
		fc.send(&protocol.Command{Id: fc.next(), Ping: &protocol.PingRequest{}})
		fc.session.Flush()
		if n := fc.session.out.pending(); n > 512<<10 {
			t.Fatalf("%d bytes wait after %d requests", n, i)
		}
	}
}

// If a client disconnects, its pending queries are not executed.
func TestCommands_ClosedSessionSkipsQueries(t *testing.T) {
	fx, fc := signedIn(t)
	fc.rpc("Messages.History", `{"conversation_id":5}`)
	asked := fx.calls[len(fx.calls)-1]
	if asked.Canceled == nil || asked.Canceled() {
		t.Fatal("a session that is connected is reported as gone")
	}
	fc.session.Closed()
	if !asked.Canceled() {
		t.Error("a closed session is not reported as gone")
	}
}

// If a client keeps sending while the backend is busy, the server rejects its new commands before running out of
// memory. No accepted command is lost.
func TestCommands_PendingAreLimited(t *testing.T) {
	fx, fc := signedIn(t)
	fx.reply = func(*entity.Call) entity.Result { return entity.Result{Reply: &pb.SendResponse{}} }
	send := `{"conversation_id":5,"content":{"text":{"text":"` + strings.Repeat("x", 60<<10) + `"}}}`
	sent := 0
	for ; sent < 1000; sent++ {
		fc.rpc("Messages.Send", send)
		if got := fc.got(); len(got) > 0 {
			expect(t, got, "error 111")
			break
		}
	}
	if most := ratelimit.MaxInFlightBytesPerUser / len(send); sent == 0 || sent > most {
		t.Errorf("%d requests are under way, want at most %d", sent, most)
	}
	fx.settle()
	if got := fc.got(); len(got) != sent {
		t.Errorf("%d of %d were answered", len(got), sent)
	}
	fc.rpc("Messages.Send", send)
	fx.settle()
	expect(t, fc.got(), "result {}")
}

// The rows that a query reads count toward the user's rate limit, which all of the user's connections share.
func TestCommands_ExpensiveQueryDelaysNext(t *testing.T) {
	fx, fc := signedIn(t)
	ratelimit.RequestsPerMinute.Set(&fx.policy, 60)
	ratelimit.RequestBurst.Set(&fx.policy, 10)
	fx.reply = func(*entity.Call) entity.Result { return entity.Result{Reply: &pb.HistoryResponse{}, Rows: 100_000} }
	fc.rpc("Messages.History", `{"conversation_id":5}`)
	fx.settle()
	fc.got()
	fc.rpc("Messages.History", `{"conversation_id":5}`)
	fx.settle()
	expect(t, fc.got(), "error 111")

	fx.reply = func(*entity.Call) entity.Result { return entity.Result{Reply: &pb.SendResponse{}, Rows: 100_000} }
	for _, refused := range []bool{false, true} {
		fc.rpc("Messages.Send", `{"conversation_id":5}`)
		fx.settle()
		if got := fc.got(); slices.Contains(got, "error 111") != refused {
			t.Errorf("a message gets %q; only an expensive command may delay it", got)
		}
	}
}

func TestCommands_FullQueueRefusesPages(t *testing.T) {
	const pages = 20
	fx := newFixture(t)
	OutQueueBytes.Set(&fx.policy, 64<<10)
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	fx.reply = func(*entity.Call) entity.Result {
		return entity.Result{Reply: &pb.ListFriendsResponse{Cursor: strings.Repeat("x", 100<<10)}}
	}
	fc.window = 0 // The socket accepts no data, so replies accumulate.
	for range pages {
		fc.rpc("Friends.List", `{}`)
	}
	fx.settle()
	fc.window = -1
	fc.session.Flush()
	got := fc.got()
	if len(got) != pages || fc.session.state != connected || !strings.HasPrefix(got[0], "result") || !strings.Contains(got[pages-1], "503") {
		t.Errorf("%d replies, the last %.80q; want %d, the last of which is overloaded", len(got), got[len(got)-1], pages)
	}
}

func TestCommands_ConcurrentForwardsAreLimited(t *testing.T) {
	fx := newFixture(t)
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	for i := range 100 {
		fc.rpc("Messages.Forward", fmt.Sprintf(`{"conversation_id":5,"to_conversation_id":6,"request_id":"%d","seqs":[1]}`, i))
	}
	if n := len(fx.work); n == 0 || n > 16 {
		t.Errorf("%d run before the first has been paid for, want 1 to 16", n)
	}
}
