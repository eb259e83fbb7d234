package chatexport

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"kith.example/actors/pb"
)

const (
	// The server's default limits for a text and a caption, in UTF-16 code units.
	maxTextUnits    = 4096
	maxCaptionUnits = 1024
	// maxEntities limits the formatted ranges of a text before it is split. It is far above what the server accepts.
	maxEntities = 2000
	// maxNotes limits the kinds of omissions that are reported for one message.
	maxNotes = 20
	// absentDirectory holds the files that an export names but does not contain. Their names alone could match other files.
	absentDirectory = "not-included/"
)

// A draft is a message of the source, which can need several messages in Kith.
type draft struct {
	id            string
	location      string // for the report
	thread        string // Record.ThreadID
	at, editedAt  int64  // Unix milliseconds
	author        *pb.ImportAuthor
	replyTo       string
	forwardedFrom string
	reactions     []*pb.ImportReaction
	text          richText
	attachments   []*pb.Content
	notes         []Record // what was left out or guessed
}

// skip notes that the message or a part of it is left out.
func (d *draft) skip(reason, detail string) {
	note := Note{Location: d.location, Reason: reason, Detail: detail}
	isRepeat := slices.ContainsFunc(d.notes, func(r Record) bool { return r.Skipped != nil && *r.Skipped == note })
	if !isRepeat && len(d.notes) < maxNotes {
		d.notes = append(d.notes, Record{Skipped: &note})
	}
}

// warn notes a guess or a change.
func (d *draft) warn(reason, detail string) {
	d.notes = append(d.notes, Record{Warning: &Note{Location: d.location, Reason: reason, Detail: detail}})
}

func (d *draft) isEmpty() bool {
	return len(d.attachments) == 0 && strings.TrimSpace(d.text.String()) == ""
}

// messages returns one message for each attachment, and as many as the text needs. The first has the draft's ID.
func (d *draft) messages() []*pb.ImportMessage {
	contents := d.attachments
	hasText := strings.TrimSpace(d.text.String()) != ""
	if hasText && (len(contents) == 0 || d.text.units > maxCaptionUnits || !setCaption(contents[0], &d.text)) {
		for _, part := range d.text.split() {
			contents = append(contents, &pb.Content{Type: &pb.Content_Text{Text: part}})
		}
	}
	all := make([]*pb.ImportMessage, len(contents))
	for i, content := range contents {
		m := &pb.ImportMessage{SourceId: d.id, At: d.at, Author: d.author, Content: content, EditedAt: d.editedAt, ForwardedFrom: d.forwardedFrom}
		if i == 0 {
			m.ReplyToId = d.replyTo
			m.Reactions = d.reactions
		} else {
			m.SourceId += "#" + strconv.Itoa(i+1)
			m.Author = &pb.ImportAuthor{SourceId: d.author.SourceId, Name: d.author.Name, UserId: d.author.UserId}
		}
		all[i] = m
	}
	return all
}

// records returns a record for each of the draft's messages.
func (d *draft) records() (all []Record) {
	for _, m := range d.messages() {
		all = append(all, Record{Message: m, ThreadID: d.thread, Location: d.location})
	}
	return all
}

// draft emits the messages and the notes of d.
func (emit emitter) draft(d *draft) error { return emit.all(append(d.records(), d.notes...)) }

// setCaption reports whether the content can have a caption, and if so sets it.
func setCaption(content *pb.Content, t *richText) bool {
	switch c := content.Type.(type) {
	case *pb.Content_Image:
		c.Image.Caption, c.Image.CaptionEntities = t.String(), t.sortedEntities()
	case *pb.Content_Video:
		c.Video.Caption, c.Video.CaptionEntities = t.String(), t.sortedEntities()
	case *pb.Content_Voice:
		c.Voice.Caption, c.Voice.CaptionEntities = t.String(), t.sortedEntities()
	case *pb.Content_File:
		c.File.Caption, c.File.CaptionEntities = t.String(), t.sortedEntities()
	default:
		return false
	}
	return true
}

