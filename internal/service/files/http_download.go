package files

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

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

const (
	filesPath = "/v1/files/"
	// fileRules is the method whose scopes and requirements apply to downloads.
	fileRules = "Files.Link"
	// filePolicy is the Content-Security-Policy for downloads. It sandboxes a file in case the browser
	// renders it as a page.
	filePolicy = "sandbox; default-src 'none'; media-src 'self'; img-src 'self'"
)

// A downloadTarget is the file that a request asks for. withFileLink stores it under downloadTargetKey.
type downloadTarget struct {
	place  *pb.FilePlace
	byLink bool // the request uses a link, and the caller is the link's creator
}

type downloadTargetKey struct{}

// filePlace parses the requested file's location from the URL.
func filePlace(x *httpapi.Exchange) (*pb.FilePlace, *httpapi.Problem) {
	query := x.Ctx.QueryArgs()
	place := &pb.FilePlace{Ref: x.PathValue("ref"), UserId: string(query.Peek("user_id"))}
	for name, to := range map[string]*uint64{"conversation_id": &place.ConversationId, "seq": &place.Seq, "case_id": &place.CaseId} {
		var err error
		if *to, err = strconv.ParseUint(string(query.Peek(name)), 10, 64); err != nil && query.Has(name) {
			return nil, httpapi.ProblemOf(entity.ErrFieldInvalid.With(name, "must be a number"))
		}
	}
	if place.UserId != "" && !entity.ValidUserID(place.UserId) {
		return nil, httpapi.ProblemOf(entity.ErrInvalidUserID.With("user_id"))
	}
	return place, nil
}

// serveDownload serves a file or a byte range of it.
func (s *Service) serveDownload(x *httpapi.Exchange) *httpapi.Problem {
	size, ok := map[string]Size{"": Original, "medium": Medium, "small": Small}[string(x.Ctx.QueryArgs().Peek("size"))]
	if !ok {
		return httpapi.ProblemOf(entity.ErrFieldInvalid.With("size", "must be small or medium"))
	}
	target := x.Ctx.UserValue(downloadTargetKey{}).(downloadTarget)
	f, err := s.Find(x.Caller, target.place, size)
	if err != nil {
		return fileProblem(err)
	}
	f.ByLink = target.byLink
	return f.Send(x)
}

// Send responds with f, or with the byte range that the request asks for.
func (f *File) Send(x *httpapi.Exchange) *httpapi.Problem {
	from, length, p := byteRange(x, f.Bytes)
	if p != nil {
		return p
	}
	if x.Ctx.IsHead() {
		x.Ctx.Response.Header.SetContentLength(int(length))
	} else {
		body, err := f.Open(from, length, x.AccessCheck())
		if err != nil {
			return fileProblem(err)
		}
		x.Ctx.SetBodyStream(
			&downloadBody{
				Download:   body,
				conn:       x.Conn(),
				speedCheck: speedCheck{transfers: f.service.transfers, maxStall: stallTimeout},
			},
			int(length),
		)
	}
	if x.Ctx.Response.StatusCode() == fasthttp.StatusPartialContent {
		x.Ctx.Response.Header.SetContentRange(int(from), int(from+length-1), int(f.Bytes))
	}
	setFileHeaders(x, f)
	return nil
}

// byteRange parses the Range header. It returns the whole file if the header is absent or lists multiple
// ranges.
func byteRange(x *httpapi.Exchange, bytesInAll int64) (from, length int64, p *httpapi.Problem) {
	field := x.Ctx.Request.Header.Peek(fasthttp.HeaderRange)
	if !bytes.HasPrefix(field, []byte("bytes=")) || bytes.ContainsRune(field, ',') {
		return 0, bytesInAll, nil
	}
	first, last, err := fasthttp.ParseByteRange(field, int(bytesInAll))
	if err != nil || first > last {
		x.Ctx.Response.Header.Set(fasthttp.HeaderContentRange, fmt.Sprintf("bytes */%d", bytesInAll))
		return 0, 0, httpapi.NewProblem(fasthttp.StatusRequestedRangeNotSatisfiable, errRangeNotSatisfiable)
	}
	x.Ctx.SetStatusCode(fasthttp.StatusPartialContent)
	return int64(first), int64(last - first + 1), nil
}

// setFileHeaders sets the response headers for a download. Only images, audio and video are displayed
// inline. Caching stays disabled, because a cached file would outlive its deleted message.
func setFileHeaders(x *httpapi.Exchange, f *File) {
	h := &x.Ctx.Response.Header
	disposition := "inline"
	name := map[string]string{}
	if f.Kind == pb.FileMetadata_DOCUMENT || x.Ctx.QueryArgs().Has("download") {
		disposition = "attachment"
	}
	if f.Name != "" && f.size == Original {
		name["filename"] = f.Name
	}
	h.SetContentType(f.Mime)
	h.Set(fasthttp.HeaderContentDisposition, mime.FormatMediaType(disposition, name))
	h.Set(fasthttp.HeaderAcceptRanges, "bytes")
	h.Set(fasthttp.HeaderETag, f.ETag()) // Browsers need an ETag to resume a download.
	h.Set(fasthttp.HeaderContentSecurityPolicy, filePolicy)
	h.Set(fasthttp.HeaderReferrerPolicy, "no-referrer")
}

// ETag returns the entity tag with which Send responds.
func (f *File) ETag() string { return fmt.Sprintf(`"%s-%d"`, f.place.Ref, f.size) }

// downloadBody streams a file download to a connection.
type downloadBody struct {
	*Download
	conn       httpapi.Conn
	to         io.Writer
	speedCheck speedCheck
}

// WriteTo implements io.WriterTo, which fasthttp prefers.
func (b *downloadBody) WriteTo(w io.Writer) (int64, error) {
	b.conn.MarkBusy() // The connection was marked idle when the handler returned.
	b.to = w
	defer context.AfterFunc(b.Context(), func() { _ = b.conn.SetWriteDeadline(time.Now()) })() // If this fails, Write fails too.
	return b.Download.WriteTo(b)
}

// Write writes one buffer with a deadline. A media player that stops reading is disconnected, and resumes
// with a range request.
func (b *downloadBody) Write(buffer []byte) (int, error) {
	began := time.Now()
	// Check the context last, because the new deadline may overwrite one set by cancellation.
	if err := errors.Join(b.conn.SetWriteDeadline(b.speedCheck.deadline(began)), b.Context().Err()); err != nil {
		return 0, err
	}
	n, err := b.to.Write(buffer)
	b.speedCheck.record(n, time.Since(began))
	return n, err
}

// Close implements io.Closer. The server calls it when the response has ended.
func (b *downloadBody) Close() error {
	b.conn.MarkIdle()
	return b.Download.Close()
}
