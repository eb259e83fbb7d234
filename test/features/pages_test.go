package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestPages_FormerFollowerReadsAsStranger(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	page := do[*pb.OpenPageResponse](s, ann, "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	s.follow(bob, "ann")
	_, _ = s.Try(ann, "Pages.Accept", &pb.AcceptFollowerRequest{UserId: "bob"}) // Fails if the page needs no approval.
	s.Send(ann, page, "canary for followers")
	diary := s.Send(ann, page, "canary for nobody")
	address := func(kind pb.Readers_Kind) {
		do[*pb.ChangePostResponse](s, ann, "Posts.Change", &pb.ChangePostRequest{ConversationId: page, Seq: diary, Readers: &pb.Readers{Kind: kind}})
	}
	address(pb.Readers_ONLY_ME)
	if strings.Count(fmt.Sprint(s.texts(bob, page)), "canary") != 1 {
		t.Fatalf("a follower reads %q", s.texts(bob, page))
	}
	s.Block(ann, bob)
	address(pb.Readers_MEMBERS)
	if strings.Contains(fmt.Sprint(s.texts(bob, page)), "canary") || s.canForward(bob, page, diary) {
		t.Errorf("after the block they read %q, or can forward it", s.texts(bob, page))
	}
}

func TestPages_HiddenFollowsAreInNoList(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	star := s.SignUp("star")
	for _, c := range []entity.Caller{ann, star} {
		for _, act := range []pb.PrivacyAction{pb.PrivacyAction_FOLLOW, pb.PrivacyAction_SEE_FOLLOWS} {
			do[*pb.SetPrivacyResponse](s, c, "Privacy.Set", &pb.SetPrivacyRequest{Act: act, Audience: pb.Audience_EVERYBODY})
		}
	}
	do[*pb.FollowResponse](s, ann, "Pages.Follow", &pb.FollowRequest{UserId: "star"})
	do[*pb.FollowResponse](s, star, "Pages.Follow", &pb.FollowRequest{UserId: "ann"})
	listed := func(c entity.Caller) int {
		return len(do[*pb.ListFollowersResponse](s, c, "Pages.Followers", &pb.ListFollowersRequest{UserId: "star"}).UserIds) +
			len(do[*pb.ListFollowedResponse](s, c, "Pages.Followed", &pb.ListFollowedRequest{UserId: "star"}).UserIds)
	}
	before := listed(bob)
	do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_FOLLOWS, Audience: pb.Audience_NOBODY})
	if got := []int{before, listed(bob), listed(ann), listed(star)}; !slices.Equal(got, []int{2, 0, 2, 2}) {
		t.Errorf("bob before and after, ann and the star find her in %v lists", got)
	}
}
