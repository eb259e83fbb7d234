package chatexport

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"kith.example/actors/pb"
)

const (
	// maxAuthorChars limits an author's name. A longer text before a colon is a notice.
	maxAuthorChars = 100
	// maxPreambleLines is how many lines can precede the first message, such as a title that another tool added.
	maxPreambleLines = 10
	// repeatWindow is how many messages apart two identical ones with the same time can be, and get different IDs.
	repeatWindow = 20_000
	// maxLabels limits the localized labels that the first pass collects.
	maxLabels = 1000
)

// whatsAppParser reads the text that "Export chat" writes on Android and iOS. The format has no specification, and
// depends on the phone's language and region:
//
//	31/12/24, 23:59 - Ann: Hello
//	[12/31/24, 11:59:00 PM] Ann: Hello
type whatsAppParser struct {
	textFile
	opts   Options
	roster *roster

	// The first pass sets these.
	order          int
	title          string
	groupName      string // the author of a group's notices on iOS, or ""
	identity       string // identifies the chat by its first message
	members        *whatsAppMembers
	labels         map[string]int // how often each possible label of an attachment occurs
	omittedLabel   string         // the probable translation of "<Media omitted>", if the file has no known one
	unknownTime    bool           // whether the times have AM and PM in an unknown language
	isOrderGuessed bool
	endsWithCRLF   bool // whether only CR LF ends a message
}

func hasWhatsAppHeader(text string) bool {
	lines := strings.SplitN(text, "\n", maxPreambleLines+2)
	return slices.ContainsFunc(lines[:min(len(lines), maxPreambleLines+1)], func(line string) bool {
		_, _, ok := cutTimestamp(line)
		return ok
	})
}

func newWhatsAppParser(e *Export, name string) (parser, error) {
	file, err := e.textFile(name)
	if err != nil {
		return nil, err
	}
	p := &whatsAppParser{textFile: file, opts: e.opts, roster: e.roster, members: newWhatsAppMembers(e.roster.users), labels: map[string]int{}}
	if err := p.findLineEnding(); err != nil {
		return nil, err
	}
	if err := p.findGroupName(); err != nil {
		return nil, err
	}
	return p, p.survey()
}

// survey is the first pass.
func (p *whatsAppParser) survey() error {
	var dates dateEvidence
	var first, firstMessage *entry
	var wordsVary, after12 bool
	err := p.eachEntry(func(e *entry) error {
		if e.problem != "" {
			return nil
		}
		first = cmp.Or(first, e)
		dates.add(e.timestamp)
		wordsVary = wordsVary || e.timestamp.unknownWords != "" && e.timestamp.unknownWords != first.timestamp.unknownWords
		after12 = after12 || e.timestamp.hour > 12
		isTyped := e.origin() == typed
		// The chat's identity must not change as more notices are recognized, so a missed call counts as a message.
		if firstMessage == nil && (isTyped || e.author != "" && !strings.HasPrefix(e.body, leftToRight) && !encryptionNotice.MatchString(e.body)) {
			firstMessage = e
		}
		if !isTyped {
			p.members.addNotice(e)
			return nil
		}
		p.collectLabel(e.body)
		p.members.addMessage(e)
		return nil
	})
	if err != nil {
		return err
	}
	if first == nil {
		return ErrUnknownFormat
	}
	p.unknownTime = wordsVary && !after12
	if p.order, err = dates.order(p.opts.DateOrder); err != nil {
		return err
	}
	p.isOrderGuessed = p.opts.DateOrder == "" && dates.hasRival(p.order)
	p.omittedLabel = p.guessOmittedLabel()
	p.identify(first, cmp.Or(firstMessage, first))
	return nil
}

var (
	copySuffix  = regexp.MustCompile(`(?i)( ?\(\d+\))?(\.(txt|zip))*$`)
	titleInName = regexp.MustCompile(`(?i)^(?:\pL+[ _]){0,3}WhatsApp(?:[- _]\pL+)?[ _](?:[-–]|with|mit|con|com|avec|met|med|dengan|z|s|с|з|مع|עם)[ _](.+)$` +
		`|^[与與和]\s*(.+?)\s*的\s*WhatsApp|^(.+?)(?: ile |\s*との\s*|님과의 )WhatsApp`)
)

