package conversation

import (
	"cmp"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// MaxPreviewTitleChars and MaxPreviewDescriptionChars limit a link preview to a few lines on a phone.
	MaxPreviewTitleChars, MaxPreviewDescriptionChars = 200, 300
	// maxPreviewURLBytes is a URL length that all browsers and web servers accept.
	maxPreviewURLBytes = 2048
)

// LinkOf returns the link card of a link message, a post or a text, or nil if c has none.
func LinkOf(c *pb.Content) *pb.Link {
	return cmp.Or(c.GetLink(), c.GetPost().GetLink(), c.GetText().GetPreview())
}

// ValidatePreviewURL checks that address can have a preview. field names it in the error.
func ValidatePreviewURL(field, address string) error {
	if err := ValidateURL(field, address); err != nil {
		return err
	}
	if len(address) > maxPreviewURLBytes {
		return entity.ErrFieldTooLong.With(field, maxPreviewURLBytes)
	}
	_, rest, _ := strings.Cut(address, "://")
	if i := strings.IndexAny(rest, "@/?#"); i >= 0 && rest[i] == '@' {
		return entity.ErrFieldInvalid.With(field, "must not contain a user name or password")
	}
	return nil
}

// validatePreview checks a text's link preview, if it has one.
func validatePreview(t *pb.Text) error {
	p := t.Preview
	if p == nil {
		return nil
	}
	if err := ValidatePreviewURL("preview.url", p.Url); err != nil {
		return err
	}
	if !hasPreviewedLink(t) {
		return entity.ErrFieldInvalid.With("preview.url", "must be one of the links in the text")
	}
	return firstError(ValidateTextField("preview.title", p.Title, MaxPreviewTitleChars),
		ValidateTextField("preview.description", p.Description, MaxPreviewDescriptionChars))
}

// hasPreviewedLink reports whether the URL of t's preview is one of its links.
func hasPreviewedLink(t *pb.Text) bool {
	_, withoutScheme, _ := strings.Cut(t.Preview.Url, "://")
	return strings.Contains(t.Text, withoutScheme) ||
		slices.ContainsFunc(t.Entities, func(e *pb.TextEntity) bool { return isLinkEntity(e) && e.Value == t.Preview.Url })
}
