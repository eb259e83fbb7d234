package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A ThreadException is an intended difference between a message in a group and a reply in one of its threads.
type ThreadException struct {
	// Methods lists the calls that it covers, as patterns for path.Match that are separated by spaces.
	Methods string
	// Differences lists how those calls can differ in a thread, in the same form:
	//
	//	refuses:REASON   the call fails only in the thread
	//	accepts:REASON   the call fails only in the group
	//	hides            the reply lacks a message's text
	//	reveals          the reply has a text that it lacks in the group
	//	omits:EVENT      an event or signal occurs only for the group
	//	adds:EVENT       an event or signal occurs only for the thread
	Differences string
	// Outsiders limits the exception to callers who are not members of the group, or who have left it before.
	Outsiders bool
	// Given, if set, limits the exception to the part of a script from the first request that contains this text.
	Given string
	// Why is the reason for the difference.
	Why string
}

// RunScriptsWithThreads is like RunScripts, but runs each script that sends a message to a group a second time, with
// those messages in threads. Each call must succeed or fail, show texts and cause events as it did the first time,
// unless one of exceptions covers the difference. An exception that covers nothing also fails the test.
func RunScriptsWithThreads(t *testing.T, glob string, exceptions []ThreadException, features ...entity.Feature) {
	used := make([]bool, len(exceptions))
	ranAll := runScripts(t, glob, features, func(t *testing.T, reg *entity.Registry, directives []datadriven.TestData) {
		differences, err := compareWithThreads(reg, directives)
		if err != nil {
			t.Errorf("in threads: %v", err)
		}
		for _, d := range differences {
			if i := slices.IndexFunc(exceptions, d.isCoveredBy); i >= 0 {
				used[i] = true
			} else {
				t.Errorf("%s: in a thread, %s %s %s; fix it, or add a ThreadException", d.pos, d.method, d.kind, d.detail)
			}
		}
	})
	for i, e := range exceptions {
		if ranAll && !used[i] && !t.Failed() {
			t.Errorf("no script needs the exception for %s: %s", e.Methods, e.Why)
		}
	}
}

// A threadDifference is one way in which a call differed in the second run.
type threadDifference struct {
	pos, method string
	kind        string // see ThreadException.Differences
	detail      string
	isOutsider  bool
	soFar       []datadriven.TestData // the directives up to and including the call
}

func (d threadDifference) isCoveredBy(e ThreadException) bool {
	isGiven := slices.ContainsFunc(d.soFar, func(earlier datadriven.TestData) bool { return strings.Contains(earlier.Input, e.Given) })
	return matchesAny(e.Methods, d.method) && matchesAny(e.Differences, d.kind) && (d.isOutsider || !e.Outsiders) && isGiven
}

func matchesAny(patterns, name string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		matches, err := path.Match(pattern, name)
		return matches && err == nil
	})
}

// An observation is what a directive did. The two runs have different seqs and IDs, so only the parts that do not
// depend on them are compared.
type observation struct {
	method  string // empty unless the directive is a call
	refusal *entity.Error
	replies []byte
	events  []*entity.Event

	chat           uint64   // the conversation that the call names
	subjects       []string // the texts of the messages that the call names
	isOutsider     bool     // see ThreadException.Outsiders
	isIncomparable bool     // the call has no equivalent for messages that are spread over threads
}

func (o *observation) addReply(reply proto.Message) {
	if reply != nil {
		o.replies, _ = proto.MarshalOptions{}.MarshalAppend(o.replies, reply) // The server has produced it, so it is valid.
	}
}

