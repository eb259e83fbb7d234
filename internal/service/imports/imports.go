// Package imports serves POST /v1/imports/convert, which translates a Telegram or WhatsApp chat into the JSON Lines
// format for clients. It stores nothing. Package chatexport has the parsers.
package imports

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/trust"
	"kith.example/gateway/httpapi"
	"kith.example/internal/chatexport"
)

const (
	// maxFileBytes limits a chat's text, which stays in memory. It is about 80,000 messages from Telegram.
	maxFileBytes = 32 << 20
	// maxConversions limits concurrent conversions, each of which uses up to maxFileBytes and a core for a few seconds.
	maxConversions = 8
	// maxConversionsPerUser lets a user choose another file while the server is still ending a canceled request.
	maxConversionsPerUser = 2
	// minUploadRate is the speed in bytes per second below which an upload loses its slot.
	minUploadRate = 64 << 10
	// maxResponseTime limits how long a response holds its slot.
	maxResponseTime = 5 * time.Minute
	// maxFilenameBytes limits the filename parameter. File systems allow 255 characters.
	maxFilenameBytes = 1024
)

// A Service converts chat exports.
type Service struct{ slots *limiter.Pool }

// New returns a Service that takes its slots from limits.
func New(limits *limiter.Limiter) *Service {
	return &Service{slots: limits.NewPool(limiter.Config{
		Name: "import_conversions", Capacity: maxConversions, PerAccount: maxConversionsPerUser,
		ErrFull: errTooManyConversions,
	})}
}

// Mount adds the route to h.
func (s *Service) Mount(h *httpapi.Server) error {
	return h.Mount(httpapi.Route{
		Path: "/v1/imports/convert", Name: "import_convert", Methods: []string{fasthttp.MethodPost}, Rules: "Imports.Group", Serve: s.convert,
	})
}

func (s *Service) convert(x *httpapi.Exchange) *httpapi.Problem {
	if p := x.Policy(); p == nil || !conversation.AllowsUserImports(p) {
		return httpapi.ProblemOf(conversation.ErrUserImportsDisabled)
	}
	if x.Caller.Limited { // Imports.Group would reject the result.
		return httpapi.ProblemOf(trust.ErrAccountLimited)
	}
	slot, err := s.slots.Take(limiter.PartyOf(x.Caller), 1)
	if err != nil {
		p := httpapi.ProblemOf(err)
		p.RetryAfter = time.Minute
		return p
	}
	responding := false
	defer func() {
		if !responding {
			slot.Release()
		}
	}()
	export, err := openExport(x)
	if err != nil {
		return httpapi.ProblemOf(err)
	}
	responding = true
	x.SendAttachment(httpapi.Attachment{Name: "chat.jsonl", ContentType: "application/x-ndjson", Write: func(to io.Writer) error {
		defer slot.Release()
		return writeRecords(to, export)
	}})
	return nil
}

// openExport reads the request. The export is in memory, so it needs no Close.
func openExport(x *httpapi.Exchange) (*chatexport.Export, error) {
	query := x.Ctx.QueryArgs()
	filename := strings.ToValidUTF8(string(query.Peek("filename")), "")
	opts := chatexport.Options{DateOrder: string(query.Peek("date_order")), TimeZone: entity.Zone(string(query.Peek("time_zone")))}
	switch {
	case opts.TimeZone == nil:
		return nil, entity.ErrFieldInvalid.With("time_zone", `must be the name of a time zone, such as "Europe/Berlin"`)
	case len(filename) > maxFilenameBytes:
		return nil, entity.ErrFieldInvalid.With("filename", "is too long")
	}
	file, err := readBody(x)
	if err != nil {
		return nil, err
	}
	export, err := chatexport.OpenBytes(file, filename, opts)
	switch {
	case errors.Is(err, chatexport.ErrAmbiguousDateOrder):
		return nil, errAmbiguousDateOrder
	case errors.Is(err, chatexport.ErrWrongDateOrder):
		return nil, errDateOrderInvalid
	case errors.Is(err, chatexport.ErrTooManyInvalid):
		return nil, errImportFileDamaged
	case errors.Is(err, chatexport.ErrMonthNames):
		return nil, errImportHasMonthNames
	case err != nil || export.Format() != chatexport.Telegram && export.Format() != chatexport.WhatsApp:
		return nil, errImportFormatUnknown
	case export.IsAccount():
		return nil, errImportHasSeveralChats
	}
	return export, nil
}

// readBody replaces Route.MaxBodyBytes, which would buffer the file before the request has a slot, and whose timeout
// is too short for a large file.
func readBody(x *httpapi.Exchange) ([]byte, error) {
	request := &x.Ctx.Request
	announced := request.Header.ContentLength() // Negative if the body is chunked or absent.
	if announced > maxFileBytes {
		return nil, errImportFileTooLarge.With(maxFileBytes)
	}
	if !request.IsBodyStream() {
		return nil, nil
	}
	x.Conn().MarkBusy() // Safe because the request has a slot.
	file := bytes.NewBuffer(make([]byte, 0, max(announced, 0)+bytes.MinRead))
	_, err := file.ReadFrom(io.LimitReader(&pacedBody{Reader: request.BodyStream(), conn: x.Conn(), began: time.Now()}, maxFileBytes+1))
	switch {
	case file.Len() > maxFileBytes:
		return nil, errImportFileTooLarge.With(maxFileBytes)
	case err != nil || announced >= 0 && file.Len() != announced: // fasthttp does not detect a truncated body.
		return nil, errImportUploadInterrupted
	}
	_ = request.CloseBodyStream() // Cannot fail once the body is fully read.
	x.ResetLatency()
	return file.Bytes(), nil
}

// A pacedBody fails if it arrives slower than minUploadRate.
type pacedBody struct {
	io.Reader
	conn  httpapi.Conn
	began time.Time
	bytes int64
}

// Read implements io.Reader.
func (b *pacedBody) Read(p []byte) (int, error) {
	if err := b.conn.SetReadDeadline(httpapi.TransferDeadline(b.began, b.bytes, minUploadRate)); err != nil {
		return 0, err
	}
	n, err := b.Reader.Read(p)
	b.bytes += int64(n)
	return n, err
}

func writeRecords(to io.Writer, export *chatexport.Export) error {
	deadline := time.Now().Add(maxResponseTime)
	w := chatexport.NewWriter(to)
	for r, err := range export.Records() {
		switch {
		case err != nil:
			return err
		case time.Now().After(deadline):
			return errors.New("the client reads too slowly")
		case r.Group != nil:
			r.Group.Channel = false // Only the tenant can import a channel.
		case r.ThreadID != "": // Only the tenant can import a thread.
			r.Message.ReplyToId = cmp.Or(r.Message.ReplyToId, r.ThreadID)
			r.ThreadID = ""
			merged := &chatexport.Note{Location: r.Location, Reason: "topic_merged", Detail: "The message of a topic became a reply in the main chat."}
			if err := w.Write(chatexport.Record{Warning: merged}); err != nil {
				return err
			}
		}
		if err := w.Write(r); err != nil {
			return err
		}
	}
	return w.Flush()
}
