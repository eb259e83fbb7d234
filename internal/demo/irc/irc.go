// Package irc parses the joins, departures and messages in an IRC channel log.
//
// A line is "[11:22] <nick> text", "[11:22] -nick:#channel- text", "[11:22]  * nick
// does something", or a service line: "=== nick [user@host]  has joined #channel", "has
// left", "has quit", "=== nick is now known as other", and in old logs "=== nick does
// something". Lines about modes, topics and network problems are skipped. Old logs have
// a space after each ] in a nick, which is not part of the nick.
package irc

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// Kind is the type of a channel event.
type Kind uint8

// Event types.
const (
	Said   Kind = iota // Nick sent Text
	Joined             // Nick joined the channel
	Left               // Nick left the channel
)

// A Line is one event in the channel.
type Line struct {
	Kind   Kind
	Nick   string
	Text   string // set for Said; actions start with "/me "
	Minute int    // minute of the day; -1 for lines without a time
}

// maxLineBytes limits the line length. The longest line in ten years of #ubuntu logs is 600 bytes.
const maxLineBytes = 64 << 10

// Nick patterns. Old logs insert a space after each ]. The space is optional in spaced and required in
// old.
const (
	spaced = `((?:[^\s\]>]|\] ?)+)`
	old    = `((?:[^\s\]]|\] )+)`
)

var (
	said    = regexp.MustCompile(`^\[(\d\d):(\d\d)\] <` + spaced + `> ?(.*)$`)
	noticed = regexp.MustCompile(`^\[(\d\d):(\d\d)\] [-(](\S+?)[:/]#[^\s)]+[-)] (.*)$`)
	acted   = regexp.MustCompile(`^\[(\d\d):(\d\d)\]  ?\* (\S+) ?(.*)$`)
	joined  = regexp.MustCompile(`^=== ` + spaced + ` *\[[^@]+@\S+\] +has joined`)
	left    = regexp.MustCompile(`^=== ` + spaced + ` *\[[^@]+@\S+\] +has (?:left|quit)`)
	nicked  = regexp.MustCompile(`^=== ` + spaced + ` *is now known as ` + spaced)
	service = regexp.MustCompile(`^=== (?:mode/|netjoined:|netsplit:|\.\.\[topic/|Topic |\S+ changed the topic of )|^$`)
	did     = regexp.MustCompile(`^=== ` + old + ` (.+)$`)
)

// Read calls yield for each event, in order, until yield returns an error. A change of
// nick is reported as one user leaving and another joining. Invalid UTF-8 is replaced.
// strange is the number of lines in an unknown format.
func Read(r io.Reader, yield func(Line) error) (strange int, err error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLineBytes)
	for n := 1; lines.Scan(); n++ {
		happened, known := parse(strings.ToValidUTF8(lines.Text(), "\uFFFD"))
		if !known {
			strange++
		}
		for _, l := range happened {
			if err := yield(l); err != nil {
				return strange, fmt.Errorf("line %d: %w", n, err)
			}
		}
	}
	return strange, lines.Err()
}

// parse returns the events of a line. Some lines have none.
func parse(text string) (happened []Line, known bool) {
	for _, form := range []*regexp.Regexp{said, noticed} {
		if m := form.FindStringSubmatch(text); m != nil {
			return []Line{{Said, nick(m[3]), m[4], minute(m)}}, true
		}
	}
	if m := acted.FindStringSubmatch(text); m != nil {
		return []Line{{Said, m[3], "/me " + m[4], minute(m)}}, true
	}
	if m := joined.FindStringSubmatch(text); m != nil {
		return []Line{{Joined, nick(m[1]), "", -1}}, true
	}
	if m := left.FindStringSubmatch(text); m != nil {
		return []Line{{Left, nick(m[1]), "", -1}}, true
	}
	if m := nicked.FindStringSubmatch(text); m != nil {
		return []Line{{Left, nick(m[1]), "", -1}, {Joined, nick(m[2]), "", -1}}, true
	}
	if service.MatchString(text) {
		return nil, true
	}
	if m := did.FindStringSubmatch(text); m != nil {
		return []Line{{Said, nick(m[1]), "/me " + m[2], -1}}, true
	}
	return nil, false
}

// nick removes the spaces that old logs have added.
func nick(text string) string { return strings.ReplaceAll(text, " ", "") }

// minute returns the minute of the day from a match whose first two groups are HH and MM.
func minute(m []string) int {
	digit := func(b byte) int { return int(b - '0') }
	return (digit(m[1][0])*10+digit(m[1][1]))*60 + digit(m[2][0])*10 + digit(m[2][1])
}

// maxUserID is the server's limit on user ID length, in bytes.
const maxUserID = 64

// UserID converts a nick to a user id. IRC allows nearly the same characters.
func UserID(nick string) string {
	id := "irc-" + strings.Map(func(r rune) rune {
		if r == ':' || r == '\uFFFD' {
			return '_'
		}
		return r
	}, nick)
	return strings.ToValidUTF8(id[:min(len(id), maxUserID)], "")
}

// MessageText returns the text to send. An empty text becomes a space, because Kith rejects empty
// messages.
func (l Line) MessageText() string {
	if l.Text == "" {
		return " "
	}
	return l.Text
}
