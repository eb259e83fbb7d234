package chatexport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

const (
	// maxTrackedAuthors is how many unmapped authors are remembered. It is twice the size of WhatsApp's largest group.
	maxTrackedAuthors = 2048
	// maxNamesPerNotice limits the work for one notice. Each name is looked for in the whole text.
	maxNamesPerNotice = 1024
	// maxNoticeBytes limits the part of a notice that is searched for names.
	maxNoticeBytes = 16 << 10
	// maxGroupNotices is how many notices are searched for a sign of a group.
	maxGroupNotices = 100
)

// whatsAppMembers infers who is in a chat at the end of its export, and since when. The export has no list of members.
type whatsAppMembers struct {
	authors     []string // in order of their first messages
	byName      map[string]*whatsAppMember
	hasMappings bool
	lastMessage int // the line of the latest message, or 0

	exporterLeftLine int // the latest notice that says that the person who exported the chat has left, or 0

	notices        int
	hasGroupNotice bool // whether a notice is of a kind that only groups have
}

// A whatsAppMember is an author, or a name that is mapped to a user.
type whatsAppMember struct {
	hasWritten bool
	hasJoined  bool // whether a notice has added them
	leftLine   int  // the notice that says that they left, or 0
	doubt      join // the latest unknown notice about them after their last message. It can mean that they left, or joined.
	suspicion  *suspicion
	join       join // the latest join before which they missed a message
}

// A suspicion is a notice that does not tell who removed whom. The first of its people who writes again is the one who acted.
type suspicion struct {
	line   int
	people []*whatsAppMember
}

// A join is where someone entered a chat. The zero value means none.
type join struct {
	line        int
	lastMessage int // the line of the message before it, or 0
	isGuess     bool
	isReturn    bool // whether they had been a member before
}

func (m *whatsAppMember) hasLeft() bool { return m.leftLine != 0 }

// isLeftOut reports whether an unclear notice may say that they left.
func (m *whatsAppMember) isLeftOut() bool { return m.doubtLine() != 0 }

// doubtLine returns the line of the latest such notice, or 0.
func (m *whatsAppMember) doubtLine() int {
	if m.suspicion == nil {
		return m.doubt.line
	}
	return max(m.doubt.line, m.suspicion.line)
}

// suspect makes them one of the people of s.
func (m *whatsAppMember) suspect(s *suspicion) {
	m.suspicion = s
	s.people = append(s.people, m)
}

// acquit ends their suspicion. The notice was then about its other people.
func (m *whatsAppMember) acquit() {
	s := m.suspicion
	if s == nil {
		return
	}
	for _, other := range s.people {
		if other != m && other.suspicion == s {
			other.leftLine = cmp.Or(other.leftLine, s.line)
		}
	}
	m.suspicion = nil
}

// isPresent reports whether they are certainly a member.
func (m *whatsAppMember) isPresent() bool {
	return (m.hasWritten || m.hasJoined) && !m.hasLeft() && !m.isLeftOut()
}

// enter makes them a member from j on. WhatsApp can show a departure only to admins, so a join needs none before it.
func (m *whatsAppMember) enter(j join) {
	if j.lastMessage > m.leftLine {
		j.isReturn = m.hasWritten || m.hasJoined || m.hasLeft()
		m.join = j
	}
	*m = whatsAppMember{hasWritten: m.hasWritten, hasJoined: true, join: m.join}
}

func newWhatsAppMembers(users map[string]string) *whatsAppMembers {
	ms := &whatsAppMembers{byName: map[string]*whatsAppMember{}, hasMappings: len(users) > 0}
	for name := range users {
		if name != "" {
			ms.byName[name] = &whatsAppMember{}
		}
	}
	return ms
}

func (ms *whatsAppMembers) addMessage(e *entry) {
	previous := ms.lastMessage
	ms.lastMessage = e.line
	m := ms.byName[e.author]
	if m == nil {
		if len(ms.authors) >= maxTrackedAuthors {
			return
		}
		m = &whatsAppMember{}
		ms.byName[e.author] = m
	}
	switch {
	case m.doubt.line > m.leftLine && !m.hasWritten:
		m.enter(m.doubt)
	case m.hasLeft() || m.doubt.line != 0:
		m.enter(join{line: e.line, lastMessage: previous, isGuess: true})
	}
	m.acquit()
	if !m.hasWritten {
		ms.authors = append(ms.authors, e.author)
	}
	m.hasWritten = true
}

