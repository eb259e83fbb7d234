package features_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// canary is a unique latitude that tests can search for.
const canary = 48.123456789

// A liveSender shares a live location.
type liveSender struct {
	*server
	who               entity.Caller
	conversation, seq uint64
	near              uint32
	wrote             int // rows written by the last Move
}

func (s *server) consentToLive(who entity.Caller) {
	s.T.Helper()
	s.CallInternal(who, "Devices.Connect", &pb.ConnectDeviceRequest{})
	do[*pb.GiveConsentResponse](s, who, "Consents.Give", &pb.GiveConsentRequest{Purpose: "live_location", Version: 1})
}

func (s *server) startLive(who entity.Caller, conversationID uint64) *liveSender {
	s.T.Helper()
	s.consentToLive(who)
	return &liveSender{
		server:       s,
		who:          who,
		conversation: conversationID,
		seq: do[*pb.StartLiveResponse](s, who, "Live.Start", &pb.StartLiveRequest{
			ConversationId: conversationID,
			Seconds:        3600,
		}).Seq,
	}
}

// moveNorth moves the sender to the given distance north of the canary latitude, and returns the signals.
func (w *liveSender) moveNorth(metres float64) []*entity.Event {
	w.T.Helper()
	return w.moveTo(&pb.LivePoint{Latitude: canary + metres/111_195, Longitude: 2})
}

func (w *liveSender) moveTo(to *pb.LivePoint) []*entity.Event {
	w.T.Helper()
	call, _ := w.Registry.NewInternalCall(w.who, &pb.MoveLiveRequest{ConversationId: w.conversation, Seq: w.seq, Point: to, NearM: w.near})
	out, err := w.Call(call)
	if err != nil || out.Err != nil {
		w.T.Fatalf("Live.Move of %s: %v %v", w.who.User, err, out.Err)
	}
	w.wrote = len(out.Writes)
	return out.Signals
}

func TestLive_EndLeavesNoPoint(t *testing.T) {
	t.Parallel()
	ann := caller(1, "ann")
	bob := caller(1, "bob")
	laptop := caller(1, "ann")
	laptop.Device = "laptop"
	calls := func(w *liveSender, who entity.Caller, method string, req proto.Message) {
		if _, refused := w.Try(who, method, req); refused != nil {
			w.T.Fatalf("%s: %v", method, refused)
		}
	}
	for name, end := range map[string]func(w *liveSender){
		"time": func(w *liveSender) { w.Wait(time.Hour) },
		"stop": func(w *liveSender) {
			calls(w, laptop, "Live.Stop", &pb.StopLiveRequest{ConversationId: w.conversation, Seq: w.seq})
		},
		"anew":  func(w *liveSender) { w.startLive(laptop, w.conversation) },
		"leave": func(w *liveSender) { calls(w, ann, "Groups.Leave", &pb.LeaveRequest{ConversationId: w.conversation}) },
		"removal": func(w *liveSender) {
			calls(w, bob, "Groups.Remove", &pb.RemoveRequest{ConversationId: w.conversation, UserId: "ann"})
		},
		"dissolution": func(w *liveSender) {
			calls(w, bob, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: w.conversation})
		},
		"large": func(w *liveSender) {
			for i := range 500 {
				w.joinAll(w.conversation, fmt.Sprint("guest", i))
			}
		},
		"revoke": func(w *liveSender) {
			calls(w, bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: w.conversation, Seq: w.seq})
		},
		"deleted by all": func(w *liveSender) {
			calls(w, ann, "Messages.Delete", &pb.DeleteRequest{ConversationId: w.conversation, Seqs: []uint64{w.seq}})
			calls(w, bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: w.conversation, Seqs: []uint64{w.seq}})
		},
		"expiry": func(w *liveSender) { w.Wait(11 * time.Minute) },
		"consent": func(w *liveSender) {
			calls(w, laptop, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "live_location"})
		},
		"sign-out": func(w *liveSender) {
			calls(w, laptop, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: "phone"}})
		},
		"all others out": func(w *liveSender) {
			calls(w, laptop, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}})
		},
		"suspension": func(w *liveSender) {
			calls(w, entity.KeyCaller(1, "app", ""), "Users.Suspend", &pb.SuspendUserRequest{UserId: "ann", Reason: "spam"})
		},
		"erasure":      func(w *liveSender) { w.DeleteAccount(ann) },
		"direct block": func(w *liveSender) { calls(w, ann, "Privacy.Block", &pb.BlockRequest{UserId: "bob"}) },
		"direct clear": func(w *liveSender) {
			chatters, _ := policy.Profile("chatters")
			w.SetPolicy(chatters)
			calls(w, bob, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: w.conversation})
		},
		"direct erasure": func(w *liveSender) { w.DeleteAccount(ann) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			conversationID := s.CreateGroup(bob)
			s.joinAll(conversationID, "ann")
			if strings.HasPrefix(name, "direct") {
				conversationID = s.OpenDirect(ann, bob)
			}
			if name == "expiry" {
				do[*pb.SetAutoDeleteResponse](s, bob, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: conversationID, Seconds: 600})
			}
			s.consentToLive(laptop)
			w := s.startLive(ann, conversationID)
			point := string(binary.LittleEndian.AppendUint64(nil, math.Float64bits(canary)))
			w.moveNorth(0)
			if s.CountRowsWith(point) != 1 {
				t.Fatalf("%d rows have the point, want 1", s.CountRowsWith(point))
			}
			end(w)
			if s.CountRowsWith(point) != 0 {
				t.Errorf("%d rows still have the point", s.CountRowsWith(point))
			}
			own, _ := s.Try(laptop, "Live.Own", &pb.OwnLiveRequest{})
			if own, _ := own.(*pb.OwnLiveResponse); slices.ContainsFunc(own.GetLive(), func(l *pb.OwnLiveResponse_Item) bool { return l.Seq == w.seq }) {
				t.Errorf("the sender still has %v", own)
			}
		})
	}
}

