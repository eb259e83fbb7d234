package cli

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/actors/user"
	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/signin"
)

func newInitCmd(dir string) *InitCmd {
	return &InitCmd{File: filepath.Join(dir, "kith.toml"), DataDir: filepath.Join(dir, "data"), Tenant: "main"}
}

func runInit(c *InitCmd, answers ...string) error {
	return c.Execute(strings.NewReader(strings.Join(answers, "\n")+"\n"), io.Discard)
}

func TestInit_WritesAnswers(t *testing.T) {
	t.Parallel()
	const password = ` p"\<ä> `
	c := newInitCmd(t.TempDir())
	must(t, runInit(c, "https://chat.example.com", "Chat.Example.com", "", "dev", "baba", "smtp.example.com", "", "codes", password))
	cfg, err := config.Load(config.Flags{File: c.File}, nil)
	must(t, err)
	got := cfg.Tenants["main"]
	want := signin.Mail{Server: "smtp.example.com:587", From: "noreply@chat.example.com", User: "codes", Password: password}
	if got.SignIn.Mail != want || got.Profile != "baba" || cfg.TLS.Name() != "chat.example.com" {
		t.Errorf("unexpected configuration:\n%s", servertest.ReadFile(t, c.File))
	}
	if info, _ := os.Stat(c.File); info.Mode() != 0o600 {
		t.Errorf("mode = %v, want 0600", info.Mode())
	}
}

func TestInit_EveryProfileStartsWithoutWarnings(t *testing.T) {
	t.Parallel()
	for _, profile := range []string{"standard", "kaliu", "baba", "easemob", "chatters", "embedded"} {
		c := newInitCmd(t.TempDir())
		must(t, runInit(c, "chat.example.com", "proxy", profile, ""))
		flags := servertest.Flags("")
		flags.File = c.File
		cfg, err := config.Load(flags, nil)
		must(t, err)
		if _, err := servertest.Start(t, cfg); err != nil || cfg.Warnings() != nil {
			t.Errorf("%s: error = %v, warnings = %q", profile, err, cfg.Warnings())
		}
	}
}

func TestInit_FirstAdminSignsUpInEveryProfile(t *testing.T) {
	t.Parallel()
	const signUp = `{"installation":{"secret":"the installation secret of ann"},"request_id":"1","sign_up":true,` +
		`"proof":{"name":"ann_lee","answer":"correct horse"},"invitation":{"link":%q}}`
	for _, profile := range []string{"standard", "kaliu", "baba", "easemob", "chatters", "embedded"} {
		t.Run(profile, func(t *testing.T) {
			c := newInitCmd(t.TempDir())
			must(t, runInit(c, "chat.example.com", "proxy", profile, "none"))
			flags := servertest.Flags("")
			flags.File = c.File
			cfg, err := config.Load(flags, nil)
			must(t, err)
			s, err := servertest.Start(t, cfg)
			must(t, err)
			_, token, _ := strings.Cut(s.Operator.FirstAdminLinks()["main"], "/invite/")
			s.Post(t, "SignIn.Finish", fmt.Sprintf(signUp, token)).Want(t, 200, "created")
			s.AwaitSettled()
			if links := s.Operator.FirstAdminLinks(); len(links) != 0 {
				t.Error("the tenant has no admin")
			}
		})
	}
}

func TestInit_ChangesNothingOnError(t *testing.T) {
	t.Parallel()
	for want, prepare := range map[string]func(*InitCmd){
		"already exists":      func(c *InitCmd) { must(t, os.WriteFile(c.File, nil, 0o600)) },
		"already has data":    func(c *InitCmd) { startServer(t, c.DataDir).Close(t) },
		"--profile":           func(c *InitCmd) { c.Profile = "bench" },
		"--sign-up":           func(c *InitCmd) { c.SignUp = "yes" },
		"pass --mail-user":    func(c *InitCmd) { c.MailServer = "localhost:25" },
		"mail.server must be": func(c *InitCmd) { c.MailServer, c.MailUser = "localhost:99999", "none" },
	} {
		dir := t.TempDir()
		c := newInitCmd(dir)
		prepare(c)
		before := hashTree(t, dir)
		servertest.WantError(t, "kith init", runInit(c, "chat.example.com", "", "", ""), want)
		if !maps.Equal(hashTree(t, dir), before) {
			t.Errorf("%s: files were changed", want)
		}
	}
}

func TestInit_KeepsExistingKey(t *testing.T) {
	t.Parallel()
	c := newInitCmd(t.TempDir())
	key := strings.Repeat("ab", 32)
	must(t, os.WriteFile(c.KeyFile(), []byte(key), 0o600))
	must(t, runInit(c, "chat.example.com", "", "", ""))
	if string(servertest.ReadFile(t, c.KeyFile())) != key {
		t.Error("the key was replaced")
	}
}

func TestInit_MemberDirectoryIsOffUnlessChosen(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		flag    string
		answers []string
		want    bool
	}{
		"default":      {"", []string{"chat.example.com", "", "", "", ""}, false},
		"end of input": {"", []string{"chat.example.com", "", "", ""}, false},
		"answer":       {"", []string{"chat.example.com", "", "", "", "yes"}, true},
		"flag":         {"yes", []string{"chat.example.com", "", "", ""}, true},
	} {
		c := newInitCmd(t.TempDir())
		c.Directory = tc.flag
		must(t, runInit(c, tc.answers...))
		if got := strings.Contains(string(servertest.ReadFile(t, c.File)), "policy.member_directory = true"); got != tc.want {
			t.Errorf("%s: member_directory = %v, want %v", name, got, tc.want)
		}
	}
}

func TestInit_SignUpIsInvitedUnlessChosen(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ profile, flag, want, says string }{
		{"standard", "", "invited", "kith user invite --role admin -c "},
		{"baba", "", "invited", "one-time link"},
		{"standard", "open", "open", "Anyone on the internet who signs up can then list"},
		{"standard", "closed", "closed", "Nobody can sign up"},
	} {
		c := newInitCmd(t.TempDir())
		c.SignUp = tc.flag
		var out strings.Builder
		must(t, c.Execute(strings.NewReader("chat.example.com\n\n"+tc.profile+"\n\n"), &out))
		cfg, err := config.Load(config.Flags{File: c.File}, nil)
		must(t, err)
		rules := cfg.Tenants["main"].Policy
		if got := user.SignUpOf(&rules); got != tc.want || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), tc.says) {
			t.Errorf("%s with --sign-up %q: sign_up = %s, want %s and %q in:\n%s", tc.profile, tc.flag, got, tc.want, tc.says, &out)
		}
	}
}

func TestInit_AsksPersonWhoCanSignUp(t *testing.T) {
	t.Parallel()
	for answers, want := range map[string]string{"\n": "invited", "anyone\nopen\n": "open"} {
		var c InitCmd
		c.askSignUp(&prompter{in: bufio.NewScanner(strings.NewReader(answers)), out: io.Discard, interactive: true, asked: true})
		if c.SignUp != want {
			t.Errorf("after %q, sign-up = %q, want %q", answers, c.SignUp, want)
		}
	}
}
