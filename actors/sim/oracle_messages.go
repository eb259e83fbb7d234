package sim

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/actors/pb"
)

// Reactions, edits and pins have a seq, like messages. A user who may not read the events at
// that seq must not see them either: not the new text, the reaction or the pin.

// A thought is a user's reaction to a message.
type thought struct {
	emoji []string
	at    uint64 // the seq of its event
}

// text returns the content of a message for a user, or nil if they may not see any.
func (t *talk) text(user string, seq uint64) *pb.Content {
	said := t.said[seq]
	if said.edited != 0 && !t.within(user, said.edited) {
		return nil
	}
	return said.content
}

// thinks records a reaction. at is 0 if it has not changed.
func (t *talk) thinks(user string, req *pb.ReactRequest, at uint64) {
	if at == 0 {
		return
	}
	if t.thoughts[req.Seq] == nil {
		t.thoughts[req.Seq] = map[string]thought{}
	}
	t.thoughts[req.Seq][user] = thought{req.Emoji, at}
}

// pin records that a message was pinned. at is 0 if it already was.
func (t *talk) pin(seq, at uint64) {
	if at != 0 {
		t.pins[seq] = at
	}
}

// unpin records that a message was unpinned or, if seq is 0, that all were.
func (t *talk) unpin(seq uint64) {
	maps.DeleteFunc(t.pins, func(pinned, _ uint64) bool { return seq == 0 || seq == pinned })
}

// stands reports whether a message exists and was not revoked.
func (t *talk) stands(seq uint64) bool { return t.said[seq] != nil && t.said[seq].content != nil }

// reactions counts the reactions to a message that a user may see.
func (t *talk) reactions(user string, seq uint64) map[string]uint32 {
	counts := map[string]uint32{}
	if !t.stands(seq) || !t.may(user, seq) {
		return counts
	}
	for _, th := range t.thoughts[seq] {
		for _, emoji := range th.emoji {
			if t.within(user, th.at) {
				counts[emoji]++
			}
		}
	}
	return counts
}

// wrongReactions describes the error in the reactions that were returned to a user, or returns
// "".
func (t *talk) wrongReactions(user string, asked []uint64, resp *pb.ListReactionsResponse) string {
	shown := map[uint64]map[string]uint32{}
	for _, m := range resp.Messages {
		shown[m.Seq] = map[string]uint32{}
		for _, r := range m.Counts {
			shown[m.Seq][r.Emoji] = r.Count
		}
	}
	for _, seq := range asked {
		if want := t.reactions(user, seq); !maps.Equal(shown[seq], want) {
			return fmt.Sprintf("it has the reactions %v to message %d, want %v", shown[seq], seq, want)
		}
	}
	return ""
}

// wrongPins describes the error in the pins that were returned to a user, or returns "".
func (o *oracle) wrongPins(c *entity.Call, resp *pb.ListPinsResponse) string {
	t, user, shown := o.talk(c.To), c.Caller.User, map[uint64]bool{}
	for _, item := range resp.Pins {
		shown[item.Message.Seq] = true
		if problem := o.wrong(t, user, item.Message); problem != "" {
			return problem
		}
	}
	before := c.Req.(*pb.ListPinsRequest).Before
	for seq, at := range t.pins {
		may := t.stands(seq) && t.may(user, seq) && t.within(user, at) && (before == 0 || seq < before)
		if may != shown[seq] && !resp.More {
			return fmt.Sprintf("message %d is in the list of pins: %v, want %v", seq, shown[seq], may)
		}
		delete(shown, seq)
	}
	if len(shown) > 0 && !resp.More {
		return fmt.Sprintf("it has the pins %v, which do not exist", shown)
	}
	return ""
}

// An original is a message that was forwarded.
type original struct {
	ref entity.Ref
	seq uint64
}

// forwarded learns from a Step which messages are copies. It checks that users forward only
// what they may read.
func (o *oracle) forwarded(j *host.Job, out *entity.Outcome) func() {
	if j.Call() == nil || out.Err != nil || j.Call().Method.Name != "Messages.Forward" {
		return func() {}
	}
	return func() {
		req, caller := j.Call().Req.(*pb.ForwardRequest), j.Call().Caller
		for i, e := range out.Events {
			if req.ConversationId == e.Ref.ID { // Otherwise another conversation has returned the original.
				o.lent(e.Ref, caller.User, req.Seqs[i], e.Body.(*pb.MessageSent).Content)
			}
		}
		for _, tell := range out.Tells {
			if of, ok := tell.Call.Req.(*pb.RecordCopiesRequest); ok { // The other tells are about mentions.
				for i, made := range of.Copies {
					o.talk(tell.From).copies[made.Seq] = original{tell.Call.To, of.Seqs[i]}
				}
			}
		}
	}
}

// lent checks the content of a message that a user forwards. A copy has no entities that only a
// feature can send.
func (o *oracle) lent(ref entity.Ref, user string, seq uint64, content *pb.Content) {
	if t := o.talk(ref); !t.may(user, seq) || !proto.Equal(fromClients(t.text(user, seq)), fromClients(content)) {
		o.w.fail("%s: %s forwards message %d with the content %v, want %v", ref, user, seq, content, t.text(user, seq))
	}
}

// fromClients returns a content without the text entities that the simulated clients never send.
func fromClients(c *pb.Content) *pb.Content {
	if c.GetText() == nil {
		return c
	}
	c = c.CloneVT()
	c.GetText().Entities = slices.DeleteFunc(c.GetText().Entities, func(e *pb.TextEntity) bool { return e.Type != "mention" })
	return c
}

// outlived describes a copy that still exists although its original was revoked or has
// expired, or returns "".
func (o *oracle) outlived() string {
	for ref, t := range o.conversations {
		for seq, of := range t.copies {
			from := o.talk(of.ref).said[of.seq]
			if t.stands(seq) && (from == nil || from.content == nil && !from.letGo) {
				return fmt.Sprintf("%s: message %d still exists, although it is a copy of message %d of %s, which was deleted", ref, seq, of.seq, of.ref)
			}
		}
	}
	return ""
}
