package botapi

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/gateway/httpapi"
)

const (
	// maxParamBytes limits the parameters of a request, without its files. It fits 50 long inline results.
	maxParamBytes = 1 << 20
	// maxUploadBytes limits the files of a request, as in Telegram.
	maxUploadBytes = 50 << 20
	// maxParts limits a multipart body. An album has at most 30 files, counting thumbnails and covers.
	maxParts = 100
	// minBodyRate is the slowest that a body may arrive, in bytes per second.
	minBodyRate = 16 << 10
)

// A form contains the parameters of a request, before their types are known.
type form struct {
	values  map[string]any     // a string, an *upload, or a result of jsonParser.parse
	uploads map[string]*upload // by part name
	items   int                // array items decoded so far
	json    jsonParser

	newSpool func() (*spool, error)
	spool    *spool // nil until the first file arrives
}

// An upload is a file in a multipart body. It can be read until the method returns.
type upload struct {
	*io.SectionReader
	name, mime string // as the client declared them
}

func (r *request) newForm() *form {
	return &form{
		values: map[string]any{}, uploads: map[string]*upload{}, newSpool: r.newSpool,
		json: jsonParser{blocks: r.parsed.EmptyLease(r.bot.party())},
	}
}

// close deletes the uploads, and releases the form's reservations.
func (f *form) close() {
	f.json.blocks.Release()
	if f.spool != nil {
		f.spool.close()
	}
}

// readHTTP reads the query string and the body of a request.
func (f *form) readHTTP(x *httpapi.Exchange) error {
	f.addQuery(x.Ctx.URI().QueryString())
	if req := &x.Ctx.Request; req.IsBodyStream() {
		body := &httpBody{x: x, form: f, began: time.Now()}
		if req.Header.ContentLength() > maxUploadBytes+maxParamBytes {
			return errTooLarge
		}
		if err := f.read(string(req.Header.ContentType()), body); err != nil {
			return bodyError(cmp.Or(body.err, err))
		}
		if _, err := io.Copy(io.Discard, body); err != nil { // Otherwise the connection cannot be reused.
			return bodyError(err)
		}
		_ = req.CloseBodyStream() // Cannot fail once the body is fully read.
	}
	x.Conn().MarkBusy()
	x.ResetLatency()
	return nil
}

func (f *form) readBytes(contentType string, body []byte) error {
	return f.read(contentType, bytes.NewReader(body))
}

// read adds the parameters in a body. As in Telegram, a body of an unknown type is ignored.
func (f *form) read(contentType string, body io.Reader) error {
	mediaType, params := parseHeader(contentType)
	if mediaType == "multipart/form-data" {
		return f.readMultipart(bufio.NewReader(body), params["boundary"])
	}
	text, err := io.ReadAll(body)
	switch {
	case err != nil:
		return err
	case mediaType == "application/x-www-form-urlencoded":
		f.addQuery(text)
	case mediaType == "application/json" && len(bytes.TrimSpace(text)) > 0:
		value, err := f.json.parse(text)
		object, ok := value.(map[string]any)
		list, isList := value.([]any) // PHP encodes an empty object as [].
		if err != nil || !ok && value != nil && (!isList || len(list) > 0) {
			return cmp.Or[error](f.json.exceeded, badRequest("can't parse the request body as a JSON object"))
		}
		maps.Copy(f.values, object)
	}
	return nil
}

// addQuery adds URL-encoded parameters. Unlike net/url, it accepts the unescaped "%" and ";" that shell
// scripts send.
func (f *form) addQuery(query []byte) {
	var args fasthttp.Args
	args.ParseBytes(query)
	for name, value := range args.All() {
		f.values[string(name)] = string(value)
	}
}

func (f *form) readMultipart(body *bufio.Reader, boundary string) error {
	if _, err := body.Peek(1); err == io.EOF { // go-telegram/bot sends no bytes if there are no parameters.
		return nil
	}
	parts := multipart.NewReader(body, boundary)
	for range maxParts + 1 {
		part, err := parts.NextRawPart()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = f.readPart(part)
		}
		if err != nil {
			return err
		}
	}
	return badRequest("the request has more than %d parts", maxParts)
}

func (f *form) readPart(part *multipart.Part) (err error) {
	_, params := parseHeader(part.Header.Get("Content-Disposition"))
	name := params["name"]
	filename, isFile := params["filename"]
	if !isFile {
		text, err := io.ReadAll(part)
		f.values[name] = string(text)
		return err
	}
	if f.spool == nil {
		if f.spool, err = f.newSpool(); err != nil {
			return err
		}
	}
	content, err := f.spool.add(part)
	if err != nil {
		return err
	}
	if unescaped, err := url.PathUnescape(filename); err == nil { // aiohttp and browsers escape file names.
		filename = unescaped
	}
	f.uploads[name] = &upload{content, strings.ToValidUTF8(filename, ""), strings.ToValidUTF8(part.Header.Get("Content-Type"), "")}
	if f.values[name] == nil {
		f.values[name] = f.uploads[name]
	}
	return nil
}

var headerParam = regexp.MustCompile(`;\s*([\w*-]+)\s*=\s*(?:"([^"]*)"|([^;]*))`)

// parseHeader is like mime.ParseMediaType, but also accepts values that should have been quoted. grammY
// sends `filename=a b.txt`.
func parseHeader(header string) (value string, params map[string]string) {
	if value, params, err := mime.ParseMediaType(header); err == nil {
		return value, params
	}
	params = map[string]string{}
	for _, match := range headerParam.FindAllStringSubmatch(header, -1) {
		params[strings.ToLower(match[1])] = match[2] + strings.TrimSpace(match[3])
	}
	value, _, _ = strings.Cut(header, ";")
	return strings.ToLower(strings.TrimSpace(value)), params
}

// bodyError returns the error for a body that could not be read.
func bodyError(err error) error {
	if e, ok := errors.AsType[*apiError](err); ok {
		return e
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return newError(http.StatusRequestTimeout, "the request body arrived too slowly")
	}
	return badRequest("the request body is incomplete or malformed")
}

// An httpBody reads the body of a request. It enforces minBodyRate, and applies maxParamBytes to all bytes
// that are not spooled, including the headers of parts.
type httpBody struct {
	x     *httpapi.Exchange
	form  *form
	began time.Time
	bytes int64
	err   error // the first error other than io.EOF
}

// Read implements io.Reader.
func (b *httpBody) Read(to []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	req := &b.x.Ctx.Request
	_ = b.x.Conn().SetReadDeadline(httpapi.TransferDeadline(b.began, b.bytes, minBodyRate)) // If this fails, Read fails too.
	n, err := req.BodyStream().Read(to)
	b.bytes += int64(n)
	buffered := b.bytes
	if b.form.spool != nil {
		buffered -= b.form.spool.size
	}
	b.x.SetBuffered(int(buffered))
	switch {
	case buffered > maxParamBytes:
		b.err = errTooLarge
	case err != io.EOF:
		b.err = err
	case b.bytes < int64(req.Header.ContentLength()): // fasthttp does not detect a truncated body.
		b.err = io.ErrUnexpectedEOF
	}
	return n, cmp.Or(b.err, err)
}
