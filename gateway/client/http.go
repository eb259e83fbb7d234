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

	"kith/actors/entity"
)

// maxReplyBytes bounds a reply of the HTTP API. Pages have at most 256 KiB.
const maxReplyBytes = 4 << 20

// Post calls a method of the HTTP API with a request in JSON, and returns the reply in
// JSON. The address is like "http://127.0.0.1:8000". If the error is an *Error, the
// server did nothing. After any other error the server may or may not have executed the
// call; a command with a request_id can safely be sent again.
func Post(ctx context.Context, address, token, method string, request []byte) (reply []byte, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address+"/v1/"+method, bytes.NewReader(request))
	if err != nil {
		return nil, fmt.Errorf("%q is not an HTTP address: %w", address, err)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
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

// Problem returns the error for a failed request to the HTTP API. It is an *Error only
// if the server did nothing.
func Problem(resp *http.Response, body []byte) error {
	var p struct{ Code, Detail string }
	if json.Unmarshal(body, &p) != nil || p.Code == "" {
		return fmt.Errorf("the address is not that of a Kith server: %s", resp.Status)
	}
	code, ok := entity.CodeOfName(p.Code)
	if !ok {
		return fmt.Errorf("%s (%s)", p.Detail, p.Code)
	}
	return refusalOf(code.Wire(), p.Detail, code.Temporary())
}
