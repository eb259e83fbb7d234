package search_test

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var games = flag.Int("games", 2, "number of random games in TestSearch_MatchesHistory")

// randomWorkload has users send, edit, delete, leave and rejoin at random, on a node that loses
// power and its index.
type randomWorkload struct {
	*node
	rng    *rand.Rand
	groups []uint64
	said   []sentMessage
}

// sentMessage is a message with a word that is unique to it.
type sentMessage struct {
	in, seq  uint64
	by, word string
}

var (
	players    = []string{"ann", "bob", "cat"} // Ann owns the groups, and never leaves.
	vocabulary = strings.Fields("tide tide tide boat boat gull net oar 港 лодка")
)

// History is the oracle: it shares nothing with search but the ReadScope.
func TestSearch_MatchesHistory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for seed := range uint64(*games) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := &randomWorkload{node: newNode(t, "step_reads", 2000+int(seed%2)*8000), rng: rand.New(rand.NewPCG(seed, 0))}
			g.groups = []uint64{g.group(players...), g.group(players...), g.group(players...)}
			for round := 0; round < 3 && !t.Failed(); round++ {
				for range 700 {
					g.act()
				}
				g.settle()
				g.catchUp()
				g.compare()
			}
		})
	}
}

func (g *randomWorkload) text() (content *pb.Content, word string) {
	g.requests++
	words := []string{fmt.Sprintf("only%dx", g.requests)}
	for range 3 {
		words = append(words, vocabulary[g.rng.IntN(len(vocabulary))])
	}
	return text(strings.Join(words, " ")), words[0]
}

// act performs a random action. Many actions are refused, and then have no effect.
func (g *randomWorkload) act() {
	who := players[g.rng.IntN(len(players))]
	in := g.groups[min(g.rng.IntN(5), 2)]
	old := sentMessage{in: in, by: who}
	if len(g.said) > 0 {
		old = g.said[g.rng.IntN(len(g.said))]
	}
	content, word := g.text()
	switch dice := g.rng.IntN(1000); {
	case dice < 3:
		g.cutPower()
	case dice < 4:
		g.must(g.host.RebuildIndex())
	case dice < 30:
		g.host.IndexSome()
	case dice < 35:
		g.host.Tick() // Trims the journal.
	case dice < 38:
		_, _ = g.try("ann", &pb.SetAutoDeleteRequest{ConversationId: in, Seconds: uint32(g.rng.IntN(2)) * 86400})
	case dice < 40:
		g.skip(25 * time.Hour)
	case dice < 45:
		_, _ = g.try(players[1+g.rng.IntN(2)], &pb.LeaveRequest{ConversationId: in})
	case dice < 70:
		_, _ = g.try(who, &pb.JoinRequest{ConversationId: in})
	case dice < 90:
		_, _ = g.try(who, &pb.DeleteRequest{ConversationId: old.in, Seqs: []uint64{old.seq}})
	case dice < 120:
		_, _ = g.try("ann", &pb.RevokeRequest{ConversationId: old.in, Seq: old.seq})
	case dice < 150:
		if _, err := g.try(old.by, &pb.EditRequest{ConversationId: old.in, Seq: old.seq, Content: content}); err == nil {
			g.said = append(g.said, sentMessage{old.in, old.seq, old.by, word})
		}
	default:
		if sent, err := g.try(who, &pb.SendRequest{ConversationId: in, Content: content}); err == nil {
			g.said = append(g.said, sentMessage{in, sent.(*pb.SendResponse).Seq, who, word})
		}
	}
}

