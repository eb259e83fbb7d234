package demo

import (
	"embed"
	"io/fs"
	"time"
)

// A Script defines a town's users, conversations and canned replies. Use Read to load one.
type Script struct {
	People []*Person
	Chats  []*Chat // in the initial order of the chat list
	Tribes []*Chat // each line is a post

	builtIn bool // has the users that cases.go refers to
	topics  []*topic
	answers map[string]answers // by language
}

// A Person is a user with a profile.
type Person struct {
	ID                               string
	FirstName, LastName              string
	Username, About, Image, Language string
	Likes                            []string // interests
	Visitor                          bool     // controlled by a real person, not simulated
	answers                          answers
}

// answers maps a topic name to its canned replies.
type answers map[string][]string

// A topic is a subject that residents recognize in messages.
type topic struct {
	name    string
	emoji   string // used to react to messages on this topic
	phrases []phrase
}

// A Chat is a conversation with all of its messages.
type Chat struct {
	Kind  string // group, channel, direct or tribe
	Name  string // empty for a direct conversation
	About string
	With  []string // member IDs; the first is the creator
	Rules []string // tribes only
	Tags  []string // tribes only
	Cover string   // a tribe's cover or a chat's photo; a key of scenes
	Place bool     // open to anyone and shown on the map

	Username string // makes a group or channel public

	Pinned, Muted, Archived []string // IDs of the users with each setting
	Drafts                  map[string]string
	Scheduled               []Scheduled

	Lines  []Line
	Unread int // index of the first line that is unread for visitors
	Later  int // index of the first line that is sent only while a visitor is connected
}

// Scheduled is a message that a visitor has scheduled.
type Scheduled struct {
	By, Text string
	After    time.Duration
}

// A Line is a scripted message and its follow-up actions, such as edits and reactions.
type Line struct {
	By, Text  string
	Scene     bool     // true for the first line of a scene
	Mentions  []string // IDs of the users who appear in Text as @FirstName
	Reply     string   // ID of the user whose last message is quoted
	Edit      string   // the new text after an edit
	Revoke    bool
	Pin       bool
	Sticker   string // the ref of a built-in sticker; Text is its emoji
	Photo     string // an image URL or a key of scenes; Text is the caption
	Preview   *Preview
	Options   []Option
	Reactions []Reaction
	Formats   []Format
	Comments  []Line  // the replies in its thread
	Public    bool    // makes a post visible to everyone
	Images    []Line  // makes a post an album titled Text; each Photo is a key of scenes
	Meetup    *Meetup // makes a post a meetup, with Text as its title
}

// Meetup is an upcoming meetup.
type Meetup struct {
	Day            time.Weekday
	Begins, Lasts  time.Duration // Begins is the time since midnight
	Weeks, Seats   uint32        // zero means no recurrence and unlimited seats, respectively
	About, Address string
	Going          []string // user IDs in RSVP order
}

// A Format applies a text entity type, such as "bold", to the first occurrence of Text in a line.
type Format struct{ Type, Text string }

// Preview is the preview of the link in a message. The demo never fetches the page.
type Preview struct{ Scene, Title, Description string }

// An Option is one of the choices in a poll.
type Option struct {
	Text   string
	Voters []string
}

// A Reaction is an emoji and the users who react with it.
type Reaction struct {
	Emoji string
	By    []string
}

//go:embed script
var scriptFiles embed.FS

// BuiltIn returns the script embedded in the binary.
func BuiltIn() (*Script, error) {
	files, err := fs.Sub(scriptFiles, "script")
	if err != nil {
		return nil, err
	}
	s, err := Read(files)
	if err != nil {
		return nil, err
	}
	s.builtIn = true
	return s, nil
}

// person returns the person with this user id, or nil.
func (s *Script) person(id string) *Person {
	for _, p := range s.People {
		if p.ID == id {
			return p
		}
	}
	return nil
}
