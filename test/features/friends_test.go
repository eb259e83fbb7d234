package features_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Five devices concurrently guess the answer to ann's friend question. The last guess is correct, but three wrong
// guesses have been counted by then.
func TestFriends_ConcurrentGuessesAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := caller(1, "ann"), caller(1, "bob")
	do[*pb.SetFriendRulesResponse](s, ann, "Friends.SetRules", &pb.SetFriendRulesRequest{
		Rule: pb.FriendRules_ANSWER, Questions: []*pb.FriendQuestion{{Question: "Which colour?", Answer: "blue"}},
	})
	pol, _ := policy.Profile("dev")
	turn := entity.Env{Now: time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), Policy: &pol}
	memory := entity.NewMemory(bob.Ref(), func() (entity.Reader, func()) { return s.Rows(), func() {} })
	var calls []*entity.Call
	var answers []entity.Answers
	for i, guess := range []string{"red", "green", "white", "black", "blue"} {
		bob.Device = fmt.Sprint("device", i)
		call, refused := s.Registry.NewCall(s.Registry.ByName("Friends.SendRequest"), bob, &pb.SendFriendRequest{
			UserId:    "ann",
			RequestId: "1",
			Answers:   []string{guess},
		})
		if refused != nil {
			t.Fatal(refused)
		}
		out := memory.Step(s.Registry, call, turn)
		if len(out.Asks) != 1 {
			t.Fatalf("the guess %s is not compared: %v", guess, out.Err)
		}
		s.Registry.Answer(s.Rows(), out.Asks, turn)
		said := entity.Answers{}
		said.Add(out.Asks)
		calls = append(calls, call)
		answers = append(answers, said)
	}
	for i, call := range calls {
		turn.Answers = answers[i]
		out := memory.Step(s.Registry, call, turn)
		s.Rows().Commit(out.Writes)
		reply, _ := out.Reply.(*pb.SendFriendResponse)
		switch {
		case i < 3 && !reply.GetWrong():
			t.Errorf("guess %d: %v, %v; want that it is wrong", i+1, reply, out.Err)
		case i >= 3 && (out.Err == nil || out.Err.Code != entity.TooLarge):
			t.Errorf("guess %d: %v, %v; want a refusal, whether or not it is right", i+1, reply, out.Err)
		}
	}
}

func TestFriends_AutoAcceptRespectsLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("max_friends", 2)
	star := s.SignUp("star")
	do[*pb.SetFriendRulesResponse](s, star, "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE})
	for i := range 5 {
		s.Try(caller(1, fmt.Sprint("fan", i)), "Friends.SendRequest", &pb.SendFriendRequest{UserId: "star"})
	}
	if n := len(do[*pb.ListFriendsResponse](s, star, "Friends.List", &pb.ListFriendsRequest{}).Friends); n != 2 {
		t.Errorf("star has %d friends, want 2", n)
	}
}
