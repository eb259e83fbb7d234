package httpapi

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
)

const (
	// indexFile is the file served at /.
	indexFile = "index.html"

	// hashedFiles is the directory of assets whose paths include a content hash.
	hashedFiles = "assets/"

	// encryptionWorker is the start of the name of the script that runs the encryption engine.
	encryptionWorker = "encryption-worker"

	// cacheForever is the Cache-Control value for content-hashed assets.
	cacheForever = "public, max-age=31536000, immutable"

	// Files are compressed during their first request. At brotliLevel, the main script takes about 50 ms. Level 10
	// would save 6% but take 450 ms. Files larger than largeFileBytes, such as WebAssembly, use fastBrotliLevel.
	brotliLevel     = 9
	fastBrotliLevel = 6
	largeFileBytes  = 1 << 20
)

// pagePolicy is the web client's Content-Security-Policy. It mitigates XSS by allowing only same-origin
// scripts and connections, including WebSockets.
const pagePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:; " +
	"media-src 'self' blob:; connect-src 'self'; worker-src 'self'; manifest-src 'self'; base-uri 'none'; " +
	"form-action 'self'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// workerPolicy applies to the encryption worker, which is the only script that may compile WebAssembly.
const workerPolicy = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; connect-src 'self'"

// pageHeaders are sent with every static file. They disable unused browser features to reduce the attack
// surface.
var pageHeaders = [][2]string{
	{"Cross-Origin-Opener-Policy", "same-origin"}, // Prevents the opener from controlling this window.
	{"Referrer-Policy", "no-referrer"},
	{"Permissions-Policy", "camera=(self), display-capture=(self), geolocation=(self), microphone=(self), payment=(), usb=()"},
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
	".mjs":         "text/javascript; charset=utf-8",
	".png":         "image/png",
	".proto":       "text/plain; charset=utf-8",
	".svg":         "image/svg+xml",
	".tgz":         "application/gzip",
	".txt":         "text/plain; charset=utf-8",
	".wasm":        "application/wasm",
	".webmanifest": "application/manifest+json",
	".webp":        "image/webp",
	".woff2":       "font/woff2",
	".yaml":        "text/plain; charset=utf-8",
}

// staticFile is a file of the web client. Its ETag and compressed forms are computed on first use.
type staticFile struct {
	kind, cache string
	policy      string // the Content-Security-Policy
	tag         func() string
	plain       []byte
	codings     []coding // in order of preference
}

// A coding is a compressed form of a file.
type coding struct {
	name string
	body func() []byte
}

// addStaticFiles registers a route for each file of the web client. The page may load map tiles, and connect to
// the origins in connect.
func (s *Server) addStaticFiles(files fs.FS, tiles MapConfig, connect ...string) error {
	routes := []Route{tiles.route()}
	err := WalkPage(files, func(name string, serve func(*Exchange) *Problem) {
		if name == "" {
			serve = withPolicy(serve, allowSources(tiles.allowTiles(pagePolicy), "connect-src", connect...))
		}
		routes = append(routes, Route{Path: "/" + name, Name: "page", Serve: serve})
	})
	if err != nil {
		return fmt.Errorf("load web client files: %w", err)
	}
	return s.Mount(routes...)
}

// allowSources adds origins to a directive of a Content-Security-Policy.
func allowSources(policy, directive string, origins ...string) string {
	return strings.Replace(policy, directive, strings.Join(append([]string{directive}, origins...), " "), 1)
}

// withPolicy replaces the Content-Security-Policy that serve sends.
func withPolicy(serve HandlerFunc, policy string) HandlerFunc {
	return func(x *Exchange) *Problem {
		problem := serve(x)
		x.Ctx.Response.Header.Set(fasthttp.HeaderContentSecurityPolicy, policy)
		return problem
	}
}

// StaticFile returns a handler that serves body with compression, an ETag and the web client's security
// headers. The extension of name determines the content type. Set immutable if the path contains a hash of
// body, so that browsers cache it indefinitely.
func StaticFile(name string, body []byte, immutable bool) HandlerFunc {
	f := newStaticFile(name, body)
	if immutable {
		f.cache = cacheForever
	}
	return f.serve
}

// WalkPage calls add with the name and handler of each file. The name is empty for indexFile.
func WalkPage(files fs.FS, add func(name string, serve func(*Exchange) *Problem)) error {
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
func serveLazily(files fs.FS, name string) func(*Exchange) *Problem {
	load := sync.OnceValues(func() (HandlerFunc, error) {
		body, err := fs.ReadFile(files, name)
		return StaticFile(name, body, strings.HasPrefix(name, hashedFiles)), err
	})
	return func(x *Exchange) *Problem {
		serve, err := load()
		if err != nil {
			return ProblemOf(entity.ErrInternal)
		}
		return serve(x)
	}
}

func newStaticFile(name string, body []byte) *staticFile {
	f := &staticFile{kind: pageTypes[path.Ext(name)], cache: "no-cache", policy: pagePolicy, plain: body}
	if strings.HasPrefix(path.Base(name), encryptionWorker) {
		f.policy = workerPolicy
	}
	f.tag = sync.OnceValue(func() string { return ETagOf(body) })
	level := brotliLevel
	if len(body) > largeFileBytes {
		level = fastBrotliLevel
	}
	f.codings = []coding{
		{"br", sync.OnceValue(func() []byte { return fasthttp.AppendBrotliBytesLevel(nil, body, level) })},
		{"gzip", sync.OnceValue(func() []byte { return fasthttp.AppendGzipBytesLevel(nil, body, fasthttp.CompressBestCompression) })},
	}
	return f
}

// serve responds with the file, or with 304 if the browser already has it.
func (f *staticFile) serve(x *Exchange) *Problem {
	h := &x.Ctx.Response.Header
	for _, field := range pageHeaders {
		h.Add(field[0], field[1])
	}
	h.Set(fasthttp.HeaderContentSecurityPolicy, f.policy)
	h.Set(fasthttp.HeaderCacheControl, f.cache)
	if x.MatchETag(f.tag()) {
		return nil
	}
	x.Ctx.SetContentType(f.kind)
	x.Ctx.Conn().(*conn).backlog.shared = true
	x.Ctx.Response.SetBodyRaw(f.plain)
	for _, c := range f.codings {
		if x.AcceptsEncoding(c.name) && len(c.body()) < len(f.plain) {
			h.Set(fasthttp.HeaderContentEncoding, c.name)
			x.Ctx.Response.SetBodyRaw(c.body())
			break
		}
	}
	return nil
}

// ETagOf returns a weak ETag derived from body's hash.
func ETagOf(body []byte) string {
	sum := sha256.Sum256(body)
	return fmt.Sprintf(`W/"%x"`, sum[:8])
}

// MatchETag sets the ETag header. If tag matches If-None-Match, it also sets status 304 and returns true.
func (x *Exchange) MatchETag(tag string) bool {
	x.Ctx.Response.Header.Set(fasthttp.HeaderETag, tag)
	known := strings.Contains(x.Header(fasthttp.HeaderIfNoneMatch), tag)
	if known {
		x.Ctx.SetStatusCode(fasthttp.StatusNotModified)
	}
	return known
}

// AcceptsEncoding reports whether the Accept-Encoding header allows coding, such as "gzip".
func (x *Exchange) AcceptsEncoding(coding string) bool {
	for item := range strings.SplitSeq(x.Header(fasthttp.HeaderAcceptEncoding), ",") {
		name, parameters, _ := strings.Cut(item, ";")
		if strings.EqualFold(strings.TrimSpace(name), coding) {
			return Quality(parameters) > 0
		}
	}
	return false
}
