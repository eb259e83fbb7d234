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

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// canary is a latitude that nothing else has.
const canary = 48.123456789

// A walker shares a live location.
type walker struct {
	*server
	who       entity.Caller
	talk, seq uint64
	near      uint32
	wrote     int // rows, by the last Move
}

func (s *server) agreesToLive(who entity.Caller) {
	s.t.Helper()
	s.callInside(who, "Devices.Connect", &pb.ConnectDeviceRequest{})
	do[*pb.GiveConsentResponse](s, who, "Consents.Give", &pb.GiveConsentRequest{Purpose: "live_location", Version: 1})
}

func (s *server) setsOut(who entity.Caller, talk uint64) *walker {
	s.t.Helper()
	s.agreesToLive(who)
	return &walker{server: s, who: who, talk: talk, seq: do[*pb.StartLiveResponse](s, who, "Live.Start", &pb.StartLiveRequest{ConversationId: talk, Seconds: 3600}).Seq}
}

// north moves to so many metres north of the canary, and returns the signals.
func (w *walker) north(metres float64) []*entity.Event {
	w.t.Helper()
	return w.moves(&pb.LivePoint{Latitude: canary + metres/111_195, Longitude: 2})
}

func (w *walker) moves(to *pb.LivePoint) []*entity.Event {
	w.t.Helper()
	call, _ := w.reg.NewInternalCall(w.who, &pb.MoveLiveRequest{ConversationId: w.talk, Seq: w.seq, Point: to, NearM: w.near})
	out, err := w.Call(call)
	if err != nil || out.Err != nil {
		w.t.Fatalf("Live.Move of %s: %v %v", w.who.User, err, out.Err)
	}
	w.wrote = len(out.Writes)
	return out.Signals
}

func TestNoPointIsLeftWhenALiveLocationHasEnded(t *testing.T) {
	ann, bob, laptop := caller(1, "ann"), caller(1, "bob"), caller(1, "ann")
	laptop.Device = "laptop"
	calls := func(w *walker, who entity.Caller, method string, req entity.Message) {
		if _, refused := w.try(who, method, req); refused != nil {
			w.t.Fatalf("%s: %v", method, refused)
		}
	}
	for name, end := range map[string]func(w *walker){
		"time": func(w *walker) { w.passes(time.Hour) },
		"stop": func(w *walker) {
			calls(w, laptop, "Live.Stop", &pb.StopLiveRequest{ConversationId: w.talk, Seq: w.seq})
		},
		"anew":  func(w *walker) { w.setsOut(laptop, w.talk) },
		"leave": func(w *walker) { calls(w, ann, "Groups.Leave", &pb.LeaveRequest{ConversationId: w.talk}) },
		"removal": func(w *walker) {
			calls(w, bob, "Groups.Remove", &pb.RemoveRequest{ConversationId: w.talk, UserId: "ann"})
		},
		"dissolution": func(w *walker) { calls(w, bob, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: w.talk}) },
		"large": func(w *walker) {
			for i := range 500 {
				w.joinsAll(w.talk, fmt.Sprint("guest", i))
			}
		},
		"revoke": func(w *walker) {
			calls(w, bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: w.talk, Seq: w.seq})
		},
		"deleted by all": func(w *walker) {
			calls(w, ann, "Messages.Delete", &pb.DeleteRequest{ConversationId: w.talk, Seqs: []uint64{w.seq}})
			calls(w, bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: w.talk, Seqs: []uint64{w.seq}})
		},
		"expiry": func(w *walker) { w.passes(11 * time.Minute) },
		"consent": func(w *walker) {
			calls(w, laptop, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "live_location"})
		},
		"sign-out": func(w *walker) {
			calls(w, laptop, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: "phone"}})
		},
		"all others out": func(w *walker) {
			calls(w, laptop, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}})
		},
		"suspension": func(w *walker) {
			calls(w, entity.KeyCaller(1, "app", ""), "Users.Suspend", &pb.SuspendUserRequest{UserId: "ann", Reason: "spam"})
		},
		"erasure":      func(w *walker) { w.deleteAccount(ann) },
		"direct block": func(w *walker) { calls(w, ann, "Privacy.Block", &pb.BlockRequest{UserId: "bob"}) },
		"direct clear": func(w *walker) {
			chatters, _ := policy.Profile("chatters")
			w.Policy(chatters)
			calls(w, bob, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: w.talk})
		},
		"direct erasure": func(w *walker) { w.deleteAccount(ann) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			talk := s.openGroup(bob)
			if s.joinsAll(talk, "ann"); strings.HasPrefix(name, "direct") {
				talk = s.openDirect(ann, bob)
			}
			if name == "expiry" {
				do[*pb.SetAutoDeleteResponse](s, bob, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: talk, Seconds: 600})
			}
			s.agreesToLive(laptop)
			w, point := s.setsOut(ann, talk), string(binary.LittleEndian.AppendUint64(nil, math.Float64bits(canary)))
			if w.north(0); s.rowsWith(point) != 1 {
				t.Fatalf("%d rows have the point, want 1", s.rowsWith(point))
			}
			if end(w); s.rowsWith(point) != 0 {
				t.Errorf("%d rows still have the point", s.rowsWith(point))
			}
			own, _ := s.try(laptop, "Live.Own", &pb.OwnLiveRequest{})
			if own, _ := own.(*pb.OwnLiveResponse); slices.ContainsFunc(own.GetLive(), func(l *pb.OwnLiveResponse_Item) bool { return l.Seq == w.seq }) {
				t.Errorf("the sender still has %v", own)
			}
		})
	}
}