func TestLive_SurvivesChangesToOtherMembers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := caller(1, "ann")
	laptop := caller(1, "ann")
	laptop.Device = "laptop"
	conversationID := s.CreateGroup(ann)
	s.joinAll(conversationID, "bob", "cat")
	s.consentToLive(laptop)
	w := s.startLive(ann, conversationID)
	do[*pb.SignOutDeviceResponse](s, ann, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}})
	do[*pb.WithdrawConsentResponse](s, ann, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "nearby"})
	do[*pb.LeaveResponse](s, caller(1, "bob"), "Groups.Leave", &pb.LeaveRequest{ConversationId: conversationID})
	do[*pb.RevokeResponse](s, ann, "Messages.Revoke", &pb.RevokeRequest{ConversationId: conversationID, Seq: s.Send(ann, conversationID, "oops")})
	s.DeleteAccount(caller(1, "cat"))
	s.joinAll(conversationID, "bob")        // A returning member counts as a new member.
	if err := s.RerunTimers(); err != nil { // Every timer runs early.
		t.Fatal(err)
	}
	if got := w.moveNorth(0)[0].Audience.Users; !slices.Equal(got, []uint64{ann.Number}) {
		t.Errorf("the point goes to %v, want only to ann", got)
	}
}

func TestLive_ProximityAlertFiresOnce(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	conversationID := s.OpenDirect(caller(1, "ann"), caller(1, "bob"))
	ann := s.startLive(caller(1, "ann"), conversationID)
	bob := s.startLive(caller(1, "bob"), conversationID)
	ann.near = 200
	for i, step := range []struct {
		after  time.Duration
		who    *liveSender
		metres float64
		told   bool
	}{
		{0, ann, 0, false}, {0, bob, 1000, false}, {0, bob, 201, false}, {0, bob, 199, true}, {0, ann, 0, false},
		{2 * time.Minute, bob, 240, false}, {0, bob, 190, false}, // GPS jitter around the alert distance.
		{0, bob, 600, false}, {0, ann, 600, false}, // They drive together.
		{2 * time.Minute, ann, 0, false}, {0, ann, 500, true}, // They separate, and ann returns.
		{2 * time.Minute, bob, 5000, false}, {4 * time.Minute, bob, 500, false}, // Ann's location is stale.
		{0, ann, 500, true},
	} {
		s.Wait(step.after)
		signals := step.who.moveNorth(step.metres)
		if told := len(signals) > 1; told != step.told || told && (len(signals) != 2 || len(signals[1].Audience.Users) != 2) {
			t.Errorf("step %d has the signals %v, want an alert for both: %v", i, signals, step.told)
		}
	}
}

