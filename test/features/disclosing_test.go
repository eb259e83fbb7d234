package features_test

import (
	"strings"
	"testing"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/geo"
)

// What people have done in one setting is not shown in another, and what is hidden takes nothing from the others.

func TestAMentionDoesNotTellWhetherAStrangerIsAMinorOrHasBlocked(t *testing.T) {
	s := newServer(t)
	eve, adult, minor, blocker := s.signUp("eve"), s.signUp("ann"), s.signUp("mia"), s.signUp("bob")
	s.turnsOutAMinor(minor)
	s.block(blocker, eve)
	alone := do[*pb.CreateGroupResponse](s, eve, "Groups.Create", &pb.CreateGroupRequest{Name: "notes"}).ConversationId
	for _, c := range []entity.Caller{adult, minor, blocker} {
		do[*pb.ChangeProfileResponse](s, c, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &c.User})
		seq := do[*pb.SendResponse](s, eve, "Messages.Send", &pb.SendRequest{ConversationId: alone, Content: mentioning(c.User)}).Seq
		if got := serverCalls[*pb.OriginalResponse](s, eve, &pb.OriginalRequest{ConversationId: alone, Seq: seq}).Text; got != "@somebody" {
			t.Errorf("a mention of %s leaves as %q, want the same for all strangers", c.User, got)
		}
	}
}

func TestAKeyReadsNoMessageInTheAdminLog(t *testing.T) {
	s := newServer(t)
	s.with(map[string]any{"admin_log_originals": true})
	ann, key := s.signUp("ann"), entity.KeyCaller(1, "shop", "")
	tribe := s.openTribe(ann)
	do[*pb.RevokeResponse](s, key, "Messages.Revoke", &pb.RevokeRequest{ConversationId: tribe, Seq: s.send(ann, tribe, "canary")})
	if got := s.adminLog(key, tribe); strings.Contains(got, "canary") || !strings.Contains(s.adminLog(ann, tribe), "canary") {
		t.Errorf("the key reads %s; want the words only for the owner", got)
	}
}

func TestVotesAndAnswersForAFewAreNotShownToAll(t *testing.T) {
	chosen := func(ids ...string) *pb.Readers { return &pb.Readers{Kind: pb.Readers_CHOSEN, UserIds: ids} }
	o := newOuting(t, 4, &pb.CreateGatheringRequest{Readers: chosen("person1")})
	author, guest := o.people[0], o.people[1]
	poll := do[*pb.CreatePollResponse](o.server, author, "Polls.Create", &pb.CreatePollRequest{ConversationId: o.tribe, Question: "Quit?", Options: []string{"yes", "no"}, Readers: chosen("person1")}).Seq
	do[*pb.PollVoteResponse](o.server, guest, "Polls.Vote", &pb.PollVoteRequest{ConversationId: o.tribe, Seq: poll, Options: []uint32{1}})
	o.answer(guest, pb.Attendance_GOING)
	for _, seq := range []uint64{o.seq, poll} {
		do[*pb.ChangePostResponse](o.server, author, "Posts.Change", &pb.ChangePostRequest{ConversationId: o.tribe, Seq: seq, Readers: chosen("person1", "person2")})
		if _, refused := o.try(author, "Posts.Change", &pb.ChangePostRequest{ConversationId: o.tribe, Seq: seq, Readers: &pb.Readers{Kind: pb.Readers_MEMBERS}}); refused == nil {
			t.Errorf("post %d is shown to all members, with its answer", seq)
		}
	}
}

func TestHiddenPostsDoNotEmptyTheFirstPageOfAVisitor(t *testing.T) {
	d := newDiscussion(t, 2)
	for i := range 251 {
		kind := pb.Readers_ONLY_ME
		if i == 0 {
			kind = pb.Readers_PUBLIC
		}
		do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{ConversationId: d.tribe, Content: say("hi"), Readers: &pb.Readers{Kind: kind}})
	}
	if page := do[*pb.ListPostsResponse](d.server, d.signUp("visitor"), "Posts.List", &pb.ListPostsRequest{ConversationId: d.tribe}); len(page.Posts) == 0 {
		t.Errorf("the first page is %v", page)
	}
}

func TestHiddenGatheringsDoNotUseUpThoseForAll(t *testing.T) {
	o := newOuting(t, 7, &pb.CreateGatheringRequest{})
	for _, p := range o.people[1:6] {
		for range 20 {
			o.try(p, "Gatherings.Create", o.complete(&pb.CreateGatheringRequest{Readers: &pb.Readers{Kind: pb.Readers_ONLY_ME}}))
		}
	}
	do[*pb.CreateGatheringResponse](o.server, o.people[6], "Gatherings.Create", o.complete(&pb.CreateGatheringRequest{}))
}

func TestAMinorGetsThePointOfAPlaceOnlyAsAMember(t *testing.T) {
	s := newServer(t)
	ann, mia := s.signUp("ann"), s.signUp("mia")
	s.turnsOutAMinor(mia)
	channel := s.openChannel(ann)
	s.puts("ann", channel, geo.Point{Lat: 52.5, Lng: 13.4}, 0)
	get := &pb.GetPlaceRequest{ConversationId: channel}
	if got := do[*pb.GetPlaceResponse](s, mia, "Places.Get", get); got.Place != nil {
		t.Errorf("a minor who has found the channel gets %v", got)
	}
	if s.joins("mia", channel); do[*pb.GetPlaceResponse](s, mia, "Places.Get", get).Place == nil {
		t.Error("a member does not get it")
	}
}
