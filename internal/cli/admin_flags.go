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
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage"
)

// AdminFlags select the server that an operator command connects to.
type AdminFlags struct {
	File    string   `name:"config" short:"c" placeholder:"FILE" help:"Server configuration file, used to find the internal address and data directory. Default: $$KITH_CONFIG, or /etc/kith/kith.toml if nothing else selects a server."`
	DataDir string   `name:"data-dir" placeholder:"DIR" help:"Server data directory (data_dir). The command fails if the server uses a different directory."`
	Set     []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting. Can be repeated."`
	Addr    string   `placeholder:"HOST:PORT" help:"Internal address of the server (listen.internal; default: 127.0.0.1:8002)."`
}

// AfterApply implements a Kong hook that selects the installed server by default.
func (f *AdminFlags) AfterApply() error {
	if f.Addr == "" {
		f.File = selectConfigFile(f.configFlags(), systemConfigFile)
	}
	return nil
}

// selectConfigFile returns the installed server's configuration file, if it exists. It returns flags.File instead
// if the flags, the environment or a store in ./data select another server.
func selectConfigFile(flags config.Flags, installed string) string {
	if hasConfigFile(flags.File) || config.IsSet("data_dir", flags, os.Environ()) || pathExists(filepath.Join("data", datadir.Store)) {
		return flags.File
	}
	if _, err := os.Stat(installed); errors.Is(err, os.ErrNotExist) {
		return ""
	}
	return installed
}

// hasConfigFile reports whether the --config flag or the environment names a configuration file.
func hasConfigFile(flag string) bool { return flag != "" || os.Getenv(config.EnvPrefix+"CONFIG") != "" }

// call sends a request with a JSON body to the internal listener, and decodes the response
// into answer.
func (f *AdminFlags) call(ctx context.Context, verb, path string, body, answer any) error {
	resp, err := f.send(ctx, verb, path, body)
	if err != nil {
		return err
	}
	return readAnswer(resp, answer)
}

// callSocket is like call for a POST request to the operator socket at a known path.
func callSocket(socket, path string, body, answer any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("encode the request: %w", err)
	}
	resp, err := adminapi.SocketClient(socket).Post("http://localhost"+path, "application/json", bytes.NewReader(text))
	if err != nil {
		return fmt.Errorf("connect to the operator socket: %w", client.Cause(err))
	}
	return readAnswer(resp, answer)
}

// readAnswer decodes a JSON response into answer, and closes it.
func readAnswer(resp *http.Response, answer any) (err error) {
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, adminapi.MaxAdminBytes))
	if err != nil {
		return fmt.Errorf("read the server's response: %w", err)
	}
	if resp.StatusCode != http.StatusOK {
		return wrapServerError(client.Problem(resp, text))
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return fmt.Errorf("read the server's response: %w", err)
	}
	return nil
}

// send sends a request to the internal listener. It converts any status other than 200 to an error.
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
		return nil, usage(fmt.Sprintf("invalid --addr %s; use HOST:PORT, such as 127.0.0.1:8002", f.Addr))
	}
	r.Header.Set("Content-Type", "application/json")
	dataDir, err := f.namedDataDir()
	if err != nil {
		return nil, err
	}
	r.Header.Set(adminapi.DataDirHeader, url.PathEscape(dataDir))
	resp, err := adminapi.OperatorClient(dataDir).Do(r)
	if err != nil {
		return nil, fmt.Errorf("connect to the server at its internal address: %w", client.Cause(err))
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	text, err = io.ReadAll(io.LimitReader(resp.Body, adminapi.MaxAdminBytes))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, fmt.Errorf("read the server's response: %w", err)
	}
	if resp.StatusCode == http.StatusMisdirectedRequest {
		return nil, fmt.Errorf("%w: %w", errWrongServer, wrapServerError(client.Problem(resp, text)))
	}
	return nil, wrapServerError(client.Problem(resp, text))
}

var errWrongServer = errors.New("wrong server")

// serverCheckTimeout is the timeout for RefuseWrongServer's local request.
const serverCheckTimeout = 10 * time.Second

// RefuseWrongServer returns an error if the running server uses a different data directory than the
// operator specified. Commands that connect as a user need this check because a restored copy accepts the
// same tokens as the original. Other failures are ignored, since those commands do not require the
// internal listener.
func (f *AdminFlags) RefuseWrongServer() error {
	ctx, cancel := context.WithTimeout(context.Background(), serverCheckTimeout)
	defer cancel()
	if err := f.call(ctx, http.MethodGet, "/version", nil, new(any)); errors.Is(err, errWrongServer) {
		return err
	}
	return nil
}

func (f *AdminFlags) cfg() (config.Config, error) { return config.Load(f.configFlags(), os.Environ()) }

func (f *AdminFlags) configFlags() config.Flags {
	return config.Flags{File: f.File, DataDir: f.DataDir, Set: f.Set}
}

// namedDataDir returns the absolute path of the data directory that the operator specified, or "". A
// configuration file without data_dir implies the default directory, if it contains a store. Otherwise the
// default is not trusted, because anyone with write access to the working directory could have created it.
func (f *AdminFlags) namedDataDir() (string, error) {
	cfg, err := f.cfg()
	if err != nil {
		return "", err
	}
	hasStore, _ := storage.IsStore(filepath.Join(cfg.DataDir, datadir.Store)) // An unreadable directory belongs to another user.
	if hasConfigFile(f.File) && hasStore || config.IsSet("data_dir", f.configFlags(), os.Environ()) {
		return filepath.Abs(cfg.DataDir)
	}
	return "", nil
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
			address = net.JoinHostPort("127.0.0.1", port) // Reach a wildcard listener through loopback.
		}
	}
	return address, nil
}
