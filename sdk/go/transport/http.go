package transport

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
)

// maxReplyBytes limits the size of an API response. It is well above the maximum page size of 256 KiB.
const maxReplyBytes = 4 << 20

// HTTP calls methods and transfers files over HTTP. The server's errors have the type [*Error].
type HTTP struct {
	URL    string       // such as "http://127.0.0.1:8000"
	Token  string       // empty for methods that need none
	Client *http.Client // nil means http.DefaultClient
}

// Call is like [Conn.Call].
func (h HTTP) Call(ctx context.Context, method string, req, resp proto.Message) error {
	return call(method, req, resp, func(data []byte) ([]byte, error) { return h.Post(ctx, method, "application/protobuf", data) })
}

// Post is like Call, but takes and returns encoded messages. mediaType is "application/json" or "application/protobuf".
func (h HTTP) Post(ctx context.Context, method, mediaType string, request []byte) ([]byte, error) {
	resp, err := h.do(ctx, http.MethodPost, "/v1/"+method, http.Header{"Content-Type": {mediaType}}, bytes.NewReader(request), int64(len(request)))
	if err != nil {
		return nil, err
	}
	return readBody(resp)
}

// CreateUpload starts a tus upload of size bytes, and returns the file's ref. Its target is "/v1/uploads/" + ref.
// The metadata keys are "filename", "filetype" and "original". Empty values are omitted.
func (h HTTP) CreateUpload(ctx context.Context, size int64, metadata map[string]string) (ref string, err error) {
	var pairs []string
	for key, value := range metadata {
		if value != "" {
			pairs = append(pairs, key+" "+base64.StdEncoding.EncodeToString([]byte(value)))
		}
	}
	header := http.Header{"Upload-Length": {strconv.FormatInt(size, 10)}, "Upload-Metadata": {strings.Join(pairs, ",")}}
	if header, err = h.tus(ctx, http.MethodPost, "/v1/uploads", header, nil, 0); err != nil {
		return "", err
	}
	return path.Base(header.Get("Location")), nil
}

// UploadOffset returns how many bytes of the upload at target the server has.
func (h HTTP) UploadOffset(ctx context.Context, target string) (int64, error) {
	header, err := h.tus(ctx, http.MethodHead, target, http.Header{}, nil, 0)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(header.Get("Upload-Offset"), 10, 64)
}

// AppendUpload sends content, which is size bytes long, to the upload at target, starting at offset.
func (h HTTP) AppendUpload(ctx context.Context, target string, offset, size int64, content io.Reader) error {
	header := http.Header{"Upload-Offset": {strconv.FormatInt(offset, 10)}, "Content-Type": {"application/offset+octet-stream"}}
	header, err := h.tus(ctx, http.MethodPatch, target, header, content, size)
	if got := header.Get("Upload-Offset"); err == nil && got != strconv.FormatInt(offset+size, 10) {
		err = fmt.Errorf("the server received only %s of %d bytes", got, offset+size)
	}
	return err
}

// Download returns a file's content from offset on. target is a path and query, such as
// "/v1/files/kith-…?conversation_id=17&seq=5". The caller must close the result.
func (h HTTP) Download(ctx context.Context, target string, offset int64) (io.ReadCloser, error) {
	header := http.Header{}
	if offset > 0 {
		header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	resp, err := h.do(ctx, http.MethodGet, target, header, nil, 0)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusPartialContent { // A proxy may ignore the range.
		if _, err := io.CopyN(io.Discard, resp.Body, offset); err != nil {
			return nil, errors.Join(err, resp.Body.Close())
		}
	}
	return resp.Body, nil
}

func (h HTTP) tus(ctx context.Context, verb, target string, header http.Header, body io.Reader, size int64) (http.Header, error) {
	header.Set("Tus-Resumable", "1.0.0")
	resp, err := h.do(ctx, verb, target, header, body, size)
	if err != nil {
		return nil, err
	}
	_, err = readBody(resp)
	return resp.Header, err
}

// headCodes has the error codes for responses to HEAD, which have no body.
var headCodes = map[int]string{401: "unauthorized", 403: "denied", 404: "not_found", 410: "expired", 429: "exhausted"}

// do sends a request, and returns an error unless the response's status is 2xx.
func (h HTTP) do(ctx context.Context, verb, target string, header http.Header, body io.Reader, size int64) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, verb, h.URL+target, body)
	if err != nil {
		return nil, fmt.Errorf("%q is not a valid HTTP URL: %w", h.URL, err)
	}
	r.Header = header
	r.ContentLength = size
	if h.Token != "" {
		r.Header.Set("Authorization", "Bearer "+h.Token)
	}
	resp, err := cmp.Or(h.Client, http.DefaultClient).Do(r)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, Cause(err))
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	problem, err := readBody(resp)
	if err != nil {
		return nil, err
	}
	if code, ok := headCodes[resp.StatusCode]; ok && verb == http.MethodHead {
		return nil, &Error{Code: code, Message: resp.Status, Status: resp.StatusCode}
	}
	return nil, Problem(resp, problem)
}

func readBody(resp *http.Response) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxReplyBytes))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, fmt.Errorf("read the response: %w", err)
	}
	return body, nil
}

// Cause returns the reason why an HTTP request failed, without the URL that url.Error adds.
func Cause(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}
