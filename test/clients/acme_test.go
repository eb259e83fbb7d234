package clients

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"
	"github.com/miekg/dns"
)

// proofPort is the port to which the test's ACME server connects to check a domain,
// like port 443 for Let's Encrypt. Each server has its own address, so all can use the
// same port.
const proofPort = 4430

// acmeServer runs Pebble, Let's Encrypt's test ACME server, for one test. It resolves domains
// through the test's DNS server.
type acmeServer struct {
	directory string         // URL of the ACME directory
	roots     string         // file with the root certificate for the ACME server's own TLS
	trusted   *x509.CertPool // root of the issued certificates
	addresses sync.Map       // by domain
}

// lead makes a domain resolve to an address. Other domains do not resolve.
func (s *acmeServer) lead(domain, address string) { s.addresses.Store(domain, net.ParseIP(address)) }

// settings returns the settings for a server that gets its certificate from this
// issuer.
func (s *acmeServer) settings(domain string) string {
	return fmt.Sprintf("domains = [%q]\nacme_directory = %q\nacme_roots = %q\n", domain, s.directory, s.roots)
}

// newACMEServer starts an issuer whose certificates are valid for the given time.
func newACMEServer(t *testing.T, lasts time.Duration) *acmeServer {
	t.Helper()
	for name, value := range map[string]string{
		"PEBBLE_VA_NOSLEEP": "1", // Skip Pebble's delay before each validation.
		"PEBBLE_AUTHZREUSE": "0", // Validate the domain again for each order.
	} {
		must(t, os.Setenv(name, value))
	}
	i := &acmeServer{trusted: x509.NewCertPool()}
	silent := log.New(io.Discard, "", 0)
	store := db.NewMemoryStore()
	authority := ca.New(silent, store, "", "ecdsa", 0, 1, map[string]ca.Profile{"default": {ValidityPeriod: uint64(lasts / time.Second)}})
	front := wfe.New(silent, store, va.New(silent, 0, proofPort, true, i.resolver(t), store), authority, nil, true, false, 1, 1)
	server := httptest.NewTLSServer(front.Handler())
	t.Cleanup(server.Close)
	i.directory = server.URL + wfe.DirectoryPath
	i.roots = filepath.Join(t.TempDir(), "roots.pem")
	must(t, os.WriteFile(i.roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	i.trusted.AddCert(authority.GetRootCert(0).Cert)
	return i
}

// resolver starts the DNS server and returns its address.
func (s *acmeServer) resolver(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	server := &dns.Server{Listener: l, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, asked *dns.Msg) {
		answer := new(dns.Msg).SetReply(asked)
		for _, q := range asked.Question {
			if ip, ok := s.addresses.Load(strings.TrimSuffix(q.Name, ".")); ok && q.Qtype == dns.TypeA {
				answer.Answer = append(answer.Answer, &dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: ip.(net.IP)})
			}
		}
		_ = w.WriteMsg(answer) // If this fails, the client times out and reports it.
	})}
	ended := make(chan error, 1)
	go func() { ended <- server.ActivateAndServe() }()
	t.Cleanup(func() {
		must(t, l.Close())
		<-ended
	})
	return l.Addr().String()
}
