package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A member clears the history for themselves by advancing Member.hidden_through, so the cost is independent of
// the number of messages. Member.readable stays unchanged, because it also records the membership.

// ClearOwnHistory is HideThrough for the caller. It also updates their devices, and erases what nobody else has kept.
func ClearOwnHistory(tx *entity.Tx, me *pb.Member, seq uint64, deleteChat bool) {
	before := me.HiddenThrough
	through := HideThrough(tx, me, seq, deleteChat)
	tx.Tell(tx.Caller().Ref(), &pb.SyncHiddenRequest{ConversationId: tx.Self().ID, Through: through, DeleteChat: deleteChat})
	if through > before && ErasesCleared(tx) {
		tx.Continue(&pb.EraseClearedPageRequest{After: before, Through: through})
	}
}

// HideThrough deletes the events up to seq for m only, and returns m's new hidden_through. It leaves the read
// marker unchanged, because a peer can observe it.
func HideThrough(tx *entity.Tx, m *pb.Member, seq uint64, deleteChat bool) uint64 {
	key := memberKey(tx, m.UserId)
	seq = max(m.HiddenThrough, entity.ReadScope{Intervals: m.Readable}.Last(min(seq, tx.Head().Seq)))
	m = Members.Edit(tx, key)
	m.HiddenThrough = seq
	m.HiddenOrdinal = tx.Head().Ordinal
	m.ChatDeleted = deleteChat
	if next := firstMessage(tx, max(seq, m.Since)+1); next.Seq != 0 { // m may be unable to read earlier messages.
		m.HiddenOrdinal = next.Ordinal - 1
	}
	Members.Put(tx, key, m)
	if info := Info.Edit(tx); seq > info.HiddenThrough {
		info.HiddenThrough = seq
		Info.Put(tx, info)
	}
	RecordHidden(tx, m, nil)
	ReviewReaders(tx)
	return seq
}

// UnclearedScope returns m's readable ranges without the cleared history. It includes the messages that m
// deleted individually.
func UnclearedScope(m *pb.Member) entity.ReadScope {
	scope := entity.ReadScope{Intervals: unclearedIntervals(m)}
	if through := m.HiddenThrough; through != 0 {
		scope.Hidden = func(seq uint64) bool { return seq <= through }
	}
	return scope
}

// unclearedIntervals clips m's readable ranges, so that scans skip the cleared history. The last cleared event
// stays in range to preserve m's position in the log, and the caller must hide it.
func unclearedIntervals(m *pb.Member) []*pb.Interval {
	for i, in := range m.Readable {
		if in.From <= m.HiddenThrough && (in.Through == 0 || m.HiddenThrough <= in.Through) {
			return append([]*pb.Interval{{From: m.HiddenThrough, Through: in.Through}}, m.Readable[i+1:]...)
		}
	}
	return m.Readable
}

// ErasesCleared reports whether cleared messages are erased once no member has them. Groups and channels keep
// them for future members.
func ErasesCleared(v entity.Viewer) bool {
	is := Of(v).GetType()
	return is == pb.Conversation_DIRECT || is == pb.Conversation_SAVED
}

// ClearedByAll reports whether a cleared message must be erased, because every member has cleared or deleted
// it. It ignores assistants. Until a user is erased, a member who cannot read the message still counts, because erasing
// it would reveal their block.
func ClearedByAll(v entity.Viewer, seq uint64) bool {
	if !ErasesCleared(v) {
		return false
	}
	for _, m := range Members.Scan(v, nil) {
		if Of(v).Erased > 0 && !(entity.ReadScope{Intervals: m.Readable}).Allows(seq) {
			continue
		}
		if seq > m.HiddenThrough && !entity.IsAutomated(m.UserId) && !Hidden.Has(v, pb.HiddenMessageKey{Member: m.Number, Seq: seq}) {
			return false
		}
	}
	return true
}

// ReviewCleared erases the messages of a direct conversation that only an erased member had kept.
func ReviewCleared(tx *entity.Tx) {
	info := Of(tx)
	if info.GetType() != pb.Conversation_DIRECT || info.Erased == 0 || !Members.Any(tx, nil) {
		return
	}
	if info.HiddenThrough != 0 || info.LatestFrom > 1 || info.Members == 0 || HiddenCounts.Any(tx, nil) {
		tx.Continue(&pb.EraseClearedPageRequest{Through: tx.Head().Seq})
	}
}
