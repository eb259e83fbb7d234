package importer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"kith.example/actors/pb"
	"kith.example/internal/chatexport"
)

const (
	// maxListedAuthors limits Summary.Authors, to about 20 MiB. It is the size of the largest group.
	maxListedAuthors = 100_000
	// maxReasons limits Summary.Reasons, because a JSON Lines file can name its own reasons.
	maxReasons = 100
)

// A Summary is the result of Run or Inspect.
type Summary struct {
	Chats   []*Chat   `json:"chats"`
	Authors []*Author `json:"authors,omitempty"` // only from Inspect, in order of their first messages
	Reasons []*Reason `json:"reasons"`           // in order of their first issues

	Messages    int   `json:"messages"` // read from the export, including replies in threads
	Imported    int   `json:"imported"`
	Duplicates  int   `json:"duplicates"` // imported by an earlier run
	Users       int   `json:"users"`      // created; for Inspect, listed in the export
	Files       int   `json:"files"`      // uploaded; for Inspect, found
	FileBytes   int64 `json:"file_bytes"`
	Failures    int   `json:"failures"`     // issues of the kind Failed
	UnreadFiles int   `json:"unread_files"` // the failures that are about a damaged or truncated file
}

// The values of Chat.Type.
const (
	Group   = "group"
	Channel = "channel"
	Direct  = "direct"
)

// A Chat is a conversation of the export.
type Chat struct {
	Name           string `json:"name"`
	Type           string `json:"type"`
	ConversationID uint64 `json:"conversation_id,omitempty"`
	Created        bool   `json:"created"`
	Finished       bool   `json:"finished"`
	Messages       int    `json:"messages"`
	Imported       int    `json:"imported"`
	Duplicates     int    `json:"duplicates"`
	Skipped        int    `json:"skipped"`
	Error          string `json:"error,omitempty"` // the reason why its remaining messages were not imported
}

// IsSkipped reports whether the chat is left out on purpose, because none of its members is mapped.
func (c *Chat) IsSkipped() bool { return c.Error == reasonNoParticipant }

// handled returns the number of messages that have a result.
func (c *Chat) handled() int { return c.Imported + c.Duplicates + c.Skipped }

// An Author wrote messages in the export.
type Author struct {
	SourceID string `json:"source_id"`
	Name     string `json:"name"`
	UserID   string `json:"user_id,omitempty"`
	Messages int    `json:"messages"`
}

// A Kind is the severity of an issue.
type Kind string

// The kinds of issues.
const (
	Warning Kind = "warning" // an item was imported with a change
	Skipped Kind = "skipped" // a message was not imported
	Failed  Kind = "failed"  // a user, or the rest of a conversation or a file, was not imported
)

// An Issue describes something that was not imported as it is. Only the reason probable_notice quotes a text.
type Issue struct {
	Kind     Kind   `json:"kind"`
	Chat     string `json:"chat,omitempty"`
	Location string `json:"location,omitempty"` // such as "line 12" or "message 45"
	Reason   string `json:"reason"`             // a code in snake_case
	Detail   string `json:"detail"`
}

// A Reason counts the issues that have the same kind and reason.
type Reason struct {
	Count int   `json:"count"`
	First Issue `json:"first"`
}

// A tally builds a Summary.
type tally struct {
	Summary
	opts     Options
	issueErr error // the first error of OnIssue

	authors map[authorKey]*Author // nil unless they are listed
	unused  map[string]bool       // the mapped users who have written no message
}

type authorKey struct{ sourceID, userID string }

func newTally(opts Options) *tally {
	t := &tally{Summary: Summary{Chats: []*Chat{}, Reasons: []*Reason{}}, opts: opts, unused: map[string]bool{}}
	for _, user := range opts.Users {
		t.unused[user] = true
	}
	return t
}

// startChat also sets the owner of r.Group.
func (t *tally) startChat(r chatexport.Record, format string) *Chat {
	c := &Chat{Name: r.Group.GetName(), Type: Group}
	switch {
	case r.Direct != nil:
		c.Name = r.Direct.UserId + " and " + r.Direct.PeerId
		c.Type = Direct
	case r.Group.Channel:
		c.Type = Channel
	}
	t.Chats = append(t.Chats, c)
	if r.Group != nil {
		t.assignOwner(r, format)
	}
	return c
}

func (t *tally) countMessage(m *pb.ImportMessage) {
	t.Messages++
	t.Chats[len(t.Chats)-1].Messages++
	delete(t.unused, m.Author.GetUserId())
	if t.authors == nil || m.Author == nil {
		return
	}
	key := authorKey{cmp.Or(m.Author.SourceId, m.Author.Name), m.Author.UserId}
	if t.authors[key] == nil {
		if len(t.authors) >= maxListedAuthors {
			return
		}
		t.authors[key] = &Author{SourceID: key.sourceID, Name: m.Author.Name, UserID: key.userID}
		t.Authors = append(t.Authors, t.authors[key])
	}
	t.authors[key].Messages++
}

func (t *tally) showProgress() {
	if t.opts.OnProgress != nil {
		t.opts.OnProgress(&t.Summary)
	}
}

// reportNote reports a Skipped or a Warning record.
func (t *tally) reportNote(r chatexport.Record) {
	note := cmp.Or(r.Skipped, r.Warning)
	kind := Skipped
	switch {
	case r.Warning != nil:
		kind = Warning
	case note.EndsFile():
		kind = Failed
		t.UnreadFiles++
	}
	t.report(kind, note.Location, note.Reason, note.Detail)
}

func (t *tally) reportLostFile(location string, media *pb.Media, lost *lostFileError) {
	t.report(Warning, location, lost.reason, pathOf(media)+": "+lost.detail)
}

func (t *tally) reportUnusedMappings() {
	for _, author := range slices.Sorted(maps.Keys(t.opts.Users)) {
		if t.unused[t.opts.Users[author]] {
			detail := fmt.Sprintf("No message was attributed to %s. Either %q wrote none, or several authors have that name.", t.opts.Users[author], author)
			t.record(Issue{Kind: Warning, Reason: "unused_mapping", Detail: detail})
		}
	}
}

// report records an issue of the current conversation.
func (t *tally) report(kind Kind, location, reason, detail string) {
	issue := Issue{Kind: kind, Location: location, Reason: reason, Detail: detail}
	if len(t.Chats) > 0 {
		issue.Chat = t.Chats[len(t.Chats)-1].Name
	}
	t.record(issue)
}

func (t *tally) record(issue Issue) {
	if t.opts.OnIssue != nil && t.issueErr == nil {
		t.issueErr = t.opts.OnIssue(issue)
	}
	if issue.Kind == Failed {
		t.Failures++
	}
	matches := func(r *Reason) bool { return r.First.Kind == issue.Kind && r.First.Reason == issue.Reason }
	if len(t.Reasons) >= maxReasons && !slices.ContainsFunc(t.Reasons, matches) {
		issue.Reason = "other"
	}
	if i := slices.IndexFunc(t.Reasons, matches); i >= 0 {
		t.Reasons[i].Count++
		return
	}
	t.Reasons = append(t.Reasons, &Reason{Count: 1, First: issue})
}
