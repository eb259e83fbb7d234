package main

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

const serverConfig = `
log.level = "warn"
listen = { ws = "127.0.0.1:0", internal = "127.0.0.1:0" }
storage = { cache_bytes = "16MiB", mem_table_bytes = "8MiB", min_free_bytes = 0 }
backup.dir = "backups"

[tenants.main]
profile = "dev"
keys.hs256 = "main.secret"
push.fcm.key_file = "fcm.json"

[tenants.accounts]
profile = "dev"
accounts = "kith"
policy = { token_leeway = "0s", access_token_ttl = "3s" }

[tenants.other]
profile = "dev"
keys.hs256 = "other.secret"

[tenants.main.policy]
token_leeway = "0s"
link_previews = false
spam_detection = false
`

// One of these policies is appended to serverConfig.
const (
	// smallPolicy lets scenarios reach the limits with little data.
	smallPolicy = "large_above = 6\nsmall_below = 5\npage_items = 20"
	// encryptingPolicy also encrypts direct chats.
	encryptingPolicy = smallPolicy + "\nencrypt_directs = true"
	// phonePolicy keeps the default limits, so that the measured traffic is realistic.
	phonePolicy = "message_requests = false"
)

// longTTL is the default lifetime of a token. It outlasts every clock offset in the scenarios.
const longTTL = 90 * 24 * time.Hour

// server is a real Kith server. Its ports change on each start.
type server struct {
	dir, binary, secret string
	encrypts            bool // Its direct chats, and the runner's groups, are end-to-end encrypted.
	process             *exec.Cmd
	log                 trace
	urls                atomic.Pointer[serverURLs]
	accountTokens       sync.Map               // By user ID. See addAccountUser.
	key                 atomic.Pointer[string] // See serverKey.
}

type serverURLs struct{ HTTP, Internal string }

// fcmKey lets the server accept FCM tokens. Its token_uri is a closed port, so nothing reaches Google.
var fcmKey = sync.OnceValue(func() string {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	return encode(object{"project_id": "test", "client_email": "test@example.org", "token_uri": "https://127.0.0.1:1", "private_key": string(text)})
})

func newServer(ctx context.Context, parent, policy string) (s *server, err error) {
	s = &server{secret: rand.Text() + rand.Text(), encrypts: policy == encryptingPolicy}
	if s.binary, err = filepath.Abs(*kithBinary); err != nil {
		return nil, err
	}
	if s.dir, err = os.MkdirTemp(parent, "server-"); err != nil {
		return nil, err
	}
	files := map[string]string{"kith.toml": serverConfig + policy, "main.secret": s.secret + "main", "other.secret": s.secret + "other", "fcm.json": fcmKey()}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
			return nil, err
		}
	}
	return s, s.start(ctx)
}

func (s *server) start(ctx context.Context) error {
	process := s.command(ctx, "serve", "--json")
	stdout, err := process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return fmt.Errorf("start the server: %w", err)
	}
	s.process = process
	defer time.AfterFunc(max(*timeout, time.Minute), func() { stdout.Close() }).Stop()
	var urls serverURLs
	if err := json.NewDecoder(stdout).Decode(&urls); err != nil {
		s.kill()
		return fmt.Errorf("start the server: %w\n%s", err, &s.log)
	}
	s.urls.Store(&urls)
	return nil
}

func (s *server) kill() {
	// Another server may get the freed port.
	s.urls.Store(&serverURLs{HTTP: "http://127.0.0.1:1"})
	_ = s.process.Process.Kill() // It may have exited.
	_ = s.process.Wait()         // It reports the signal.
}

func (s *server) backUp(ctx context.Context) error {
	return s.run(ctx, "backup", "saved", "--addr", strings.TrimPrefix(s.urls.Load().Internal, "http://"))
}

// restore restarts the server from its backup. If endSessions is set, it marks the restore as one that lacks its log.
func (s *server) restore(ctx context.Context, endSessions bool) error {
	s.kill()
	if err := os.Rename(filepath.Join(s.dir, "data"), filepath.Join(s.dir, "old")); err != nil {
		return err
	}
	if err := s.run(ctx, "restore", "backups/saved", "data", "--key-file", "old/keys/_encryption.key"); err != nil {
		return err
	}
	if endSessions {
		now := []byte(time.Now().Format(time.RFC3339))
		if err := os.WriteFile(filepath.Join(s.dir, "data", "incomplete-restore.txt"), now, 0o600); err != nil {
			return err
		}
	}
	if err := s.start(ctx); err != nil {
		return err
	}
	for user := range s.accountTokens.Range { // The restore may have revoked the runner's own tokens.
		if err := s.addAccountUser(ctx, user.(string)); err != nil {
			return err
		}
	}
	return nil
}

func (s *server) run(ctx context.Context, args ...string) error {
	if err := s.command(ctx, args...).Run(); err != nil {
		return fmt.Errorf("kith %s: %w\n%s", args[0], err, &s.log)
	}
	return nil
}

func (s *server) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.binary, args...)
	cmd.Dir = s.dir
	cmd.Stderr = &s.log
	cmd.Env = []string{"KITH_CONFIG=kith.toml", "HOME=" + s.dir}
	return cmd
}

func (s *server) socketURL() string {
	return "ws" + strings.TrimPrefix(s.urls.Load().HTTP, "http") + "/connection/websocket"
}

// addAccountUser lets the runner act as a user of the tenant with built-in sign-in, whose key only the server has.
func (s *server) addAccountUser(ctx context.Context, user string) error {
	token, err := s.command(ctx, "token", "--tenant", "accounts", "--", user).Output()
	if err != nil {
		return fmt.Errorf("kith token: %w\n%s", err, &s.log)
	}
	s.accountTokens.Store(user, strings.TrimSpace(string(token)))
	return nil
}

// serverKey returns a key of the main tenant that can write as any user.
func (s *server) serverKey(ctx context.Context) (string, error) {
	if s.key.Load() == nil {
		addr := strings.TrimPrefix(s.urls.Load().Internal, "http://")
		key, err := s.command(ctx, "key", "create", newUser("agent"), "--tenant", "main", "--scope", "write", "--addr", addr).Output()
		if err != nil {
			return "", fmt.Errorf("kith key create: %w\n%s", err, &s.log)
		}
		s.key.Store(new(strings.TrimSpace(string(key))))
	}
	return *s.key.Load(), nil
}

// identity is the subject of a token.
type identity struct{ tenant, user, device string }

func (s *server) token(id identity, expires time.Time) string {
	if token, ok := s.accountTokens.Load(id.user); ok {
		return token.(string)
	}
	claims := jwt.MapClaims{"tenant": id.tenant, "sub": id.user, "device": id.device, "iat": time.Now().Unix(), "exp": expires.Unix()}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(s.secret + id.tenant))
	if err != nil {
		panic(err)
	}
	return token
}
