package conversation

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Expire deletes the messages in a range of the log, emits MessagesExpired, and reports
// whether there were any. It reads each event of the range once, or twice if there are
// messages before it, so callers must split long ranges. The range must end before the
// events of this Step.
func Expire(tx *entity.Tx, from, through uint64) bool { return expire(tx, from, through, false) }

// ExpireMetadata is like Expire for encrypted messages, but tells clients to keep their copies.
func ExpireMetadata(tx *entity.Tx, from, through uint64) { expire(tx, from, through, true) }

func expire(tx *entity.Tx, from, through uint64, metadataOnly bool) bool {
	first := firstMessage(tx, from)
	last := MessageAt(&tx.View, through)
	if first.Seq == 0 || first.Seq > last.Seq {
		return false
	}
	if MessageAt(&tx.View, first.Seq-1).Seq == 0 {
		expireOldest(tx, last)
	} else {
		expireAmong(tx, first, last)
	}
	tx.DropMessages(first.Seq, last.Seq)
	tx.EmitAnonymous(&pb.MessagesExpired{From: first.Seq, Through: last.Seq, MetadataOnly: metadataOnly})
	return true
}

func firstMessage(tx *entity.Tx, from uint64) (at Position) {
	tx.MessagesAfter(max(from, 1)-1, func(e *entity.Event) bool {
		at = Position{e.Seq, e.Ordinal()}
		return false
	})
	return at
}

// expireOldest records that all messages up to last have expired, using a single watermark row.
func expireOldest(tx *entity.Tx, last Position) {
	lastExpired.Put(tx, &pb.ExpiryWatermark{Seq: last.Seq, Ordinal: last.Ordinal})
	for _, what := range []mark{markGone, markMentioned} {
		bitmaps.DeleteRange(tx, markKey(0, what, 0), markKey(0, what, (last.Ordinal+1)/markBlock))
	}
	bitmaps.DeleteRange(tx, authoredKey(0, 0), authoredKey((last.Ordinal+1)/markBlock, 0))
	HiddenCounts.DeleteRange(tx, pb.HiddenCountKey{}, pb.HiddenCountKey{Seq: last.Seq + 1})
}

// expireAmong marks each message from first to last as deleted. A message can be its author's
// read position, so that position is saved in the author's marker.
func expireAmong(tx *entity.Tx, first, last Position) {
	var authors []string
	wrote := map[string]Position{}
	tx.MessagesAfter(first.Seq-1, func(e *entity.Event) bool {
		if e.Seq > last.Seq {
			return false
		}
		setMark(tx, 0, markGone, e.Ordinal(), true)
		if _, ok := wrote[e.By]; !ok {
			authors = append(authors, e.By)
		}
		wrote[e.By] = Position{e.Seq, e.Ordinal()}
		return true
	})
	for _, user := range authors {
		if m, ok := Member(tx, user); ok && readsByWriting(tx, m) && wrote[user].Ordinal > readFrom(&tx.View, m).Ordinal {
			advanceToOwn(tx, m, wrote[user])
		}
	}
}

// maxHiddenBatches is how many of a member's last Delete calls are kept for their other devices.
// A device that missed an earlier one synchronizes from scratch.
const maxHiddenBatches = 64

// RecordHidden records the messages that reader just deleted with Hide, so that the reader's other devices
// can sync. An empty seqs makes those devices reload all messages. It avoids writing the read marker,
// because the peer in a direct conversation could observe that write.
func RecordHidden(tx *entity.Tx, reader *pb.Member, seqs []uint64) {
	key := pb.RecentlyHiddenKey{Member: reader.Number, Time: 1}
	for last := range recentlyHidden.ScanBefore(tx, pb.RecentlyHiddenKey{Member: reader.Number + 1}) {
		if last.Member == reader.Number {
			key.Time = last.Time + 1
		}
		break
	}
	recentlyHidden.Put(tx, key, &pb.RecentlyHidden{Seqs: seqs})
	if key.Time > maxHiddenBatches {
		recentlyHidden.Delete(tx, pb.RecentlyHiddenKey{Member: reader.Number, Time: key.Time - maxHiddenBatches})
	}
}

// HiddenBetween returns the messages that m deleted for themselves in revisions (since, until]. ok is
// false if the list may be incomplete.
func HiddenBetween(v *entity.View, m *pb.Member, since, until uint64) (seqs []uint64, ok bool) {
	kept := 0
	for key, time := range recentlyHidden.Scan(v, pb.RecentlyHiddenByMember(m.Number)) {
		kept++
		if kept == 1 && key.Time > 1 && time.Revision > since { // Earlier rows were deleted.
			return nil, false
		}
		if time.Revision > since && time.Revision <= until {
			if len(time.Seqs) == 0 {
				return nil, false
			}
			seqs = append(seqs, time.Seqs...)
		}
	}
	return seqs, true
}

// markHidden excludes a message from reader's unread count, unless it is already read.
func markHidden(tx *entity.Tx, reader *pb.Member, seq uint64) {
	row, _ := Markers.Get(tx, pb.ReadMarkerKey{Member: reader.Number})
	if e := tx.Event(seq); e.Ordinal() > row.GetOrdinal() {
		setMark(tx, reader.Number, markGone, e.Ordinal(), true)
	}
}

