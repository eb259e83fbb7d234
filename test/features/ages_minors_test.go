package features_test

import (
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

func (s *server) declareAge(id, date string) (c entity.Caller, refused bool) {
	s.T.Helper()
	c = s.SignUp(id)
	return c, do[*pb.DeclareAgeResponse](s, c, "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: date, Country: "US"}).RefusedUntil != 0
}

func newServerWithAges(t *testing.T) *server {
	s := newServer(t)
	pol, _ := policy.Profile("baba")
	sim.EnableSocialFeatures(&pol)
	policy.KeyOf("encrypt_directs").Set(&pol, false) // These tests send plain text.
	s.SetPolicy(pol)
	return s
}

func TestAges_AdultStrangerCannotFindOrBefriendChild(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	kim, _ := s.declareAge("kim", "2011-06-15")
	mia, _ := s.declareAge("mia", "2011-01-02")
	eve, _ := s.declareAge("eve", "1980-01-02")
	do[*pb.ClaimNameResponse](s, kim, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: "kimmy"})
	if _, refused := s.Try(kim, "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE}); refused == nil {
		t.Error("kim has chosen to accept everybody, want a refusal")
	}
	for _, who := range []entity.Caller{mia, eve} {
		if _, refused := s.Try(who, "Profiles.Find", &pb.FindNameRequest{Username: "kimmy"}); (refused != nil) != (who == eve) {
			t.Errorf("%s looks for kim and gets %v", who.User, refused)
		}
		do[*pb.SendFriendResponse](s, who, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "kim", Text: "write to me"})
	}
	got, _ := s.Try(kim, "Friends.Requests", s.Registry.ByName("Friends.Requests").New())
	if has := fmt.Sprint(got); !strings.Contains(has, `"mia"`) || strings.Contains(has, `"eve"`) || strings.Contains(has, "write") {
		t.Errorf("kim has %s, want only the request of mia, without a text", has)
	}
}

func TestAges_ChildLocksNoDeviceOfSameName(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	_, child := s.declareAge("kim", "2022-06-15")
	if _, adult := s.declareAge("ann", "1980-01-02"); !child || adult {
		t.Errorf("refused: the child %v, the adult %v; want only the child", child, adult)
	}
}

const adult = "1990-01-02"

func (s *server) ageBand(of entity.Caller) pb.AgeBand {
	s.T.Helper()
	return do[*pb.GetAgeResponse](s, of, "Ages.Get", &pb.GetAgeRequest{}).Band
}

// contacts creates three adults and saves them as the user's contacts.
func (s *server) contacts(of entity.Caller) (all []entity.Caller) {
	for i := range 3 {
		c, _ := s.declareAge(fmt.Sprint("contact", i), adult)
		do[*pb.SaveContactResponse](s, of, "Contacts.Save", &pb.SaveContactRequest{UserId: c.User, FirstName: c.User})
		all = append(all, c)
	}
	return all
}

func TestAges_CorrectionOverridesWrongToken(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	kim := caller(1, "kim")
	connect := &pb.ConnectDeviceRequest{BirthDate: 19900102}
	s.CallInternal(kim, "Devices.Connect", connect)
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "kim", BirthDate: "2011-06-15"})
	s.CallInternal(kim, "Devices.Connect", connect)
	if s.ageBand(kim) != pb.AgeBand_FROM_14_TO_15 {
		t.Errorf("the band is %s", s.ageBand(kim))
	}
}

func TestAges_ConfirmationOverridesLaterToken(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	kim, _ := s.declareAge("kim", "2011-06-15")
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "kim", BirthDate: "2011-06-15"})
	s.CallInternal(kim, "Devices.Connect", &pb.ConnectDeviceRequest{BirthDate: 19900102})
	if s.ageBand(kim) != pb.AgeBand_FROM_14_TO_15 {
		t.Errorf("the band is %s", s.ageBand(kim))
	}
}

func TestAges_ErasedChildIsRefusedOnOwnDeviceOnly(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	kim, again := caller(1, "kim"), caller(1, "kim2")
	kim.Device, again.Device = "4f1c09b27ad3e865", "4f1c09b27ad3e865"
	declare := &pb.DeclareAgeRequest{BirthDate: adult, Country: "US"}
	s.CallInternal(kim, "Devices.Connect", &pb.ConnectDeviceRequest{})
	do[*pb.DeclareAgeResponse](s, kim, "Ages.Declare", declare)
	if _, refused := s.Try(moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "kim", BirthDate: "2011-06-15", Erase: true}); refused == nil {
		t.Error("the operator wanted to erase somebody who is old enough, and was not told that")
	}
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "kim", BirthDate: "2016-06-15", Erase: true})
	if do[*pb.DeclareAgeResponse](s, again, "Ages.Declare", declare).RefusedUntil == 0 {
		t.Error("the child is back as an adult")
	}
}

