package features_test

import (
	"fmt"
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// relationship is a connection that one user starts with another, such as a chat or a friendship.
// begin may be refused; the function that it returns reports whether the relationship exists.
type relationship struct {
	name  string
	begin func(s *server, from, to entity.Caller) (stands func() bool)
}

var relationships = []relationship{
	{"unanswered chat", func(s *server, from, to entity.Caller) func() bool { return s.chatWith(from, to, false) }},
	{"answered chat", func(s *server, from, to entity.Caller) func() bool { return s.chatWith(from, to, true) }},
	{"friend request", func(s *server, from, to entity.Caller) func() bool {
		s.Try(from, "Friends.SendRequest", &pb.SendFriendRequest{UserId: to.User})
		return func() bool {
			return len(do[*pb.ListFriendRequestsResponse](s, to, "Friends.Requests", &pb.ListFriendRequestsRequest{}).Requests) > 0
		}
	}},
	{"accepted friendship", func(s *server, from, to entity.Caller) func() bool {
		s.befriendIfHeard(from, to)
		return func() bool { return len(s.friends(from))+len(s.friends(to)) > 0 }
	}},
	{"friendship by rule", func(s *server, from, to entity.Caller) func() bool {
		s.Try(to, "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE})
		s.Try(from, "Friends.SendRequest", &pb.SendFriendRequest{UserId: to.User})
		return func() bool { return len(s.friends(from))+len(s.friends(to)) > 0 }
	}},
	{"follow", func(s *server, from, to entity.Caller) func() bool {
		s.follow(from, to.User)
		return func() bool { return slices.Contains(s.followers(to), from.User) }
	}},
	{"request to follow", func(s *server, from, to entity.Caller) func() bool {
		s.follow(from, to.User)
		return func() bool {
			return len(do[*pb.ListFollowRequestsResponse](s, to, "Pages.Requests", &pb.ListFollowRequestsRequest{}).People) > 0
		}
	}},
	{"invitation", func(s *server, from, to entity.Caller) func() bool {
		group := s.createClosedGroup(from, to.User)
		if _, refused := s.Try(to, "Groups.Leave", &pb.LeaveRequest{ConversationId: group}); refused == nil {
			s.invite(from, group, to.User) // A former member is invited instead of added.
		}
		return func() bool { return s.invitations(to) > 0 }
	}},
	{"group", func(s *server, from, to entity.Caller) func() bool {
		return s.isIn(to, s.createClosedGroup(from, to.User))
	}},
	{"answered group", func(s *server, from, to entity.Caller) func() bool {
		group := s.createClosedGroup(from, to.User)
		s.Try(to, "Messages.Send", &pb.SendRequest{ConversationId: group, Content: pb.TextContent("answer")})
		return s.isIn(to, group)
	}},
	{"group without another tie", func(s *server, from, to entity.Caller) func() bool {
		group := s.createClosedGroup(from, to.User)
		s.Try(from, "Friends.Remove", &pb.RemoveFriendRequest{UserId: to.User})
		return s.isIn(to, group)
	}},
	{"group as its owner", func(s *server, from, to entity.Caller) func() bool {
		group := s.createClosedGroup(from, to.User)
		s.Try(from, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: group, UserId: to.User, Role: pb.Role_OWNER})
		return s.isIn(to, group)
	}},
	{"channel", func(s *server, from, to entity.Caller) func() bool {
		channel := do[*pb.CreateChannelResponse](s, from, "Channels.Create", &pb.CreateChannelRequest{Name: "news"}).ConversationId
		s.invite(from, channel, to.User)
		return s.isIn(to, channel)
	}},
}

func (s *server) isIn(c entity.Caller, group uint64) func() bool {
	return func() bool {
		_, refused := s.Try(c, "Groups.Members", &pb.GroupMembersRequest{ConversationId: group})
		return refused == nil
	}
}

func (s *server) befriendIfHeard(from, to entity.Caller) {
	s.Try(from, "Friends.SendRequest", &pb.SendFriendRequest{UserId: to.User})
	s.Try(to, "Friends.Accept", &pb.AcceptFriendRequest{UserId: from.User})
}

func (s *server) chatWith(from, to entity.Caller, answers bool) (stands func() bool) {
	chat := do[*pb.OpenDirectResponse](s, from, "Directs.Open", &pb.OpenDirectRequest{UserId: to.User}).ConversationId
	s.Send(from, chat, "before")
	if answers {
		s.Try(to, "Messages.Send", &pb.SendRequest{ConversationId: chat, Content: pb.TextContent("answer")})
	}
	return func() bool {
		s.Send(from, chat, "afterwards")
		_, refused := s.Try(to, "Messages.History", &pb.HistoryRequest{ConversationId: chat})
		return refused == nil && slices.Contains(s.texts(to, chat), "afterwards")
	}
}

// ageCorrection is a test case in which a user has declared one age and really has another.
type ageCorrection struct {
	said, is, other int
	subjectBegins   bool
	// "strangers", "open" (the recipient allows all it can) or "friends" (the initiator asked to be friends first)
	ground       string
	relationship relationship
}

func (c ageCorrection) isFalseAge() bool { return c.said < 18 && c.is >= 18 && c.other < 18 }

// survives runs the case with two new users, and reports whether their relationship exists at the end. The subject
// declares the age said, which is later corrected if it is wrong.
func (c ageCorrection) survives(s *server, name string, said int) bool {
	date := func(years int) string { return s.Now().AddDate(-years, -6, 0).Format("2006-01-02") }
	subject, _ := s.declareAge("subject"+name, date(said))
	other, _ := s.declareAge("other"+name, date(c.other))
	from, to := other, subject
	if c.subjectBegins {
		from, to = subject, other
	}
	switch c.ground {
	case "open":
		for _, act := range []pb.PrivacyAction{pb.PrivacyAction_SEND_MESSAGE, pb.PrivacyAction_FOLLOW, pb.PrivacyAction_INVITE} {
			s.Try(to, "Privacy.Set", &pb.SetPrivacyRequest{Act: act, Audience: pb.Audience_EVERYBODY})
		}
	case "friends":
		s.befriendIfHeard(from, to)
	}
	stands := c.relationship.begin(s, from, to)
	if said != c.is {
		do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: subject.User, BirthDate: date(c.is)})
	}
	return stands()
}

