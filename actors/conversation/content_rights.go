package conversation

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"kith/actors/entity"
	"kith/actors/pb"
)

// RequireContent returns an error if the caller lacks a right that c requires, such as SEND_LINKS. The
// groups feature calls it for every message and edit. It reads no rows for text without links.
func RequireContent(v entity.Viewer, c *pb.Content) error {
	needs := RequiredRights(c)
	if needs == 0 {
		return nil
	}
	me := participant(v, v.Caller())
	if !isCurrent(me) {
		return nil // The server is the sender.
	}
	for _, right := range (needs &^ RightsOf(v, me)).List() {
		return RequireRight(v, me, right)
	}
	return nil
}

// RequiredRights returns the rights other than SEND that are needed to send c. Polls are stored as text,
// so the polls feature checks SEND_POLLS itself.
func RequiredRights(c *pb.Content) (needs Rights) {
	texts := [2]string{PlainText(c)}
	switch t := c.GetType().(type) {
	case nil: // A newer client could render an unknown type as anything.
		return NewRights(pb.Right_SEND_IMAGES, pb.Right_SEND_VIDEOS, pb.Right_SEND_VOICE, pb.Right_SEND_FILES, pb.Right_SEND_LINKS)
	case *pb.Content_Text:
		needs = rightsForEntities(t.Text.GetEntities())
	case *pb.Content_Post:
		if needs = rightsForEntities(t.Post.GetText().GetEntities()); t.Post.GetLink() != nil {
			needs = NewRights(pb.Right_SEND_LINKS)
		}
	case *pb.Content_Link, *pb.Content_SharedPost:
		needs = NewRights(pb.Right_SEND_LINKS)
	case *pb.Content_Location:
		texts[1] = t.Location.GetName()
	case *pb.Content_Contact:
		texts = [2]string{t.Contact.GetName(), t.Contact.GetPhone()}
	}
	if hasLink(texts[0]) || hasLink(texts[1]) {
		needs |= NewRights(pb.Right_SEND_LINKS)
	}
	return needs | rightsForFiles(fileSlots(c))
}

func rightsForEntities(marks []*pb.TextEntity) Rights {
	if slices.ContainsFunc(marks, func(e *pb.TextEntity) bool {
		return e.Type == "link" || e.Type == "url" || e.Type != mention && hasLink(e.Value)
	}) {
		return NewRights(pb.Right_SEND_LINKS)
	}
	return 0
}

func rightsForFiles(all []fileSlot) (needs Rights) {
	for i, s := range all {
		switch in := s.in.(type) {
		case *pb.Image:
			if i+1 < len(all) {
				if video, ok := all[i+1].in.(*pb.Video); ok && video.GetPoster() == in {
					continue
				}
			}
			needs |= NewRights(pb.Right_SEND_IMAGES) | rightsForText(in.GetCaption())
		case *pb.Video:
			needs |= NewRights(pb.Right_SEND_VIDEOS) | rightsForText(in.GetCaption())
		case *pb.Voice:
			needs |= NewRights(pb.Right_SEND_VOICE)
		case *pb.File:
			needs |= NewRights(pb.Right_SEND_FILES)
		default: // A sticker or a link preview image.
			if s.media != nil {
				needs |= NewRights(pb.Right_SEND_IMAGES)
			}
		}
	}
	return needs
}

// RequireNameRights returns an error if name or announcement contains a link and m lacks SEND_LINKS. It
// applies only to groups in a tribe.
func RequireNameRights(v entity.Viewer, m *pb.Member, name, announcement string) error {
	if Of(v).ParentId == 0 || !hasLink(name) && !hasLink(announcement) {
		return nil
	}
	return RequireRight(v, m, pb.Right_SEND_LINKS)
}

func rightsForText(text string) Rights {
	if hasLink(text) {
		return NewRights(pb.Right_SEND_LINKS)
	}
	return 0
}

// hasLink reports whether a text contains a link: a scheme, "www.", a host before a slash, or a host
// with a common top-level domain. Matching every word with a dot would also match "main.go".
func hasLink(text string) bool {
	if strings.Contains(text, "://") {
		return true
	}
	for {
		before, after, found := strings.Cut(text, ".")
		if !found {
			return false
		}
		text = after
		if next, _ := utf8.DecodeRuneInString(after); strings.EqualFold(before[max(0, len(before)-3):], "www") && unicode.In(next, unicode.L, unicode.N) {
			return true
		}
		ending := after[:len(after)-len(strings.TrimLeftFunc(after, isLatin))]
		if len(ending) < 2 || before == "" || before[len(before)-1] <= ' ' {
			continue
		}
		if strings.HasPrefix(after[len(ending):], "/") {
			return true
		}
		for _, common := range [...]string{"com", "org", "net", "info", "io", "ru", "cn", "xyz"} {
			if strings.EqualFold(ending, common) {
				return true
			}
		}
	}
}

func isLatin(r rune) bool { return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' }