func TestALiveLocationOutlivesWhatHappensToOthers(t *testing.T) {
	s, ann, laptop := newServer(t), caller(1, "ann"), caller(1, "ann")
	laptop.Device = "laptop"
	talk := s.openGroup(ann)
	s.joinsAll(talk, "bob", "cat")
	s.agreesToLive(laptop)
	w := s.setsOut(ann, talk)
	do[*pb.SignOutDeviceResponse](s, ann, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}})
	do[*pb.WithdrawConsentResponse](s, ann, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "nearby"})
	do[*pb.LeaveResponse](s, caller(1, "bob"), "Groups.Leave", &pb.LeaveRequest{ConversationId: talk})
	do[*pb.RevokeResponse](s, ann, "Messages.Revoke", &pb.RevokeRequest{ConversationId: talk, Seq: s.send(ann, talk, "oops")})
	s.deleteAccount(caller(1, "cat"))
	s.joinsAll(talk, "bob")            // Who was away is new.
	if err := s.Recall(); err != nil { // Every timer runs early.
		t.Fatal(err)
	}
	if got := w.north(0)[0].Audience.Users; !slices.Equal(got, []uint64{ann.Number}) {
		t.Errorf("the point goes to %v, want only to ann", got)
	}
}

func TestAnApproachIsToldOnce(t *testing.T) {
	s := newServer(t)
	talk := s.openDirect(caller(1, "ann"), caller(1, "bob"))
	ann, bob := s.setsOut(caller(1, "ann"), talk), s.setsOut(caller(1, "bob"), talk)
	ann.near = 200
	for i, step := range []struct {
		after  time.Duration
		who    *walker
		metres float64
		told   bool
	}{
		{0, ann, 0, false}, {0, bob, 1000, false}, {0, bob, 201, false}, {0, bob, 199, true}, {0, ann, 0, false},
		{2 * time.Minute, bob, 240, false}, {0, bob, 190, false}, // A fix jumps at the border.
		{0, bob, 600, false}, {0, ann, 600, false}, // They drive together.
		{2 * time.Minute, ann, 0, false}, {0, ann, 500, true}, // They have parted, and the one who has asked comes back.
		{2 * time.Minute, bob, 5000, false}, {4 * time.Minute, bob, 500, false}, // Her point is old.
		{0, ann, 500, true},
	} {
		s.passes(step.after)
		signals := step.who.north(step.metres)
		if told := len(signals) > 1; told != step.told || told && (len(signals) != 2 || len(signals[1].Audience.Users) != 2) {
			t.Errorf("step %d has the signals %v, want an alert for both: %v", i, signals, step.told)
		}
	}
}