// titleOf returns the chat's name from a file name such as "WhatsApp Chat with Ann (2).zip", or "".
func titleOf(file string) string {
	m := titleInName.FindStringSubmatch(copySuffix.ReplaceAllString(cleanName(file), ""))
	if m == nil {
		return ""
	}
	return cmp.Or(m[1:]...)
}

// identify sets the chat's title and identity. The export has no ID, and many chats have the same name.
// Two chats can still get the same identity, so the importer also compares their messages.
func (p *whatsAppParser) identify(first, firstMessage *entry) {
	if first.author != "" && first.origin() != typed && encryptionNotice.MatchString(first.body) {
		p.title = first.author // iOS attributes the notice to the chat.
	}
	named := cmp.Or(titleOf(p.name), titleOf(path.Base(p.files.dir)), titleOf(p.files.title))
	p.title = cmp.Or(p.title, named)
	at, _ := p.localTime(firstMessage.timestamp) // An impossible date identifies the chat as well.
	if p.title == "" {
		p.identity = digest(at.Format(time.DateTime), firstMessage.author, firstMessage.body)
	} else {
		p.identity = digest(at.Format(time.DateTime), p.title)
	}
}

func digest(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:8])
}

// localTime returns the time on the phone's clock, as if it were UTC.
func (p *whatsAppParser) localTime(s timestamp) (time.Time, bool) {
	day, ok := s.day(p.order)
	if !ok && p.order != yearFirst { // A file can join exports from phones with different regions.
		day, ok = s.day(monthFirst - p.order)
	}
	return day.Add(time.Duration(s.hour*3600+s.minute*60+s.second) * time.Second), ok
}

// maxTitleAuthors limits the names in the title of a chat that has none.
const maxTitleAuthors = 3

// isOneToOne reports whether the chat is named after one of two people. Two authors alone could be the only active
// members of a group.
func (p *whatsAppParser) isOneToOne() bool {
	return !p.members.hasGroupNotice && len(p.members.authors) <= 2 && slices.Contains(p.members.authors, norm.NFC.String(p.title))
}

func (p *whatsAppParser) chatRecord() Record {
	authors := p.members.authors
	group := &pb.ImportGroupRequest{SourceId: "whatsapp:" + p.identity}
	group.Name = cmp.Or(p.title, strings.Join(authors[:min(len(authors), maxTitleAuthors)], ", "), "WhatsApp chat")
	constant, late, former := p.members.split()
	readers := Readers{IsPrivate: true, Former: usersOf(former, p.roster.userOf)}
	if p.isOneToOne() && len(authors) == 2 {
		constant = authors
		late = nil
		readers = Readers{IsPrivate: true}
	}
	group.HistoryHidden = true
	group.MemberIds = usersOf(constant, p.roster.userOf)
	readers.Late = usersOf(slices.Concat(constant, late), p.roster.userOf)[len(group.MemberIds):] // A user can have two names.
	if len(group.MemberIds) > 0 {
		group.OwnerId = group.MemberIds[0]
	}
	return chatRecord(group, p.isOneToOne(), readers)
}

