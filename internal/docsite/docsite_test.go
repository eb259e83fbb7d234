package docsite

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/policy"
	"kith.example/docs/example/todos"
	"kith.example/gateway/wire"
)

// example returns the server of docs/example, with a tenant for each profile.
func example(profiles ...string) Server {
	s := Server{Registry: must(entity.New(append(slices.Clone(feature.All), todos.Feature)...))}
	for _, name := range profiles {
		p, _ := policy.Profile(name)
		s.Policies = append(s.Policies, &p)
	}
	return s
}

// says checks that the page at path contains all the words. A word with the prefix "!" must be absent.
func says(t *testing.T, s Server, path string, words ...string) {
	t.Helper()
	_, body := Files(s)(path)
	got := string(body())
	for _, word := range words {
		if word, absent := strings.CutPrefix(word, "!"); strings.Contains(got, word) == absent {
			t.Errorf("%s has %q: %v, want %v", path, word, absent, !absent)
		}
	}
}

func TestReference_EveryMethodAndEventHasComment(t *testing.T) {
	s := newSite(example())
	for _, m := range s.methods {
		if s.comment(m.rpc) == "" || s.comment(m.rpc.Parent()) == "" {
			t.Errorf("%s or its service has no comment; write one, and run make generate", m.Name)
		}
	}
	for name, d := range s.events {
		if s.comment(d) == "" {
			t.Errorf("the event %s has no comment; write one, and run make generate", name)
		}
	}
}

// On an `exhausted` error, clients retry the call and delay later calls, so only rate limits may use that code.
func TestReference_QuotaErrorsAreNotTransient(t *testing.T) {
	for _, m := range newSite(example()).methods {
		for _, refusal := range m.Refusals {
			if !m.Gateway && strings.HasPrefix(refusal, "exhausted") && !strings.Contains(refusal, "rate_limited:") {
				t.Errorf("%s: %s; use entity.TooLarge", m.Name, refusal)
			}
		}
	}
}

// The API reference must list the errors and events that the feature scripts record. If this test still fails after
// `make generate`, then internal/tools/generate/effects.go cannot analyze the handler's code.
func TestReference_CoversScriptEffects(t *testing.T) {
	methods := map[string]*method{}
	checked := map[string]int{}
	for _, m := range newSite(example()).methods {
		methods[m.Name] = m
	}
	for _, file := range append(must(filepath.Glob("../../actors/feature/*/*/*.txt")), "../../docs/example/todos/todos.txt") {
		held := false // whether the output may include delayed tells of an earlier call
		for paragraph := range strings.SplitSeq(string(must(os.ReadFile(file))), "\n\n") {
			call, outcome, _ := strings.Cut(paragraph, "\n----\n")
			for strings.HasPrefix(call, "#") {
				_, call, _ = strings.Cut(call, "\n")
			}
			words := strings.Fields(call)
			if len(words) < 2 || methods[words[1]] == nil {
				continue
			}
			outcome, _, _ = strings.Cut(outcome, "\ntimer ")
			for line := range strings.SplitSeq(outcome, "\n") {
				kind, listed := lists(methods[words[1]], line)
				checked[kind]++
				if !listed && !(held && kind == "later") {
					t.Errorf("%s: the reference of %s lacks %q; run make generate", file, words[1], line)
				}
			}
			held = slices.Contains(words, "hold")
		}
	}
	if min(checked["event"], checked["later"], checked["refusal"]) < 100 {
		t.Errorf("checked %v, want hundreds of each: has the format of scripts changed?", checked)
	}
}

var (
	placeholder = regexp.MustCompile(`<\w+>|\\\{\w+\\\}`)
	// common matches the errors that the kernel can return for any method, before its handler runs.
	common = regexp.MustCompile(`request_id_reused|request_id (is required|must be at most)|must be a number from 1 to 2|invalid_user_id|is not a valid \w+ id$|Kith-User header|` +
		`server_key_only|external_id (requires a server key|cannot be used with|must be 1 to)`)
)

// lists reports whether m's reference page lists the error or event in one line of a script's output.
func lists(m *method, line string) (kind string, listed bool) {
	words := strings.Fields(line)
	if refusal, ok := strings.CutPrefix(line, "refused "); ok && !common.MatchString(line) {
		return "refusal", slices.ContainsFunc(m.Refusals, func(r string) bool {
			return must(regexp.MatchString("^"+placeholder.ReplaceAllString(regexp.QuoteMeta(r), ".*")+"$", refusal))
		})
	}
	switch {
	case len(words) < 3 || words[0] != "event" && words[0] != "signal":
		return "", true
	case line[0] == ' ':
		return "later", slices.Contains(m.Events, words[2]) || slices.Contains(m.Later, words[2])
	}
	return "event", slices.Contains(m.Events, words[2])
}

