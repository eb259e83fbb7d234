package server_test

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kith.example/gateway/httpapi"
	"kith.example/internal/server/servertest"
)

// staticRoutes names the routes that may succeed without a token, because they serve no tenant's data.
var staticRoutes = []string{"docs", "doctor", "index", "methods", "page", "payment_return"}

// memberSecrets are parts of the names and the content that startWithMembers stores. The last one starts a JPEG file.
var memberSecrets = []string{"Orlova", "Paddlers", "caves", "Night Choir", "Harbor Club", "\xFF\xD8\xFF"}

// A stranger knows the IDs and usernames of a server, but has no token and no secret link.
type stranger struct {
	httpClient
	server   *testServer
	guesses  []string // values for the wildcards of routes
	tribe    string
	group    string
	requests int
}

// startWithMembers fills a server with public content while its public pages are on, and restarts it with settings.
func startWithMembers(t *testing.T, settings ...string) *stranger {
	t.Helper()
	common := []string{"tenants.demo.accounts=kith", "tenants.demo.run_by=Harbor Club", "trusted_proxies=127.0.0.1"}
	s := startServer(t, t.TempDir(), common...)
	account := s.Post(t, "SignIn.Finish", `{`+installation+`,"request_id":"1","sign_up":true,"proof":{"name":"annie","answer":"correct horse"}}`)
	ann := httpClient{t, s.HTTPURL(), bearer(account.Want(t, 200, "created").Field("access_token"))}
	avatar := ann.upload(jpegWithMetadata(t, "a"), "")
	cover := ann.upload(jpegWithMetadata(t, "b"), "")
	photo := ann.upload(jpegWithMetadata(t, "c"), "")
	ann.call("Profiles.Change", `{"first_name":"Ann","last_name":"Orlova","avatar":%q}`, avatar)
	tribe := ann.createTribe("Paddlers", fmt.Sprintf(`,"cover":%q`, cover))
	post := tribe.post("PUBLIC", fmt.Sprintf(`{"image":{"media":{"ref":%q},"caption":"The caves are open"}}`, photo))
	group := ann.call("Groups.Create", `{"request_id":"2","name":"Night Choir","join_rule":"OPEN"}`).Field("conversation_id")
	ann.call("Groups.SetUsername", `{"conversation_id":%s,"username":"night_choir"}`, group)
	ann.call("Groups.CreateLink", `{"conversation_id":%s}`, group)
	ann.call("PersonalLinks.Create", `{}`)
	s.Close(t)

	s = startServer(t, s.Dir, append(common, settings...)...)
	return &stranger{
		httpClient: s.anonymousClient(t),
		server:     s,
		tribe:      tribe.id,
		group:      group,
		guesses: []string{
			"", "demo", "annie", "night_choir", account.Field("user_id"), avatar, group, "users/annie", "chatgroups/" + group,
			tribe.id, tribe.id + "/" + cover, tribe.id + "/" + post, tribe.id + "/" + post + "/" + photo,
		},
	}
}

// send gives each request its own network, so that no rate limit hides a response.
func (s *stranger) send(method, path, body string) servertest.Response {
	s.t.Helper()
	s.requests++
	from := fmt.Sprintf("10.%d.%d.1", s.requests/256, s.requests%256)
	got := s.request(method, path, []byte(body), "Content-Type", "application/json", "X-Forwarded-For", from)
	if got.StatusCode == http.StatusTooManyRequests || got.StatusCode == http.StatusInternalServerError {
		s.t.Errorf("%s %s = %d %s", method, path, got.StatusCode, got.Text)
	}
	return got
}

// walk requests every route except the open methods, and returns the requests that show something.
func (s *stranger) walk() (shown []string) {
	s.t.Helper()
	for _, route := range s.server.HTTP.Routes() {
		if m := s.server.Host.Registry.ByName(route.Name); m != nil && m.Open {
			continue
		}
		for _, method := range route.Methods {
			body := ""
			if method == http.MethodPost {
				body = "{}"
			}
			for _, path := range s.pathsOf(route) {
				got := s.send(method, path, body)
				isStatic := slices.Contains(staticRoutes, route.Name)
				isManual := route.Name == "docs" || strings.HasPrefix(path, "/art/") || strings.HasPrefix(path, "/assets/")
				if got.StatusCode < 400 && !isStatic || !isManual && hasMemberSecret(got.Text) {
					shown = append(shown, method+" "+path)
				}
			}
		}
	}
	return shown
}

var routeWildcard = regexp.MustCompile(`\{[^}]*\}`)

func (s *stranger) pathsOf(route httpapi.Route) (paths []string) {
	pattern := strings.Replace(route.Path, "/{org}/{app}/", "/kith/demo/", 1)
	for _, guess := range s.guesses {
		if !strings.Contains(pattern, "...}") && strings.Contains(guess, "/") {
			continue
		}
		paths = append(paths, routeWildcard.ReplaceAllLiteralString(pattern, guess))
	}
	paths = slices.Compact(paths)
	return slices.DeleteFunc(paths, func(path string) bool { return path != route.Path && path == "/v1/" })
}