func TestAges_CorrectionToMinorEndsTiesWithStrangers(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	kim, _ := s.declareAge("kim", adult)
	asker, _ := s.declareAge("asker", adult)
	writer, _ := s.declareAge("writer", adult)
	aunt, _ := s.declareAge("aunt", adult)
	opens := func(c entity.Caller) uint64 {
		return do[*pb.OpenDirectResponse](s, c, "Directs.Open", &pb.OpenDirectRequest{UserId: "kim"}).ConversationId
	}
	chats := []uint64{opens(asker)}
	do[*pb.SetPrivacyResponse](s, kim, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_EVERYBODY})
	chats = append(chats, opens(writer), s.OpenDirect(kim, aunt))
	do[*pb.SendFriendResponse](s, asker, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "kim", Text: "hello"})
	s.createClosedGroup(asker, "kim")
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "kim", BirthDate: "2012-06-15"})
	for i, c := range []entity.Caller{asker, writer, aunt} {
		s.Send(c, chats[i], "afterwards")
		if got := s.texts(kim, chats[i]); len(got) > 0 != (c == aunt) {
			t.Errorf("kim reads %q from %s, want only what the aunt writes, whom kim has answered", got, c.User)
		}
	}
	if asked := do[*pb.ListFriendRequestsResponse](s, kim, "Friends.Requests", &pb.ListFriendRequestsRequest{}).Requests; len(asked)+s.invitations(kim) > 0 {
		t.Errorf("kim has the friend requests %v and %d invitations", asked, s.invitations(kim))
	}
}

func TestAges_AutoAcceptedFriendsAreStrangersToMinor(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	kim, _ := s.declareAge("kim", adult)
	aunt, _ := s.declareAge("aunt", adult)
	do[*pb.SendFriendResponse](s, aunt, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "kim"})
	do[*pb.AcceptFriendResponse](s, kim, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "aunt"})
	do[*pb.SetFriendRulesResponse](s, kim, "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE})
	var eve entity.Caller
	for i := range 120 { // More than one page.
		eve = s.SignUp(fmt.Sprint("stranger", i))
		do[*pb.SendFriendResponse](s, eve, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "kim"})
	}
	chat := do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "kim"}).ConversationId
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "kim", BirthDate: "2012-06-15"})
	s.Send(eve, chat, "afterwards")
	if got := s.friends(kim); len(got) != 1 || got[0].UserId != "aunt" || len(s.friends(eve))+len(s.texts(kim, chat)) > 0 {
		t.Errorf("kim has %d friends and reads %q, want only the aunt", len(got), s.texts(kim, chat))
	}
}

func (s *server) friends(c entity.Caller) []*pb.Friend {
	return do[*pb.ListFriendsResponse](s, c, "Friends.List", &pb.ListFriendsRequest{}).Friends
}

func TestAges_FalseAgeEndsFriendshipsWithMinors(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	eve, _ := s.declareAge("eve", "2011-06-15")
	kim, _ := s.declareAge("kim", "2011-06-15")
	mia, _ := s.declareAge("mia", "2011-06-15")
	ann, _ := s.declareAge("ann", adult)
	for _, c := range []entity.Caller{kim, mia, ann} {
		do[*pb.SendFriendResponse](s, eve, "Friends.SendRequest", &pb.SendFriendRequest{UserId: c.User})
		if c != mia {
			do[*pb.AcceptFriendResponse](s, c, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "eve"})
		}
	}
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "eve", BirthDate: adult})
	s.Try(mia, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "eve"})
	if got := s.friends(eve); len(got) != 1 || got[0].UserId != "ann" || len(s.friends(kim)) > 0 {
		t.Errorf("eve has the friends %v, want only the adult", got)
	}
}

// failQueriesTo makes all queries to a person fail.
func (s *server) failQueriesTo(c entity.Caller) { s.QueryRows = failingReader{s.Rows(), c.Ref()} }

