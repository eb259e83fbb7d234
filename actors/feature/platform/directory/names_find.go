package directory

import (
	"cmp"
	"math"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxPostingsRead limits a lookup to about 5 ms. It is reached only by common words that rarely occur together.
	maxPostingsRead = 12_000
	// seekCost is the number of postings that can be read in the time of one seek.
	seekCost = 16
	// A seek reads seekCost/2 postings for each use of the previous ones, up to maxPostingsPerSeek. Lists of similar
	// lengths are therefore merged, whereas a much longer one is skipped through.
	maxPostingsPerSeek = 512
)

// findInNameIndex intersects the postings of the query's words.
func findInNameIndex(v *entity.View, req *pb.FindInNameIndexRequest) (*pb.FindInNameIndexResponse, error) {
	words, err := parseName(req.Words)
	if err != nil {
		return nil, err
	}
	if state, _ := nameIndexState.Get(v); !state.GetReady() || state.Version != nameIndexVersion() {
		return &pb.FindInNameIndexResponse{}, nil
	}
	hasher := newPrefixHasher(v)
	var lists []postingList
	for _, word := range words.Words() {
		lists = append(lists, postingList{prefix: hasher.of(req.List, indexedPart(word.Term))})
	}
	if len(lists) == 0 {
		lists = []postingList{{prefix: hasher.of(req.List, nil)}}
	}
	resp := &pb.FindInNameIndexResponse{Ready: true}
	from := position{uint64(req.After.GetCreatedAt()), req.After.GetNumber() + 1}
	v.Unlimited(func() {
		resp.Candidates, resp.Reached = intersect(v, lists, from, int(req.Limit))
	})
	return resp, nil
}

// intersect returns up to limit users who are in all lists, starting at next. reached is nil if there are no more.
func intersect(v *entity.View, lists []postingList, next position, limit int) (found []*pb.DirectoryPosition, reached *pb.DirectoryPosition) {
	for cost := 0; len(found) < limit && cost < maxPostingsRead; {
		inAll := true
		for i := range lists {
			cost += lists[i].seek(v, next)
			if len(lists[i].ahead) == 0 {
				return found, nil
			}
			inAll = inAll && (i == 0 || lists[i].ahead[0] == next)
			next = lists[i].ahead[0]
		}
		if inAll {
			found = append(found, &pb.DirectoryPosition{CreatedAt: int64(next.created), Number: next.number})
			next.number++
		}
	}
	return found, &pb.DirectoryPosition{CreatedAt: int64(next.created), Number: next.number - 1}
}

// A position is the place of a user in a list of postings.
type position struct{ created, number uint64 }

func (p position) compare(other position) int {
	return cmp.Or(cmp.Compare(p.created, other.created), cmp.Compare(p.number, other.number))
}

// A postingList reads the postings of one prefix in order.
type postingList struct {
	prefix uint32
	ahead  []position // read but not yet passed
	uses   int        // seeks since the last read
}

// seek advances to the first posting at or after to, and returns the cost. At the end of the list, ahead is empty.
func (l *postingList) seek(v *entity.View, to position) (cost int) {
	passed, _ := slices.BinarySearchFunc(l.ahead, to, position.compare)
	l.ahead = l.ahead[passed:]
	if passed > 0 {
		l.uses++
	}
	if len(l.ahead) > 0 {
		return 0
	}
	count := min(max(1, l.uses)*seekCost/2, maxPostingsPerSeek)
	l.uses = 0
	l.ahead = make([]position, 0, count)
	from := pb.NamePostingKey{Prefix: l.prefix, Created: to.created, Number: to.number}
	end := pb.NamePostingKey{Prefix: l.prefix, Created: math.MaxUint64, Number: math.MaxUint64}
	for key := range postings.ScanRange(v, from, end) {
		l.ahead = append(l.ahead, position{key.Created, key.Number})
		if len(l.ahead) == count {
			break
		}
	}
	return seekCost + len(l.ahead)
}
