package chatexport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"go.mau.fi/util/variationselector"

	"kith.example/actors/pb"
)

// telegramHeader has the fields of a message that the first pass needs.
type telegramHeader struct {
	ID       scalar   `json:"id"`
	Type     scalar   `json:"type"`
	Date     scalar   `json:"date"` // in the exporting computer's time zone
	DateUnix scalar   `json:"date_unixtime"`
	From     scalar   `json:"from"` // null for a deleted account
	FromID   scalar   `json:"from_id"`
	Actor    scalar   `json:"actor"`
	ActorID  scalar   `json:"actor_id"`
	Action   scalar   `json:"action"`
	Members  []scalar `json:"members"`
}

type telegramMessage struct {
	telegramHeader
	Edited        scalar          `json:"edited"`
	EditedUnix    scalar          `json:"edited_unixtime"`
	ReplyTo       scalar          `json:"reply_to_message_id"`
	ReplyToPeer   scalar          `json:"reply_to_peer_id"`
	ForwardedFrom json.RawMessage `json:"forwarded_from"` // null for a deleted account
	Text          telegramText    `json:"text"`
	TextEntities  json.RawMessage `json:"text_entities"` // repeats Text
	RichMessage   json.RawMessage `json:"rich_message"`
	Buttons       [][]struct {
		Type string `json:"type"`
		Text scalar `json:"text"`
		Data scalar `json:"data"`
	} `json:"inline_bot_buttons"`
	Reactions []struct {
		Type   string `json:"type"`
		Count  uint32 `json:"count"`
		Emoji  string `json:"emoji"`
		Recent []struct {
			FromID scalar `json:"from_id"`
		} `json:"recent"`
	} `json:"reactions"`

	Photo        string  `json:"photo"`
	File         string  `json:"file"`
	FileName     string  `json:"file_name"`
	MediaType    string  `json:"media_type"`
	StickerEmoji string  `json:"sticker_emoji"`
	Title        scalar  `json:"title"`
	Performer    string  `json:"performer"`
	Duration     float64 `json:"duration_seconds"`
	Width        uint32  `json:"width"`
	Height       uint32  `json:"height"`

	Location *struct {
		Latitude  float64 `json:"latitude"`
		Longitude float64 `json:"longitude"`
	} `json:"location_information"`
	PlaceName string `json:"place_name"`
	Address   string `json:"address"`
	Contact   *struct {
		FirstName string `json:"first_name"`
		LastName  string `json:"last_name"`
		Phone     string `json:"phone_number"`
	} `json:"contact_information"`
	Poll     *telegramPoll `json:"poll"`
	TodoList *telegramPoll `json:"todo_list"`

	// These have no equivalent.
	Game            json.RawMessage `json:"game_title"`
	Invoice         json.RawMessage `json:"invoice_information"`
	Giveaway        json.RawMessage `json:"giveaway_information"`
	GiveawayResults json.RawMessage `json:"giveaway_results"`
	PaidMedia       json.RawMessage `json:"paid_stars_amount"`
}

type telegramPoll struct {
	Question telegramText `json:"question"`
	Title    telegramText `json:"title"`
	Answers  []struct {
		Text   telegramText `json:"text"`
		Voters scalar       `json:"voters"`
	} `json:"answers"`
}

// A telegramText is a string, or an array of strings and formatted parts.
type telegramText []telegramTextPart

