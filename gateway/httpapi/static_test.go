package httpapi

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/valyala/fasthttp"
)

// script is JavaScript that compresses well.
var script = strings.Repeat("render('hello');\n", 500)

// withPage starts a Server that serves five static files.
func withPage(t *testing.T) *fixture {
	t.Helper()
	fx := prepare(t, nil)
	delete(fx.server.routes.Load().literal, "/")
	err := fx.server.addStaticFiles(fstest.MapFS{
		"index.html":          {Data: []byte("<p>GET /v1/ lists the methods.")},
		"worker.js":           {Data: []byte(script)},
		"assets/main-7aF3.js": {Data: []byte(script)},

		"assets/9c/encryption-worker.js": {Data: []byte(script)},
		"assets/crypto-4d.wasm":          {Data: []byte(script)},
	}, MapConfig{})
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	fx.listen(t, ln)
	return fx
}

// get requests a path as a browser does, with header fields as name and value.
func (fx *fixture) get(t *testing.T, method, path string, fields ...string) (*http.Response, []byte) {
	t.Helper()
	r, err := http.NewRequest(method, "http://"+fx.addr+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Accept-Encoding", "identity")
	for i := 0; i < len(fields); i += 2 {
		r.Header.Set(fields[i], fields[i+1])
	}
	resp, err := http.DefaultTransport.RoundTrip(r) // Redirects are not followed.
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp, body
}

func TestStatic_CacheHeaders(t *testing.T) {
	t.Parallel()
	fx := withPage(t)
	for path, want := range map[string][2]string{
		"/":                    {"text/html; charset=utf-8", "no-cache"},
		"/worker.js":           {"text/javascript; charset=utf-8", "no-cache"},
		"/assets/main-7aF3.js": {"text/javascript; charset=utf-8", "public, max-age=31536000, immutable"},
	} {
		resp, body := fx.get(t, http.MethodGet, path)
		if got := [2]string{resp.Header.Get("Content-Type"), resp.Header.Get("Cache-Control")}; got != want || len(body) == 0 {
			t.Errorf("%s: %v with %d bytes, want %v", path, got, len(body), want)
		}
		policy := resp.Header.Get("Content-Security-Policy")
		if !strings.Contains(policy, "default-src 'none'") || !strings.Contains(policy, "frame-ancestors 'none'") {
			t.Errorf("%s: the policy is %q", path, policy)
		}
		head, none := fx.get(t, http.MethodHead, path)
		if head.ContentLength != int64(len(body)) || len(none) != 0 {
			t.Errorf("HEAD %s: length %d and %d bytes, want %d and none", path, head.ContentLength, len(none), len(body))
		}
		again, none := fx.get(t, http.MethodGet, path, "If-None-Match", resp.Header.Get("ETag"))
		if again.StatusCode != http.StatusNotModified || len(none) != 0 {
			t.Errorf("%s again: status %d with %d bytes, want 304 without", path, again.StatusCode, len(none))
		}
	}
	resp, body := fx.get(t, http.MethodGet, "/index.html")
	wantProblem(t, resp, body, http.StatusNotFound, "unsupported")
}

func TestStatic_OnlyEncryptionWorkerMayCompileWasm(t *testing.T) {
	t.Parallel()
	fx := withPage(t)
	for path, want := range map[string]bool{
		"/":                               false,
		"/worker.js":                      false,
		"/assets/main-7aF3.js":            false,
		"/assets/crypto-4d.wasm":          false,
		"/assets/9c/encryption-worker.js": true,
	} {
		resp, _ := fx.get(t, http.MethodGet, path)
		policies := resp.Header.Values("Content-Security-Policy")
		if len(policies) != 1 || strings.Contains(policies[0], "'wasm-unsafe-eval'") != want {
			t.Errorf("%s: the policies are %q, want one with wasm-unsafe-eval = %v", path, policies, want)
		}
	}
}

func TestStatic_Compression(t *testing.T) {
	t.Parallel()
	fx := withPage(t)
	for accept, want := range map[string]string{
		"gzip, deflate, br":  "br",
		"GZIP":               "gzip",
		"gzip;q=0.5, br;q=0": "gzip",
		"zstd":               "",
		"":                   "",
	} {
		resp, body := fx.get(t, http.MethodGet, "/worker.js", "Accept-Encoding", accept)
		var err error
		switch resp.Header.Get("Content-Encoding") {
		case "br":
			body, err = fasthttp.AppendUnbrotliBytes(nil, body)
		case "gzip":
			body, err = fasthttp.AppendGunzipBytes(nil, body)
		}
		if got := resp.Header.Get("Content-Encoding"); got != want || err != nil || string(body) != script {
			t.Errorf("Accept-Encoding %q: coding %q, %d bytes of text (%v), want %q and %d", accept, got, len(body), err, want, len(script))
		}
		if resp.Header.Get("Vary") != "Accept-Encoding" {
			t.Errorf("Vary = %q, want Accept-Encoding", resp.Header.Get("Vary"))
		}
	}
}

func TestStatic_UnknownTypeFails(t *testing.T) {
	t.Parallel()
	err := prepare(t, nil).server.addStaticFiles(fstest.MapFS{"notes.doc": {}}, MapConfig{})
	if err == nil || !strings.Contains(err.Error(), "notes.doc") {
		t.Errorf("addFiles = %v, want an error with the name", err)
	}
}
