package sim

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// Reactions, edits and pins have a seq, like messages. A user who may not read the events at
// that seq must not see them either: not the new text, the reaction or the pin.

// A reaction is a user's reaction to a message.
type reaction struct {
	emoji []string
	at    uint64 // the seq of its event
}

// visibleContent returns the content of a message for a user, or nil if they may not see any.
func (t *conversationModel) visibleContent(user string, seq uint64) *pb.Content {
	said := t.messages[seq]
	if said.edited != 0 && !t.inReadableRange(user, said.edited) {
		return nil
	}
	return said.content
}

// recordReaction records a reaction. at is 0 if it has not changed.
func (t *conversationModel) recordReaction(user string, req *pb.ReactRequest, at uint64) {
	if at == 0 {
		return
	}
	if t.reactions[req.Seq] == nil {
		t.reactions[req.Seq] = map[string]reaction{}
	}
	t.reactions[req.Seq][user] = reaction{req.Emoji, at}
}

// pin records that a message was pinned. at is 0 if it already was.
func (t *conversationModel) pin(seq, at uint64) {
	if at != 0 {
		t.pins[seq] = at
	}
}

// unpin records that a message was unpinned or, if seq is 0, that all were.
func (t *conversationModel) unpin(seq uint64) {
	maps.DeleteFunc(t.pins, func(pinned, _ uint64) bool { return seq == 0 || seq == pinned })
}

// exists reports whether a message exists and was not revoked.
func (t *conversationModel) exists(seq uint64) bool {
	return t.messages[seq] != nil && t.messages[seq].content != nil
}

// reactionCounts counts the reactions to a message that a user may see.
func (t *conversationModel) reactionCounts(user string, seq uint64) map[string]uint32 {
	counts := map[string]uint32{}
	if !t.exists(seq) || !t.mayRead(user, seq) {
		return counts
	}
	for _, th := range t.reactions[seq] {
		for _, emoji := range th.emoji {
			if t.inReadableRange(user, th.at) {
				counts[emoji]++
			}
		}
	}
	return counts
}

// checkReactions validates the reactions returned to a user. It returns a failure message or "".
func (t *conversationModel) checkReactions(user string, asked []uint64, resp *pb.ListReactionsResponse) string {
	shown := map[uint64]map[string]uint32{}
	for _, m := range resp.Messages {
		shown[m.Seq] = map[string]uint32{}
		for _, r := range m.Counts {
			shown[m.Seq][r.Emoji] = r.Count
		}
	}
	for _, seq := range asked {
		if want := t.reactionCounts(user, seq); !maps.Equal(shown[seq], want) {
			return fmt.Sprintf("it has the reactions %v to message %d, want %v", shown[seq], seq, want)
		}
	}
	return ""
}

// checkPins validates the pins returned to a user. It returns a failure message or "".
func (o *oracle) checkPins(c *entity.Call, resp *pb.ListPinsResponse) string {
	t := o.conversation(c.To)
	user := c.Caller.User
	shown := map[uint64]bool{}
	for _, item := range resp.Pins {
		shown[item.Message.Seq] = true
		if problem := o.checkReturnedEvent(t, user, item.Message); problem != "" {
			return problem
		}
	}
	before := c.Req.(*pb.ListPinsRequest).Before
	for seq, at := range t.pins {
		may := t.exists(seq) && t.mayRead(user, seq) && t.inReadableRange(user, at) && (before == 0 || seq < before)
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

// A forwardSource is a message that was forwarded.
type forwardSource struct {
	ref entity.Ref
	seq uint64
}

// observeForwards returns a function that records forwarded copies, and checks that users forward only
// messages that they may read.
func (o *oracle) observeForwards(j *host.Job, out *entity.Outcome) func() {
	if j.Call() == nil || out.Err != nil || j.Call().Method.Name != "Messages.Forward" {
		return func() {}
	}
	return func() {
		req := j.Call().Req.(*pb.ForwardRequest)
		caller := j.Call().Caller
		for i, e := range out.Events {
			if req.ConversationId == e.Ref.ID { // checkAskReplies covers forwards from other conversations.
				o.checkForwardedContent(e.Ref, caller.User, req.Seqs[i], e.Body.(*pb.MessageSent).Content)
			}
		}
		for _, tell := range out.Tells {
			if of, ok := tell.Call.Req.(*pb.RecordCopiesRequest); ok { // The other tells are about mentions.
				for i, made := range of.Copies {
					o.conversation(tell.From).copies[made.Seq] = forwardSource{tell.Call.To, of.Seqs[i]}
				}
			}
		}
	}
}

// checkForwardedContent checks that a forwarded copy matches the original as the user sees it, ignoring
// server-generated text entities.
func (o *oracle) checkForwardedContent(ref entity.Ref, user string, seq uint64, content *pb.Content) {
	if t := o.conversation(ref); !t.mayRead(user, seq) || !proto.Equal(withoutServerEntities(t.visibleContent(user, seq)), withoutServerEntities(content)) {
		o.w.fail("%s: %s forwards message %d with the content %v, want %v", ref, user, seq, content, t.visibleContent(user, seq))
	}
}

// withoutServerEntities returns c without any text entities other than mentions.
func withoutServerEntities(c *pb.Content) *pb.Content {
	if c.GetText() == nil {
		return c
	}
	c = c.CloneVT()
	c.GetText().Entities = slices.DeleteFunc(c.GetText().Entities, func(e *pb.TextEntity) bool { return e.Type != "mention" })
	return c
}

// checkOrphanedCopies describes a copy that still exists although its original was revoked or has
// expired, or returns "".
func (o *oracle) checkOrphanedCopies() string {
	for ref, t := range o.conversations {
		for seq, of := range t.copies {
			from := o.conversation(of.ref).messages[of.seq]
			if t.exists(seq) && (from == nil || from.content == nil && !from.deletedByAll) {
				return fmt.Sprintf("%s: message %d still exists, although it is a copy of message %d of %s, which was deleted", ref, seq, of.seq, of.ref)
			}
		}
	}
	return ""
}