func TestLive_NewDistanceDoesNotRepeatAlert(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	conversationID := s.OpenDirect(caller(1, "ann"), caller(1, "bob"))
	ann := s.startLive(caller(1, "ann"), conversationID)
	bob := s.startLive(caller(1, "bob"), conversationID)
	for i, step := range []struct {
		near   uint32
		metres float64
		told   bool
	}{
		// Only the alert distance changes.
		{1000, 800, true}, {1001, 800, false}, {0, 800, false}, {1000, 800, false}, {1, 800, false}, {1000, 800, false},
		{100, 400, false}, {100, 90, true}, // Bob comes within his new alert distance.
		{5000, 2000, false}, {100, 2000, false}, {100, 90, true}, // They separate and meet again.
	} {
		s.Wait(2 * time.Minute)
		signals := ann.moveNorth(0)
		bob.near = step.near
		signals = append(signals, bob.moveNorth(step.metres)...)
		if len(signals) > 3 || len(signals) == 3 != step.told {
			t.Errorf("step %d has the signals %v, want an alert: %v", i, signals, step.told)
		}
	}
}

func TestLive_SenderLearnsOnlyOwnExclusions(t *testing.T) {
	t.Parallel()
	ann, bob := caller(1, "ann"), caller(1, "bob")
	for _, direct := range []bool{true, false} {
		s := newServer(t)
		conversationID := s.OpenDirect(ann, bob)
		if !direct {
			conversationID = s.CreateGroup(ann)
			s.joinAll(conversationID, "bob", "cat")
		}
		s.startLive(ann, conversationID)
		want := func(when string, who entity.Caller, unseen bool) {
			t.Helper()
			if got := do[*pb.ListLiveResponse](s, who, "Live.List", &pb.ListLiveRequest{ConversationId: conversationID}).Live[0].Unseen; got != unseen {
				t.Errorf("direct: %v, %s: unseen is %v for %s", direct, when, got, who.User)
			}
		}
		want("by default", ann, false)
		do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_LIVE, Audience: pb.Audience_NOBODY})
		want("for nobody", ann, true)
		want("for nobody", bob, false)
		do[*pb.BlockResponse](s, bob, "Privacy.Block", &pb.BlockRequest{UserId: "ann"})
		want("for nobody, and he has blocked her", ann, true)
		do[*pb.SetPrivacyExceptionResponse](s, ann, "Privacy.SetException", &pb.SetPrivacyExceptionRequest{
			Act:     pb.PrivacyAction_SEE_LIVE,
			UserIds: []string{"bob"},
			Rule:    pb.SetPrivacyExceptionRequest_ALLOWED,
		})
		want("with an exception for him, who has blocked her", ann, false)
	}
}

// A user who cannot see a live location must not be able to infer it from proximity alerts, or from the latency of a
// Move that writes rows.
func TestLive_AlertsRevealNothingToExcludedUser(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"blocked", "late"} {
		s := newServer(t)
		conversationID := s.CreateGroup(caller(1, "ann"))
		if how == "blocked" {
			s.joinAll(conversationID, "spy")
			do[*pb.BlockResponse](s, caller(1, "ann"), "Privacy.Block", &pb.BlockRequest{UserId: "spy"})
		}
		ann := s.startLive(caller(1, "ann"), conversationID)
		s.joinAll(conversationID, "spy")
		spy := s.startLive(caller(1, "spy"), conversationID)
		spy.near, ann.near = 100, 100
		spy.moveNorth(5000)
		ann.moveNorth(0)
		signals := spy.moveNorth(0)
		if spy.wrote > 0 {
			t.Errorf("%s: a Move near her has written %d rows", how, spy.wrote)
		}
		signals = append(signals, ann.moveNorth(5000)...)
		if len(signals) != 2 || slices.Contains(signals[1].Audience.Users, spy.who.Number) {
			t.Errorf("%s: the signals are %v, want two moves, and hers not for the spy", how, signals)
		}
	}
}