// mayStay reports whether the relationship may survive the correction, although the true age would have prevented it.
func (c ageCorrection) mayStay() bool {
	// An accepted friend keeps a friend's permissions.
	chosen := c.ground == "friends" || c.relationship.name == "accepted friendship"
	if c.isFalseAge() && c.relationship.name == "group without another tie" {
		return true // The correction opens a case, in which staff decide.
	}
	return c.relationship.name == "answered chat" || c.relationship.name == "answered group" || chosen && !c.isFalseAge()
}

// mayEnd reports whether the correction may end the relationship, although the true age would have allowed it.
func (c ageCorrection) mayEnd() bool {
	// The minor's age is not looked up, but they can ask again.
	ofMinor := c.other < 18 && !c.subjectBegins && c.is < c.said
	// A former friend counts as a stranger.
	formerFriend := c.ground == "friends" && c.relationship.name == "group without another tie"
	return c.isFalseAge() || ofMinor && (c.relationship.name == "friend request" || c.relationship.name == "friendship by rule" || formerFriend)
}

func TestAges_CorrectionKeepsOnlyAllowedTies(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, ages := range [][2]int{{45, 17}, {45, 13}, {17, 13}, {15, 13}, {13, 17}, {15, 45}, {17, 45}} {
		for _, tie := range relationships {
			s := newServerWithAges(t)
			for i := range 12 {
				c := ageCorrection{ages[0], ages[1], []int{14, 45}[i%2], i/2%2 == 0, []string{"strangers", "open", "friends"}[i/4], tie}
				right := c.survives(s, fmt.Sprint("right", i), c.is)
				corrected := c.survives(s, fmt.Sprint("wrong", i), c.said)
				uncorrected := c
				uncorrected.is = c.said
				if corrected && !right && !c.mayStay() ||
					!corrected && right && !c.mayEnd() && uncorrected.survives(s, fmt.Sprint("left", i), c.said) { // A correction never creates a relationship.
					t.Errorf("%d is corrected to %d, the other is %d, %s, the subject begins = %v: %s stands = %v, want %v",
						c.said, c.is, c.other, c.ground, c.subjectBegins, tie.name, corrected, right)
				}
			}
		}
	}
}

