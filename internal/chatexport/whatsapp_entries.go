package chatexport

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

const (
	// maxEntryBytes limits a message. WhatsApp allows 65,536 characters.
	maxEntryBytes = 1 << 20
	// maxExcessPastedLines is by how many the pasted messages of a file can outnumber its own.
	maxExcessPastedLines = 50
)

// An entry is a message or a notice, with all of its lines.
type entry struct {
	line       int
	timestamp  timestamp
	marked     bool   // whether the line starts with a direction mark, which iOS writes for attachments
	author     string // empty for a notice on Android
	isGroup    bool   // whether the author is the group itself, under which iOS writes some notices
	body       string
	pastedLine int    // the first line of the body that looks like a message, or 0
	pastedAt   int    // the offset in body of the first such line that has the file's own layout, or 0
	problem    string // why the entry is invalid
	cut        bool   // whether the file ends in the middle of the next timestamp
}

// findLineEnding sets p.endsWithCRLF. iOS ends a message with CR LF, and a line inside a message with LF. Copies of a
// file often lose that difference.
func (p *whatsAppParser) findLineEnding() error {
	var afterCRLF, afterLF int
	var previous line
	err := p.eachLine(func(l line) error {
		s, _, ok := cutTimestamp(string(l.text))
		switch {
		case ok && afterCRLF+afterLF == 0 && s.layout.end == " - ": // Android has only LF.
			return errStopped
		case ok && previous.crlf:
			afterCRLF++
		case ok && previous.number > 0:
			afterLF++
		}
		previous = l
		return nil
	})
	allowed := afterCRLF
	switch {
	case previous.crlf:
		allowed += 1 + maxExcessPastedLines
	case previous.unterminated && afterCRLF > 0:
		allowed += maxExcessPastedLines
	}
	p.endsWithCRLF = allowed > 0 && afterLF <= allowed
	if errors.Is(err, errStopped) {
		return nil
	}
	return err
}

// findGroupName sets p.groupName. iOS attributes its first notice to the chat, which is a group if two others write in it.
func (p *whatsAppParser) findGroupName() error {
	var chat, other string
	err := p.eachEntry(func(e *entry) error {
		switch {
		case chat == "" && (e.author == "" || e.origin() != notice || !encryptionNotice.MatchString(e.body)):
			return errStopped
		case chat == "":
			chat = e.author
		case e.author == "" || e.author == chat || e.author == other:
		case other == "":
			other = e.author
		default:
			p.groupName = chat
			return errStopped
		}
		return nil
	})
	if errors.Is(err, errStopped) {
		return nil
	}
	return err
}

// partialTimestamp matches the beginning of a timestamp.
var partialTimestamp = regexp.MustCompile(`^\[?\d{1,4}[-./]\d{1,2}[-./]\d{1,4},? \d{0,2}[:.]?\d{0,2}$|^\[[\d/.:, -]+$`)

// eachEntry calls visit for each entry. Text before the first timestamp is an entry with a problem.
func (p *whatsAppParser) eachEntry(visit func(*entry) error) error {
	var layout timestampLayout
	var current *entry
	var body strings.Builder
	var continues bool // whether the previous line's ending shows that its message continues
	finish := func(next *entry) error {
		e := current
		current = next
		if e == nil {
			return nil
		}
		e.body = strings.TrimRight(body.String(), " \t\n")
		body.Reset()
		return visit(e)
	}
	err := p.eachLine(func(l line) (err error) {
		text := string(l.text)
		s, rest, ok := cutTimestamp(text)
		isInside := continues
		continues = p.endsWithCRLF && !l.crlf
		switch {
		case ok && (layout == timestampLayout{} || s.layout == layout && !isInside):
			layout = s.layout
			e := &entry{line: l.number, timestamp: s, marked: strings.HasPrefix(text, leftToRight) || strings.HasPrefix(text, rightToLeft)}
			e.author, text = cutAuthor(rest)
			e.isGroup = p.groupName != "" && e.author == p.groupName
			err = finish(e)
		case l.unterminated && !isInside && strings.HasPrefix(text, "[") == (layout.end == "]") && partialTimestamp.MatchString(text):
			return finish(&entry{line: l.number, cut: true, problem: "The file ends in the middle of a message."})
		case current == nil && strings.TrimSpace(text) == "":
			return nil
		case current == nil:
			current = &entry{line: l.number, problem: "The text before the first message has no date."}
		default:
			if ok {
				current.pastedLine = cmp.Or(current.pastedLine, l.number)
			}
			if ok && s.layout == layout {
				current.pastedAt = cmp.Or(current.pastedAt, body.Len()+1)
			}
			text = "\n" + text
		}
		if l.tooLong || body.Len()+len(text) > maxEntryBytes {
			current.problem = fmt.Sprintf("The message is longer than %d bytes.", maxEntryBytes)
		} else {
			body.WriteString(text)
		}
		return err
	})
	if err != nil {
		return err
	}
	return finish(nil)
}
