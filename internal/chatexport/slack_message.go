package chatexport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"go.mau.fi/util/emojishortcodes"
	"go.mau.fi/util/variationselector"

	"kith.example/actors/pb"
)

type slackMessage struct {
	Type        string       `json:"type"`
	Subtype     string       `json:"subtype"`
	TS          scalar       `json:"ts"` // the time in seconds, and the message's ID
	ThreadTS    scalar       `json:"thread_ts"`
	User        string       `json:"user"`
	UserProfile slackProfile `json:"user_profile"`
	BotID       string       `json:"bot_id"`
	Username    string       `json:"username"`
	BotProfile  struct {
		Name string `json:"name"`
	} `json:"bot_profile"`
	Edited struct {
		TS scalar `json:"ts"`
	} `json:"edited"`
	Text        string            `json:"text"`
	Blocks      json.RawMessage   `json:"blocks"`
	Attachments []slackAttachment `json:"attachments"`
	Files       []slackFile       `json:"files"`
	File        *slackFile        `json:"file"` // before 2018
	Comment     struct {
		User string `json:"user"`
	} `json:"comment"`
	Reactions []struct {
		Name  string   `json:"name"`
		Users []string `json:"users"`
		Count uint32   `json:"count"`
	} `json:"reactions"`

	hasInvalidField bool
}

// A slackAttachment is a bot's card, a shared message or a link preview.
type slackAttachment struct {
	AuthorName  string          `json:"author_name"`
	ImageURL    string          `json:"image_url"`
	Footer      string          `json:"footer"`
	Actions     json.RawMessage `json:"actions"`
	Pretext     string          `json:"pretext"`
	Title       string          `json:"title"`
	TitleLink   string          `json:"title_link"`
	Text        string          `json:"text"`
	Fallback    string          `json:"fallback"`
	FromURL     string          `json:"from_url"`
	OriginalURL string          `json:"original_url"`
	IsShare     bool            `json:"is_share"`
	IsMessage   bool            `json:"is_msg_unfurl"`
	Files       []slackFile     `json:"files"` // of a shared message
	Blocks      json.RawMessage `json:"blocks"`
	Fields      []struct {
		Title scalar `json:"title"`
		Value scalar `json:"value"`
	} `json:"fields"`
}

type slackFile struct {
	ID         string `json:"id"`
	Name       string `json:"name"`
	IsExternal bool   `json:"is_external"`
	URL        string `json:"url_private"`
}

var (
	// slackContentTypes lists the subtypes that a person or a bot wrote. A tombstone is a deleted message with replies.
	slackContentTypes = []string{
		"", "bot_message", "me_message", "thread_broadcast", "reply_broadcast", "file_share", "file_comment", "file_mention",
		"slackbot_response", "tombstone",
	}
	slackChannelLink = regexp.MustCompile(`<#(\w+)`)
	slackServiceType = regexp.MustCompile(`^(channel|group|bot|app|reminder|message|huddle|sh_room)_|pinned_item$|^joiner_|^tabbed_canvas`)
)

func (p *slackParser) emitMessage(threads *slackThreads, m *slackMessage, file string) error {
	skip := func(reason, detail string) error { return threads.emit.skip(m.location(file), reason, detail) }
	isContent := slices.Contains(slackContentTypes, m.Subtype)
	switch {
	case m.TS.millis() == 0:
		return skip(ReasonInvalidRecord, "The message has no valid time.")
	case !isContent && slackServiceType.MatchString(m.Subtype):
		return skip(ReasonServiceMessage, fmt.Sprintf("A service message (%.40s).", m.Subtype))
	case !isContent || m.Type != "message" && m.Type != "":
		return skip(ReasonUnknownType, fmt.Sprintf("The message has the type %.40q.", cmp.Or(m.Subtype, m.Type)))
	}
	d := p.draftOf(m, file)
	root := string(m.ThreadTS)
	if strings.HasSuffix(m.Subtype, "_broadcast") && threads.isInThread(d.id, root) {
		broadcast := p.draftOf(m, file) // Records share nothing, because the importer changes their refs.
		broadcast.replyTo = root
		if err := threads.emit.all(broadcast.records()); err != nil {
			return err
		}
	}
	return threads.add(d, root)
}

func (m *slackMessage) location(file string) string {
	return fmt.Sprintf("%s, message %.32s", file, cmp.Or(m.TS, "without ts"))
}

