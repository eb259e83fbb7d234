package conversation

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Pins has the pinned messages. Only the feature pins writes them.
var Pins = entity.TableBy[pb.PinnedMessageKey]()

// PollEntityType is the type of the text entity that tells clients that a text is a poll. The entity covers the question.
const PollEntityType = "poll"

// maxQuoteChars is the length of a quote: a long sentence or two.
const maxQuoteChars = 240

// Quote returns the beginning of a message that the caller was given by MessageWithin, or nil if it has no content for them.
func Quote(v *entity.View, e *entity.Event, sent *pb.MessageSent) *pb.Quote {
	c := sent.Content
	if c.GetType() == nil {
		return nil
	}
	fields, words := c.ProtoReflect(), PersistentText(c)
	if IsPoll(c) {
		words, _, _ = strings.Cut(words, "\n1. ") // Its options follow.
	}
	q := &pb.Quote{
		ConversationId: v.Self().ID, Seq: e.Seq, At: v.EventTime(e).UnixMilli(), By: e.By, Forwarded: sent.Forwarded != nil, Generated: sent.Generated != nil,
		Type: string(fields.WhichOneof(fields.Descriptor().Oneofs().ByName("type")).Name()),
		Text: excerpt(cmp.Or(words, c.GetFile().GetName(), c.GetLink().GetTitle(), c.GetLink().GetUrl(), c.GetLocation().GetName())),
	}
	if IsThread(v) {
		q.ParentId, q.Post = Of(v).ParentId, Of(v).Post
	}
	return q
}

// IsPoll reports whether a content is the text of a poll.
func IsPoll(c *pb.Content) bool {
	return slices.ContainsFunc(c.GetText().GetEntities(), func(e *pb.TextEntity) bool { return e.Type == PollEntityType })
}

// PersistentText is PlainText without the caption of a view-once image.
func PersistentText(c *pb.Content) string {
	if c.GetImage().GetOnce() {
		return ""
	}
	return PlainText(c)
}

// excerpt shortens a text. In one line it cannot pass for the message of somebody else.
func excerpt(text string) string {
	left := maxQuoteChars
	for i := range text {
		if left--; left < 0 {
			text = text[:i] + "…"
			break
		}
	}
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	}), " ")
}
