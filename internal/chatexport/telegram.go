package chatexport

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"kith.example/actors/pb"
)

const (
	// maxTelegramChats limits the memory for the chats of an account.
	maxTelegramChats = 50_000
)

// TelegramPeerPrefix starts the source ID of a Telegram chat with one user.
const TelegramPeerPrefix = "telegram:user"

// TelegramBasicGroupPrefix starts the source ID of a Telegram group that is not a supergroup.
const TelegramBasicGroupPrefix = "telegram:chat"

// telegramParser reads the result.json of Telegram Desktop, for one chat or a whole account. The format is defined by
// export_output_json.cpp in github.com/telegramdesktop/tdesktop.
type telegramParser struct {
	textFile
	opts      Options
	roster    *roster
	chats     []*telegramChat // from the first pass
	isAccount bool
	holder    string // the source ID of the account, in the export of a whole one
}

// A telegramChat is a chat's header, and what its messages reveal about its members.
type telegramChat struct {
	name, kind, id scalar

	firstDate    string
	firstAuthors []string // the first two source IDs
	members      telegramMembers
}

func newTelegramParser(e *Export, name string) (parser, error) {
	file, err := e.textFile(name)
	if err != nil {
		return nil, err
	}
	p := &telegramParser{textFile: file, opts: e.opts, roster: e.roster}
	err = p.walk(p.survey)
	_, isSyntax := errors.AsType[*syntaxError](err) // parse reports it.
	switch {
	case err != nil && !isSyntax && !errors.Is(err, errStopped):
		return nil, err
	case len(p.chats) == 0 && !p.isAccount:
		return nil, ErrUnknownFormat
	}
	for _, chat := range p.chats {
		if !chat.isOneToOne() || chat.id == "" {
			continue
		}
		if err := p.roster.add(chat.peer(), string(chat.name)); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// walk calls visit for each chat. visit must read the array of messages.
func (p *telegramParser) walk(visit func(s *jsonStream, chat *telegramChat, inAccount bool) error) error {
	return p.read(func(r io.Reader) error {
		s := newJSONStream(&repairReader{in: bufio.NewReaderSize(r, repairBufferBytes)})
		var readChat func(inAccount bool) error
		readList := func(key string) error {
			if key != "list" {
				return s.skip()
			}
			return s.array(func() error { return readChat(true) })
		}
		readChat = func(inAccount bool) error {
			chat := &telegramChat{}
			header := map[string]*scalar{"name": &chat.name, "type": &chat.kind, "id": &chat.id}
			return s.object(func(key string) error {
				switch {
				case header[key] != nil:
					_, err := s.decode(header[key])
					return err
				case key == "messages":
					return visit(s, chat, inAccount)
				case !inAccount && key == "personal_information":
					var account struct {
						UserID scalar `json:"user_id"`
					}
					_, err := s.decode(&account)
					p.holder = telegramPeerID(account.UserID)
					return err
				case !inAccount && (key == "chats" || key == "left_chats"):
					return s.object(readList)
				}
				return s.skip()
			})
		}
		return readChat(false)
	})
}

// survey is the first pass over a chat. It stops the walk if nothing depends on the messages.
func (p *telegramParser) survey(s *jsonStream, chat *telegramChat, inAccount bool) error {
	if len(p.chats) == maxTelegramChats {
		return fmt.Errorf("the export has more than %d chats", maxTelegramChats)
	}
	p.chats = append(p.chats, chat)
	p.isAccount = p.isAccount || inAccount
	maps := len(p.opts.Users) > 0
	position := 0
	return s.array(func() error {
		var m telegramHeader
		if _, err := s.decode(&m); err != nil {
			return err
		}
		position++
		id, name := m.author()
		chat.firstDate = cmp.Or(chat.firstDate, string(m.DateUnix), string(m.Date))
		if id != "" && len(chat.firstAuthors) < 2 && !slices.Contains(chat.firstAuthors, id) {
			chat.firstAuthors = append(chat.firstAuthors, id)
		}
		hasHeader := chat.name != "" && chat.kind != "" && chat.id != "" // A tool that sorts keys moves it after the messages.
		if !maps && !inAccount && hasHeader && chat.firstDate != "" && len(chat.firstAuthors) == 2 {
			return errStopped
		}
		if maps && id != "" {
			chat.members.track(&m, position)
		}
		if len(chat.members.removed)+len(chat.members.invited) > maxAuthors {
			return errTooManyAuthors
		}
		return p.roster.add(id, name)
	})
}

func (c *telegramChat) isOneToOne() bool { return c.kind == "personal_chat" || c.kind == "bot_chat" }

// hidesHistory reports whether a new member may have missed the earlier messages. The export lacks a supergroup's setting.
func (p *telegramParser) hidesHistory(c *telegramChat) bool {
	return c.kind == "private_group" || c.kind == "private_supergroup" && !p.opts.SharedHistory
}

func (c *telegramChat) peer() string { return "user" + string(c.id) }

// self returns the source ID of the account that exported a one-to-one chat, or "" if it wrote nothing.
func (c *telegramChat) self() string {
	for _, id := range c.firstAuthors {
		if c.isOneToOne() && id != c.peer() {
			return id
		}
	}
	return ""
}

func (p *telegramParser) chatRecord(c *telegramChat) Record {
	group := &pb.ImportGroupRequest{Name: strings.TrimSpace(string(c.name)), Channel: strings.HasSuffix(string(c.kind), "_channel")}
	members, readers := p.membersOf(c)
	switch {
	case c.id == "":
		group.SourceId = "telegram:" + digest(string(c.name), c.firstDate)
	case c.isOneToOne() || c.kind == "replies" || c.kind == "verification_codes":
		// The ID is the other user's, so it is the same in the exports of all their contacts.
		group.SourceId = "telegram:" + c.peer() + ":" + cmp.Or(c.self(), c.firstDate)
	case c.kind == "saved_messages":
		group.SourceId = "telegram:" + c.peer()
		group.Name = "Saved Messages"
	case c.kind == "private_group":
		group.SourceId = TelegramBasicGroupPrefix + string(c.id)
	default:
		group.SourceId = "telegram:channel" + string(c.id)
	}
	group.Name = cmp.Or(group.Name, "Telegram chat")
	group.MemberIds = usersOf(members, p.roster.userOf)
	readers.Late = slices.DeleteFunc(readers.Late, func(user string) bool { return slices.Contains(group.MemberIds, user) })
	// A join at the start of this export can be in the middle of one that was imported earlier.
	group.HistoryHidden = p.hidesHistory(c) && slices.ContainsFunc(c.members.authors, func(id string) bool {
		return p.roster.userOf(id) != "" && c.members.joinOf(id).line != 0
	})
	if creator := p.roster.userOf(c.members.creator); slices.Contains(group.MemberIds, creator) {
		group.OwnerId = creator
	} else if len(group.MemberIds) > 0 {
		group.OwnerId = group.MemberIds[0]
	}
	return chatRecord(group, c.isOneToOne(), readers)
}

// membersOf returns the source IDs of a chat's known members.
func (p *telegramParser) membersOf(c *telegramChat) (members []string, readers Readers) {
	switch {
	case c.isOneToOne() && c.id != "":
		return []string{cmp.Or(c.self(), p.holder), c.peer()}, Readers{IsPrivate: true}
	case c.isOneToOne():
		return c.members.authors, Readers{IsPrivate: true}
	case c.kind == "saved_messages": // Its authors include the senders of saved messages.
		return []string{cmp.Or(p.holder, c.peer())}, Readers{IsPrivate: true}
	case c.kind == "replies" || c.kind == "verification_codes":
		return []string{p.holder}, Readers{IsPrivate: true}
	}
	members, late, former := c.members.split(p.hidesHistory(c))
	readers = Readers{IsPrivate: true, Former: usersOf(former, p.roster.userOf), Late: usersOf(late, p.roster.userOf)}
	switch {
	case strings.HasPrefix(string(c.kind), "public_"):
		readers = Readers{}
	case p.roster.userOf(p.holder) != "" && !slices.Contains(former, p.holder):
		members = append(members, p.holder) // The account's holder could read all of it.
	}
	return members, readers
}

func (p *telegramParser) parse(emit emitter) error {
	chats := 0
	var last telegramPlace
	hasLocalTimes := false
	err := p.walk(func(s *jsonStream, chat *telegramChat, _ bool) error {
		if chats < len(p.chats) {
			chat = p.chats[chats]
		}
		chats++
		last = telegramPlace{}
		if p.isAccount {
			last.chat = chats
		}
		start := p.chatRecord(chat)
		if err := emit(start); err != nil {
			return err
		}
		joiners := chat.members.joiners(start.Readers.Late, p.roster.userOf)
		var topics telegramTopics
		position := 0
		return s.array(func() error {
			var m telegramMessage
			ok, err := s.decode(&m)
			if err != nil {
				return err
			}
			position++
			last.id = cmp.Or(string(m.ID), "#"+strconv.Itoa(position))
			if err := emit.all(chat.joinRecords(joiners[position], last)); err != nil {
				return err
			}
			if !ok && (m.Type != "service" || m.Date+m.DateUnix == "") {
				return emit.skip(last.String(), ReasonInvalidRecord, "A field of the message has an unexpected type.")
			}
			hasLocalTimes = hasLocalTimes || m.DateUnix == "" && m.Date != ""
			return emit.draft(p.draftOf(&m, last, &topics))
		})
	})
	if err == nil && hasLocalTimes {
		return emit.warnOfLocalZone(p.opts.TimeZone)
	}
	if last.id == "" {
		return emit.skipRest(p.name, err)
	}
	return emit.skipRest("after "+last.String(), err)
}

// A telegramPlace identifies a message in a report.
type telegramPlace struct {
	chat int // starts at 1, and is 0 in the export of one chat
	id   string
}

// String returns a value for Skipped.Location.
func (p telegramPlace) String() string {
	if p.chat == 0 {
		return "message " + p.id
	}
	return fmt.Sprintf("chat %d, message %s", p.chat, p.id)
}

// repairBufferBytes limits the lines that a repairReader repairs. Telegram's longest texts are much shorter.
const repairBufferBytes = 256 << 10

// A repairReader corrects the invalid JSON that some versions of Telegram Desktop write: \x escapes (issue 27571 of
// tdesktop), and custom emoji whose document_id has no quotes (issue 24961).
type repairReader struct {
	in       *bufio.Reader
	line     []byte // the unread part of the current line
	overflow bool   // whether the current line is longer than the buffer
	err      error
}

var (
	jsonEscape      = regexp.MustCompile(`\\.`)
	unquotedEmojiID = regexp.MustCompile(`^(\s*"document_id": )[^"\n]*?(,?\r?\n)$`)
)

// Read implements io.Reader.
func (r *repairReader) Read(p []byte) (n int, err error) {
	for n < len(p) && (len(r.line) > 0 || r.err == nil) {
		if len(r.line) == 0 {
			r.nextLine()
		}
		copied := copy(p[n:], r.line)
		r.line = r.line[copied:]
		n += copied
	}
	if n == 0 {
		return 0, r.err
	}
	return n, nil
}

func (r *repairReader) nextLine() {
	continues := r.overflow
	r.line, r.err = r.in.ReadSlice('\n')
	r.overflow = errors.Is(r.err, bufio.ErrBufferFull)
	if r.overflow {
		r.err = nil
	}
	if r.overflow || continues {
		return
	}
	if bytes.Contains(r.line, []byte(`\x`)) {
		r.line = jsonEscape.ReplaceAllFunc(r.line, func(escape []byte) []byte {
			if escape[1] == 'x' {
				return []byte(`\u00`)
			}
			return escape
		})
	}
	if bytes.Contains(r.line, []byte(`"document_id"`)) {
		r.line = unquotedEmojiID.ReplaceAll(r.line, []byte(`$1""$2`))
	}
}
