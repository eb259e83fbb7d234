package conversation

import (
	"maps"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A message is unread if it follows the member's join and read position, is not the member's own, and has
// not been revoked, expired or deleted by the member. The unread count is a difference of ordinals minus
// the deleted messages in a bitmap, so sending a message writes no per-member rows.

// Markers stores each member's read marker.
var Markers = entity.TableBy[pb.ReadMarkerKey]()

// Mentions stores the members that each message mentions. The receipts feature writes to it.
var Mentions = entity.TableBy[pb.MentionsKey]()

// MaxMentionNotices limits the mention notifications for one message.
var MaxMentionNotices = policy.NewInt("max_mention_notices", 5, policy.Setting[int]{Unit: "people", Min: 0, Max: 100,
	About: "limits how many mentioned users receive a Mentioned event for one message in a large conversation. The default " +
		"matches Telegram."})

var (
	bitmaps        = entity.TableBy[pb.MessageBitmapKey]()
	lastExpired    = entity.OneRow[pb.ExpiryWatermark]()
	recentlyHidden = entity.TableBy[pb.RecentlyHiddenKey]()
)

const (
	// MaxUnread caps unread counts, since no client displays five digits.
	MaxUnread = 9_999

	// OwnMessageLookahead is how many messages are searched for a member's own. To save a write on most sends,
	// the member's marker is updated only if the search would not reach the new message.
	OwnMessageLookahead = 64

	// markBlock is the number of messages per bitmap row, which takes up to 128 bytes.
	markBlock = 1024
)

// A mark identifies a set of messages in the bitmaps table.
type mark uint32

// These numbers are stored in keys and must not change.
const (
	markGone      mark = 1
	markMentioned mark = 2
	markAuthored  mark = 3 // mentions of all members, by author; see authoredKey
)

// Position is the position of a message in a log. The zero value is the start of the log.
type Position struct{ Seq, Ordinal uint64 }

func later(a, b Position) Position {
	if b.Ordinal > a.Ordinal {
		return b
	}
	return a
}

// MessageAt returns the last message at or before a seq.
func MessageAt(v *entity.View, seq uint64) (at Position) {
	head := v.Head()
	if head.Message == 0 || head.Message == head.Seq && seq >= head.Seq { // A log's last event is never deleted.
		return Position{head.Message, head.Ordinal}
	}
	v.MessagesBefore(min(seq, head.Seq)+1, func(e *entity.Event) bool {
		at = Position{e.Seq, e.Ordinal()}
		return false
	})
	return at
}

// ReadPosition returns how far a current member has read.
func ReadPosition(v *entity.View, m *pb.Member) Position {
	return readPositionAt(v, m, v.Head().Ordinal)
}

// readPositionAt is like ReadPosition, but ignores m's messages after the given ordinal.
func readPositionAt(v *entity.View, m *pb.Member, through uint64) Position {
	from := readFrom(v, m)
	if through <= from.Ordinal || !readsByWriting(v, m) {
		return from
	}
	if seq, ordinal := v.LastBy(m.Number, from.Seq, min(through, from.Ordinal+OwnMessageLookahead-1)); seq != 0 {
		return Position{seq, ordinal}
	}
	return from
}

// readsByWriting reports whether m's messages after the marker advance m's read position. They do not if m is behind.
// If m has sent no message recently, as is true of most members, there are none, because the next one moves the marker.
func readsByWriting(v entity.Viewer, m *pb.Member) bool {
	row, _ := Markers.Get(v, pb.ReadMarkerKey{Member: m.Number})
	return row.GetWrote() != 0 && row.Behind == 0 && row.Ordinal < row.Wrote+OwnMessageLookahead
}

// readFrom returns m's read position, ignoring messages that m sent after the marker. Expired and imported
// messages, and messages from before m joined, count as read.
func readFrom(v *entity.View, m *pb.Member) Position {
	row, _ := Markers.Get(v, pb.ReadMarkerKey{Member: m.Number})
	gone, _ := lastExpired.Get(v)
	at := later(Position{row.GetRead(), row.GetOrdinal()}, Position{m.Since, m.JoinedOrdinal})
	imported := Of(v).GetImportState()
	at = later(at, Position{imported.GetSeq(), imported.GetOrdinal()})
	return later(at, Position{gone.GetSeq(), gone.GetOrdinal()})
}

// AdvanceMarker moves m's read marker forward and deletes m's bitmap blocks that are now fully read.
func AdvanceMarker(tx *entity.Tx, m *pb.Member, to Position) {
	advance(tx, m, Markers.Edit(tx, pb.ReadMarkerKey{Member: m.Number}), to)
}

func advance(tx *entity.Tx, m *pb.Member, row *pb.ReadMarker, to Position) {
	was := row.Ordinal / markBlock
	row.Read, row.Ordinal = to.Seq, to.Ordinal
	if to.Ordinal >= min(tx.Head().Ordinal, row.Wrote+OwnMessageLookahead-1) { // No message that m sent while behind follows.
		row.Behind = 0
	}
	Markers.Put(tx, pb.ReadMarkerKey{Member: m.Number}, row)
	now := to.Ordinal / markBlock
	if now == was {
		return
	}
	for _, what := range []mark{markGone, markMentioned} {
		bitmaps.DeleteRange(tx, markKey(m.Number, what, 0), markKey(m.Number, what, now))
	}
	if gone, ok := lastExpired.Get(tx); ok {
		Hidden.DeleteRange(tx, pb.HiddenMessageKey{Member: m.Number}, pb.HiddenMessageKey{Member: m.Number, Seq: gone.Seq + 1})
	}
}

// Unread returns the number of unread messages of a current member, and how many of them
// mention the member, each up to MaxUnread. read is the result of ReadPosition.
func Unread(v *entity.View, m *pb.Member, read Position) (unread, mentions uint32) {
	after := max(read.Ordinal, m.HiddenOrdinal)
	head := v.Head().Ordinal
	if after >= head {
		return 0, 0
	}
	gone, mentioned := marks{}, marks{}
	readMarks(v, 0, after, head, gone, mentioned)
	readMarks(v, m.Number, after, head, gone, mentioned)
	addRecentOwn(v, m, after, gone)
	count := head - after - gone.count(after, head, nil)
	return uint32(min(count, MaxUnread)), uint32(min(mentioned.count(after, head, gone), MaxUnread))
}

// unreadMentionsOfAll returns the ascending ordinals of the unread messages that mention m only as one of all members.
func unreadMentionsOfAll(v *entity.View, m *pb.Member, read Position) (ordinals []uint64) {
	after := max(read.Ordinal, m.HiddenOrdinal)
	head := v.Head().Ordinal
	all, excluded := marks{}, marks{}
	readMarks(v, 0, after, head, excluded, all)
	if len(all) == 0 {
		return nil
	}
	readMarks(v, m.Number, after, head, excluded, excluded)
	addRecentOwn(v, m, after, excluded)
	for _, block := range slices.Sorted(maps.Keys(all)) {
		for ordinal := max(block*markBlock, after+1); ordinal < (block+1)*markBlock; ordinal++ {
			if all.has(ordinal) && !excluded.has(ordinal) {
				ordinals = append(ordinals, ordinal)
			}
		}
	}
	return ordinals
}

// SetMentioned records whether the message with the given ordinal mentions a member.
func SetMentioned(tx *entity.Tx, member uint32, ordinal uint64, on bool) {
	setMark(tx, member, markMentioned, ordinal, on)
}

// IsQuiet reports whether a message is imported, an app's command, an encrypted edit or reaction, or the record of a
// call that was answered or declined. Such a message is not counted as unread, pushed or limited by slow mode.
func IsQuiet(sent *pb.MessageSent) bool {
	switch sent.GetContent().GetCall().GetOutcome() {
	case pb.CallRecord_COMPLETED, pb.CallRecord_FAILED, pb.CallRecord_DECLINED:
		return true
	}
	return sent.GetImported() != nil || sent.GetContent().GetEncrypted().GetQuiet() || sent.GetContent().GetCustom().GetQuiet()
}

// MarkRevoked excludes a revoked message from all unread counts.
func MarkRevoked(tx *entity.Tx, seq uint64) {
	if e := tx.Event(seq); e != nil {
		setMark(tx, 0, markGone, e.Ordinal(), true)
	}
}

func markKey(member uint32, what mark, block uint64) pb.MessageBitmapKey {
	return pb.MessageBitmapKey{Member: member, Mark: uint32(what), Block: block}
}

func setMark(tx *entity.Tx, member uint32, what mark, ordinal uint64, on bool) {
	setBit(tx, markKey(member, what, ordinal/markBlock), ordinal, on)
}

// setBit changes an ordinal's bit in the row of its block.
func setBit(tx *entity.Tx, key pb.MessageBitmapKey, ordinal uint64, on bool) {
	row := bitmaps.Edit(tx, key)
	at := int(ordinal % markBlock / 8)
	bit := byte(1) << (ordinal % 8)
	for len(row.Bits) <= at {
		row.Bits = append(row.Bits, 0)
	}
	if on {
		row.Bits[at] |= bit
	} else {
		row.Bits[at] &^= bit
	}
	putBitmap(tx, key, row)
}

// putBitmap stores a block without its trailing zeros, or deletes it if it is empty.
func putBitmap(tx *entity.Tx, key pb.MessageBitmapKey, row *pb.MessageBitmap) {
	for len(row.Bits) > 0 && row.Bits[len(row.Bits)-1] == 0 {
		row.Bits = row.Bits[:len(row.Bits)-1]
	}
	if len(row.Bits) == 0 {
		bitmaps.Delete(tx, key)
		return
	}
	bitmaps.Put(tx, key, row)
}

// marks is a bitmap of message ordinals, keyed by block.
type marks map[uint64]*[markBlock / 8]byte

// readMarks loads a member's bitmap blocks that overlap (after, through] into gone and mentioned. Member 0
// selects the shared bitmaps. A single scan covers both sets, because most members have no rows.
func readMarks(v *entity.View, member uint32, after, through uint64, gone, mentioned marks) {
	first := (after + 1) / markBlock
	last := through / markBlock
	for key, row := range bitmaps.ScanRange(v, markKey(member, markGone, first), markKey(member, markAuthored, 0)) {
		switch {
		case key.Block < first || key.Block > last:
		case mark(key.Mark) == markGone:
			gone.add(key.Block, row.Bits)
		case mark(key.Mark) == markMentioned:
			mentioned.add(key.Block, row.Bits)
		}
	}
}

func (s marks) add(block uint64, bits []byte) {
	if s[block] == nil {
		s[block] = new([markBlock / 8]byte)
	}
	for i, b := range bits {
		s[block][i] |= b
	}
}

func (s marks) set(ordinal uint64) {
	s.add(ordinal/markBlock, nil)
	s[ordinal/markBlock][ordinal%markBlock/8] |= 1 << (ordinal % 8)
}

func (s marks) has(ordinal uint64) bool {
	bits := s[ordinal/markBlock]
	return bits != nil && bits[ordinal%markBlock/8]&(1<<(ordinal%8)) != 0
}

// count returns the number of ordinals in (after, through] that are in s and not in but.
func (s marks) count(after, through uint64, but marks) (n uint64) {
	for block := range s {
		first := max(block*markBlock, after+1)
		last := min(block*markBlock+markBlock-1, through)
		for ordinal := first; ordinal <= last; ordinal++ {
			if s.has(ordinal) && !but.has(ordinal) {
				n++
			}
		}
	}
	return n
}
