package entity_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	. "kith.example/test/entitytest"
)

var mentions = entity.TableBy[pb.MentionsKey]()

// newHookedFixture returns a fixture whose commands first run *hook.
func newHookedFixture(t *testing.T, hook *func(*entity.Tx)) *fixture {
	*hook = func(*entity.Tx) {}
	return newFixture(t, entity.Feature{Name: "hooked", Parts: []entity.Part{
		entity.Before(func(tx *entity.Tx, _ *DoRequest) error {
			(*hook)(tx)
			return nil
		}),
	}})
}

// countSeeks reloads the entity one, and returns the counter of its reads.
func (w *fixture) countSeeks() *int {
	w.restart()
	counter := &seekCounter{}
	w.live[one] = entity.NewMemory(one, func() (entity.Reader, func()) {
		rows, done := w.open()
		counter.Reader = rows
		return counter, done
	})
	return &counter.seeks
}

func TestPrefetchMessages_ChangesNoRead(t *testing.T) {
	const last = 24
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 5))
		var hook func(*entity.Tx)
		w := newHookedFixture(t, &hook)
		var model [last + 2]bool
		hook = func(tx *entity.Tx) {
			tx.PrefetchMessages([]uint64{1 + r.Uint64N(5), 10, last - r.Uint64N(5)})
			for range 30 {
				key := pb.MentionsKey{Seq: 1 + r.Uint64N(last)}
				end := pb.MentionsKey{Seq: min(key.Seq+1+r.Uint64N(4), last+1)}
				switch r.IntN(12) {
				case 0:
					mentions.Put(tx, key, &pb.Mentions{All: true})
					model[key.Seq] = true
				case 1:
					mentions.DeleteRange(tx, key, end)
					clear(model[key.Seq:end.Seq])
				}
				found := false
				for range mentions.ScanRange(tx, key, end) {
					found = true
				}
				if want := slices.Contains(model[key.Seq:end.Seq], true); found != want {
					t.Errorf("seed %d: a scan from %d to %d finds a row = %t, want %t", seed, key.Seq, end.Seq, found, want)
				}
				if got := mentions.Has(tx, key); got != model[key.Seq] {
					t.Errorf("seed %d: Has(%d) = %t, want %t", seed, key.Seq, got, model[key.Seq])
				}
				if e := tx.Event(key.Seq); (e != nil) != (key.Seq <= tx.Head().Seq) || e != nil && e.Seq != key.Seq {
					t.Errorf("seed %d: Event(%d) = %v in a log of %d", seed, key.Seq, e, tx.Head().Seq)
				}
			}
		}
		for range last {
			if r.IntN(2) == 0 {
				w.restart()
			}
			w.held = r.IntN(2) == 0
			w.must(Say("x"))
		}
	}
}

func TestPrefetchMessages_SeeksOncePerTable(t *testing.T) {
	var hook func(*entity.Tx)
	w := newHookedFixture(t, &hook)
	var seqs []uint64
	for seq := range uint64(100) {
		w.must(Say("x"))
		seqs = append(seqs, seq+1)
	}
	seeks := w.countSeeks()
	hook = func(tx *entity.Tx) {
		*seeks = 0
		tx.PrefetchMessages(seqs)
		for _, seq := range seqs {
			if tx.Event(seq) == nil || mentions.Has(tx, pb.MentionsKey{Seq: seq}) {
				t.Errorf("message %d is missing, or has a row", seq)
			}
		}
		if *seeks > 2 {
			t.Errorf("100 messages took %d seeks, want at most 2", *seeks)
		}
	}
	w.must(Say("x"))
}

// Reloading the requests of a busy log takes milliseconds.
func TestMemory_FullRowCacheKeepsRequests(t *testing.T) {
	var hook func(*entity.Tx)
	w := newHookedFixture(t, &hook)
	seeks := w.countSeeks()
	send := func(id string) (reads int) {
		*seeks = 0
		if out := w.step(w.call(ann, &DoRequest{CounterId: one.ID, RequestId: id, Acts: []*Act{Say("x")}})); out.Err != nil {
			t.Fatal(out.Err)
		}
		return *seeks
	}
	send("first")
	w.memory(one).DropCache()
	cold := send("cold")
	hook = func(tx *entity.Tx) {
		for seq := range uint64(3000) {
			mentions.Has(tx, pb.MentionsKey{Seq: seq})
		}
	}
	send("fills the cache")
	hook = func(*entity.Tx) {}
	if got := send("trims the cache"); got >= cold {
		t.Errorf("a Step after trimming took %d reads, want fewer than the %d without any cache", got, cold)
	}
}
