package simclient

import (
	"fmt"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith/actors/entity"
)

// This file has users who do more than write in one conversation: they have several on one connection, call other methods, and go away.

// firstCallID is the command id of the first call that is neither in a script nor a message.
const firstCallID = 1_000_000

// A call is one that has no reply yet.
type call struct {
	due   int64
	times *hdrhistogram.Histogram
}

// AddMembership lets the user's connection serve a member of another conversation, which needs no script and no link. Call it before the
// first message.
func (u *User) AddMembership(membership *User) {
	if u.memberships == nil {
		u.memberships = []*User{u}
	}
	u.memberships, membership.host = append(u.memberships, membership), u
}

// Memberships returns the user in each of their conversations, beginning with themselves.
func (u *User) Memberships() []*User {
	if u.memberships == nil {
		return []*User{u}
	}
	return u.memberships
}

// Host returns the user whose connection this one uses.
func (u *User) Host() *User {
	if u.host != nil {
		return u.host
	}
	return u
}

// membershipOf returns the user in the conversation with a channel, or nil.
func (u *User) membershipOf(channel []byte) *User {
	if string(channel) == u.conversation.channel {
		return u
	}
	for _, membership := range u.memberships {
		if string(channel) == membership.conversation.channel {
			return membership
		}
	}
	return nil
}

// Send is Conversation.Send for all of the user's conversations.
func (u *User) Send() error {
	if u.memberships == nil {
		return u.conversation.Send()
	}
	for _, membership := range u.memberships {
		if err := membership.conversation.Send(); err != nil {
			return err
		}
	}
	return nil
}

// Seq returns that of the last event which the user has of their conversation.
func (u *User) Seq() uint64 { return max(u.seq, u.Host().first[u.conversation.channel].Seq) }

// Positions returns how far the user has received each channel, as an SDK sends it when it connects again.
func (u *User) Positions() (all []*Position) {
	for _, at := range u.first {
		if membership := u.membershipOf([]byte(at.Channel)); membership != nil {
			at.Seq = membership.Seq()
		}
		all = append(all, &at)
	}
	return all
}

// Call calls a method on the connection of a user who is ready. The time from due until the reply goes into a histogram.
func (u *User) Call(method string, req entity.Message, due int64, times *hdrhistogram.Histogram) error {
	id := firstCallID + u.called%(FirstID-firstCallID)
	frame, err := u.Codec().Call(id, method, req)
	if err != nil {
		return err
	}
	if u.called++; u.calls == nil {
		u.calls = map[uint32]call{}
	}
	u.calls[id] = call{due, times}
	if err := u.Link.Write(frame); err != nil {
		return fmt.Errorf("%s: call %s: %w", u.Name, method, err)
	}
	return nil
}

// Busy reports whether the user waits for the answer to a command, or has a message to send.
func (u *User) Busy() bool {
	return !u.Ready() || len(u.calls) > 0 || slices.ContainsFunc(u.Memberships(), func(s *User) bool { return s.unacked > 0 || len(s.due) > 0 })
}

// Leave is Disconnected for somebody who wants to go. What is written until they are back has no latency for them, but it must arrive.
func (u *User) Leave() {
	u.Disconnected()
	u.away = true
}

// resume goes on in all conversations when the script is done.
func (u *User) resume() {
	for _, membership := range u.Memberships() {
		if u.away {
			_, membership.missed = membership.conversation.Checker.Span()
			membership.since = u.conversation.config.Now()
		}
		membership.resendUnacked()
	}
	u.away = false
}

// CaughtUp reports whether the user is ready, and has all that anybody had when they came back.
func (u *User) CaughtUp() bool {
	return u.Ready() && !slices.ContainsFunc(u.Memberships(), func(s *User) bool { return s.Seq() < s.missed })
}
