package conversation

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// hasScheme reports whether url starts with one of the prefixes, followed by a host or address. Schemes are
// allowlisted, because clients run code for many others, such as javascript:, data: and intent:. Browsers
// ignore control characters in a URL, so those are rejected too.
func hasScheme(url string, prefixes ...string) bool {
	return !strings.ContainsFunc(url, unicode.IsControl) && slices.ContainsFunc(prefixes, func(p string) bool {
		return len(url) > len(p) && strings.EqualFold(url[:len(p)], p) && strings.IndexByte(`/\?# `, url[len(p)]) < 0
	})
}

// ValidateURL checks that url is an absolute HTTP or HTTPS URL. field names it in the error.
func ValidateURL(field, url string) error {
	switch {
	case url == "":
		return entity.ErrFieldRequired.With(field)
	case !hasScheme(url, "https://", "http://"):
		return errUnsafeURL
	}
	return nil
}

// isLinkEntity reports whether clients open the value of e as a URL.
func isLinkEntity(e *pb.TextEntity) bool { return e.Type == "link" || e.Type == "url" }

// validateNesting checks that any two entities are either disjoint or nested. They must be within the text.
func validateNesting(entities []*pb.TextEntity) error {
	if len(entities) < 2 {
		return nil
	}
	var ends []uint32 // of the enclosing entities, innermost last
	for _, e := range slices.SortedFunc(slices.Values(entities), func(a, b *pb.TextEntity) int {
		return cmp.Or(cmp.Compare(a.Offset, b.Offset), cmp.Compare(b.Length, a.Length))
	}) {
		for len(ends) > 0 && ends[len(ends)-1] <= e.Offset {
			ends = ends[:len(ends)-1]
		}
		if len(ends) > 0 && ends[len(ends)-1] < e.Offset+e.Length {
			return errOverlappingTextEntities
		}
		ends = append(ends, e.Offset+e.Length)
	}
	return nil
}

// spoilerMask replaces each UTF-16 code unit of a spoiler, so offsets stay valid.
const spoilerMask = '░'

func isSpoiler(e *pb.TextEntity) bool { return e.Type == "spoiler" }

// MaskSpoilers returns c with the text of its spoilers masked, and without the entities inside them. Use
// it wherever a text is shown without its formatting. It does not modify c.
func MaskSpoilers(c *pb.Content) *pb.Content {
	text := TextOf(c)
	if !slices.ContainsFunc(text.GetEntities(), isSpoiler) {
		return c
	}
	units := utf16.Encode([]rune(text.Text))
	rest := slices.Clone(text.Entities)
	for _, s := range text.Entities {
		if !isSpoiler(s) {
			continue
		}
		end := min(s.Offset+s.Length, uint32(len(units)))
		for i := s.Offset; i < end; i++ {
			units[i] = spoilerMask
		}
		rest = slices.DeleteFunc(rest, func(e *pb.TextEntity) bool { return s.Offset <= e.Offset && e.Offset+e.Length <= end })
	}
	c = c.CloneVT()
	masked := TextOf(c)
	masked.Text = string(utf16.Decode(units))
	masked.Entities = rest
	c.SetCaption(masked) // For a caption, TextOf returns a copy.
	return c
}
