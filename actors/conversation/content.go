package conversation

import (
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// mention is the type of a text entity that mentions a user.
const mention = "mention"

// ValidateContent checks the size of c and the fields that clients rely on. Unknown content types are
// accepted and stored unchanged. own lists the content types that the calling feature has declared; their
// ContentRules are skipped.
func ValidateContent(v entity.Viewer, c *pb.Content, own ...string) error {
	if c.GetEncrypted() != nil || v.Self().Kind == pb.Kind_CONVERSATION && Of(v).GetEncrypted() {
		return validateEncrypted(v, c)
	}
	if err := validateSize(c, maxContentBytes.Of(v)); err != nil {
		return err
	}
	if ext := c.GetExt(); ext != "" && (ext[0] != '{' || !json.Valid([]byte(ext))) {
		return entity.ErrFieldInvalid.With("content.ext", "must be a JSON object")
	}
	switch t := c.GetType().(type) {
	case nil:
		if len(c.ProtoReflect().GetUnknown()) == 0 {
			return entity.ErrFieldRequired.With("content")
		}
		return nil
	case *pb.Content_Text:
		return validateText(v, t.Text, own)
	case *pb.Content_Image:
		return validateImage(v, t.Image)
	case *pb.Content_Voice:
		return validateVoice(v, t.Voice)
	case *pb.Content_Video:
		return validateVideo(v, t.Video)
	case *pb.Content_Album:
		return validateAlbum(v, t.Album)
	case *pb.Content_Post:
		return validatePost(v, t.Post, own)
	case *pb.Content_SharedPost:
		return validateShared(t.SharedPost)
	case *pb.Content_File:
		return validateFile(v, t.File)
	case *pb.Content_Sticker:
		return validateMedia(t.Sticker.GetMedia())
	case *pb.Content_Link:
		return ValidateURL("link.url", t.Link.GetUrl())
	case *pb.Content_Location:
		return validateLocation(t.Location)
	case *pb.Content_Live:
		return errLiveLocationNotSendable
	case *pb.Content_Call:
		return errCallRecordNotSendable
	case *pb.Content_Contact:
		return nonEmpty(t.Contact.GetName(), "contact.name")
	case *pb.Content_Invoice, *pb.Content_PaymentReceipt:
		// Bots send only through the Bot API, which gets its invoices from Payments.PrepareInvoice.
		if seller := c.GetInvoice().GetBotId(); !entity.IsBot(seller) || seller != v.Caller().User {
			return errPaymentContentNotSendable
		}
	case *pb.Content_Custom:
		return validateCustom(v, t.Custom, own)
	}
	return nil
}

// validateText checks a text's entities and its length, which the policy limits in UTF-16 code units or
// bytes.
func validateText(v entity.Viewer, t *pb.Text, own []string) error {
	p := v.Policy()
	units := len(t.GetText()) // The byte length is an upper bound that suffices for most texts and saves 0.3 µs.
	if len(t.GetEntities()) > 0 || units > maxTextUTF16.Of(p) {
		units = UTF16Units(t.GetText())
	}
	if t.GetText() == "" {
		return errTextEmpty
	}
	if err := firstError(validateLength(p, t.Text, units), validatePreview(t)); err != nil {
		return err
	}
	return validateEntities(v, t.Entities, units, own)
}

func validatePost(v entity.Viewer, post *pb.Post, own []string) error {
	units := UTF16Units(post.GetText().GetText())
	switch {
	case !HasPosts(v):
		return errPostContentNotAllowed
	case units == 0 && len(post.GetItems()) == 0 && post.GetLink() == nil:
		return errPostEmpty
	case post.Text.GetPreview() != nil:
		return entity.ErrFieldInvalid.With("post.text.preview", "is not supported; use post.link")
	case units > maxPostUTF16.Of(v):
		return errPostTooLong.With(maxPostUTF16.Of(v))
	case len(post.Items) > maxPostItems:
		return errTooManyPostItems.With(maxPostItems)
	case post.Link != nil:
		if err := ValidateURL("link.url", post.Link.Url); err != nil {
			return err
		}
	}
	return firstError(validateItems(v, post.Items), validateEntities(v, post.Text.GetEntities(), units, own))
}

func validateShared(link *pb.SharedPost) error {
	if min(link.GetConversationId(), link.GetSeq()) == 0 || max(link.ConversationId, link.Seq) >= 1<<entity.NumberBits {
		return entity.ErrFieldInvalid.With("shared_post", "must have a valid conversation_id and seq")
	}
	return nil
}

// validateEntities checks the number of text entities, their ranges, URLs and ContentRules. units is the
// length of the text in UTF-16 code units.
func validateEntities(v entity.Viewer, entities []*pb.TextEntity, units int, own []string) error {
	if len(entities) > maxEntities.Of(v) {
		return errTooManyTextEntities.With(maxEntities.Of(v))
	}
	mentions := 0
	for i, e := range entities {
		switch end := uint64(e.Offset) + uint64(e.Length); {
		case e.Type == "":
			return entity.ErrFieldRequired.With(fmt.Sprintf("entities[%d].type", i))
		case e.Length == 0 || end > uint64(units):
			return entity.ErrFieldInvalid.With(fmt.Sprintf("entities[%d]", i),
				fmt.Sprintf("must be a non-empty range within the text (%d UTF-16 code units)", units))
		case isLinkEntity(e) && !hasScheme(e.Value, "mailto:", "tel:"):
			if err := ValidateURL(fmt.Sprintf("entities[%d].value", i), e.Value); err != nil {
				return err
			}
		case e.Type == mention:
			mentions++
		}
		if err := validateEntityRules(v, e, own); err != nil {
			return err
		}
	}
	if mentions > maxMentions.Of(v) {
		return errTooManyMentions.With(maxMentions.Of(v))
	}
	return validateNesting(entities)
}

// ValidateDraft checks a draft against the same limits as a message.
func ValidateDraft(v entity.Viewer, text string, entities []*pb.TextEntity) error {
	units := UTF16Units(text)
	return firstError(validateLength(v.Policy(), text, units), validateEntities(v, entities, units, nil),
		validateSize(&pb.Text{Text: text, Entities: entities}, maxContentBytes.Of(v)))
}

// validateSize limits the size of m both as protobuf and as JSON. A dialog and its latest messages must
// fit in one frame, so a single oversized message would block sync for every recipient.
func validateSize(m proto.Message, most int) error {
	size := entity.Size(m)
	switch escaped := most + most/2; {
	case size > most:
		return errMessageTooLarge.With(most)
	case size*entity.MaxEscape > escaped && entity.EncodedSize(m) > escaped:
		return errTooManyEscapedCharacters
	}
	return nil
}

func validateLength(p *policy.Policy, text string, units int) error {
	if most := maxTextBytes.Of(p); most > 0 && len(text) > most {
		return errMessageTooLarge.With(most)
	}
	if most := maxTextUTF16.Of(p); most > 0 && units > most {
		return errMessageTooLong.With(most)
	}
	return nil
}

// TruncateText returns the longest prefix of text that fits in a message, allowing for JSON escaping.
func TruncateText(v entity.Viewer, text string) string {
	const around = 64 // protobuf and JSON overhead, in bytes
	fits := func(n int) bool {
		t := entity.Truncate(text, n)
		return validateLength(v.Policy(), t, UTF16Units(t)) == nil && len(t)+around <= maxContentBytes.Of(v) &&
			validateSize(pb.TextContent(t), maxContentBytes.Of(v)) == nil
	}
	if fits(len(text)) {
		return text
	}
	return entity.Truncate(text, sort.Search(len(text), func(n int) bool { return !fits(n + 1) }))
}

// PlainText returns the text or caption of c, or "" if it has neither.
func PlainText(c *pb.Content) string { return TextOf(c).GetText() }

// TextOf returns the formatted text or caption of c, or nil if it can have neither.
func TextOf(c *pb.Content) *pb.Text {
	switch t := c.GetType().(type) {
	case *pb.Content_Text:
		return t.Text
	case *pb.Content_Post:
		return t.Post.GetText()
	case *pb.Content_Invoice:
		return &pb.Text{Text: t.Invoice.GetTitle() + "\n" + t.Invoice.GetDescription()}
	}
	return c.Caption()
}

// MentionedUsers returns the distinct user IDs that a message mentions, in order. It returns nil for a
// forwarded message.
func MentionedUsers(sent *pb.MessageSent) (ids []string) {
	for _, part := range TextOf(sent.GetContent()).GetEntities() {
		if part.Type == mention && sent.Forwarded == nil && !slices.Contains(ids, part.Value) {
			ids = append(ids, part.Value)
		}
	}
	return ids
}

// UTF16Units returns the length of s in UTF-16 code units, the unit of offsets and lengths in the API.
func UTF16Units(s string) (n int) {
	for _, r := range s {
		n += utf16.RuneLen(r)
	}
	return n
}

// captioned is content that can have a caption, such as an image.
type captioned interface {
	GetCaption() string
	GetCaptionEntities() []*pb.TextEntity
}

func validateCaption(v entity.Viewer, c captioned) error {
	units := UTF16Units(c.GetCaption())
	if units > maxCaptionUTF16.Of(v) {
		return errCaptionTooLong.With(maxCaptionUTF16.Of(v))
	}
	return validateEntities(v, c.GetCaptionEntities(), units, nil)
}

// validateLocation checks the coordinates. The condition is negated so that it also rejects NaN.
func validateLocation(l *pb.Location) error {
	if lat, long := l.GetLatitude(), l.GetLongitude(); !(lat >= -90 && lat <= 90 && long >= -180 && long <= 180) {
		return ErrInvalidCoordinates
	}
	return nil
}

func nonEmpty(s, field string) error {
	if s == "" {
		return entity.ErrFieldRequired.With(field)
	}
	return nil
}

func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// FormatDuration formats d in English, in the largest unit that divides it evenly, such as "5 minutes".
// One and two days are formatted as hours.
func FormatDuration(d time.Duration) string {
	for _, unit := range []struct {
		name string
		size time.Duration
	}{{"day", 24 * time.Hour}, {"hour", time.Hour}, {"minute", time.Minute}, {"second", time.Second}} {
		switch n := d / unit.size; {
		case d%unit.size != 0 || unit.size == 24*time.Hour && n < 3:
		case n == 1:
			return "1 " + unit.name
		default:
			return strconv.FormatInt(int64(n), 10) + " " + unit.name + "s"
		}
	}
	return d.String()
}

// DurationLabel returns d as an error parameter: whole seconds in Params, and English in the message.
func DurationLabel(d time.Duration) entity.Label {
	return entity.Label{Value: int64(d / time.Second), Text: FormatDuration(d)}
}

// ValidateTextField checks that a multiline field, such as a description, has at most mostChars characters
// and no control characters other than newlines. field names it in the error.
func ValidateTextField(field, text string, mostChars int) error {
	switch {
	case utf8.RuneCountInString(text) > mostChars:
		return entity.ErrFieldTooLong.With(field, mostChars)
	case hasControl(text, '\n'):
		return entity.ErrFieldInvalid.With(field, "must not contain control characters except newlines")
	}
	return nil
}
