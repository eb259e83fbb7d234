package httpapi

import (
	"cmp"
	"context"
	"crypto/sha1" //nolint:gosec // tus requires it, against accidents.
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/service/files"
)

// Uploads implement tus 1.0.0 (https://tus.io/protocols/resumable-upload). To support a plain POST from
// curl, Tus-Resumable is optional and Upload-Length defaults to Content-Length.
const (
	uploadsPath = methodPath + "uploads"
	// uploadRules is the method whose scopes and requirements apply to uploads.
	uploadRules = "Files.Begin"

	tusVersion    = "1.0.0"
	tusExtensions = "creation,creation-with-upload,termination,expiration,checksum"
	tusType       = "application/offset+octet-stream"
	// statusChecksum is the tus status code for a checksum mismatch.
	statusChecksum = 460

	// stallTimeout is how long a transfer may make no progress.
	stallTimeout = 30 * time.Second
	// minUploadRate is the minimum upload speed in bytes per second, enforced after stallTimeout. Even the
	// slowest mobile networks exceed it, and a disconnected client can resume.
	minUploadRate = 2 << 10
)

// addUploads registers the tus routes.
func (s *Server) addUploads() {
	guarded := func(next handlerFunc) handlerFunc {
		return withTusVersion(s.withAuth(s.withRateLimit(s.withRegistration(next))))
	}
	all := s.addRoute(uploadsPath, "upload", guarded(s.createUpload), fasthttp.MethodPost)
	one := s.addRoute(uploadsPath+"/", "upload", guarded(s.upload), fasthttp.MethodHead, fasthttp.MethodPatch, fasthttp.MethodDelete, fasthttp.MethodPost)
	for _, r := range []*route{all, one} {
		r.method = s.rulesAt(uploadsPath, uploadRules)
		r.options = [][2]string{{"Tus-Resumable", tusVersion}, {"Tus-Version", tusVersion}, {"Tus-Extension", tusExtensions}, {"Tus-Checksum-Algorithm", "sha1,sha256"}}
	}
	one.below = true
}

// withTusVersion rejects unsupported tus versions.
func withTusVersion(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		x.ctx.Response.Header.Set("Tus-Resumable", tusVersion)
		if cmp.Or(x.header("Tus-Resumable"), tusVersion) != tusVersion {
			x.ctx.Response.Header.Set("Tus-Version", tusVersion)
			return newProblem(fasthttp.StatusPreconditionFailed, errUnsupportedTusVersion.With(tusVersion))
		}
		return next(x)
	}
}

func (s *Server) createUpload(x *exchange) *problem {
	req, p := x.uploadRequest()
	if p != nil {
		return p
	}
	begun, err := s.files.Begin(x.caller, req)
	if err != nil {
		return fileProblem(err)
	}
	x.ctx.Response.Header.Set(fasthttp.HeaderLocation, uploadsPath+"/"+begun.Ref)
	x.setUploadHeaders(files.Upload{Length: req.Bytes, Until: time.UnixMilli(begun.Until)})
	if n := x.ctx.Request.Header.ContentLength(); n > 0 || n == chunkedLength {
		if p := s.writeUpload(x, begun.Ref, files.Chunk{Retry: true}); p != nil {
			return p
		}
	}
	x.ctx.SetStatusCode(fasthttp.StatusCreated)
	x.ctx.SetContentType("application/json")
	x.ctx.SetBodyString(`{"ref":"` + begun.Ref + `"}` + "\n")
	return nil
}

// uploadRequest parses a new file's size and metadata from the headers and query string.
func (x *exchange) uploadRequest() (*pb.BeginFileRequest, *problem) {
	length, err := strconv.ParseUint(cmp.Or(x.header("Upload-Length"), x.header(fasthttp.HeaderContentLength)), 10, 63)
	if err != nil || x.header("Upload-Defer-Length") != "" {
		return nil, problemFromError(errInvalidHeader.With("Upload-Length", "must be the file's size in bytes"))
	}
	meta := map[string]string{}
	for key, value := range x.ctx.QueryArgs().All() {
		meta[string(key)] = string(value)
	}
	for pair := range strings.SplitSeq(x.header("Upload-Metadata"), ",") {
		key, encoded, _ := strings.Cut(strings.TrimSpace(pair), " ")
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, problemFromError(errInvalidHeader.With("Upload-Metadata", "must contain pairs of a key and a base64 value"))
		}
		meta[key] = string(value)
	}
	original, named := meta["original"]
	return &pb.BeginFileRequest{
		RequestId: x.header("Idempotency-Key"), Bytes: length, Original: named && original != "false",
		Name: strings.ToValidUTF8(meta["filename"], ""), Mime: strings.ToValidUTF8(meta["filetype"], ""),
	}, nil
}

