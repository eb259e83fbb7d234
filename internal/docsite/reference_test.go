package docsite

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestSections_CoverEveryService(t *testing.T) {
	s := newSite(example())
	titles := map[string]string{}
	for _, section := range s.sections() {
		for _, service := range section.Services {
			titles[service.Name] = section.Title
		}
	}
	for _, service := range s.services() {
		if titles[service.Name] == "" {
			t.Errorf("%s has no section; add %q to sectionOrder", service.Name, service.sectionKey())
		}
	}
	for name, want := range map[string]string{
		"Groups": "App API: chats", "Reports": "App API: moderation", "Todos": "App API: custom features", "Users": "Backend API", "Cases": "Staff API",
	} {
		if titles[name] != want {
			t.Errorf("%s is in %q, want %q", name, titles[name], want)
		}
	}
}

func TestSections_BackendListsEveryTenantMethod(t *testing.T) {
	s := newSite(example())
	_, backend, _ := strings.Cut(s.indexPage(), "\n## Backend API\n")
	backend, _, _ = strings.Cut(backend, "\n## ")
	for _, m := range s.methods {
		listed := strings.Contains(backend, "\n| `"+m.Name+"` |")
		if listed != (m.AsTenant != 0) {
			t.Errorf("the backend section lists %s: %v, want %v", m.Name, listed, !listed)
		}
	}
}

func TestErrors_CommonOnesComeFirstAndNoneIsLost(t *testing.T) {
	s := newSite(example("dev"))
	for _, m := range s.methods {
		_, list, _ := strings.Cut(s.methodPage(m), "\n## Errors\n")
		got := strings.Count(list, "\n| `")
		if got != len(s.errorTexts(m)) {
			t.Errorf("%s lists %d errors, want %d", m.Name, got, len(s.errorTexts(m)))
		}
	}
	_, body := Files(s.Server)("/docs/Messages.Send")
	_, list, _ := strings.Cut(string(body()), `id="errors"`)
	shown, folded, _ := strings.Cut(list, "<details>")
	for reason, common := range map[string]bool{"message_too_long": true, "conversation_not_found": true, "too_many_hashtags": false} {
		if strings.Contains(shown, reason) != common || strings.Contains(folded, reason) == common {
			t.Errorf("%s is in the wrong list; common: %v", reason, common)
		}
	}
	says(t, s.Server, "/docs/Todos.Add", "invalid_todo_text", "!"+otherErrors)
}

func TestErrors_CommonReasonsExist(t *testing.T) {
	facts := string(read("facts/kith.v1.facts.json"))
	for _, reason := range commonReasons {
		if !strings.Contains(facts, " "+reason+":") {
			t.Errorf("no error has the reason %s", reason)
		}
	}
}

// test/docs type-checks the TypeScript examples.
func TestExamples_MatchKotlinSDK(t *testing.T) {
	s := newSite(example("dev"))
	api := string(must(os.ReadFile("../../sdk/kotlin/api/src/main/java/kith/api/v1/Api.java")))
	for _, m := range s.methods {
		want := fmt.Sprintf(" %s() {\n      return new Method<>(%q, %s.", m.javaName(), m.Name, relativeName(m.rpc.Input()))
		if m.sdkSnippets() != nil && !strings.Contains(api, want) {
			t.Errorf("Api.java lacks %q", want)
		}
	}
	says(t, s.Server, "/docs/Messages.Send", ".setConversationId(1)", ".setContent(Content.newBuilder()", "kith.call(Api.Messages.send(), request)")
	says(t, s.Server, "/docs/Groups.Create", ".addUserIds(", ".setJoinRule(JoinRule.")
	says(t, s.Server, "/docs/SignIn.Finish", ".setInstallation(auth.installation())", "auth.finish(request)")
	says(t, s.Server, "/docs/Users.Create", "!language-kotlin")
}

func TestOpenAPI_DescribesFieldsWithoutComments(t *testing.T) {
	var api struct {
		Components struct {
			Schemas map[string]struct {
				Properties map[string]struct{ Description string }
			}
		}
	}
	check(json.Unmarshal(newSite(example()).openAPI(), &api))
	for _, c := range []struct{ schema, field, want string }{
		{"ListFilesRequest", "cursor", "opaque position"},
		{"ListDialogsRequest", "cursor", "from the previous page"}, // A field's own comment takes precedence.
		{"SendRequest", "content", "body of a message"},
		{"GetGroupResponse", "join_rule", "who may become a member"},
		{"ListBotsResponse", "bots", "BotInfo describes a bot"},
		{"MessageSentEvent", "at", "Unix milliseconds"},
	} {
		got := api.Components.Schemas[c.schema].Properties[c.field].Description
		if !strings.Contains(got, c.want) {
			t.Errorf("%s.%s is described as %q, want %q", c.schema, c.field, got, c.want)
		}
	}
}
