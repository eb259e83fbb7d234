package server

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/conversation"
	"kith.example/gateway/client"
	"kith.example/internal/config"
)

// logBuffer is a log that a test can read while it is being written.
type logBuffer struct {
	mu   sync.Mutex // guards the fields below
	text bytes.Buffer
}

func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// await waits until the log contains words, and then returns and clears the log.
func (l *logBuffer) await(t *testing.T, words string) string {
	t.Helper()
	for end := time.Now().Add(waitTimeout); time.Now().Before(end); time.Sleep(time.Millisecond) {
		l.mu.Lock()
		text := l.text.String()
		if strings.Contains(text, words) {
			l.text.Reset()
			l.mu.Unlock()
			return text
		}
		l.mu.Unlock()
	}
	t.Fatalf("the log does not say %q but\n%s", words, l.text.String())
	return ""
}

// issuer holds a tenant's signing keys by key ID. It signs tokens and publishes the keys in a JWKS file.
type issuer map[string]ed25519.PrivateKey

func newIssuer(t *testing.T, ids ...string) issuer {
	t.Helper()
	i := issuer{}
	for _, id := range ids {
		_, private, err := ed25519.GenerateKey(nil)
		must(t, err)
		i[id] = private
	}
	return i
}

func (i issuer) publish(t *testing.T, path string, ids ...string) {
	t.Helper()
	var keys []string
	for _, id := range ids {
		x := base64.RawURLEncoding.EncodeToString(i[id].Public().(ed25519.PublicKey))
		keys = append(keys, fmt.Sprintf(`{"kty":"OKP","crv":"Ed25519","kid":%q,"x":%q}`, id, x))
	}
	must(t, os.WriteFile(path, []byte(`{"keys":[`+strings.Join(keys, ",")+`]}`), 0o600))
}

func (i issuer) token(t *testing.T, user, id string) string {
	t.Helper()
	claims := jwt.MapClaims{"sub": user, "device": "phone", "exp": time.Now().Add(time.Hour).Unix()}
	token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, claims)
	token.Header["kid"] = id
	text, err := token.SignedString(i[id])
	must(t, err)
	return text
}

// reloadableNode starts a node with a configuration file that it reloads on SIGHUP.
func reloadableNode(t *testing.T, text string) (n *Node, log *logBuffer, file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "kith.toml")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	flags := config.Flags{File: file, DataDir: t.TempDir(), Set: []string{
		"listen.ws=127.0.0.1:0",
		"listen.http=127.0.0.1:0",
		"listen.internal=127.0.0.1:0",
		"max_connections=200",
		"http.max_conns=200",
		"storage.min_free_bytes=0",
		"storage.cache_bytes=1MiB", // Keeps the shared row cache out of measurements of the heap.
	}}
	cfg, err := config.Load(flags, nil)
	must(t, err)
	log = &logBuffer{}
	n, err = New(cfg, slog.New(slog.NewTextHandler(log, nil)), false)
	must(t, err)
	n.Reread = func() (config.Config, error) { return config.Load(flags, nil) }
	n.reloadSignals.terminal = false // Behave the same whether or not the tests run in a terminal.
	n.pause = func(time.Duration) {}
	must(t, n.Start())
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
		defer cancel()
		must(t, n.Stop(ctx))
	})
	return n, log, file
}

