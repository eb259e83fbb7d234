package entity

import (
	"math"
	"reflect"
	"testing"
)

func TestRevisions_ContinuesComparesEachShard(t *testing.T) {
	before := Revisions{[]shardRange{{0, 10}, {32, 9000}}}
	for _, c := range []struct {
		name string
		now  []shardRange
		want bool
	}{
		{"unchanged", before.ranges, true},
		{"split", []shardRange{{0, 10}, {16, 70}, {32, 9000}, {63, 9001}}, true},
		{"first store behind", []shardRange{{0, 9}, {32, 99000}}, false},
		{"last shard behind", []shardRange{{0, 9000}, {63, 8999}}, false},
		{"last store unknown", []shardRange{{0, 10}, {32, 0}}, true},
		{"last store recovered", []shardRange{{0, 10}, {32, GenerationStart(1)}}, false},
	} {
		if got := (Revisions{c.now}).Continues(before); got != c.want {
			t.Errorf("%s: Continues = %v, want %v", c.name, got, c.want)
		}
	}
}

func TestRevisions_EncodingHasFixedWidth(t *testing.T) {
	for _, revision := range []uint64{0, 1, math.MaxUint64} {
		want := Revisions{[]shardRange{{0, revision}, {63, 1}}}
		b := want.AppendTo(nil)
		if got, rest, _ := CutRevisions(b); len(b) != 19 || len(rest) != 0 || !reflect.DeepEqual(got, want) {
			t.Errorf("%d bytes decode to %v, want 19 bytes and %v", len(b), got, want)
		}
		for n := range b {
			if _, _, ok := CutRevisions(b[:n]); ok {
				t.Errorf("CutRevisions accepts the first %d of %d bytes", n, len(b))
			}
		}
	}
}
