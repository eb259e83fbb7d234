package server_test

import (
	"net/http"
	"strings"
	"testing"
)

const installation = `"installation":{"secret":"twenty-two or more characters"}`

func TestSignIn_CookieIsHTTPOnlyAndNeedsInstallation(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.sign_in.url=https://chat.example")
	signUp := `{` + installation + `,"request_id":"1","sign_up":true,"cookie":true,"proof":{"name":"gardener","answer":"correct horse"}}`
	in := s.Post(t, "SignIn.Finish", signUp).Want(t, 200, "created")
	c := in.Cookies()[0]
	if !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteLaxMode || strings.Contains(in.Text, "refresh_token") {
		t.Errorf("the cookie is %s, and the reply %s", c, in.Text)
	}
	refresh := `{` + installation + `,"request_id":"2","user_id":"` + in.Field("user_id") + `"}`
	s.Post(t, "SignIn.Refresh", strings.Replace(refresh, "twenty", "thirty", 1), "Cookie", c.Name+"="+c.Value).Want(t, 401, "")
	token := s.Post(t, "SignIn.Refresh", refresh, "Cookie", c.Name+"="+c.Value).Want(t, 200, "").Field("access_token")
	who, _, refused := s.Verifier.Verify(token)
	if refused != nil {
		t.Fatal(refused)
	}
	// Even within the same second, the new token works and the old token does not.
	for _, id := range []string{`"3"`, `"4"`, `"5"`} {
		s.Post(t, "Devices.SignOut", `{"device_id":"`+who.Device+`"}`, bearer(token)...).Want(t, 200, "")
		next := s.Post(t, "SignIn.Finish", strings.Replace(signUp, `"1"`, id, 1)).Want(t, 200, "").Field("access_token")
		s.Post(t, "Devices.List", `{}`, bearer(token)...).Want(t, 401, "")
		token = next
	}
}

func TestSignIn_IsOffWithExternalAccounts(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.Post(t, "SignIn.Methods", `{}`).Want(t, 200, "{}")
	s.Post(t, "SignIn.UseLink", `{`+installation+`}`).Want(t, 404, "accounts")
}

func TestSignIn_SecuritySettingsWorkOnFullDisk(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith")
	signUp := `{` + installation + `,"request_id":"1","sign_up":true,"proof":{"name":"gardener","answer":"correct horse"}}`
	token := s.Post(t, "SignIn.Finish", signUp).Want(t, 200, "created").Field("access_token")
	s.Close(t)
	s = startServer(t, s.Dir, "tenants.demo.accounts=kith", "storage.min_free_bytes=900GiB")
	s.Post(t, "Credentials.SetReset", `{}`, bearer(token)...).Want(t, 200, "")
	for method, request := range map[string]string{
		"Privacy.Block": `{"user_id":"ex"}`, "Privacy.Set": `{"act":"SEE_PRESENCE","audience":"NOBODY"}`, "Push.SetSettings": `{"settings":{"off":true}}`,
	} {
		s.Post(t, method, request, bearer(token)...).Want(t, 200, "")
	}
	s.Post(t, "Credentials.Recognize", `{"device_id":"other","stranger":true}`, bearer(token)...).Want(t, 200, "")
}

func TestSignIn_ReportsMailFailure(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.sign_in.mail.server=127.0.0.1:1",
		"tenants.demo.sign_in.mail.from=kith@example.org")
	for _, to := range []string{"ann", "bob", "cat"} {
		s.Post(t, "SignIn.SendCode", `{`+installation+`,"to":"`+to+`@example.org"}`).Want(t, 503, "")
	}
	if all := s.problems(); len(all) != 1 || !strings.Contains(all[0].Why, "the email server") {
		t.Errorf("the notices are %v, want one about the mail server", all)
	}
}
