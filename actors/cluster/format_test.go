package cluster

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// oldCertificate returns the certificate of a node of format 2, which names no format.
func oldCertificate(t *testing.T) (ed25519.PrivateKey, []byte) {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return key, der
}

func TestFormat_NothingIsSentToOldPeer(t *testing.T) {
	key, der := oldCertificate(t)
	old := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the old node got a request") }))
	old.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	old.Config.ErrorLog = log.New(io.Discard, "", 0)
	old.StartTLS()
	defer old.Close()
	client := pinnedTransport(pinOf(key))
	defer client.close()
	if err := client.call(t.Context(), address{addr: old.Listener.Addr().String()}, joinPath, nil, nil); !errors.Is(err, errStorageFormatMismatch) {
		t.Errorf("got %v, want %v", err, errStorageFormatMismatch)
	}
}

func TestFormat_RequestsOfOldPeerAreRefused(t *testing.T) {
	key, _ := oldCertificate(t)
	g := &group{transport: pinnedTransport(pinOf(key)), listener: &peerListener{}, ctx: t.Context()}
	ctx := context.WithValue(t.Context(), peerConnKey{}, &peerConn{member: true})
	for path, certificates := range map[string][]*x509.Certificate{joinPath: nil, "/member": {{PublicKey: key.Public()}}} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodPost, path, nil)
		r.TLS = &tls.ConnectionState{PeerCertificates: certificates}
		if g.ServeHTTP(w, r); w.Code != http.StatusUpgradeRequired || !strings.Contains(w.Body.String(), errStorageFormatMismatch.Msg) {
			t.Errorf("%s: got %d %s, want a refusal of the format", path, w.Code, w.Body)
		}
	}
}
