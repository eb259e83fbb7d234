package cli

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"testing"

	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/signin"
)

func TestDev_KeepsRunningIfDemoFails(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	must(t, (&EraseCmd{AdminFlags: s.adminFlags(), User: "ann", Yes: true}).Execute(nil, io.Discard))
	s.Close(t)
	s = startServer(t, s.Dir)
	must(t, (&DevCmd{Pace: 1}).simulateUsers(t.Context(), s.Node))
	if len(s.Failed) > 0 {
		t.Errorf("the server ends: %v", <-s.Failed)
	}
}

func TestDev_ShowsCodesOnlyIfPrivate(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith")
	s.Post(
		t,
		"SignIn.SendCode",
		`{"installation":{"secret":"twenty-two or more characters"},"to":"ann@example.org"}`,
	).Want(t, 404, "code_delivery_not_supported")
	resp, err := servertest.HTTPClient.Get(s.HTTPURL() + signin.MailboxPath)
	must(t, err)
	must(t, resp.Body.Close())
	if resp.StatusCode != http.StatusNotFound {
		t.Errorf("kith serve answers %d at the page of codes", resp.StatusCode)
	}
	public, proxied := config.Default(), config.Default()
	public.Listen.WS = ":443"
	proxied.TrustedProxies = []string{"127.0.0.1"}
	if mailbox(public, os.Stdout) != nil || mailbox(proxied, os.Stdout) != nil || mailbox(config.Default(), &bytes.Buffer{}).Terminal != nil {
		t.Error("codes are shown to others, or written to a log")
	}
}
