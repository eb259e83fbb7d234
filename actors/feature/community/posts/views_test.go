package posts

import (
	"math/rand/v2"
	"testing"

	"kith.example/actors/pb"
)

func TestViews_ExactTo500ThenApproximateAndMonotonic(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	row := &pb.PostViewers{}
	last := uint32(0)
	for readers := uint32(1); readers <= 100_000; readers++ {
		hash := rng.Uint32()
		addViewer(row, hash)
		if addViewer(row, hash) {
			t.Fatalf("reader %d counts twice", readers)
		}
		got := countViewers(row.Least)
		if ratio := float64(got) / float64(readers); got < last || readers <= 500 && got != readers || ratio < 0.85 || ratio > 1.15 {
			t.Fatalf("%d views after %d, by %d readers", got, last, readers)
		}
		last = got
	}
	if len(row.Least) != sketchSize {
		t.Errorf("the row has %d hashes, want %d", len(row.Least), sketchSize)
	}
}
