package search_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// flood fills some groups with texts whose words are all different, which costs the index most. It returns the groups.
func (n *node) flood(groups int) (all []uint64) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range groups {
		in := n.group("eve")
		for range 1000 {
			var words []byte
			for range 300 {
				words = fmt.Appendf(words, "%c%011x ", 'a'+rng.IntN(26), rng.Uint64()>>20)
			}
			n.say("eve", in, 1, string(words))
		}
		all = append(all, in)
	}
	return all
}

// The test clock limits each index commit to one job, so delays can be measured in commits.
func TestIndex_FloodDoesNotStarveOthers(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, tenant := range []string{"acme", "other"} {
		t.Run("from "+tenant, func(t *testing.T) {
			n := newNode(t)
			acme := n.tenant
			n.tenant, _ = n.host.Tenant(tenant)
			n.flood(3)
			n.tenant = acme
			n.slowly(7)
			n.say("ann", n.group("ann"), 40, "heron")
			n.slowly(3)
			if !n.indexHas("heron") {
				t.Error("40 short messages wait for the flood that came before them")
			}
			if status, _ := n.host.IndexStatus(); status.Behind == 0 {
				t.Error("the index says that it is not behind")
			}
		})
	}
}

func TestIndex_BacklogSurvivesPowerCut(t *testing.T) {
	n := newNode(t)
	in := n.group("ann")
	seq := n.say("ann", in, 1, "secret")
	n.say("ann", in, 40, "heron")
	n.catchUp()
	n.flood(1)
	do[*pb.RevokeResponse](n, "ann", &pb.RevokeRequest{ConversationId: in, Seq: seq})
	n.slowly(1)
	n.host.Tick() // Trims the journal entries that the indexer has read.
	n.stop()
	n.disk = n.disk.CrashClone(vfs.CrashCloneCfg{})
	n.start(true)
	n.catchUp()
	if n.indexHas("secret") {
		t.Error("the index keeps a word that was revoked before the power cut")
	}
	n.wantFound("ann", "heron", 40)
}

func TestIndex_DropsDeletedWordsWhileLagging(t *testing.T) {
	n := newNode(t)
	in := n.group("ann")
	seq := n.say("ann", in, 1, "secret")
	n.say("ann", in, 40, "heron")
	n.catchUp()
	n.flood(1)
	do[*pb.RevokeResponse](n, "ann", &pb.RevokeRequest{ConversationId: in, Seq: seq})
	n.must(n.reader.CleanIndex(context.Background(), 0))
	if status, _ := n.host.IndexStatus(); n.indexHas("secret") || status.Behind == 0 {
		t.Errorf("the index has the revoked word: %v, and is behind by %v", n.indexHas("secret"), status.Behind)
	}
	n.catchUp()
	n.wantFound("ann", "heron", 40)
}

func TestIndex_DropsDeletedWordsWhileBacklogIsFull(t *testing.T) {
	n := newNode(t)
	n.stop()
	n.maxJobs = 1
	n.start(true)
	in := n.group("ann")
	seq := n.say("ann", in, 1, "secret")
	n.say("ann", in, 40, "heron")
	n.catchUp()
	n.flood(1)
	n.slowly(1)
	do[*pb.RevokeResponse](n, "ann", &pb.RevokeRequest{ConversationId: in, Seq: seq})
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	n.must(n.reader.CleanIndex(ctx, 0))
	if n.indexHas("secret") {
		t.Error("the index has the revoked word")
	}
	n.catchUp()
	n.wantFound("ann", "heron", 40)
}

// Otherwise one request would load the index of a whole chat.
func TestIndex_DropsClearedBlocksWithoutReading(t *testing.T) {
	n := newNode(t, "revoke_direct_by_either", true, "revoke_window_direct", policy.Unlimited)
	in := do[*pb.OpenDirectResponse](n, "ann", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
	n.say("ann", in, 1, "ebb")
	n.settle()
	// Accepts the message request, if any.
	_, _ = n.try("bob", &pb.SendRequest{ConversationId: in, Content: text("ebb")})
	n.say("ann", in, 6*256, "ebb")
	n.catchUp()
	seq := n.say("ann", in, 1, "ebb")
	do[*pb.ClearDirectResponse](n, "ann", &pb.ClearDirectRequest{ConversationId: in})
	view := n.db.Snapshot()
	index := n.index.Snapshot()
	counted := &countingReader{Reader: index}
	news := &entity.IndexDelta{Changes: []uint64{seq + 1}}
	_, _, err := n.host.Registry.UpdateIndex(n.host.Registry.Indexer().Index, view, counted, entity.Conversation(n.tenant, in), news)
	n.must(errors.Join(err, view.Close(), index.Close()))
	if counted.rows < 32 || counted.rows > 2*32+1 {
		t.Errorf("%d rows of the index were read, want those of the first and the last block", counted.rows)
	}
	n.catchUp()
	if n.indexHas("ebb") {
		t.Error("the index has words that were cleared")
	}
}

// countingReader counts the rows that are read one by one.
type countingReader struct {
	entity.Reader
	rows int
}

func (g *countingReader) Get(key []byte) ([]byte, bool, error) {
	g.rows++
	return g.Reader.Get(key)
}
