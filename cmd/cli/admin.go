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
	"time"
	"unicode"

	"kith/actors/entity"
	"kith/gateway/client"
	"kith/gateway/httpapi"
	"kith/gateway/keyfile"
	"kith/gateway/monitor"
)

// AdminFlags select the server for the operator's commands.
type AdminFlags struct {
	File string   `name:"config" short:"c" placeholder:"FILE" help:"Configuration file of the server, for its internal address and its data folder. Default: $$KITH_CONFIG, or none."`
	Set  []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Any setting of the server by its key. Can be repeated."`
	Addr string   `placeholder:"HOST:PORT" help:"Internal address of the server (listen.internal; default: 127.0.0.1:8002)."`
}

// maxAdminBytes bounds a response of the internal listener.
const maxAdminBytes = 4 << 20

// ask sends a request with a JSON body to the internal listener, and decodes the response
// into answer.
func (f *AdminFlags) ask(ctx context.Context, verb, path string, body, answer any) (err error) {
	resp, err := f.send(ctx, verb, path, body)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAdminBytes))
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
	resp, err := httpapi.Operator(f.namedDataDir()).Do(r)
	if err != nil {
		return nil, fmt.Errorf("connect to the server at its internal address: %w", client.Cause(err))
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	text, err = io.ReadAll(io.LimitReader(resp.Body, maxAdminBytes))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, fmt.Errorf("read the server's answer: %w", err)
	}
	return nil, refusal(client.Problem(resp, text))
}

func (f *AdminFlags) config() (Config, error) {
	return Load(ConfigFlags{File: f.File, Set: f.Set}, os.Environ())
}

// namedDataDir returns the data folder, or "" if nobody has named it or a file of settings: whoever may
// write to the working directory can own the default one.
func (f *AdminFlags) namedDataDir() string {
	config, _ := f.config() // With --addr it may be missing. Then only the caller's own server is believed.
	if f.File == "" && os.Getenv(envPrefix+"CONFIG") == "" && !filepath.IsAbs(config.DataDir) {
		return ""
	}
	return config.DataDir
}

// address returns the internal address of the server.
func (f *AdminFlags) address() (string, error) {
	address := strings.TrimSuffix(strings.TrimPrefix(f.Addr, "http://"), "/")
	if address == "" {
		config, err := f.config()
		if err != nil {
			return "", err
		}
		address = config.Listen.Internal
	}
	if host, port, err := net.SplitHostPort(address); err == nil {
		if ip := net.ParseIP(host); host == "" || host == "localhost" || ip.IsUnspecified() {
			address = net.JoinHostPort("127.0.0.1", port) // It listens on all addresses of this machine.
		}
	}
	return address, nil
}

// operator implements httpapi.Admin.
type operator struct{ *node }

// Backup implements httpapi.Admin. It never writes outside of the folder for backups.
func (o operator) Backup(name string) (dir string, copied httpapi.BackupFiles, err error) {
	if strings.ContainsFunc(name, unicode.IsControl) {
		return "", copied, entity.Errorf(entity.Invalid, "the name of a backup must not have control characters")
	}
	if !o.backingUp.TryLock() {
		return "", copied, entity.Errorf(entity.Conflict, "another backup is not finished yet")
	}
	defer o.backingUp.Unlock()
	folder, dir := o.backups, filepath.Clean(name)
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(folder, dir)
	}
	if filepath.Dir(dir) != folder || dir == folder {
		return "", copied, entity.Errorf(entity.Denied, "backups are only written to %s; use a name in that folder, or set another one in operator.backup_dir", folder)
	}
	if strings.HasSuffix(dir, unfinished) {
		return "", copied, entity.Errorf(entity.Invalid, "the name of a backup must not end with %s", unfinished)
	}
	if _, err := os.Lstat(dir); err == nil {
		return "", copied, entity.Errorf(entity.Conflict, "%s already exists; use another name", dir)
	}
	began := time.Now()
	copied, err = o.checkpoint(dir)
	err = errors.Join(err, o.erased.update(), o.damage()) // A backup has the damage, too, and must not replace a good one.
	if o.backupFailed.Store(err != nil); err != nil {
		o.log.Error("a backup has failed", "dir", dir, "error", err)
		return "", copied, err
	}
	o.console.Monitor.Mark(monitor.Backup, filepath.Base(dir), time.Since(began))
	o.log.Info("backed up", "dir", dir, "took", time.Since(began), "objects", copied.Objects)
	if copied.Lost > 0 {
		o.log.Error("objects of files are missing or truncated, also in the backup; run kith files check", "objects", copied.Lost)
	}
	return dir, copied, nil
}

// unfinished ends the name of a backup while it is written.
const unfinished = ".unfinished"

// checkpoint writes a backup, which gets its name when it is complete. It first deletes what crashes have
// left of others, because that has people's data.
func (o operator) checkpoint(dir string) (copied httpapi.BackupFiles, err error) {
	if err := keyfile.MakeFolder(o.backups); err != nil {
		return copied, fmt.Errorf("create the folder for backups: %w", err)
	}
	files, err := os.ReadDir(o.backups)
	for _, f := range files {
		if strings.HasSuffix(f.Name(), unfinished) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(o.backups, f.Name())))
		}
	}
	if err != nil {
		return copied, fmt.Errorf("delete unfinished backups: %w", err)
	}
	if copied, err = o.copyAll(dir + unfinished); err == nil {
		_, err = copyFingerprints(o.config.DataDir, dir+unfinished)
	}
	if err != nil {
		return copied, errors.Join(err, os.RemoveAll(dir+unfinished))
	}
	return copied, errors.Join(os.Rename(dir+unfinished, dir), keyfile.SyncFolder(o.backups))
}

// DeadLetters implements httpapi.Admin.
func (o operator) DeadLetters(limit int) ([]entity.Parked, int, error) {
	return o.host.DeadLetters(limit)
}

// ReplayDeadLetters implements httpapi.Admin.
func (o operator) ReplayDeadLetters() (int, error) {
	n, err := o.host.ReplayDeadLetters()
	if err == nil {
		o.log.Info("dead letters are being delivered again", "letters", n)
	}
	return n, err
}

// Clock implements httpapi.Admin.
func (o operator) Clock() httpapi.Clock {
	return httpapi.Clock{Time: o.host.Now().UTC(), Machine: time.Now().UTC(), Followed: o.host.ClockOff() == 0}
}

// AcceptClock implements httpapi.Admin.
func (o operator) AcceptClock() httpapi.Clock {
	o.host.AcceptClock()
	return o.Clock()
}

// person returns the user of a tenant whom an operator has named.
func (o operator) person(tenant, user string) (who entity.Caller, err error) {
	number, ok := o.host.Tenant(tenant)
	if !ok {
		return who, entity.Errorf(entity.NotFound, "there is no tenant %s", tenant)
	}
	if !entity.ValidUserID(user) {
		return who, entity.Errorf(entity.Invalid, "user id: %s", entity.UserIDRule)
	}
	return entity.Caller{Tenant: number, User: user, Number: entity.UserNumber(number, user)}, nil
}
