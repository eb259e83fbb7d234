package channels

import (
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// Each subscriber has viewed the log up to some seq, which only increases. With a counter
// per post, every view would write a row for each post that is new to the subscriber.
// Instead, when a subscriber moves from seq a to seq b, the change at a is lowered by 1 and
// the change at b is raised by 1. The number of views of a post is the sum of the changes
// at its seq and after it. To keep this sum short, there are three levels: the second has
// the changes of ranges of 256 seqs, and the third those of ranges of 256 such ranges. A
// move writes two rows on each level on which a and b are in different ranges.
var (
	viewed  = entity.TableBy[pb.ViewPositionKey]()
	changes = entity.TableBy[pb.ViewChangeKey]()
)

const (
	levels    = 3
	levelBits = 8 // A place of one level covers 256 places of the level below.

	// maxSeqs is the maximum number of posts in one query: a page of history.
	maxSeqs = 100
	// maxSpan is the maximum distance between the first and the last post of a query, in
	// seqs. The sums read at most one row for each seq between them. A page of history is
	// only longer if about ten people left the channel after each post.
	maxSpan = 1024
)

func view(tx *entity.Tx, req *pb.ViewRequest) (*pb.ViewResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	if err := requireChannel(tx); err != nil {
		return nil, err
	}
	if head := tx.Head().Seq; req.Seq > head {
		return nil, entity.Errorf(entity.Invalid, "seq %d does not exist yet: the last event is %d", req.Seq, head)
	}
	key := pb.ViewPositionKey{Member: me.Number}
	before, _ := viewed.Get(tx, key)
	from := max(before.GetSeq(), me.Since) // Posts from before they subscribed do not count.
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

// move adds one view to every post after from, up to and including through.
func move(tx *entity.Tx, from, through uint64) {
	for level := range uint32(levels) {
		a, b := from>>(level*levelBits), through>>(level*levelBits)
		if a == b {
			return // They are also equal on every level above.
		}
		add(tx, level, a, -1)
		add(tx, level, b, +1)
	}
}

func add(tx *entity.Tx, level uint32, place uint64, by int64) {
	key := pb.ViewChangeKey{Level: level, Place: place}
	row := changes.Edit(tx, key)
	if row.By += by; row.By == 0 {
		changes.Delete(tx, key)
		return
	}
	changes.Put(tx, key, row)
}

func views(v *entity.View, req *pb.ViewsRequest) (*pb.ViewsResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	if err := requireChannel(v); err != nil {
		return nil, err
	}
	seqs := slices.Compact(slices.Sorted(slices.Values(req.Seqs)))
	switch {
	case len(seqs) == 0:
		return nil, entity.Errorf(entity.Invalid, "seqs is empty: list the seqs of the posts")
	case len(seqs) > maxSeqs:
		return nil, entity.Errorf(entity.TooLarge, "a request can list at most %d posts", maxSeqs)
	case seqs[len(seqs)-1]-seqs[0] > maxSpan:
		return nil, entity.Errorf(entity.TooLarge, "the posts of one request can be at most %d seqs apart", maxSpan)
	}
	resp, scope := &pb.ViewsResponse{}, v.ReadScope(v.Caller())
	sum, summed := int64(0), uint64(0)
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

// sumFrom returns the sum of all changes at a seq and after it. On each level it reads only
// to the end of the current range, because the level above has the later ranges. It reads
// the last level to its end.
func sumFrom(v *entity.View, seq uint64) (sum int64) {
	from := seq
	for level := range uint32(levels - 1) {
		end := (from>>levelBits + 1) << levelBits
		sum += sumOf(v, level, from, end)
		from = end >> levelBits
	}
	return sum + sumOf(v, levels-1, from, ^uint64(0))
}

// sumOf returns the sum of the changes of a level at the places in [from, end).
func sumOf(v *entity.View, level uint32, from, end uint64) (sum int64) {
	for _, row := range changes.ScanRange(v, pb.ViewChangeKey{Level: level, Place: from}, pb.ViewChangeKey{Level: level, Place: end}) {
		sum += row.By
	}
	return sum
}
