package device

import (
	"cmp"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"kith.example/sdk/go/api"
)

// The server cannot check encrypted content, so this file applies its default rules. Lengths are in UTF-16 code units.
const (
	maxText          = 4096
	maxCaption       = 1024
	maxEntities      = 100
	maxName          = 300
	maxURL           = 4096
	maxPixels        = 65_535
	maxAlbumItems    = 10
	maxBlurBytes     = 64
	maxWaveformBytes = 256
)

var (
	fileRef        = regexp.MustCompile(`^kith-encrypted-[0-9a-f]{32}$`)
	builtinSticker = regexp.MustCompile(`^kith_sticker_[\w-]{1,64}$`)
	imageType      = regexp.MustCompile(`^image/(jpeg|png|webp|gif|avif)$`) // SVG can contain scripts.
	videoType      = regexp.MustCompile(`^video/`)
	soundType      = regexp.MustCompile(`^(audio|video)/`)
	anyType        = regexp.MustCompile(`^[^[:cntrl:]]*$`)

	// Other entity types, such as polls, refer to data on the server.
	entityTypes = strings.Fields("bold italic underline strike spoiler code pre quote link url mention mention_all hashtag")
)

func utf16Len(text string) (n int) {
	for _, r := range text {
		n += utf16.RuneLen(r)
	}
	return n
}

// checkOwnContent is like cleanContent, but also rejects content of a type that encrypted chats do not have.
func checkOwnContent(c *api.Content) error {
	if utf16Len(c.GetText().GetText()) > maxText {
		return newError("too_large", "message_too_long", "the text is longer than 4096 characters")
	}
	if c == nil || !cleanContent(c) || c.Type == nil {
		return ErrUnsupported
	}
	return nil
}

// cleanContent removes the fields that encrypted chats do not have, and reports whether the rest is valid. Content of
// another type becomes empty, and is shown as unsupported.
func cleanContent(c *api.Content) bool {
	c.Ext = ""
	switch t := c.Type.(type) {
	case *api.Content_Text:
		text := t.Text
		return text.GetText() != "" && cleanText(text.Text, &text.Entities, maxText) && (text.Preview == nil || isLink(text.Preview))
	case *api.Content_Image:
		return cleanImage(t.Image)
	case *api.Content_Video:
		return cleanVideo(t.Video)
	case *api.Content_Voice:
		v := t.Voice
		return isMedia(v.GetMedia(), soundType) && len(v.Waveform) <= maxWaveformBytes && cleanText(v.Caption, &v.CaptionEntities, maxCaption)
	case *api.Content_File:
		return cleanFile(t.File)
	case *api.Content_Album:
		return cleanAlbum(t.Album)
	case *api.Content_Sticker:
		ref := t.Sticker.GetMedia().GetRef()
		t.Sticker = &api.Sticker{Media: &api.Media{Ref: ref}, Emoji: t.Sticker.GetEmoji(), Pack: "builtin"}
		return builtinSticker.MatchString(ref) && utf16Len(t.Sticker.Emoji) <= maxEmojiUnits
	case *api.Content_Link:
		return isLink(t.Link)
	case *api.Content_Location:
		return math.Abs(t.Location.GetLatitude()) <= 90 && math.Abs(t.Location.GetLongitude()) <= 180 && areNames(t.Location.GetName())
	case *api.Content_Contact:
		return t.Contact.GetName() != "" && areNames(t.Contact.Name, t.Contact.Phone, t.Contact.UserId)
	}
	c.Type = nil
	return true
}

func areNames(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return utf16Len(name) > maxName })
}

func isMedia(m *api.Media, mime *regexp.Regexp) bool {
	return fileRef.MatchString(m.GetRef()) && (m.Mime == "" || areNames(m.Mime) && mime.MatchString(m.Mime)) && m.Bytes <= maxSafeInteger
}

func cleanImage(i *api.Image) bool {
	return isMedia(i.GetMedia(), imageType) && !i.Once && max(i.Width, i.Height) <= maxPixels && len(i.Blur) <= maxBlurBytes &&
		cleanText(i.Caption, &i.CaptionEntities, maxCaption)
}

func cleanVideo(v *api.Video) bool {
	return isMedia(v.GetMedia(), videoType) && max(v.Width, v.Height) <= maxPixels && (v.Poster == nil || cleanImage(v.Poster)) &&
		cleanText(v.Caption, &v.CaptionEntities, maxCaption)
}

