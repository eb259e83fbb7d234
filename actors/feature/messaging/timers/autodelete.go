package timers

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Changing a conversation's auto-delete timer affects only later messages, so the log is divided into
// sections, each with its own TTL. Messages in a section expire in log order, which allows deleting them
// as a range. Each section has a timer for its oldest remaining message.

// expireReads and expireWrites are the worst-case rows read and written per event. The worst case occurs
// when older messages remain, so that each expired message must be marked and each author's marker moved.
// rangeEvents is the fixed cost, in events, of finding the ends of a range.
const (
	expireReads  = 20
	expireWrites = 8
	rangeEvents  = 8
)

// expirePage returns the number of events that one Step checks.
func expirePage(p *policy.Policy) int {
	return min(entity.StepReads.Of(p)/expireReads, entity.StepWrites.Of(p)/expireWrites)
}

var retentionRows = entity.TableBy[pb.RetentionPeriodKey]() // keyed by the section's first seq

// sections caches a conversation's sections, whose number is limited by maxSections.
var sections = entity.NewDerived(retentionRows, func(v entity.Viewer) (all []section) {
	for key, k := range retentionRows.Scan(v, nil) {
		all = append(all, section{key.Seq, k})
	}
	return all
})

// section is a range of the log whose messages have the same retention period.
type section struct {
	from uint64
	*pb.RetentionPeriod
}

func (s section) key() pb.RetentionPeriodKey { return pb.RetentionPeriodKey{Seq: s.from} }

// next returns the first seq that has not been checked for expiry. A section begins with the event that set its timer,
// except in a thread, where it begins with a message.
func (s section) next(v entity.Viewer) uint64 {
	if conversation.IsChatThread(v) {
		return max(s.from, s.Expired+1)
	}
	return max(s.from, s.Expired) + 1
}

// maxSections is the largest number of sections in a conversation.
const maxSections = 64

// currentSection returns the section that new messages belong to. If ok is false, auto-delete is off.
func currentSection(v entity.Viewer) (last section, ok bool) {
	all := sections.Of(v)
	if len(all) == 0 {
		return section{RetentionPeriod: &pb.RetentionPeriod{}}, false
	}
	return all[len(all)-1], true
}

func setAutoDelete(tx *entity.Tx, req *pb.SetAutoDeleteRequest) (*pb.SetAutoDeleteResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	if conversation.Of(tx).Type != pb.Conversation_DIRECT {
		if err := conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS); err != nil {
			return nil, err
		}
	}
	step := autoDeleteStep.Of(tx)
	most := autoDeleteMax.Of(tx)
	last, ok := currentSection(tx)
	switch length := time.Duration(req.Seconds) * time.Second; {
	case length%step != 0 || length > most:
		return nil, errInvalidAutoDeleteTimer.With(conversation.DurationLabel(step), conversation.DurationLabel(most))
	case last.Seconds == req.Seconds:
		return &pb.SetAutoDeleteResponse{}, nil
	case ok && tx.Head().Message < last.from:
		retentionRows.Delete(tx, last.key()) // The section contains no messages.
	case len(sections.Of(tx)) >= maxSections && req.Seconds != 0: // Turning auto-delete off is always allowed.
		return nil, errAutoDeleteChangedTooOften
	}
	seq := tx.Emit(&pb.AutoDeleteChanged{Seconds: req.Seconds})
	retentionRows.Put(tx, pb.RetentionPeriodKey{Seq: seq}, &pb.RetentionPeriod{Seconds: req.Seconds})
	info := conversation.Info.Edit(tx)
	info.AutoDeleteSeconds = req.Seconds
	conversation.Info.Put(tx, info)
	return &pb.SetAutoDeleteResponse{Seq: seq}, nil
}

func autoDelete(v *entity.View, _ *pb.AutoDeleteRequest) (*pb.AutoDeleteResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	last, _ := currentSection(v)
	return &pb.AutoDeleteResponse{Seconds: last.Seconds}, nil
}

