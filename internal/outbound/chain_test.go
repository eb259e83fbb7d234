package outbound

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

type testCert struct {
	*x509.Certificate
	key ed25519.PrivateKey
}

// issue creates a certificate for the given addresses, or a CA certificate if there are none. It is self-signed if by
// is nil.
func issue(t *testing.T, name string, by *testCert, address ...net.IP) *testCert {
	public, key, _ := ed25519.GenerateKey(nil)
	c := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour),
		IPAddresses: address, IsCA: address == nil, BasicConstraintsValid: true,
	}
	if by == nil {
		by = &testCert{c, key}
	}
	der, err := x509.CreateCertificate(nil, c, by.Certificate, public, by.key)
	if err == nil {
		c, err = x509.ParseCertificate(der)
	}
	if err != nil {
		t.Fatal(err)
	}
	return &testCert{c, key}
}

func TestVerify_TriesOneCertificatePath(t *testing.T) {
	root := issue(t, "root", nil)
	here := net.IPv4(127, 0, 0, 1)
	between, decoy := issue(t, "between", root), issue(t, "between", nil)
	for name, c := range map[string]struct {
		chain   []*testCert
		trusted bool
	}{
		"a real chain":            {[]*testCert{issue(t, "leaf", between, here), between, root}, true},
		"for another address":     {[]*testCert{issue(t, "leaf", between, net.IPv4(127, 0, 0, 2)), between}, false},
		"of an unknown authority": {[]*testCert{issue(t, "leaf", decoy, here), decoy}, false},
		"behind a made-up one":    {[]*testCert{issue(t, "leaf", between, here), decoy, between}, false},
	} {
		s := httptest.NewUnstartedServer(http.NotFoundHandler())
		s.TLS = &tls.Config{Certificates: []tls.Certificate{{PrivateKey: c.chain[0].key}}}
		for _, one := range c.chain {
			s.TLS.Certificates[0].Certificate = append(s.TLS.Certificates[0].Certificate, one.Raw)
		}
		s.StartTLS()
		transport := NewTransport(false)
		transport.DialContext = (&net.Dialer{}).DialContext
		transport.TLSClientConfig.RootCAs = x509.NewCertPool()
		transport.TLSClientConfig.RootCAs.AddCert(root.Certificate)
		resp, err := (&http.Client{Transport: transport}).Get(s.URL)
		if err == nil {
			_ = resp.Body.Close()
		}
		if label, _ := Classify(err); c.trusted && err != nil || !c.trusted && label != Untrusted {
			t.Errorf("%s: %v", name, err)
		}
		s.Close()
	}
}
