package simclient

import (
	"fmt"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"
	"google.golang.org/protobuf/proto"
)

// This file supports users who have several conversations on one connection, call other methods, and go
// offline.

// firstCallID is the first command ID used by Call. It lies between the IDs of scripts and messages.
const firstCallID = 1_000_000

// A call is a request that is waiting for its reply.
type call struct {
	method string
	due    int64
	times  *hdrhistogram.Histogram
	reply  func(data []byte) error // optional
}

// AddMembership makes membership, the same user in another conversation, share u's connection. membership
// needs no Script or Link. Call it before the first message.
func (u *User) AddMembership(membership *User) {
	if u.memberships == nil {
		u.memberships = []*User{u}
	}
	u.memberships = append(u.memberships, membership)
	membership.host = u
}

// Memberships returns one User per conversation on u's connection, starting with u.
func (u *User) Memberships() []*User {
	if u.memberships == nil {
		return []*User{u}
	}
	return u.memberships
}

// Host returns the User that owns u's connection, which may be u itself.
func (u *User) Host() *User {
	if u.host != nil {
		return u.host
	}
	return u
}

// membershipOf returns u's membership for channel, or nil.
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

// Send calls Conversation.Send for each of the user's conversations.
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

// Seq returns the user's position in the conversation's log.
func (u *User) Seq() uint64 { return max(u.seq, u.Host().first[u.conversation.channel].Seq) }

// Positions returns the user's position in every channel, as an SDK would send them on reconnect.
func (u *User) Positions() (all []*Position) {
	for _, at := range u.first {
		if membership := u.membershipOf([]byte(at.Channel)); membership != nil {
			at.Seq = membership.Seq()
		}
		all = append(all, &at)
	}
	return all
}

// Call sends a request and records the time from due to its reply in times. The user must be Ready.
func (u *User) Call(method string, req proto.Message, due int64, times *hdrhistogram.Histogram) error {
	return u.start(req, call{method: method, due: due, times: times})
}

func (u *User) start(req proto.Message, c call) error {
	id := firstCallID + u.called%(FirstID-firstCallID)
	frame, err := u.Codec().Call(id, c.method, req)
	if err != nil {
		return err
	}
	u.called++
	if u.calls == nil {
		u.calls = map[uint32]call{}
	}
	u.calls[id] = c
	if err := u.Link.Write(frame); err != nil {
		return fmt.Errorf("%s: call %s: %w", u.Name, c.method, err)
	}
	return nil
}

// Busy reports whether the user has pending requests or unsent messages.
func (u *User) Busy() bool {
	return !u.Ready() || len(u.calls) > 0 || slices.ContainsFunc(u.Memberships(), func(s *User) bool { return s.unacked > 0 || len(s.due) > 0 })
}

// Leave is like Disconnected, but for an intentional disconnect. Messages sent while the user is offline
// must still arrive, but are excluded from delivery latency.
func (u *User) Leave() {
	u.Disconnected()
	u.away = true
}

// resume resends the unacknowledged messages of all conversations once the script has finished.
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

// CaughtUp reports whether the user is ready and has recovered every message that was delivered to other
// members before the reconnect.
func (u *User) CaughtUp() bool {
	return u.Ready() && !slices.ContainsFunc(u.Memberships(), func(s *User) bool { return s.Seq() < s.missed })
}
