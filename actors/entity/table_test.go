package entity_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

func TestTable_DetectsModifiedFrozenRow(t *testing.T) {
	for name, restart := range map[string]bool{"put": false, "read": true} {
		w := newFixture(t)
		w.must(Set("a", 1), Set("b", 2), Say("x"))
		if restart {
			w.restart()
		}
		w.must(Get("a"), Get("b"), Get("none"), Scan(""))
		if err := w.memory(one).CheckFrozen(); err != nil {
			t.Errorf("%s: nobody changed a row: %v", name, err)
		}
		w.must(Mutate("b"))
		if err := w.memory(one).CheckFrozen(); err == nil || !strings.Contains(err.Error(), "a row of Count was modified") {
			t.Errorf("%s: a row was changed: %v", name, err)
		}
	}
}

// A Scan yields the rows as they were when it began, whatever is put and
// deleted while it runs.
func TestTable_AllowsWritesDuringScan(t *testing.T) {
	table := entity.TableBy[CountKey]()
	key := func(s string) CountKey { return CountKey{Text: s} }
	var seen []string
	w := newFixture(t, hook(entity.Before(func(tx *entity.Tx, r *DoRequest) error {
		if len(r.Acts) > 0 {
			return nil
		}
		table.Put(tx, key("c"), &Count{N: 3})
		for k, row := range table.Scan(tx, nil) {
			s := k.Text
			seen = append(seen, s)
			if row.N == 0 {
				t.Errorf("%s is not as it was", s)
			}
			table.Delete(tx, key("a"))
			table.Delete(tx, key("d"))
			table.Put(tx, key("b"), &Count{})
			table.Put(tx, key("e"), &Count{})
			table.Put(tx, key(s+"+"), &Count{})
		}
		return nil
	})))
	w.must(Set("a", 1), Set("d", 4), Say("x"))
	w.held = true
	w.must(Set("b", 2)) // The scan covers durable rows, this pending row, and a row from its own Step.
	w.must()
	if got := strings.Join(seen, " "); got != "a b c d" {
		t.Errorf("the scan yielded %q, want a b c d", got)
	}
	w.settle()
	if got := w.do(Scan("")).Reply.(*DoResponse).Texts[0]; got != "a+=0 b=0 b+=0 c=3 c+=0 d+=0 e=0" {
		t.Errorf("afterwards there is %q", got)
	}
}

func TestPaging_ContinuesAfterCursor(t *testing.T) {
	var from uint64
	var items int
	var refused error
	cursor := ""
	limit := uint32(0)
	w := newFixture(t, hook(entity.Before(func(tx *entity.Tx, _ *DoRequest) error {
		from, items, refused = entity.ParsePage(tx, cursor, limit)
		return nil
	})))
	entity.PageItems.Set(&w.policy, 20)
	for _, c := range []struct {
		cursor string
		limit  uint32
		from   uint64
		items  int
		ok     bool
	}{
		{"", 0, 0, 20, true},
		{"", 7, 0, 7, true},
		{"", 1 << 31, 0, 20, true},
		{entity.Cursor(77), 7, 77, 7, true},
		{entity.Cursor(1<<63 - 1), 0, 1<<63 - 1, 20, true},
		{entity.Cursor(1 << 63), 0, 0, 0, false},
		{"0" + entity.Cursor(77), 0, 0, 0, false},
		{"!", 0, 0, 0, false},
	} {
		cursor = c.cursor
		limit = c.limit
		w.must()
		if from != c.from || items != c.items || (refused == nil) != c.ok {
			t.Errorf("cursor %q, limit %d: from %d, %d items, %v", c.cursor, c.limit, from, items, refused)
		}
	}
}

func TestTable_RevisionVisibleOnlyToQueries(t *testing.T) {
	w := newFixture(t)
	w.must(MarkRow("a"))
	first := w.revision
	w.must(MarkRow("b"))
	look := w.ask(&LookRequest{Acts: []*Act{Recall("a"), Recall("b")}})
	wantNumbers(t, "revisions", look.Numbers, first, w.revision)
	for _, cold := range []bool{false, true} {
		if cold {
			w.restart()
		}
		wantNumbers(t, "what a command sees", w.must(Recall("a"), MarkRow("a"), Recall("a")), 0, 0)
	}
	wantNumbers(t, "the revision after another write", w.ask(&LookRequest{Acts: []*Act{Recall("a")}}).Numbers, w.revision)
}

// TestRangeDelete_MatchesMapModel runs Steps with random writes and range deletes, and compares their reads with a map.
// Some Steps run before earlier ones are durable.
func TestRangeDelete_MatchesMapModel(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 1))
		w := newFixture(t)
		w.held = true
		want := map[string]int64{}
		for range 40 {
			var acts []*Act
			for range 1 + rng.IntN(4) {
				key := fmt.Sprintf("%c%d", 'a'+rng.IntN(3), rng.IntN(4))
				switch rng.IntN(5) {
				case 0:
					acts = append(acts, Cut(key[:1]))
					for k := range want {
						if k[:1] == key[:1] {
							delete(want, k)
						}
					}
				case 1:
					acts = append(acts, Drop(key))
					delete(want, key)
				default:
					acts = append(acts, Add(key))
					want[key]++
				}
			}
			sum := int64(0)
			for _, n := range want {
				sum += n
			}
			out := w.do(append(acts, Sum())...)
			numbers := out.Reply.(*DoResponse).Numbers
			if got := int64(numbers[len(numbers)-1]); got != sum {
				t.Fatalf("seed %d: the sum is %d, want %d", seed, got, sum)
			}
			switch rng.IntN(6) {
			case 0:
				w.settle()
			case 1:
				w.restart()
			}
		}
		w.settle()
	}
}
