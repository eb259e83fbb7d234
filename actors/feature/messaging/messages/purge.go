package messages

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A purge erases messages that nobody can read any more: those of a deleted conversation, and those that every former
// member of an empty group has deleted. No author asked for it, so forwarded copies remain.

const (
	// purgeBatch limits the events that one Step erases. Each is read several times.
	purgeBatch = 250
	// readersBatch limits the member rows and hidden messages that one Step reads.
	readersBatch = 500
	// maxRanges limits the intervals in a request. Beyond it, some unreadable messages are kept.
	maxRanges = 200
)

func purgePage(tx *entity.Tx, req *pb.PurgePageRequest) (*pb.PurgePageResponse, error) {
	if len(req.Ranges) == 0 {
		return &pb.PurgePageResponse{}, nil
	}
	first := req.Ranges[0]
	rest := req.Ranges[1:]
	if reached := purge(tx, first.From, first.Through); reached < first.Through {
		rest = append([]*pb.Interval{{From: reached + 1, Through: first.Through}}, rest...)
	}
	if len(rest) > 0 {
		tx.Continue(&pb.PurgePageRequest{Ranges: rest})
	}
	return &pb.PurgePageResponse{}, nil
}

// purge erases the first batch of a range, and returns the last seq processed. A message with copies keeps its empty
// row, so that they still go when it expires or its author is erased.
func purge(tx *entity.Tx, from, through uint64) uint64 {
	from = firstStored(tx, from, through)
	through = min(through, from+purgeBatch-1)
	for key := range copies.ScanRange(tx, pb.ForwardedCopiesKey{Seq: from}, pb.ForwardedCopiesKey{Seq: through + 1}) {
		if key.Seq > from {
			through = key.Seq - 1
			break
		}
		if conversation.MessageExists(tx, from) {
			eraseDeletedByAll(tx, from)
		}
		if conversation.MayHaveThreads(tx) {
			tx.Continue(&pb.EndThreadsRequest{From: from, Through: from})
		}
		return from
	}
	through = conversation.ScrubDetails(tx, from, through)
	conversation.Expire(tx, from, through)
	return through
}

// revokeRemainingCopies lets an author revoke the copies of their message after its conversation was deleted.
func revokeRemainingCopies(tx *entity.Tx, seq uint64) error {
	message := tx.Event(seq)
	if message == nil || message.Type.Class != pb.Class_HISTORY || message.By == "" || message.By != tx.Caller().User {
		return conversation.ErrMessageNotFound.With(seq)
	}
	if err := checkRevokeWindow(tx, message); err != nil {
		return err
	}
	revokeAllCopies(tx, seq, seq)
	return nil
}

// firstStored skips the start of a range that an earlier purge has emptied. It returns through if nothing is left.
func firstStored(tx *entity.Tx, from, through uint64) uint64 {
	first := through
	tx.Events(from, through, false, func(e *entity.Event) bool {
		first = e.Seq
		return false
	})
	return first
}

// eraseUnreadable collects what the former members of an empty group can still read, and purges the rest.
func eraseUnreadable(tx *entity.Tx, req *pb.EraseUnreadableRequest) (*pb.EraseUnreadableResponse, error) {
	readable := req.Readable
	left := readersBatch
	for key, row := range conversation.Members.ScanAfter(tx, nil, pb.MemberKey{User: req.After}) {
		if m, _ := conversation.Member(tx, row.UserId); !entity.IsAutomated(row.UserId) {
			own, read := keptBy(tx, m)
			readable = union(readable, own)
			left -= read
		}
		left--
		if left <= 0 {
			tx.TellAtAnonymous(nil, tx.Soon(), &pb.EraseUnreadableRequest{After: key.User, Readable: readable})
			return &pb.EraseUnreadableResponse{}, nil
		}
	}
	hasMessages := func(in *pb.Interval) bool { return conversation.MessageAt(&tx.View, in.Through).Seq >= in.From }
	if !slices.ContainsFunc(readable, hasMessages) {
		readable = nil
		conversation.ClearNames(tx)
	}
	if gaps := complement(readable, tx.Head().Seq); len(gaps) > 0 {
		tx.Continue(&pb.PurgePageRequest{Ranges: gaps})
	}
	return &pb.EraseUnreadableResponse{}, nil
}

// keptBy returns the ranges that a former member has not deleted for themselves, and the number of rows read.
func keptBy(tx *entity.Tx, m *pb.Member) (kept []*pb.Interval, read int) {
	var deleted []*pb.Interval
	if m.HiddenThrough > 0 {
		deleted = append(deleted, &pb.Interval{From: 1, Through: m.HiddenThrough})
	}
	for key := range conversation.Hidden.ScanAfter(tx, pb.HiddenMessageByMember(m.Number), pb.HiddenMessageKey{Member: m.Number, Seq: m.HiddenThrough}) {
		deleted = append(deleted, &pb.Interval{From: key.Seq, Through: key.Seq})
		read++
		if read == readersBatch {
			break
		}
	}
	head := tx.Head().Seq
	return complement(merge(append(deleted, complement(m.Readable, head)...)), head), read
}

// union returns the intervals that cover both a and b. If there are more than maxRanges, the last one covers the rest.
func union(a, b []*pb.Interval) []*pb.Interval {
	all := merge(slices.Concat(a, b))
	if len(all) > maxRanges {
		all[maxRanges-1].Through = all[len(all)-1].Through
		all = all[:maxRanges]
	}
	return all
}

// merge returns new, sorted and disjoint intervals that cover the same seqs as all, which it reorders.
func merge(all []*pb.Interval) (merged []*pb.Interval) {
	slices.SortFunc(all, func(a, b *pb.Interval) int { return cmp.Compare(a.From, b.From) })
	for _, in := range all {
		if n := len(merged); n > 0 && in.From <= merged[n-1].Through+1 {
			merged[n-1].Through = max(merged[n-1].Through, in.Through)
		} else {
			merged = append(merged, in.CloneVT())
		}
	}
	return merged
}

// complement returns the seqs from 1 to last that the sorted intervals do not cover. None of them may be open-ended.
func complement(covered []*pb.Interval, last uint64) (gaps []*pb.Interval) {
	next := uint64(1)
	for _, in := range covered {
		if in.From > next {
			gaps = append(gaps, &pb.Interval{From: next, Through: in.From - 1})
		}
		next = max(next, in.Through+1)
	}
	if next <= last {
		gaps = append(gaps, &pb.Interval{From: next, Through: last})
	}
	return gaps
}
