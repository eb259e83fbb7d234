package server_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"kith.example/gateway/httpapi"
	"kith.example/internal/demo/fakemodel"
	"kith.example/internal/server/servertest"
)

// readOnlyRoutes names the routes whose GET and HEAD requests store nothing.
var readOnlyRoutes = []string{
	"bot_file", "calendar", "docs", "index", "methods", "models", "models/", "oauth_authorize", "oauth_metadata",
	"page", "payment_return", "processors", "public_pages",
}

// routeExemptions explains what bounds each other route that the test does not call. A key is a method and a path, or
// the name of a route.
var routeExemptions = map[string]string{
	"websocket": "TestBudget_CoversEveryCommand",
	"bot_api":   "TestBudget_CoversEveryBotMethod",
	"easemob":   "TestBudget_CoversEveryEndpoint",
	"doctor":    "stores nothing",
	"gifs":      "stores nothing",
	"map_tiles": "stores nothing",

	"mcp":            "TestMCP_BudgetsApplyToAgents",
	"oauth_register": "stores nothing",
	"oauth_token":    "signs an approved agent in; an exempt command",
	"oauth_revoke":   "deletes",

	"HEAD /v1/uploads/{ref}":                   "resumes an accepted upload",
	"PATCH /v1/uploads/{ref}":                  "continues an accepted upload, whose whole size counts toward the quota",
	"DELETE /v1/uploads/{ref}":                 "deletes",
	"POST /v1/uploads/{ref}":                   "stands for HEAD, PATCH or DELETE",
	"HEAD /v1/encrypted-uploads/{id}":          "resumes an accepted upload",
	"PATCH /v1/encrypted-uploads/{id}":         "continues an accepted upload, whose whole size counts toward the quota",
	"GET /v1/files/{ref}":                      "downloads",
	"HEAD /v1/files/{ref}":                     "downloads",
	"GET /v1/encrypted-files/{id}":             "downloads",
	"HEAD /v1/encrypted-files/{id}":            "downloads",
	"GET /v1/export":                           "exports; an exempt command",
	"POST /v1/live/token":                      "stores nothing",
	"POST /v1/live/fix":                        "calls Live.Move, which TestBudget_CoversEveryCommand covers",
	"POST /v1/imports/convert":                 "stores nothing",
	"GET /v1/apps/{app}/export":                "exports",
	"GET /v1/cases/{case_id}/copies/{copy_id}": "an exempt command, for staff",
	"POST /payments/webhook/{tenant}/{bot}":    "refreshes an existing order, with a command that TestBudget_CoversEveryCommand covers",
	"POST /v1/premium-events/{tenant}":         "needs the provider's signature, and overwrites one billing row",
}

// The test fails for a new HTTP route until the route refuses an account over budget, or has a named exemption.
func TestBudget_CoversEveryRoute(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	fx := newAssistantFixture(t, fakemodel.New(), smallBudget, "assistants.ask.embedding_model=small")
	ann := fx.clientFor(t, "ann")
	sendUntilRefused(t, ann, fx.OpenDirect(t).String(), 6)
	bodies := map[string]string{
		"POST /v1/uploads":          `{}`,
		"POST /v1/chat/completions": `{"model":"ask","messages":[{"role":"user","content":"When is high tide?"}]}`,
		"POST /v1/embeddings":       `{"model":"ask","input":"tides"}`,
		"POST /v1/moderations":      `{"input":"tides"}`,
	}
	unused := maps.Clone(routeExemptions)
	maps.Copy(unused, bodies)
	for _, route := range fx.HTTP.Routes() {
		for _, method := range route.Methods {
			endpoint := method + " " + route.Path
			delete(unused, endpoint)
			delete(unused, route.Name)
			switch {
			case fx.Host.Registry.ByName(route.Name) != nil: // See budgets_generated_test.go.
			case isExemptRoute(method, route):
			case bodies[endpoint] == "":
				t.Errorf("%s (%s) needs a request in this test, or an entry in routeExemptions or readOnlyRoutes", endpoint, route.Name)
			default:
				got := ann.request(method, route.Path, []byte(bodies[endpoint]), "Content-Type", "application/json")
				if got.StatusCode != 413 || !strings.Contains(got.Text, "daily storage limit") || got.Header.Get("Retry-After") == "" {
					t.Errorf("%s = %d %s, want 413 with a retry time", endpoint, got.StatusCode, strings.TrimSpace(got.Text))
				}
			}
		}
	}
	for endpoint := range unused {
		t.Errorf("the server has no route %s", endpoint)
	}
}

func isExemptRoute(method string, route httpapi.Route) bool {
	if routeExemptions[route.Name] != "" || routeExemptions[method+" "+route.Path] != "" {
		return true
	}
	return (method == http.MethodGet || method == http.MethodHead) && slices.Contains(readOnlyRoutes, route.Name)
}

func TestBudget_AcceptedUploadsFinishButCannotGrow(t *testing.T) {
	t.Parallel()
	servertest.AvoidMidnight(t)
	s := startServer(t, t.TempDir(), smallBudget)
	ann := s.clientFor(t, "ann")
	content := []byte(strings.Repeat("x", 100))
	plain := ann.beginUpload(len(content))
	encrypted := ann.beginEncrypted(len(content))
	sendUntilRefused(t, ann, s.OpenDirect(t).String(), 6)

	ann.patch(plain, 0, slices.Repeat(content, 2)).Want(t, 413, "")
	ann.patchEncrypted(encrypted, 0, slices.Repeat(content, 2)).Want(t, 413, "")
	ann.patch(plain, 0, content).Want(t, 204, "")
	ann.patchEncrypted(encrypted, 0, content).Want(t, 204, "")
	ann.request("DELETE", "/v1/uploads/"+plain, nil).Want(t, 204, "")
}
