package conversation

import (
	"maps"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A member's own messages are never unread. A member who has seen all earlier messages moves their read position to
// the new one. Otherwise the member is behind: the position stops at what they had seen, and their own messages
// after it are subtracted from the unread count. In both cases the latest own messages are found in the log, so a
// member's marker is written about once per OwnMessageLookahead messages.

// RecordOwnMessage records that m sent the latest message, after seeing the messages up to the seq lastSeen. If that
// marks another user's message as read, it returns m's new read position. Otherwise it returns the zero Position.
func RecordOwnMessage(tx *entity.Tx, m *pb.Member, lastSeen uint64) Position {
	head := tx.Head()
	own := Position{head.Message, head.Ordinal}
	switch previous := head.PreviousAuthor(); { // The common cases need no read of the log.
	case previous == m.Number && readsByWriting(tx, m):
		recordCaughtUp(tx, m, own)
		return Position{}
	case previous != 0 && lastSeen >= own.Seq-1 && readFrom(&tx.View, m).Ordinal+1 < own.Ordinal:
		recordCaughtUp(tx, m, own)
		return own
	}
	before := readPositionAt(&tx.View, m, own.Ordinal-1)
	read := before
	if lastSeen > before.Seq && before.Ordinal+1 < own.Ordinal {
		read = later(before, MessageAt(&tx.View, min(lastSeen, own.Seq-1)))
	}
	hasRead := read != before
	if read.Ordinal+1 < own.Ordinal && lastSeen < own.Seq-1 {
		recordBehind(tx, m, read, own)
	} else {
		hasRead = before.Ordinal+1 < own.Ordinal
		read = own
		recordCaughtUp(tx, m, own)
	}
	if !hasRead {
		return Position{}
	}
	return read
}

// recordCaughtUp records that m sent the message own, having read all earlier ones. It moves m's marker only if
// ReadPosition would not find the message.
func recordCaughtUp(tx *entity.Tx, m *pb.Member, own Position) {
	if !signs(tx, m) || !readsByWriting(tx, m) || own.Ordinal >= readFrom(&tx.View, m).Ordinal+OwnMessageLookahead {
		advanceToOwn(tx, m, own)
	}
}

// advanceToOwn moves m's marker to one of m's own messages.
func advanceToOwn(tx *entity.Tx, m *pb.Member, own Position) {
	row := Markers.Edit(tx, pb.ReadMarkerKey{Member: m.Number})
	row.Wrote = own.Ordinal
	row.Behind = 0
	advance(tx, m, row, own)
}

// recordBehind records that m sent the message own, having read only up to read.
func recordBehind(tx *entity.Tx, m *pb.Member, read, own Position) {
	key := pb.ReadMarkerKey{Member: m.Number}
	row, _ := Markers.Get(tx, key)
	isFound := row.GetBehind() != 0 && own.Ordinal < row.Wrote+OwnMessageLookahead && signs(tx, m)
	if isFound && read.Ordinal <= max(row.Ordinal, m.JoinedOrdinal) {
		return
	}
	if read.Ordinal <= m.JoinedOrdinal { // The peer must not see the messages from m's absence as read.
		read = readPositionAt(&tx.View, &pb.Member{Number: m.Number}, own.Ordinal-1)
	}
	if read.Ordinal > row.GetOrdinal() {
		AdvanceMarker(tx, m, read)
	}
	unread := marks{}
	if !signs(tx, m) { // The log does not name the author.
		unread.set(own.Ordinal)
	}
	if old, _ := Markers.Get(tx, key); old.GetBehind() == 0 || own.Ordinal >= old.Wrote+OwnMessageLookahead {
		addRecentOwn(&tx.View, m, read.Ordinal, unread)
		row := Markers.Edit(tx, key)
		row.Wrote = own.Ordinal
		row.Behind = own.Seq
		Markers.Put(tx, key, row)
	}
	for _, block := range slices.Sorted(maps.Keys(unread)) {
		row := bitmaps.Edit(tx, markKey(m.Number, markGone, block))
		unread.add(block, row.Bits)
		row.Bits = unread[block][:]
		putBitmap(tx, markKey(m.Number, markGone, block), row)
	}
}

// addRecentOwn adds to set the messages after the given ordinal that m sent while behind, and that are not in m's
// bitmap yet.
func addRecentOwn(v *entity.View, m *pb.Member, after uint64, set marks) {
	row, _ := Markers.Get(v, pb.ReadMarkerKey{Member: m.Number})
	through := row.GetWrote() + OwnMessageLookahead - 1
	if row.GetBehind() == 0 || after >= through {
		return
	}
	v.EachBy(m.Number, row.Behind-1, through, func(_, ordinal uint64) {
		if ordinal > after {
			set.set(ordinal)
		}
	})
}

// IsOwnUnsigned reports whether a message without an author was sent by m, who has not read up to it. It is also
// true if m has deleted that message for themselves.
func IsOwnUnsigned(v entity.Viewer, m *pb.Member, ordinal uint64) bool {
	row, _ := bitmaps.Get(v, markKey(m.Number, markGone, ordinal/markBlock))
	at := int(ordinal % markBlock / 8)
	return at < len(row.GetBits()) && row.Bits[at]&(1<<(ordinal%8)) != 0
}
