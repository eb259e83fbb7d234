package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strconv"
)

// Upload uploads a file by tus, and returns its ref. It does not go on after an error. The address is as for Post.
func Upload(ctx context.Context, address, token, name string, bytes int64, file io.Reader) (ref string, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address+"/v1/uploads", nil)
	if err != nil {
		return "", fmt.Errorf("%q is not an HTTP address: %w", address, err)
	}
	r.Header.Set("Upload-Length", strconv.FormatInt(bytes, 10))
	r.Header.Set("Upload-Metadata", "filename "+base64.StdEncoding.EncodeToString([]byte(name)))
	created, err := tus(r, token, http.StatusCreated)
	if err != nil {
		return "", err
	}
	ref = path.Base(created.Get("Location"))
	if r, err = http.NewRequestWithContext(ctx, http.MethodPatch, address+"/v1/uploads/"+ref, file); err != nil {
		return "", err
	}
	r.ContentLength = bytes
	r.Header.Set("Upload-Offset", "0")
	r.Header.Set("Content-Type", "application/offset+octet-stream")
	done, err := tus(r, token, http.StatusNoContent)
	if got := done.Get("Upload-Offset"); err == nil && got != strconv.FormatInt(bytes, 10) {
		err = fmt.Errorf("the server has %s of %d bytes", got, bytes)
	}
	return ref, err
}

func tus(r *http.Request, token string, want int) (http.Header, error) {
	r.Header.Set("Tus-Resumable", "1.0.0")
	resp, err := transfer(r, token, want)
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(io.Discard, io.LimitReader(resp.Body, maxReplyBytes))
	return resp.Header, errors.Join(err, resp.Body.Close())
}

// Fetch opens a file. place is its ref with a query, such as "kith-…?conversation_id=17&seq=5".
func Fetch(ctx context.Context, address, token, place string) (io.ReadCloser, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address+"/v1/files/"+place, nil)
	if err != nil {
		return nil, fmt.Errorf("%q is not an HTTP address: %w", address, err)
	}
	resp, err := transfer(r, token, http.StatusOK)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// transfer sends a request, and returns the response if it has a status.
func transfer(r *http.Request, token string, want int) (*http.Response, error) {
	r.Header.Set("Authorization", "Bearer "+token)
	resp, err := httpClient.Do(r)
	if err != nil {
		return nil, fmt.Errorf("reach the server: %w", Cause(err))
	}
	if resp.StatusCode == want {
		return resp, nil
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxReplyBytes))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, fmt.Errorf("read the server's answer: %w", err)
	}
	return nil, Problem(resp, body)
}
