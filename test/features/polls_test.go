package features_test

import (
	"testing"

	"kith.example/actors/pb"
)

func TestPolls_ManyPollsDoNotPreventClearing(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	s.SetLimits(clearingPolicy)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
	for range 2000 {
		do[*pb.CreatePollResponse](s, bob, "Polls.Create", &pb.CreatePollRequest{ConversationId: ab, Question: "?", Options: []string{"a"}, Seconds: 2_000_000})
	}
	do[*pb.ClearDirectResponse](s, alice, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: ab})
}

func TestPolls_BlockHidesVoteInTribe(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	seq := p.run("ann", "Polls.Create", `conversation_id: %d question: "Who comes?" options: "I do"`, tribe).(*pb.CreatePollResponse).Seq
	p.run("bob", "Polls.Vote", "conversation_id: %d seq: %d options: 1", tribe, seq)
	p.run("bob", "Privacy.Block", `user_id: "cat"`)
	for who, want := range map[string]int{"ann": 1, "bob": 1, "cat": 0} {
		if got := p.run(who, "Polls.Voters", "conversation_id: %d seq: %d", tribe, seq).(*pb.PollVotersResponse).Voters; len(got) != want {
			t.Errorf("%s sees the voters %v, want %d", who, got, want)
		}
	}
}

func TestPolls_VoterPagesFitMinimumLimits(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 110)
	poll := do[*pb.CreatePollResponse](d.server, d.people[0], "Polls.Create", &pb.CreatePollRequest{
		ConversationId: d.tribe,
		Question:       "Who?",
		Options:        []string{"I"},
	}).Seq
	for _, p := range d.people {
		do[*pb.PollVoteResponse](d.server, p, "Polls.Vote", &pb.PollVoteRequest{ConversationId: d.tribe, Seq: poll, Options: []uint32{1}})
	}
	d.Block(d.people[7], d.people[1])
	d.SetLimit("query_asks", 200)
	n := 0
	for cursor, more := "", true; more; more = cursor != "" {
		page := do[*pb.PollVotersResponse](d.server, d.people[1], "Polls.Voters", &pb.PollVotersRequest{ConversationId: d.tribe, Seq: poll, Cursor: cursor})
		n = n + len(page.Voters)
		cursor = page.Cursor
	}
	if n != 109 {
		t.Errorf("the pages have %d voters, want 109", n)
	}
}

func TestPolls_VisitorSeesOnlyPublicPolls(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	ask := func(readers string) uint64 {
		return p.run("ann", "Polls.Create", `conversation_id: %d question: "Where?" options: "here" readers {kind: %s}`,
			tribe, readers).(*pb.CreatePollResponse).Seq
	}
	public, inner := ask("PUBLIC"), ask("MEMBERS")
	got := p.run("eve", "Polls.List", "conversation_id: %d seqs: [%d, %d]", tribe, public, inner).(*pb.ListPollsResponse).Polls
	if len(got) != 1 || got[0].Seq != public || got[0].Result == nil {
		t.Errorf("a visitor gets %v, want the public poll with its result", got)
	}
}
