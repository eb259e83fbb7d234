package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
)

// Upload uploads a file with the tus protocol and returns its ref. It does not resume after an error.
// address is the server's base URL.
func Upload(ctx context.Context, address, token, name string, bytes int64, file io.Reader) (ref string, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address+"/v1/uploads", nil)
	if err != nil {
		return "", fmt.Errorf("%q is not a valid HTTP URL: %w", address, err)
	}
	r.Header.Set("Upload-Length", strconv.FormatInt(bytes, 10))
	r.Header.Set("Upload-Metadata", "filename "+base64.StdEncoding.EncodeToString([]byte(name)))
	created, err := tus(r, token, http.StatusCreated)
	if err != nil {
		return "", err
	}
	ref = path.Base(created.Get("Location"))
	return ref, patch(ctx, address+"/v1/uploads/"+ref, token, bytes, file)
}

// UploadEncrypted sends the content of an upload that EncryptedFiles.Begin started. It does not resume after
// an error.
func UploadEncrypted(ctx context.Context, address, token, id string, bytes int64, file io.Reader) error {
	return patch(ctx, address+"/v1/encrypted-uploads/"+url.PathEscape(id), token, bytes, file)
}

// patch sends the entire content of an upload.
func patch(ctx context.Context, target, token string, bytes int64, file io.Reader) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPatch, target, file)
	if err != nil {
		return err
	}
	r.ContentLength = bytes
	r.Header.Set("Upload-Offset", "0")
	r.Header.Set("Content-Type", "application/offset+octet-stream")
	done, err := tus(r, token, http.StatusNoContent)
	if got := done.Get("Upload-Offset"); err == nil && got != strconv.FormatInt(bytes, 10) {
		err = fmt.Errorf("the server received only %s of %d bytes", got, bytes)
	}
	return err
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

// Fetch downloads a file. place is the file's ref followed by a query string, such as
// "kith-…?conversation_id=17&seq=5". The caller must close the result.
func Fetch(ctx context.Context, address, token, place string) (io.ReadCloser, error) {
	return download(ctx, address, token, "/v1/files/"+place)
}

// FetchEncrypted downloads a file of the EncryptedFiles service. The caller must close the result.
func FetchEncrypted(ctx context.Context, address, token, id string) (io.ReadCloser, error) {
	return download(ctx, address, token, "/v1/encrypted-files/"+url.PathEscape(id))
}

func download(ctx context.Context, address, token, target string) (io.ReadCloser, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address+target, nil)
	if err != nil {
		return nil, fmt.Errorf("%q is not a valid HTTP URL: %w", address, err)
	}
	resp, err := transfer(r, token, http.StatusOK)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// transfer sends an authenticated request. It returns an error unless the response status is want.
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
		return nil, fmt.Errorf("read response: %w", err)
	}
	return nil, Problem(resp, body)
}
