package clients

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"kith.example/gateway/certs"
)

// newTLSServer prepares a server with TLS. It is not started yet.
func newTLSServer(t *testing.T, settings string) (s *server, host string) {
	t.Helper()
	s, err := newServer(t.TempDir())
	must(t, err)
	host, _, err = net.SplitHostPort(s.listen[0])
	must(t, err)
	s.listen[0] = net.JoinHostPort(host, strconv.Itoa(proofPort))
	s.listen[1] = s.listen[0]
	s.more = "\n[tls]\n" + settings
	t.Cleanup(func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("the server's log ends:\n%s", s.log.tail())
		}
	})
	return s, host
}

// A certificate is a folder with a certificate and its key.
type certificate string

func newCertificate(t *testing.T) certificate {
	c := certificate(t.TempDir())
	c.renew(t)
	return c
}

// renew replaces the certificate.
func (c certificate) renew(t *testing.T) {
	t.Helper()
	cert, key, err := certs.SelfSigned(time.Hour)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(string(c), "cert.pem"), cert, 0o600))
	must(t, os.WriteFile(filepath.Join(string(c), "key.pem"), key, 0o600))
}

// settings returns the [tls] settings that use this certificate.
func (c certificate) settings() string {
	return fmt.Sprintf("cert = %q\nkey = %q\n", filepath.Join(string(c), "cert.pem"), filepath.Join(string(c), "key.pem"))
}

// peerCertificate returns the certificate that a browser gets when it requests a name from a host.
// It also calls a method and opens a WebSocket there. If trusted is nil, it accepts any
// certificate.
func peerCertificate(host, name string, trusted *x509.CertPool) (*x509.Certificate, error) {
	config := &tls.Config{RootCAs: trusted, InsecureSkipVerify: trusted == nil}
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(host, strconv.Itoa(proofPort)))
	}
	pages := &http.Transport{DialContext: dial, TLSClientConfig: config}
	defer pages.CloseIdleConnections()
	resp, err := (&http.Client{Transport: pages, Timeout: waitTimeout}).Get("https://" + name + "/v1/")
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(io.Discard, resp.Body)
	if err = errors.Join(err, resp.Body.Close()); err != nil || resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("status %d, %v", resp.StatusCode, err)
	}
	socket, _, err := (&websocket.Dialer{NetDialContext: dial, TLSClientConfig: config}).Dial("wss://"+name+"/connection/websocket", nil)
	if err != nil {
		return nil, err
	}
	return resp.TLS.PeerCertificates[0], socket.Close()
}

// until repeats try until it succeeds, and fails the test with its last error after
// waitTimeout.
func until(t *testing.T, try func() error) {
	t.Helper()
	err := errors.New("it was not tried")
	for end := time.Now().Add(waitTimeout); time.Now().Before(end) && err != nil; time.Sleep(50 * time.Millisecond) {
		err = try()
	}
	must(t, err)
}

const domain = "chat.example.com"

// A server needs only a domain in its configuration to get a certificate and to keep it after a restart.
func TestACME_IssuesAndStores(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	i := newACMEServer(t, 90*24*time.Hour)
	s, host := newTLSServer(t, i.settings(domain))
	i.lead(domain, host)
	must(t, s.run())
	var first *x509.Certificate
	until(t, func() (err error) {
		first, err = peerCertificate(host, domain, i.trusted)
		return err
	})
	for _, name := range []string{host, "other.example.com"} { // TLS does not send addresses as names, so the first client sends none.
		if cert, err := peerCertificate(host, name, nil); err != nil || !cert.Equal(first) {
			t.Errorf("who asks for %q gets %v (%v)", name, cert, err)
		}
	}
	must(t, s.stop())
	must(t, s.run())
	if cert, err := peerCertificate(host, domain, i.trusted); err != nil || !cert.Equal(first) {
		t.Fatalf("after a restart there is %v (%v)", cert, err)
	}
	if n := strings.Count(s.log.tail(), "ordering a certificate"); n != 1 {
		t.Errorf("there were %d orders, want one", n)
	}
}

// A certificate is renewed even if no client connects. This runs in the test's process, to shorten the interval of the
// checks.
func TestACME_Renews(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	i := newACMEServer(t, 5*time.Second)
	host := loopback()
	i.lead(domain, host)
	addr := net.JoinHostPort(host, strconv.Itoa(proofPort))
	dir, err := os.MkdirTemp("", "certificates")
	must(t, err)
	t.Cleanup(func() { until(t, func() error { return os.RemoveAll(dir) }) }) // A canceled renewal may still be writing.
	source, err := certs.New(certs.Config{Domains: []string{domain}, ACMEDirectory: i.directory, ACMERoots: i.roots},
		certs.Deps{Dir: dir, Addr: addr, RenewCheckInterval: time.Second})
	must(t, err)
	listener, err := tls.Listen("tcp", addr, source.Config())
	must(t, err)
	defer listener.Close()
	go func() { _ = http.Serve(listener, http.NotFoundHandler()) }() // Serve returns when the listener is closed.
	go source.Run(t.Context())
	serials := map[string]bool{}
	until(t, func() error {
		cert, err := source.Config().GetCertificate(&tls.ClientHelloInfo{ServerName: domain})
		must(t, err)
		if cert.Leaf.VerifyHostname(domain) == nil {
			serials[cert.Leaf.SerialNumber.String()] = true
		}
		if len(serials) < 2 {
			return fmt.Errorf("got %d certificates, want 2 (%v)", len(serials), source.Warning())
		}
		return nil
	})
}

// A first certificate order usually fails because the domain does not point to the server yet.
func TestACME_ExplainsFailedOrder(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	i := newACMEServer(t, 90*24*time.Hour)
	s, host := newTLSServer(t, i.settings(domain))
	i.lead(domain, loopback()) // No server listens there.
	must(t, s.run())
	ready := func() string {
		_, _, internal := s.address()
		resp, err := httpClient.Get("http://" + internal + "/readyz")
		must(t, err)
		body, err := readAll(resp)
		must(t, err)
		if resp.StatusCode != http.StatusOK {
			t.Errorf("/readyz has status %d: who sends nobody here keeps the ACME server out, too", resp.StatusCode)
		}
		return string(body)
	}
	until(t, func() error {
		if text := ready(); !strings.Contains(text, "check that port 443 of the domain reaches this server's listen.ws") {
			return errors.New("/readyz does not say what to do: " + text)
		}
		return nil
	})
	i.lead(domain, host)
	must(t, s.cmd.Process.Signal(syscall.SIGHUP)) // SIGHUP retries the order immediately.
	until(t, func() error {
		_, err := peerCertificate(host, domain, i.trusted)
		return err
	})
	if text := ready(); !strings.Contains(text, `"certificate":"ok"`) {
		t.Errorf("/readyz still says %s", text)
	}
}

// CLI commands can reach a TLS server by reading its configuration file.
func TestCLI_WorksOverTLS(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s, _ := newTLSServer(t, newCertificate(t).settings())
	must(t, s.run())
	config, err := s.configure()
	must(t, err)
	for _, flags := range [][]string{nil, {"--addr", strings.TrimSuffix(s.ready.WebSocket, "/connection/websocket")}} {
		cmd := exec.Command(program, append([]string{"call", "Devices.List", "{}", "--config", config, "--tenant", plain, "--as", "ann"}, flags...)...)
		cmd.Env = environment()
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "devices") {
			t.Errorf("%v: %v\n%s", cmd.Args, err, out)
		}
	}
}
