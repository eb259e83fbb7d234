package files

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

	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

// Uploads implement tus 1.0.0 (https://tus.io/protocols/resumable-upload). To support a plain POST from
// curl, Tus-Resumable is optional and Upload-Length defaults to Content-Length.
const (
	uploadsPath = "/v1/uploads"
	// uploadRules is the method whose scopes and requirements apply to the creation of uploads.
	uploadRules = "Files.Begin"
	// transferRules applies to an upload that has begun. It also admits suspended users, who can begin attachments.
	transferRules = "Files.BeginAttachment"

	tusVersion    = "1.0.0"
	tusExtensions = "creation,creation-with-upload,termination,expiration,checksum"
	tusType       = "application/offset+octet-stream"
	// chunkedLength is fasthttp's content length for a chunked body.
	chunkedLength = -1
	// statusChecksum is the tus status code for a checksum mismatch.
	statusChecksum = 460
)

// withTusVersion rejects unsupported tus versions.
func withTusVersion(next httpapi.HandlerFunc) httpapi.HandlerFunc {
	return func(x *httpapi.Exchange) *httpapi.Problem {
		x.Ctx.Response.Header.Set("Tus-Resumable", tusVersion)
		if cmp.Or(x.Header("Tus-Resumable"), tusVersion) != tusVersion {
			x.Ctx.Response.Header.Set("Tus-Version", tusVersion)
			return httpapi.NewProblem(fasthttp.StatusPreconditionFailed, errUnsupportedTusVersion.With(tusVersion))
		}
		return next(x)
	}
}

func (s *Service) createUpload(x *httpapi.Exchange) *httpapi.Problem {
	req, p := uploadRequest(x)
	if p != nil {
		return p
	}
	begun, err := s.Begin(x.Caller, req)
	if err != nil {
		return fileProblem(err)
	}
	x.Ctx.Response.Header.Set(fasthttp.HeaderLocation, uploadsPath+"/"+begun.Ref)
	setUploadHeaders(x, Upload{Length: req.Bytes, Until: time.UnixMilli(begun.Until)})
	if n := x.Ctx.Request.Header.ContentLength(); n > 0 || n == chunkedLength {
		if p := s.writeUpload(x, ownedUpload{s, x.Caller, begun.Ref}, Chunk{Retry: true}); p != nil {
			return p
		}
	}
	x.Ctx.SetStatusCode(fasthttp.StatusCreated)
	x.Ctx.SetContentType("application/json")
	x.Ctx.SetBodyString(`{"ref":"` + begun.Ref + `"}` + "\n")
	return nil
}

// uploadRequest parses a new file's size and metadata from the headers and query string.
func uploadRequest(x *httpapi.Exchange) (*pb.BeginFileRequest, *httpapi.Problem) {
	length, err := strconv.ParseUint(cmp.Or(x.Header("Upload-Length"), x.Header(fasthttp.HeaderContentLength)), 10, 63)
	if err != nil || x.Header("Upload-Defer-Length") != "" {
		return nil, httpapi.ProblemOf(errInvalidHeader.With("Upload-Length", "must be the file's size in bytes"))
	}
	meta := map[string]string{}
	for key, value := range x.Ctx.QueryArgs().All() {
		meta[string(key)] = string(value)
	}
	for pair := range strings.SplitSeq(x.Header("Upload-Metadata"), ",") {
		key, encoded, _ := strings.Cut(strings.TrimSpace(pair), " ")
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, httpapi.ProblemOf(errInvalidHeader.With("Upload-Metadata", "must contain pairs of a key and a base64 value"))
		}
		meta[key] = string(value)
	}
	original, named := meta["original"]
	return &pb.BeginFileRequest{
		RequestId: x.Header("Idempotency-Key"), Bytes: length, Original: named && original != "false",
		Name: strings.ToValidUTF8(meta["filename"], ""), Mime: strings.ToValidUTF8(meta["filetype"], ""),
	}, nil
}

// serveUpload handles HEAD, PATCH and DELETE for an existing upload. Clients that can send only POST use
// X-HTTP-Method-Override.
func (s *Service) serveUpload(x *httpapi.Exchange) *httpapi.Problem {
	verb := string(x.Ctx.Method())
	if verb == fasthttp.MethodPost {
		verb = x.Header("X-HTTP-Method-Override")
	}
	switch ref := x.PathValue("ref"); verb {
	case fasthttp.MethodHead:
		return s.headUpload(x, ownedUpload{s, x.Caller, ref})
	case fasthttp.MethodPatch:
		return s.patchUpload(x, ownedUpload{s, x.Caller, ref})
	case fasthttp.MethodDelete:
		x.Ctx.SetStatusCode(fasthttp.StatusNoContent)
		_, p := x.Call(&pb.DeleteFileRequest{Ref: ref})
		return p
	}
	return httpapi.ProblemOf(errInvalidHeader.With("X-HTTP-Method-Override", "must be HEAD, PATCH or DELETE"))
}

