package conversation

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Pins stores the pinned messages. Only the pins feature writes to it.
var Pins = entity.TableBy[pb.PinnedMessageKey]()

// PollEntityType is the text entity type that marks a message as a poll. The entity spans the question.
const PollEntityType = "poll"

// maxQuoteChars limits a quote to one or two long sentences.
const maxQuoteChars = 240

// Quote returns an excerpt of a message obtained from MessageWithin, or nil if the caller cannot see its
// content.
func Quote(v *entity.View, e *entity.Event, sent *pb.MessageSent) *pb.Quote {
	c := sent.Content
	if c.GetType() == nil {
		return nil
	}
	fields := c.ProtoReflect()
	words := PersistentText(c)
	if IsPoll(c) {
		words, _, _ = strings.Cut(words, "\n1. ") // Drop the poll's options.
	}
	q := &pb.Quote{
		ConversationId: v.Self().ID, Seq: e.Seq, At: v.EventTime(e).UnixMilli(), By: e.By, Forwarded: sent.Forwarded != nil, Generated: sent.Generated != nil,
		Imported: sent.Imported != nil, AuthorName: sent.Imported.GetAuthorName(),
		Type: string(fields.WhichOneof(fields.Descriptor().Oneofs().ByName("type")).Name()),
		Text: excerpt(cmp.Or(words, c.GetFile().GetName(), c.GetLink().GetTitle(), c.GetLink().GetUrl(), c.GetLocation().GetName())),
	}
	if IsThread(v) {
		q.ParentId, q.Post = Of(v).ParentId, Of(v).Post
	}
	return q
}

// IsPoll reports whether c is a poll.
func IsPoll(c *pb.Content) bool {
	return slices.ContainsFunc(c.GetText().GetEntities(), func(e *pb.TextEntity) bool { return e.Type == PollEntityType })
}

// PersistentText is PlainText without spoilers or the caption of a view-once image.
func PersistentText(c *pb.Content) string {
	if c.GetImage().GetOnce() {
		return ""
	}
	return PlainText(MaskSpoilers(c))
}

// excerpt truncates text and collapses it to one line, so that it cannot imitate a message from another
// user.
func excerpt(text string) string {
	left := maxQuoteChars
	for i := range text {
		left--
		if left < 0 {
			text = text[:i] + "…"
			break
		}
	}
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	}), " ")
}
