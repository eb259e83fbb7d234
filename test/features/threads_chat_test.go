package features_test

import (
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func openThreadOf(s *server, c entity.Caller, group, root uint64) uint64 {
	s.T.Helper()
	request := &pb.GetThreadRequest{ConversationId: group, Seq: root}
	return do[*pb.GetThreadResponse](s, c, "Threads.Open", request).Thread.ThreadId
}

func TestThreads_TypingFollowsTheRulesOfTheGroup(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	reader := s.SignUp("reader")
	blocked := s.SignUp("blocked")
	discreet := s.SignUp("discreet")
	newcomer := s.SignUp("newcomer")
	create := &pb.CreateGroupRequest{Name: "team", JoinRule: pb.JoinRule_OPEN, HistoryHidden: true}
	group := do[*pb.CreateGroupResponse](s, ann, "Groups.Create", create).ConversationId
	for _, member := range []entity.Caller{reader, blocked, discreet} {
		s.Join(member, group)
	}
	s.Block(ann, blocked)
	do[*pb.SetDiscreetResponse](s, discreet, "Modes.SetDiscreet", &pb.SetDiscreetRequest{ConversationId: group, On: true})
	thread := openThreadOf(s, ann, group, s.Send(ann, group, "Lunch?"))
	s.Join(newcomer, group)

	audienceOf := func(typist entity.Caller) []uint64 {
		var audience []uint64
		s.OnEvent = func(e *entity.Event) {
			if _, ok := e.Body.(*pb.Typed); ok && e.Ref.ID == thread && e.By == typist.User {
				audience = e.Audience.Users
			}
		}
		do[*pb.TypeResponse](s, typist, "Typing.Type", &pb.TypeRequest{ConversationId: thread})
		return audience
	}
	want := slices.Sorted(slices.Values([]uint64{ann.Number, reader.Number}))
	if got := audienceOf(ann); !slices.Equal(got, want) {
		t.Errorf("audience = %v, want %v", got, want)
	}
	if got := audienceOf(discreet); len(got) != 0 {
		t.Errorf("audience of a discreet member = %v, want none", got)
	}
	rows := s.CountRows("Member")
	audienceOf(reader)
	if s.CountRows("Member") != rows {
		t.Error("typing has recorded the user in the thread")
	}
	if _, err := s.Try(newcomer, "Typing.Type", &pb.TypeRequest{ConversationId: thread}); err == nil {
		t.Error("a member who cannot read the thread can type in it")
	}
}

func TestThreads_MembersVoteInAPoll(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner := s.SignUp("owner")
	bob := s.SignUp("bob")
	cat := s.SignUp("cat")
	group := s.CreateGroup(owner)
	s.Join(bob, group)
	s.Join(cat, group)
	thread := openThreadOf(s, bob, group, s.Send(bob, group, "Lunch?"))
	create := &pb.CreatePollRequest{ConversationId: thread, Question: "Where?", Options: []string{"Pier", "Park"}}
	poll := do[*pb.CreatePollResponse](s, bob, "Polls.Create", create).Seq
	vote := &pb.PollVoteRequest{ConversationId: thread, Seq: poll, Options: []uint32{2}}
	voters := &pb.PollVotersRequest{ConversationId: thread, Seq: poll}
	closePoll := &pb.ClosePollRequest{ConversationId: thread, Seq: poll}

	do[*pb.PollVoteResponse](s, cat, "Polls.Vote", vote)
	s.Block(cat, owner) // As in the group, a block hides no voter.
	if got := do[*pb.PollVotersResponse](s, owner, "Polls.Voters", voters).Voters; len(got) != 1 || got[0].UserId != "cat" {
		t.Errorf("voters = %v, want cat", got)
	}
	if _, err := s.Try(cat, "Polls.Close", closePoll); err == nil {
		t.Error("a member can close another member's poll")
	}

	do[*pb.LeaveResponse](s, cat, "Groups.Leave", &pb.LeaveRequest{ConversationId: group})
	for _, outsider := range []entity.Caller{cat, s.SignUp("stranger")} {
		if _, err := s.Try(outsider, "Polls.Vote", &pb.PollVoteRequest{ConversationId: thread, Seq: poll}); err == nil {
			t.Errorf("%s can retract a vote", outsider.User)
		}
		if _, err := s.Try(outsider, "Polls.Voters", voters); err == nil {
			t.Errorf("%s can list the voters", outsider.User)
		}
	}

	do[*pb.ClosePollResponse](s, owner, "Polls.Close", closePoll)
	list := &pb.ListPollsRequest{ConversationId: thread, Seqs: []uint64{poll}}
	result := do[*pb.ListPollsResponse](s, bob, "Polls.List", list).Polls[0].Result
	if !result.Closed || !slices.Equal(result.Votes, []uint32{0, 1}) {
		t.Errorf("result = %v, want a closed poll with one vote for the park", result)
	}
}
