package simclient

import (
	"errors"
	"fmt"
	"slices"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
)

// This file has what a user needs to go on at another node: where they are in their conversation's log, and which of their
// messages have no answer.

// ErrTryAgain is in the errors after which a client connects again.
var ErrTryAgain = errors.New("a client would try again")

// A Position says how far somebody has received a channel.
type Position struct {
	Channel, Epoch string
	Seq            uint64
}

// Position returns how far the user has received their conversation, or nil if they have never had it.
func (u *User) Position() *Position {
	at, known := u.Host().first[u.conversation.channel]
	if !known {
		return nil
	}
	at.Seq = max(at.Seq, u.seq)
	return &at
}

// Recovered reports whether the user has got their conversation back since they lost their connection.
func (u *User) Recovered() bool { return u.recovered }

// Disconnected makes the user wait for the next Begin. After their script they repeat the messages that have no answer.
func (u *User) Disconnected() {
	u.Script = slices.DeleteFunc(u.Script, func(s Step) bool { return s.Once })
	u.greeted, u.answered, u.out = false, 0, u.out[:0]
	for _, membership := range u.Memberships() {
		membership.recovered = false
	}
}

// resendUnacked appends the messages that are not acknowledged to the output, in order and with their request ids.
func (u *User) resendUnacked() {
	if u.AddSlots(0); u.message == nil {
		return
	}
	for n := range u.conversation.Checker.Unacked(u.member, u.message.Text) {
		u.Host().out = append(u.Host().out, u.message.Numbered(n)...)
	}
}

// Subscribed implements Handler.
func (u *User) Subscribed(at Position, result *protocol.SubscribeResult) error {
	membership := u.membershipOf([]byte(at.Channel))
	if membership != nil && result.GetWasRecovering() && !result.Recovered {
		return fmt.Errorf("cannot recover from %+v: the server goes on at %+v", membership.Position(), at)
	}
	if _, known := u.first[at.Channel]; !known {
		if u.first == nil {
			u.first = map[string]Position{}
		}
		u.first[at.Channel] = at
	}
	if membership != nil && result.GetRecovered() {
		membership.recovered = true
	}
	return nil
}

// request returns the request for everything after a position, which may be nil.
func (at *Position) request(channel string) *protocol.SubscribeRequest {
	if at == nil {
		return &protocol.SubscribeRequest{Channel: channel}
	}
	return &protocol.SubscribeRequest{Channel: channel, Recover: true, Epoch: at.Epoch, Offset: at.Seq}
}

// readRare reads a reply that is about the connection or a subscription. These are few, so the library decodes them.
func readRare(r *protocol.Reply, h Handler) error {
	if end := r.GetPush().GetDisconnect(); end != nil {
		return ended(end.Code, end.Reason)
	}
	if s := r.GetPush().GetSubscribe(); s != nil {
		return h.Subscribed(Position{r.Push.Channel, s.Epoch, s.Offset}, nil)
	}
	if r.Push != nil {
		return nil
	}
	results := r.GetConnect().GetSubs()
	if r.Subscribe != nil {
		results = map[string]*protocol.SubscribeResult{h.Channel(): r.Subscribe}
	}
	for channel, s := range results {
		if err := h.Subscribed(Position{channel, s.Epoch, s.Offset}, s); err != nil {
			return err
		}
	}
	return h.Replied(r.Id, nil)
}

// ended returns the error for a connection that the server has ended. Centrifuge's SDKs give up after the codes from 3500 to
// 3999 and from 4500 to 4999.
func ended(code uint32, reason string) error {
	err := fmt.Errorf("the server closed the connection: %s (code %d)", reason, code)
	if code >= 3500 && code < 5000 && code%1000 >= 500 {
		return err
	}
	return fmt.Errorf("%w; %w", err, ErrTryAgain)
}

// ErrRefused is in the errors for commands that the server has refused.
var ErrRefused = errors.New("was refused")

func refused(id, code uint32, sentence []byte) error {
	err := fmt.Errorf("command %d %w: %s", id, ErrRefused, sentence)
	if c, known := entity.CodeOfWire(code); known && c.Temporary() {
		return fmt.Errorf("%w; %w", err, ErrTryAgain)
	}
	return err
}