func TestLive_PointHasNoExtraData(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	secret := []byte("a text that no webhook has checked")
	point := &pb.LivePoint{Latitude: 1}
	point.ProtoReflect().SetUnknown(protowire.AppendBytes(protowire.AppendTag(nil, 9, protowire.BytesType), secret))
	sent, _ := entity.Marshal(s.startLive(caller(1, "ann"), s.CreateGroup(caller(1, "ann"))).moveTo(point)[0].Body)
	if bytes.Contains(sent, secret) || s.CountRowsWith(string(secret)) > 0 {
		t.Error("an unknown field of a point is sent or stored")
	}
}

func TestLive_LocationsAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := caller(1, "ann")
	refuses := func(who entity.Caller, conversationID uint64, want string) {
		t.Helper()
		s.consentToLive(who)
		if _, got := s.Try(who, "Live.Start", &pb.StartLiveRequest{ConversationId: conversationID, Seconds: 60}); got == nil || got.Msg != want {
			t.Errorf("Start = %v, want %q", got, want)
		}
	}
	var conversationID uint64
	for range 10 {
		conversationID = s.CreateGroup(ann)
		s.startLive(ann, conversationID)
	}
	refuses(ann, s.CreateGroup(ann), "you can share your live location in at most 10 chats at once; stop sharing in one first")
	for i := range 199 {
		s.joinAll(conversationID, fmt.Sprint("guest", i))
		if i < 19 {
			s.startLive(caller(1, fmt.Sprint("guest", i)), conversationID)
		}
	}
	refuses(caller(1, "guest19"), conversationID, "at most 20 members of a chat can share their live location at once")
	s.SetLimit("step_reads", 2000) // The minimum.
	// Replaces ann's earlier share.
	if got := len(s.startLive(ann, conversationID).moveNorth(0)[0].Audience.Users); got != 200 {
		t.Errorf("a point goes to %d members, want 200", got)
	}
	s.joinAll(conversationID, "another")
	refuses(ann, conversationID, "this group is too large for live location sharing")
}

// Live.List still returns a share whose sender deleted the message only for themselves. Otherwise the sender's app
// would treat the share as ended, and offer no way to stop it.
func TestLive_SenderFindsLocallyDeletedLocation(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := caller(1, "ann")
	bob := caller(1, "bob")
	conversationID := s.CreateGroup(ann)
	s.joinAll(conversationID, "bob", "cat")
	w := s.startLive(ann, conversationID)
	for who, want := range map[entity.Caller]int{ann: 1, bob: 0} {
		do[*pb.DeleteResponse](s, who, "Messages.Delete", &pb.DeleteRequest{ConversationId: conversationID, Seqs: []uint64{w.seq}})
		if got := do[*pb.ListLiveResponse](s, who, "Live.List", &pb.ListLiveRequest{ConversationId: conversationID}).Live; len(got) != want {
			t.Errorf("%s finds %v, want %d", who.User, got, want)
		}
	}
}

func TestLive_EarlyMoveIsIgnored(t *testing.T) {
	t.Parallel()
	c := newHostFixture(t)
	ann := c.person(0)
	conversationID := c.createGroup("walk", 2)
	must[*pb.GiveConsentResponse](c, ann, "Consents.Give", &pb.GiveConsentRequest{Purpose: "live_location", Version: 1})
	seq := must[*pb.StartLiveResponse](c, ann, "Live.Start", &pb.StartLiveRequest{ConversationId: conversationID, Seconds: 60}).Seq
	for near := range uint32(3) { // An accepted Move would store its new NearM.
		must[*pb.MoveLiveResponse](c, ann, "Live.Move", &pb.MoveLiveRequest{ConversationId: conversationID, Seq: seq, Point: &pb.LivePoint{}, NearM: 1 + near})
	}
	if got := must[*pb.ListLiveResponse](c, ann, "Live.List", &pb.ListLiveRequest{ConversationId: conversationID}).Live[0].NearM; got != 1 {
		t.Errorf("Move %d had an effect, want only the first", got)
	}
}