func TestAges_FalseAgeRemovesMinorFollowers(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	eve, _ := s.declareAge("eve", "2011-06-15")
	kim, _ := s.declareAge("kim", "2011-06-15")
	ann, _ := s.declareAge("ann", adult)
	for _, c := range []entity.Caller{kim, ann} {
		s.befriendIfHeard(eve, c)
		s.follow(c, "eve")
		do[*pb.RemoveFriendResponse](s, eve, "Friends.Remove", &pb.RemoveFriendRequest{UserId: c.User})
	}
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "eve", BirthDate: adult})
	if got := s.followers(eve); !slices.Equal(got, []string{"ann"}) {
		t.Errorf("eve has the followers %v, want only the adult", got)
	}
}

func TestAges_FalseAgeRemovesOnlyAddedSilentMinors(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	eve, _ := s.declareAge("eve", "2011-06-15")
	kim, _ := s.declareAge("kim", "2011-06-15")
	lee, _ := s.declareAge("lee", "2011-06-15")
	s.befriendIfHeard(eve, kim)
	s.befriendIfHeard(lee, kim)
	s.befriendIfHeard(lee, eve)
	silent := s.createClosedGroup(eve, "kim")
	answered := s.createClosedGroup(eve, "kim")
	ofLee := s.createClosedGroup(lee, "kim", "eve")
	s.Send(kim, answered, "hello")
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "eve", BirthDate: adult})
	if got := []bool{s.isIn(kim, silent)(), s.isIn(kim, answered)(), s.isIn(kim, ofLee)()}; !slices.Equal(got, []bool{false, true, true}) {
		t.Errorf("kim is in the silent group, the answered one and that of lee: %v, want only the last two", got)
	}
}

func TestAges_ComingOfAgeIsNoFalseAge(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	date := s.Now().AddDate(-18, 0, 1)
	eve, _ := s.declareAge("eve", date.Format("2006-01-02"))
	kim, _ := s.declareAge("kim", "2011-06-15")
	s.befriendIfHeard(eve, kim)
	s.WaitAndSettle(date.AddDate(18, 0, 1).Sub(s.Now()))
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "eve", BirthDate: date.Format("2006-01-02")})
	if len(s.friends(kim)) != 1 {
		t.Error("the friendship has ended")
	}
}

func TestAges_UndeliveredInvitationAdmitsNoMinor(t *testing.T) {
	t.Parallel()
	for _, when := range []string{"never", "before the invitation", "after the invitation"} {
		s := newServerWithAges(t)
		eve, _ := s.declareAge("eve", "2011-06-15")
		kim, _ := s.declareAge("kim", "2011-06-15")
		s.befriendIfHeard(eve, kim)
		group := s.createClosedGroup(eve, "kim")
		do[*pb.LeaveResponse](s, kim, "Groups.Leave", &pb.LeaveRequest{ConversationId: group})
		correct := func(now string) {
			if now == when {
				do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "eve", BirthDate: adult})
			}
		}
		correct("before the invitation")
		s.invite(eve, group, "kim")
		correct("after the invitation")
		_, unseen := s.Try(kim, "Groups.Get", &pb.GetGroupRequest{ConversationId: group})
		_, refused := s.Try(kim, "Groups.Join", &pb.JoinRequest{ConversationId: group})
		if want := when == "never"; (unseen == nil) != want || (refused == nil) != want {
			t.Errorf("corrected %s: Get says %v and Join %v, want success = %v", when, unseen, refused, want)
		}
	}
}
