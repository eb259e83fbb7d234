package feature_test

import (
	"fmt"
	"strings"
	"testing"

	"kith/actors/entity"
	"kith/actors/pb"
)

func (s *server) born(id, date string) (c entity.Caller, refused bool) {
	s.t.Helper()
	c = s.signUp(id)
	return c, do[*pb.DeclareAgeResponse](s, c, "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: date, Country: "US"}).RefusedUntil != 0
}

func withAges(t *testing.T) *server {
	s := newServer(t)
	policy, _ := entity.Profile("baba")
	s.Policy(policy)
	return s
}

func TestAdultStrangersNeitherFindNorBefriendAChild(t *testing.T) {
	s := withAges(t)
	kim, _ := s.born("kim", "2011-06-15")
	mia, _ := s.born("mia", "2011-01-02")
	eve, _ := s.born("eve", "1980-01-02")
	do[*pb.ClaimNameResponse](s, kim, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: "kimmy"})
	if _, refused := s.try(kim, "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE}); refused == nil {
		t.Error("kim has chosen to accept everybody, want a refusal")
	}
	for _, who := range []entity.Caller{mia, eve} {
		if _, refused := s.try(who, "Profiles.Find", &pb.FindNameRequest{Username: "kimmy"}); (refused != nil) != (who == eve) {
			t.Errorf("%s looks for kim and gets %v", who.User, refused)
		}
		do[*pb.AskFriendResponse](s, who, "Friends.Ask", &pb.AskFriendRequest{UserId: "kim", Text: "write to me"})
	}
	got, _ := s.try(kim, "Friends.Requests", s.reg.ByName("Friends.Requests").New())
	if has := fmt.Sprint(got); !strings.Contains(has, `"mia"`) || strings.Contains(has, `"eve"`) || strings.Contains(has, "write") {
		t.Errorf("kim has %s, want only the request of mia, without a text", has)
	}
}

func TestAChildDoesNotLockOutEverybodyWhoseDeviceIsCalledPhone(t *testing.T) {
	s := withAges(t)
	_, child := s.born("kim", "2022-06-15")
	if _, adult := s.born("ann", "1980-01-02"); !child || adult {
		t.Errorf("refused: the child %v, the adult %v; want only the child", child, adult)
	}
}
