package certs_test

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/certs"
)

// serve sends one byte to each client that connects, until the test ends.
func serve(t *testing.T, config *tls.Config) net.Addr {
	t.Helper()
	l, err := tls.Listen("tcp", "127.0.0.1:0", config)
	must(t, err)
	ended := make(chan struct{})
	t.Cleanup(func() {
		must(t, l.Close())
		<-ended
	})
	go func() {
		defer close(ended)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = c.Write([]byte{1}) // The client reports errors.
			_ = c.Close()
		}
	}()
	return l.Addr()
}

// handshake connects to a server and returns the client's TLS state.
func handshake(addr net.Addr, client *tls.Config) (tls.ConnectionState, error) {
	c, err := tls.Dial("tcp", addr.String(), client)
	if err != nil {
		return tls.ConnectionState{}, err
	}
	defer func() { _ = c.Close() }()         // The server may have closed it first.
	_, err = io.ReadFull(c, make([]byte, 1)) // This read also receives the TLS 1.3 session tickets.
	return c.ConnectionState(), err
}

func TestSource_AllKeyTypes(t *testing.T) {
	_, ed, err := ed25519.GenerateKey(rand.Reader)
	must(t, err)
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	for name, key := range map[string]crypto.Signer{"Ed25519": ed, "RSA": rsaKey, "ECDSA": newKey(t)} {
		files := newFiles(t)
		pair := newPair(t, "chat.example.com", key, time.Now().Add(time.Hour))
		pair.write(t, files)
		s, err := certs.New(files, certs.Deps{})
		must(t, err)
		addr := serve(t, s.Config())
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(pair.cert)
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			state, err := handshake(addr, &tls.Config{
				ServerName: "chat.example.com",
				RootCAs:    roots,
				MaxVersion: version,
				NextProtos: []string{"h2", "http/1.1"},
			})
			if err != nil || state.Version != version || state.NegotiatedProtocol != "http/1.1" {
				t.Errorf("%s: version %x, protocol %q, %v", name, state.Version, state.NegotiatedProtocol, err)
			}
		}
	}
}

func TestSource_RejectsLegacyTLS(t *testing.T) {
	files := newFiles(t)
	goodPair(t, "chat.example.com").write(t, files)
	s, err := certs.New(files, certs.Deps{})
	must(t, err)
	addr := serve(t, s.Config())
	for name, client := range map[string]*tls.Config{
		"TLS 1.1":                      {MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11},
		"CBC":                          {MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA}},
		"only h2":                      {NextProtos: []string{"h2"}},
		"a proof that was not ordered": {NextProtos: []string{"acme-tls/1"}, ServerName: "chat.example.com"},
	} {
		client.InsecureSkipVerify = true
		if _, err := handshake(addr, client); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

// After an interruption thousands of clients reconnect at once. A session ticket saves
// most of the cost of a handshake.
func TestSource_TicketsOutliveCertificate(t *testing.T) {
	files := newFiles(t)
	goodPair(t, "chat.example.com").write(t, files)
	s, err := certs.New(files, certs.Deps{})
	must(t, err)
	addr := serve(t, s.Config())
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		client := &tls.Config{InsecureSkipVerify: true, MaxVersion: version, ClientSessionCache: tls.NewLRUClientSessionCache(1)}
		_, err := handshake(addr, client)
		must(t, err)
		goodPair(t, "chat.example.com").write(t, files)
		s.Reload(files)
		if state, err := handshake(addr, client); err != nil || !state.DidResume {
			t.Errorf("version %x: resumed = %v (%v)", version, state.DidResume, err)
		}
	}
}

func TestSource_SessionResumesOnAnotherServer(t *testing.T) {
	const day = 24 * time.Hour
	files := newFiles(t)
	otherFiles := newFiles(t)
	goodPair(t, "chat.example.com").write(t, files)
	goodPair(t, "chat.example.com").write(t, otherFiles)
	now := time.Now()
	start := func(files certs.Config, later time.Duration) net.Addr {
		s, err := certs.New(files, certs.Deps{Now: func() time.Time { return now.Add(later) }})
		must(t, err)
		return serve(t, s.Config())
	}
	first := start(files, 0)
	for name, c := range map[string]struct {
		second  net.Addr
		version uint16
		resumes bool
	}{
		"the same certificate":   {start(files, 0), tls.VersionTLS13, true},
		"a clock that is behind": {start(files, -day), tls.VersionTLS13, true},
		"six days later":         {start(files, 6*day), tls.VersionTLS13, true},
		"a retired key":          {start(files, 8*day), tls.VersionTLS13, false},
		"another certificate":    {start(otherFiles, 0), tls.VersionTLS13, false},
		"TLS 1.2":                {start(files, 0), tls.VersionTLS12, false},
	} {
		client := &tls.Config{InsecureSkipVerify: true, MaxVersion: c.version, ClientSessionCache: tls.NewLRUClientSessionCache(1)}
		_, err := handshake(first, client)
		must(t, err)
		if state, err := handshake(c.second, client); err != nil || state.DidResume != c.resumes {
			t.Errorf("%s: resumed = %t (%v), want %t", name, state.DidResume, err, c.resumes)
		}
	}
}

func TestSource_NoTLSWithoutCertificate(t *testing.T) {
	s, err := certs.New(certs.Config{}, certs.Deps{})
	must(t, err)
	s.Run(t.Context()) // Run returns immediately when TLS is off.
	if s.Config() != nil || s.Warning() != nil {
		t.Errorf("config = %v, warning = %v", s.Config(), s.Warning())
	}
}

func TestConfig_Invalid(t *testing.T) {
	for _, c := range []struct {
		config certs.Config
		want   string // empty: the configuration is valid
	}{
		{certs.Config{Domains: []string{"chat.example.com", "xn--bcher-kva.example", "kith"}}, ""},
		{certs.Config{Cert: "a", Key: "b"}, ""},
		{certs.Config{Cert: "a"}, "tls.key is missing"},
		{certs.Config{Key: "a"}, "tls.cert is missing"},
		{certs.Config{Cert: "a", Key: "b", Domains: []string{"example.com"}}, "are both set"},
		{certs.Config{Domains: []string{"https://example.com"}}, "without a scheme"},
		{certs.Config{Domains: []string{"example.com:443"}}, "without a scheme, port"},
		{certs.Config{Domains: []string{"example.com/"}}, "or path"},
		{certs.Config{Domains: []string{"bücher.example"}}, "use a host name"},
		{certs.Config{Domains: []string{""}}, "use a host name"},
		{certs.Config{Domains: []string{strings.Repeat("a.", 127) + "com"}}, "use a host name"},
		{certs.Config{Domains: []string{"Example.com"}}, "lower case"},
		{certs.Config{Domains: []string{"192.0.2.1"}}, "an IP address cannot get a certificate"},
		{certs.Config{Domains: []string{"[2001:db8::1]"}}, "an IP address cannot get a certificate"},
		{certs.Config{Domains: []string{"*.example.com"}}, "list each name here"},
		{certs.Config{Domains: make([]string, 21)}, "at most 20"},
		{certs.Config{Domains: []string{"a.example", "b.example", "a.example"}}, `"a.example" twice`},
		{certs.Config{ACMEDirectory: "https://ca.example/dir"}, "tls.domains is empty"},
		{certs.Config{Domains: []string{"example.com"}, ACMEDirectory: "http://ca.example/dir"}, "starts with https://"},
	} {
		err := c.config.Validate()
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: %v\nwant %q", c.config, err, c.want)
		}
	}
}
