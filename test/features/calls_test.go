package features_test

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// joinCall starts or joins a conversation's call, and returns its ID.
func (s *server) joinCall(who entity.Caller, conversation uint64) uint64 {
	s.T.Helper()
	return do[*pb.JoinCallResponse](s, who, "Calls.Join", &pb.JoinCallRequest{ConversationId: conversation}).Call.CallId
}

// callRings starts and cancels a call, and reports whether it rang for callee.
func (s *server) callRings(who, callee entity.Caller, conversation uint64) bool {
	s.T.Helper()
	id := s.joinCall(who, conversation)
	ringing := do[*pb.ListIncomingCallsResponse](s, callee, "Calls.ListIncoming", &pb.ListIncomingCallsRequest{}).Calls
	do[*pb.LeaveCallResponse](s, who, "Calls.Leave", &pb.LeaveCallRequest{ConversationId: conversation, CallId: id})
	return len(ringing) > 0
}

func TestCalls_UnansweredCallsAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	first, second := s.CreateGroup(ann), s.CreateGroup(ann)
	s.Join(bob, first)
	s.Join(bob, second)
	ringTimes := func(n int) {
		t.Helper()
		for i := range n {
			if !s.callRings(ann, bob, first) {
				t.Fatalf("call %d does not ring", i+1)
			}
		}
	}

	ringTimes(9)
	s.joinCall(ann, first)
	answered := s.joinCall(bob, first) // The answer resets the count.
	do[*pb.LeaveCallResponse](s, bob, "Calls.Leave", &pb.LeaveCallRequest{ConversationId: first, CallId: answered})
	ringTimes(10)

	if _, err := s.Try(ann, "Calls.Join", &pb.JoinCallRequest{ConversationId: first}); err == nil || err.Reason != "too_many_unanswered_calls" {
		t.Fatalf("the eleventh call returns %v, want too_many_unanswered_calls", err)
	}
	if s.callRings(ann, bob, second) {
		t.Error("another group bypasses the limit")
	}
	if !s.callRings(bob, ann, first) {
		t.Error("the called user cannot call back")
	}
	s.Wait(time.Hour)
	ringTimes(1)
}

func TestCalls_OnlyAcquaintancesRingInNewChat(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	eve := s.SignUp("eve")
	group := s.CreateGroup(ann)
	s.Join(bob, group)
	open := func(who entity.Caller, via uint64) uint64 {
		return do[*pb.OpenDirectResponse](s, who, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob", ConversationId: via}).ConversationId
	}
	do[*pb.SetPrivacyResponse](s, bob, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_ACQUAINTED})
	if !s.callRings(ann, bob, open(ann, group)) {
		t.Error("a call from a member of the same group does not ring")
	}
	do[*pb.SetPrivacyResponse](s, bob, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_EVERYBODY})
	if s.callRings(eve, bob, open(eve, 0)) {
		t.Error("a stranger's call rings")
	}
}

func TestCalls_SignalWritesNothing(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	group := s.CreateGroup(ann)
	s.Join(bob, group)
	s.joinCall(ann, group)
	call, _ := s.Registry.NewInternalCall(bob, &pb.SignalCallRequest{ConversationId: group, CallId: s.joinCall(bob, group), To: 1, Body: "v=0"})
	out, err := s.Call(call)
	if err != nil || len(out.Signals) != 1 || len(out.Writes) != 0 {
		t.Errorf("Signal sends %d signals and writes %d rows (errors: %v, %v), want 1 and 0", len(out.Signals), len(out.Writes), err, out.Err)
	}
}

func TestCalls_AnsweringACallBackResetsTheLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	direct := do[*pb.OpenDirectResponse](s, ann, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
	do[*pb.AcceptDirectResponse](s, bob, "Directs.Accept", &pb.AcceptDirectRequest{ConversationId: direct})
	for range 10 {
		s.callRings(ann, bob, direct)
	}
	s.joinCall(bob, direct)
	answered := s.joinCall(ann, direct)
	do[*pb.LeaveCallResponse](s, ann, "Calls.Leave", &pb.LeaveCallRequest{ConversationId: direct, CallId: answered})
	if !s.callRings(ann, bob, direct) {
		t.Error("a call after the call back does not ring")
	}
}
