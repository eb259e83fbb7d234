package httpapi

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
)

const (
	// indexFile is the file served at /.
	indexFile = "index.html"

	// hashedFiles is the directory of assets whose names include a content hash.
	hashedFiles = "assets/"

	// cacheForever is the Cache-Control value for content-hashed assets.
	cacheForever = "public, max-age=31536000, immutable"

	// brotliLevel favors speed, because files are compressed during their first request. The largest file
	// takes 35 ms. Level 11 would save 8% but take 3 seconds.
	brotliLevel = 6
)

// pagePolicy is the web client's Content-Security-Policy. It mitigates XSS by allowing only same-origin
// scripts and connections, including WebSockets.
const pagePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:; " +
	"media-src 'self' blob:; connect-src 'self'; worker-src 'self'; manifest-src 'self'; base-uri 'none'; " +
	"form-action 'self'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// pageHeaders are sent with every static file. They disable unused browser features to reduce the attack
// surface.
var pageHeaders = [][2]string{
	{"Content-Security-Policy", pagePolicy},
	{"Cross-Origin-Opener-Policy", "same-origin"}, // Prevents the opener from controlling this window.
	{"Referrer-Policy", "no-referrer"},
	{"Permissions-Policy", "camera=(), display-capture=(), geolocation=(self), microphone=(self), payment=(), usb=()"},
	{"Vary", "Accept-Encoding"},
}

// pageTypes maps file extensions to media types. The system's MIME table is not used, because it varies
// between machines.
var pageTypes = map[string]string{
	".css":         "text/css; charset=utf-8",
	".html":        "text/html; charset=utf-8",
	".ico":         "image/x-icon",
	".jpg":         "image/jpeg",
	".js":          "text/javascript; charset=utf-8",
	".json":        "application/json",
	".md":          "text/markdown; charset=utf-8",
	".png":         "image/png",
	".svg":         "image/svg+xml",
	".tgz":         "application/gzip",
	".txt":         "text/plain; charset=utf-8",
	".wasm":        "application/wasm",
	".webmanifest": "application/manifest+json",
	".webp":        "image/webp",
	".woff2":       "font/woff2",
}

// staticFile is a file of the web client. Its ETag and compressed forms are computed on first use.
type staticFile struct {
	kind, cache string
	tag         func() string
	plain       []byte
	codings     []coding // in order of preference
}

// A coding is a compressed form of a file.
type coding struct {
	name string
	body func() []byte
}

// addStaticFiles registers a route for each file of the web client.
func (s *Server) addStaticFiles(files fs.FS) error {
	return walkPage(files, func(name string, serve func(*exchange) *problem) {
		s.addRoute("/"+name, "page", serve, fasthttp.MethodGet, fasthttp.MethodHead)
	})
}

// walkPage calls add with the name and handler of each file. The name is empty for indexFile.
func walkPage(files fs.FS, add func(name string, serve func(*exchange) *problem)) error {
	return fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if pageTypes[path.Ext(name)] == "" {
			return fmt.Errorf("the media type of %s is unknown", name)
		}
		serve := serveLazily(files, name)
		if name == indexFile {
			name = ""
		}
		add(name, serve)
		return nil
	})
}

// serveLazily returns a handler that loads a file on its first request. This saves memory, because reading
// an embedded file copies it to the heap.
func serveLazily(files fs.FS, name string) func(*exchange) *problem {
	load := sync.OnceValues(func() (*staticFile, error) {
		body, err := fs.ReadFile(files, name)
		f := newStaticFile(name, body)
		if strings.HasPrefix(name, hashedFiles) {
			f.cache = cacheForever
		}
		return f, err
	})
	return func(x *exchange) *problem {
		f, err := load()
		if err != nil {
			return problemFromError(entity.ErrInternal)
		}
		return f.serve(x)
	}
}

func newStaticFile(name string, body []byte) *staticFile {
	f := &staticFile{kind: pageTypes[path.Ext(name)], cache: "no-cache", plain: body}
	f.tag = sync.OnceValue(func() string { return etagOf(body) })
	f.codings = []coding{
		{"br", sync.OnceValue(func() []byte { return fasthttp.AppendBrotliBytesLevel(nil, body, brotliLevel) })},
		{"gzip", sync.OnceValue(func() []byte { return fasthttp.AppendGzipBytesLevel(nil, body, fasthttp.CompressBestCompression) })},
	}
	return f
}

// serve responds with the file, or with 304 if the browser already has it.
func (f *staticFile) serve(x *exchange) *problem {
	h := &x.ctx.Response.Header
	for _, field := range pageHeaders {
		h.Add(field[0], field[1])
	}
	h.Set(fasthttp.HeaderCacheControl, f.cache)
	if x.matchETag(f.tag()) {
		return nil
	}
	x.ctx.SetContentType(f.kind)
	x.ctx.Conn().(*conn).backlog.shared = true
	x.ctx.Response.SetBodyRaw(f.plain)
	accept := x.header(fasthttp.HeaderAcceptEncoding)
	for _, c := range f.codings {
		if accepts(accept, c.name) && len(c.body()) < len(f.plain) {
			h.Set(fasthttp.HeaderContentEncoding, c.name)
			x.ctx.Response.SetBodyRaw(c.body())
			break
		}
	}
	return nil
}

// etagOf returns a weak ETag derived from body's hash.
func etagOf(body []byte) string {
	sum := sha256.Sum256(body)
	return fmt.Sprintf(`W/"%x"`, sum[:8])
}

// matchETag sets the ETag header. If tag matches If-None-Match, it also sets status 304 and returns true.
func (x *exchange) matchETag(tag string) bool {
	x.ctx.Response.Header.Set(fasthttp.HeaderETag, tag)
	known := strings.Contains(x.header(fasthttp.HeaderIfNoneMatch), tag)
	if known {
		x.ctx.SetStatusCode(fasthttp.StatusNotModified)
	}
	return known
}

// accepts reports whether an Accept-Encoding value allows coding.
func accepts(accept, coding string) bool {
	for item := range strings.SplitSeq(accept, ",") {
		name, parameters, _ := strings.Cut(item, ";")
		if strings.EqualFold(strings.TrimSpace(name), coding) {
			return quality(parameters) > 0
		}
	}
	return false
}