func (ms *whatsAppMembers) addNotice(e *entry) {
	ms.notices++
	if !ms.hasMappings && ms.notices > maxGroupNotices {
		return
	}
	text := norm.NFC.String(cleanName(e.body[:min(len(e.body), maxNoticeBytes)]))
	named, words := ms.cutNames(text)
	meaning := meaningOf(words)
	if meaning == unrelated && numberChange.MatchString(text) { // The old number may have joined late.
		meaning = unknownMeaning
	}
	if exporterDeparture.MatchString(text) {
		ms.exporterLeftLine = e.line
	}
	if !ms.hasGroupNotice && ms.notices <= maxGroupNotices && (meaning > unrelated || hasStem(words, creationStems)) {
		ms.hasGroupNotice = e.origin() == notice && !encryptionNotice.MatchString(words)
	}
	rest, startsWithName := strings.CutPrefix(strings.TrimLeft(words, "~ "), namePlaceholder) // A tilde marks someone who is not a contact.
	isPassive := hasStem(words, agentStems)
	isActive := startsWithName && !isPassive && startsWithStem(strings.TrimLeft(rest, namePlaceholder), activeStems)
	if meaning == departed && isPassive && len(named) > 1 {
		meaning = removed
	}
	here := join{line: e.line, lastMessage: ms.lastMessage}
	guess := join{line: e.line, lastMessage: ms.lastMessage, isGuess: true}
	unclear := &suspicion{line: e.line}
	for i, m := range named {
		isFirst := i == 0 && startsWithName
		switch {
		case meaning == unrelated || isFirst && isActive && (meaning == added || meaning == removed):
		case meaning == removed && startsWithName && !isActive:
			m.suspect(unclear)
		case meaning == departed || meaning == removed:
			m.leftLine = cmp.Or(m.leftLine, e.line)
			m.doubt = join{}
		case meaning != unknownMeaning && isPassive && startsWithName && !isFirst && m.isPresent(): // They added the first one.
		case meaning == added && i == 0 && len(named) > 1 && m.isPresent() && startsWithStem(words, activeStems): // Arabic puts the verb first.
		case meaning == joined || meaning == added && !isFirst:
			m.enter(here)
		case meaning == added:
			if isPassive || !m.isPresent() {
				m.enter(guess)
			}
		case isFirst && len(named) > 1 && m.hasWritten && (m.suspicion == nil || m.suspicion.line > ms.lastMessage):
			m.suspect(unclear)
		default:
			m.doubt = guess
		}
	}
}

// namePlaceholder stands for a name in a notice.
const namePlaceholder = "\x00"

// cutNames returns the members that a notice names outside quotations, in order, and the notice's other words.
func (ms *whatsAppMembers) cutNames(notice string) (named []*whatsAppMember, words string) {
	var names []string
	for name := range ms.byName {
		if len(names) < maxNamesPerNotice && strings.Contains(notice, name) {
			names = append(names, name)
		}
	}
	// "Ann Lee" is cut before "Ann".
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	byOffset := map[int]*whatsAppMember{}
	for _, name := range names {
		for range maxNamesPerNotice {
			i := indexWord(notice, name)
			if i < 0 {
				break
			}
			if !isQuoted(notice, i) {
				byOffset[i] = ms.byName[name]
			}
			notice = notice[:i] + strings.Repeat(namePlaceholder, len(name)) + notice[i+len(name):]
		}
	}
	for _, offset := range slices.Sorted(maps.Keys(byOffset)) {
		named = append(named, byOffset[offset])
	}
	return named, withoutQuotes(notice)
}

// split returns the authors who were always there, those who remain but missed messages, and the other people who
// may have missed some.
func (ms *whatsAppMembers) split() (constant, late, former []string) {
	for _, name := range ms.authors {
		switch m := ms.byName[name]; {
		case !m.isPresent():
		case m.join.line != 0:
			late = append(late, name)
		default:
			constant = append(constant, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(ms.byName)) {
		if m := ms.byName[name]; m.hasLeft() || m.isLeftOut() || m.join.line != 0 && !m.hasWritten {
			former = append(former, name)
		}
	}
	return constant, late, former
}

// joiners returns the IDs of the mapped authors who missed messages, by the line from which they read.
func (ms *whatsAppMembers) joiners(userOf func(string) string) map[int][]string {
	byLine := map[int][]string{}
	_, late, _ := ms.split()
	for _, name := range late {
		if user, line := userOf(name), ms.byName[name].join.line; user != "" {
			byLine[line] = append(byLine[line], user)
		}
	}
	return byLine
}

// warnings returns a record for each mapped author whose membership is a guess, or is shorter than it was in WhatsApp.
func (ms *whatsAppMembers) warnings(userOf func(string) string) (all []Record) {
	if ms.hasMappings && ms.exporterLeftLine > ms.lastMessage {
		const detail = "The person who exported the chat left here, but the export does not name them. Do not map them, or they become a member again."
		all = append(all, Record{Warning: &Note{Location: line{number: ms.exporterLeftLine}.location(), Reason: ReasonMembershipUnknown, Detail: detail}})
	}
	for _, name := range ms.authors {
		warn := func(number int, reason, format string) {
			all = append(all, Record{Warning: &Note{Location: line{number: number}.location(), Reason: reason, Detail: fmt.Sprintf(format, name)}})
		}
		m := ms.byName[name]
		switch {
		case userOf(name) == "" || m.hasLeft() && m.suspicion == nil:
			continue
		case m.isLeftOut():
			warn(m.doubtLine(), ReasonMembershipUnknown,
				"%s is not added, because this notice may say that they left. If they did not, delete the line before you import.")
			continue
		}
		switch {
		case m.join.isGuess:
			warn(m.join.line, ReasonMembershipUnknown, "%s may have joined here, so they do not read the earlier messages. If they were always there, delete the notices about them before you import.")
		case m.join.isReturn:
			warn(m.join.line, ReasonRejoined, "%s returned here, and reads none of the earlier messages, including those from before they left.")
		}
	}
	return all
}
