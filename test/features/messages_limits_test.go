package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestMessages_MaximumForwardFitsLargeGroup(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, who := s.createGroupOfSize(400)
	other := do[*pb.CreateGroupResponse](s, who[0], "Groups.Create", &pb.CreateGroupRequest{Name: "other"}).ConversationId
	var seqs, hidden []uint64
	for i := range 300 {
		seqs = append(seqs, s.Send(who[0], other, fmt.Sprint(i)))
	}
	seqs, hidden = seqs[:100], seqs[100:]
	for len(hidden) > 0 {
		do[*pb.DeleteResponse](s, who[0], "Messages.Delete", &pb.DeleteRequest{ConversationId: other, Seqs: hidden[:100]})
		hidden = hidden[100:]
	}
	do[*pb.ForwardResponse](s, who[0], "Messages.Forward", &pb.ForwardRequest{ConversationId: other, Seqs: seqs, ToConversationId: team})
	page := do[*pb.HistoryResponse](s, who[1], "Messages.History", &pb.HistoryRequest{ConversationId: team, Limit: 100})
	if len(page.Events) != 100 {
		t.Errorf("%d messages arrived, want 100", len(page.Events))
	}
}

func TestMessages_RepeatedForwardingIsLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, who := s.createGroupOfSize(2)
	seq := s.Send(who[0], team, "again")
	forward := func(c entity.Caller, seqs ...uint64) *entity.Error {
		_, refused := s.Try(c, "Messages.Forward", &pb.ForwardRequest{ConversationId: team, Seqs: seqs, ToConversationId: team})
		return refused
	}
	for range 99 {
		if refused := forward(who[0], seq); refused != nil {
			t.Fatal(refused)
		}
	}
	// Too many at once: the copies above the limit are revoked.
	if refused := forward(who[0], seq, seq, seq); refused != nil {
		t.Fatal(refused)
	}
	if refused := forward(who[0], seq); refused == nil || refused.Code != entity.TooLarge {
		t.Errorf("the message was forwarded above the limit: %v", refused)
	}
	if refused := forward(who[0], seq+1); refused != nil { // The copies of a copy are not counted.
		t.Fatal(refused)
	}
	if n := s.CountRowsWith("again"); n != 1+100 {
		t.Errorf("the text is in %d rows, want the message and a hundred copies", n)
	}
	if refused := forward(who[1], seq+1); refused != nil || s.CountRowsWith("again") != 1+101 {
		t.Errorf("somebody else cannot forward it: %v", refused)
	}
	do[*pb.RevokeResponse](s, who[0], "Messages.Revoke", &pb.RevokeRequest{ConversationId: team, Seq: seq})
	if n := s.CountRowsWith("again"); n != 0 {
		t.Errorf("the text that was revoked is in %d rows, want 0", n)
	}
}

func TestMessages_AllCopiesAreDeletedWithOriginal(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(clearingPolicy)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
	hoard := s.CreateGroup(bob)
	for range 10 {
		s.forwardTo(bob, ab, hoard, slices.Repeat([]uint64{s.Send(bob, ab, "filler")}, 100)...)
	}
	s.forwardTo(bob, ab, hoard, s.Send(alice, ab, "tulips"))
	do[*pb.ClearDirectResponse](s, alice, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: ab})
	if n := s.CountRowsWith("tulips"); n != 0 {
		t.Errorf("the text is in %d rows, want 0", n)
	}
}

func TestMessages_MentionsAreErasedWithinMinimumLimits(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("step_reads", 2000)
	team, all := s.createGroupOfSize(41)
	content := pb.TextContent("tulips")
	for _, m := range all[1:] {
		content.GetText().Entities = append(content.GetText().Entities, &pb.TextEntity{Type: "mention", Length: 1, Value: m.User})
	}
	for range 50 {
		do[*pb.SendResponse](s, all[0], "Messages.Send", &pb.SendRequest{ConversationId: team, Content: content})
	}
	s.DeleteAccount(all[0])
	if n := s.CountRowsWith("tulips"); n != 0 {
		t.Errorf("the text is in %d rows, want 0", n)
	}
}

func TestMessages_ForwardingTooManyAlbumsGivesAdvice(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	album := &pb.Album{}
	for range 10 {
		album.Items = append(album.Items, &pb.Album_Item{Type: &pb.Album_Item_Image{Image: s.uploadImage(ann).GetImage()}})
	}
	req := &pb.ForwardRequest{ConversationId: s.CreateGroup(ann), ToConversationId: s.CreateGroup(ann)}
	for range 100 {
		sent := do[*pb.SendResponse](s, ann, "Messages.Send", &pb.SendRequest{
			ConversationId: req.ConversationId,
			Content:        &pb.Content{Type: &pb.Content_Album{Album: album}},
		})
		req.Seqs = append(req.Seqs, sent.Seq)
	}
	if _, refused := s.Try(ann, "Messages.Forward", req); refused == nil || !strings.Contains(refused.Msg, "select fewer") {
		t.Errorf("she gets %v", refused)
	}
	s.forwardTo(ann, req.ConversationId, req.ToConversationId, req.Seqs[:30]...)
}

func TestMessages_ForwardsHaveQuotaAndAreRevokedInBulk(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("max_forwards_per_day", 300)
	ann, mal := s.SignUp("ann"), s.SignUp("mal")
	group, own := s.CreateGroup(ann), s.CreateGroup(mal)
	s.Join(mal, group)
	seq := s.Send(ann, group, "a secret")
	seqs := slices.Repeat([]uint64{s.Send(ann, group, "another secret")}, 100)
	s.forwardTo(mal, group, own, seqs...)
	s.forwardTo(mal, group, own, slices.Repeat([]uint64{seq}, 100)...)
	s.forwardTo(mal, group, own, slices.Repeat([]uint64{s.Send(mal, group, "his own")}, 100)...)
	if s.canForward(mal, group, s.Send(ann, group, "one too many")) {
		t.Error("he forwards more than his daily quota")
	}
	page, err := s.Call(&entity.Call{Method: s.Registry.ByName("Messages.RevokeCopiesPage"), To: entity.Conversation(ann.Tenant, group), Caller: ann,
		Req: &pb.RevokeCopiesPageRequest{From: seq, Through: seq + 1}})
	if err != nil || len(page.Tells) != 10 {
		t.Errorf("200 copies in one conversation take %d tells: %v", len(page.Tells), err)
	}
}
