package cli

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/config"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
)

func TestConfigShow_IncludesEnvironmentAndFlags(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	show := ConfigShowCmd{Flags: config.Flags{Set: []string{"tenants.demo.policy.edit_window=90m"}}, JSON: true}
	must(t, show.Execute(&out, []string{"KITH_LISTEN__WS=127.0.0.1:9000", "KITH_TOKEN=for other commands"}))
	for _, want := range []string{`"ws":"127.0.0.1:9000"`, `"edit_window":"90m"`, `"demo":{`, `"cache_bytes":268435456`, `"level":"info"`} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s is not in %s", want, out.String())
		}
	}
	if strings.Count(out.String(), "\n") != 1 {
		t.Errorf("it is not one line: %s", out.String())
	}
}

// With a shared secret, each tenant could sign tokens for the other tenant's users.
func TestConfigCheck_RejectsSharedTenantSecret(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	text := "data_dir = \"" + dir + "\"\n"
	for tenant, end := range map[string]string{"acme": "", "bolt": "\n"} { // A trailing newline is ignored.
		secret := filepath.Join(dir, tenant)
		must(t, os.WriteFile(secret, []byte(strings.Repeat("k", 32)+end), 0o600))
		text += fmt.Sprintf("[tenants.%s]\nprofile = \"dev\"\n[tenants.%[1]s.keys]\nhs256 = %q\n", tenant, secret)
	}
	path := servertest.ConfigFile(t, text)
	var out strings.Builder
	if err := (&ConfigCheckCmd{Path: path}).Execute(&out, nil); err == nil ||
		!strings.Contains(out.String(), ": tenants.bolt.keys: hs256 has the same secret as tenant acme") {
		t.Errorf("check = %v\n%s", err, out.String())
	}
	c, err := config.Load(config.Flags{File: path, Set: []string{"max_connections=200", "http.max_conns=200", "storage.min_free_bytes=0"}}, nil)
	must(t, err)
	if _, err := server.New(c, slog.New(slog.DiscardHandler), false); err == nil || !strings.Contains(err.Error(), "the same secret") {
		t.Errorf("a server with them: %v", err)
	}
}

func TestConfigCheck_ReportsLineOfEachProblem(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "kith.toml")
	must(t, os.WriteFile(path, []byte(`data_dir = "x"
max_conections = 5
[listen]
ws = 5
[log]
format = "xml"

[tenants.acme]
profile = "chatters"
[tenants.acme.keys]
jwks = "/nowhere"
[tenants.acme.policy]
edit_window = "soon"
`), 0o600))
	var out strings.Builder
	err := (&ConfigCheckCmd{Path: path}).Execute(&out, []string{"KITH_LOG__LEVEL=loud"})
	if err == nil || err.Error() != "the configuration has 4 errors" {
		t.Errorf("check = %v\n%s", err, out.String())
	}
	for _, want := range []string{
		":2: max_conections is not a setting; did you mean max_connections?",
		":4: listen.ws is 5; it must be a quoted string",
		":13: tenants.acme.policy.edit_window is \"soon\"",
		"environment: KITH_LOG__LEVEL is \"loud\"",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, out.String())
		}
	}
	// Errors that are found after parsing also have line numbers.
	must(t, os.WriteFile(path, []byte("[log]\nformat = \"xml\"\n[listen]\nws = \"here\"\n"), 0o600))
	out.Reset()
	if err := (&ConfigCheckCmd{Path: path, JSON: true}).Execute(&out, nil); err == nil {
		t.Error("a wrong format is good")
	}
	for _, want := range []string{`"ok":false`, `"line":2,"text":"log.format is`, `"line":4,"text":"listen.ws is`} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, out.String())
		}
	}
	must(t, os.WriteFile(path, []byte("[tenants.acme]\nprofile = \"dev\"\n[tenants.acme.keys]\njwks = \"/nowhere\"\n"), 0o600))
	out.Reset()
	if err := (&ConfigCheckCmd{Path: path}).Execute(&out, nil); err == nil || !strings.Contains(out.String(), ":3: tenants.acme.keys: ") {
		t.Errorf("a key file that is not there: %v\n%s", err, out.String())
	}
	must(t, os.WriteFile(path, []byte("[tls]\ncert = \"/nowhere\"\nkey = \"/nowhere\"\n"), 0o600))
	out.Reset()
	if err := (&ConfigCheckCmd{Path: path}).Execute(&out, nil); err == nil || !strings.Contains(out.String(), ":2: tls.cert: ") {
		t.Errorf("a certificate that is not there: %v\n%s", err, out.String())
	}
	must(t, os.WriteFile(path, []byte("data_dir = \"x\"\n"), 0o600))
	out.Reset()
	if err := (&ConfigCheckCmd{Path: path}).Execute(&out, nil); err != nil || out.String() != "the configuration is valid\n" {
		t.Errorf("check = %v\n%s", err, out.String())
	}
}

func TestConfigCheck_ReadsS3SecretKey(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	check := func(want string) {
		t.Helper()
		var out strings.Builder
		c := ConfigCheckCmd{Flags: config.Flags{Set: []string{
			"files.s3.url=http://127.0.0.1:1", "files.s3.bucket=files", "files.s3.access_key=key", "files.s3.secret_key_file=" + secret,
		}}}
		if err := c.Execute(&out, nil); (err == nil) != (want == "is valid") || !strings.Contains(out.String(), want) {
			t.Errorf("the check says %q and %v, want %q", &out, err, want)
		}
	}
	check("files.s3.secret_key_file: no such file")
	must(t, os.WriteFile(secret, []byte("secret"), 0o600))
	check("is valid")
	must(t, os.Chmod(secret, 0o644))
	check("files.s3.secret_key_file: other users have access")
}
