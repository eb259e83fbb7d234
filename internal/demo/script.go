package demo

import (
	"embed"
	"io/fs"
	"time"
)

// A Script is the text of a town: its people, their conversations and their answers. Read
// reads it from files.
type Script struct {
	People []*Person
	Chats  []*Chat // the list of chats begins in this order
	Tribes []*Chat // their lines are posts

	topics  []*topic
	answers map[string]answers // by language
}

// A Person is a user with a profile.
type Person struct {
	ID                               string
	FirstName, LastName              string
	Username, About, Image, Language string
	Likes                            []string // their interests
	Visitor                          bool     // a real person: the town does not send messages for them
	answers                          answers
}

// answers are a person's possible answers, by topic.
type answers map[string][]string

// A topic is a subject that people recognize in messages.
type topic struct {
	name    string
	emoji   string // the emoji for reactions to it
	phrases []phrase
}

// A Chat is a conversation with all of its messages.
type Chat struct {
	Kind  string // group, channel, direct or tribe
	Name  string // of a group or a channel
	About string
	With  []string // user ids; the first one creates it
	Rules []string // of a tribe
	Tags  []string // of a tribe
	Cover string   // of a tribe: a scene
	Place bool     // it is open, and on the map

	Pinned, Muted, Archived []string // by whom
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

// A Line is a message and the actions that follow from it.
type Line struct {
	By, Text  string
	Scene     bool     // it begins a scene
	Mentions  []string // user ids; the text has their first names after an @
	Reply     string   // the user to whose last message it replies
	Edit      string   // the new text after an edit
	Revoke    bool
	Pin       bool
	Photo     string // the address of an image, or painted; Text is the caption
	Options   []Option
	Reactions []Reaction
	Comments  []Line  // on a post
	Public    bool    // a post is for everybody
	Images    []Line  // make a post an album, with Text as its title; each has a scene as its Photo
	Meetup    *Meetup // makes a post a meetup, with Text as its title
}

// Meetup is an upcoming meetup.
type Meetup struct {
	Day            time.Weekday
	Begins, Lasts  time.Duration // Begins is from midnight
	Weeks, Seats   uint32        // 0: once, and no limit
	About, Address string
	Going          []string // in the order in which they answer
}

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

// BuiltIn returns the script that is part of the program.
func BuiltIn() (*Script, error) {
	files, err := fs.Sub(scriptFiles, "script")
	if err != nil {
		return nil, err
	}
	return Read(files)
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
