package demo

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"
	"unicode"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// everybody is the keyword in a user list that expands to all users not yet listed.
const everybody = "everybody"

// readChat parses a conversation file. The file starts with a header:
//
//	group: Sunday paddle         or "channel: NAME", "tribe: NAME", "direct: mama ann"
//	    with: priya chen ann     the members; the first is the creator
//	    about: Every Sunday at 07:30.
//	    pinned: ann              users who pinned the chat; likewise muted, archived
//	    place: yes               open to anyone and on the map; hides a group's history
//	    username: paddlers       makes the chat public; not for a group on the map
//	    rule: Be kind.           tribes only
//	    tags: kayak, sea         tribes only
//	    cover: dawn              a tribe's cover or a chat's photo; a scene from images.go
//	    draft: ann Could we move
//	    scheduled: ann 20h Happy birthday!
//
// The messages follow, each with optional actions:
//
//	priya: @ann can you bring the tow line?
//	    reply: ann                     replies to ann's last message
//	    👍: chen                       chen reacts with this emoji
//	    edit: The new text after an edit.
//	    pin: yes
//	    revoke: yes
//	    bold: tow line                 formats these words; also italic, strike, code and spoiler
//	    photo: /art/dawn.svg           the text is the caption; "painted" uploads a sunset
//	    preview: dawn | Title | Text   a preview of the message's link, with a scene as its image
//	    sticker: yes                   sends the built-in sticker whose emoji is the text
//	    option: Saturday (ann chen)    a poll option and its voters
//	    comment: chen Me too!          a reply in the thread; for posts, see also readPostAction
//
// Messages after an [unread] line are unread for visitors. Messages after a [later] line are sent
// gradually while a visitor is connected, in scenes separated by blank lines. A user must not send the
// same text twice in a conversation.
func (s *Script) readChat(files fs.FS, name string) (*Chat, error) {
	blocks, err := readBlocks(files, name)
	if err != nil {
		return nil, err
	}
	c := &Chat{Unread: -1, Later: -1, Drafts: map[string]string{}}
	if err := s.open(c, blocks[0]); err != nil {
		return nil, err
	}
	for _, b := range blocks[1:] {
		switch b.text {
		case "[unread]":
			c.Unread = len(c.Lines)
		case "[later]":
			c.Later = len(c.Lines)
		default:
			l, err := s.readLine(c, b)
			if err != nil {
				return nil, err
			}
			c.Lines = append(c.Lines, l)
		}
	}
	if c.Later < 0 {
		c.Later = len(c.Lines)
	}
	if c.Unread < 0 {
		c.Unread = c.Later
	}
	if c.Unread > c.Later || c.Unread == 0 {
		return nil, blocks[0].errorf("[unread] must precede [later], and both must follow at least one message")
	}
	return c, nil
}

// open parses the header block of a conversation file.
func (s *Script) open(c *Chat, b block) (err error) {
	if c.Kind, c.Name, err = b.cut(); err != nil {
		return err
	}
	switch c.Kind {
	case "group", "channel", "tribe":
	case "direct":
		if c.With, err = s.ids(b.line, c.Name); err != nil {
			return err
		}
		c.Name = ""
	default:
		return b.errorf("unknown conversation type %q; expected group, channel, tribe or direct", c.Kind)
	}
	for _, l := range b.body {
		if err := s.readChatOption(c, l); err != nil {
			return err
		}
	}
	if len(c.With) < 2 || c.Kind == "direct" && len(c.With) != 2 {
		return b.errorf("a direct conversation needs exactly two members, and other types need at least two (\"with: mama ann\")")
	}
	return nil
}

// readChatOption parses one indented line of the header.
func (s *Script) readChatOption(c *Chat, l line) error {
	key, value, err := l.cut()
	if err != nil {
		return err
	}
	switch key {
	case "about":
		c.About = value
	case "rule":
		c.Rules = append(c.Rules, value)
	case "tags":
		c.Tags = strings.Split(value, ", ")
	case "cover":
		c.Cover = value
		err = requireScene(l, value)
	case "username":
		c.Username = value
	case "place":
		c.Place = value == "yes"
	case "with":
		c.With, err = s.ids(l, value)
	case "pinned":
		c.Pinned, err = s.ids(l, value)
	case "muted":
		c.Muted, err = s.ids(l, value)
	case "archived":
		c.Archived, err = s.ids(l, value)
	case "draft":
		by, text, _ := strings.Cut(value, " ")
		if text == "" || !slices.Contains(c.With, by) {
			return l.errorf("a draft needs a member and a text")
		}
		c.Drafts[by] = text
	case "scheduled":
		parts := strings.SplitN(value, " ", 3)
		if len(parts) != 3 || !slices.Contains(c.With, parts[0]) {
			return l.errorf("a scheduled message needs a member, a time and a text, as in \"ann 20h Hello!\"")
		}
		after, err := time.ParseDuration(parts[1])
		if err != nil || after <= 0 {
			return l.errorf("%q is not a duration such as 20h or 30m", parts[1])
		}
		c.Scheduled = append(c.Scheduled, Scheduled{By: parts[0], Text: parts[2], After: after})
	default:
		return l.errorf("unknown setting %q", key)
	}
	return err
}