// fileContent returns an attachment of the kind that its name suggests. name defaults to the last part of file.
func fileContent(file, name string) *pb.Content {
	name = cmp.Or(name, path.Base(file))
	switch strings.ToLower(path.Ext(name)) {
	case ".jpg", ".jpeg", ".png", ".webp", ".gif":
		return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: mediaOf(file)}}}
	case ".mp4", ".mov", ".webm", ".3gp", ".m4v":
		return &pb.Content{Type: &pb.Content_Video{Video: &pb.Video{Media: mediaOf(file)}}}
	case ".opus":
		return &pb.Content{Type: &pb.Content_Voice{Voice: &pb.Voice{Media: mediaOf(file)}}}
	}
	return &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: mediaOf(file), Name: name}}}
}

func mediaOf(file string) *pb.Media { return &pb.Media{Ref: FilePrefix + file} }

// baseName makes a name that the sender chose safe as one part of a path.
func baseName(name string) string {
	if strings.Trim(name, ".") == "" {
		return "file"
	}
	return strings.NewReplacer("/", "_", `\`, "_").Replace(name)
}

// A richText builds a text and its entities. It must not be copied.
type richText struct {
	text     strings.Builder
	units    uint32 // the length in UTF-16 code units
	entities []*pb.TextEntity
}

// String returns the text.
func (t *richText) String() string { return t.text.String() }

func (t *richText) write(s string) {
	t.text.WriteString(s)
	for _, r := range s {
		t.units += uint32(utf16.RuneLen(r))
	}
}

// startLine starts a new line, unless the text is empty.
func (t *richText) startLine() {
	if t.units > 0 {
		t.write("\n")
	}
}

// mark adds an entity for the text that was written since the offset start. It ignores a link that the server would
// reject and a mention of an unmapped author, because one invalid entity would cost the message all its formatting.
func (t *richText) mark(start uint32, kind, value string) {
	valid := kind != "" && (kind != "link" || isLink(value)) && (kind != "mention" || value != "")
	if valid && t.units > start && len(t.entities) < maxEntities {
		t.entities = append(t.entities, &pb.TextEntity{Type: kind, Offset: start, Length: t.units - start, Value: value})
	}
}

// writeButton appends a link, or else the label in brackets. It reports whether the URL was valid.
func (t *richText) writeButton(label, url string) bool {
	switch {
	case isLink(url):
		t.writeMarked(cmp.Or(label, url), "link", url)
		return true
	case url != "":
		t.write("[" + label + "] (" + url + ")")
	case label != "":
		t.write("[" + label + "]")
	}
	return false
}

// writeMarked appends s with one entity.
func (t *richText) writeMarked(s, kind, value string) {
	start := t.units
	t.write(s)
	t.mark(start, kind, value)
}

func isLink(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Scheme == "mailto" || u.Scheme == "tel" || (u.Scheme == "http" || u.Scheme == "https") && u.Host != "")
}

// sortedEntities returns the entities by offset, with outer ones first.
func (t *richText) sortedEntities() []*pb.TextEntity {
	slices.SortStableFunc(t.entities, func(a, b *pb.TextEntity) int {
		return cmp.Or(cmp.Compare(a.Offset, b.Offset), cmp.Compare(b.Length, a.Length))
	})
	return t.entities
}

// split divides the text into parts of at most maxTextUnits. An entity that spans a cut continues in the next part.
func (t *richText) split() (parts []*pb.Text) {
	entities := t.sortedEntities()
	if t.units <= maxTextUnits {
		return []*pb.Text{{Text: t.String(), Entities: entities}}
	}
	var start uint32
	for rest := t.String(); rest != ""; {
		size, units := firstPart(rest)
		part := &pb.Text{Text: rest[:size]}
		for _, e := range entities {
			from, to := max(e.Offset, start), min(e.Offset+e.Length, start+units)
			if from < to {
				part.Entities = append(part.Entities, &pb.TextEntity{Type: e.Type, Offset: from - start, Length: to - from, Value: e.Value})
			}
		}
		parts = append(parts, part)
		rest = rest[size:]
		start += units
	}
	return parts
}

// firstPart returns the length of the first part of s, in bytes and in UTF-16 code units. It prefers to cut after a space.
func firstPart(s string) (size int, units uint32) {
	var cutUnits uint32
	for i, r := range s {
		next := units + uint32(utf16.RuneLen(r))
		switch {
		case next > maxTextUnits && cutUnits > maxTextUnits/2:
			return size, cutUnits
		case next > maxTextUnits:
			return i, units
		case r == ' ' || r == '\n':
			size, cutUnits = i+1, next
		}
		units = next
	}
	return len(s), units
}