// After a stolen key is removed from the JWKS file, both transports reject its tokens, including cached ones, and the
// sessions that used the key are closed.
func TestReload_DropsRemovedKey(t *testing.T) {
	keys := newIssuer(t, "kept", "stolen", "new")
	jwks := filepath.Join(t.TempDir(), "jwks.json")
	keys.publish(t, jwks, "kept", "stolen")
	const tenant = "[tenants.acme]\nprofile = \"bench\"\n[tenants.acme.keys]\njwks = %q\n"
	n, log, file := reloadableNode(t, fmt.Sprintf(tenant, jwks))
	dial := func(token string) (*client.Client, error) {
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		defer cancel()
		return client.Dial(ctx, client.Config{URL: n.WebSocketURL(), Token: token})
	}
	call := func(token string) error {
		_, err := client.Post(t.Context(), n.HTTPURL(), token, "Dialogs.List", []byte("{}"))
		return err
	}
	own, stolen := keys.token(t, "ann", "kept"), keys.token(t, "ann", "stolen")
	ann, err := dial(own)
	must(t, err)
	defer ann.Close()
	thief, err := dial(stolen)
	must(t, err)
	defer thief.Close()
	must(t, call(own))
	must(t, call(stolen))

	hangUp := func() { must(t, syscall.Kill(os.Getpid(), syscall.SIGHUP)) }
	must(t, os.WriteFile(jwks, []byte(`{"keys":`), 0o600)) // Simulate a partly written file.
	hangUp()
	log.await(t, "failed to reload tenant keys")
	must(t, call(stolen))

	keys.publish(t, jwks, "kept", "new")
	// An invalid configuration file must not prevent the keys from reloading.
	must(t, os.WriteFile(file, []byte("surprise = 1"), 0o600))
	hangUp()
	if text := log.await(t, "keys=2 new=1 gone=1"); !strings.Contains(text, "surprise is not a setting") {
		t.Errorf("the log says\n%s", text)
	}
	for range 2 {
		var refused *client.Error
		if err := call(stolen); !errors.As(err, &refused) || refused.Name() != "unauthorized" {
			t.Errorf("a call with the stolen key: %v", err)
		}
	}
	if c, err := dial(stolen); err == nil {
		c.Close()
		t.Error("somebody has connected with the stolen key")
	}
	for end := time.Now().Add(waitTimeout); ; time.Sleep(time.Millisecond) {
		if _, err := thief.CallJSON(t.Context(), "Dialogs.List", []byte("{}")); err != nil {
			break
		}
		if time.Now().After(end) {
			t.Fatal("who had connected with the stolen key still is")
		}
	}
	must(t, call(own))
	must(t, call(keys.token(t, "bob", "new")))
	if _, err := ann.CallJSON(t.Context(), "Dialogs.List", []byte("{}")); err != nil {
		t.Errorf("who had connected with another key: %v", err)
	}
}

// A partly written secret can be long enough to pass validation.
func TestReload_IgnoresPartlyWrittenSecret(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	secrets := []string{strings.Repeat("old secret", 8), strings.Repeat("a new one ", 4), strings.Repeat("a new one ", 8)}
	put := func(secret string) { must(t, os.WriteFile(path, []byte(secret), 0o600)) }
	put(secrets[0])
	n, log, _ := reloadableNode(t, fmt.Sprintf("[tenants.acme]\nprofile = \"bench\"\n[tenants.acme.keys]\nhs256 = %q\n", path))
	opens := func(want int) {
		t.Helper()
		for i, secret := range secrets {
			claims := jwt.MapClaims{"sub": "ann", "device": "phone", "exp": time.Now().Add(time.Hour).Unix()}
			token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(secret))
			must(t, err)
			_, err = client.Post(t.Context(), n.HTTPURL(), token, "Dialogs.List", []byte("{}"))
			if (err == nil) != (i == want) {
				t.Errorf("secret %d: %v; %d is the one that counts", i, err, want)
			}
		}
	}
	opens(0)
	put(secrets[1])
	n.pause = func(time.Duration) {
		put(secrets[2])
		n.pause = func(time.Duration) {}
	}
	n.Reload()
	opens(2)
	growing := secrets[0]
	put(growing)
	n.pause = func(time.Duration) {
		growing += "x"
		put(growing)
	}
	n.Reload()
	log.await(t, "key files keep changing")
	opens(2)
}

