package cli

import (
	"errors"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/gateway/httpapi"
)

// key runs kith key, and returns what it prints.
func (s *served) key(t *testing.T, req httpapi.KeysRequest, span string) string {
	t.Helper()
	var out strings.Builder
	must(t, (&KeyFlags{AdminFlags: s.admin()}).run(&out, req, span))
	return strings.TrimSpace(out.String())
}

// An answer is an HTTP response.
type answer struct {
	*http.Response
	text string
}

// request calls a method. fields are names and values of header fields.
func (s *served) request(t *testing.T, method, body string, fields ...string) answer {
	t.Helper()
	req, err := http.NewRequest(http.MethodPost, s.HTTPURL()+"/v1/"+method, strings.NewReader(body))
	must(t, err)
	req.Close = true
	for field := range slices.Chunk(append(fields, "Content-Type", "application/json"), 2) {
		req.Header.Add(field[0], field[1])
	}
	resp, err := http.DefaultClient.Do(req)
	must(t, err)
	text, err := io.ReadAll(resp.Body)
	must(t, errors.Join(err, resp.Body.Close()))
	return answer{resp, string(text)}
}

func (a answer) want(t *testing.T, status int, part string) answer {
	t.Helper()
	if a.StatusCode != status || !strings.Contains(a.text, part) {
		t.Fatalf("%s = %d %s, want %d with %s", a.Request.URL.Path, a.StatusCode, a.text, status, part)
	}
	return a
}

func (a answer) field(name string) string {
	return regexp.MustCompile(`"` + name + `":"?([^",}]+)`).FindStringSubmatch(a.text)[1]
}

func bearer(token string, as ...string) []string {
	fields := []string{"Authorization", "Bearer " + token}
	for _, user := range as {
		fields = append(fields, "Kith-User", user)
	}
	return fields
}

var allScopes = []string{"read", "write", "users", "sign_in", "system", "moderate"}

