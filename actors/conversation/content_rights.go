package conversation

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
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
	text := TextOf(c)
	texts := [2]string{text.GetText()}
	switch t := c.GetType().(type) {
	case nil: // A newer client could render an unknown type as anything.
		return NewRights(pb.Right_SEND_IMAGES, pb.Right_SEND_VIDEOS, pb.Right_SEND_VOICE, pb.Right_SEND_FILES, pb.Right_SEND_LINKS)
	case *pb.Content_Text:
		if t.Text.GetPreview() != nil {
			needs = NewRights(pb.Right_SEND_LINKS)
		}
	case *pb.Content_Post:
		if t.Post.GetLink() != nil {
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
	return needs | rightsForEntities(text.GetEntities()) | rightsForFiles(fileSlots(c))
}

func rightsForEntities(marks []*pb.TextEntity) Rights {
	if slices.ContainsFunc(marks, func(e *pb.TextEntity) bool {
		return isLinkEntity(e) || e.Type != mention && hasLink(e.Value)
	}) {
		return NewRights(pb.Right_SEND_LINKS)
	}
	return 0
}

func rightsForFiles(all []fileSlot) (needs Rights) {
	for i, s := range all {
		if strings.Contains(s.media.GetRef(), "://") { // The web client shows a file on another server as a link.
			needs |= NewRights(pb.Right_SEND_LINKS)
		}
		switch in := s.in.(type) {
		case *pb.Image:
			if i+1 < len(all) {
				if video, ok := all[i+1].in.(*pb.Video); ok && video.GetPoster() == in {
					continue
				}
			}
			needs |= NewRights(pb.Right_SEND_IMAGES) | rightsForText(in.GetCaption())
		case *pb.Video:
			needs |= NewRights(pb.Right_SEND_VIDEOS) | rightsForText(in.GetCaption()) | rightsForEntities(in.GetCaptionEntities())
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

// commonTLDs lists the top-level domains that make a bare host a link. It omits those that are also file
// extensions or frequent words, such as "md", "py" and "it". sdk/typescript/src/rich-text/links.ts has the same list.
const commonTLDs = ` ae ai app ar au az ba bd biz br ca ch cl cn co com cy cz de dev dk ec edu ee eg es eu fi fm fr gg gh gov gr hk` +
	` hr hu ie il info io ir jp ke kr kz lk lt lu lv ma me mil mn mx net ng nl np nu nz org pe ph pt qa ro ru sa se` +
	` sg si sk th tj tn tr tv tw tz ua ug uk uy uz ve vn xyz za `

// hasLink reports whether a text contains a link: a scheme, "www.", an email address, a host before a
// slash, or a host with a common top-level domain. Matching every word with a dot would also match
// "main.go". It must match everything that the web client turns into a link.
func hasLink(text string) bool {
	if strings.Contains(text, "://") {
		return true
	}
	email := false // whether the current word has an @ after its first character
	for {
		before, after, found := strings.Cut(text, ".")
		if !found {
			return false
		}
		text = after
		next, _ := utf8.DecodeRuneInString(after)
		if !unicode.IsLetter(next) && !unicode.IsNumber(next) {
			email = false
			continue
		}
		word := before[strings.LastIndexAny(before, " \t\n")+1:]
		email = email && word == before || strings.LastIndexByte(word, '@') > 0
		ending := after[:len(after)-len(strings.TrimLeftFunc(after, isLatin))]
		switch {
		case word == "":
		case strings.EqualFold(word[max(0, len(word)-3):], "www"), strings.EqualFold(after[:min(len(after), len("рф"))], "рф"):
			return true
		case len(ending) < 2:
		case email, strings.HasPrefix(after[len(ending):], "/"), strings.Contains(commonTLDs, " "+strings.ToLower(ending)+" "):
			return true
		}
	}
}

func isLatin(r rune) bool { return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' }
