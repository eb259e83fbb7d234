package clients

import (
	"fmt"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"kith.example/internal/demo/fakemodel"
)

// withAssistant starts a server whose assistant uses the fake model. env holds the environment variables for a client
// program, whose user is in a group with a message about a ferry.
func withAssistant(t *testing.T) (s *server, model *fakemodel.Server, env []string) {
	requireNode(t)
	model = fakemodel.New()
	provider := httptest.NewServer(model)
	t.Cleanup(provider.Close)
	s = startWith(t, fmt.Sprintf("[assistants.sage]\nurl = %q\nmodel = \"big\"\nembedding_model = \"small\"\nprovider = \"Acme\"\n"+
		"[tenants.plain.review.rules.spam]\nwords = [\"miracle pills\"]\n", provider.URL+"/v1"))
	people := s.people(plain, "ann", "bob")
	ann, bob := people[0], people[1]
	bob.post(t, "Profiles.Change", object{"first_name": "Bob"})
	group := ann.group(t, nil, bob)
	bob.say(t, group, "When does the ferry leave? It does at nine.")
	return s, model, append(environment(), "KITH="+s.url(""), "TOKEN="+ann.token(t, "tool"),
		"STRANGER="+bob.token(t, "tool"), fmt.Sprint("CHAT=", group), "MODEL=sage")
}

func runIn(t *testing.T, env []string, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = env
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
	return string(out)
}

// The cases are in npm/ai.mjs. Some abandon an endless answer, and the server must then cancel its request to the
// model.
func TestAIAPI_WorksWithSDKs(t *testing.T) {
	t.Parallel()
	_, model, env := withAssistant(t)
	runIn(t, env, "node", "--test", "--test-reporter=tap", "npm/ai.mjs")
	until(t, func() error {
		if open := model.Open(); open > 0 {
			return fmt.Errorf("%d requests are still open at the model", open)
		}
		return nil
	})
	for _, r := range model.Requests() {
		if left := regexp.MustCompile(`(?i)canary|stainless|bearer|(ann|bob)-\d|miracle`).FindString(r.String()); left != "" {
			t.Errorf("%q has left in %s", left, r)
		}
	}
}

func TestAIAPI_GuideRunsAsPrinted(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	requirePrograms(t, "bash", "curl")
	s, _, env := withAssistant(t)
	_, _, guide := get(t, s.url("/docs/assistants.md"))
	script := ""
	for _, block := range regexp.MustCompile("(?ms)^```(sh|js) (?:agree|grant|ask.mjs)\n(.*?)^```$").FindAllStringSubmatch(string(guide), -1) {
		if block[1] == "sh" {
			runIn(t, env, "bash", "-ec", block[2])
		} else {
			script += block[2]
		}
	}
	out := runIn(t, env, "node", "--input-type=module", "--eval", script)
	for _, want := range []string{"I was given none to read", "It does at nine.” [1]", "search_messages", "MESSAGES"} {
		if !strings.Contains(out, want) {
			t.Errorf("it printed %s, want %q in it", out, want)
		}
	}
}
