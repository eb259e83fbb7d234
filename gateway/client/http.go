package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"google.golang.org/protobuf/proto"

	"kith.example/gateway/client/transport"
)

// Post calls an HTTP API method with a JSON request and returns the JSON reply. address is the server's
// base URL, such as "http://127.0.0.1:8000". An *Error means that the call had no effect. After any other
// error the outcome is unknown, but a command with a request_id is safe to retry.
func Post(ctx context.Context, address, token, method string, request []byte) (reply []byte, err error) {
	reply, err = overHTTP(address, token).Post(ctx, method, "application/json", request)
	return reply, convertError(err)
}

// PostProto is like Post, but encodes the request and decodes the reply as protobuf.
func PostProto(ctx context.Context, address, token, method string, req, resp proto.Message) error {
	return convertError(overHTTP(address, token).Call(ctx, method, req, resp))
}

// Upload uploads a file with the tus protocol and returns its ref. It does not resume after an error.
func Upload(ctx context.Context, address, token, name string, bytes int64, file io.Reader) (ref string, err error) {
	h := overHTTP(address, token)
	if ref, err = h.CreateUpload(ctx, bytes, map[string]string{"filename": name}); err == nil {
		err = h.AppendUpload(ctx, "/v1/uploads/"+ref, 0, bytes, file)
	}
	return ref, convertError(err)
}

// UploadEncrypted sends the content of an upload that EncryptedFiles.Begin started. It does not resume after
// an error.
func UploadEncrypted(ctx context.Context, address, token, id string, bytes int64, file io.Reader) error {
	return convertError(overHTTP(address, token).AppendUpload(ctx, "/v1/encrypted-uploads/"+url.PathEscape(id), 0, bytes, file))
}

// Fetch downloads a file. place is the file's ref followed by a query string, such as
// "kith-…?conversation_id=17&seq=5". The caller must close the result.
func Fetch(ctx context.Context, address, token, place string) (io.ReadCloser, error) {
	body, err := overHTTP(address, token).Download(ctx, "/v1/files/"+place, 0)
	return body, convertError(err)
}

// FetchEncrypted downloads a file of the EncryptedFiles service. The caller must close the result.
func FetchEncrypted(ctx context.Context, address, token, id string) (io.ReadCloser, error) {
	body, err := overHTTP(address, token).Download(ctx, "/v1/encrypted-files/"+url.PathEscape(id), 0)
	return body, convertError(err)
}

// Cause returns the reason why an HTTP request failed, without the URL that url.Error adds.
func Cause(err error) error { return transport.Cause(err) }

// Problem decodes an error response from the HTTP API (RFC 9457). The result is an *Error only if the
// request is known to have had no effect.
func Problem(resp *http.Response, body []byte) error {
	return convertError(transport.Problem(resp, body))
}

func overHTTP(address, token string) transport.HTTP {
	return transport.HTTP{URL: address, Token: token, Client: httpClient}
}
