package chatexport

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"kith.example/actors/pb"
)

const (
	// maxAuthors limits the memory for mapping authors to users.
	maxAuthors = 500_000
	// The default limits of the server, in code points.
	maxPersonNameChars  = 64
	maxChatNameChars    = 128
	maxDescriptionChars = 512
)

var errTooManyAuthors = fmt.Errorf("the export has more than %d authors, which is too many to map to users", maxAuthors)

// A roster maps the authors of an export to users. Add all authors before the first lookup.
type roster struct {
	users  map[string]string   // Options.Users, with its keys in NFC
	names  map[string][]string // the names that are keys of users, by source ID
	owners map[string]string   // the source ID for each such name, or "" if several authors have the name
}

func newRoster(users map[string]string) *roster {
	r := &roster{users: map[string]string{}, names: map[string][]string{}, owners: map[string]string{}}
	for author, user := range users {
		r.users[norm.NFC.String(author)] = user
	}
	return r
}

func (r *roster) add(id string, names ...string) error {
	if len(r.users) == 0 || id == "" {
		return nil
	}
	known := r.names[id]
	for _, name := range names {
		name = norm.NFC.String(name)
		if name == "" || r.users[name] == "" || slices.Contains(known, name) {
			continue
		}
		known = append(known, name)
		_, taken := r.owners[name]
		r.owners[name] = id
		if taken {
			r.owners[name] = ""
		}
	}
	r.names[id] = known
	if len(r.names) > maxAuthors {
		return errTooManyAuthors
	}
	return nil
}

// userOf returns the user ID for an author's source ID, or "".
func (r *roster) userOf(id string) string {
	if user := r.users[id]; user != "" && id != "" {
		return user
	}
	for _, name := range r.names[id] {
		// Authors choose their names, so one could be named like the source ID of another.
		if _, isID := r.names[name]; r.owners[name] == id && !isID {
			return r.users[name]
		}
	}
	return ""
}

// AmbiguousNames returns the keys of Options.Users that name several authors, in order. They map none of them.
func (e *Export) AmbiguousNames() (names []string) {
	for name, id := range e.roster.owners {
		if id == "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// usersOf returns the distinct user IDs of the mapped authors, in order.
func usersOf(ids []string, userOf func(string) string) (users []string) {
	seen := map[string]bool{"": true}
	for _, id := range ids {
		if user := userOf(id); !seen[user] {
			seen[user] = true
			users = append(users, user)
		}
	}
	return users
}

// chatRecord returns the record that starts a conversation. A one-to-one chat is direct if both sides are mapped.
func chatRecord(group *pb.ImportGroupRequest, oneToOne bool, readers Readers) Record {
	if oneToOne && len(group.MemberIds) == 2 {
		return Record{Direct: &pb.ImportDirectRequest{UserId: group.MemberIds[0], PeerId: group.MemberIds[1]}}
	}
	group.Name = shorten(strings.Join(strings.Fields(group.Name), " "), maxChatNameChars)
	group.Description = shorten(group.Description, maxDescriptionChars)
	return Record{Group: group, Readers: readers}
}

// shorten returns at most the first chars code points of s.
func shorten(s string, chars int) string {
	for i := range s {
		if chars == 0 {
			return s[:i]
		}
		chars--
	}
	return s
}
