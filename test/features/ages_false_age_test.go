package features_test

import (
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

var reachingActs = []pb.Act{pb.Act_SEND_MESSAGE, pb.Act_INVITE, pb.Act_FOLLOW}

func (s *server) openTo(c entity.Caller, audience pb.Audience) {
	for _, act := range reachingActs {
		do[*pb.SetPrivacyResponse](s, c, "Privacy.Set", &pb.SetPrivacyRequest{Act: act, Audience: audience})
	}
}

func (s *server) save(by, who entity.Caller) {
	do[*pb.SaveContactResponse](s, by, "Contacts.Save", &pb.SaveContactRequest{UserId: who.User, FirstName: "Leo"})
}

func (s *server) importBob(c entity.Caller) {
	do[*pb.GiveConsentResponse](s, c, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
	do[*pb.ImportContactsResponse](s, c, "Contacts.Import", &pb.ImportContactsRequest{Contacts: []*pb.PhoneContact{{PhoneNumber: "+15550000001", FirstName: "Leo"}}})
}

// grounds has everything on the side of a minor that lets somebody through. Each returns a group of both, or 0.
var grounds = map[string]func(s *server, kim, eve entity.Caller) (via uint64){
	"saved contact": func(s *server, kim, eve entity.Caller) uint64 { s.save(kim, eve); return 0 },
	"imported contact": func(s *server, kim, eve entity.Caller) uint64 {
		s.signIn(eve, bobsNumber)
		do[*pb.SetPrivacyResponse](s, eve, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_FIND_BY_NUMBER, Audience: pb.Audience_EVERYBODY})
		s.after(24 * time.Hour)
		s.importBob(kim)
		return 0
	},
	"exception": func(s *server, kim, eve entity.Caller) uint64 {
		for _, act := range reachingActs {
			do[*pb.ExceptPrivacyResponse](s, kim, "Privacy.Except", &pb.ExceptPrivacyRequest{Act: act, UserIds: []string{eve.User}, Rule: pb.ExceptPrivacyRequest_ALLOWED})
		}
		return 0
	},
	"friend": func(s *server, kim, eve entity.Caller) uint64 { s.befriendIfHeard(eve, kim); return 0 },
	"friend and contact": func(s *server, kim, eve entity.Caller) uint64 {
		s.befriendIfHeard(eve, kim)
		s.save(kim, eve)
		return 0
	},
	"follower under an open rule": func(s *server, kim, eve entity.Caller) uint64 {
		s.openTo(kim, pb.Audience_EVERYBODY)
		s.follow(eve, kim.User)
		return 0
	},
	"acquainted by a chat": func(s *server, kim, eve entity.Caller) uint64 {
		s.openTo(kim, pb.Audience_ACQUAINTED)
		s.openDirect(kim, eve)
		s.openDirect(eve, kim)
		return 0
	},
	"acquainted by a group": func(s *server, kim, eve entity.Caller) uint64 {
		s.openTo(kim, pb.Audience_ACQUAINTED)
		s.befriendIfHeard(eve, kim)
		group := s.club(eve, kim.User)
		s.send(kim, group, "hello")
		return group
	},
	"guardian": func(s *server, kim, eve entity.Caller) uint64 {
		policy, _ := policy.Profile("kaliu") // It has guardians.
		s.Policy(policy)
		s.guardBy(eve, kim)
		return 0
	},
}

// guardBy lets somebody who is almost 18 come of age and become a guardian.
func (s *server) guardBy(guardian, minor entity.Caller) {
	s.after(40 * 24 * time.Hour)
	code := do[*pb.InviteGuardianResponse](s, minor, "Guardians.Invite", &pb.InviteGuardianRequest{}).Code
	guardian.Device = "tablet" // Not that of the minor.
	do[*pb.AcceptGuardianResponse](s, guardian, "Guardians.Accept", &pb.AcceptGuardianRequest{Code: code})
}

// posing returns a minor of 16, and somebody who says that they are almost 18.
func posing(t *testing.T) (s *server, kim, eve entity.Caller) {
	s = withAges(t)
	kim, _ = s.born("kim", s.Now().AddDate(-16, -6, 0).Format(time.DateOnly))
	eve, _ = s.born("eve", s.Now().AddDate(-18, 0, 5).Format(time.DateOnly))
	return s, kim, eve
}

func (s *server) unmask(c entity.Caller) {
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: c.User, BirthDate: adult})
}

