package demo

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// Read loads a script from people.txt, topics.txt, answers.txt and the chats and tribes directories. The
// first three document their own formats; see readChat for the rest. Errors include the file name and line
// number.
func Read(files fs.FS) (*Script, error) {
	s := &Script{answers: map[string]answers{}}
	if err := s.readTopics(files); err != nil {
		return nil, err
	}
	if err := s.readAnswers(files); err != nil {
		return nil, err
	}
	if err := s.readPeople(files); err != nil {
		return nil, err
	}
	names, err := fs.Glob(files, "*/*.txt") // Matches the chats and tribes directories.
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		c, err := s.readChat(files, name)
		if err != nil {
			return nil, err
		}
		if c.Kind == "tribe" {
			s.Tribes = append(s.Tribes, c)
		} else {
			s.Chats = append(s.Chats, c)
		}
	}
	return s, s.check()
}

// These built-in topics are not matched by keyword.
const (
	aboutPhoto    = "photo"
	aboutVoice    = "voice"
	aboutFile     = "file"
	aboutQuestion = "question" // any text with a question mark
	aboutAnything = "anything"
)

func (s *Script) readTopics(files fs.FS) error {
	blocks, err := readBlocks(files, "topics.txt")
	if err != nil {
		return err
	}
	for _, b := range blocks {
		name, emoji, ok := strings.Cut(b.text, " ")
		if !ok || s.topic(name) != nil {
			return b.errorf("a topic needs a unique name and an emoji, as in \"food 😋\"")
		}
		t := &topic{name: name, emoji: strings.TrimSpace(emoji)}
		for _, l := range b.body {
			for phrase := range strings.SplitSeq(l.text, ",") {
				t.phrases = append(t.phrases, newPhrase(phrase))
			}
		}
		s.topics = append(s.topics, t)
	}
	for _, name := range []string{aboutPhoto, aboutVoice, aboutFile, aboutQuestion, aboutAnything} {
		if s.topic(name) == nil {
			return fmt.Errorf("topics.txt: required topic %s is missing", name)
		}
	}
	return nil
}

func (s *Script) topic(name string) *topic {
	i := slices.IndexFunc(s.topics, func(t *topic) bool { return t.name == name })
	if i < 0 {
		return nil
	}
	return s.topics[i]
}

func (s *Script) readAnswers(files fs.FS) error {
	blocks, err := readBlocks(files, "answers.txt")
	if err != nil {
		return err
	}
	for _, b := range blocks {
		a := answers{}
		for _, l := range b.body {
			if err := s.addAnswer(a, l); err != nil {
				return err
			}
		}
		if a[aboutQuestion] == nil || a[aboutAnything] == nil {
			return b.errorf("language %s needs answers for the topics %s and %s", b.text, aboutQuestion, aboutAnything)
		}
		s.answers[b.text] = a
	}
	return nil
}

func (s *Script) addAnswer(to answers, l line) error {
	topic, text, err := l.cut()
	switch {
	case err != nil:
		return err
	case s.topic(topic) == nil:
		return l.errorf("topic %q is not defined in topics.txt", topic)
	}
	to[topic] = append(to[topic], text)
	return nil
}

func (s *Script) readPeople(files fs.FS) error {
	blocks, err := readBlocks(files, "people.txt")
	if err != nil {
		return err
	}
	for _, b := range blocks {
		id, name, ok := strings.Cut(b.text, " ")
		if !ok || s.person(id) != nil {
			return b.errorf("a user needs a unique ID and a name, as in \"ann  Ann Orlova\"")
		}
		p := &Person{ID: id, answers: answers{}}
		p.FirstName, p.LastName, _ = strings.Cut(strings.TrimSpace(name), " ")
		for _, l := range b.body {
			if err := s.readPersonField(p, l); err != nil {
				return err
			}
		}
		if p.Visitor == (p.Language != "") {
			return b.errorf("%s needs either a language (\"speaks: en\") or \"visitor: yes\"", id)
		}
		s.People = append(s.People, p)
	}
	return nil
}

// readPersonField parses one indented line of people.txt.
func (s *Script) readPersonField(p *Person, l line) error {
	key, value, err := l.cut()
	if err != nil {
		return err
	}
	switch key {
	case "username":
		p.Username = value
	case "about":
		p.About = value
	case "image":
		p.Image = value
	case "likes":
		p.Likes = strings.Split(value, ",")
	case "visitor":
		p.Visitor = value == "yes"
	case "speaks":
		p.Language = value
		if s.answers[value] == nil {
			return l.errorf("language %q is not defined in answers.txt", value)
		}
	default:
		return s.addAnswer(p.answers, l)
	}
	return nil
}
