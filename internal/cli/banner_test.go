package cli

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"kith.example/gateway/client"
	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

// captureTerminal runs print with a pseudoterminal as standard output, and returns the output, which must fit in the
// terminal's buffer.
func captureTerminal(t *testing.T, print func() error) string {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must(t, err)
	defer screen.Close()
	must(t, unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(screen.Fd()), unix.TIOCGPTN)
	must(t, err)
	out, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_WRONLY|unix.O_NOCTTY, 0)
	must(t, err)
	out, os.Stdout = os.Stdout, out
	err = print()
	out, os.Stdout = os.Stdout, out
	must(t, err)
	must(t, out.Close())
	text, _ := io.ReadAll(screen) // Reading a closed terminal returns an error instead of EOF.
	return string(text)
}

func TestBanner_SuggestedTokenCommandWorks(t *testing.T) {
	// Not parallel: it replaces os.Stdout.
	for clock, ahead := range map[uint16]time.Duration{1: 0, maxClockSpeed: 20 * 24 * time.Hour} {
		s := startServer(t, filepath.Join(t.TempDir(), "ann's folder"))
		s.Config.ClockSpeed = clock
		dev := DevCmd{Flags: config.Flags{ListenWS: "127.0.0.1:8123"}, Clock: clock, Logs: t.TempDir()}
		banner := captureTerminal(t, func() error { return dev.simulateUsers(t.Context(), s.Node) })
		command := regexp.MustCompile(`kith token (NAME --link[^\r]*?)(\. |\r)`).FindStringSubmatch(banner)
		if command == nil {
			t.Fatalf("it says %s", banner)
		}
		args, err := exec.Command("sh", "-c", `printf '%s\n' `+strings.Replace(command[1], "NAME", "dan", 1)).Output()
		must(t, err)
		link, err := runToken(t, time.Now().Add(-ahead), strings.Split(strings.TrimSpace(string(args)), "\n")...)
		must(t, err)
		token, ok := strings.CutPrefix(strings.TrimSpace(link), "http://127.0.0.1:8123"+tokenMark)
		if !ok {
			t.Fatalf("%s prints %s", command[0], link)
		}
		c, err := client.Dial(t.Context(), client.Config{URL: s.WebSocketURL(), Token: token})
		must(t, err)
		c.Close()
		if strings.Contains(banner, "kith examples --data-dir") != (clock == 1) { // Example tokens expire too soon on a fast clock.
			t.Errorf("with --clock %d it says %s", clock, banner)
		}
	}
}

func TestBanner_BehindProxy(t *testing.T) {
	// Not parallel: it replaces os.Stdout.
	for _, key := range []string{"public_url", "tenants.demo.sign_in.url"} {
		setting := key + "=https://chat.example"
		s := startServer(t, t.TempDir(), "trusted_proxies=127.0.0.1", setting)
		banner := captureTerminal(t, func() error { return new(ServeCmd).printBanner(os.Stdout, s.Node) })
		for _, want := range []string{"Kith is ready", "Tenant demo, profile bench", "https://chat.example/docs", "kith token ann --link"} {
			if !strings.Contains(banner, want) || strings.Contains(banner, signInPath) {
				t.Errorf("banner = %s\nwant %q and no sign-in link", banner, want)
			}
		}
		link, err := runToken(t, time.Now(), "ann", "--link", "--data-dir", s.Dir, "--set", setting)
		if err != nil || !strings.HasPrefix(link, "https://chat.example"+tokenMark) {
			t.Errorf("with %s, link = %q (%v)", key, link, err)
		}
		if _, ws, err := exampleURLs(&ClientFlags{Set: []string{setting}}); ws != "wss://chat.example/connection/websocket" {
			t.Errorf("with %s, the examples connect to %q (%v)", key, ws, err)
		}
	}
}

func TestBanner_DevLogSaysHowToSignIn(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	cfg := servertest.Config(t, t.TempDir())
	cfg.Mailbox = mailbox(cfg, &log)
	s, err := servertest.Start(t, cfg)
	must(t, err)
	must(t, (&ServeCmd{Flags: config.Flags{DataDir: s.Dir}}).printBanner(&log, s.Node))
	for _, want := range []string{"kith token ann --link --data-dir " + shellQuote(s.Dir), s.HTTPURL() + "/dev/codes"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("banner = %s\nwant %q", &log, want)
		}
	}
}
