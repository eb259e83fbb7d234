package kith

import (
	"slices"
	"sort"
	"time"

	"kith.example/sdk/go/api"
)

// A messageLog has every visible message of a chat with a seq from floor+1 to through, so it has no gaps.
type messageLog struct {
	messages       []*Message // by seq; a message is replaced, never modified
	floor, through uint64     // floor is 0 if there are no older messages
	// version counts the changes that could make a pending request for older messages out of date.
	version int
	// ownReactions counts the user's confirmed reactions, which make a pending Reactions.List out of date.
	ownReactions int
}

// restart drops all messages, and continues after seq.
func (l *messageLog) restart(seq uint64) {
	*l = messageLog{floor: seq, through: seq, version: l.version + 1}
}

// trim keeps only the latest n messages.
func (l *messageLog) trim(n int) {
	if extra := len(l.messages) - n; extra > 0 {
		l.floor = l.messages[extra-1].Seq
		l.messages = slices.Clone(l.messages[extra:])
		l.version++
	}
}

// after returns the messages that follow seq.
func (l *messageLog) after(seq uint64) []*Message {
	return l.messages[sort.Search(len(l.messages), func(i int) bool { return l.messages[i].Seq > seq }):]
}

// update replaces a message with a changed copy, if the log has it.
func (l *messageLog) update(seq uint64, change func(*Message)) {
	if rest := l.after(seq - 1); len(rest) > 0 && rest[0].Seq == seq {
		rest[0] = new(*rest[0])
		change(rest[0])
	}
}

// apply applies the next event, and ignores one that was already applied.
func (l *messageLog) apply(e Event) {
	if e.Seq <= l.through {
		return
	}
	l.through = e.Seq
	switch body := e.Body.(type) {
	case *api.MessageSent:
		if m := messageOf(e); m != nil {
			l.messages = append(l.messages, m)
		}
	case *api.MessageEdited:
		l.edit(body.Seq, body.Message)
	case *api.Reacted:
		l.update(body.Seq, func(m *Message) { m.staleReactions++ })
	case *api.MessageRevoked:
		l.remove(body.Seq, body.Seq)
	case *api.MessagesExpired:
		l.remove(body.From, body.Through)
	}
}

// edit replaces a message and its quotes. body is nil if the user can no longer see the message.
func (l *messageLog) edit(seq uint64, body *api.MessageSent) {
	if body == nil || body.Revoked {
		l.remove(seq, seq)
		return
	}
	if seq <= l.floor {
		l.version++
	}
	for i, m := range l.messages {
		if m.Seq == seq {
			l.messages[i] = m.withDetails(body).withQuote(m.Details.Replied)
			l.messages[i].Details.RepliedBy = m.Details.RepliedBy
		} else if m.Details.ReplyTo == seq && m.Details.Replied != nil {
			l.messages[i] = m.withQuote(body)
		}
	}
}

// remove deletes a range of messages, and their quotes.
func (l *messageLog) remove(from, through uint64) {
	if from <= l.floor {
		l.version++
	}
	l.messages = slices.DeleteFunc(l.messages, func(m *Message) bool { return m.Seq >= from && m.Seq <= through })
	for i, m := range l.messages {
		if m.Details.Replied != nil && m.Details.ReplyTo >= from && m.Details.ReplyTo <= through {
			l.messages[i] = m.withQuote(nil)
		}
	}
}

// expire deletes the disappearing messages that are due, and reports whether there were any. Quotes have no
// timestamp, so the reply's time is used as an upper bound.
func (l *messageLog) expire(now time.Time) bool {
	var due []uint64
	for _, m := range l.messages {
		isDue := func(seconds uint32) bool { return seconds > 0 && now.Sub(m.At) >= time.Duration(seconds)*time.Second }
		if isDue(m.Details.AutoDeleteSeconds) {
			due = append(due, m.Seq)
		} else if isDue(m.Details.Replied.GetAutoDeleteSeconds()) {
			due = append(due, m.Details.ReplyTo)
		}
	}
	for _, seq := range due {
		l.remove(seq, seq)
	}
	return len(due) > 0
}

// prepend adds the page of history that ends at floor.
func (l *messageLog) prepend(chatID uint64, page *api.HistoryResponse) {
	var older []*Message
	for _, e := range page.Events {
		if m := messageOf(decodeEvent(chatID, e)); m != nil && m.Seq <= l.floor {
			m.staleReactions = 1 // History omits reactions.
			older = append(older, m)
		}
	}
	l.messages = append(older, l.messages...)
	l.floor = 0
	if page.MoreBefore && len(page.Events) > 0 {
		l.floor = decodeEvent(chatID, page.Events[0]).firstSeq() - 1
	}
	l.version++
}