// observe runs a script on s. If perform fails, it returns the observations so far.
func observe(s *Server, directives []datadriven.TestData, perform func(i int, o *observation, m *entity.Method, req proto.Message) error,
	done func(i int, o *observation),
) ([]*observation, error) {
	var all []*observation
	for i := range directives {
		o := &observation{}
		s.OnEvent = func(e *entity.Event) { o.events = append(o.events, e) }
		s.intercept = func(_ *datadriven.TestData, m *entity.Method, req proto.Message) error {
			o.method = m.Name
			return perform(i, o, m, req)
		}
		if _, err := s.do(&directives[i]); err != nil {
			return all, fmt.Errorf("%s: %w", directives[i].Pos, err)
		}
		done(i, o)
		all = append(all, o)
	}
	return all, nil
}

func compareWithThreads(reg *entity.Registry, directives []datadriven.TestData) (differences []threadDifference, err error) {
	s := NewServer(reg)
	roots := map[messageID]bool{}
	first, err := observe(s, directives, func(i int, o *observation, m *entity.Method, req proto.Message) error {
		out, err := s.perform(&directives[i], m, req)
		o.refusal = out.Err
		o.addReply(out.Reply)
		for _, e := range o.events {
			if _, opens := e.Body.(*pb.ThreadOpened); opens {
				roots[messageID{numberField(req.ProtoReflect(), "conversation_id"), numberField(req.ProtoReflect(), "seq")}] = true
			}
		}
		return err
	}, func(int, *observation) {})
	if err != nil {
		return nil, err
	}
	mover := newThreadMover(reg, directives, first, roots)
	second, err := observe(mover.s, directives, mover.perform, mover.pairEvents)
	if len(mover.chats) == 0 {
		return nil, err
	}
	texts := slices.Compact(slices.Sorted(maps.Values(mover.texts)))
	for i, o := range second {
		if (o.refusal == nil) != (first[i].refusal == nil) { // From here on, the runs can disagree about these messages.
			texts = slices.DeleteFunc(texts, func(text string) bool { return slices.Contains(o.subjects, text) })
		}
		for _, d := range compareObservations(first[:i+1], second[i:], texts) {
			d.pos = directives[i].Pos
			d.method = cmp.Or(o.method, directives[i].Cmd)
			d.isOutsider = o.isOutsider
			d.soFar = directives[:i+1]
			differences = append(differences, d)
		}
	}
	return differences, err
}

// compareObservations compares the last of first with the first of second, which are of the same directive. An event may
// occur one directive later in a thread, because a group reaches its threads with timers.
func compareObservations(first, second []*observation, texts []string) (differences []threadDifference) {
	group := first[len(first)-1]
	thread := second[0]
	add := func(kind, detail string) {
		differences = append(differences, threadDifference{kind: kind, detail: detail})
	}
	switch {
	case thread.isIncomparable:
		return nil
	case group.refusal == nil && thread.refusal != nil:
		add("refuses:"+thread.refusal.Reason, "")
		return differences
	case group.refusal != nil && thread.refusal == nil:
		add("accepts:"+group.refusal.Reason, "")
		return differences
	}
	for _, text := range texts {
		switch before, now := bytes.Contains(group.replies, []byte(text)), bytes.Contains(thread.replies, []byte(text)); {
		case before && !now:
			add("hides", fmt.Sprintf("%.40q", text))
		case now && !before:
			add("reveals", fmt.Sprintf("%.40q", text))
		}
	}
	for _, name := range eventNames(group) {
		if !slices.Contains(eventNames(second[:min(2, len(second))]...), name) {
			add("omits:"+name, "")
		}
	}
	for _, name := range eventNames(thread) {
		if !slices.Contains(eventNames(first[max(0, len(first)-2):]...), name) {
			add("adds:"+name, "")
		}
	}
	return differences
}

func eventNames(all ...*observation) []string {
	names := map[string]bool{}
	for _, o := range all {
		for _, e := range o.events {
			names[e.Type.Name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// minComparedBytes exempts short texts, which other fields of a reply can contain by chance.
const minComparedBytes = 4

// textOf returns the text by which to recognize a message in replies, or "".
func textOf(c *pb.Content) string {
	if text := conversation.PlainText(c); len(text) >= minComparedBytes {
		return text
	}
	return ""
}
