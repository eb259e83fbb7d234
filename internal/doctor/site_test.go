package doctor

import (
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestTLS_VerifiesCertificate(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	roots := x509.NewCertPool()
	address := server.Listener.Addr().String()
	roots.AddCert(server.Certificate())
	for want, site := range map[string]Site{
		"is valid until":       {URL: &url.URL{Scheme: "https", Host: address}, Roots: roots},
		"no valid certificate": {URL: &url.URL{Scheme: "https", Host: address}},
		"does not use TLS":     {URL: &url.URL{Scheme: "http", Host: address}},
		"Cannot reach":         {URL: &url.URL{Scheme: "https", Host: "127.0.0.1:1"}},
	} {
		if got := site.CheckTLS(t.Context()); !strings.Contains(got.Detail, want) || (got.Status == OK) != (site.Roots != nil) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}