func (s *Service) headUpload(x *httpapi.Exchange, record uploadRow) *httpapi.Problem {
	u, err := s.resume(x.Caller, record)
	if err != nil {
		return fileProblem(err)
	}
	setUploadHeaders(x, u)
	return nil
}

func (s *Service) patchUpload(x *httpapi.Exchange, record uploadRow) *httpapi.Problem {
	offset, err := strconv.ParseUint(x.Header("Upload-Offset"), 10, 63)
	if err != nil {
		return httpapi.ProblemOf(errInvalidHeader.With("Upload-Offset", "must be the byte offset of this chunk"))
	}
	if string(x.Ctx.Request.Header.ContentType()) != tusType {
		return httpapi.NewProblem(fasthttp.StatusUnsupportedMediaType, httpapi.ErrUnsupportedMediaType.With(tusType))
	}
	x.Ctx.SetStatusCode(fasthttp.StatusNoContent)
	return s.writeUpload(x, record, Chunk{Offset: offset})
}

// writeUpload appends the request body to an upload.
func (s *Service) writeUpload(x *httpapi.Exchange, record uploadRow, piece Chunk) *httpapi.Problem {
	c := x.Conn()
	body := &uploadBody{conn: c, stream: x.Ctx.Request.BodyStream(), announced: int64(x.Ctx.Request.Header.ContentLength())}
	body.speedCheck = speedCheck{transfers: s.transfers, maxStall: cmp.Or(s.UploadStallTimeout, stallTimeout)}
	piece.Body = body.until
	if p := parseChecksum(x, &piece); p != nil {
		return p
	}
	c.MarkBusy() // Safe because Service limits concurrent uploads.
	u, err := s.appendChunk(x.Caller, record, piece)
	body.detach()
	if body.whole {
		_ = x.Ctx.Request.CloseBodyStream() // Cannot fail once the body is fully read.
	}
	x.ResetLatency()
	if err != nil {
		return fileProblem(err)
	}
	setUploadHeaders(x, u)
	return nil
}

// parseChecksum parses the Upload-Checksum header into piece.
func parseChecksum(x *httpapi.Exchange, piece *Chunk) *httpapi.Problem {
	algorithm, encoded, _ := strings.Cut(x.Header("Upload-Checksum"), " ")
	sum, err := base64.StdEncoding.DecodeString(encoded)
	piece.Sum = sum
	switch {
	case algorithm == "":
	case algorithm == "sha1" && err == nil:
		piece.Hash = sha1.New() //nolint:gosec // See the import.
	case algorithm == "sha256" && err == nil:
		piece.Hash = sha256.New()
	default:
		return httpapi.ProblemOf(errInvalidHeader.With("Upload-Checksum", "must be sha1 or sha256, followed by a base64 checksum"))
	}
	return nil
}

// setUploadHeaders adds the state of an upload to the response.
func setUploadHeaders(x *httpapi.Exchange, u Upload) {
	h := &x.Ctx.Response.Header
	h.Set("Upload-Offset", strconv.FormatUint(u.Offset, 10))
	h.Set("Upload-Length", strconv.FormatUint(u.Length, 10))
	h.Del("Upload-Expires")
	if !u.Until.IsZero() {
		h.Set("Upload-Expires", u.Until.UTC().Format(http.TimeFormat))
	}
}

// fileProblem converts a Service error to a problem.
func fileProblem(err error) *httpapi.Problem {
	p := httpapi.ProblemOf(err)
	switch {
	case errors.Is(err, ErrLocked):
		p.Status = fasthttp.StatusLocked
	case errors.Is(err, ErrStalled):
		p.Status = fasthttp.StatusRequestTimeout
	case errors.Is(err, ErrDiskFull):
		p.Status = fasthttp.StatusInsufficientStorage
		p.RetryAfter = time.Minute
	case errors.Is(err, ErrChecksum):
		p.Status = statusChecksum
		p.Title = "Checksum Mismatch"
		return p
	}
	p.Title = fasthttp.StatusMessage(p.Status)
	return p
}

// uploadBody reads the body of an upload and enforces a minimum transfer rate.
type uploadBody struct {
	conn       httpapi.Conn
	stream     io.Reader // nil if the request has no body
	announced  int64     // Content-Length, or negative if chunked
	ctx        context.Context
	stop       func() bool
	speedCheck speedCheck
	bytes      int64
	whole      bool
}

// until returns b as a reader that fails once ctx is done.
func (b *uploadBody) until(ctx context.Context) io.Reader {
	b.ctx = ctx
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
	began := time.Now()
	// Check the context last, because the new deadline may overwrite one set by cancellation.
	if err = errors.Join(b.conn.SetReadDeadline(b.speedCheck.deadline(began)), b.ctx.Err()); err != nil {
		return 0, err
	}
	err = io.EOF
	if b.stream != nil {
		n, err = b.stream.Read(to)
	}
	b.speedCheck.record(n, time.Since(began))
	b.bytes += int64(n)
	if err == io.EOF {
		if b.bytes < b.announced { // fasthttp does not detect a truncated body.
			return n, io.ErrUnexpectedEOF
		}
		b.whole = true
		b.detach()
	}
	return n, err
}
