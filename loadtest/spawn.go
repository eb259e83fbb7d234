package loadtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"kith.example/gateway/auth"
	"kith.example/gateway/certs"
	"kith.example/internal/config"
)

const (
	// Tenant is the tenant under test on a server that this package starts.
	Tenant = "bench"
	// tokenTTL is longer than any run.
	tokenTTL = 24 * time.Hour
	// stopTimeout is how long a child process gets to exit before it is killed.
	stopTimeout = 20 * time.Second
	// defaultHTTPConns is the default http.max_conns of a spawned server. Only the files workload needs more.
	defaultHTTPConns = 16
)

// A Child is a server process spawned by this package. The caller must call Stop.
type Child struct {
	Server
	options
	gateway  bool
	env      []string // default environment variables
	process  *exec.Cmd
	input    io.Closer
	dir      string // contains its store; Stop deletes it
	settings []string
	tlsArgs  []string // the result of certify
	grown    []*Child // the other nodes of its cluster, and its gateways
	voters   int      // of each replica set; 0 before Grow
}

// options holds the arguments of Spawn that each start of the process needs.
type options struct {
	program     string
	connections int
	raw         bool
}

// start runs program and decodes its JSON readiness message into ready. The process's own environment overrides env.
func start(ctx context.Context, ready any, env []string, program string, args ...string) (c *Child, err error) {
	// This does not use CommandContext, because the child has to be stopped gracefully.
	cmd := exec.Command(program, args...)
	cmd.Env = append(env, os.Environ()...)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Shield the child from Ctrl-C; Stop shuts it down.
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	c = &Child{process: cmd, input: input}
	c.PID = cmd.Process.Pid
	stop := context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() }) // Unblocks Decode.
	defer stop()
	if err := json.NewDecoder(out).Decode(ready); err != nil {
		return nil, errors.Join(fmt.Errorf("no readiness message: %w", err), c.Stop())
	}
	return c, nil
}

// Spawn starts `program serve` with a new durable store under dir, or under os.TempDir if dir is empty.
// connections is the server's connection limit. raw selects raw TCP instead of WebSocket, and secure
// enables TLS. Each setting has the form KEY=VALUE.
func Spawn(ctx context.Context, program, dir string, connections int, raw, secure bool, settings ...string) (c *Child, err error) {
	c = &Child{options: options{program, connections, raw}, settings: settings}
	c.TLS = secure
	c.Restart = func(ctx context.Context) error {
		if err := c.end(); err != nil {
			return err
		}
		return c.serve(ctx)
	}
	if err := c.create(ctx, dir); err != nil {
		return nil, err
	}
	return c, nil
}

// create starts the process with a new directory under parent.
func (c *Child) create(ctx context.Context, parent string) (err error) {
	if c.dir, err = os.MkdirTemp(parent, "kith-load-"); err != nil {
		return fmt.Errorf("create the server's data directory: %w", err)
	}
	if err := c.serve(ctx); err != nil {
		return errors.Join(fmt.Errorf("start a server: %w", err), os.RemoveAll(c.dir))
	}
	return nil
}

// SpawnedSettings returns the settings that Spawn always applies, apart from addresses and connection
// limits.
func SpawnedSettings() []string {
	return []string{"tenants." + Tenant + ".profile=bench", fmt.Sprint("http.max_conns=", defaultHTTPConns)}
}

// serve starts the server process and records its addresses.
func (c *Child) serve(ctx context.Context) error {
	data := filepath.Join(c.dir, "data")
	var ready struct{ WebSocket, HTTP, TCP, Internal string }
	args := []string{"serve", "--json", "--data-dir", data, "--log-level", "error",
		"--listen-http", "127.0.0.1:0", "--listen-internal", "127.0.0.1:0", "--set", "listen.ws=127.0.0.1:0",
		"--set", fmt.Sprint("max_connections=", c.connections), "--set", fmt.Sprint("max_unauthenticated=", c.connections)}
	if c.gateway {
		args[0] = "gateway"
	}
	if c.raw {
		args = append(args, "--set", "listen.tcp=127.0.0.1:0")
	}
	for _, setting := range append(SpawnedSettings(), c.settings...) {
		args = append(args, "--set", setting)
	}
	if c.TLS {
		files, err := c.certify()
		if err != nil {
			return err
		}
		args = append(args, files...)
	}
	started, err := start(ctx, &ready, c.env, c.program, args...)
	if err != nil {
		return err
	}
	c.process = started.process
	c.input = started.input
	c.PID = started.PID
	c.URL, c.HTTP = ready.WebSocket, ready.HTTP
	if !c.gateway { // Server.request needs an operator socket.
		c.Internal = ready.Internal
	}
	at := ready.WebSocket
	if c.raw {
		at = ready.TCP
	}
	if err := c.reach(at, data); err != nil {
		return errors.Join(err, c.end())
	}
	return nil
}

