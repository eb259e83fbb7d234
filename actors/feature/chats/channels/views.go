package channels

import (
	"fmt"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// View counts are stored as deltas, because per-post counters would need one write for every newly viewed
// post. When a subscriber's view position advances from seq a to seq b, the delta at a is decremented and
// the delta at b is incremented. A post's view count is the sum of the deltas at or after its seq.
//
// To make that sum cheap, deltas are aggregated in three levels, with buckets of 1, 256 and 65,536 seqs.
// An advance writes two rows at each level where a and b fall into different buckets.
//
// A count is a read receipt in a channel with one subscriber, so readers without read receipts are not counted. A
// minimum number of subscribers would not protect them, because the owner can add fake accounts.
var (
	viewed  = entity.TableBy[pb.ViewPositionKey]()
	changes = entity.TableBy[pb.ViewChangeKey]()
)

const (
	levels    = 3
	levelBits = 8 // Each bucket covers 256 buckets of the level below.

	// maxSeqs is the maximum number of posts in one query: a page of history.
	maxSeqs = 100
	// maxSpan limits the seq distance between the first and last post of a query, which reads up to one
	// row per seq in between. A page of history exceeds it only if about 10 subscribers left after each
	// post.
	maxSpan = 1024
)

func view(tx *entity.Tx, req *pb.ViewRequest) (*pb.ViewResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireChannel(tx); err != nil {
		return nil, err
	}
	if head := tx.Head().Seq; req.Seq > head {
		return nil, entity.ErrFieldInvalid.With("seq", fmt.Sprintf("must not be greater than %d, the seq of the latest event", head))
	}
	key := pb.ViewPositionKey{Member: me.Number}
	before, _ := viewed.Get(tx, key)
	from := max(before.GetSeq(), me.Since) // Skip posts from before the caller subscribed.
	if req.Seq <= from {
		return &pb.ViewResponse{}, nil
	}
	if hides, err := conversation.HidesViews(tx, me); hides || err != nil {
		return &pb.ViewResponse{}, err
	}
	viewed.Put(tx, key, &pb.ViewPosition{Seq: req.Seq})
	move(tx, from, req.Seq)
	return &pb.ViewResponse{}, nil
}

// move adds one view to every post with a seq in (from, through].
func move(tx *entity.Tx, from, through uint64) {
	for level := range uint32(levels) {
		a := from >> (level * levelBits)
		b := through >> (level * levelBits)
		if a == b {
			return // The buckets also match at all higher levels.
		}
		add(tx, level, a, -1)
		add(tx, level, b, +1)
	}
}

func add(tx *entity.Tx, level uint32, place uint64, by int64) {
	key := pb.ViewChangeKey{Level: level, Place: place}
	row := changes.Edit(tx, key)
	row.By += by
	if row.By == 0 {
		changes.Delete(tx, key)
		return
	}
	changes.Put(tx, key, row)
}

func views(v *entity.View, req *pb.ViewsRequest) (*pb.ViewsResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil && !conversation.IsVisitor(v) {
		return nil, err
	}
	if err := conversation.RequireChannel(v); err != nil {
		return nil, err
	}
	seqs := slices.Compact(slices.Sorted(slices.Values(req.Seqs)))
	switch {
	case len(seqs) == 0:
		return nil, entity.ErrFieldRequired.With("seqs")
	case len(seqs) > maxSeqs:
		return nil, entity.ErrTooManyItems.With("seqs", maxSeqs)
	case seqs[len(seqs)-1]-seqs[0] > maxSpan:
		return nil, errSeqsTooFarApart.With(maxSpan)
	}
	_, scope, err := conversation.RequireReaderOrVisitor(v)
	if err != nil {
		return nil, err
	}
	v.PrefetchVisible(scope, v.EventsAt(seqs...), len(seqs))
	resp := &pb.ViewsResponse{}
	sum := int64(0)
	summed := uint64(0)
	for _, seq := range slices.Backward(seqs) {
		if _, _, err := conversation.MessageWithin(v, seq, scope); err != nil {
			continue
		}
		if summed == 0 {
			sum = sumFrom(v, seq)
		} else {
			sum += sumOf(v, 0, seq, summed)
		}
		summed = seq
		resp.Posts = append(resp.Posts, &pb.PostViews{Seq: seq, Views: uint32(sum)})
	}
	slices.Reverse(resp.Posts)
	return resp, nil
}

// sumFrom returns the sum of all deltas at or after seq. At each level it reads only to the end of the
// parent bucket, then continues one level up.
func sumFrom(v *entity.View, seq uint64) (sum int64) {
	from := seq
	for level := range uint32(levels - 1) {
		end := (from>>levelBits + 1) << levelBits
		sum += sumOf(v, level, from, end)
		from = end >> levelBits
	}
	return sum + sumOf(v, levels-1, from, ^uint64(0))
}

// sumOf returns the sum of a level's deltas in buckets [from, end).
func sumOf(v *entity.View, level uint32, from, end uint64) (sum int64) {
	for _, row := range changes.ScanRange(v, pb.ViewChangeKey{Level: level, Place: from}, pb.ViewChangeKey{Level: level, Place: end}) {
		sum += row.By
	}
	return sum
}
