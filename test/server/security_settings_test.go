package server_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"kith.example/internal/server/servertest"
)

func TestHSTS_IsSentIfPublicURLIsHTTPS(t *testing.T) {
	t.Parallel()
	node := startNode(t, t.TempDir(), "a", "public_url=https://chat.example.com")
	gateway := node.startGateway(t, "g", node.inviteGateways(t))
	for name, c := range map[string]struct {
		client httpClient
		want   string
	}{
		"a node":     {node.clientFor(t, "ann"), "max-age=31536000"},
		"a gateway":  {gateway.clientFor(t, "ann"), "max-age=31536000"},
		"plain HTTP": {startServer(t, t.TempDir()).clientFor(t, "ann"), ""},
	} {
		for _, path := range []string{"/", "/robots.txt", "/v1/files/missing", "/v1/missing"} {
			if got := strings.Join(c.client.request("GET", path, nil).Header.Values("Strict-Transport-Security"), ","); got != c.want {
				t.Errorf("%s: GET %s has Strict-Transport-Security %q, want %q", name, path, got, c.want)
			}
		}
	}
}

func TestSecurityTxt_PublishesTheContact(t *testing.T) {
	t.Parallel()
	const path = "/.well-known/security.txt"
	startServer(t, t.TempDir()).Get(t, path).Want(t, 404, "")

	s := startServer(t, t.TempDir(), "public_url=https://127.0.0.1", "security_contact=mailto:security@example.com")
	got := s.Get(t, path).Want(t, 200, "")
	fields := regexp.MustCompile(`^Contact: mailto:security@example.com\nExpires: (.*)\nCanonical: https://127.0.0.1` + path + `\n$`).FindStringSubmatch(got.Text)
	if fields == nil || got.Header.Get("Content-Type") != "text/plain; charset=utf-8" {
		t.Fatalf("the response is %q with the type %q", got.Text, got.Header.Get("Content-Type"))
	}
	expires, err := time.Parse(time.RFC3339, fields[1])
	if left := time.Until(expires); err != nil || left < 0 || left > 365*24*time.Hour {
		t.Errorf("Expires = %s, want a time within the next year", fields[1])
	}
}

func TestLinkSecret_RevokesLinksAndCalendars(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := startServer(t, dir)
	ann := s.clientFor(t, "ann")
	group := regexp.MustCompile(`"conversation_id":(\d+)`).FindStringSubmatch(ann.call("Groups.Create", `{"request_id":"1","name":"Team"}`).Text)[1]
	ann.call("Groups.CreateLink", `{"request_id":"2","conversation_id":%s}`, group)
	ann.call("PersonalLinks.Create", `{"request_id":"4"}`)
	ann.call("Calendars.Open", `{"request_id":"3"}`)
	type links struct{ invite, personal, calendar string }
	current := func() links {
		ann := s.clientFor(t, "ann")
		return links{
			ann.call("Groups.Links", `{"conversation_id":%s}`, group).Field("token"),
			ann.call("PersonalLinks.Get", `{}`).Field("token"),
			ann.call("Calendars.List", `{}`).Field("path"),
		}
	}
	want := func(l links, status int) {
		t.Helper()
		bob := s.clientFor(t, "bob")
		bob.tryCall("InvitePreviews.Get", `{"conversation_id":%s,"link":%q}`, group, l.invite).Want(t, status, "")
		bob.post("PersonalLinks.Resolve", `{"link":%q}`, l.personal).Want(t, status, "")
		s.Get(t, l.calendar).Want(t, status, "")
	}
	old := current()
	want(old, 200)
	s.Close(t)

	config := servertest.Config(t, dir)
	config.LinkSecret = strings.Repeat("s", 32)
	s, err := startWithConfig(t, config)
	must(t, err)
	want(old, 404)
	want(current(), 200)
}