// certify creates a self-signed certificate and returns the server arguments that use it. A restart keeps the
// certificate, because TLS tickets depend on it.
func (c *Child) certify() (args []string, err error) {
	if c.tlsArgs != nil {
		return c.tlsArgs, nil
	}
	cert, key, err := certs.SelfSigned(tokenTTL)
	if err != nil {
		return nil, err
	}
	for name, pem := range map[string][]byte{"cert": cert, "key": key} {
		file := filepath.Join(c.dir, name+".pem")
		if err := os.WriteFile(file, pem, 0o600); err != nil {
			return nil, fmt.Errorf("write the server's certificate: %w", err)
		}
		args = append(args, "--set", "tls."+name+"="+file)
	}
	c.tlsArgs = args
	return args, nil
}

// reach sets Address from the URL where, and a node's Token from the key in its data directory.
func (c *Child) reach(where, data string) error {
	at, err := url.Parse(where)
	if err != nil {
		return fmt.Errorf("parse the server's URL: %w", err)
	}
	c.Address = at.Host
	if c.gateway {
		return nil
	}
	c.TokensOf = func(tenant string) (func(string) (string, error), error) { return tokensOf(tenant, data, c.settings) }
	c.Token, err = c.TokensOf(Tenant)
	return err
}

// Tokens returns a Server.Token function that signs with the bench tenant's key from a data directory.
// It finds the key holders in the environment and in settings, which have the form KEY=VALUE.
func Tokens(data string, settings ...string) (func(user string) (string, error), error) {
	return tokensOf(Tenant, data, settings)
}

func tokensOf(tenant, data string, settings []string) (func(user string) (string, error), error) {
	cfg, err := config.Load(config.Flags{DataDir: data, Set: append(SpawnedSettings(), settings...)}, os.Environ())
	if err == nil {
		err = cfg.Unlock(context.Background())
	}
	if err != nil {
		return nil, err
	}
	key, err := auth.ReadOwnKey(cfg.Keyring, auth.OwnKeyPath(data, tenant))
	if err != nil {
		return nil, err
	}
	return func(user string) (string, error) {
		now := time.Now()
		return auth.Mint(key, auth.Claims{
			User: user, Tenant: tenant, Device: "load", IssuedAt: now.Unix(), Expires: now.Add(tokenTTL).Unix(),
		})
	}, nil
}

// SpawnEcho starts an echo server with `program load echo-server`. For syncDir, see echo.Serve.
func SpawnEcho(ctx context.Context, program, syncDir string) (*Child, error) {
	var ready struct{ Address string }
	c, err := start(ctx, &ready, nil, program, "load", "echo-server", "--sync-dir="+syncDir)
	if err != nil {
		return nil, fmt.Errorf("start an echo server: %w", err)
	}
	c.Address = ready.Address
	return c, nil
}

// Stop stops the server, waits for it and deletes its store.
func (c *Child) Stop() (err error) {
	for _, node := range c.grown { // Kill them: without a quorum, a graceful shutdown would block.
		_ = node.process.Process.Kill() // Its data is discarded.
	}
	for _, node := range c.grown {
		_ = node.process.Wait()
		err = errors.Join(err, os.RemoveAll(node.dir))
	}
	if c.grown == nil {
		err = c.end()
	} else {
		_ = c.process.Process.Kill() // Its data is discarded.
		_ = c.process.Wait()
	}
	if c.dir != "" {
		err = errors.Join(err, os.RemoveAll(c.dir))
	}
	return err
}

// end shuts the server down gracefully and waits for it to exit.
func (c *Child) end() error {
	killer := time.AfterFunc(stopTimeout, func() { _ = c.process.Process.Kill() }) // It may have exited already.
	defer killer.Stop()
	err := errors.Join(c.input.Close(), c.process.Process.Signal(syscall.SIGTERM))
	if errors.Is(err, os.ErrProcessDone) {
		err = nil
	}
	if ended := c.process.Wait(); ended != nil && !strings.Contains(ended.Error(), "terminated") {
		err = errors.Join(err, fmt.Errorf("the server exited with an error: %w", ended))
	}
	return err
}