// onMessageSent schedules expiry for a new message, unless its section already has a timer.
func onMessageSent(tx *entity.Tx, sent *pb.MessageSent) error {
	last, ok := currentSection(tx)
	if last.Seconds != sent.AutoDeleteSeconds && conversation.IsChatThread(tx) { // The chat's timer has changed.
		if len(sections.Of(tx)) >= maxSections && sent.AutoDeleteSeconds != 0 {
			return errAutoDeleteChangedTooOften
		}
		retentionRows.Put(tx, pb.RetentionPeriodKey{Seq: tx.Head().Message}, &pb.RetentionPeriod{Seconds: sent.AutoDeleteSeconds})
		last, ok = currentSection(tx)
	}
	if !ok || last.Seconds == 0 || last.Timed {
		return nil
	}
	scheduleExpiry(tx, last, tx.Now().UnixMilli())
	return nil
}

// scheduleExpiry sets the timer for a section's oldest message, sent at sentAt (Unix milliseconds). Other
// sections' timers are unaffected. The timer is anonymous, so that its work is not charged to any member.
func scheduleExpiry(tx *entity.Tx, s section, sentAt int64) {
	row := retentionRows.Edit(tx, s.key())
	row.Timed = true
	retentionRows.Put(tx, s.key(), row)
	tx.TellAtAnonymous(s.key().AppendTo(nil), time.UnixMilli(sentAt).Add(time.Duration(s.Seconds)*time.Second), &pb.ExpireRequest{})
}

// expire deletes expired messages and schedules the next expiry.
func expire(tx *entity.Tx, _ *pb.ExpireRequest) (*pb.ExpireResponse, error) {
	left := expirePage(tx.Policy())
	all := sections.Of(tx)
	// The TTL of the preceding section in seconds, or 0 for none.
	before := uint32(0)
	for i, s := range all {
		through := tx.Head().Seq
		closed := i+1 < len(all)
		if closed {
			through = all[i+1].from - 1
		}
		if s.Seconds == 0 && before == 0 {
			retentionRows.Delete(tx, s.key()) // Merge with the preceding section, which has no TTL either.
			continue
		}
		if s.Seconds == 0 {
			before = 0
			continue
		}
		stays, more := expireSection(tx, s, through, closed, &left)
		if more {
			break // The budget is exhausted; the timer will resume the work.
		}
		if stays {
			before = s.Seconds
		}
	}
	return &pb.ExpireResponse{}, nil
}

// expireSection deletes the expired messages of one section, and sets its timer again if
// messages are left. It reports whether the section is kept, and whether there are more events
// than this Step may check.
func expireSection(tx *entity.Tx, s section, through uint64, closed bool, left *int) (stays, more bool) {
	limit := tx.Now().Add(-time.Duration(s.Seconds) * time.Second).UnixMilli()
	gone := uint64(0)
	next := int64(0)
	from := s.next(tx)
	last := from - 1
	reached := limit
	tx.Events(from, through, false, func(e *entity.Event) bool {
		_, message := e.Body.(*pb.MessageSent)
		switch {
		case *left == 0:
			more = true
			reached = min(limit, tx.EventTime(e).UnixMilli())
			return false
		case message && tx.EventTime(e).UnixMilli() > limit:
			next = tx.EventTime(e).UnixMilli()
			return false
		case message:
			gone = e.Seq
		}
		*left--
		last = e.Seq
		return true
	})
	if gone != 0 {
		conversation.Expire(tx, from, gone)
		*left = max(0, *left-rangeEvents)
	}
	row := retentionRows.Edit(tx, s.key())
	row.Expired = last
	row.Timed = more || next != 0
	switch {
	case more: // Yield to other calls, but keep the timer overdue so that a starting server waits for it.
		retentionRows.Put(tx, s.key(), row)
		scheduleExpiry(tx, section{s.from, row}, reached)
	case next != 0:
		retentionRows.Put(tx, s.key(), row)
		scheduleExpiry(tx, section{s.from, row}, next)
	case closed:
		retentionRows.Delete(tx, s.key())
		return false, false
	default:
		retentionRows.Put(tx, s.key(), row)
	}
	return true, more
}

// check reports sections that contain expiring messages but have no timer.
func check(v *entity.View, report func(sentence string)) {
	all := sections.Of(v)
	for i, s := range all {
		through := v.Head().Seq
		if i+1 < len(all) {
			through = all[i+1].from - 1
		}
		v.Events(s.next(v), through, false, func(e *entity.Event) bool {
			_, message := e.Body.(*pb.MessageSent)
			if message && s.Seconds != 0 && !s.Timed {
				report("an expiring message has no timer")
				return false
			}
			return !message
		})
	}
}
