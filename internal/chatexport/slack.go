package chatexport

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"kith.example/actors/pb"
)

const (
	// maxSlackListBytes limits each list of users or conversations. Only a small part of it stays in memory.
	maxSlackListBytes = 512 << 20
	// maxSortBytes limits the JSON of one day's messages that are sorted together.
	maxSortBytes = 4 << 20
	// maxPendingReplyBytes limits the replies that are held back, so that each thread's replies are consecutive.
	maxPendingReplyBytes = 24 << 20
	// messageOverheadBytes estimates the memory of a message beyond its encoded size.
	messageOverheadBytes = 600
	// maxRoots limits the messages of a conversation that are remembered as possible roots. Later ones are remembered
	// only if they say that they have replies.
	maxRoots = 500_000
	// slackUserPrefix starts the IDs of the users that Options.CreateUsers adds.
	slackUserPrefix = "slack-"
)

// slackLists names the files that list conversations: public channels, private channels, and direct messages among
// several or two users.
var slackLists = []string{"channels.json", "groups.json", "mpims.json", "dms.json"}

// slackDayFile also matches a copy such as "2024-03-16 (1).json", which merging two exports leaves.
var slackDayFile = regexp.MustCompile(`^[^/]+/\d{4}-\d\d-\d\d[^/]*\.json$`)

// errNoSlackMessages is returned for an archive that lists channels but has no daily message files.
// Importing it would create only empty groups.
var errNoSlackMessages = errors.New(`the Slack export has no message files, such as general/2024-01-31.json; with slackdump, use "export" instead of "dump"`)

// slackParser reads a workspace's export, which has a directory for each conversation and a file for each day.
type slackParser struct {
	opts     Options
	files    *archive
	roster   *roster
	users    map[string]*slackUser
	chats    []*slackChat
	channels map[string]*slackChat // by ID
	unlisted map[string][]textFile // by directory, the days of conversations that no list has
	problems []Record              // about the lists
	bytes    int64
}

type slackUser struct {
	ID       string       `json:"id"`
	Name     string       `json:"name"`
	RealName string       `json:"real_name"`
	Deleted  bool         `json:"deleted"`
	IsBot    bool         `json:"is_bot"`
	Profile  slackProfile `json:"profile"`
}

type slackProfile struct {
	RealName    string `json:"real_name"`
	DisplayName string `json:"display_name"`
	Email       string `json:"email"`
}

type slackChat struct {
	ID        string   `json:"id"`
	Name      string   `json:"name"`
	Creator   string   `json:"creator"`
	Members   []string `json:"members"`
	IsPrivate bool     `json:"is_private"` // Some tools list private channels among the public ones.
	Purpose   struct {
		Value string `json:"value"`
	} `json:"purpose"`
	Topic struct {
		Value string `json:"value"`
	} `json:"topic"`

	list string // the file that lists it
	days []textFile
}

// isPrivate returns false for nil, which is a channel that the export does not list.
func (c *slackChat) isPrivate() bool { return c != nil && (c.list != "channels.json" || c.IsPrivate) }

func (u *slackUser) fullName() string {
	return cmp.Or(u.Profile.RealName, u.RealName, u.Profile.DisplayName, u.Name, u.ID)
}

