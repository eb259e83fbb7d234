package timers

import (
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// The time for which messages are kept is a property of the conversation. A change applies
// only to messages that are sent afterwards. So the log has sections, each with its own time.
// Within a section, messages expire in the order in which they were sent, so expired messages
// are deleted as one range.
//
// One timer per conversation waits for the message that expires first.

// expireReads and expireWrites are the largest numbers of rows that a Step reads and writes
// for each event that it checks. If older messages are kept, it marks each expired message and
// moves the marker of each author. A range costs as much as rangeEvents events, however short
// it is, because its ends must be found.
const (
	expireReads  = 20
	expireWrites = 8
	rangeEvents  = 8
)

// expirePage returns the number of events that one Step checks.
func expirePage(p *policy.Policy) int {
	return min(entity.StepReads.Of(p)/expireReads, entity.StepWrites.Of(p)/expireWrites)
}

var retentionRows = entity.TableBy[pb.RetentionPeriodKey]() // by the first seq of the section

// sections contains all sections of a conversation. There are few, because the number of
// changes is limited.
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

// maxSections is the largest number of sections in a conversation.
const maxSections = 64

// currentSection returns the section to which a new message belongs. If there is none, messages are kept
// without a limit.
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
	step, most := autoDeleteStep.Of(tx), autoDeleteMax.Of(tx)
	last, ok := currentSection(tx)
	switch length := time.Duration(req.Seconds) * time.Second; {
	case length%step != 0 || length > most:
		return nil, entity.Errorf(entity.Invalid, "the time must be a multiple of %s and at most %s",
			conversation.FormatDuration(step), conversation.FormatDuration(most))
	case last.Seconds == req.Seconds:
		return &pb.SetAutoDeleteResponse{}, nil // Nothing changes, so there is no event.
	case ok && tx.Head().Message < last.from:
		retentionRows.Delete(tx, last.key()) // The section contains no messages.
	case len(sections.Of(tx)) >= maxSections && req.Seconds != 0: // It can always be turned off.
		return nil, entity.Errorf(entity.TooLarge, "the time was changed too often; try again when older messages have been deleted")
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

// onMessageSent sets the timer when a message is sent that will expire, unless the timer is already
// set.
func onMessageSent(tx *entity.Tx, _ *pb.MessageSent) error {
	last, ok := currentSection(tx)
	if !ok || last.Seconds == 0 || last.Timed {
		return nil
	}
	scheduleExpiry(tx, last, tx.Now().UnixMilli())
	return nil
}

// scheduleExpiry sets the timer for the first message of a section, which was sent at sentAt. A timer
// for an earlier message is kept. It serves all members, so its work counts against none.
func scheduleExpiry(tx *entity.Tx, s section, sentAt int64) {
	row := retentionRows.Edit(tx, s.key())
	row.Timed = true
	retentionRows.Put(tx, s.key(), row)
	tx.TellAtAnonymous(s.key().AppendTo(nil), time.UnixMilli(sentAt).Add(time.Duration(s.Seconds)*time.Second), &pb.ExpireRequest{})
}

// expire deletes the messages whose time has ended, and sets the timer for the next ones.
func expire(tx *entity.Tx, _ *pb.ExpireRequest) (*pb.ExpireResponse, error) {
	left := expirePage(tx.Policy())
	all := sections.Of(tx)
	// The time for which messages before this section are kept; 0: without a limit.
	before := uint32(0)
	for i, s := range all {
		through := tx.Head().Seq
		closed := i+1 < len(all)
		if closed {
			through = all[i+1].from - 1
		}
		if s.Seconds == 0 && before == 0 {
			retentionRows.Delete(tx, s.key()) // The section before it has the same setting.
			continue
		}
		if s.Seconds == 0 {
			before = 0
			continue
		}
		stays, more := expireSection(tx, s, through, closed, &left)
		if more {
			break // The timer continues later.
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
	gone, next := uint64(0), int64(0)
	from := max(s.from, s.Expired) + 1
	last, reached := from-1, limit
	tx.Events(from, through, false, func(e *entity.Event) bool {
		_, message := e.Body.(*pb.MessageSent)
		switch {
		case *left == 0:
			more, reached = true, min(limit, tx.EventTime(e).UnixMilli())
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
	row.Expired, row.Timed = last, more || next != 0
	switch {
	case more: // The timer stays overdue, so a server that is starting waits for it. Other calls run in between.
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
		v.Events(max(s.from, s.Expired)+1, through, false, func(e *entity.Event) bool {
			_, message := e.Body.(*pb.MessageSent)
			if message && s.Seconds != 0 && !s.Timed {
				report("there is a message that will expire, and no timer for it")
				return false
			}
			return !message
		})
	}
}
