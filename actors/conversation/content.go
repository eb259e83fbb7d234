package conversation

import (
	"slices"
	"sort"
	"strconv"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// mention is the type of a text entity that mentions a user.
const mention = "mention"

// ValidateContent checks the size of a content, and the fields that every client relies on.
// It accepts types that this server does not know, which are stored as they are. own names the
// types of content that the calling feature has declared and now sends itself.
func ValidateContent(v entity.Viewer, c *pb.Content, own ...string) error {
	p := v.Policy()
	if err := validateSize(p, "message", c); err != nil {
		return err
	}
	switch t := c.GetType().(type) {
	case nil:
		if len(c.ProtoReflect().GetUnknown()) == 0 {
			return entity.Errorf(entity.Invalid, "a message needs content")
		}
		return nil
	case *pb.Content_Text:
		return validateText(v, t.Text, own)
	case *pb.Content_Image:
		return validateImage(p, t.Image)
	case *pb.Content_Voice:
		return validateVoice(t.Voice)
	case *pb.Content_Video:
		return validateVideo(p, t.Video)
	case *pb.Content_Album:
		return validateAlbum(p, t.Album)
	case *pb.Content_Post:
		return validatePost(v, t.Post, own)
	case *pb.Content_SharedPost:
		return validateShared(t.SharedPost)
	case *pb.Content_File:
		return firstError(validateMedia(t.File.GetMedia()), validateCaption(p, t.File.GetCaption()))
	case *pb.Content_Sticker:
		return validateMedia(t.Sticker.GetMedia())
	case *pb.Content_Link:
		return nonEmpty(t.Link.GetUrl(), "a link needs a url")
	case *pb.Content_Location:
		return validateLocation(t.Location)
	case *pb.Content_Live:
		return entity.Errorf(entity.Denied, "a live location begins with Live.Start")
	case *pb.Content_Contact:
		return nonEmpty(t.Contact.GetName(), "a contact needs a name")
	case *pb.Content_Custom:
		return validateCustom(v, t.Custom, own)
	}
	return nil
}

// validateText checks the length of a text, in UTF-16 units or in bytes as the policy says,
// and its entities.
func validateText(v entity.Viewer, t *pb.Text, own []string) error {
	p := v.Policy()
	units := len(t.GetText()) // An upper bound, which is enough for most texts and saves 0.3 µs.
	if len(t.GetEntities()) > 0 || units > maxTextUTF16.Of(p) {
		units = UTF16Units(t.GetText())
	}
	if t.GetText() == "" {
		return entity.Errorf(entity.Invalid, "a text must not be empty")
	}
	if err := validateLength(p, "text", t.Text, units); err != nil {
		return err
	}
	return validateEntities(v, t.Entities, units, own)
}

func validatePost(v entity.Viewer, post *pb.Post, own []string) error {
	units := UTF16Units(post.GetText().GetText())
	switch {
	case !HasPosts(v):
		return entity.Errorf(entity.Invalid, "a post can only be sent in a tribe or on a page")
	case units == 0 && len(post.GetItems()) == 0 && post.GetLink() == nil:
		return entity.Errorf(entity.Invalid, "a post needs a text, a picture or a link")
	case units > maxPostUTF16.Of(v):
		return entity.Errorf(entity.TooLarge, "a post has at most %d UTF-16 units, this one has %d", maxPostUTF16.Of(v), units)
	case len(post.Items) > maxPostItems:
		return entity.Errorf(entity.TooLarge, "a post has at most %d pictures or films", maxPostItems)
	case post.Link != nil && post.Link.Url == "":
		return entity.Errorf(entity.Invalid, "a link needs a url")
	}
	return firstError(validateItems(v.Policy(), post.Items), validateEntities(v, post.Text.GetEntities(), units, own))
}

func validateShared(link *pb.SharedPost) error {
	if min(link.GetConversationId(), link.GetSeq()) == 0 || max(link.ConversationId, link.Seq) >= 1<<entity.NumberBits {
		return entity.Errorf(entity.Invalid, "a shared post needs the conversation_id and the seq of a post")
	}
	return nil
}

// validateEntities refuses marks that are too many, not within a text of so many units, or
// against the rules of a feature.
func validateEntities(v entity.Viewer, entities []*pb.TextEntity, units int, own []string) error {
	if len(entities) > maxEntities.Of(v) {
		return entity.Errorf(entity.TooLarge, "a text has at most %d entities, this one has %d", maxEntities.Of(v), len(entities))
	}
	mentions := 0
	for i, e := range entities {
		switch end := uint64(e.Offset) + uint64(e.Length); {
		case e.Type == "":
			return entity.Errorf(entity.Invalid, "entity %d needs a type", i)
		case e.Length == 0 || end > uint64(units):
			return entity.Errorf(entity.Invalid, "entity %d is not within the text, which has %d UTF-16 units", i, units)
		case e.Type == mention:
			mentions++
		}
		if err := validateMark(v, e, own); err != nil {
			return err
		}
	}
	if mentions > maxMentions.Of(v) {
		return entity.Errorf(entity.TooLarge, "a text has at most %d mentions, this one has %d", maxMentions.Of(v), mentions)
	}
	return nil
}

// ValidateDraft checks a draft, which has the limits of a message.
func ValidateDraft(v entity.Viewer, text string, entities []*pb.TextEntity) error {
	units := UTF16Units(text)
	return firstError(validateLength(v.Policy(), "draft", text, units), validateEntities(v, entities, units, nil),
		validateSize(v.Policy(), "draft", &pb.Text{Text: text, Entities: entities}))
}

// validateSize also bounds the size as JSON, because a dialog with its last messages has to fit into a
// frame. Otherwise one message would stop the sync of everybody who receives it.
func validateSize(p *policy.Policy, noun string, m entity.Message) error {
	size, most := m.SizeVT(), maxContentBytes.Of(p)
	switch escaped := most + most/2; {
	case size > most:
		return entity.Errorf(entity.TooLarge, "a %s has at most %d bytes, this one has %d", noun, most, size)
	case size*entity.MaxEscape > escaped && entity.EncodedSize(m) > escaped:
		return entity.Errorf(entity.TooLarge, "this %s has too many control characters or quotation marks; send data as base64", noun)
	}
	return nil
}

func validateLength(p *policy.Policy, noun, text string, units int) error {
	if most := maxTextBytes.Of(p); most > 0 && len(text) > most {
		return entity.Errorf(entity.TooLarge, "a %s has at most %d bytes, this one has %d", noun, most, len(text))
	}
	if most := maxTextUTF16.Of(p); most > 0 && units > most {
		return entity.Errorf(entity.TooLarge, "a %s has at most %d UTF-16 units, this one has %d", noun, most, units)
	}
	return nil
}

// TruncateText returns the longest beginning of a text that a message can have, whatever its characters are.
func TruncateText(v entity.Viewer, text string) string {
	const around = 64 // bytes of protobuf and JSON
	fits := func(n int) bool {
		t := entity.Truncate(text, n)
		return validateLength(v.Policy(), "text", t, UTF16Units(t)) == nil && len(t)+around <= maxContentBytes.Of(v) &&
			validateSize(v.Policy(), "message", pb.TextContent(t)) == nil
	}
	if fits(len(text)) {
		return text
	}
	return entity.Truncate(text, sort.Search(len(text), func(n int) bool { return !fits(n + 1) }))
}

// PlainText returns the text or the caption of a content.
func PlainText(c *pb.Content) string {
	switch t := c.GetType().(type) {
	case *pb.Content_Text:
		return t.Text.GetText()
	case *pb.Content_Image:
		return t.Image.GetCaption()
	case *pb.Content_Video:
		return t.Video.GetCaption()
	case *pb.Content_File:
		return t.File.GetCaption()
	case *pb.Content_Album:
		return t.Album.GetCaption()
	case *pb.Content_Post:
		return t.Post.GetText().GetText()
	}
	return ""
}

// TextOf returns the text of a content that can have entities, or nil.
func TextOf(c *pb.Content) *pb.Text {
	if post := c.GetPost(); post != nil {
		return post.Text
	}
	return c.GetText()
}

// MentionedUsers returns the user ids that a message mentions, in the order of the text and each once. A forwarded text mentions nobody.
func MentionedUsers(sent *pb.MessageSent) (ids []string) {
	for _, part := range TextOf(sent.GetContent()).GetEntities() {
		if part.Type == mention && sent.Forwarded == nil && !slices.Contains(ids, part.Value) {
			ids = append(ids, part.Value)
		}
	}
	return ids
}

// UTF16Units returns the length of a text in UTF-16 units, which clients use.
func UTF16Units(s string) (n int) {
	for _, r := range s {
		n += utf16.RuneLen(r)
	}
	return n
}

func validateCaption(p *policy.Policy, s string) error {
	if n := UTF16Units(s); n > maxCaptionUTF16.Of(p) {
		return entity.Errorf(entity.TooLarge, "a caption has at most %d UTF-16 units, this one has %d", maxCaptionUTF16.Of(p), n)
	}
	return nil
}

// validateLocation checks the coordinates. The condition is negated so that it refuses NaN, too.
func validateLocation(l *pb.Location) error {
	if lat, long := l.GetLatitude(), l.GetLongitude(); !(lat >= -90 && lat <= 90 && long >= -180 && long <= 180) {
		return entity.Errorf(entity.Invalid, "a location has a latitude from -90 to 90 and a longitude from -180 to 180")
	}
	return nil
}

func nonEmpty(s, sentence string) error {
	if s == "" {
		return entity.Errorf(entity.Invalid, "%s", sentence)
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

// FormatDuration formats a duration for people: in the largest unit that divides it. Up to two days
// are given in hours.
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

// ValidateTextField checks a text that is no message, such as a description. noun begins the sentence of a refusal.
func ValidateTextField(noun, text string, mostChars int) error {
	switch {
	case utf8.RuneCountInString(text) > mostChars:
		return entity.Errorf(entity.TooLarge, "%s has at most %d characters", noun, mostChars)
	case hasControl(text, '\n'):
		return entity.Errorf(entity.Invalid, "%s must not contain control characters except newlines", noun)
	}
	return nil
}
