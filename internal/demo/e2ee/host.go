package e2ee

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"path"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/gateway/client"
	"kith.example/internal/demo/e2ee/device"
)

// callTimeout limits each request.
const callTimeout = time.Minute

// A host implements device.Host in memory and over HTTP.
type host struct {
	cfg   Config
	ctx   context.Context // of the running method of Device
	rows  map[string][]byte
	files map[string][]byte
}

func newHost(ctx context.Context, cfg Config) *host {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &host{cfg: cfg, ctx: ctx, rows: map[string][]byte{}, files: map[string][]byte{}}
}

func (h *host) Now() time.Time { return h.cfg.Now() }

func (h *host) Yield(work func()) { work() }

// request runs an HTTP request, and converts its error.
func (h *host) request(run func(ctx context.Context, token string) error) error {
	ctx, cancel := context.WithTimeout(h.ctx, callTimeout)
	defer cancel()
	token, err := h.cfg.Token()
	if err == nil {
		err = run(ctx, token)
	}
	if refused, ok := errors.AsType[*client.Error](err); ok {
		return &device.Error{Code: refused.Name(), Reason: refused.Reason, Message: refused.Error()}
	}
	if err != nil {
		return errors.Join(&device.Error{Code: "offline", Message: "the server did not answer"}, err)
	}
	return nil
}

func (h *host) Call(method string, req, resp proto.Message) error {
	return h.request(func(ctx context.Context, token string) error {
		return client.PostProto(ctx, h.cfg.URL, token, method, req, resp)
	})
}

func (h *host) Upload(name, url string) error {
	return h.request(func(ctx context.Context, token string) error {
		return client.UploadEncrypted(ctx, h.cfg.URL, token, path.Base(url), int64(len(h.files[name])), bytes.NewReader(h.files[name]))
	})
}

func (h *host) Download(name, url string, maxBytes int64) error {
	return h.request(func(ctx context.Context, token string) error {
		body, err := client.FetchEncrypted(ctx, h.cfg.URL, token, path.Base(url))
		if err != nil {
			return err
		}
		h.files[name], err = io.ReadAll(io.LimitReader(body, maxBytes))
		return errors.Join(err, body.Close())
	})
}

func (h *host) Read(prefix string) (map[string][]byte, error) {
	found := map[string][]byte{}
	for key, value := range h.rows {
		if strings.HasPrefix(key, prefix) {
			found[key] = value
		}
	}
	return found, nil
}

func (h *host) Write(changes map[string][]byte) error {
	maps.Copy(h.rows, changes)
	for key, value := range changes {
		if value == nil {
			delete(h.rows, key)
		}
	}
	return nil
}

func (h *host) FileSize(name string) (int64, error) { return int64(len(h.files[name])), nil }

func (h *host) ReadFile(name string, offset int64, size int) ([]byte, error) {
	rest := h.files[name][min(int(offset), len(h.files[name])):]
	return rest[:min(size, len(rest))], nil
}

func (h *host) AppendFile(name string, data []byte) error {
	h.files[name] = append(h.files[name], data...)
	return nil
}

func (h *host) DeleteFile(name string) error {
	delete(h.files, name)
	return nil
}
