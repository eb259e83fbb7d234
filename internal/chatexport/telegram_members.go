package chatexport

import (
	"slices"
	"strings"
)

// telegramMembers infers who is in a chat at the end of its export, and since when. Service messages list members only
// by name. The line of a join is a position in the chat's messages.
type telegramMembers struct {
	creator     string
	authors     []string                   // source IDs, in order of appearance
	byID        map[string]*telegramAuthor // by source ID
	namesakes   map[string]int             // by name, the number of authors
	removed     map[string]int             // by name, the position of the latest removal
	invited     map[string]join            // by name, the latest invitation
	lastMessage int                        // the position of the latest message, or 0
}

// A telegramAuthor has written a message, or caused a service message.
type telegramAuthor struct {
	name   string
	latest int  // the position of their latest action
	join   join // their latest join without an invitation
}

func (ms *telegramMembers) track(m *telegramHeader, position int) {
	if ms.byID == nil {
		ms.byID = map[string]*telegramAuthor{}
		ms.namesakes = map[string]int{}
		ms.removed = map[string]int{}
		ms.invited = map[string]join{}
	}
	id, name := m.author()
	a := ms.byID[id]
	if a == nil {
		a = &telegramAuthor{name: name}
		ms.byID[id] = a
		ms.authors = append(ms.authors, id)
		ms.namesakes[name]++
	}
	if a.name != name {
		a.name = name
		ms.namesakes[name]++
	}
	here := join{line: position, lastMessage: ms.lastMessage}
	if strings.HasPrefix(string(m.Action), "join_group_") || ms.hasLeft(a) {
		a.join = here
	}
	a.latest = position
	for _, member := range m.Members {
		switch m.Action {
		case "remove_members":
			ms.removed[string(member)] = position
		case "invite_members":
			ms.invited[string(member)] = here
		}
	}
	if m.Action == "create_group" {
		ms.creator = id
	}
	if m.Type != "service" || m.Action == "topic_created" {
		ms.lastMessage = position
	}
}

// hasLeft reports whether a was removed after their latest action. A later invitation can be that of a namesake.
func (ms *telegramMembers) hasLeft(a *telegramAuthor) bool {
	removal := ms.removed[a.name]
	return removal != 0 && removal >= a.latest && (removal > ms.invited[a.name].line || ms.namesakes[a.name] > 1)
}

// joinOf returns an author's latest join.
func (ms *telegramMembers) joinOf(id string) join {
	a := ms.byID[id]
	if invitation := ms.invited[a.name]; invitation.line > a.join.line {
		return invitation
	}
	return a.join
}

// split returns the authors who read everything, those who remain but missed messages, and those who have left.
func (ms *telegramMembers) split(hidesHistory bool) (constant, late, former []string) {
	for _, id := range ms.authors {
		switch {
		case ms.hasLeft(ms.byID[id]):
			former = append(former, id)
		case hidesHistory && ms.joinOf(id).lastMessage != 0:
			late = append(late, id)
		default:
			constant = append(constant, id)
		}
	}
	return constant, late, former
}

// joiners returns the users of lateUsers by the position from which they read.
func (ms *telegramMembers) joiners(lateUsers []string, userOf func(string) string) map[int][]string {
	byPosition := map[int][]string{}
	_, late, _ := ms.split(true)
	for _, id := range late {
		if user, position := userOf(id), ms.joinOf(id).line; user != "" && slices.Contains(lateUsers, user) {
			byPosition[position] = append(byPosition[position], user)
		}
	}
	return byPosition
}

// joinRecords returns the records for the users who join at a place.
func (c *telegramChat) joinRecords(users []string, place telegramPlace) []Record {
	if users == nil {
		return nil
	}
	records := []Record{{Joiners: users}}
	if c.kind == "private_supergroup" {
		detail := strings.Join(users, ", ") + " joined here, and cannot read the earlier messages. If the group showed its history to new " +
			"members, import it with --shared-history."
		records = append(records, Record{Warning: &Note{Location: place.String(), Reason: ReasonMembershipUnknown, Detail: detail}})
	}
	return records
}