// upload handles HEAD, PATCH and DELETE for an existing upload. Clients that can send only POST use
// X-HTTP-Method-Override.
func (s *Server) upload(x *exchange) *problem {
	verb := string(x.ctx.Method())
	if verb == fasthttp.MethodPost {
		verb = x.header("X-HTTP-Method-Override")
	}
	x.ctx.SetStatusCode(fasthttp.StatusNoContent)
	switch ref := x.lastSegment(); verb {
	case fasthttp.MethodHead:
		u, err := s.files.Resume(x.caller, ref)
		if err != nil {
			return fileProblem(err)
		}
		x.setUploadHeaders(u)
		x.ctx.SetStatusCode(fasthttp.StatusOK)
		return nil
	case fasthttp.MethodDelete:
		_, p := s.await(&entity.Call{Method: s.registry.ByName("Files.Delete"), To: x.caller.Ref(), Caller: x.caller, Req: &pb.DeleteFileRequest{Ref: ref}}, 0)
		return p
	case fasthttp.MethodPatch:
		offset, err := strconv.ParseUint(x.header("Upload-Offset"), 10, 63)
		if err != nil {
			return problemFromError(errInvalidHeader.With("Upload-Offset", "must be the byte offset of this chunk"))
		}
		if string(x.ctx.Request.Header.ContentType()) != tusType {
			return newProblem(fasthttp.StatusUnsupportedMediaType, errUnsupportedMediaType.With(tusType))
		}
		return s.writeUpload(x, ref, files.Chunk{Offset: offset})
	}
	return problemFromError(errInvalidHeader.With("X-HTTP-Method-Override", "must be HEAD, PATCH or DELETE"))
}

// writeUpload appends the request body to an upload.
func (s *Server) writeUpload(x *exchange, ref string, piece files.Chunk) *problem {
	c := x.ctx.Conn().(*conn)
	body := &uploadBody{conn: c, stream: x.ctx.Request.BodyStream(), announced: int64(x.ctx.Request.Header.ContentLength())}
	body.maxStall = cmp.Or(s.cfg.UploadStallTimeout, stallTimeout)
	piece.Body = body.until
	if p := x.checksum(&piece); p != nil {
		return p
	}
	c.markBusy() // Safe because files.Service limits concurrent uploads.
	u, err := s.files.Write(x.caller, ref, piece)
	if body.detach(); body.whole {
		_ = x.ctx.Request.CloseBodyStream() // Cannot fail once the body is fully read.
	}
	x.began = time.Now()
	if err != nil {
		return fileProblem(err)
	}
	x.setUploadHeaders(u)
	return nil
}

// checksum parses the Upload-Checksum header into piece.
func (x *exchange) checksum(piece *files.Chunk) *problem {
	algorithm, encoded, _ := strings.Cut(x.header("Upload-Checksum"), " ")
	sum, err := base64.StdEncoding.DecodeString(encoded)
	switch piece.Sum = sum; {
	case algorithm == "":
	case algorithm == "sha1" && err == nil:
		piece.Hash = sha1.New() //nolint:gosec // See the import.
	case algorithm == "sha256" && err == nil:
		piece.Hash = sha256.New()
	default:
		return problemFromError(errInvalidHeader.With("Upload-Checksum", "must be sha1 or sha256, followed by a base64 checksum"))
	}
	return nil
}

// setUploadHeaders adds the state of an upload to the response.
func (x *exchange) setUploadHeaders(u files.Upload) {
	h := &x.ctx.Response.Header
	h.Set("Upload-Offset", strconv.FormatUint(u.Offset, 10))
	h.Set("Upload-Length", strconv.FormatUint(u.Length, 10))
	if h.Del("Upload-Expires"); !u.Until.IsZero() {
		h.Set("Upload-Expires", u.Until.UTC().Format(http.TimeFormat))
	}
}

// fileProblem converts a files.Service error to a problem.
func fileProblem(err error) *problem {
	p := problemFromError(entity.Public(err))
	switch {
	case errors.Is(err, files.ErrLocked):
		p.Status = fasthttp.StatusLocked
	case errors.Is(err, files.ErrStalled):
		p.Status = fasthttp.StatusRequestTimeout
	case errors.Is(err, files.ErrDiskFull):
		p.Status, p.retryAfter = fasthttp.StatusInsufficientStorage, time.Minute
	case errors.Is(err, files.ErrChecksum):
		p.Status, p.Title = statusChecksum, "Checksum Mismatch"
		return p
	}
	p.Title = fasthttp.StatusMessage(p.Status)
	return p
}

// uploadBody reads the body of an upload and enforces a minimum transfer rate.
type uploadBody struct {
	conn      *conn
	stream    io.Reader // nil if the request has no body
	announced int64     // Content-Length, or negative if chunked
	ctx       context.Context
	stop      func() bool
	maxStall  time.Duration
	began     time.Time
	bytes     int64
	whole     bool
}

// until returns b as a reader that fails once ctx is done.
func (b *uploadBody) until(ctx context.Context) io.Reader {
	b.ctx, b.began = ctx, time.Now()
	b.stop = context.AfterFunc(ctx, func() { _ = b.conn.SetReadDeadline(time.Now()) }) // If this fails, Read fails too.
	return b
}

// detach stops watching the context, so that cancellation cannot abort the connection's next request.
func (b *uploadBody) detach() {
	if b.stop != nil && !b.stop() {
		b.whole = false // Cancellation has already fired, so do not reuse the connection.
	}
	b.stop = nil
}

// Read implements io.Reader.
func (b *uploadBody) Read(to []byte) (n int, err error) {
	timeout := min(b.maxStall, b.maxStall+time.Duration(b.bytes/minUploadRate)*time.Second-time.Since(b.began))
	// Check the context last, because the new deadline may overwrite one set by cancellation.
	if err = errors.Join(b.conn.SetReadDeadline(time.Now().Add(timeout)), b.ctx.Err()); err != nil {
		return 0, err
	}
	if err = io.EOF; b.stream != nil {
		n, err = b.stream.Read(to)
	}
	if b.bytes += int64(n); err == io.EOF {
		if b.bytes < b.announced { // fasthttp does not detect a truncated body.
			return n, io.ErrUnexpectedEOF
		}
		b.whole = true
		b.detach()
	}
	return n, err
}
