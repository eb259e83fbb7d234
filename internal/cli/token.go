package cli

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/internal/config"
	"kith.example/storage/keyring"
)

// TokenCmd issues a user token.
type TokenCmd struct {
	File    string   `name:"config" short:"c" placeholder:"FILE" help:"Server configuration file. Default: $$KITH_CONFIG, or /etc/kith/kith.toml if nothing else selects a server."`
	DataDir string   `name:"data-dir" placeholder:"DIR" help:"Server data directory (data_dir; default: data)."`
	Set     []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting. Can be repeated."`

	User   string `arg:"" help:"User ID (the token's subject). The user is created on first connection."`
	Device string `default:"cli" help:"Device ID. Use a different ID for each app installation."`
	Tenant string `placeholder:"NAME" help:"The user's tenant. Default: the only configured tenant."`
	TTL    string `name:"ttl" default:"24h" help:"Lifetime of the token, for example 30m, 24h or 7d."`
	Link   bool   `xor:"form" help:"Print a link that signs the user in to the web client, instead of the token."`
	JSON   bool   `name:"json" xor:"form" help:"Print the token and its claims as JSON."`

	SigningKey string `placeholder:"FILE" help:"Private key in PEM format, for a tenant that is configured with its public key."`
}

// Help returns the detailed help for `kith token`.
func (TokenCmd) Help() string {
	return "Examples:\n\n  curl -H \"Authorization: Bearer $(kith token ann)\" …\n  kith token ann --link\n\n" +
		"Prints only the token, so you can use it in scripts. The token is signed with <data-dir>/keys/<tenant>.key, " +
		"which the server creates on first start. A tenant with configured keys uses its keys.hs256 secret, or --signing-key. " +
		"For a tenant from kith tenant create, or if the key holders are unavailable, the running server signs the token. The audit log records each " +
		"token that is issued while the server runs."
}

// AfterApply is like AdminFlags.AfterApply.
func (c *TokenCmd) AfterApply() error {
	c.File = selectConfigFile(config.Flags{File: c.File, DataDir: c.DataDir, Set: c.Set}, systemConfigFile)
	return nil
}

// Run implements `kith token`.
func (c *TokenCmd) Run() error { return c.Execute(os.Stdout, os.Environ(), time.Now()) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *TokenCmd) Execute(out io.Writer, environ []string, now time.Time) error {
	cfg, err := config.Load(config.Flags{File: c.File, DataDir: c.DataDir, Set: c.Set}, environ)
	if err != nil {
		return err
	}
	signed, err := newSigner(cfg).sign(c, now)
	if err != nil {
		return err
	}
	if c.Link && !cfg.Web {
		return errors.New("the web client is turned off in the configuration (web = false)")
	}
	if err := c.audit(cfg, signed); errors.Is(err, errNotAudited) {
		fmt.Fprintln(os.Stderr, "warning:", err)
	} else if err != nil {
		return err
	}
	if c.Link {
		signed.Token = cfg.PublicURLOf(signed.Tenant) + tokenMark + signed.Token
	}
	if !c.JSON {
		_, err = fmt.Fprintln(out, signed.Token)
		return err
	}
	pretty := json.NewEncoder(out)
	pretty.SetIndent("", "  ")
	return pretty.Encode(signed)
}

var errNotAudited = errors.New("no server is running with this data directory, so the audit log does not record the token")

// audit records a token, unless the server did so when it signed the token.
func (c *TokenCmd) audit(cfg config.Config, signed signedToken) error {
	if signed.byServer {
		return nil
	}
	socket, running := runningSocket(cfg)
	if !running {
		return errNotAudited
	}
	if err := callSocket(socket, "/admin/audit/token", adminapi.TokenRequest{Tenant: signed.Tenant, User: c.User}, new(any)); err != nil {
		return fmt.Errorf("record the token in the audit log: %w", err)
	}
	return nil
}

// runningSocket returns the path of the operator socket, and whether a server listens on it.
func runningSocket(cfg config.Config) (socket string, running bool) {
	socket, err := cfg.OperatorSocket()
	return socket, err == nil && adminapi.CheckSocket(socket) == nil
}

// signerUnlockTimeout limits the wait for key holders if a running server can sign instead.
const signerUnlockTimeout = 3 * time.Second

// A signer issues tokens. It asks the key holders at most once, and is safe for concurrent use. It signs by itself
// if it can, so that it works with a stopped server and does not distort a load test.
type signer struct {
	cfg    config.Config
	unlock func() (*keyring.Keyring, error)
}

func newSigner(cfg config.Config) signer {
	return signer{cfg, sync.OnceValues(func() (*keyring.Keyring, error) {
		if cfg.Keyring != nil {
			return cfg.Keyring, nil
		}
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		if _, running := runningSocket(cfg); running {
			defer time.AfterFunc(signerUnlockTimeout, cancel).Stop()
		}
		err := cfg.Unlock(ctx)
		return cfg.Keyring, err
	})}
}

