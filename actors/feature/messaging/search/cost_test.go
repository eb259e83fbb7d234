package search_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// effort runs a search and returns its Result, which includes the rows and bytes read.
func (n *node) effort(user string, in uint64, words string) entity.Result {
	call, _ := n.host.Registry.NewInternalCall(entity.UserCaller(n.tenant, user, "phone"), &pb.SearchWithinRequest{
		ConversationId: in,
		Filter:         &pb.SearchFilter{Words: words},
	})
	done := make(chan entity.Result, 1)
	n.host.Submit(call, func(r entity.Result) { done <- r })
	return <-done
}

// Hidden posts must not affect how much a search reads. Otherwise an attacker could use response times to guess a
// hidden word letter by letter.
func TestCost_IndependentOfHiddenPosts(t *testing.T) {
	for _, later := range []int{0, 40} { // Search the log first, and then the index.
		n := newNode(t)
		in := n.tribe("ann", "eve")
		do[*pb.JoinResponse](n, "bob", &pb.JoinRequest{ConversationId: in})
		thread := n.discuss("ann", in, "hello", pb.Readers_MEMBERS)
		n.discuss("ann", in, "secret1", pb.Readers_ONLY_ME)
		n.discuss("ann", in, "secret2", pb.Readers_FRIENDS)
		n.say("bob", in, 1, "secret3")
		n.say("bob", thread, 1, "secret4")
		do[*pb.BlockResponse](n, "bob", &pb.BlockRequest{UserId: "eve"})
		n.say("ann", in, later, "queue")
		n.say("ann", thread, later, "queue")
		n.settle()
		n.catchUp()
		for _, format := range []string{"secret%d", "secret%d qqz"} {
			read := func(guess int) string {
				r := n.effort("eve", in, fmt.Sprintf(format, guess))
				return fmt.Sprintf("%d rows of %d bytes (%v)", r.Rows, r.Bytes, r.Err)
			}
			for guess := 1; guess <= 4; guess++ {
				if right, wrong := read(guess), read(9); right != wrong {
					t.Errorf("%d later: "+format+" reads %s, and a wrong guess %s", later, guess, right, wrong)
				}
			}
		}
	}
}

func TestCost_SlowQueryTimesOut(t *testing.T) {
	n := newNode(t)
	in := n.group("ann")
	n.say("ann", in, 600, "hello") // These messages are not indexed, so the search reads them all.
	n.clock.stride.Store(int64(11 * time.Second))
	defer n.clock.stride.Store(0)
	if r := n.effort("ann", in, "x"); r.Err == nil || r.Err.Code != entity.Overloaded {
		t.Errorf("it gets %v, want overloaded", r.Err)
	}
}

// BenchmarkTribe looks for a word that is in none of 8,000 posts of 500 authors, nor in the five comments under 200 of them.
func BenchmarkTribe(b *testing.B) {
	n := newNode(b)
	in := n.tribe("ann", "eve")
	author := func(i int) string { return fmt.Sprint("author", i%500) }
	for i := range 500 {
		do[*pb.JoinResponse](n, author(i), &pb.JoinRequest{ConversationId: in})
	}
	for i := range 7800 {
		n.say(author(i), in, 1, "a walk by the harbour")
	}
	for i := range 200 {
		thread := n.discuss(author(i), in, "who comes?", pb.Readers_MEMBERS)
		for j := range 5 {
			n.say(author(5*i+j), thread, 1, "I do")
		}
	}
	n.settle()
	n.catchUp()
	for b.Loop() {
		b.ReportMetric(float64(n.effort("eve", in, "owl").Rows), "rows/op")
	}
}

// Eve posts enough words to fill an index row. The number of her words that fit must not depend on whether a hidden
// post contains one of them.
func TestIndex_HiddenPostDoesNotAffectOthers(t *testing.T) {
	listed := func(secret string) (words int) {
		n := newNode(t)
		in := n.tribe("ann", "eve")
		word := func(i int) string { return fmt.Sprintf("k%040d", i) }
		n.discuss("ann", in, word(1)+secret, pb.Readers_ONLY_ME)
		for i := 0; i < 1000; i += 5 {
			n.say("eve", in, 1, fmt.Sprintln(word(i), word(i+1), word(i+2), word(i+3), word(i+4)))
		}
		n.catchUp()
		for i := range 1000 {
			if n.indexHas(word(i)) {
				words++
			}
		}
		return words
	}
	if right, wrong := listed(""), listed("x"); right != wrong || right == 0 {
		t.Errorf("the index has %d of her words if she has guessed the hidden one, and otherwise %d", right, wrong)
	}
}

func TestCost_IndependentOfEditsAfterLeaving(t *testing.T) {
	for _, later := range []int{0, 40} { // Search the log first, and then the index.
		n := newNode(t)
		in := n.group("ann", "eve")
		seq := n.say("ann", in, 1, "the code is 1234")
		n.say("ann", in, later, "queue")
		do[*pb.LeaveResponse](n, "eve", &pb.LeaveRequest{ConversationId: in})
		do[*pb.EditResponse](n, "ann", &pb.EditRequest{ConversationId: in, Seq: seq, Content: text("the code is 5678")})
		n.settle()
		n.catchUp()
		if right, wrong := n.effort("eve", in, "5678"), n.effort("eve", in, "5679"); right.Err != nil || right.Rows != wrong.Rows {
			t.Errorf("%d later: the right guess reads %d rows (%v), and a wrong one %d", later, right.Rows, right.Err, wrong.Rows)
		}
	}
}

// BenchmarkThreads searches four tribes. Each has 150 threads of 25 comments, written by 200 users.
func BenchmarkThreads(b *testing.B) {
	n := newNode(b)
	author := func(i int) string { return fmt.Sprint("author", i%200) }
	for t := range 4 {
		in := do[*pb.CreateTribeResponse](n, "ann", &pb.CreateTribeRequest{
			RequestId:  fmt.Sprint(t),
			Name:       fmt.Sprint("Walks ", t),
			Visibility: pb.Conversation_PUBLIC,
		}).ConversationId
		for i := range 200 {
			do[*pb.JoinResponse](n, author(i), &pb.JoinRequest{ConversationId: in})
		}
		for i := range 150 {
			thread := n.discuss(author(i), in, "who comes?", pb.Readers_MEMBERS)
			for j := range 25 {
				n.say(author(25*i+j), thread, 1, "I do, if it does not rain by the harbour")
			}
		}
	}
	n.settle()
	n.catchUp()
	for b.Loop() {
		_, _, pages := n.findAll(author(0), 0, &pb.SearchFilter{Words: "owl"}, 0)
		b.ReportMetric(float64(pages), "pages/op")
	}
}