func (p *whatsAppParser) parse(emit emitter) error {
	start := p.chatRecord()
	if err := emit(start); err != nil {
		return err
	}
	joiners := p.members.joiners(p.roster.userOf)
	var ids repeatCounter
	err := p.eachEntry(func(e *entry) error {
		if users := joiners[e.line]; users != nil && len(start.Readers.Late) > 0 {
			if err := emit(Record{Joiners: users}); err != nil {
				return err
			}
		}
		return emit.draft(p.draftOf(e, &ids))
	})
	if err != nil {
		return err
	}
	file := &draft{location: "line 1"}
	if p.unknownTime {
		file.warn(ReasonDayPeriodUnknown, "The words for AM and PM are unknown, so times can be wrong by 12 hours. Export the chat with a 24-hour clock.")
	}
	if p.isOrderGuessed {
		file.warn(ReasonDateOrderGuessed, fmt.Sprintf("The dates were read as %s, which fits their sequence best. Another order is possible.", dateOrders[p.order]))
	}
	if !p.isOneToOne() {
		file.notes = append(file.notes, p.members.warnings(p.roster.userOf)...)
	}
	if err := emit.all(file.notes); err != nil {
		return err
	}
	return emit.warnOfLocalZone(p.opts.TimeZone)
}

func (p *whatsAppParser) draftOf(e *entry, ids *repeatCounter) *draft {
	d := &draft{location: line{number: e.line}.location()}
	local, isValid := p.localTime(e.timestamp)
	switch origin := e.origin(); {
	case e.cut:
		d.skip(ReasonTruncated, e.problem)
	case e.problem != "":
		d.skip(ReasonInvalidRecord, e.problem)
	case !isValid:
		d.skip(ReasonInvalidRecord, "The date is impossible.")
	case origin == typed || e.isDeleted():
		d.at = time.Date(local.Year(), local.Month(), local.Day(), local.Hour(), local.Minute(), local.Second(), 0, p.opts.TimeZone).UnixMilli()
		name := cmp.Or(strings.TrimSpace(strings.TrimPrefix(e.author, "~")), e.author) // A tilde marks someone who is not a contact.
		d.author = &pb.ImportAuthor{SourceId: e.author, Name: name, UserId: p.roster.userOf(e.author)}
		p.translate(d, e)
		// The ID omits the author and the attachment, which change if a contact is renamed or media are left out.
		d.id = ids.next(local.Format("20060102T150405-") + digest(p.identifyingText(d, e)))
		if _, ok := e.timestamp.day(p.order); !ok {
			d.warn(ReasonDateOrderGuessed, "The date is impossible in the file's order, so its day and month were swapped.")
		}
	case origin == notice:
		d.skip(ReasonServiceMessage, "A notice from WhatsApp, such as a call or a change of members.")
	default:
		d.skip(ReasonProbableNotice, e.quoted())
	}
	if e.pastedLine != 0 {
		detail := fmt.Sprintf("The line looks like a message, but was read as text that is pasted into the one on line %d.", e.line)
		d.notes = append(d.notes, Record{Warning: &Note{Location: line{number: e.pastedLine}.location(), Reason: ReasonPastedMessage, Detail: detail}})
	}
	return d
}

// identifyingText returns the text of d up to its first pasted message. Line endings decide whether that one is
// separate, and they differ between copies of a file.
func (p *whatsAppParser) identifyingText(d *draft, e *entry) string {
	if e.pastedAt == 0 {
		return d.text.String()
	}
	own := *e
	own.body = strings.TrimRight(e.body[:min(e.pastedAt-1, len(e.body))], " \t\n")
	d = &draft{}
	p.translate(d, &own)
	return d.text.String()
}

// A repeatCounter distinguishes equal keys. It remembers at least the last repeatWindow keys, because times can be
// out of order.
type repeatCounter struct{ recent, older map[string]int }

// next returns key the first time, and then key-2, key-3 and so on.
func (c *repeatCounter) next(key string) string {
	if c.recent == nil || len(c.recent) >= repeatWindow {
		c.older = c.recent
		c.recent = map[string]int{}
	}
	count := max(c.recent[key], c.older[key]) + 1
	c.recent[key] = count
	if count == 1 {
		return key
	}
	return key + "-" + strconv.Itoa(count)
}

// cleanName removes the direction marks and special spaces that surround names and phone numbers.
func cleanName(name string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(stripMarks(name), "\u2011", "-")), " ")
}

func stripMarks(s string) string {
	return strings.Map(func(r rune) rune {
		if isDirectionMark(r) {
			return -1
		}
		return r
	}, s)
}
