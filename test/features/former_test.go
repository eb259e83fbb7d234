package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// This file is about what is left of a tie that has ended.

func TestAFormerFollowerReadsAPageAsAStranger(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	page := do[*pb.OpenPageResponse](s, ann, "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	s.follow(bob, "ann")
	_, _ = s.try(ann, "Pages.Accept", &pb.AcceptFollowerRequest{UserId: "bob"}) // Not every page asks.
	s.send(ann, page, "canary for followers")
	diary := s.send(ann, page, "canary for nobody")
	address := func(kind pb.Readers_Kind) {
		do[*pb.ChangePostResponse](s, ann, "Posts.Change", &pb.ChangePostRequest{ConversationId: page, Seq: diary, Readers: &pb.Readers{Kind: kind}})
	}
	if address(pb.Readers_ONLY_ME); strings.Count(fmt.Sprint(s.texts(bob, page)), "canary") != 1 {
		t.Fatalf("a follower reads %q", s.texts(bob, page))
	}
	s.block(ann, bob)
	if address(pb.Readers_MEMBERS); strings.Contains(fmt.Sprint(s.texts(bob, page)), "canary") || s.forwards(bob, page, diary) {
		t.Errorf("after the block they read %q, or can forward it", s.texts(bob, page))
	}
}

func TestTheWordsOfAnErasedPersonStayOnTheServer(t *testing.T) {
	s := newServer(t)
	s.with(map[string]any{"account_delete_messages": false})
	team, all := s.joined(2)
	req := &pb.OriginalRequest{ConversationId: team, Seq: s.send(all[1], team, "canary")}
	serverCalls[*pb.OriginalResponse](s, all[0], req)
	s.deleteAccount(all[1])
	s.after(time.Minute)
	call, _ := s.reg.OwnCall(all[0], req)
	if out, _ := s.Call(call); out.Err == nil || out.Err.Code != entity.Denied {
		t.Errorf("it leaves as %v, %v", out.Reply, out.Err)
	}
}
