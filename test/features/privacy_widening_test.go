package features_test

import (
	"maps"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// untilNextBand is long enough for a user with a birthday tomorrow to reach the next age band.
const untilNextBand = 33 * 24 * time.Hour

// turningTomorrow returns the birth date of a user who reaches an age tomorrow.
func (s *server) turningTomorrow(years int) string {
	return s.Now().AddDate(-years, 0, 1).Format(time.DateOnly)
}

func (s *server) setBirthDate(c entity.Caller, date string) {
	s.T.Helper()
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: c.User, BirthDate: date})
}

func (s *server) privacyAudiences(c entity.Caller) map[pb.PrivacyAction]pb.Audience {
	s.T.Helper()
	audiences := map[pb.PrivacyAction]pb.Audience{}
	for _, setting := range do[*pb.GetPrivacyResponse](s, c, "Privacy.Get", &pb.GetPrivacyRequest{}).Settings {
		audiences[setting.Act] = setting.Audience
	}
	return audiences
}

func TestPrivacy_AgeChangeWidensNoRule(t *testing.T) {
	t.Parallel()
	wait := func(s *server, _ entity.Caller) { s.WaitAndSettle(untilNextBand) }
	for name, tc := range map[string]struct {
		turning int
		change  func(*server, entity.Caller)
		band    pb.AgeBand
	}{
		"16th birthday": {16, wait, pb.AgeBand_FROM_16_TO_17},
		"18th birthday": {18, wait, pb.AgeBand_ADULT},
		"correction":    {16, func(s *server, c entity.Caller) { s.setBirthDate(c, adult) }, pb.AgeBand_ADULT},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServerWithAges(t)
			kim, _ := s.declareAge("kim", adult)
			do[*pb.SetPrivacyResponse](s, kim, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_INVITE, Audience: pb.Audience_EVERYBODY})
			do[*pb.SetFriendRulesResponse](s, kim, "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE})
			friendRule := func() pb.FriendRules_Rule {
				return do[*pb.FriendRulesResponse](s, kim, "Friends.Rules", &pb.FriendRulesRequest{UserId: "kim"}).Rule
			}
			s.setBirthDate(kim, s.turningTomorrow(tc.turning))
			want := s.privacyAudiences(kim)
			wantRule := friendRule()

			tc.change(s, kim)
			if got := do[*pb.GetAgeResponse](s, kim, "Ages.Get", &pb.GetAgeRequest{}).Band; got != tc.band {
				t.Fatalf("band = %v, want %v", got, tc.band)
			}
			if got := s.privacyAudiences(kim); !maps.Equal(got, want) {
				t.Errorf("audiences = %v, want %v", got, want)
			}
			if got := friendRule(); got != wantRule {
				t.Errorf("friend rule = %v, want %v", got, wantRule)
			}
			do[*pb.SetPrivacyResponse](s, kim, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_PROFILE, Audience: pb.Audience_EVERYBODY})
			if got := s.privacyAudiences(kim)[pb.PrivacyAction_SEE_PROFILE]; got != pb.Audience_EVERYBODY {
				t.Errorf("audience after the user opened it = %v, want EVERYBODY", got)
			}
		})
	}
}

func TestPrivacy_WiderTenantDefaultAppliesOnlyToNewAccounts(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	narrow := s.privacyAudiences(ann)

	s.SetLimits(map[string]any{"found_by_number": true, "message_requests": false})
	if got := s.privacyAudiences(ann); !maps.Equal(got, narrow) {
		t.Errorf("existing account: %v, want %v", got, narrow)
	}
	bob := s.SignUp("bob")
	for _, act := range []pb.PrivacyAction{pb.PrivacyAction_FIND_BY_NUMBER, pb.PrivacyAction_SEND_MESSAGE} {
		if got := s.privacyAudiences(bob)[act]; got != pb.Audience_EVERYBODY {
			t.Errorf("new account: %v = %v, want EVERYBODY", act, got)
		}
	}

	s.SetLimits(map[string]any{"found_by_number": false, "message_requests": true})
	if got := s.privacyAudiences(bob); !maps.Equal(got, narrow) {
		t.Errorf("after narrowing the defaults: %v, want %v", got, narrow)
	}
}

func TestPrivacy_ContentOfFormerMinorStaysHiddenFromStrangers(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	ann, _ := s.declareAge("ann", adult)
	stranger, _ := s.declareAge("eve", adult)
	kim, _ := s.declareAge("kim", s.turningTomorrow(18))
	d := &tribeFixture{server: s, people: []entity.Caller{ann, kim}}
	d.createTribeWithPost("Paddlers")
	oldPost := d.postFor(kim, pb.TextContent("my school"), pb.Readers_PUBLIC)
	s.Send(kim, d.thread, "my street")

	s.WaitAndSettle(untilNextBand)
	newPost := d.postFor(kim, pb.TextContent("my job"), pb.Readers_PUBLIC)
	s.Send(kim, d.thread, "my opinion")
	if readsOld, readsNew := d.canRead(stranger, oldPost), d.canRead(stranger, newPost); readsOld || !readsNew {
		t.Errorf("a stranger reads the old post: %v, the new post: %v; want only the new one", readsOld, readsNew)
	}
	for reader, want := range map[entity.Caller]int{stranger: 1, ann: 2} {
		if got := len(d.comments(reader, 0, "").Comments); got != want {
			t.Errorf("%s reads %d comments, want %d", reader.User, got, want)
		}
	}
}
