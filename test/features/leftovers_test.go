package features_test

import (
	"testing"

	"kith/actors/pb"
)

func TestNoNameStaysWhereEverybodyWasErased(t *testing.T) {
	s := newServer(t)
	me := s.signUp(ann)
	do[*pb.CreateTribeResponse](s, me, "Tribes.Create", &pb.CreateTribeRequest{Name: "kingfisher tribe"})
	do[*pb.CreateChannelResponse](s, me, "Channels.Create", &pb.CreateChannelRequest{Name: "kingfisher channel"})
	group := do[*pb.CreateGroupResponse](s, me, "Groups.Create", &pb.CreateGroupRequest{Name: "kingfisher group"}).ConversationId
	for i := range 300 { // More than one Step reads or rewrites.
		s.send(me, group, "hello")
		if i%5 == 0 {
			text := "kingfisher " + string(rune('A'+i/5))
			do[*pb.ChangeGroupResponse](s, me, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: group, Name: &text, Announcement: &text})
		}
	}
	s.deleteAccount(me)
	if n := s.rowsWith("kingfisher") + s.rowsWith("hello"); n > 0 {
		t.Errorf("%d rows have a name, an announcement or a message", n)
	}
}

// The wave arrives after bob has forgotten ann and met her anew, which here is that only his tell is late.
func TestAWaveDoesNotOutliveTheEncounterOfWhoWaved(t *testing.T) {
	s, me, bob := newServer(t), caller(1, ann), caller(1, "bob")
	s.wantsEncounters(ann, "bob")
	s.phonesSay(ann, "bob")
	s.passes(toldBy)
	part := s.hasMet(ann)[0].Part
	do[*pb.WaveResponse](s, me, "Encounters.Wave", &pb.WaveRequest{UserId: "bob"})
	s.callInside(me, "Encounters.Unlearn", &pb.UnlearnEncounterRequest{User: bob.Number})
	s.callInside(me, "Encounters.Learn", &pb.LearnEncounterRequest{UserId: "bob", Part: part})
	if do[*pb.WaveResponse](s, bob, "Encounters.Wave", &pb.WaveRequest{UserId: ann}).Both {
		t.Errorf("he is told that both have waved, and she has %v", s.hasMet(ann))
	}
}

func TestATokenMakesAMinorKnownWhereNobodyIsAsked(t *testing.T) {
	s, kim := newServer(t), caller(1, "kim")
	for _, c := range []struct {
		born uint32
		want pb.AgeBand
	}{{19900102, pb.AgeBand_AGE_UNKNOWN}, {20110615, pb.AgeBand_FROM_14_TO_15}, {0, pb.AgeBand_FROM_14_TO_15}, {19900102, pb.AgeBand_ADULT}} {
		s.callInside(kim, "Devices.Connect", &pb.ConnectDeviceRequest{BirthDate: c.born})
		age := do[*pb.GetAgeResponse](s, kim, "Ages.Get", &pb.GetAgeRequest{})
		offered := do[*pb.ListEncountersResponse](s, kim, "Encounters.List", &pb.ListEncountersRequest{}).Offered
		if age.Asked || age.Band != c.want || offered == (c.want == pb.AgeBand_FROM_14_TO_15) {
			t.Errorf("after a token with %d the age is %v, want %v; encounters are offered: %t", c.born, age, c.want, offered)
		}
	}
}