func TestAnotherDistanceIsNoNewApproach(t *testing.T) {
	s := newServer(t)
	talk := s.openDirect(caller(1, "ann"), caller(1, "bob"))
	ann, bob := s.setsOut(caller(1, "ann"), talk), s.setsOut(caller(1, "bob"), talk)
	for i, step := range []struct {
		near   uint32
		metres float64
		told   bool
	}{
		{1000, 800, true}, {1001, 800, false}, {0, 800, false}, {1000, 800, false}, {1, 800, false}, {1000, 800, false}, // Nobody moves.
		{100, 400, false}, {100, 90, true}, // He comes as near as he has now asked for.
		{5000, 2000, false}, {100, 2000, false}, {100, 90, true}, // They have parted.
	} {
		s.passes(2 * time.Minute)
		signals := ann.north(0)
		bob.near = step.near
		if signals = append(signals, bob.north(step.metres)...); len(signals) > 3 || len(signals) == 3 != step.told {
			t.Errorf("step %d has the signals %v, want an alert: %v", i, signals, step.told)
		}
	}
}

func TestSendersLearnOnlyWhatTheirOwnRulesLeaveOut(t *testing.T) {
	ann, bob := caller(1, "ann"), caller(1, "bob")
	for _, direct := range []bool{true, false} {
		s := newServer(t)
		talk := s.openDirect(ann, bob)
		if !direct {
			talk = s.openGroup(ann)
			s.joinsAll(talk, "bob", "cat")
		}
		s.setsOut(ann, talk)
		want := func(when string, who entity.Caller, unseen bool) {
			t.Helper()
			if got := do[*pb.LiveNowResponse](s, who, "Live.Now", &pb.LiveNowRequest{ConversationId: talk}).Live[0].Unseen; got != unseen {
				t.Errorf("direct: %v, %s: unseen is %v for %s", direct, when, got, who.User)
			}
		}
		want("by default", ann, false)
		do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_SEE_LIVE, Audience: pb.Audience_NOBODY})
		want("for nobody", ann, true)
		want("for nobody", bob, false)
		do[*pb.BlockResponse](s, bob, "Privacy.Block", &pb.BlockRequest{UserId: "ann"})
		want("for nobody, and he has blocked her", ann, true)
		do[*pb.ExceptPrivacyResponse](s, ann, "Privacy.Except", &pb.ExceptPrivacyRequest{Act: pb.Act_SEE_LIVE, UserIds: []string{"bob"}, Rule: pb.ExceptPrivacyRequest_ALLOWED})
		want("with an exception for him, who has blocked her", ann, false)
	}
}

// Somebody who gets no point could find it by alerts, or by how long a Move takes that has something to store.
func TestAlertsTellNothingToWhoIsLeftOut(t *testing.T) {
	for _, how := range []string{"blocked", "late"} {
		s := newServer(t)
		talk := s.openGroup(caller(1, "ann"))
		if how == "blocked" {
			s.joinsAll(talk, "spy")
			do[*pb.BlockResponse](s, caller(1, "ann"), "Privacy.Block", &pb.BlockRequest{UserId: "spy"})
		}
		ann := s.setsOut(caller(1, "ann"), talk)
		s.joinsAll(talk, "spy")
		spy := s.setsOut(caller(1, "spy"), talk)
		spy.near, ann.near = 100, 100
		spy.north(5000)
		ann.north(0)
		signals := spy.north(0)
		if spy.wrote > 0 {
			t.Errorf("%s: a Move near her has written %d rows", how, spy.wrote)
		}
		if signals = append(signals, ann.north(5000)...); len(signals) != 2 || slices.Contains(signals[1].Audience.Users, spy.who.Number) {
			t.Errorf("%s: the signals are %v, want two moves, and hers not for the spy", how, signals)
		}
	}
}