// history returns all messages that a user can read in their dialogs.
func (g *randomWorkload) history(who string) (all []*pb.FoundMessage) {
	for _, d := range do[*pb.ListDialogsResponse](g.node, who, &pb.ListDialogsRequest{}).Dialogs {
		for after, more := uint64(0), true; more; {
			page := do[*pb.HistoryResponse](g.node, who, &pb.HistoryRequest{
				ConversationId: d.ConversationId,
				Where:          &pb.HistoryRequest_After{After: after},
				Limit:          100,
			})
			for _, e := range page.Events {
				var sent pb.MessageSent
				after = e.Seq
				if e.Type == 0x10 && proto.Unmarshal(e.Body, &sent) == nil && sent.Content != nil {
					all = append(all, &pb.FoundMessage{ConversationId: d.ConversationId, Seq: e.Seq, At: e.At, By: e.By, Excerpt: sent.Content.GetText().Text})
				}
			}
			more = page.MoreAfter
		}
	}
	return all
}

func (g *randomWorkload) compare() {
	for _, who := range players {
		all := g.history(who)
		middle := g.host.Now().UnixMilli()
		if len(all) > 0 {
			middle = all[len(all)/2].At
		}
		for _, sought := range []*pb.SearchFilter{
			{Words: "gull net"}, {Words: `"oar лодка"`}, {Words: "港 oar", From: "bob"}, {Words: "oar gull", Before: middle}, {Words: "oar gull", Since: middle},
			{Words: `"` + g.said[g.rng.IntN(len(g.said))].word + `"`}, {Words: `"boat tide gull"`},
		} {
			g.compareOne(who, sought, all)
		}
	}
	for _, s := range g.said {
		if !g.logHas(s.in, s.seq, s.word) && g.indexHas(s.word) {
			g.Errorf("the index still has %s", s.word)
		}
	}
}

func (g *randomWorkload) compareOne(who string, sought *pb.SearchFilter, all []*pb.FoundMessage) {
	wanted := strings.Fields(sought.Words)
	if sought.Words[0] == '"' {
		wanted = []string{strings.Trim(sought.Words, `"`)}
	}
	want := map[string]bool{}
	for _, m := range all {
		lacks := func(words string) bool { return !strings.Contains(" "+m.Excerpt+" ", " "+words+" ") }
		if !slices.ContainsFunc(wanted, lacks) && (sought.From == "" || m.By == sought.From) &&
			m.At >= sought.Since && (sought.Before == 0 || m.At < sought.Before) {
			want[m.Excerpt] = true
		}
	}
	found, last, _ := g.findAll(who, 0, sought, uint32(1+g.rng.IntN(30)))
	got := map[string]bool{}
	for i, m := range found {
		if got[m.Excerpt] || i > 0 && m.At > found[i-1].At {
			g.Errorf("%s finds %v twice or out of order with %v", who, m, sought)
		}
		got[m.Excerpt] = true
	}
	if !maps.Equal(got, want) || last.Unindexed > 0 {
		g.Errorf("%s finds %d messages with %v, and %d are not indexed; the history has %d", who, len(got), sought, last.Unindexed, len(want))
	}
}

func TestIndex_ReportsLagAndHidesDeleted(t *testing.T) {
	n := newNode(t)
	in := n.group("ann", "bob")
	secret := n.say("ann", in, 1, "the secret")
	n.say("ann", in, 40, "tide")
	n.catchUp()
	do[*pb.RevokeResponse](n, "ann", &pb.RevokeRequest{ConversationId: in, Seq: secret})
	n.say("ann", in, 1, "just now")
	if status, _ := n.host.IndexStatus(); !n.indexHas("secret") || status.Behind == 0 {
		t.Fatalf("the index is not behind: %+v", status)
	}
	n.wantFound("bob", "secret", 0)
	n.wantFound("bob", "just now", 1)

	for range 124 { // With more dialogs, a search reads less of each log.
		n.group("bob")
	}
	n.say("ann", in, 1, "kingfisher")
	n.say("ann", in, 100, "tide")
	if found, last, _ := n.findAll("bob", 0, &pb.SearchFilter{Words: "kingfisher"}, 0); len(found) > 0 || last.Unindexed == 0 {
		t.Errorf("bob finds %v, and %d are not indexed", found, last.Unindexed)
	}
	n.catchUp()
	n.wantFound("bob", "kingfisher", 1)
	if status, _ := n.host.IndexStatus(); n.indexHas("secret") || status.Behind != 0 {
		t.Errorf("the index has not caught up: %+v", status)
	}
}