func TestWhoHasPosedBeginsNothingWithAMinorOnAnyGround(t *testing.T) {
	for name, lay := range grounds {
		for _, tie := range ties {
			s, kim, eve := posing(t)
			via := lay(s, kim, eve)
			if !s.card(eve, kim, via).MayInvite {
				t.Fatalf("%s: it does not let eve through before the correction", name)
			}
			s.unmask(eve)
			if card := s.card(eve, kim, via); card.MayWrite || card.MayInvite {
				t.Errorf("%s: eve sees %v", name, card)
				break
			}
			stays := name == "acquainted by a chat" && (tie.name == "unanswered chat" || tie.name == "answered chat") // Kim has written there.
			if got := tie.begin(s, eve, kim)(); got != stays {
				t.Errorf("%s: a new %s stands = %v, want %v", name, tie.name, got, stays)
			}
			s.verify(name)
		}
	}
}

func TestAnAddressBookDoesNotBringBackWhoHasPosed(t *testing.T) {
	s, kim, eve := posing(t)
	s.befriendIfHeard(eve, kim)
	s.unmask(eve)
	grounds["imported contact"](s, kim, eve)
	if got := do[*pb.ListContactsResponse](s, kim, "Contacts.List", &pb.ListContactsRequest{}).Contacts; len(got) != 1 || s.card(eve, kim, 0).MayWrite {
		t.Errorf("kim has the contacts %v, and eve sees %v; want one who may not write", got, s.card(eve, kim, 0))
	}
}

func TestWhoHasPosedCountsAgainAsAFriendOrForAnAdultOrAsASuccessor(t *testing.T) {
	for name, change := range map[string]func(s *server, kim, eve entity.Caller){
		"kim asks":      func(s *server, kim, eve entity.Caller) { s.befriendIfHeard(kim, eve) },
		"kim is of age": func(s *server, _, _ entity.Caller) { s.after(600 * 24 * time.Hour) },
		"eve is erased": func(s *server, kim, eve entity.Caller) {
			do[*pb.RemoveContactResponse](s, kim, "Contacts.Remove", &pb.RemoveContactRequest{UserId: "eve"})
			s.succeed(eve)
			s.save(kim, eve)
		},
	} {
		s, kim, eve := posing(t)
		s.save(kim, eve)
		s.unmask(eve)
		before := s.card(eve, kim, 0).MayWrite
		change(s, kim, eve)
		if got := []bool{before, s.card(eve, kim, 0).MayWrite}; !slices.Equal(got, []bool{false, true}) {
			t.Errorf("%s: eve may write before and afterwards: %v, want only afterwards", name, got)
		}
	}
}

func TestAModeratorWhoHasPosedGivesThatMinorNoAddress(t *testing.T) {
	s, kim, eve := posing(t)
	s.befriendIfHeard(eve, kim)
	s.unmask(eve)
	lea, _ := s.born("lea", "2011-06-15")
	o := &outing{discussion: &discussion{server: s, people: []entity.Caller{eve, kim, lea}}}
	o.found("Paddlers")
	o.seq = o.announce(eve, &pb.CreateGatheringRequest{})
	for who, want := range map[entity.Caller]string{kim: "", lea: "canary lane"} {
		if _, _ = o.goes(who, 1, 0); o.address(who) != want {
			t.Errorf("%s reads the address %q, want %q", who.User, o.address(who), want)
		}
	}
}