func newSlackParser(e *Export) (parser, error) {
	p := &slackParser{
		opts: e.opts, files: e.files, roster: e.roster,
		users: map[string]*slackUser{}, channels: map[string]*slackChat{}, unlisted: map[string][]textFile{},
	}
	for _, list := range []string{"org_users.json", "users.json"} {
		err := readSlackList(p, e, list, func(u *slackUser) error {
			p.users[u.ID] = u
			return p.roster.add(u.ID, u.fullName(), u.Name, u.Profile.DisplayName, u.Profile.Email)
		})
		if err != nil {
			return nil, err
		}
	}
	for _, list := range slackLists {
		err := readSlackList(p, e, list, func(c *slackChat) error {
			c.list = list
			p.chats = append(p.chats, c)
			p.channels[c.ID] = c
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return p, p.findDays(e)
}

// readSlackList calls add for each element of a list, if the export has the file.
func readSlackList[T any](p *slackParser, e *Export, name string, add func(*T) error) error {
	file, err := e.textFile(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case file.bytes > maxSlackListBytes:
		return fmt.Errorf("%s is larger than %d bytes", name, maxSlackListBytes)
	}
	report := emitter(func(r Record) error {
		p.problems = append(p.problems, r)
		return nil
	})
	count := 0
	return report.skipRest(name, file.read(func(r io.Reader) error {
		s := newJSONStream(r)
		return s.array(func() error {
			count++
			if count > maxAuthors {
				return fmt.Errorf("the list has more than %d entries", maxAuthors)
			}
			element := new(T)
			if _, err := s.decode(element); err != nil { // A field of an unexpected type stays empty.
				return err
			}
			return add(element)
		})
	}))
}

// findDays assigns the files of messages to the conversations.
func (p *slackParser) findDays(e *Export) error {
	names, err := p.files.list(1)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slackDayFile.MatchString(name) || !p.files.has(name) {
			continue
		}
		file, err := e.textFile(name)
		if err != nil {
			return err
		}
		directory := norm.NFC.String(path.Dir(name))
		p.unlisted[directory] = append(p.unlisted[directory], file)
	}
	if len(p.chats) > 0 && len(p.unlisted) == 0 {
		return errNoSlackMessages
	}
	for _, c := range p.chats {
		// Slack does not flag its names as UTF-8, so some tools extract them as code page 437.
		garbled, _ := charmap.CodePage437.NewDecoder().String(c.Name) // Every byte is valid.
		for _, directory := range []string{norm.NFC.String(c.Name), c.ID, garbled} {
			c.days = append(c.days, p.unlisted[directory]...)
			delete(p.unlisted, directory)
		}
		for _, day := range c.days {
			p.bytes += day.bytes
		}
	}
	return nil
}

func (p *slackParser) size() int64 { return p.bytes }

// userOf returns the user ID for a Slack ID, or "".
func (p *slackParser) userOf(id string) string {
	user := p.roster.userOf(id)
	if u := p.users[id]; user == "" && p.opts.CreateUsers && u != nil && !u.IsBot && !u.Deleted && id != "USLACKBOT" && id != "" {
		return slackUserPrefix + id
	}
	return user
}

func (p *slackParser) parse(emit emitter) error {
	if err := emit.all(p.problems); err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(p.users)) {
		if p.userOf(id) == p.roster.userOf(id) {
			continue
		}
		first, last, _ := strings.Cut(strings.TrimSpace(p.users[id].fullName()), " ")
		user := &pb.ImportUserRequest{UserId: p.userOf(id), FirstName: shorten(first, maxPersonNameChars), LastName: shorten(last, maxPersonNameChars)}
		if err := emit(Record{User: user}); err != nil {
			return err
		}
	}
	for _, c := range p.chats {
		if err := p.emitChat(emit, c); err != nil {
			return err
		}
	}
	for _, directory := range slices.Sorted(maps.Keys(p.unlisted)) {
		const detail = "The directory belongs to no listed conversation. It can hold the comments on a canvas."
		if err := emit.skip(strings.ToValidUTF8(directory, "?")+"/", ReasonUnknownType, detail); err != nil {
			return err
		}
	}
	return nil
}

func (p *slackParser) chatRecord(c *slackChat) Record {
	var description richText
	p.markup().write(&description, cmp.Or(c.Purpose.Value, c.Topic.Value))
	group := &pb.ImportGroupRequest{SourceId: "slack:" + cmp.Or(c.ID, c.Name), Name: c.Name, Description: description.String()}
	isDirect := c.list == "dms.json"
	if isDirect || c.list == "mpims.json" {
		var names []string
		for _, id := range slices.Compact(slices.Clone(c.Members)) {
			names = append(names, p.nameOf(id))
		}
		group.Name = strings.Join(names, ", ")
		group.Description = ""
	}
	group.Name = cmp.Or(group.Name, c.ID, "Slack conversation")
	group.MemberIds = usersOf(c.Members, func(id string) string {
		if u := p.users[id]; u != nil && u.Deleted && !isDirect {
			return ""
		}
		return p.userOf(id)
	})
	if creator := p.userOf(c.Creator); slices.Contains(group.MemberIds, creator) {
		group.OwnerId = creator
	}
	readers := Readers{IsPrivate: c.isPrivate()}
	return chatRecord(group, isDirect && len(c.Members) == 2, readers)
}

func (p *slackParser) nameOf(id string) string {
	if u := p.users[id]; u != nil {
		return u.fullName()
	}
	return id
}

func (p *slackParser) emitChat(emit emitter, c *slackChat) error {
	start := p.chatRecord(c)
	threads := &slackThreads{emit: emit, inline: start.Direct != nil, roots: map[uint64]struct{}{}, replies: map[string][]Record{}}
	if err := emit(start); err != nil {
		return err
	}
	for _, day := range c.days {
		if err := p.emitDay(threads, day); err != nil {
			return err
		}
	}
	return threads.flush()
}

func (p *slackParser) emitDay(threads *slackThreads, day textFile) error {
	var batch []*slackMessage
	emitBatch := func() error {
		slices.SortStableFunc(batch, func(a, b *slackMessage) int {
			return cmp.Or(cmp.Compare(a.TS.millis(), b.TS.millis()), cmp.Compare(a.TS, b.TS))
		})
		for _, m := range batch {
			if err := p.emitMessage(threads, m, day.name); err != nil {
				return err
			}
		}
		batch = nil
		return nil
	}
	readErr := day.read(func(r io.Reader) error {
		s := newJSONStream(r)
		var batchBytes int64
		return s.array(func() error {
			start := s.InputOffset()
			m := &slackMessage{}
			ok, err := s.decode(m)
			if err != nil {
				return err
			}
			m.hasInvalidField = !ok
			batch = append(batch, m)
			batchBytes += s.InputOffset() - start + messageOverheadBytes
			if batchBytes < maxSortBytes {
				return nil
			}
			batchBytes = 0
			return emitBatch()
		})
	})
	if _, isSyntax := errors.AsType[*syntaxError](readErr); readErr != nil && !isSyntax {
		return readErr
	}
	if err := emitBatch(); err != nil {
		return err
	}
	return threads.emit.skipRest(day.name, readErr)
}

// slackThreads emits the messages of a conversation, and groups the replies by thread.
type slackThreads struct {
	emit    emitter
	inline  bool                // whether the conversation cannot have threads
	roots   map[uint64]struct{} // the hashes of the emitted messages' IDs
	replies map[string][]Record
	bytes   int // the memory of replies
}

// add emits a message, or holds it back if it is a reply. A reply whose root is missing stays in the conversation.
func (t *slackThreads) add(d *draft, root string) error {
	if t.isInThread(d.id, root) {
		d.thread = root
		for _, reply := range d.records() {
			t.replies[root] = append(t.replies[root], reply)
			t.bytes += len(d.text.String()) + messageOverheadBytes
		}
		if err := t.emit.all(d.notes); err != nil || t.bytes <= maxPendingReplyBytes {
			return err
		}
		return t.flush()
	}
	if root != d.id {
		d.replyTo = root
	}
	if !d.isEmpty() && (len(t.roots) < maxRoots || root == d.id) {
		t.roots[xxhash.Sum64String(d.id)] = struct{}{}
	}
	return t.emit.draft(d)
}

func (t *slackThreads) isInThread(id, root string) bool {
	_, hasRoot := t.roots[xxhash.Sum64String(root)]
	return hasRoot && root != id && !t.inline
}

// flush emits the replies that were held back.
func (t *slackThreads) flush() error {
	for _, root := range slices.Sorted(maps.Keys(t.replies)) {
		if err := t.emit.all(t.replies[root]); err != nil {
			return err
		}
	}
	clear(t.replies)
	t.bytes = 0
	return nil
}
