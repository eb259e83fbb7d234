package demo

import (
	"context"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// small is a minimal valid script.
var small = map[string]string{
	"people.txt":     "ann  Ann\n    visitor: yes\nlev  Lev\n    speaks: en\n",
	"topics.txt":     "photo 😍\nvoice 👍\nfile 👍\nfood 😋\n    pie\nquestion 🤔\nanything 👍\n",
	"answers.txt":    "en\n    question: Perhaps.\n    anything: I see.\n",
	"chats/all.txt":  "group: All\n    with: lev ann\n\nlev: Hello!\n    👋: ann\n",
	"tribes/sea.txt": "tribe: Sea\n    with: lev ann\n    cover: dawn\n\nlev: Swim\n    when: Sunday 07:30 1h\n    seats: 2\n",
	"chats/pair.txt": "direct: lev ann\n\nlev: Hi!\n[later]\nlev: Still there?\n",
}

func TestScript_BuiltInIsValid(t *testing.T) {
	if _, err := BuiltIn(); err != nil {
		t.Error(err)
	}
}

func TestScript_ErrorsHaveFileAndLine(t *testing.T) {
	for _, c := range []struct{ file, old, new, want string }{
		{"people.txt", "speaks: en", "speaks: fr", "people.txt:4: language \"fr\" is not defined"},
		{"people.txt", "speaks: en", "speaks en", "people.txt:4: invalid format \"speaks en\""},
		{"people.txt", "visitor: yes", "about: Sailor", "people.txt:1: ann needs either a language"},
		{"topics.txt", "photo 😍\n", "", "topics.txt: required topic photo is missing"},
		{"answers.txt", "question:", "food:", "answers.txt:1: language en needs answers for the topics question"},
		{"answers.txt", "question:", "fod:", "answers.txt:2: topic \"fod\" is not defined"},
		{"chats/all.txt", "with: lev ann", "with: lev eve", "chats/all.txt:2: user \"eve\" is not defined"},
		{"chats/all.txt", "group", "room", "chats/all.txt:1: unknown conversation type \"room\""},
		{"chats/all.txt", "👋: ann", "wave: ann", "chats/all.txt:5: \"wave\" is neither a message action"},
		{"chats/all.txt", "👋: ann", "comment: ann", "chats/all.txt:5: a comment needs a member and a text"},
		{"chats/all.txt", "with: lev ann", "with: ann lev", "one group must contain all users"},
		{"tribes/sea.txt", "dawn", "dusk", "tribes/sea.txt:3: unknown scene"},
		{"tribes/sea.txt", "Sunday", "Someday", "tribes/sea.txt:6: invalid format \"Someday 07:30 1h\""},
		{"tribes/sea.txt", "when: Sunday 07:30 1h", "public: yes", "tribes/sea.txt:7: post action \"seats\" is unknown"},
		{"chats/pair.txt", "lev: Still", "ann: Still", "chats/pair.txt:5: ann is a visitor"},
		{"chats/pair.txt", "Still there?", "Hi!", "chats/pair.txt:5: lev already sent this text in this conversation"},
		{"chats/pair.txt", "lev: Hi!\n", "", "chats/pair.txt:1: [unread] must precede [later], and both must follow"},
	} {
		files := fstest.MapFS{}
		for name, text := range small {
			if name == c.file {
				text = strings.Replace(text, c.old, c.new, 1)
			}
			files[name] = &fstest.MapFile{Data: []byte(text)}
		}
		if _, err := Read(files); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("with %q in %s the error is %v, want %q", c.new, c.file, err, c.want)
		}
	}
}

func TestSchedule_IsOrderedByTime(t *testing.T) {
	var a schedule
	var done strings.Builder
	now := time.Now()
	for _, e := range []struct {
		name  string
		after time.Duration
	}{{"c", 2}, {"a", 0}, {"d", 2}, {"b", 1}} {
		a.add(now.Add(e.after), func(context.Context) error {
			done.WriteString(e.name)
			return nil
		})
	}
	for len(a.entries) > 0 {
		<-a.due()
		if err := a.next()(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if got := done.String(); got != "abcd" {
		t.Errorf("it was done in the order %s, want abcd", got)
	}
}