// draftOf translates a message of a day's file.
func (p *slackParser) draftOf(m *slackMessage, file string) *draft {
	d := &draft{id: string(m.TS), location: m.location(file), at: m.TS.millis(), author: p.authorOf(m)}
	if edited := m.Edited.TS.millis(); edited > 0 {
		d.editedAt = max(edited, d.at) // Edits have whole seconds.
	}
	p.writeBlocks(d, m.Blocks, slackLabels(m.Text))
	if strings.TrimSpace(d.text.String()) == "" { // Beside blocks, Slack uses the text only for notifications.
		p.markup().write(&d.text, m.Text)
	}
	if slices.ContainsFunc(slackChannelLink.FindAllStringSubmatch(m.Text, -1), func(link []string) bool { return p.channels[link[1]].isPrivate() }) {
		d.warn(ReasonPrivateChannelName, "A link to a private channel is shown without the channel's name.")
	}
	hasText := d.text.units > 0
	for _, a := range m.Attachments {
		switch isPreview := a.FromURL != "" || a.OriginalURL != ""; {
		case a.IsShare || a.IsMessage:
			p.writeQuotation(d, &a)
		case !isPreview || !hasText:
			p.writeAttachment(d, &a)
		}
	}
	files := m.Files
	if m.File != nil && m.Subtype == "file_share" && len(files) == 0 {
		files = []slackFile{*m.File}
	}
	for _, f := range files {
		switch {
		case f.IsExternal && isLink(f.URL):
			d.text.startLine()
			d.text.writeMarked(cmp.Or(f.Name, f.URL), "link", f.URL)
		case f.Name == "":
			d.skip(ReasonMediaOmitted, "A file was deleted, or is hidden by the limits of the workspace's plan.")
		default:
			d.attachments = append(d.attachments, fileContent(p.pathOf(f, path.Dir(file)), f.Name))
		}
	}
	for _, r := range m.Reactions {
		// The server reports a custom emoji as a dropped reaction.
		emoji := cmp.Or(slackEmoji(r.Name), ":"+r.Name+":")
		d.reactions = append(d.reactions, &pb.ImportReaction{Emoji: emoji, Count: max(r.Count, uint32(len(r.Users))), UserIds: usersOf(r.Users, p.userOf)})
	}
	if d.isEmpty() && len(d.notes) == 0 {
		d.skip(ReasonUnknownType, "The message has no text and no file.")
	}
	if m.hasInvalidField {
		d.warn(ReasonInvalidField, "A field of the message has an unexpected type, and was ignored.")
	}
	return d
}

func (p *slackParser) authorOf(m *slackMessage) *pb.ImportAuthor {
	id := cmp.Or(m.User, m.Comment.User)
	switch {
	case p.users[id] != nil:
		return &pb.ImportAuthor{SourceId: id, Name: p.nameOf(id), UserId: p.userOf(id)}
	case id != "": // A guest from another workspace.
		name := cmp.Or(m.UserProfile.RealName, m.UserProfile.DisplayName, m.BotProfile.Name, m.Username, id)
		return &pb.ImportAuthor{SourceId: id, Name: name, UserId: p.userOf(id)}
	}
	// One integration can post under several names, and can choose any name. Only its ID maps it to a user.
	name := cmp.Or(m.Username, m.BotProfile.Name, "Bot")
	return &pb.ImportAuthor{SourceId: m.BotID + ":" + shorten(name, maxPersonNameChars/2), Name: name, UserId: p.userOf(m.BotID)}
}

// pathOf returns where slackdump or Mattermost's tools store a file. Slack's own export has only its URL.
func (p *slackParser) pathOf(f slackFile, directory string) string {
	id, name := baseName(f.ID), baseName(f.Name)
	if file := path.Join(directory, "attachments", id+"-"+name); p.files.has(file) {
		return file
	}
	return path.Join("__uploads", id, name)
}

func (p *slackParser) writeAttachment(d *draft, a *slackAttachment) {
	t := &d.text
	start := t.units
	writeLine := func(s string) {
		if s != "" {
			t.startLine()
			p.markup().write(t, s)
		}
	}
	writeLine(a.Pretext)
	if cmp.Or(a.Title, a.Text) != "" {
		writeLine(a.AuthorName)
	}
	if a.Title != "" && isLink(a.TitleLink) {
		t.startLine()
		t.writeMarked(slackEscapes.Replace(a.Title), "link", a.TitleLink)
	} else {
		writeLine(a.Title)
	}
	writeLine(a.Text)
	for _, field := range a.Fields {
		writeLine(strings.TrimPrefix(string(field.Title+": "+field.Value), ": "))
	}
	p.writeBlocks(d, a.Blocks, nil)
	if t.units == start {
		writeLine(a.Fallback)
	}
	if a.ImageURL != "" {
		t.startLine()
		t.write(a.ImageURL)
	}
	p.writeBlocks(d, a.Actions, nil)
	writeLine(a.Footer)
}

