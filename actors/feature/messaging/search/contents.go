package search

import (
	"slices"
	"strings"
	"unicode/utf8"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
	"kith.example/actors/text"
)

// textOf returns the searchable text of c. Spoilers are excluded, because a match would reveal them.
func textOf(c *pb.Content) string {
	link := conversation.LinkOf(c)
	text := conversation.PlainText(conversation.MaskSpoilers(c))
	address := link.GetUrl()
	if c.GetText() != nil {
		address = "" // The text already contains it.
	}
	for _, more := range [...]string{c.GetFile().GetName(), link.GetTitle(), address, c.GetLocation().GetName(), c.GetContact().GetName()} {
		if text == "" {
			text = more
		} else if more != "" {
			text += " · " + more
		}
	}
	return text
}

// kindsOf returns the search kinds that c matches, with its primary kind first.
func kindsOf(c *pb.Content) (kinds []pb.SearchFilter_Kind) {
	if c.GetLocation() != nil || c.GetLive() != nil {
		return []pb.SearchFilter_Kind{pb.SearchFilter_LOCATION}
	}
	if c.GetType() == nil || c.GetSticker() != nil || c.GetSharedPost() != nil || c.GetEncrypted() != nil {
		return nil
	}
	needs := conversation.RequiredRights(c)
	linkOnly := conversation.LinkOf(c) != nil && len(c.GetPost().GetItems()) == 0
	for kind, right := range [...]pb.Right_Kind{
		pb.SearchFilter_IMAGE: pb.Right_SEND_IMAGES, pb.SearchFilter_VIDEO: pb.Right_SEND_VIDEOS, pb.SearchFilter_VOICE: pb.Right_SEND_VOICE,
		pb.SearchFilter_FILE: pb.Right_SEND_FILES, pb.SearchFilter_LINK: pb.Right_SEND_LINKS,
	} {
		if right != 0 && needs.Has(right) && (!linkOnly || right == pb.Right_SEND_LINKS) { // A link preview does not count as an image.
			kinds = append(kinds, pb.SearchFilter_Kind(kind))
		}
	}
	return kinds
}

func hasKind(c *pb.Content, kind pb.SearchFilter_Kind) bool {
	return kind == pb.SearchFilter_KIND_UNSPECIFIED || slices.Contains(kindsOf(c), kind)
}

const (
	// maxExcerptChars is the length of an excerpt: three lines on a phone.
	maxExcerptChars = 160
	// leadChars is the context shown before the first match. It keeps the match on the first line.
	leadChars = 24
	// maxMarked limits the highlighted ranges per excerpt, so that a page fits in one frame.
	maxMarked = 16
)

// excerpt returns the text around the first match, and the positions of the matches within it.
func excerpt(text string, found []text.Span) (string, []*pb.FoundWord) {
	from := 0
	before := ""
	after := ""
	if len(found) > 0 && utf8.RuneCountInString(text[:found[0].From]) > 2*leadChars {
		from = found[0].From
		before = "…"
		for range leadChars {
			_, size := utf8.DecodeLastRuneInString(text[:from])
			from -= size
		}
		from += strings.IndexByte(text[from:found[0].From], ' ') + 1 // Start at a word boundary if possible.
	}
	to := from
	for range maxExcerptChars {
		_, size := utf8.DecodeRuneInString(text[to:])
		to += size
	}
	if to < len(text) {
		after = "…"
	}
	var words []*pb.FoundWord
	last := from
	for _, s := range found {
		s.From = max(s.From, last)
		s.To = min(s.To, to)
		if s.From < s.To && len(words) < maxMarked { // Two phrases may overlap.
			words = append(words, &pb.FoundWord{Offset: units(before) + units(text[from:s.From]), Length: units(text[s.From:s.To])})
			last = s.To
		}
	}
	return before + strings.Map(inOneLine, text[from:to]) + after, words
}

func units(s string) uint32 { return uint32(conversation.UTF16Units(s)) }

func inOneLine(r rune) rune { return max(r, ' ') }