func TestIndex_MissesNoRevocation(t *testing.T) {
	for name, miss := range map[string]func(n *node, revoke func()){
		"it is behind while the journal is shortened": func(n *node, revoke func()) {
			revoke()
			n.host.Tick()
			n.group("ann")
		},
		"the node has run without it": func(n *node, revoke func()) {
			n.stop()
			n.start(false)
			revoke()
			n.stop()
			n.start(true)
		},
		"it has come back from an old copy": func(n *node, revoke func()) {
			view := n.index.Snapshot()
			old := rowsOf(n, view)
			n.must(view.Close())
			revoke()
			n.catchUp()
			n.host.Tick()
			n.say("ann", n.group("ann"), 1, "The journal is shorter after this.")
			n.must(n.index.Commit(old))
			n.stop()
			n.start(true)
		},
		"the log has lost the change": func(n *node, revoke func()) {
			revoke()
			n.say("ann", do[*pb.ListDialogsResponse](n, "ann", &pb.ListDialogsRequest{}).Dialogs[0].ConversationId, 1, "The last event of a log stays.")
			n.skip(40 * 24 * time.Hour)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t)
			in := n.group("ann")
			secret := n.say("ann", in, 1, "the secret")
			n.say("ann", in, 40, "tide")
			n.catchUp()
			miss(n, func() { do[*pb.RevokeResponse](n, "ann", &pb.RevokeRequest{ConversationId: in, Seq: secret}) })
			n.catchUp()
			if n.indexHas("secret") || !n.indexHas("tide") {
				t.Error("the index is not that of the log")
			}
		})
	}
}

func TestIndex_ResumesAfterRestart(t *testing.T) {
	n := newNode(t)
	n.say("ann", n.group("ann"), 40, "tide")
	n.catchUp()
	n.cutPower()
	if status, _ := n.host.IndexStatus(); status.Built != 1 {
		t.Errorf("the index is built anew: %+v", status)
	}
}

func TestIndex_IncrementalEqualsRebuild(t *testing.T) {
	g := &randomWorkload{node: newNode(t), rng: rand.New(rand.NewPCG(1, 0))}
	in := g.group("ann", "bob")
	for i := range 700 {
		content, _ := g.text()
		seq := do[*pb.SendResponse](g.node, players[i%2], &pb.SendRequest{ConversationId: in, Content: content}).Seq
		if i%150 == 100 {
			do[*pb.RevokeResponse](g.node, "ann", &pb.RevokeRequest{ConversationId: in, Seq: seq - 40})
		}
		if i%50 == 49 { // More messages than may stay unindexed.
			g.catchUp()
		}
	}
	postings := func() (all []entity.Write) {
		view := g.index.Snapshot()
		defer func() { g.must(view.Close()) }()
		for _, row := range rowsOf(g.node, view) {
			if row.Key[0] != 0xFF { // Skip the indexer's progress.
				slices.Sort(row.Val) // The order of the terms does not matter.
				all = append(all, row)
			}
		}
		return all
	}
	trickled := postings()
	g.must(g.host.RebuildIndex())
	g.catchUp()
	if rebuilt := postings(); len(rebuilt) < 3 || !reflect.DeepEqual(trickled, rebuilt) {
		t.Errorf("the %d rows differ from the %d of a rebuild", len(trickled), len(rebuilt))
	}
}