func TestABackEndManagesItsUsers(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.policy.create_users=false")
	key := s.key(t, httpapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	app, asDan := bearer(key), bearer(key, "dan")
	s.request(t, "Profiles.Change", `{"first_name":"Dan"}`, asDan...).want(t, 404, "no user dan")
	s.request(t, "Users.Create", `{"user_id":"dan"}`, app...).want(t, 200, "created")
	s.request(t, "Profiles.Change", `{"first_name":"Dan"}`, asDan...).want(t, 200, "")
	s.request(t, "Credentials.Add", `{"verified":"dan@example.org"}`, asDan...).want(t, 200, "")
	s.request(t, "Credentials.SetPassword", `{"password":"correct horse"}`, asDan...).want(t, 200, "")
	dan := bearer(s.request(t, "SignIn.Finish", `{`+installation+`,"proof":{"name":"dan@example.org","answer":"correct horse"}}`).want(t, 200, `"dan"`).field("access_token"))

	group := s.request(t, "Groups.Create", `{"request_id":"1","name":"team"}`, asDan...).want(t, 200, "").field("conversation_id")
	hello := `{"conversation_id":` + group + `,"request_id":"2","content":{"text":{"text":"hello"}}}`
	s.request(t, "Messages.Send", hello, bearer(key, "")...).want(t, 400, "must name one user")
	s.request(t, "Messages.Send", hello, app...).want(t, 200, `"seq":2`)
	s.request(t, "Messages.History", `{"conversation_id":`+group+`}`, dan...).want(t, 200, `"system":true`)
	s.request(t, "Credentials.Log", `{}`, dan...).want(t, 200, `"detail":"Groups.Create","server_key":"shop"`)

	s.request(t, "Users.Suspend", `{"user_id":"dan","reason":"spam"}`, app...).want(t, 200, "")
	s.request(t, "Messages.Send", hello, asDan...).want(t, 403, "suspended")
	s.request(t, "Messages.Send", hello, dan...).want(t, 403, "suspended")
	s.request(t, "Users.Reinstate", `{"user_id":"dan"}`, app...).want(t, 200, "")
	tv := bearer(s.request(t, "Users.Token", `{"user_id":"dan","device_id":"tv"}`, app...).want(t, 200, "").field("access_token"))
	s.request(t, "Devices.List", `{}`, tv...).want(t, 200, `"tv"`)
	for range 2 {
		s.request(t, "Devices.SignOut", `{"all_others":true}`, asDan...).want(t, 200, "")
	}
	s.request(t, "Devices.List", `{}`, dan...).want(t, 401, "")
	s.request(t, "Accounts.Delete", `{"user_id":"dan"}`, asDan...).want(t, 200, "")
	s.request(t, "Users.Create", `{"user_id":"dan"}`, app...).want(t, 404, "deleted")
}

func TestAKeyThatModeratesErasesNobody(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.policy.ask_age=true", "tenants.demo.policy.least_age=13")
	with := func(scope string) []string {
		return bearer(s.key(t, httpapi.KeysRequest{Create: scope, Scopes: []string{scope}}, ""))
	}
	users, child := with("users"), `{"user_id":"dan","birth_date":"`+time.Now().AddDate(-5, 0, 0).Format(time.DateOnly)+`","erase":true}`
	s.request(t, "Users.Create", `{"user_id":"dan"}`, users...).want(t, 200, "created")
	s.request(t, "Ages.Correct", child, with("moderate")...).want(t, 403, "the scope users")
	s.request(t, "Ages.Correct", child, users...).want(t, 200, "")
}

// Each method is called with an empty request, which must not break it either.
func TestEveryMethodNeedsItsScopeAndSetsNoCookie(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.accounts=kith")
	s.direct(t)
	ann, err := s.townToken("ann")
	must(t, err)
	keys := map[string]string{}
	for _, scope := range allScopes {
		keys[scope] = s.key(t, httpapi.KeysRequest{Create: scope, Scopes: []string{scope}}, "")
	}
	barred := regexp.MustCompile(`needs a key with the scope|Kith-User|there is no token`)
	for _, m := range httpapi.Describe(s.Host.Registry.Offered()).Methods {
		try := func(who string, allowed bool, fields []string) {
			a := s.request(t, m.Name, "{}", fields...)
			if barred.MatchString(a.text) == (allowed || m.Open) || a.StatusCode >= 500 || len(a.Cookies()) > 0 {
				t.Errorf("%s by %s = %s %v; allowed: %v", m.Name, who, a.text, a.Cookies(), allowed)
			}
		}
		try("nobody", false, nil)
		try("a person", m.AsUser != "", bearer(ann))
		try("a person as another", false, bearer(ann, "bob"))
		needsTwo := m.Name == "Translations.Translate" || m.Name == "Translations.Transcribe" // They spend a quota, and show a message.
		for scope, key := range keys {
			try(scope+" as a user", scope == m.AsUser && !needsTwo, bearer(key, "bob"))
			try(scope+" as the tenant", scope == m.AsTenant, bearer(key))
		}
	}
}

func TestAKeyWorksOnlyWhereAndWhileItShould(t *testing.T) {
	s := serve(t, t.TempDir())
	try := func(key string, status int) {
		t.Helper()
		s.request(t, "Users.Create", `{"user_id":"dan"}`, append(bearer(key), "X-Forwarded-For", "10.0.0.1")...).want(t, status, "")
	}
	try(s.key(t, httpapi.KeysRequest{Create: "far", Scopes: allScopes, From: []string{"10.0.0.0/8"}}, ""), 403)
	key := s.key(t, httpapi.KeysRequest{Create: "near", Scopes: allScopes, From: []string{"127.0.0.1"}}, "90d")
	for _, other := range []string{key + "A", strings.Replace(key, "demo", "acme", 1), "kith_"} {
		try(other, 401)
	}
	if _, _, refused := s.Verifier.Verify(key); refused == nil {
		t.Error("a key opens a socket")
	}
	if list := s.key(t, httpapi.KeysRequest{Revoke: "near"}, "1h"); !strings.Contains(list, "near") || strings.Contains(list, key) {
		t.Errorf("the list is\n%s", list)
	}
	try(key, 200)
	s.key(t, httpapi.KeysRequest{Revoke: "near"}, "")
	try(key, 401)
}
