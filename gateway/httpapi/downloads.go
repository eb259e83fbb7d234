package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/service/files"
)

const (
	filesPath = methodPath + "files/"
	// fileRules is the method whose scopes and requirements apply to downloads.
	fileRules = "Files.Link"
	// filePolicy is the Content-Security-Policy for downloads. It sandboxes a file in case the browser
	// renders it as a page.
	filePolicy = "sandbox; default-src 'none'; media-src 'self'; img-src 'self'"
)

func (s *Server) addDownloads() {
	r := s.addRoute(filesPath, "file", s.withFileLink(s.withAuth(s.withRateLimit(s.withRegistration(s.serveDownload)))), fasthttp.MethodGet, fasthttp.MethodHead)
	r.method, r.below = s.rulesAt(filesPath, fileRules), true
}

// filePlace parses the requested file's location from the URL.
func (x *exchange) filePlace() (*pb.FilePlace, *problem) {
	query := x.ctx.QueryArgs()
	place := &pb.FilePlace{Ref: x.lastSegment(), UserId: string(query.Peek("user_id"))}
	for name, to := range map[string]*uint64{"conversation_id": &place.ConversationId, "seq": &place.Seq} {
		var err error
		if *to, err = strconv.ParseUint(string(query.Peek(name)), 10, 64); err != nil && query.Has(name) {
			return nil, problemFromError(entity.ErrFieldInvalid.With(name, "must be a number"))
		}
	}
	if place.UserId != "" && !entity.ValidUserID(place.UserId) {
		return nil, problemFromError(entity.ErrInvalidUserID.With("user_id"))
	}
	return place, nil
}

// serveDownload serves a file or a byte range of it.
func (s *Server) serveDownload(x *exchange) *problem {
	size, ok := map[string]files.Size{"": files.Original, "medium": files.Medium, "small": files.Small}[string(x.ctx.QueryArgs().Peek("size"))]
	if !ok {
		return problemFromError(entity.ErrFieldInvalid.With("size", "must be small or medium"))
	}
	f, err := s.files.Find(x.caller, x.place, size)
	if err != nil {
		return fileProblem(err)
	}
	f.ByLink = x.byLink
	return s.sendFile(x, f, size)
}

// sendFile writes f to the response. Access must already have been checked.
func (s *Server) sendFile(x *exchange, f *files.File, size files.Size) *problem {
	from, length, p := x.byteRange(f.Bytes)
	if p != nil {
		return p
	}
	if x.ctx.IsHead() {
		x.ctx.Response.Header.SetContentLength(int(length))
	} else {
		body, err := f.Open(from, length, s.stillAllowed(x))
		if err != nil {
			return fileProblem(err)
		}
		x.ctx.SetBodyStream(&downloadBody{Download: body, conn: x.ctx.Conn().(*conn)}, int(length))
	}
	if x.ctx.Response.StatusCode() == fasthttp.StatusPartialContent {
		x.ctx.Response.Header.SetContentRange(int(from), int(from+length-1), int(f.Bytes))
	}
	x.setFileHeaders(f, size)
	return nil
}

// byteRange parses the Range header. It returns the whole file if the header is absent or lists multiple
// ranges.
func (x *exchange) byteRange(bytesInAll int64) (from, length int64, p *problem) {
	field := x.ctx.Request.Header.Peek(fasthttp.HeaderRange)
	if !bytes.HasPrefix(field, []byte("bytes=")) || bytes.ContainsRune(field, ',') {
		return 0, bytesInAll, nil
	}
	first, last, err := fasthttp.ParseByteRange(field, int(bytesInAll))
	if err != nil || first > last {
		x.ctx.Response.Header.Set(fasthttp.HeaderContentRange, fmt.Sprintf("bytes */%d", bytesInAll))
		return 0, 0, newProblem(fasthttp.StatusRequestedRangeNotSatisfiable, errRangeNotSatisfiable)
	}
	x.ctx.SetStatusCode(fasthttp.StatusPartialContent)
	return int64(first), int64(last - first + 1), nil
}

// setFileHeaders sets the response headers for a download. Only images, audio and video are displayed
// inline. Caching stays disabled, because a cached file would outlive its deleted message.
func (x *exchange) setFileHeaders(f *files.File, size files.Size) {
	h := &x.ctx.Response.Header
	disposition, name := "inline", map[string]string{}
	if f.Kind == pb.FileMetadata_DOCUMENT || x.ctx.QueryArgs().Has("download") {
		disposition = "attachment"
	}
	if f.Name != "" && size == files.Original {
		name["filename"] = f.Name
	}
	h.SetContentType(f.Mime)
	h.Set(fasthttp.HeaderContentDisposition, mime.FormatMediaType(disposition, name))
	h.Set(fasthttp.HeaderAcceptRanges, "bytes")
	h.Set(fasthttp.HeaderETag, x.fileETag(size)) // Browsers need an ETag to resume a download.
	h.Set(fasthttp.HeaderContentSecurityPolicy, filePolicy)
	h.Set(fasthttp.HeaderReferrerPolicy, "no-referrer")
}

func (x *exchange) fileETag(size files.Size) string { return fmt.Sprintf(`"%s-%d"`, x.place.Ref, size) }

// stillAllowed returns a check that fails once the caller's device is signed out or their key is revoked.
// The check may be called after the handler has returned.
func (s *Server) stillAllowed(x *exchange) func() error {
	signOuts, again := s.signOuts(x.caller), &exchange{route: x.route, caller: x.caller, lease: x.lease}
	return func() error {
		var p *problem
		switch now := s.signOuts(x.caller); {
		case x.allowed != nil:
			p = x.allowed()
		case now != signOuts && x.caller.Device != "":
			signOuts, p = now, s.register(again)
		}
		if p != nil {
			return errors.New(p.Detail)
		}
		return nil
	}
}

// downloadBody streams a file download to a connection.
type downloadBody struct {
	*files.Download
	conn *conn
	to   io.Writer
}

// WriteTo implements io.WriterTo, which fasthttp prefers.
func (b *downloadBody) WriteTo(w io.Writer) (int64, error) {
	b.conn.markBusy() // The connection was marked idle when the handler returned.
	b.to = w
	defer context.AfterFunc(b.Context(), func() { _ = b.conn.SetWriteDeadline(time.Now()) })() // If this fails, Write fails too.
	return b.Download.WriteTo(b)
}

// Write writes one buffer with a deadline. A media player that stops reading is disconnected, and resumes
// with a range request.
func (b *downloadBody) Write(buffer []byte) (int, error) {
	// Check the context last, because the new deadline may overwrite one set by cancellation.
	if err := errors.Join(b.conn.SetWriteDeadline(time.Now().Add(stallTimeout)), b.Context().Err()); err != nil {
		return 0, err
	}
	return b.to.Write(buffer)
}

// Close implements io.Closer. The server calls it when the response has ended.
func (b *downloadBody) Close() error {
	b.conn.markIdle()
	return b.Download.Close()
}
