package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"kith/gateway/client"
	"kith/gateway/httpapi"
	"kith/internal/config"
)

// AdminFlags select the server for the operator's commands.
type AdminFlags struct {
	File string   `name:"config" short:"c" placeholder:"FILE" help:"Configuration file of the server, for its internal address and its data folder. Default: $$KITH_CONFIG, or none."`
	Set  []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Any setting of the server by its key. Can be repeated."`
	Addr string   `placeholder:"HOST:PORT" help:"Internal address of the server (listen.internal; default: 127.0.0.1:8002)."`
}

// call sends a request with a JSON body to the internal listener, and decodes the response
// into answer.
func (f *AdminFlags) call(ctx context.Context, verb, path string, body, answer any) (err error) {
	resp, err := f.send(ctx, verb, path, body)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, httpapi.MaxAdminBytes))
	if err != nil {
		return fmt.Errorf("read the server's answer: %w", err)
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return fmt.Errorf("read the server's answer: %w", err)
	}
	return nil
}

// send sends a request to the internal listener, and returns the response if it is no refusal.
func (f *AdminFlags) send(ctx context.Context, verb, path string, body any) (*http.Response, error) {
	address, err := f.address()
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(body)
	if err != nil {
		return nil, fmt.Errorf("encode the request: %w", err)
	}
	r, err := http.NewRequestWithContext(ctx, verb, "http://"+address+path, bytes.NewReader(text))
	if err != nil {
		return nil, usage(fmt.Sprintf("--addr %s is invalid; an example is 127.0.0.1:8002", f.Addr))
	}
	r.Header.Set("Content-Type", "application/json")
	resp, err := httpapi.OperatorClient(f.namedDataDir()).Do(r)
	if err != nil {
		return nil, fmt.Errorf("connect to the server at its internal address: %w", client.Cause(err))
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	text, err = io.ReadAll(io.LimitReader(resp.Body, httpapi.MaxAdminBytes))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, fmt.Errorf("read the server's answer: %w", err)
	}
	return nil, refusal(client.Problem(resp, text))
}

func (f *AdminFlags) cfg() (config.Config, error) {
	return config.Load(config.Flags{File: f.File, Set: f.Set}, os.Environ())
}

// namedDataDir returns the data folder, or "" if nobody has named it or a file of settings: whoever may
// write to the working directory can own the default one.
func (f *AdminFlags) namedDataDir() string {
	cfg, _ := f.cfg() // With --addr it may be missing. Then only the caller's own server is believed.
	if f.File == "" && os.Getenv(config.EnvPrefix+"CONFIG") == "" && !filepath.IsAbs(cfg.DataDir) {
		return ""
	}
	return cfg.DataDir
}

// address returns the internal address of the server.
func (f *AdminFlags) address() (string, error) {
	address := strings.TrimSuffix(strings.TrimPrefix(f.Addr, "http://"), "/")
	if address == "" {
		cfg, err := f.cfg()
		if err != nil {
			return "", err
		}
		address = cfg.Listen.Internal
	}
	if host, port, err := net.SplitHostPort(address); err == nil {
		if ip := net.ParseIP(host); host == "" || host == "localhost" || ip.IsUnspecified() {
			address = net.JoinHostPort("127.0.0.1", port) // It listens on all addresses of this machine.
		}
	}
	return address, nil
}
