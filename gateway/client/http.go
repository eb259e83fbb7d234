package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/gateway/wire"
)

// maxReplyBytes limits the size of an HTTP API response. It is well above the maximum page size of 256
// KiB.
const maxReplyBytes = 4 << 20

// Post calls an HTTP API method with a JSON request and returns the JSON reply. address is the server's
// base URL, such as "http://127.0.0.1:8000". An *Error means that the call had no effect. After any other
// error the outcome is unknown, but a command with a request_id is safe to retry.
func Post(ctx context.Context, address, token, method string, request []byte) (reply []byte, err error) {
	return post(ctx, address, token, method, "application/json", request)
}

// PostProto is like Post, but encodes the request and decodes the reply as protobuf.
func PostProto(ctx context.Context, address, token, method string, req, resp proto.Message) error {
	data, err := proto.Marshal(req)
	if err != nil {
		return fmt.Errorf("encode %s: %w", method, err)
	}
	if data, err = post(ctx, address, token, method, "application/protobuf", data); err != nil {
		return err
	}
	if err := proto.Unmarshal(data, resp); err != nil {
		return fmt.Errorf("decode the reply of %s: %w", method, err)
	}
	return nil
}

func post(ctx context.Context, address, token, method, mediaType string, request []byte) (reply []byte, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address+"/v1/"+method, bytes.NewReader(request))
	if err != nil {
		return nil, fmt.Errorf("%q is not a valid HTTP URL: %w", address, err)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", mediaType)
	resp, err := httpClient.Do(r)
	if err != nil {
		return nil, fmt.Errorf("reach the server: %w", Cause(err))
	}
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxReplyBytes))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the reply of %s: %w", method, err)
	case resp.StatusCode != http.StatusOK:
		return nil, Problem(resp, body)
	}
	return body, nil
}

// Cause returns the reason why an HTTP request failed, without the URL that url.Error
// adds.
func Cause(err error) error {
	var about *url.Error
	if errors.As(err, &about) {
		return about.Err
	}
	return err
}

// Problem decodes an error response from the HTTP API (RFC 9457). The result is an *Error only if the
// request is known to have had no effect.
func Problem(resp *http.Response, body []byte) error {
	var p wire.ErrorBody
	if json.Unmarshal(body, &p) != nil || p.Code == "" {
		return fmt.Errorf("the URL does not point to a Kith server: %s", resp.Status)
	}
	code, ok := entity.CodeOfName(p.Code)
	if !ok {
		return fmt.Errorf("%s (%s)", p.Detail, p.Code)
	}
	return serverError(code.Wire(), string(body), code.Temporary())
}
