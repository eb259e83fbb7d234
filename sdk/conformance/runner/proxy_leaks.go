package main

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	"slices"
	"strings"
)

// canary ends each text and file name in an encrypted chat, because ciphertext can contain a short text by chance.
// The runner removes it from all that a driver writes.
const canary = "~the~plaintext~"

// fileSampleBytes is how much of a file's start the proxy looks for.
const fileSampleBytes = 32

// inspectOverlap exceeds the length of every secret, so that a read cannot split one unnoticed.
const inspectOverlap = 256

// mark returns a text as the SDK must send it.
func (r *run) mark(text string) string {
	if r.server.encrypts {
		return text + canary
	}
	return text
}

// leak returns an error if any device has sent plaintext.
func (r *run) leak() (err error) {
	for _, d := range r.devices() {
		d.proxy.locked(func() {
			if d.proxy.leaked != nil {
				err = fmt.Errorf("the %s of %s: %w", d.id.device, d.user, d.proxy.leaked)
			}
		})
	}
	return err
}

// forbid fails the scenario if a request contains one of the secrets, either as it is or in base64.
func (p *proxy) forbid(secrets ...[]byte) {
	const group = 3 // Base64 encodes this many bytes at a time.
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, secret := range secrets {
		p.secrets = append(p.secrets, secret)
		for start := range group {
			rest := secret[start:]
			p.secrets = append(p.secrets, base64.StdEncoding.AppendEncode(nil, rest[:len(rest)-len(rest)%group]))
		}
	}
}

// inspect checks data that the client has sent.
func (p *proxy) inspect(method string, data []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.secrets, func(secret []byte) bool { return bytes.Contains(data, secret) }); i >= 0 {
		p.leaked = cmp.Or(p.leaked, fmt.Errorf("%s has revealed %q to the server", method, p.secrets[i]))
	}
	if p.server.encrypts && strings.HasPrefix(method, "Reactions.React") {
		p.leaked = cmp.Or(p.leaked, fmt.Errorf("%s has revealed a reaction to the server", method))
	}
}

// inspectedBody inspects the body of an HTTP request while it is read.
type inspectedBody struct {
	io.ReadCloser
	proxy  *proxy
	method string
	recent []byte
}

func (b *inspectedBody) Read(buffer []byte) (int, error) {
	n, err := b.ReadCloser.Read(buffer)
	b.recent = slices.Concat(b.recent[max(0, len(b.recent)-inspectOverlap):], buffer[:n])
	b.proxy.inspect(b.method, b.recent)
	return n, err
}
