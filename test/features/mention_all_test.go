package features_test

import (
	"bytes"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const sendMentionAll = `conversation_id: %d content {text {text: "@all" entities {type: "mention_all" length: 4}}}`

func TestMentionAll_CountsOmitOnlyBlockedAuthors(t *testing.T) {
	t.Parallel()
	const rounds = 40
	p := newPushFixture(t, "large_above", 2, "small_below", 2)
	p.OnEvent = nil
	p.run("ann", "Groups.SetRole", `conversation_id: %d user_id: "cat" role: ADMIN`, p.group)
	wantMentions := func(when string, want uint32) {
		t.Helper()
		if got := p.run("bob", "Receipts.MarkRead", "conversation_id: %d", p.group).(*pb.MarkReadResponse).Mentions; got != want {
			t.Errorf("%s: mentions = %d, want %d", when, got, want)
		}
	}
	var first uint64
	for round := range rounds {
		for _, author := range []string{"ann", "ann", "cat"} {
			seq := p.run(author, "Messages.Send", sendMentionAll, p.group).(*pb.SendResponse).Seq
			if round == 0 {
				first = seq
			}
			p.WaitAndSettle(10 * time.Minute)
		}
		for range 30 { // The mentions span several bitmap blocks.
			p.say("ann", p.group, "roses")
		}
	}
	p.run("bob", "Privacy.Block", `user_id: "eve"`)
	wantMentions("after blocking a stranger", 3*rounds)
	p.run("bob", "Privacy.Block", `user_id: "cat"`)
	wantMentions("after blocking an author", 2*rounds)
	p.run("bob", "Privacy.Unblock", `user_id: "eve"`)
	wantMentions("with fewer blocks than authors", 2*rounds)
	p.run("cat", "Messages.Edit", `conversation_id: %d seq: %d content {text {text: "hi"}}`, p.group, first)
	wantMentions("after the blocked author's edit", 2*rounds)
	p.run("cat", "Groups.Leave", "conversation_id: %d", p.group)
	wantMentions("after the blocked author has left", 2*rounds)
	p.run("bob", "Privacy.Unblock", `user_id: "cat"`)
	wantMentions("without blocks", 3*rounds-1)
}

func TestMentionAll_BlockAppliesWithoutStoredAuthor(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "large_above", 2, "small_below", 2)
	p.OnEvent = nil
	p.run("ann", "Messages.Send", sendMentionAll, p.group)
	var deletions []entity.Write
	mentioned := pb.MessageBitmapKey{Mark: 2}.AppendTo(nil)
	_ = p.Rows().Scan(nil, nil, false, func(key, _ []byte) bool { // In-memory scans never fail.
		if table, _ := p.Registry.TableOf(key); table == "MessageBitmap" && !bytes.HasSuffix(key, mentioned) {
			deletions = append(deletions, entity.Write{Key: bytes.Clone(key)})
		}
		return true
	})
	if len(deletions) != 1 {
		t.Fatalf("got %d rows of authors, want 1", len(deletions))
	}
	p.Rows().Commit(deletions)
	for i, blocked := range []string{"eve", "ann"} {
		p.run("bob", "Privacy.Block", "user_id: %q", blocked)
		list := p.run("bob", "Dialogs.List", "totals: true").(*pb.ListDialogsResponse)
		if got, want := int(list.Totals.GetMentions()), 1-i; got != want {
			t.Errorf("after blocking %s: mentions = %d, want %d", blocked, got, want)
		}
	}
}
