package cli

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/gateway/auth"
	"kith/gateway/httpapi"
	"kith/internal/config"
)

// TokenCmd issues a user token signed with the server-generated key. It works only for tenants without
// configured keys.
type TokenCmd struct {
	File    string   `name:"config" short:"c" placeholder:"FILE" help:"Server configuration file. Default: $$KITH_CONFIG."`
	DataDir string   `name:"data-dir" placeholder:"DIR" help:"Server data directory (data_dir; default: data)."`
	Set     []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting. Can be repeated."`

	User   string `arg:"" help:"User ID (the token's subject). The user is created on first connection."`
	Device string `default:"cli" help:"Device ID. Use a different ID for each app installation."`
	Tenant string `placeholder:"NAME" help:"The user's tenant. Default: the only configured tenant."`
	TTL    string `name:"ttl" default:"24h" help:"Lifetime of the token, for example 30m, 24h or 7d."`
	Link   bool   `xor:"form" help:"Print a link that signs the user in to the web client, instead of the token."`
	JSON   bool   `name:"json" xor:"form" help:"Print the token and its claims as JSON."`
}

// Help returns the detailed help for `kith token`.
func (TokenCmd) Help() string {
	return "Examples:\n\n  curl -H \"Authorization: Bearer $(kith token ann)\" …\n  kith token ann --link\n\n" +
		"Prints only the token, so you can use it in scripts. The token is signed with <data-dir>/keys/<tenant>.key, " +
		"which the server creates on first start. If the tenant has configured keys, sign tokens with your own key instead. " +
		"For a tenant from kith tenant create, the running server signs the token. The audit log records each " +
		"token that is issued while the server runs."
}

// Run implements `kith token`.
func (c *TokenCmd) Run() error { return c.Execute(os.Stdout, os.Environ(), time.Now()) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *TokenCmd) Execute(out io.Writer, environ []string, now time.Time) error {
	cfg, err := config.Load(config.Flags{File: c.File, DataDir: c.DataDir, Set: c.Set}, environ)
	if err != nil {
		return err
	}
	signed, err := c.sign(cfg, now)
	if err != nil {
		return err
	}
	if c.Link && !cfg.Web {
		return errors.New("the web client is turned off in the configuration (web = false)")
	}
	if err := c.audit(cfg); errors.Is(err, errNotAudited) {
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

// audit records a token that sign created without the server.
func (c *TokenCmd) audit(cfg config.Config) error {
	tenant, unknown := cfg.TenantNamed(c.Tenant)
	if unknown != nil {
		return nil // The server records a stored tenant's token when it signs it.
	}
	socket, err := cfg.OperatorSocket()
	if err != nil || httpapi.CheckSocket(socket) != nil {
		return errNotAudited
	}
	if err := callSocket(socket, "/admin/audit/token", httpapi.TokenRequest{Tenant: tenant, User: c.User}, new(any)); err != nil {
		return fmt.Errorf("record the token in the audit log: %w", err)
	}
	return nil
}

// issue returns a signed token.
func (c *TokenCmd) issue(cfg config.Config, now time.Time) (string, error) {
	signed, err := c.sign(cfg, now)
	return signed.Token, err
}

// sign returns a token and its claims. Only the running server can sign for a stored tenant.
func (c *TokenCmd) sign(cfg config.Config, now time.Time) (signed httpapi.Token, err error) {
	ttl, ok := config.ParseDuration(c.TTL)
	if !ok || ttl < time.Second {
		return signed, fmt.Errorf("--ttl is %q; it must be a duration of at least 1s, such as 30m, 24h or 7d", c.TTL)
	}
	if _, unknown := cfg.TenantNamed(c.Tenant); unknown != nil && c.Tenant != "" {
		socket, err := cfg.OperatorSocket()
		if err != nil || httpapi.CheckSocket(socket) != nil {
			return signed, fmt.Errorf("%w; for a stored tenant, a server must be running with data directory %s", unknown, cfg.DataDir)
		}
		req := httpapi.TokenRequest{Tenant: c.Tenant, User: c.User, Device: c.Device, Seconds: int64(ttl.Seconds())}
		err = callSocket(socket, "/admin/token", req, &signed)
		return signed, err
	}
	if signed.Claims, err = c.claims(cfg, now, ttl); err == nil {
		signed.Token, err = signToken(cfg, signed.Claims)
	}
	return signed, err
}

// claims validates the flags and builds the token's claims.
func (c *TokenCmd) claims(cfg config.Config, now time.Time, ttl time.Duration) (auth.Claims, error) {
	name, err := cfg.TenantNamed(c.Tenant)
	if err != nil {
		return auth.Claims{}, err
	}
	tenant := cfg.Tenants[name]
	if tenant.Keys.Set() {
		return auth.Claims{}, fmt.Errorf("keys are configured for tenant %s; sign its tokens with your own key instead", name)
	}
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
func signToken(cfg config.Config, claims auth.Claims) (string, error) {
	path := auth.OwnKeyPath(cfg.DataDir, claims.Tenant)
	private, err := auth.ReadOwnKey(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("no key for tenant %s at %s; start the server with this data directory to create it", claims.Tenant, path)
	}
	if err != nil {
		return "", err
	}
	return auth.Mint(private, claims)
}
