package keyring

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"kith.example/storage/keyfile"
)

// A transitHolder uses the transit secrets engine of Vault or OpenBao. See
// https://developer.hashicorp.com/vault/api-docs/secret/transit.
type transitHolder HolderConfig

// transitData is both the body of a request and the `data` of a response.
type transitData struct {
	Plaintext  []byte `json:"plaintext,omitempty"`
	Ciphertext string `json:"ciphertext,omitempty"`
}

func (h transitHolder) Wrap(ctx context.Context, share []byte) ([]byte, error) {
	data, err := h.post(ctx, "encrypt", transitData{Plaintext: share})
	return []byte(data.Ciphertext), err
}

func (h transitHolder) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	data, err := h.post(ctx, "decrypt", transitData{Ciphertext: string(wrapped)})
	return data.Plaintext, err
}

// post follows no redirects, which could send the token elsewhere.
func (h transitHolder) post(ctx context.Context, action string, in transitData) (transitData, error) {
	req, err := h.newRequest(ctx, action, in)
	if err != nil {
		return transitData{}, err
	}
	transport, err := h.newTransport()
	if err != nil {
		return transitData{}, err
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return transitData{}, fmt.Errorf("%s: %w", req.URL.Redacted(), err)
	}
	defer resp.Body.Close()
	var out struct {
		Data   transitData `json:"data"`
		Errors []string    `json:"errors"`
	}
	err = json.NewDecoder(io.LimitReader(resp.Body, maxAnswerBytes)).Decode(&out)
	switch {
	case resp.StatusCode != http.StatusOK:
		oneLine := strings.Join(strings.Fields(strings.Join(append([]string{resp.Status}, out.Errors...), ": ")), " ")
		return transitData{}, fmt.Errorf("%s returned %s", req.URL.Redacted(), oneLine)
	case err != nil:
		return transitData{}, fmt.Errorf("%s did not return a transit response", req.URL.Redacted())
	}
	return out.Data, nil
}

// newRequest reads the token each time, because an agent may have renewed it.
func (h transitHolder) newRequest(ctx context.Context, action string, in transitData) (*http.Request, error) {
	token, err := keyfile.Read(h.TokenFile)
	if err != nil {
		return nil, fmt.Errorf("read the token file: %w", err)
	}
	body, _ := json.Marshal(in) // This type cannot fail to encode.
	address := strings.TrimRight(h.Transit, "/") + "/" + action + "/" + url.PathEscape(h.Key)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-Vault-Token", string(bytes.TrimSpace(token)))
	return req, nil
}

func (h transitHolder) newTransport() (*http.Transport, error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	if h.CAFile == "" {
		return transport, nil
	}
	certificates, err := keyfile.Read(h.CAFile)
	if err != nil {
		return nil, fmt.Errorf("read the CA file: %w", err)
	}
	transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
	if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(certificates) {
		return nil, fmt.Errorf("%s contains no PEM certificate", h.CAFile)
	}
	return transport, nil
}
