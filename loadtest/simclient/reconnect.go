package simclient

import (
	"errors"
	"fmt"
	"slices"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

// This file implements reconnection: tracking positions for recovery and resending unacknowledged
// messages.

// ErrTryAgain marks errors after which a real client would reconnect.
var ErrTryAgain = errors.New("the error is retryable")

// A Position identifies the last event that a client received on a channel.
type Position struct {
	Channel, Epoch string
	Seq            uint64
}

// Position returns the user's position in the conversation, or nil if the user has never been subscribed.
func (u *User) Position() *Position {
	at, known := u.Host().first[u.conversation.channel]
	if !known {
		return nil
	}
	at.Seq = max(at.Seq, u.seq)
	return &at
}

// Recovered reports whether the server has recovered the user's subscription since the last disconnect.
func (u *User) Recovered() bool { return u.recovered }

// Disconnected resets the connection state. After the next Begin, the user reruns the script and resends
// unacknowledged messages.
func (u *User) Disconnected() {
	u.Script = slices.DeleteFunc(u.Script, func(s Step) bool { return s.Once })
	u.greeted = false
	u.answered = 0
	u.out = u.out[:0]
	for _, membership := range u.Memberships() {
		membership.recovered = false
	}
}

// resendUnacked queues the unacknowledged messages again, in order and with their original request IDs.
func (u *User) resendUnacked() {
	u.AddSlots(0)
	if u.message == nil {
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
		return fmt.Errorf("cannot recover from %+v: the server is at %+v", membership.Position(), at)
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

// request returns a subscribe request that recovers from at, or a plain one if at is nil.
func (at *Position) request(channel string) *protocol.SubscribeRequest {
	if at == nil {
		return &protocol.SubscribeRequest{Channel: channel}
	}
	return &protocol.SubscribeRequest{Channel: channel, Recover: true, Epoch: at.Epoch, Offset: at.Seq}
}

// channelDropped is the unsubscribe code for a channel that the server does not recover, for example because its
// replica set is down. An SDK then fetches the missed events with Dialogs.Sync. A User reconnects instead.
const channelDropped = 2001

// readRare handles errors and connection and subscription replies, which are rare enough to decode
// with the protocol library.
func readRare(r *protocol.Reply, h Handler) error {
	if r.Error != nil {
		return h.Refused(r.Id, r.Error.Code, []byte(r.Error.Message))
	}
	if end := r.GetPush().GetDisconnect(); end != nil {
		return ended(end.Code, end.Reason)
	}
	if s := r.GetPush().GetSubscribe(); s != nil {
		return h.Subscribed(Position{r.Push.Channel, s.Epoch, s.Offset}, nil)
	}
	if r.GetPush().GetUnsubscribe().GetCode() == channelDropped && r.Push.Channel == h.Channel() {
		return fmt.Errorf("the server did not recover %s; %w", r.Push.Channel, ErrTryAgain)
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

// ended returns the error for a server-side disconnect. As in the Centrifuge SDKs, it is retryable unless
// code is in 3500–3999 or 4500–4999.
func ended(code uint32, reason string) error {
	err := fmt.Errorf("the server closed the connection: %s (code %d)", reason, code)
	if code >= 3500 && code < 5000 && code%1000 >= 500 {
		return err
	}
	return fmt.Errorf("%w; %w", err, ErrTryAgain)
}

// ErrRefused marks errors for commands that the server rejected.
var ErrRefused = errors.New("was rejected")

func refused(id, code uint32, sentence []byte) error {
	err := fmt.Errorf("command %d %w: %s", id, ErrRefused, wire.ParseErrorMessage(string(sentence)).Detail)
	if c, known := entity.CodeOfWire(code); known && c.Temporary() {
		return fmt.Errorf("%w; %w", err, ErrTryAgain)
	}
	return err
}
