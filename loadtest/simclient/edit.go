package simclient

import (
	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/actors/pb"
)

// ackedMessage identifies a message that the server has acknowledged.
type ackedMessage struct {
	n   uint64 // among its sender's messages
	seq uint64
}

// CanEdit reports whether the user has an acknowledged message, and has not edited the latest one.
func (u *User) CanEdit() bool { return u.editable.seq != 0 }

// Edit edits the user's latest acknowledged message, and records the time from due to the reply in acks. The user must
// be Ready, and CanEdit must be true.
func (u *User) Edit(due int64, acks *hdrhistogram.Histogram) error {
	c := u.conversation
	target := u.editable
	u.editable = ackedMessage{}
	text := c.Checker.Edit(u.member, target.n, target.seq, c.NewText(), due)
	req := &pb.EditRequest{
		ConversationId: c.id,
		RequestId:      c.RequestID("edit", target.seq),
		Seq:            target.seq,
		Content:        pb.TextContent(string(text)),
	}
	return u.Host().start(req, call{method: "Messages.Edit", due: due, times: acks, reply: func(data []byte) error {
		resp := &pb.EditResponse{}
		if err := u.Codec().Decode(data, resp); err != nil {
			return err
		}
		c.Checker.EditAcked(target.seq, resp.Seq)
		return nil
	}})
}

// Edited implements Handler.
func (u *User) Edited(channel []byte, seq, target uint64, text []byte) error {
	membership := u.membershipOf(channel)
	if membership == nil || membership.conversation.config.EditTimes == nil {
		return u.Received(channel, seq, nil)
	}
	c := membership.conversation
	membership.seq = seq
	if at, ok := c.Checker.EditDelivered(membership.member, seq, target, text); ok && at >= membership.since {
		Record(c.config.EditTimes, u.now-at)
	}
	return nil
}
