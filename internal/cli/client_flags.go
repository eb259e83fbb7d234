package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	"kith.example/gateway/client"
	"kith.example/gateway/wire"
	"kith.example/internal/config"
)

// ClientFlags select the server to connect to and the user to act as.
type ClientFlags struct {
	File    string   `name:"config" short:"c" placeholder:"FILE" help:"Server configuration file, used to find addresses and keys. Default: $$KITH_CONFIG."`
	DataDir string   `name:"data-dir" placeholder:"DIR" help:"Server data directory, used by --as (data_dir; default: data)."`
	Set     []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting. Can be repeated."`

	Addr   string `placeholder:"ADDRESS" help:"Server URL: http://host:port, ws://host:port or tcp://host:port. Default: the configured local address."`
	As     string `placeholder:"USER" help:"Act as this user. Works only on the server's machine. Default: use the token in $$KITH_TOKEN."`
	Device string `default:"cli" help:"Device ID to use with --as."`
	Tenant string `placeholder:"NAME" help:"Tenant to use with --as. Default: the only configured tenant."`

	// Token overrides KITH_TOKEN. It is not a flag because command lines are visible to every user on the
	// machine.
	Token string `kong:"-"`
}

// callTTL is the lifetime of tokens for --as. A new one is issued for each connection.
const callTTL = "1h"

func (f *ClientFlags) cfg() (config.Config, error) {
	return config.Load(config.Flags{File: f.File, DataDir: f.DataDir, Set: f.Set}, os.Environ())
}

// token returns the supplied token, or issues one for the --as user.
func (f *ClientFlags) token() (string, error) {
	given := f.Token
	if given == "" && f.As == "" {
		given = os.Getenv(config.EnvToken)
	}
	switch {
	case given != "":
		return given, nil
	case f.As == "":
		return "", usage("specify a user: pass --as USER on the server's machine, or set a token in " + config.EnvToken)
	}
	cfg, err := f.cfg()
	if err != nil {
		return "", err
	}
	if _, running := runningSocket(cfg); f.Addr == "" && !running { // Another process could be listening on the server's port.
		return "", fmt.Errorf("no server is running with data directory %s; start one, or pass --addr", cfg.DataDir)
	}
	if f.Addr == "" {
		if err := (&AdminFlags{File: f.File, DataDir: cfg.DataDir, Set: f.Set}).RefuseWrongServer(); err != nil {
			return "", err
		}
	}
	cmd := TokenCmd{Tenant: f.Tenant, User: f.As, Device: f.Device, TTL: callTTL}
	signed, err := newSigner(cfg).sign(&cmd, time.Now())
	if err != nil {
		return "", err
	}
	if err := cmd.audit(cfg, signed); err != nil && !errors.Is(err, errNotAudited) { // With --addr, the server can be remote.
		return "", err
	}
	return signed.Token, nil
}

// address returns the server's URL. Without --addr, it uses the configured listener for scheme, which is
// "http" or "ws".
func (f *ClientFlags) address(scheme string) (*url.URL, error) {
	given := f.Addr
	if given == "" {
		cfg, err := f.cfg()
		if err != nil {
			return nil, err
		}
		at := cfg.Listen.ForHTTP()
		if scheme == "ws" {
			at = cfg.Listen.WS
		}
		given = cfg.URLOf(scheme, config.OnThisMachine(at))
	}
	if !strings.Contains(given, "://") {
		given = scheme + "://" + given
	}
	u, err := url.Parse(given)
	if err != nil || u.Host == "" {
		return nil, usage(fmt.Sprintf("invalid --addr %s; use a URL such as http://127.0.0.1:8000 or ws://127.0.0.1:8000", given))
	}
	u.Host = config.OnThisMachine(u.Host)
	u.Path = strings.TrimSuffix(u.Path, "/")
	if (u.Scheme == "ws" || u.Scheme == "wss") && u.Path == "" {
		u.Path = wire.SocketPath
	}
	return u, nil
}

// call calls a method with a JSON request, over HTTP, WebSocket or TCP.
func (f *ClientFlags) call(ctx context.Context, method string, request []byte) ([]byte, error) {
	u, err := f.address("http")
	if err != nil {
		return nil, err
	}
	token, err := f.token()
	if err != nil {
		return nil, err
	}
	switch u.Scheme {
	case "http", "https":
		return client.Post(ctx, u.String(), token, method, request)
	case "ws", "wss", "tcp", "tls":
		c, err := client.Dial(ctx, client.Config{URL: u.String(), Token: token, App: "kith call"})
		if err != nil {
			return nil, err
		}
		defer c.Close()
		return c.CallJSON(ctx, method, request)
	default:
		return nil, usage(fmt.Sprintf("invalid --addr %s; the scheme must be http, https, ws, wss, tcp or tls", u))
	}
}

// A codedError is an error with an exit code for the program.
type codedError struct {
	error
	code int
}

func (e codedError) Unwrap() error { return e.error }

// usage returns an error that exits with exitUsage.
func usage(sentence string) error { return codedError{errors.New(sentence), exitUsage} }

// wrapServerError prefixes a server error with the name of its code and assigns exitRefused, so that scripts can
// distinguish it from a connection error. Other errors are returned unchanged.
func wrapServerError(err error) error {
	var refused *client.Error
	if !errors.As(err, &refused) {
		return err
	}
	name := refused.Name()
	if name == "" {
		name = fmt.Sprint("code ", refused.Code)
	}
	return codedError{fmt.Errorf("%s: %w", name, err), exitRefused}
}

// ExitCode returns the process exit code for err.
func ExitCode(err error) int {
	var coded codedError
	if errors.As(err, &coded) {
		return coded.code
	}
	return exitError
}