// ids parses a space-separated list of user IDs.
func (s *Script) ids(l line, list string) ([]string, error) {
	var ids []string
	for id := range strings.FieldsSeq(list) {
		switch {
		case id == everybody:
			for _, p := range s.People {
				if !slices.Contains(ids, p.ID) {
					ids = append(ids, p.ID)
				}
			}
		case s.person(id) == nil:
			return nil, l.errorf("user %q is not defined in people.txt", id)
		case slices.Contains(ids, id):
			return nil, l.errorf("%s is listed twice", id)
		default:
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// readLine parses a message and its actions.
func (s *Script) readLine(c *Chat, b block) (Line, error) {
	by, text, err := b.cut()
	if err != nil {
		return Line{}, err
	}
	l := Line{By: by, Scene: b.gap || len(c.Lines) == c.Later}
	l.Text, l.Mentions = s.mention(text)
	later := c.Later >= 0
	switch {
	case !slices.Contains(c.With, by):
		return l, b.errorf("%s is not in this conversation", by)
	case later && s.person(by).Visitor:
		return l, b.errorf("%s is a visitor: the script cannot send their messages below [later]", by)
	case slices.ContainsFunc(c.Lines, func(o Line) bool { return o.By == by && o.Text == l.Text }):
		return l, b.errorf("%s already sent this text in this conversation", by)
	}
	for _, more := range b.body {
		actors, err := s.readAction(c, &l, more)
		if err != nil {
			return l, err
		}
		for _, id := range actors {
			if !slices.Contains(c.With, id) || later && s.person(id).Visitor {
				return l, more.errorf("%s is not in this conversation, or is a visitor acting below [later]", id)
			}
		}
	}
	return l, nil
}

// readAction parses an indented line below a message, such as a reaction, and returns the users who
// perform the action.
func (s *Script) readAction(c *Chat, to *Line, l line) (actors []string, err error) {
	key, value, err := l.cut()
	if err != nil {
		return nil, err
	}
	switch key {
	case "reply":
		if !slices.ContainsFunc(c.Lines, func(o Line) bool { return o.By == value }) {
			return nil, l.errorf("%s has no earlier message to reply to", value)
		}
		to.Reply = value
	case "bold", "italic", "strike", "code", "spoiler":
		if value == "" || !strings.Contains(to.Text, value) {
			return nil, l.errorf("the message does not contain %q", value)
		}
		to.Formats = append(to.Formats, Format{key, value})
	case "edit":
		to.Edit = value
	case "photo":
		to.Photo = value
	case "preview":
		parts := strings.Split(value, " | ")
		if len(parts) != 3 || !webLink.MatchString(to.Text) {
			return nil, l.errorf("a preview needs a link in the message, and \"scene | title | description\"")
		}
		to.Preview = &Preview{parts[0], parts[1], parts[2]}
		err = requireScene(l, parts[0])
	case "sticker":
		all := conversation.BuiltinStickers()
		i := slices.IndexFunc(all, func(s *pb.Sticker) bool { return s.Emoji == to.Text })
		if i < 0 {
			return nil, l.errorf("no built-in sticker has the emoji %q", to.Text)
		}
		to.Sticker = all[i].Media.Ref
	case "pin":
		to.Pin = value == "yes"
	case "revoke":
		to.Revoke = value == "yes"
	case "comment":
		by, text, _ := strings.Cut(value, " ")
		if c.Kind == "direct" || c.Later >= 0 || text == "" {
			return nil, l.errorf("a comment needs a member and a text, and cannot be in a direct conversation or below [later]")
		}
		actors = []string{by}
		to.Comments = append(to.Comments, Line{By: by, Text: text})
	case "option":
		text, voters, _ := strings.Cut(strings.TrimSuffix(value, ")"), " (")
		actors, err = s.ids(l, voters)
		to.Options = append(to.Options, Option{Text: text, Voters: actors})
	default:
		switch word := strings.ContainsFunc(key, unicode.IsLetter); {
		case word && c.Kind == "tribe":
			return s.readPostAction(to, l, key, value)
		case word:
			return nil, l.errorf("%q is neither a message action nor an emoji", key)
		}
		actors, err = s.ids(l, value)
		to.Reactions = append(to.Reactions, Reaction{Emoji: key, By: actors})
	}
	return actors, err
}

// mention replaces each @id in text with @FirstName, and returns the mentioned user IDs.
func (s *Script) mention(text string) (string, []string) {
	var mentioned []string
	for _, p := range s.People {
		if strings.Contains(text, "@"+p.ID+" ") {
			text = strings.ReplaceAll(text, "@"+p.ID+" ", "@"+p.FirstName+" ")
			mentioned = append(mentioned, p.ID)
		}
	}
	return text, mentioned
}

// check validates constraints that span several files.
func (s *Script) check() error {
	if s.mainGroup() == nil {
		return errors.New("chats: one group must contain all users so that they can invite each other, and its first member must not be a visitor")
	}
	return nil
}

// mainGroup returns the group that contains all users, or nil. Its creator polls the visitors' presence,
// so must be a resident.
func (s *Script) mainGroup() *Chat {
	for _, c := range s.Chats {
		if c.Kind == "group" && len(c.With) == len(s.People) && !s.person(c.With[0]).Visitor {
			return c
		}
	}
	return nil
}