func TestAPointCarriesNothingElse(t *testing.T) {
	s, secret := newServer(t), []byte("a text that no webhook has checked")
	point := &pb.LivePoint{Latitude: 1}
	point.ProtoReflect().SetUnknown(protowire.AppendBytes(protowire.AppendTag(nil, 9, protowire.BytesType), secret))
	sent, _ := s.setsOut(caller(1, "ann"), s.openGroup(caller(1, "ann"))).moves(point)[0].Body.(entity.Message).MarshalVT()
	if bytes.Contains(sent, secret) || s.rowsWith(string(secret)) > 0 {
		t.Error("an unknown field of a point is sent or stored")
	}
}

func TestLiveLocationsAreLimited(t *testing.T) {
	s, ann := newServer(t), caller(1, "ann")
	refuses := func(who entity.Caller, talk uint64, want string) {
		t.Helper()
		s.agreesToLive(who)
		if _, got := s.try(who, "Live.Start", &pb.StartLiveRequest{ConversationId: talk, Seconds: 60}); got == nil || got.Msg != want {
			t.Errorf("Start = %v, want %q", got, want)
		}
	}
	var talk uint64
	for range 10 {
		talk = s.openGroup(ann)
		s.setsOut(ann, talk)
	}
	refuses(ann, s.openGroup(ann), "you can share a live location in at most 10 conversations at a time")
	for i := range 199 {
		if s.joinsAll(talk, fmt.Sprint("guest", i)); i < 19 {
			s.setsOut(caller(1, fmt.Sprint("guest", i)), talk)
		}
	}
	refuses(caller(1, "guest19"), talk, "at most 20 people can share a live location in one conversation")
	s.under("step_reads", 2000)                                                  // The least that a policy may have.
	if got := len(s.setsOut(ann, talk).north(0)[0].Audience.Users); got != 200 { // Hers takes the place of her own.
		t.Errorf("a point goes to %d members, want 200", got)
	}
	s.joinsAll(talk, "another")
	refuses(ann, talk, "this group has too many members for a live location")
}

// Otherwise their apps would take it for ended, and offer no way to stop it.
func TestSendersFindALiveLocationThatTheyHaveDeletedForThemselves(t *testing.T) {
	s, ann, bob := newServer(t), caller(1, "ann"), caller(1, "bob")
	talk := s.openGroup(ann)
	s.joinsAll(talk, "bob", "cat")
	w := s.setsOut(ann, talk)
	for who, want := range map[entity.Caller]int{ann: 1, bob: 0} {
		do[*pb.DeleteResponse](s, who, "Messages.Delete", &pb.DeleteRequest{ConversationId: talk, Seqs: []uint64{w.seq}})
		if got := do[*pb.LiveNowResponse](s, who, "Live.Now", &pb.LiveNowRequest{ConversationId: talk}).Live; len(got) != want {
			t.Errorf("%s finds %v, want %d", who.User, got, want)
		}
	}
}

func TestAMoveThatComesTooSoonDoesNothing(t *testing.T) {
	c := newMultitude(t)
	ann, talk := c.person(0), c.open("walk", 2)
	must[*pb.GiveConsentResponse](c, ann, "Consents.Give", &pb.GiveConsentRequest{Purpose: "live_location", Version: 1})
	seq := must[*pb.StartLiveResponse](c, ann, "Live.Start", &pb.StartLiveRequest{ConversationId: talk, Seconds: 60}).Seq
	for near := range uint32(3) { // Each would be stored.
		must[*pb.MoveLiveResponse](c, ann, "Live.Move", &pb.MoveLiveRequest{ConversationId: talk, Seq: seq, Point: &pb.LivePoint{}, NearM: 1 + near})
	}
	if got := must[*pb.LiveNowResponse](c, ann, "Live.Now", &pb.LiveNowRequest{ConversationId: talk}).Live[0].NearM; got != 1 {
		t.Errorf("Move %d had an effect, want only the first", got)
	}
}
