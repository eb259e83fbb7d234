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

// Uploads follow tus 1.0.0 (https://tus.io/protocols/resumable-upload). For curl, a POST with a body is
// enough: the version may be missing, and the length of the body stands for that of the file.
const (
	uploadsPath = methodPath + "uploads"
	// uploadRules is the method whose rules apply to uploads.
	uploadRules = "Files.Begin"

	tusVersion    = "1.0.0"
	tusExtensions = "creation,creation-with-upload,termination,expiration,checksum"
	tusType       = "application/offset+octet-stream"
	// statusChecksum is what tus answers if a piece does not match its checksum.
	statusChecksum = 460

	// stallTimeout is how long a transfer may stand still.
	stallTimeout = 30 * time.Second
	// minUploadRate bounds the time of a request after that, in bytes per second. 2 KiB: less than the
	// slowest mobile networks, and who is cut off goes on with the next request.
	minUploadRate = 2 << 10
)

// addUploads adds the routes for creating an upload, and for each one.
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

// withTusVersion refuses other versions of tus.
func withTusVersion(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		x.ctx.Response.Header.Set("Tus-Resumable", tusVersion)
		if cmp.Or(x.header("Tus-Resumable"), tusVersion) != tusVersion {
			x.ctx.Response.Header.Set("Tus-Version", tusVersion)
			return unsupported(fasthttp.StatusPreconditionFailed, "only version %s of tus is supported", tusVersion)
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
		return fileRefusal(err)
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

// uploadRequest returns what a request says about a new file.
func (x *exchange) uploadRequest() (*pb.BeginFileRequest, *problem) {
	length, err := strconv.ParseUint(cmp.Or(x.header("Upload-Length"), x.header(fasthttp.HeaderContentLength)), 10, 63)
	if err != nil || x.header("Upload-Defer-Length") != "" {
		return nil, refuse(entity.Invalid, "Upload-Length must say how many bytes the file has")
	}
	meta := map[string]string{}
	for key, value := range x.ctx.QueryArgs().All() {
		meta[string(key)] = string(value)
	}
	for pair := range strings.SplitSeq(x.header("Upload-Metadata"), ",") {
		key, encoded, _ := strings.Cut(strings.TrimSpace(pair), " ")
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, refuse(entity.Invalid, "Upload-Metadata must have pairs of a key and a value in base64")
		}
		meta[key] = string(value)
	}
	original, named := meta["original"]
	return &pb.BeginFileRequest{
		RequestId: x.header("Idempotency-Key"), Bytes: length, Original: named && original != "false",
		Name: strings.ToValidUTF8(meta["filename"], ""), Mime: strings.ToValidUTF8(meta["filetype"], ""),
	}, nil
}

// upload answers a request about one upload. Some clients can only POST.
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
			return fileRefusal(err)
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
			return refuse(entity.Invalid, "Upload-Offset must say where these bytes belong")
		}
		if string(x.ctx.Request.Header.ContentType()) != tusType {
			return unsupported(fasthttp.StatusUnsupportedMediaType, "the Content-Type must be %s", tusType)
		}
		return s.writeUpload(x, ref, files.Chunk{Offset: offset})
	}
	return refuse(entity.Invalid, "X-HTTP-Method-Override must be HEAD, PATCH or DELETE")
}

// writeUpload adds the body of a request to an upload.
func (s *Server) writeUpload(x *exchange, ref string, piece files.Chunk) *problem {
	c := x.ctx.Conn().(*conn)
	body := &uploadBody{conn: c, stream: x.ctx.Request.BodyStream(), announced: int64(x.ctx.Request.Header.ContentLength())}
	body.maxStall = cmp.Or(s.cfg.UploadStallTimeout, stallTimeout)
	piece.Body = body.until
	if p := x.checksum(&piece); p != nil {
		return p
	}
	c.markBusy() // The Service limits how many there are.
	u, err := s.files.Write(x.caller, ref, piece)
	if body.detach(); body.whole {
		_ = x.ctx.Request.CloseBodyStream() // It cannot fail: the body was read to its end.
	}
	x.began = time.Now()
	if err != nil {
		return fileRefusal(err)
	}
	x.setUploadHeaders(u)
	return nil
}

// checksum reads the field Upload-Checksum.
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
		return refuse(entity.Invalid, "Upload-Checksum must be sha1 or sha256, and a sum in base64")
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

// fileRefusal returns the problem for an error of the Service.
func fileRefusal(err error) *problem {
	p := refusal(entity.Public(err))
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
	stream    io.Reader // nil: there is no body
	announced int64     // negative: it comes in chunks
	ctx       context.Context
	stop      func() bool
	maxStall  time.Duration
	began     time.Time
	bytes     int64
	whole     bool
}

// until makes reading fail when a context ends.
func (b *uploadBody) until(ctx context.Context) io.Reader {
	b.ctx, b.began = ctx, time.Now()
	b.stop = context.AfterFunc(ctx, func() { _ = b.conn.SetReadDeadline(time.Now()) }) // If that fails, so does Read.
	return b
}

// detach keeps the context from ending the next request of the connection.
func (b *uploadBody) detach() {
	if b.stop != nil && !b.stop() {
		b.whole = false // It may just be doing that, so the connection is not used again.
	}
	b.stop = nil
}

// Read implements io.Reader.
func (b *uploadBody) Read(to []byte) (n int, err error) {
	timeout := min(b.maxStall, b.maxStall+time.Duration(b.bytes/minUploadRate)*time.Second-time.Since(b.began))
	if err = errors.Join(b.conn.SetReadDeadline(time.Now().Add(timeout)), b.ctx.Err()); err != nil { // In this order.
		return 0, err
	}
	if err = io.EOF; b.stream != nil {
		n, err = b.stream.Read(to)
	}
	if b.bytes += int64(n); err == io.EOF {
		if b.bytes < b.announced { // fasthttp does not notice that.
			return n, io.ErrUnexpectedEOF
		}
		b.whole = true
		b.detach()
	}
	return n, err
}
