package cli

import (
	"bytes"
	"net/http"
	"os"
	"strings"
	"testing"

	"kith/internal/config"
	"kith/internal/service/signin"
)

const installation = `"installation":{"secret":"twenty-two or more characters"}`

func TestTheCookieIsHiddenAndUselessAlone(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.sign_in.url=https://chat.example")
	signUp := `{` + installation + `,"request_id":"1","sign_up":true,"cookie":true,"proof":{"name":"gardener","answer":"correct horse"}}`
	in := s.request(t, "SignIn.Finish", signUp).want(t, 200, "created")
	c := in.Cookies()[0]
	if !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteLaxMode || strings.Contains(in.text, "refresh_token") {
		t.Errorf("the cookie is %s, and the reply %s", c, in.text)
	}
	refresh := `{` + installation + `,"request_id":"2","user_id":"` + in.field("user_id") + `"}`
	s.request(t, "SignIn.Refresh", strings.Replace(refresh, "twenty", "thirty", 1), "Cookie", c.Name+"="+c.Value).want(t, 401, "")
	token := s.request(t, "SignIn.Refresh", refresh, "Cookie", c.Name+"="+c.Value).want(t, 200, "").field("access_token")
	who, _, refused := s.Verifier.Verify(token)
	if refused != nil {
		t.Fatal(refused)
	}
	for _, id := range []string{`"3"`, `"4"`, `"5"`} { // Also within one second, the new token works and the old one does not.
		s.request(t, "Devices.SignOut", `{"device_id":"`+who.Device+`"}`, bearer(token)...).want(t, 200, "")
		next := s.request(t, "SignIn.Finish", strings.Replace(signUp, `"1"`, id, 1)).want(t, 200, "").field("access_token")
		s.request(t, "Devices.List", `{}`, bearer(token)...).want(t, 401, "")
		token = next
	}
}

func TestOnlyAPrivateDevelopmentServerShowsCodes(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.accounts=kith")
	s.request(t, "SignIn.SendCode", `{`+installation+`,"to":"ann@example.org"}`).want(t, 404, "no codes by mail")
	resp, err := http.Get(s.HTTPURL() + signin.MailboxPath)
	must(t, err)
	if must(t, resp.Body.Close()); resp.StatusCode != http.StatusNotFound {
		t.Errorf("kith serve answers %d at the page of codes", resp.StatusCode)
	}
	public, proxied := config.Default(), config.Default()
	public.Listen.WS, proxied.TrustedProxies = ":443", []string{"127.0.0.1"}
	if mailbox(public, os.Stdout) != nil || mailbox(proxied, os.Stdout) != nil || mailbox(config.Default(), &bytes.Buffer{}).Terminal != nil {
		t.Error("codes are shown to others, or written to a log")
	}
}

func TestNobodySignsInToATenantWithItsOwnAccounts(t *testing.T) {
	s := serve(t, t.TempDir())
	s.request(t, "SignIn.Ways", `{}`).want(t, 200, "{}")
	s.request(t, "SignIn.UseLink", `{`+installation+`}`).want(t, 404, "accounts")
}

func TestPeopleDefendThemselvesOnAFullDisk(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.accounts=kith")
	signUp := `{` + installation + `,"request_id":"1","sign_up":true,"proof":{"name":"gardener","answer":"correct horse"}}`
	token := s.request(t, "SignIn.Finish", signUp).want(t, 200, "created").field("access_token")
	s.end(t)
	s = serve(t, s.dir, "tenants.demo.accounts=kith", "storage.min_free_bytes=900GiB")
	s.request(t, "Credentials.SetReset", `{}`, bearer(token)...).want(t, 200, "")
	for method, request := range map[string]string{
		"Privacy.Block": `{"user_id":"ex"}`, "Privacy.Set": `{"act":"SEE_PRESENCE","audience":"NOBODY"}`, "Push.SetSettings": `{"settings":{"off":true}}`,
	} {
		s.request(t, method, request, bearer(token)...).want(t, 200, "")
	}
	s.request(t, "Credentials.Recognize", `{"device_id":"other","stranger":true}`, bearer(token)...).want(t, 200, "")
}

func TestTheOperatorLearnsThatCodesCannotBeSent(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.demo.sign_in.mail.server=127.0.0.1:1", "tenants.demo.sign_in.mail.from=kith@example.org")
	for _, to := range []string{"ann", "bob", "cat"} {
		s.request(t, "SignIn.SendCode", `{`+installation+`,"to":"`+to+`@example.org"}`).want(t, 503, "")
	}
	if all := s.Notices(); len(all) != 1 || !strings.Contains(all[0].Why, "the mail server") {
		t.Errorf("the notices are %v, want one about the mail server", all)
	}
}