// writeQuotation writes a shared or linked message as a quotation that names its author.
func (p *slackParser) writeQuotation(d *draft, a *slackAttachment) {
	t := &d.text
	t.startLine()
	start := t.units
	if a.AuthorName != "" && (a.Text != "" || len(a.Files) > 0) {
		t.write(slackEscapes.Replace(a.AuthorName) + ": ")
		p.markup().write(t, a.Text)
	} else {
		p.markup().write(t, cmp.Or(a.Fallback, a.Text)) // The fallback names the author.
	}
	for i, f := range a.Files {
		if i > 0 || a.Text != "" {
			t.startLine()
		}
		t.write(f.Name)
		d.skip(ReasonMediaOmitted, "A file of a shared message is shown only by its name.")
	}
	p.writeBlocks(d, a.Blocks, nil)
	t.mark(start, "quote", "")
}

var (
	slackEscapes = strings.NewReplacer("&amp;", "&", "&lt;", "<", "&gt;", ">")
	// slackToken matches a reference such as <@U123> or <https://example.com|label>, an escape, or an emoji.
	slackToken = regexp.MustCompile(`^(?:<([^<>|\s]+)(?:\|([^<>]*))?>|&(?:amp|lt|gt);|:([a-z0-9_+'-]{1,80}(?:::skin-tone-[2-6])?):)`)
)

// markup returns the translator of mrkdwn. See https://api.slack.com/reference/surfaces/formatting.
func (p *slackParser) markup() markup {
	return markup{quote: "&gt;", token: func(t *richText, s string, inCode bool) int {
		if s[0] != '<' && s[0] != '&' && s[0] != ':' {
			return 0
		}
		m := slackToken.FindStringSubmatch(s)
		switch {
		case m == nil:
			return 0
		case s[0] == '&':
			t.write(slackEscapes.Replace(m[0]))
		case s[0] == '<':
			text, kind, value := p.resolve(slackEscapes.Replace(m[1]), slackEscapes.Replace(m[2]))
			if inCode {
				kind = ""
			}
			t.writeMarked(text, kind, value)
		case inCode || slackEmoji(m[3]) == "":
			return 0
		default:
			t.write(slackEmoji(m[3]))
		}
		return len(m[0])
	}}
}

// resolve returns the text and the entity for a reference.
func (p *slackParser) resolve(target, label string) (text, kind, value string) {
	id := target[1:]
	switch {
	case target[0] == '@' && p.users[id] != nil:
		return "@" + p.nameOf(id), "mention", p.userOf(id)
	case target[0] == '@':
		return "@" + cmp.Or(label, id), "mention", p.userOf(id)
	case target[0] == '#' && p.channels[id].isPrivate(): // Slack shows the name only to the channel's members.
		return "#private-channel", "", ""
	case target[0] == '#' && p.channels[id] != nil:
		return "#" + cmp.Or(label, p.channels[id].Name, id), "", ""
	case target[0] == '#':
		return "#" + cmp.Or(label, id), "", ""
	case target[0] == '!':
		return cmp.Or(label, "@"+id), "", ""
	case label == "" && !strings.Contains(target, ":"): // Not a URL, but text that a tool did not escape.
		return "<" + target + ">", "", ""
	}
	return linkText(target, label)
}

// linkText returns the text and the entity for a link. Clients find a bare URL without an entity.
func linkText(target, label string) (text, kind, value string) {
	switch {
	case label == "" || label == target:
		return target, "", ""
	case !isLink(target):
		return label + " (" + target + ")", "", ""
	}
	return label, "link", target
}

// emojiByName inverts the table of github.com/iamcal/emoji-data, which Slack uses, and adds its common aliases.
var emojiByName = sync.OnceValue(func() map[string]string {
	all := map[string]string{
		"thumbsup": "👍", "thumbsdown": "👎", "simple_smile": "🙂", "poop": "💩", "satisfied": "😆", "punch": "👊",
		"raised_hand": "✋", "collision": "💥", "heavy_exclamation_mark": "❗", "pencil": "📝", "running": "🏃", "honeybee": "🐝",
	}
	for emoji, name := range emojishortcodes.GetMap() {
		all[name] = variationselector.FullyQualify(emoji)
	}
	return all
})

// slackEmoji returns the emoji for a name such as "wave" or "wave::skin-tone-3", or "".
func slackEmoji(name string) string {
	name, tone, _ := strings.Cut(name, "::skin-tone-")
	emoji := emojiByName()[name]
	if emoji == "" || len(tone) != 1 || tone < "2" || tone > "6" {
		return emoji
	}
	const lightestTone = '\U0001F3FB'
	_, size := utf8.DecodeRuneInString(emoji)
	return emoji[:size] + string(lightestTone+rune(tone[0]-'2')) + strings.TrimPrefix(emoji[size:], "\ufe0f")
}