func hasMemberSecret(text string) bool {
	return slices.ContainsFunc(memberSecrets, func(secret string) bool { return strings.Contains(text, secret) })
}

// The test fails for a new route that answers a visitor without a token, until it is in staticRoutes.
func TestPrivateServer_RoutesShowNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for _, mode := range []string{"invited", "closed"} {
		s := startWithMembers(t, "tenants.demo.policy.sign_up="+mode)
		if shown := s.walk(); len(shown) > 0 {
			t.Errorf("with sign_up = %s, a stranger gets an answer to:\n%s", mode, strings.Join(shown, "\n"))
		}
		s.send("GET", "/robots.txt", "").Want(t, 200, "Disallow: /\n").WantNot(t, "Allow", "Sitemap")
	}
}

func TestPrivateServer_PublicPagesCanBeTurnedOn(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startWithMembers(t, "tenants.demo.policy.sign_up=invited", "tenants.demo.policy.public_pages=true")
	shown := s.walk()
	for _, path := range []string{"/t/" + s.tribe, "/t/" + s.guesses[len(s.guesses)-1], "/sitemap.xml", "/incidents", "/processors"} {
		if !slices.Contains(shown, "GET "+path) {
			t.Errorf("a stranger cannot get %s, only %q", path, shown)
		}
	}
}

func TestPrivateServer_UsersCanOpenProcessorsPage(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.policy.sign_up=invited", "tenants.demo.run_by=Harbor Club")
	var list struct{ Path string }
	s.MustCall(t, "ann", "Processors.List", `{}`, &list)
	s.Get(t, list.Path).Want(t, 200, "Harbor Club")
	s.anonymousClient(t).request("GET", list.Path+"x", nil).Want(t, 404, "")
}

// The test fails for a new open method, until it has requests here. NAME stands for a username that exists, and then for
// one that does not. CHAT does the same for a conversation.
func TestPrivateServer_OpenMethodsRevealNoNames(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	const signUp = `"request_id":"9","sign_up":true,"proof":{"name":"NAME","answer":"battery staple"}`
	requests := map[string][]string{
		"InvitePreviews.Get": {`{"link":"NAME"}`, `{"conversation_id":CHAT}`, `{"conversation_id":CHAT,"link":"1-wrong"}`},
		"SignIn.Methods":     {`{}`},
		"SignIn.SendCode":    {`{DEVICE,"to":"NAME"}`},
		"SignIn.UsePasskey":  {`{DEVICE}`},
		"SignIn.UseProvider": {`{DEVICE,"provider":"NAME"}`},
		"SignIn.UseLink":     {`{DEVICE}`},
		"SignIn.Reset":       {`{DEVICE,"ticket":"NAME"}`},
		"SignIn.Refresh":     {`{DEVICE,"request_id":"9","user_id":"NAME","refresh_token":"wrong"}`},
		"SignIn.Finish": {
			`{DEVICE,"proof":{"name":"NAME","answer":"battery staple"}}`,
			`{DEVICE,"reclaim":true,"proof":{"name":"NAME","answer":"battery staple"}}`,
			`{DEVICE,` + signUp + `}`,
			`{DEVICE,` + signUp + `,"invitation":{"link":"once-wrong"}}`,
			`{DEVICE,` + signUp + `,"invitation":{"link":"NAME"}}`,
			`{DEVICE,` + signUp + `,"invitation":{"conversation_id":CHAT,"link":"1-wrong"}}`,
		},
	}
	random := regexp.MustCompile(`"(challenge|options|instance)":"(\\.|[^"\\])*"`)
	for _, mode := range []string{"invited", "closed"} {
		s := startWithMembers(t, "tenants.demo.policy.sign_up="+mode)
		answer := func(method, request, name, chat string) string {
			device := fmt.Sprintf(`"installation":{"secret":"the device of a stranger %d"}`, s.requests)
			got := s.send("POST", "/v1/"+method, strings.NewReplacer("DEVICE", device, "NAME", name, "CHAT", chat).Replace(request))
			if hasMemberSecret(got.Text) || strings.Contains(got.Text, "access_token") {
				t.Errorf("with sign_up = %s, %s %s = %s", mode, method, request, got.Text)
			}
			return fmt.Sprint(got.StatusCode, " ", strings.ReplaceAll(random.ReplaceAllString(got.Text, ""), name, "NAME"))
		}
		unused := maps.Clone(requests)
		for _, m := range s.server.Host.Registry.PublicMethods() {
			if m.Open && requests[m.Name] == nil {
				t.Errorf("%s needs no token, so it needs requests in this test", m.Name)
			}
			delete(unused, m.Name)
			for _, request := range requests[m.Name] {
				if got, want := answer(m.Name, request, "annie", s.group), answer(m.Name, request, "zelda", "123456789"); got != want {
					t.Errorf("with sign_up = %s, %s %s\n= %s, but for an unknown name\n= %s", mode, m.Name, request, got, want)
				}
			}
		}
		for name := range unused {
			t.Errorf("the server has no method %s", name)
		}
	}
}