func TestReload_LogsAppliedAndPendingChanges(t *testing.T) {
	const before = `
[tenants.acme]
profile = "bench"
[tenants.acme.webhook]
url = "https://hooks.example.com/a"
secret = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="
[tenants.bolt]
profile = "bench"
[tenants.dusk]
profile = "bench"
`
	defer logLevel.Set(logLevel.Level())
	n, log, file := reloadableNode(t, before)
	after := strings.Replace(before, "/a\"", "/b\"", 1)
	after = strings.Replace(after, "[tenants.bolt]\nprofile = \"bench\"", "[tenants.bolt]\nprofile = \"dev\"", 1)
	after = strings.Replace(after, "[tenants.dusk]\nprofile = \"bench\"", "[tenants.cove]\nprofile = \"dev\"", 1)
	// Turning TLS on or off requires a restart.
	must(t, os.WriteFile(file, []byte("shutdown_timeout = \"7s\"\ntls.cert = \"a\"\ntls.key = \"b\"\n[log]\nlevel = \"warn\"\n"+after), 0o600))
	n.Reload()
	text := log.await(t, "setting=tls.key")
	for _, want := range []string{
		`msg="tenant keys unchanged" tenants=3`, `msg="webhook changed" tenant=acme`,
		`msg="log level changed" level=WARN`, "setting=shutdown_timeout", "setting=tenants.bolt.profile",
		"setting=tenants.cove", "setting=tenants.dusk", "setting=tls.cert", "setting=tls.key",
	} {
		if strings.Count(text, want) != 1 {
			t.Errorf("%q is not there once in\n%s", want, text)
		}
	}
	if lines := strings.Count(text, "setting="); lines != 6 || strings.Contains(text, "whsec") {
		t.Errorf("the log says\n%s", text)
	}
	n.Reload() // A reload without changes again reports the settings that require a restart.
	if text := log.await(t, "setting=tls.key"); strings.Count(text, "setting=") != 6 || strings.Contains(text, "webhook") {
		t.Errorf("then the log says\n%s", text)
	}
}

// A partly written configuration can be valid but list no keys. Falling back to the server's own key would lock out all
// users.
func TestReload_PartialConfigKeepsKeys(t *testing.T) {
	keys := newIssuer(t, "old", "new")
	jwks := filepath.Join(t.TempDir(), "jwks.json")
	keys.publish(t, jwks, "old")
	const half = "[tenants.acme]\nprofile = \"bench\"\n"
	n, log, file := reloadableNode(t, fmt.Sprintf("%s[tenants.acme.keys]\njwks = %q\n", half, jwks))
	call := func(key string) error {
		_, err := client.Post(t.Context(), n.HTTPURL(), keys.token(t, "ann", key), "Dialogs.List", []byte("{}"))
		return err
	}
	for _, text := range []string{half, "[tenants.bolt]\nprofile = \"bench\"\n", half} {
		must(t, os.WriteFile(file, []byte(text), 0o600))
		n.Reload()
		if err := call("old"); err != nil {
			t.Fatalf("after the configuration was\n%s: %v", text, err)
		}
	}
	log.await(t, "removing a tenant's keys requires a restart")

	keys.publish(t, jwks, "new") // The previously configured key file is still reloaded.
	n.Reload()
	must(t, call("new"))
	if call("old") == nil {
		t.Error("a key counts that was taken out of its file")
	}
}

// A webhook can be added and removed while the server runs, and so can its check and callbacks.
func TestReload_AddsAndRemovesWebhooks(t *testing.T) {
	const (
		none = "[tenants.acme]\nprofile = \"bench\"\n"
		hook = "[tenants.acme.webhook]\nurl = \"https://hooks.example.com/a\"\nsecret = \"whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=\"\n"
	)
	n, log, file := reloadableNode(t, none)
	number, _ := n.Host.Tenant("acme")
	for _, c := range []struct {
		cfg, says     string
		wants, checks bool
	}{
		{none + hook, `msg="webhook changed" tenant=acme`, true, false},
		{none + hook + "check = \"refuse\"\n", `msg="webhook changed" tenant=acme`, true, true},
		{none, `msg="webhook removed; events are no longer sent" tenant=acme`, false, false},
		{none + strings.Replace(hook, "webhook", "callbacks.1", 1) + "kind = \"pre\"\n", `msg="callbacks changed" tenant=acme`, false, true},
	} {
		must(t, os.WriteFile(file, []byte(c.cfg), 0o600))
		n.Reload()
		log.await(t, c.says)
		if got := n.Webhooks.Wants(number); got != c.wants {
			t.Errorf("after %q, events are wanted: %v", c.says, got)
		}
		if got := conversation.CheckEnabled.Of(n.Tenants.Policy(number)); got != c.checks || len(*n.restartDue.Load()) > 0 {
			t.Errorf("after %q, messages are checked: %v, and %q need a restart", c.says, got, *n.restartDue.Load())
		}
	}
}