// RequireTimedSender is like RequireSender, but also fails if the message would outlive the auto-delete
// timer that the client displayed, given in seconds. Zero skips that check.
func RequireTimedSender(tx *entity.Tx, seconds uint32) (*pb.Member, error) {
	me, err := RequireSender(tx)
	if err == nil && KeepsLonger(tx, seconds) {
		return nil, errAutoDeleteTimerChanged
	}
	return me, err
}

// KeepsLonger reports whether a new message would be kept for longer than the given number of seconds. It
// returns false if seconds is 0.
func KeepsLonger(v entity.Viewer, seconds uint32) bool {
	if seconds == 0 {
		return false
	}
	now := autoDeleteSeconds(v)
	return now == 0 || now > seconds
}

// autoDeleteSeconds returns the TTL of the caller's next message, or 0 for none. A thread has its chat's timer.
func autoDeleteSeconds(v entity.Viewer) uint32 {
	info := Of(v)
	if info.GetParentType() != 0 {
		return ParentPostAccess(v, v.Caller().User).GetAutoDeleteSeconds()
	}
	return info.GetAutoDeleteSeconds()
}

// Send emits message with the conversation's current auto-delete timer, and returns its seq.
func Send(tx *entity.Tx, message *pb.MessageSent) uint64 {
	message.AutoDeleteSeconds = autoDeleteSeconds(tx)
	seq := tx.Emit(message)
	if IsQuiet(message) { // Exclude it from all unread counts.
		setMark(tx, 0, markGone, tx.Head().Ordinal, true)
	}
	return seq
}

// EditContent replaces a message's content and returns the seq of the MessageEdited event. If the content
// is unchanged, it emits nothing and returns 0.
func EditContent(tx *entity.Tx, message *entity.Event, content *pb.Content) uint64 {
	return ReplaceContent(tx, message, content, tx.Now().UnixMilli())
}

// ReplaceContent is like EditContent, but sets the message's edited_at to editedAt.
func ReplaceContent(tx *entity.Tx, message *entity.Event, content *pb.Content, editedAt int64) uint64 {
	return replaceMessage(tx, message, content, message.Body.(*pb.MessageSent).Markup, editedAt)
}

// EditWithKeyboard is like EditContent, but also replaces the message's inline keyboard with markup, which
// may be nil. It leaves other kinds of markup in place unless there is a new keyboard.
func EditWithKeyboard(tx *entity.Tx, message *entity.Event, content *pb.Content, markup *pb.ReplyMarkup) (uint64, error) {
	old := message.Body.(*pb.MessageSent).Markup
	switch {
	case markup != nil && markup.Kind != pb.ReplyMarkup_INLINE_KEYBOARD:
		return 0, ErrInlineKeyboardRequired
	case markup == nil && old.GetKind() != pb.ReplyMarkup_INLINE_KEYBOARD:
		markup = old
	}
	return replaceMessage(tx, message, content, markup, tx.Now().UnixMilli()), nil
}

func replaceMessage(tx *entity.Tx, message *entity.Event, content *pb.Content, markup *pb.ReplyMarkup, editedAt int64) uint64 {
	sent := message.Body.(*pb.MessageSent)
	if proto.Equal(sent.Content, content) && proto.Equal(sent.Markup, markup) {
		return 0
	}
	AuditMessage(tx, message, sent, content)
	push := sent.Push
	if PlainText(content) != PlainText(sent.Content) { // It may repeat what the edit removes.
		push = nil
	}
	sent = &pb.MessageSent{
		Content: content, EditedAt: editedAt, Edited: tx.Head().Seq + 1, // the seq of the event emitted below
		ReplyTo: sent.ReplyTo, QuoteOffset: sent.QuoteOffset, QuoteLength: sent.QuoteLength, AutoDeleteSeconds: sent.AutoDeleteSeconds,
		Silent: sent.Silent, Markup: markup, ViaBot: sent.ViaBot, Imported: sent.Imported, System: sent.System, Push: push,
		Generated: sent.Generated,
	}
	tx.Rewrite(message.Seq, sent)
	edited := &pb.MessageEdited{Seq: message.Seq}
	if AllMayRead(tx, message.Seq) {
		edited.Message = sent
	}
	return tx.Emit(edited)
}

// ExpiresBefore returns a message's TTL if the message expires before at (Unix milliseconds), and 0
// otherwise. seconds is the message's auto-delete timer, or 0 if it has none.
func ExpiresBefore(v entity.Viewer, at int64, sent time.Time, seconds uint32) time.Duration {
	for _, life := range []time.Duration{time.Duration(seconds) * time.Second, entity.MessageTTL.Of(v)} {
		if life != 0 && life != policy.Unlimited && at > sent.Add(life).UnixMilli() {
			return life
		}
	}
	return 0
}

// RequireUnexpiredAt returns an error if a message expires before until (Unix milliseconds).
func RequireUnexpiredAt(v *entity.View, e *entity.Event, sent *pb.MessageSent, until int64) error {
	if life := ExpiresBefore(v, until, v.EventTime(e), sent.AutoDeleteSeconds); life != 0 {
		return errMessageExpiresEarlier.With(DurationLabel(life))
	}
	return nil
}
