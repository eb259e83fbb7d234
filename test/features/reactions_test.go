package features_test

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestReactions_NeedEmojiAndNamesNeedVisibleText(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	alice := s.SignUp("alice")
	team := s.CreateGroup(alice)
	seq := s.Send(alice, team, "hello")
	for emoji, want := range map[string]bool{
		"👍🏽":              true,
		"👩\u200d👩\u200d👧": true,
		"1️⃣":             true,
		"ℹ️":              true,
		"🇩🇪":              true,
		"win.example":     false,
		"👍0800123":        false,
		"加我":              false,
	} {
		if _, refused := s.Try(alice, "Reactions.React", &pb.ReactRequest{ConversationId: team, Seq: seq, Emoji: []string{emoji}}); (refused == nil) != want {
			t.Errorf("the reaction %q gets %v", emoji, refused)
		}
	}
	for name, want := range map[string]bool{"علی\u200cرضا": true, "🌷": true, "\u3164": false, " \u200b": false, "\u202eabc": false} {
		if _, refused := s.Try(alice, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &name}); (refused == nil) != want {
			t.Errorf("the name %q gets %v", name, refused)
		}
	}
}

func TestReactions_LeaveRoomForLikes(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	d.SetLimit("max_reactions_by_message", 2)
	do[*pb.SetPrivacyResponse](d.server, d.people[0], "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY})
	var page uint64
	for _, p := range d.people[1:] {
		page = do[*pb.FollowResponse](d.server, p, "Pages.Follow", &pb.FollowRequest{UserId: d.people[0].User}).ConversationId
	}
	post := d.Send(d.people[0], page, "look")
	react := func(c entity.Caller, emoji ...string) bool {
		_, refused := d.Try(c, "Reactions.React", &pb.ReactRequest{ConversationId: page, Seq: post, Emoji: emoji})
		return refused == nil
	}
	if !react(d.people[1], "🎉", "👍") || react(d.people[2], "❤", "🛶") || !react(d.people[2], "❤") {
		t.Error("nobody can like the post any more, or other reactions have no limit")
	}
}

func TestReactions_TribesAndCommentsAllowOnlyLikes(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	for id, seq := range map[uint64]uint64{d.tribe: d.post, d.thread: d.Send(d.people[0], d.thread, "well")} {
		if _, refused := d.Try(d.people[1], "Reactions.React", &pb.ReactRequest{ConversationId: id, Seq: seq, Emoji: []string{"❤", "🎉"}}); refused == nil {
			t.Errorf("a reaction that nobody is shown is taken in %d", id)
		}
	}
}