func TestIndex_DropsExpiredBlocks(t *testing.T) {
	n := newNode(t, "message_ttl", 48*time.Hour)
	in := n.group("ann")
	last := n.say("ann", in, 800, "ebb")
	n.skip(24 * time.Hour)
	n.say("ann", in, 40, "flood")
	n.catchUp()
	for n.skip(30 * time.Hour); n.logHas(in, last, "ebb"); { // Messages expire in batches.
		n.skip(time.Second)
	}
	n.catchUp()
	if n.indexHas("ebb") {
		t.Error("the index has words that have expired")
	}
	n.wantFound("ann", "flood", 40)
}

// Hundreds of matching posts that a user may not read must not affect that user's results or paging.
func TestPaging_IgnoresPostsForOthers(t *testing.T) {
	pages := func(hidden string) string {
		n := newNode(t)
		in := n.tribe("ann", "bob")
		n.say("ann", in, 1, "a kingfishes")
		for range 600 {
			do[*pb.SendResponse](n, "ann", &pb.SendRequest{ConversationId: in, Content: text(hidden), Readers: &pb.Readers{Kind: pb.Readers_ONLY_ME}})
		}
		n.settle()
		n.catchUp()
		found, last, count := n.findAll("bob", 0, &pb.SearchFilter{Words: "kingfisher"}, 0)
		return fmt.Sprint(len(found), last.Fuzzy, last.Unindexed, count)
	}
	if with, without := pages("kingfisher"), pages("heron"); with != without || !strings.HasPrefix(with, "1 ") {
		t.Errorf("bob gets %s with hidden posts that have the word, and %s without", with, without)
	}
}

func TestPaging_EndsWhereBudgetRunsOut(t *testing.T) {
	n := newNode(t)
	var groups []uint64
	for range 8 {
		groups = append(groups, n.group("ann"))
	}
	slices.Sort(groups)
	slices.Reverse(groups) // The group whose search stops early is asked last.
	for _, in := range []uint64{groups[1], groups[0]} {
		n.say("ann", in, 1, "high tide")
		n.skip(time.Second)
	}
	n.say("ann", groups[0], 1100, "tide high")
	n.catchUp()
	found, _, pages := n.findAll("ann", 0, &pb.SearchFilter{Words: `"high tide"`}, 0)
	if len(found) != 2 || found[0].ConversationId != groups[0] || pages < 2 {
		t.Errorf("ann finds %v in %d pages", found, pages)
	}
}

func TestPaging_CoversAllDialogs(t *testing.T) {
	n := newNode(t, "query_asks", 200)
	for range 120 {
		n.say("ann", n.group("ann"), 1, "kingfisher")
	}
	n.wantFound("ann", "kingfisher", 120)
	n.wantFound("ann", "kingfsher", 120)
	found := map[uint64]bool{}
	for req, more := (&pb.SearchNamesRequest{Words: "wal"}), true; more; more = req.Cursor != "" {
		page := do[*pb.SearchNamesResponse](n, "ann", req)
		for _, c := range page.Conversations {
			found[c.ConversationId] = true
		}
		req.Cursor = page.Cursor
	}
	if len(found) != 120 {
		t.Errorf("ann finds %d of 120 groups", len(found))
	}
}

func TestIndex_DiscardedOnCorruption(t *testing.T) {
	n := newNode(t)
	in := n.group("ann")
	for i := range 600 { // Fill several blocks of a table, so that startup reads a different block.
		n.say("ann", in, 1, fmt.Sprintf("ask %x", sha256.Sum256(fmt.Append(nil, i))))
	}
	n.catchUp()
	n.must(n.index.Purge(t.Context()))
	n.stop()
	names, err := n.disk.List("index")
	n.must(err)
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, ".sst") }) {
		f, err := n.disk.OpenReadWrite("index/"+name, vfs.WriteCategoryUnspecified)
		n.must(err)
		_, err = f.WriteAt([]byte("damage"), 10)
		n.must(errors.Join(err, f.Close()))
	}
	n.start(true)
	refused := 0
	for _, first := range "0123456789abcdef" {
		if _, err := n.try("ann", &pb.SearchWithinRequest{ConversationId: in, Filter: &pb.SearchFilter{Words: string(first)}}); err != nil {
			refused++
		}
	}
	n.catchUp()
	if refused == 0 || n.index.Damaged() {
		t.Fatalf("%d searches have met the damage, and it is still there: %v", refused, n.index.Damaged())
	}
	n.wantFound("ann", "ask", 600)
}