func TestAges_UnreachableMinorIsNotAssumedAdult(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	eve, _ := s.declareAge("eve", "2011-06-15")
	kim, _ := s.declareAge("kim", "2011-06-15")
	do[*pb.ClaimNameResponse](s, kim, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: "kimmy"})
	do[*pb.SendFriendResponse](s, eve, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "kim"})
	do[*pb.AcceptFriendResponse](s, kim, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "eve"})
	s.failQueriesTo(kim)
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "eve", BirthDate: adult})
	if _, refused := s.Try(eve, "Profiles.Find", &pb.FindNameRequest{Username: "kimmy"}); refused == nil {
		t.Error("an adult finds kim")
	}
	s.QueryRows = nil
	s.SignUp("ann")
	if len(s.friends(kim)) > 0 {
		t.Error("the adult is still a friend of kim")
	}
}

func (s *server) follow(c entity.Caller, star string) bool {
	s.T.Helper()
	return do[*pb.FollowResponse](s, c, "Pages.Follow", &pb.FollowRequest{UserId: star}).ConversationId != 0
}

func (s *server) followers(of entity.Caller) []string {
	s.T.Helper()
	return do[*pb.ListFollowersResponse](s, of, "Pages.Followers", &pb.ListFollowersRequest{UserId: of.User}).UserIds
}

func TestAges_CorrectionToMinorRemovesUnknownFollowers(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	kim, _ := s.declareAge("kim", adult)
	for i := range 60 { // More than one page of requests, and of followers.
		s.follow(s.SignUp(fmt.Sprint("asker", i)), "kim")
	}
	do[*pb.SetPrivacyResponse](s, kim, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY})
	for i := range 60 {
		s.follow(s.SignUp(fmt.Sprint("stranger", i)), "kim")
	}
	s.follow(s.contacts(kim)[0], "kim")
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "kim", BirthDate: "2012-06-15"})
	asking := do[*pb.ListFollowRequestsResponse](s, kim, "Pages.Requests", &pb.ListFollowRequestsRequest{}).People
	if got := s.followers(kim); len(got) != 1 || got[0] != "contact0" || len(asking) > 0 {
		t.Errorf("kim has %d followers and %d requests, want only the contact", len(got), len(asking))
	}
}

func TestAges_FalseAgeEndsFollowingOfMinors(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	eve, _ := s.declareAge("eve", "2011-06-15")
	kim, _ := s.declareAge("kim", "2011-06-15")
	ann, _ := s.declareAge("ann", adult)
	for _, c := range []entity.Caller{kim, ann} {
		do[*pb.SendFriendResponse](s, eve, "Friends.SendRequest", &pb.SendFriendRequest{UserId: c.User})
		do[*pb.AcceptFriendResponse](s, c, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "eve"})
		if !s.follow(eve, c.User) {
			t.Fatalf("a friend cannot follow %s", c.User)
		}
	}
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "eve", BirthDate: adult})
	if len(s.followers(kim)) != 0 || len(s.followers(ann)) != 1 {
		t.Errorf("%v follow the minor and %v the adult, want eve only for the adult", s.followers(kim), s.followers(ann))
	}
}

func TestAges_TokenMarksMinorWithoutAgePrompt(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("nearby", false) // Nearby also needs the age of adults.
	kim := caller(1, "kim")
	for _, c := range []struct {
		born uint32
		want pb.AgeBand
	}{{19900102, pb.AgeBand_AGE_UNKNOWN}, {20110615, pb.AgeBand_FROM_14_TO_15}, {0, pb.AgeBand_FROM_14_TO_15}, {19900102, pb.AgeBand_ADULT}} {
		s.CallInternal(kim, "Devices.Connect", &pb.ConnectDeviceRequest{BirthDate: c.born})
		age := do[*pb.GetAgeResponse](s, kim, "Ages.Get", &pb.GetAgeRequest{})
		offered := do[*pb.ListEncountersResponse](s, kim, "Encounters.List", &pb.ListEncountersRequest{}).Offered
		if age.Asked || age.Band != c.want || offered == (c.want == pb.AgeBand_FROM_14_TO_15) {
			t.Errorf("after a token with %d the age is %v, want %v; encounters are offered: %t", c.born, age, c.want, offered)
		}
	}
}

func TestAges_ReportsHaveDailyQuota(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	ann, kim := s.SignUp("ann"), s.SignUp("kim")
	accepted := 0
	for range 30 {
		if _, err := s.Try(ann, "Ages.Report", &pb.ReportAgeRequest{UserId: kim.User, Reason: "a child"}); err == nil {
			accepted++
		}
	}
	if accepted != 20 {
		t.Errorf("%d reports were accepted, want 20", accepted)
	}
}