func TestReference_ListsOnlyOwnEffects(t *testing.T) {
	s := example("baba")
	says(t, s, "/docs/Messages.Edit.md", "`MessageEdited`", "`edit_window`", "you can edit only your own messages", "!`PollVoted`", "!revoke_window")
	says(t, s, "/docs/SignIn.Refresh.md", "your session is no longer valid", "!AccountErased", "!passkey")
}

func TestReference_OmitsUnreachedSharedCode(t *testing.T) {
	s := example("baba")
	says(t, s, "/docs/Tribes.Create.md", "the same or a similar name", "`max_tribes_owned`", "`TribeFounded`",
		"!waveform", "!live location", "!max_caption_utf16", "!LiveEnded")
	says(t, s, "/docs/Posts.List.md", "!comments_closed", "!member_restricted")
	says(t, s, "/docs/Meetups.Create.md", "this time is in the past", "`MessageSent`", "!AnswerPending", "!poster")
	says(t, s, "/docs/Rooms.Send.md", "!AnswerEnded")
	says(t, s, "/docs/Messages.Send.md", "`max_text_utf16`", "`AnswerPending`")
}

func TestReference_ShowsCustomFeatureOnlyOnItsServer(t *testing.T) {
	s := example("dev")
	says(t, s, "/docs/Todos.Add.md", "Adds a todo", "`TodoAdded`", "at most 50 open todos", "from 1 to 200 bytes")
	says(t, s, "/docs/Messages.Send.md", "must be the seq of a todo", "the message cannot be empty")
	says(t, s, openAPIPath, "/v1/Todos.Add", "ExampleTodosTodoAddedEvent")
	s.Registry = must(entity.New(feature.All...))
	says(t, s, "/docs/Messages.Send.md", "!todo")
	says(t, s, openAPIPath, "!Todo")
}

func TestLimits_ShowOnlyPublicCommonValues(t *testing.T) {
	says(t, example("baba"), "/docs/limits.md", "`revoke_window_direct` | **2 min**",
		"!codes_per_day", "!min_age", "!max_contact_lookups", "!silent_refusals", "!`checked`")
	says(t, example("baba", "kaliu"), "/docs/limits.md", "`revoke_window_direct` | **varies by tenant**", "`edit_window` | **2 d**")
	says(t, example("kaliu", "easemob"), "/docs/Messages.Send.md", "!4096", "!5120")
}

func TestExamples_AreValidRequests(t *testing.T) {
	for _, m := range newSite(example()).methods {
		if _, err := wire.JSONPayload.UnmarshalRequest([]byte(m.Example()), m.New()); err != nil {
			t.Errorf("%s %s: %v", m.Name, m.Example(), err)
		}
	}
}

func TestLinks_ResolveInSite(t *testing.T) {
	files := Files(example("dev"))
	pages := map[string]string{}
	var follow func(from, link string)
	follow = func(from, link string) {
		path, place, _ := strings.Cut(link, "#")
		if path == "" || strings.HasPrefix(path, "http") {
			return
		}
		if pages[path] == "" {
			_, body := files(path)
			if body == nil {
				t.Fatalf("%s links to %s, which does not exist", from, link)
			}
			pages[path] = string(body())
			if strings.Contains(pages[path], "raw HTML omitted") {
				t.Errorf("%s has lost text that looks like HTML", path)
			}
			before, after := ` href="`, `"`
			if path == llmsPath {
				before, after = "](", ")"
			}
			for _, rest := range strings.Split(pages[path], before)[1:] {
				if to, _, _ := strings.Cut(rest, after); !strings.HasSuffix(path, ".md") {
					follow(path, to)
				}
			}
		}
		if place != "" && strings.Count(pages[path], `id="`+place+`"`) != 1 {
			t.Errorf("%s links to %s, which is not exactly one place", from, link)
		}
	}
	follow("", home)
	if pages["/docs/Todos.Add"] == "" || pages[llmsPath] == "" {
		t.Errorf("the links lead to only %d files", len(pages))
	}
}
