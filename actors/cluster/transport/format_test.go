package transport

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"testing"

	"kith.example/actors/cluster/clusterpb"
)

func TestTransport_SendsNothingToWrongNode(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for name, test := range map[string]struct {
		format string
		pin    KeyPin
		want   error
	}{
		"older format":  {"5.2", PinOf(key), ErrStorageFormatMismatch},
		"other cluster": {ownFormat, KeyPin{1}, ErrWrongKey},
	} {
		template := &x509.Certificate{Subject: pkix.Name{CommonName: test.format}}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		node := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Errorf("%s: the node got a request", name) }))
		// Older nodes use no ALPN.
		node.TLS = &tls.Config{
			Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
			NextProtos:   []string{},
		}
		node.Config.ErrorLog = log.New(io.Discard, "", 0)
		node.StartTLS()
		client := &Client{Pin: test.pin}
		if _, err := client.To(Address{Addr: node.Listener.Addr().String()}).Join(t.Context(), &clusterpb.JoinRequest{}); !errors.Is(err, test.want) {
			t.Errorf("%s: Join = %v, want %v", name, err, test.want)
		}
		client.Close()
		node.Close()
	}
}