func TestPaging_SkipsLongTextsOverBudget(t *testing.T) {
	n := newNode(t)
	for range 16 {
		n.say("eve", n.group("eve", "ann"), 28, strings.Repeat("一", 4000))
	}
	many := strings.Repeat("a-", 100) + "a" // Each text is charged once per search word.
	if _, last, _ := n.findAll("ann", 0, &pb.SearchFilter{Words: many}, 0); last.Unindexed == 0 {
		t.Error("all texts were read")
	}
	n.wantFound("ann", "kingfisher", 0)
}

func TestSearch_FindsMessageWithTooManyTerms(t *testing.T) {
	n := newNode(t)
	in := n.group("ann")
	var words strings.Builder
	for i := range 200 {
		fmt.Fprintf(&words, "k%d ", i)
	}
	seq := n.say("ann", in, 1, words.String()+"kingfisher")
	n.say("ann", in, 40, "heron")
	n.catchUp()
	if n.indexHas("kingfisher") || !n.indexHas("heron") {
		t.Error("the index has all its terms, or lacks those of another message")
	}
	n.wantFound("ann", "kingfisher", 1)
	do[*pb.EditResponse](n, "ann", &pb.EditRequest{ConversationId: in, Seq: seq, Content: text("kestrel")})
	n.catchUp()
	n.wantFound("ann", "kingfisher", 0)
	n.wantFound("ann", "kestrel", 1)
}

// Hidden posts must not count toward a page's limits. Otherwise Eve could nearly fill a page with hidden posts from her
// other accounts, and learn from where the page ends whether another user's hidden post contains a word.
func TestPaging_HiddenPostEndsNoPage(t *testing.T) {
	n := newNode(t, "step_reads", 2000, "query_asks", 200)
	in := n.tribe("ann", "eve")
	n.say("ann", in, 260, "hello")
	for i := range 700 {
		who := fmt.Sprint("eve", i%210)
		_, _ = n.try(who, &pb.JoinRequest{ConversationId: in}) // The user may already be a member.
		do[*pb.SendResponse](n, who, &pb.SendRequest{ConversationId: in, Content: text("pregnant"), Readers: &pb.Readers{Kind: pb.Readers_FRIENDS}})
	}
	n.settle()
	n.catchUp()
	page := func(word string) proto.Message {
		return do[*pb.SearchMessagesResponse](n, "eve", &pb.SearchMessagesRequest{Filter: &pb.SearchFilter{Words: word}})
	}
	if hidden, absent := page("pregnant"), page("divorced"); !proto.Equal(hidden, absent) {
		t.Errorf("a hidden word gets %v, and one that nobody has written %v", hidden, absent)
	}
}

// A block can contain megabytes of text that is crafted to be slow to search, with near matches of a phrase or with
// rare letters.
func TestPaging_CanEndInsideBlock(t *testing.T) {
	for words, slow := range map[string]string{
		strings.Repeat("一", 60) + "二": strings.Repeat("一", 4000),
		`"é é ñ"`:                     "ñ " + strings.Repeat("éééééééé é ", 360),
	} {
		n := newNode(t)
		in := n.group("eve")
		n.say("eve", in, 1, words)
		n.say("eve", in, 120, slow)
		n.catchUp()
		if found, _, pages := n.findAll("eve", in, &pb.SearchFilter{Words: words}, 0); len(found) != 1 || pages < 2 {
			t.Errorf("%s is found %d times in %d pages, want once in several", words, len(found), pages)
		}
	}
}