// A signedToken is like adminapi.Token, and records who signed it.
type signedToken struct {
	Token string `json:"token"`
	auth.Claims
	byServer bool
}

// issue returns a signed token. To issue many, share a signer.
func (c *TokenCmd) issue(cfg config.Config, now time.Time) (string, error) {
	return newSigner(cfg).issue(c, now)
}

// Issuer returns a function that issues tokens with c's tenant, device and TTL for any user. The function is
// safe for concurrent use, and unlocks the keyring at most once.
func (c *TokenCmd) Issuer(cfg config.Config) func(user string) (string, error) {
	tokens := newSigner(cfg)
	return func(user string) (string, error) {
		token := *c
		token.User = user
		return tokens.issue(&token, time.Now())
	}
}

func (s signer) issue(c *TokenCmd, now time.Time) (string, error) {
	signed, err := s.sign(c, now)
	return signed.Token, err
}

// sign uses the tenant's key file. It asks the running server for a stored tenant, or if it cannot decrypt the file.
func (s signer) sign(c *TokenCmd, now time.Time) (signed signedToken, err error) {
	ttl, ok := config.ParseDuration(c.TTL)
	if !ok || ttl < time.Second {
		return signed, fmt.Errorf("--ttl is %q; it must be a duration of at least 1s, such as 30m, 24h or 7d", c.TTL)
	}
	req := adminapi.TokenRequest{Tenant: c.Tenant, User: c.User, Device: c.Device, Seconds: int64(ttl.Seconds())}
	name, unknown := s.cfg.TenantNamed(c.Tenant)
	tenant := s.cfg.Tenants[name]
	if c.SigningKey != "" && !tenant.Keys.Set() {
		return signed, errors.Join(unknown, errors.New("--signing-key needs a tenant with keys in the configuration, such as keys.eddsa"))
	}
	if unknown != nil && c.Tenant != "" {
		return s.askServer(req, fmt.Errorf("%w; for a stored tenant", unknown))
	}
	if signed.Claims, err = c.claims(s.cfg, now, ttl); err != nil {
		return signed, err
	}
	if tenant.Keys.Set() {
		signed.Token, err = signAsBackend(tenant, c.SigningKey, signed.Claims)
		return signed, err
	}
	keys, err := s.unlock()
	if err == nil {
		signed.Token, err = signToken(s.cfg.DataDir, keys, signed.Claims)
		if !errors.Is(err, keyring.ErrUnknownKey) { // Otherwise, the server has rotated the data key since the unlock.
			return signed, err
		}
	}
	req.Tenant = signed.Tenant
	return s.askServer(req, fmt.Errorf("%w; to sign without the keyring", err))
}

// askServer lets the running server sign. reason begins the error if no server is running.
func (s signer) askServer(req adminapi.TokenRequest, reason error) (signedToken, error) {
	signed := signedToken{byServer: true}
	socket, running := runningSocket(s.cfg)
	if !running {
		return signed, fmt.Errorf("%w, a server must be running with data directory %s", reason, s.cfg.DataDir)
	}
	err := callSocket(socket, "/admin/token", req, &signed)
	return signed, err
}

// claims validates the flags and builds the token's claims.
func (c *TokenCmd) claims(cfg config.Config, now time.Time, ttl time.Duration) (auth.Claims, error) {
	name, err := cfg.TenantNamed(c.Tenant)
	if err != nil {
		return auth.Claims{}, err
	}
	tenant := cfg.Tenants[name]
	if most := entity.TokenMaxTTL.Of(&tenant.Policy); ttl > most {
		return auth.Claims{}, fmt.Errorf("--ttl is %v; tenant %s accepts at most %v (token_max_ttl in its policy)", ttl, name, most)
	}
	return auth.Claims{
		User: c.User, Tenant: name, Device: c.Device, Audience: tenant.Audience,
		IssuedAt: now.Unix(), Expires: now.Add(ttl).Unix(),
	}, nil
}

// subject returns a token's user ID without verifying the signature.
func subject(token string) (string, error) {
	var claims auth.Claims
	parts := strings.Split(token, ".")
	if len(parts) == 3 {
		text, err := base64.RawURLEncoding.DecodeString(parts[1])
		if err == nil && json.Unmarshal(text, &claims) == nil && claims.User != "" {
			return claims.User, nil
		}
	}
	return "", usage("the token is invalid: it has no user ID")
}

// signToken signs claims with the tenant's key from the data directory.
func signToken(dataDir string, keys *keyring.Keyring, claims auth.Claims) (string, error) {
	path := auth.OwnKeyPath(dataDir, claims.Tenant)
	private, err := auth.ReadOwnKey(keys, path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("no key for tenant %s at %s; start the server with this data directory to create it", claims.Tenant, path)
	}
	if err != nil {
		return "", err
	}
	return auth.Mint(private, claims)
}
