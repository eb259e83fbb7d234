package features_test

import (
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

var contactActs = []pb.PrivacyAction{pb.PrivacyAction_SEND_MESSAGE, pb.PrivacyAction_INVITE, pb.PrivacyAction_FOLLOW}

func (s *server) openTo(c entity.Caller, audience pb.Audience) {
	for _, act := range contactActs {
		do[*pb.SetPrivacyResponse](s, c, "Privacy.Set", &pb.SetPrivacyRequest{Act: act, Audience: audience})
	}
}

func (s *server) saveContact(by, who entity.Caller) {
	do[*pb.SaveContactResponse](s, by, "Contacts.Save", &pb.SaveContactRequest{UserId: who.User, FirstName: "Leo"})
}

func (s *server) importBob(c entity.Caller) {
	do[*pb.GiveConsentResponse](s, c, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
	do[*pb.ImportContactsResponse](s, c, "Contacts.Import", &pb.ImportContactsRequest{Contacts: []*pb.PhoneContact{{PhoneNumber: "+15550000001", FirstName: "Leo"}}})
}

// accessGrants has everything on the side of a minor that lets somebody through. Each returns a group of both, or 0.
var accessGrants = map[string]func(s *server, kim, eve entity.Caller) (via uint64){
	"saved contact": func(s *server, kim, eve entity.Caller) uint64 { s.saveContact(kim, eve); return 0 },
	"imported contact": func(s *server, kim, eve entity.Caller) uint64 {
		s.signIn(eve, bobsNumber)
		do[*pb.SetPrivacyResponse](s, eve, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FIND_BY_NUMBER, Audience: pb.Audience_EVERYBODY})
		s.WaitAndSettle(24 * time.Hour)
		s.importBob(kim)
		return 0
	},
	"exception": func(s *server, kim, eve entity.Caller) uint64 {
		for _, act := range contactActs {
			do[*pb.SetPrivacyExceptionResponse](s, kim, "Privacy.SetException", &pb.SetPrivacyExceptionRequest{Act: act, UserIds: []string{eve.User}, Rule: pb.SetPrivacyExceptionRequest_ALLOWED})
		}
		return 0
	},
	"friend": func(s *server, kim, eve entity.Caller) uint64 { s.befriendIfHeard(eve, kim); return 0 },
	"friend and contact": func(s *server, kim, eve entity.Caller) uint64 {
		s.befriendIfHeard(eve, kim)
		s.saveContact(kim, eve)
		return 0
	},
	"follower under an open rule": func(s *server, kim, eve entity.Caller) uint64 {
		s.openTo(kim, pb.Audience_EVERYBODY)
		s.follow(eve, kim.User)
		return 0
	},
	"acquainted by a chat": func(s *server, kim, eve entity.Caller) uint64 {
		s.openTo(kim, pb.Audience_ACQUAINTED)
		s.OpenDirect(kim, eve)
		s.OpenDirect(eve, kim)
		return 0
	},
	"acquainted by a group": func(s *server, kim, eve entity.Caller) uint64 {
		s.openTo(kim, pb.Audience_ACQUAINTED)
		s.befriendIfHeard(eve, kim)
		group := s.createClosedGroup(eve, kim.User)
		s.Send(kim, group, "hello")
		return group
	},
	"guardian": func(s *server, kim, eve entity.Caller) uint64 {
		policy, _ := policy.Profile("kaliu") // It has guardians.
		s.SetPolicy(policy)
		s.makeGuardian(eve, kim)
		return 0
	},
}

// makeGuardian lets somebody who is almost 18 come of age and become a guardian.
func (s *server) makeGuardian(guardian, minor entity.Caller) {
	s.WaitAndSettle(40 * 24 * time.Hour)
	code := do[*pb.InviteGuardianResponse](s, minor, "Guardians.Invite", &pb.InviteGuardianRequest{}).Code
	guardian.Device = "tablet" // Not that of the minor.
	do[*pb.AcceptGuardianResponse](s, guardian, "Guardians.Accept", &pb.AcceptGuardianRequest{Code: code})
}

// newFalseAgeServer returns a minor of 16, and somebody who says that they are almost 18.
func newFalseAgeServer(t *testing.T) (s *server, kim, eve entity.Caller) {
	s = newServerWithAges(t)
	kim, _ = s.declareAge("kim", s.Now().AddDate(-16, -6, 0).Format(time.DateOnly))
	eve, _ = s.declareAge("eve", s.Now().AddDate(-18, 0, 5).Format(time.DateOnly))
	return s, kim, eve
}

func (s *server) correctToAdult(c entity.Caller) {
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: c.User, BirthDate: adult})
}

func TestAges_FalseAgePreventsNewContactWithMinor(t *testing.T) {
	t.Parallel()
	for name, lay := range accessGrants {
		for _, tie := range relationships {
			s, kim, eve := newFalseAgeServer(t)
			via := lay(s, kim, eve)
			if !s.card(eve, kim, via).MayInvite {
				t.Fatalf("%s: it does not let eve through before the correction", name)
			}
			s.correctToAdult(eve)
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

func TestAges_ImportDoesNotUndoFalseAge(t *testing.T) {
	t.Parallel()
	s, kim, eve := newFalseAgeServer(t)
	s.befriendIfHeard(eve, kim)
	s.correctToAdult(eve)
	accessGrants["imported contact"](s, kim, eve)
	if got := do[*pb.ListContactsResponse](s, kim, "Contacts.List", &pb.ListContactsRequest{}).Contacts; len(got) != 1 || s.card(eve, kim, 0).MayWrite {
		t.Errorf("kim has the contacts %v, and eve sees %v; want one who may not write", got, s.card(eve, kim, 0))
	}
}

func TestAges_FalseAgeExemptsFriendsAdultsAndSuccessors(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(s *server, kim, eve entity.Caller){
		"kim asks":      func(s *server, kim, eve entity.Caller) { s.befriendIfHeard(kim, eve) },
		"kim is of age": func(s *server, _, _ entity.Caller) { s.WaitAndSettle(600 * 24 * time.Hour) },
		"eve is erased": func(s *server, kim, eve entity.Caller) {
			do[*pb.RemoveContactResponse](s, kim, "Contacts.Remove", &pb.RemoveContactRequest{UserId: "eve"})
			s.reuseID(eve)
			s.saveContact(kim, eve)
		},
	} {
		s, kim, eve := newFalseAgeServer(t)
		s.saveContact(kim, eve)
		s.correctToAdult(eve)
		before := s.card(eve, kim, 0).MayWrite
		change(s, kim, eve)
		if got := []bool{before, s.card(eve, kim, 0).MayWrite}; !slices.Equal(got, []bool{false, true}) {
			t.Errorf("%s: eve may write before and afterwards: %v, want only afterwards", name, got)
		}
	}
}

func TestAges_FalseAgeModeratorGivesMinorNoAddress(t *testing.T) {
	t.Parallel()
	s, kim, eve := newFalseAgeServer(t)
	s.befriendIfHeard(eve, kim)
	s.correctToAdult(eve)
	lea, _ := s.declareAge("lea", "2011-06-15")
	o := &meetupFixture{tribeFixture: &tribeFixture{server: s, people: []entity.Caller{eve, kim, lea}}}
	o.createTribeWithPost("Paddlers")
	o.seq = o.create(eve, &pb.CreateMeetupRequest{})
	for who, want := range map[entity.Caller]string{kim: "", lea: "canary lane"} {
		if _, _ = o.attend(who, 1, 0); o.address(who) != want {
			t.Errorf("%s reads the address %q, want %q", who.User, o.address(who), want)
		}
	}
}