// Each conversation gets a minimum search budget, however much the others have used. The total must still be bounded.
func TestPaging_SlowConversationsLoseNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	n := newNode(t)
	words := strings.Repeat("é-", 60) + "ñ"
	for range 250 {
		n.say("eve", n.group("eve"), 1, strings.Repeat("ḝḝḝ ", 1000))
	}
	if _, last, _ := n.findAll("eve", 0, &pb.SearchFilter{Words: words}, 0); last.Unindexed == 0 {
		t.Error("all texts were read")
	}
	n.wantFound("eve", "eee", 250)
}

func TestPaging_IgnoresHiddenPostLength(t *testing.T) {
	page := func(hidden string) proto.Message {
		n := newNode(t)
		in := n.tribe("ann", "eve")
		for range 200 { // These posts are not indexed.
			do[*pb.SendResponse](n, "ann", &pb.SendRequest{ConversationId: in, Content: text(hidden), Readers: &pb.Readers{Kind: pb.Readers_ONLY_ME}})
		}
		n.settle()
		_, last, _ := n.findAll("eve", in, &pb.SearchFilter{Words: strings.Repeat("a-", 60) + "a", From: "ann"}, 0)
		return last
	}
	if long, short := page(strings.Repeat("…", 4000)), page("hello"); !proto.Equal(long, short) {
		t.Errorf("eve gets %v with long hidden posts, and %v with short ones", long, short)
	}
}

// If edits were expensive to index, one user could delay indexing for all users, including the removal of revoked
// messages.
func TestIndex_EditReadsOneMessage(t *testing.T) {
	n := newNode(t)
	in := n.group("eve")
	last := n.say("eve", in, 500, strings.Repeat("ебб ", 1000))
	n.catchUp()
	for i := range uint64(40) {
		do[*pb.EditResponse](n, "eve", &pb.EditRequest{ConversationId: in, Seq: last - 50 - i%2*300, Content: text(fmt.Sprint("edit", i))})
	}
	if more := n.host.IndexSome(); more || !n.indexHas("edit39") || n.indexHas("edit37") {
		t.Error("40 edits of two short messages among long ones took more than one commit of the index")
	}
}

func TestIndex_EditsReadEachBlockOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	n := newNode(t)
	in := n.group("eve")
	rng := rand.New(rand.NewPCG(1, 2))
	var last uint64
	for range 2*256 + 40 {
		var words []byte
		for range 300 { // All different, so that each row of a block is full.
			words = fmt.Appendf(words, "%c%011x ", 'a'+rng.IntN(26), rng.Uint64()>>20)
		}
		last = n.say("eve", in, 1, string(words))
	}
	n.catchUp()
	for i := range uint64(40) {
		do[*pb.EditResponse](n, "eve", &pb.EditRequest{ConversationId: in, Seq: last - 100 - i%2*256, Content: text(fmt.Sprint("edit", i))})
	}
	commits := 1
	for n.host.IndexSome() {
		commits++
	}
	if commits > 3 {
		t.Errorf("40 edits in two blocks took %d commits of the index", commits)
	}
}

func TestIndex_FindsOtherSpellings(t *testing.T) {
	n := newNode(t)
	in := n.group("ann")
	n.say("ann", in, 1, "قرأت الكتاب کیک ۲۰۴ 臺灣的電腦 リンゴを買った")
	n.say("ann", in, 40, "enough messages for an index update")
	n.catchUp()
	if !n.indexHas("电脑") {
		t.Fatal("the message is not indexed")
	}
	for _, words := range []string{"كتاب", "بالكتاب", "كيك", "204", "电脑", "りんご"} {
		if found, last, _ := n.findAll("ann", 0, &pb.SearchFilter{Words: words}, 0); len(found) != 1 || last.Fuzzy {
			t.Errorf("%q finds %d messages (fuzzy: %v), want 1 exact match", words, len(found), last.Fuzzy)
		}
	}
}
