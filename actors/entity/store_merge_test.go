package entity_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/test/entitytest"
)

func TestMergeStores_KeepsOnlyUnhandledEvents(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// Each part's journal has commits 1 to 4, and each commit has an event of both parts.
	part := func(shards entity.ShardRange, revision, handled uint64) entity.StorePart {
		var store entitytest.Store
		for commit := uint64(1); commit <= 4; commit++ {
			var j entity.Journal
			for _, ref := range []entity.Ref{refInShard(0), refInShard(32)} {
				j.Add(&entity.Event{Ref: ref, Seq: commit, Type: &entity.EventType{}})
			}
			row, _ := j.Row(commit)
			must(store.Commit([]entity.Write{row}))
		}
		meta := entity.CommitMeta{
			At:        time.UnixMilli(int64(revision)),
			Consumers: []*entity.Progress{{Consumer: "custom", Commit: handled, Begun: []uint32{1, uint32(handled)}}},
		}
		must(store.Commit([]entity.Write{entity.RevisionRow(revision, meta), entity.TenantRow("acme", 1, revision)}))
		return entity.StorePart{Rows: store.Rows(), Shards: shards}
	}
	parts := []entity.StorePart{part(entity.ShardRange{End: 32}, 90, 3), part(entity.ShardRange{First: 32, End: 64}, 50, 2)}
	var merged entitytest.Store
	must(newFixture(t).reg.MergeStores(parts, func(w entity.Write) error { return merged.Commit([]entity.Write{w}) }))

	revision, meta, err := entity.ReadRevision(merged.Rows())
	must(err)
	swept, err := entity.ReadSwept(merged.Rows())
	must(err)
	got := fmt.Sprintf("revision %d at %d, begun %v, swept %v, pending", revision, meta.At.UnixMilli(), meta.Consumers[0].Begun, swept)
	must(entity.ReadJournal(merged.Rows(), meta.Consumers[0].Commit, func(_ uint64, events []entity.JournalEntry) bool {
		for _, e := range events {
			got += fmt.Sprintf(" %d/%d", e.Ref.Shard(), e.Seq)
		}
		return true
	}))
	if want := "revision 93 at 90, begun [1 2 3], swept map[1:0], pending 0/4 32/3 32/4"; got != want {
		t.Errorf("merged store = %q, want %q", got, want)
	}
}

func refInShard(shard uint16) entity.Ref {
	for id := uint64(1); ; id++ {
		if ref := entity.Conversation(1, id); ref.Shard() == shard {
			return ref
		}
	}
}