func cleanFile(f *api.File) bool {
	if !isMedia(f.GetMedia(), anyType) {
		return false
	}
	f.Audio = nil
	return areNames(f.Name) && cleanText(f.Caption, &f.CaptionEntities, maxCaption)
}

func cleanAlbum(a *api.Album) bool {
	isInvalid := func(item *api.Album_Item) bool { return !cleanImage(item.GetImage()) && !cleanVideo(item.GetVideo()) }
	return len(a.GetItems()) >= 2 && len(a.Items) <= maxAlbumItems && !slices.ContainsFunc(a.Items, isInvalid) &&
		cleanText(a.Caption, &a.CaptionEntities, maxCaption)
}

func isLink(l *api.Link) bool {
	return hasScheme(l.GetUrl(), "http", "https") && areNames(l.Title, l.Description) && (l.Media == nil || isMedia(l.Media, imageType)) &&
		max(l.Width, l.Height) <= maxPixels && len(l.Blur) <= maxBlurBytes
}

// hasScheme reports whether text is a URL with one of the schemes. A web URL must have a host.
func hasScheme(text string, schemes ...string) bool {
	text, _, _ = strings.Cut(text, "#") // Browsers accept a fragment with invalid escapes.
	u, err := url.Parse(strings.ReplaceAll(text, "%", "%25"))
	if err != nil || !slices.Contains(schemes, u.Scheme) {
		return false
	}
	return u.Host != "" || u.Opaque != "" && !strings.HasPrefix(u.Scheme, "http")
}

// cleanText removes unsupported entities, and reports whether the others are within the text, and disjoint or nested.
func cleanText(text string, entities *[]*api.TextEntity, limit int) bool {
	length := uint64(utf16Len(text))
	if length > uint64(limit) || len(*entities) > maxEntities {
		return false
	}
	*entities = slices.DeleteFunc(*entities, func(e *api.TextEntity) bool { return !slices.Contains(entityTypes, e.GetType()) })
	end := func(e *api.TextEntity) uint64 { return uint64(e.Offset) + uint64(e.Length) }
	for _, e := range *entities {
		crosses := func(other *api.TextEntity) bool {
			return e.Offset < other.Offset && uint64(other.Offset) < end(e) && end(e) < end(other)
		}
		if e.Length == 0 || end(e) > length || !hasValidValue(e) || slices.ContainsFunc(*entities, crosses) {
			return false
		}
	}
	return true
}

func hasValidValue(e *api.TextEntity) bool {
	if e.Type != "link" && e.Type != "url" {
		return utf16Len(e.Value) <= maxURL
	}
	return utf16Len(e.Value) <= maxURL && !strings.ContainsFunc(e.Value, unicode.IsControl) && hasScheme(e.Value, "http", "https", "mailto", "tel")
}

// refsOf returns the refs of the encrypted files in some content.
func refsOf(c *api.Content) (refs []string) {
	media := []*api.Media{
		c.GetText().GetPreview().GetMedia(),
		c.GetImage().GetMedia(),
		c.GetVideo().GetMedia(),
		c.GetVideo().GetPoster().GetMedia(),
		c.GetVoice().GetMedia(),
		c.GetFile().GetMedia(),
		c.GetLink().GetMedia(),
	}
	for _, item := range c.GetAlbum().GetItems() {
		media = append(media, item.GetImage().GetMedia(), item.GetVideo().GetMedia(), item.GetVideo().GetPoster().GetMedia())
	}
	for _, m := range media {
		if fileRef.MatchString(m.GetRef()) {
			refs = with(refs, m.Ref)
		}
	}
	return refs
}

// searchableText returns the text, caption and names in some content.
func searchableText(c *api.Content) string {
	caption := cmp.Or(c.GetImage().GetCaption(), c.GetVideo().GetCaption(), c.GetAlbum().GetCaption(), c.GetFile().GetCaption())
	name := cmp.Or(c.GetFile().GetName(), c.GetLocation().GetName(), c.GetContact().GetName())
	return strings.Join([]string{c.GetText().GetText(), caption, name, c.GetLink().GetTitle(), c.GetLink().GetUrl()}, " ")
}
