package sets

import (
	"context"
	"slices"
	"testing"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

func TestTellReceiver_RejectsFormerLeader(t *testing.T) {
	ran := 0
	r := &TellReceiver{Ctx: t.Context(), Run: func(host.TellOp, *entity.Tell, func(host.TellResult)) { ran++ }}
	beforeSplit, _ := r.accept(entity.ShardRange{First: 32, End: 64})
	unrelated, _ := r.accept(entity.ShardRange{First: 16, End: 32})
	successor, _ := r.accept(entity.ShardRange{First: 48, End: 64})
	batch := &clusterpb.TellBatch{Tells: []*clusterpb.Tell{{Op: uint32(host.ClearInbox)}}}
	for want, stream := range []context.Context{beforeSplit, unrelated, successor} {
		if err := r.handleBatch(stream, batch, nil); ran != want {
			t.Errorf("%d tells have run (%v), want %d", ran, err, want)
		}
	}
}

func TestCallGate_ReleasesInOrder(t *testing.T) {
	var gate callGate
	got := ""
	submit := func(id string) {
		if !gate.hold(&entity.Call{RequestID: id}, nil) {
			got += id
		}
	}
	submit("a")
	gate.close()
	submit("b")
	submit("c")
	got += "|"
	gate.release(true, func(call *entity.Call, _ func(entity.Result)) {
		got += call.RequestID
		if call.RequestID == "b" {
			submit("d")
		}
	})
	submit("e")
	if got != "a|bcde" {
		t.Errorf("calls = %q, want a|bcde", got)
	}
}

func TestKeepLatest_LimitsOnlySubscriptions(t *testing.T) {
	own := entity.Position{Head: 1}
	left := entity.Position{Head: 2}
	old := entity.Position{JoinSeq: 1, At: 10}
	recent := entity.Position{JoinSeq: 2, At: 20}
	got := keepLatest(entity.InitialPositions{Positions: []entity.Position{own, old, left, recent}}, 1)
	if want := []entity.Position{own, recent, left}; !slices.Equal(got.Positions, want) || !got.More {
		t.Errorf("positions = %+v, want %+v and more", got, want)
	}
}
