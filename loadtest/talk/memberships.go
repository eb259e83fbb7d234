package talk

import (
	"fmt"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith/actors/entity"
)

// This file has people who do more than write in one conversation: they have several on one connection, call other methods, and go away.

// firstCallID is the command id of the first call that is neither in a script nor a message.
const firstCallID = 1_000_000

// A call is one that has no reply yet.
type call struct {
	due   int64
	times *hdrhistogram.Histogram
}

// Also lets the person's connection serve a member of another conversation, which needs no script and no link. Call it before the
// first message.
func (p *Person) Also(seat *Person) {
	if p.seats == nil {
		p.seats = []*Person{p}
	}
	p.seats, seat.host = append(p.seats, seat), p
}

// Seats returns the person in each of their conversations, beginning with themselves.
func (p *Person) Seats() []*Person {
	if p.seats == nil {
		return []*Person{p}
	}
	return p.seats
}

// Host returns the person whose connection this one uses.
func (p *Person) Host() *Person {
	if p.host != nil {
		return p.host
	}
	return p
}

// seatOf returns the person in the conversation with a channel, or nil.
func (p *Person) seatOf(channel []byte) *Person {
	if string(channel) == p.conversation.channel {
		return p
	}
	for _, seat := range p.seats {
		if string(channel) == seat.conversation.channel {
			return seat
		}
	}
	return nil
}

// Send is Conversation.Send for all of the person's conversations.
func (p *Person) Send() error {
	if p.seats == nil {
		return p.conversation.Send()
	}
	for _, seat := range p.seats {
		if err := seat.conversation.Send(); err != nil {
			return err
		}
	}
	return nil
}

// Seq returns that of the last event which the person has of their conversation.
func (p *Person) Seq() uint64 { return max(p.seq, p.Host().first[p.conversation.channel].Seq) }

// Positions returns how far the person has received each channel, as an SDK sends it when it connects again.
func (p *Person) Positions() (all []*Position) {
	for _, at := range p.first {
		if seat := p.seatOf([]byte(at.Channel)); seat != nil {
			at.Seq = seat.Seq()
		}
		all = append(all, &at)
	}
	return all
}

// Call calls a method on the connection of a person who is ready. The time from due until the reply goes into a histogram.
func (p *Person) Call(method string, req entity.Message, due int64, times *hdrhistogram.Histogram) error {
	id := firstCallID + p.called%(FirstID-firstCallID)
	frame, err := p.Codec().Call(id, method, req)
	if err != nil {
		return err
	}
	if p.called++; p.calls == nil {
		p.calls = map[uint32]call{}
	}
	p.calls[id] = call{due, times}
	if err := p.Link.Write(frame); err != nil {
		return fmt.Errorf("%s: call %s: %w", p.Name, method, err)
	}
	return nil
}

// Busy reports whether the person waits for the answer to a command, or has a message to send.
func (p *Person) Busy() bool {
	return !p.Ready() || len(p.calls) > 0 || slices.ContainsFunc(p.Seats(), func(s *Person) bool { return s.unacked > 0 || len(s.due) > 0 })
}

// Leave is Disconnected for somebody who wants to go. What is written until they are back has no latency for them, but it must arrive.
func (p *Person) Leave() {
	p.Disconnected()
	p.away = true
}

// resume goes on in all conversations when the script is done.
func (p *Person) resume() {
	for _, seat := range p.Seats() {
		if p.away {
			_, seat.missed = seat.conversation.Account.Span()
			seat.since = p.conversation.rules.Now()
		}
		seat.repeat()
	}
	p.away = false
}

// CaughtUp reports whether the person is ready, and has all that anybody had when they came back.
func (p *Person) CaughtUp() bool {
	return p.Ready() && !slices.ContainsFunc(p.Seats(), func(s *Person) bool { return s.Seq() < s.missed })
}