type telegramTextPart struct {
	Type     string `json:"type"`
	Text     scalar `json:"text"`
	Href     string `json:"href"`
	Language string `json:"language"`
	UserID   scalar `json:"user_id"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *telegramText) UnmarshalJSON(b []byte) error {
	if b[0] == '[' {
		return json.Unmarshal(b, (*[]telegramTextPart)(t))
	}
	*t = make(telegramText, 1)
	return (*t)[0].UnmarshalJSON(b)
}

// UnmarshalJSON implements json.Unmarshaler.
func (p *telegramTextPart) UnmarshalJSON(b []byte) error {
	if b[0] != '{' {
		return p.Text.UnmarshalJSON(b)
	}
	type fields telegramTextPart
	return json.Unmarshal(b, (*fields)(p))
}

// telegramStyles maps the types of text parts to entities. Clients find URLs and email addresses without one.
var telegramStyles = map[string]string{
	"bold": "bold", "italic": "italic", "underline": "underline", "strikethrough": "strike", "spoiler": "spoiler",
	"code": "code", "pre": "pre", "blockquote": "quote", "text_link": "link", "mention_name": "mention", "hashtag": "hashtag",
}

const deletedAccount = "Deleted Account"

// author returns the sender of a message, or the actor of a service message. The oldest exports have only names.
func (m *telegramHeader) author() (id, name string) {
	name = string(cmp.Or(m.From, m.Actor))
	return cmp.Or(telegramPeerID(cmp.Or(m.FromID, m.ActorID)), name), name
}

// telegramPeerID returns an ID such as "user123". Exports before 2021 have only the number.
func telegramPeerID(id scalar) string {
	if id != "" && id[0] >= '0' && id[0] <= '9' {
		return "user" + string(id)
	}
	return string(id)
}

func (p *telegramParser) draftOf(m *telegramMessage, place telegramPlace, topics *telegramTopics) *draft {
	d := &draft{id: place.id, location: place.String(), at: p.millis(m.DateUnix, m.Date), editedAt: p.millis(m.EditedUnix, m.Edited)}
	if m.ReplyToPeer == "" {
		d.replyTo = string(m.ReplyTo)
	}
	switch {
	case m.Type != "message" && m.Type != "service" && m.Type != "":
		d.skip(ReasonUnknownType, fmt.Sprintf("The message has the type %.40q.", m.Type))
	case d.at == 0:
		d.skip(ReasonInvalidRecord, "The message has no valid date.")
	case m.Type == "service" && m.Action != "topic_created":
		topics.place(&draft{replyTo: d.replyTo}, m) // A message can reply to it.
		d.skip(ReasonServiceMessage, fmt.Sprintf("A service message (%.40s).", cmp.Or(m.Action, "notice")))
	default:
		topics.place(d, m)
		p.translate(d, m)
	}
	return d
}

func (p *telegramParser) translate(d *draft, m *telegramMessage) {
	if d.editedAt < d.at { // Old exports date a missing edit to 1970.
		d.editedAt = 0
	}
	id, name := m.author()
	d.author = &pb.ImportAuthor{SourceId: id, Name: cmp.Or(strings.TrimSpace(name), deletedAccount), UserId: p.roster.userOf(id)}
	if m.ReplyToPeer != "" {
		d.warn(ReasonReplyNotFound, "The replied-to message is in another chat, so the message is not a reply.")
	}
	if m.ForwardedFrom != nil {
		var from scalar
		_ = from.UnmarshalJSON(m.ForwardedFrom) // The decoder has validated it.
		d.forwardedFrom = shorten(cmp.Or(string(from), deletedAccount), maxPersonNameChars)
	}
	p.writeContent(&d.text, m)
	reason, detail := m.addAttachment(d)
	m.addButtons(d)
	switch {
	case reason != "":
		d.skip(reason, detail)
	case d.isEmpty():
		d.skip(ReasonUnknownType, "The message has no text, and no attachment of a known type.")
	}
	if p.addReactions(d, m) {
		d.skip(ReasonUnknownType, "A reaction with a custom emoji was left out.")
	}
	if m.RichMessage != nil {
		d.warn(ReasonFormattingDropped, "A rich message became plain text, without its links and media.")
	}
}

// addButtons appends a line for each row of a bot's buttons.
func (m *telegramMessage) addButtons(d *draft) {
	for _, row := range m.Buttons {
		for i, button := range row {
			if i == 0 {
				d.text.startLine()
			} else {
				d.text.write(" ")
			}
			url := ""
			if slices.Contains([]string{"url", "auth", "web_view", "simple_web_view"}, button.Type) {
				url = string(button.Data)
			}
			if !d.text.writeButton(string(button.Text), url) {
				d.skip(ReasonBlockOmitted, "A bot's button was left out, apart from its label.")
			}
		}
	}
}

// millis returns a time in Unix milliseconds, or 0. Exports before 2022 have only the local time.
func (p *telegramParser) millis(unix, local scalar) int64 {
	if at := unix.millis(); at > 0 || local == "" {
		return at
	}
	at, err := time.ParseInLocation("2006-01-02T15:04:05", string(local), p.opts.TimeZone)
	if err != nil {
		at, _ = time.Parse(time.RFC3339, string(local)) // The zero time becomes 0 below.
	}
	return max(at.UnixMilli(), 0)
}

func (p *telegramParser) writeContent(t *richText, m *telegramMessage) {
	if m.Action == "topic_created" { // It becomes the root of the topic's thread.
		t.writeMarked(cmp.Or(strings.TrimSpace(string(m.Title)), "Topic"), "bold", "")
	}
	p.writeText(t, m.Text)
	if t.units == 0 && len(m.TextEntities) > len("[]") {
		var parts telegramText
		_ = parts.UnmarshalJSON(m.TextEntities) // The caller reports a message that remains empty.
		p.writeText(t, parts)
	}
	if m.RichMessage != nil {
		writeRichMessage(t, m.RichMessage)
	}
	if poll := cmp.Or(m.Poll, m.TodoList); poll != nil {
		t.startLine()
		start := t.units
		p.writeText(t, poll.Question)
		p.writeText(t, poll.Title)
		t.mark(start, "bold", "")
		for _, answer := range poll.Answers {
			t.write("\n• ")
			p.writeText(t, answer.Text)
			if answer.Voters != "" {
				t.write(" (" + string(answer.Voters) + ")")
			}
		}
	}
}

func (p *telegramParser) writeText(t *richText, text telegramText) {
	for _, part := range text {
		value := cmp.Or(part.Href, part.Language)
		if part.Type == "mention_name" {
			value = p.roster.userOf(telegramPeerID(part.UserID))
		}
		t.writeMarked(string(part.Text), telegramStyles[part.Type], value)
		if part.Type == "text_link" && !isLink(part.Href) && part.Href != "" {
			t.write(" (" + part.Href + ")")
		}
	}
}

// addAttachment adds the message's attachment to d. If it cannot, it returns why.
func (m *telegramMessage) addAttachment(d *draft) (reason, detail string) {
	file := cmp.Or(m.Photo, m.File)
	// Instead of a path, the export can have a sentence such as "(File not included. Change data exporting settings to download.)".
	absent := strings.HasPrefix(file, "(") && strings.HasSuffix(file, ")")
	var content *pb.Content
	switch {
	case m.MediaType == "sticker" && (absent || path.Ext(file) == ".tgs"):
		d.text.write(m.StickerEmoji)
		return ReasonMediaOmitted, "A sticker is animated or is not in the export. Its emoji replaces it, if it has one."
	case absent && m.Photo != "":
		content = m.fileContent(absentDirectory + "photo")
	case absent:
		content = m.fileContent(absentDirectory + baseName(cmp.Or(m.FileName, m.MediaType, "file")))
	case file != "":
		content = m.fileContent(file)
	case m.Location != nil:
		name := strings.Trim(m.PlaceName+", "+m.Address, ", ")
		content = &pb.Content{Type: &pb.Content_Location{Location: &pb.Location{Latitude: m.Location.Latitude, Longitude: m.Location.Longitude, Name: name}}}
	case m.Contact != nil:
		name := cmp.Or(strings.TrimSpace(m.Contact.FirstName+" "+m.Contact.LastName), m.Contact.Phone)
		content = &pb.Content{Type: &pb.Content_Contact{Contact: &pb.Contact{Name: name, Phone: m.Contact.Phone}}}
	case m.Game != nil || m.Invoice != nil || m.Giveaway != nil || m.GiveawayResults != nil || m.PaidMedia != nil:
		return ReasonUnknownType, "A game, an invoice, a giveaway or paid media was left out."
	default:
		return "", ""
	}
	d.attachments = append(d.attachments, content)
	return "", ""
}

// maxDurationSeconds keeps a duration in milliseconds within 32 bits.
const maxDurationSeconds = 4_000_000

func (m *telegramMessage) fileContent(file string) *pb.Content {
	media := mediaOf(file)
	duration := uint32(min(max(m.Duration, 0), maxDurationSeconds) * 1000)
	isVideo := m.MediaType == "video_file" || m.MediaType == "video_message"
	isSticker := m.MediaType == "sticker"
	isAnimation := m.MediaType == "animation" || isSticker && path.Ext(file) == ".webm"
	switch {
	case isAnimation && strings.EqualFold(path.Ext(file), ".gif"):
		return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: media, Animation: true}}}
	case isVideo || isAnimation:
		video := &pb.Video{Media: media, Width: m.Width, Height: m.Height, DurationMs: duration, Animation: isAnimation}
		return &pb.Content{Type: &pb.Content_Video{Video: video}}
	case m.Photo != "" || isSticker:
		return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: media}}}
	case m.MediaType == "voice_message":
		return &pb.Content{Type: &pb.Content_Voice{Voice: &pb.Voice{Media: media, DurationMs: duration}}}
	}
	document := &pb.File{Media: media, Name: cmp.Or(m.FileName, path.Base(file))}
	if m.MediaType == "audio_file" {
		document.Audio = &pb.AudioTags{Title: string(m.Title), Performer: m.Performer, DurationMs: duration}
	}
	return &pb.Content{Type: &pb.Content_File{File: document}}
}

// addReactions adds the message's reactions to d, and reports whether one has no emoji.
func (p *telegramParser) addReactions(d *draft, m *telegramMessage) (lost bool) {
	for _, r := range m.Reactions {
		if r.Type == "paid" {
			r.Emoji = "⭐"
		}
		if r.Emoji == "" {
			lost = true
			continue
		}
		var ids []string
		for _, recent := range r.Recent {
			ids = append(ids, telegramPeerID(recent.FromID))
		}
		d.reactions = append(d.reactions, &pb.ImportReaction{
			Emoji: variationselector.FullyQualify(r.Emoji), Count: max(r.Count, uint32(len(ids))), UserIds: usersOf(ids, p.roster.userOf),
		})
	}
	return lost
}

// writeRichMessage appends the plain text of a rich message, with a line for each block.
func writeRichMessage(t *richText, blocks json.RawMessage) {
	var tree any
	if json.Unmarshal(blocks, &tree) != nil {
		return
	}
	var walk func(node any, depth int)
	walk = func(node any, depth int) {
		switch node := node.(type) {
		case string:
			t.write(node)
		case []any:
			for _, child := range node {
				walk(child, depth)
			}
		case map[string]any:
			if depth >= maxJSONDepth {
				return
			}
			for _, key := range []string{"title", "text", "elements", "caption"} {
				walk(node[key], depth+1)
			}
			for _, key := range []string{"blocks", "items", "fields", "rows", "cells"} {
				children, _ := node[key].([]any)
				for _, child := range children {
					if !strings.HasSuffix(t.String(), "\n") {
						t.startLine()
					}
					walk(child, depth+1)
				}
			}
		}
	}
	if list, ok := tree.([]any); ok {
		tree = map[string]any{"blocks": list}
	}
	walk(tree, 0)
}
