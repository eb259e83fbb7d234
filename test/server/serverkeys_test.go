package server_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/gateway/httpapi"
)

var allScopes = []string{"read", "write", "users", "sign_in", "system", "moderate"}

func TestServerKeys_ManageUsers(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.policy.create_users=false")
	key := s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, "")
	app, asDan := bearer(key), bearer(key, "dan")
	s.Post(t, "Profiles.Change", `{"first_name":"Dan"}`, asDan...).Want(t, 404, "user dan was not found")
	s.Post(t, "Users.Create", `{"user_id":"dan"}`, app...).Want(t, 200, "created")
	s.Post(t, "Profiles.Change", `{"first_name":"Dan"}`, asDan...).Want(t, 200, "")
	s.Post(t, "Credentials.Add", `{"verified":"dan@example.org"}`, asDan...).Want(t, 200, "")
	s.Post(t, "Credentials.SetPassword", `{"password":"correct horse"}`, asDan...).Want(t, 200, "")
	dan := bearer(s.Post(t, "SignIn.Finish", `{`+installation+`,"proof":{"name":"dan@example.org","answer":"correct horse"}}`).
		Want(t, 200, `"dan"`).Field("access_token"))

	group := s.Post(t, "Groups.Create", `{"request_id":"1","name":"team"}`, asDan...).Want(t, 200, "").Field("conversation_id")
	hello := `{"conversation_id":` + group + `,"request_id":"2","content":{"text":{"text":"hello"}}}`
	s.Post(t, "Messages.Send", hello, bearer(key, "")...).Want(t, 400, "invalid_user_id")
	s.Post(t, "Messages.Send", hello, app...).Want(t, 200, `"seq":2`)
	s.Post(t, "Messages.History", `{"conversation_id":`+group+`}`, dan...).Want(t, 200, `"system":true`)
	s.Post(t, "Credentials.Log", `{}`, dan...).Want(t, 200, `"detail":"Groups.Create","server_key":"shop"`)

	s.Post(t, "Users.Suspend", `{"user_id":"dan","reason":"spam"}`, app...).Want(t, 200, "")
	s.Post(t, "Messages.Send", hello, asDan...).Want(t, 403, "suspended")
	s.Post(t, "Messages.Send", hello, dan...).Want(t, 403, "suspended")
	s.Post(t, "Users.Reinstate", `{"user_id":"dan"}`, app...).Want(t, 200, "")
	tv := bearer(s.Post(t, "Users.Token", `{"user_id":"dan","device_id":"tv"}`, app...).Want(t, 200, "").Field("access_token"))
	s.Post(t, "Devices.List", `{}`, tv...).Want(t, 200, `"tv"`)
	for range 2 {
		s.Post(t, "Devices.SignOut", `{"all_others":true}`, asDan...).Want(t, 200, "")
	}
	s.Post(t, "Devices.List", `{}`, dan...).Want(t, 401, "")
	s.Post(t, "Accounts.Delete", `{"user_id":"dan"}`, asDan...).Want(t, 200, "")
	s.Post(t, "Users.Create", `{"user_id":"dan"}`, app...).Want(t, 404, "deleted")
}

func TestServerKeys_ModerateScopeCannotErase(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.ask_age=true", "tenants.demo.policy.min_age=13")
	with := func(scope string) []string {
		return bearer(s.runKey(t, adminapi.KeysRequest{Create: scope, Scopes: []string{scope}}, ""))
	}
	users := with("users")
	child := `{"user_id":"dan","birth_date":"` + time.Now().AddDate(-5, 0, 0).Format(time.DateOnly) + `","erase":true}`
	s.Post(t, "Users.Create", `{"user_id":"dan"}`, users...).Want(t, 200, "created")
	s.Post(t, "Ages.Correct", child, with("moderate")...).Want(t, 403, "users scope")
	s.Post(t, "Ages.Correct", child, users...).Want(t, 200, "")
}

// The test calls each method with an empty request, which the method must also handle safely.
func TestServerKeys_EveryMethodChecksScopeAndSetsNoCookie(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith")
	s.OpenDirect(t)
	ann, err := s.UserToken("ann")
	must(t, err)
	keys := map[string]string{}
	for _, scope := range allScopes {
		keys[scope] = s.runKey(t, adminapi.KeysRequest{Create: scope, Scopes: []string{scope}}, "")
	}
	barred := regexp.MustCompile(`also needs the read scope|insufficient_scope|Kith-User|token_required`)
	for _, m := range httpapi.Describe(s.Host.Registry.PublicMethods()).Methods {
		try := func(who string, allowed bool, fields []string) {
			a := s.Post(t, m.Name, "{}", fields...)
			if barred.MatchString(a.Text) == (allowed || m.Open) || a.StatusCode >= 500 || len(a.Cookies()) > 0 {
				t.Errorf("%s by %s = %s %v; allowed: %v", m.Name, who, a.Text, a.Cookies(), allowed)
			}
		}
		try("nobody", false, nil)
		try("a person", m.AsUser != "", bearer(ann))
		try("a person as another", false, bearer(ann, "bob"))
		// These methods need two scopes, because they spend quota and reveal a message.
		needsTwo := m.Name == "Translations.Translate" || m.Name == "Translations.Transcribe"
		for scope, key := range keys {
			try(scope+" as a user", scope == m.AsUser && !needsTwo, bearer(key, "bob"))
			try(scope+" as the tenant", scope == m.AsTenant, bearer(key))
		}
	}
}

func TestServerKeys_RespectNetworkAndRevocation(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	try := func(key string, status int) {
		t.Helper()
		s.Post(t, "Users.Create", `{"user_id":"dan"}`, append(bearer(key), "X-Forwarded-For", "10.0.0.1")...).Want(t, status, "")
	}
	try(s.runKey(t, adminapi.KeysRequest{Create: "far", Scopes: allScopes, From: []string{"10.0.0.0/8"}}, ""), 403)
	key := s.runKey(t, adminapi.KeysRequest{Create: "near", Scopes: allScopes, From: []string{"127.0.0.1"}}, "90d")
	for _, other := range []string{key + "A", strings.Replace(key, "demo", "acme", 1), "kith_"} {
		try(other, 401)
	}
	if _, _, refused := s.Verifier.Verify(key); refused == nil {
		t.Error("a key opens a socket")
	}
	if list := s.runKey(t, adminapi.KeysRequest{Revoke: "near"}, "1h"); !strings.Contains(list, "near") || strings.Contains(list, key) {
		t.Errorf("the list is\n%s", list)
	}
	try(key, 200)
	s.runKey(t, adminapi.KeysRequest{Revoke: "near"}, "")
	try(key, 401)
}
