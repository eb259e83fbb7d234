package webhooks

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	signer "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"kith.example/actors/entity"
	"kith.example/internal/outbound"
)

func TestAttempt_SignedWithEverySecret(t *testing.T) {
	t.Parallel()
	s, got := endpointOf(t, status(204))
	hook := local(s.URL + "/hook?key=value")
	hook.Secret = secret(firstKey) + " " + secret(secondKey)
	fx := serving(t, map[string]outbound.Webhook{"acme": hook})
	fx.says(7, "hello </script>\u2028 \"you\"")
	for range 2 { // A repeated delivery has the same id.
		if err := fx.perform(1, 7); err != nil {
			t.Fatal(err)
		}
		d := wait(t, got)
		for _, key := range [][]byte{firstKey, secondKey} {
			verifier, err := signer.NewWebhook(secret(key))
			if err != nil {
				t.Fatal(err)
			}
			if err := verifier.Verify([]byte(d.body), d.header); err != nil {
				t.Errorf("the signature: %v", err)
			}
			if err := verifier.Verify([]byte(d.body+" "), d.header); err == nil {
				t.Error("another body has the same signature")
			}
		}
		if id, want := d.header.Get("webhook-id"), "msg_4711_7_"+strconv.FormatInt(1_700_000_000_123, 36); id != want {
			t.Errorf("webhook-id = %q, want %q", id, want)
		}
		sent, err := strconv.ParseInt(d.header.Get("webhook-timestamp"), 10, 64)
		if err != nil || time.Since(time.Unix(sent, 0)).Abs() > time.Minute {
			t.Errorf("webhook-timestamp = %q, %v; want now", d.header.Get("webhook-timestamp"), err)
		}
		if kind := d.header.Get("Content-Type"); kind != "application/json" {
			t.Errorf("Content-Type = %q", kind)
		}
	}
	if n := fx.counted("acme", delivered); n != 2 {
		t.Errorf("delivered = %d, want 2", n)
	}
}

func TestAttempt_BodyMatchesClientEvent(t *testing.T) {
	t.Parallel()
	s, got := endpointOf(t, status(200))
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	fx.says(7, "a < b & \"c\"\n")
	if err := fx.perform(1, 7); err != nil {
		t.Fatal(err)
	}
	var body, want any
	if err := json.Unmarshal([]byte(wait(t, got).body), &body); err != nil {
		t.Fatal(err)
	}
	const text = `{"type":"message.sent","timestamp":"2023-11-14T22:13:20.123Z","data":{"tenant":"acme","conversation_id":4711,"event":
		{"type":"MessageSent","seq":7,"at":1700000000123,"by":"ann","body":{"content":{"text":{"text":"a < b & \"c\"\n"}}}}}}`
	if err := json.Unmarshal([]byte(text), &want); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(body, want) {
		t.Errorf("body = %v\nwant %v", body, want)
	}
}

func TestAttempt_StatusDecidesOutcome(t *testing.T) {
	t.Parallel()
	cases := []struct {
		status int
		want   outcome
	}{
		{200, delivered}, {201, delivered}, {202, delivered}, {204, delivered}, {299, delivered},
		{300, redirected}, {301, redirected}, {302, redirected}, {304, redirected}, {307, redirected}, {308, redirected},
		{400, refused}, {401, refused}, {404, refused}, {408, refused}, {429, refused}, {410, gone},
		{500, serverError}, {502, serverError}, {503, serverError}, {599, serverError}, {600, serverError},
	}
	for _, c := range cases {
		t.Run(strconv.Itoa(c.status), func(t *testing.T) {
			s, _ := endpointOf(t, status(c.status))
			fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
			fx.says(1, "hello")
			err := fx.perform(1, 1)
			if (err == nil) != (c.want == delivered) || err != nil && !strings.Contains(err.Error(), strconv.Itoa(c.status)) {
				t.Errorf("error = %v", err)
			}
			if n := fx.counted("acme", c.want); n != 1 {
				t.Errorf("%s = %d, want 1", c.want, n)
			}
		})
	}
}

func TestAttempt_IgnoresRedirect(t *testing.T) {
	t.Parallel()
	aim, got := endpointOf(t, status(200))
	for _, code := range []int{301, 302, 303, 307, 308} {
		s, _ := endpointOf(t, func(rw http.ResponseWriter, r *http.Request) { http.Redirect(rw, r, aim.URL, code) })
		fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
		fx.says(1, "hello")
		if err := fx.perform(1, 1); err == nil || len(got) > 0 {
			t.Errorf("%d: error = %v, %d requests there; want an error and none", code, err, len(got))
		}
	}
}

func TestAttempt_IgnoresProxy(t *testing.T) {
	t.Parallel()
	if outbound.NewTransport(true).Proxy != nil {
		t.Error("the environment could send deliveries elsewhere")
	}
}

// flood writes until the other side stops reading.
func flood(rw http.ResponseWriter, wrote chan<- int) {
	chunk := []byte(strings.Repeat("x", 32<<10))
	for n := 0; ; {
		written, err := rw.Write(chunk)
		n += written
		if err != nil {
			wrote <- n
			return
		}
	}
}

func TestAttempt_LimitsResponseBody(t *testing.T) {
	t.Parallel()
	wrote := make(chan int, 1)
	s, _ := endpointOf(t, func(rw http.ResponseWriter, _ *http.Request) { flood(rw, wrote) })
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	fx.says(1, "hello")
	if err := fx.perform(1, 1); err != nil {
		t.Errorf("error = %v; want none, because the status was 2xx", err)
	}
	const buffers = 16 << 20 // An upper bound for the kernel's socket buffers on both sides.
	if n := wait(t, wrote); n > buffers {
		t.Errorf("the endpoint could write %d bytes", n)
	}
}

func TestAttempt_LimitsResponseHeader(t *testing.T) {
	t.Parallel()
	s, _ := endpointOf(t, func(rw http.ResponseWriter, _ *http.Request) {
		for i := range 2 * outbound.MaxResponseBytes / 1000 {
			rw.Header().Set(fmt.Sprint("X-", i), strings.Repeat("x", 1000))
		}
	})
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	fx.says(1, "hello")
	if err := fx.perform(1, 1); err == nil || fx.counted("acme", unreachable) != 1 {
		t.Errorf("error = %v, want that it is unreachable", err)
	}
}

// stalled does not respond before the attempt has ended.
func stalled(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func TestAttempt_SlowHeaderTimesOut(t *testing.T) {
	t.Parallel()
	s, _ := endpointOf(t, stalled)
	fx := newFixture(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	fx.unrestricted.ResponseHeaderTimeout = time.Millisecond
	fx.serve()
	fx.says(1, "hello")
	if err := fx.perform(1, 1); err == nil || fx.counted("acme", timedOut) != 1 {
		t.Errorf("error = %v, want that it is late", err)
	}
}

// The status is in the header, so a body that never ends does not matter.
func TestAttempt_SlowBodySucceeds(t *testing.T) {
	t.Parallel()
	s, _ := endpointOf(t, func(rw http.ResponseWriter, r *http.Request) {
		rw.WriteHeader(200)
		if err := http.NewResponseController(rw).Flush(); err == nil {
			stalled(rw, r)
		}
	})
	// The header must arrive within the timeout, so a stalled machine gets a longer one.
	for timeout := time.Second / 4; timeout < testTimeout; timeout *= 2 {
		fx := newFixture(t, map[string]outbound.Webhook{"acme": local(s.URL)})
		fx.attemptTimeout = timeout
		fx.serve()
		fx.says(1, "hello")
		err := fx.perform(1, 1)
		if err == nil && fx.counted("acme", delivered) == 1 {
			return
		}
		t.Logf("with a timeout of %v: error = %v", timeout, err)
	}
	t.Error("it fails with every timeout, want that it is delivered")
}

func TestAttempt_NeedsValidCertificate(t *testing.T) {
	t.Parallel()
	s := httptest.NewUnstartedServer(status(200))
	s.Config.ErrorLog = log.New(io.Discard, "", 0) // The test server would log every failed handshake.
	s.StartTLS()
	t.Cleanup(s.Close)
	plain, _ := endpointOf(t, status(200))
	trusted := x509.NewCertPool()
	trusted.AddCert(s.Certificate())
	cases := []struct {
		name  string
		url   string
		roots *x509.CertPool
		want  outcome
	}{
		{"valid", s.URL, trusted, delivered},
		{"of an unknown authority", s.URL, x509.NewCertPool(), untrusted},
		{"of the system's authorities", s.URL, nil, untrusted},
		{"of another host", strings.Replace(s.URL, "127.0.0.1", "localhost", 1), trusted, untrusted},
		{"none", strings.Replace(plain.URL, "http", "https", 1), trusted, untrusted},
		{"of an unencrypted request", strings.Replace(s.URL, "https", "http", 1), trusted, refused},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			fx := newFixture(t, map[string]outbound.Webhook{"acme": local(c.url)})
			fx.unrestricted.TLSClientConfig.RootCAs = c.roots
			fx.serve()
			fx.says(1, "hello")
			if err := fx.perform(1, 1); (err == nil) != (c.want == delivered) || fx.counted("acme", c.want) != 1 {
				t.Errorf("error = %v, want %s", err, c.want)
			}
		})
	}
}

func TestAttempt_ConnectionRefused(t *testing.T) {
	s, _ := endpointOf(t, status(200))
	s.Close()
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	fx.says(1, "hello")
	if err := fx.perform(1, 1); err == nil || fx.counted("acme", unreachable) != 1 {
		t.Errorf("error = %v, want that it is unreachable", err)
	}
}

// hijack responds with bytes that are not HTTP, some of them from the request.
func hijack(t testing.TB, bytes string) http.HandlerFunc {
	return func(rw http.ResponseWriter, _ *http.Request) {
		c, _, err := http.NewResponseController(rw).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		if _, err := c.Write([]byte(bytes)); err != nil {
			t.Error(err)
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}

// Logs and errors must never contain the event, the URL or the secret, regardless of the endpoint's response. Errors
// matter because the host stores them with dead letters.
func TestAttempt_LogsNoSecrets(t *testing.T) {
	t.Parallel()
	answers := map[string]http.HandlerFunc{
		"a status":          status(500),
		"gone":              status(410),
		"an echo":           hijack(t, "HTTP/1.1 canary canary\r\n\r\n"),
		"an echo in header": hijack(t, "HTTP/1.1 200 OK\r\ncanary\r\n\r\n"),
		"a redirect": func(rw http.ResponseWriter, r *http.Request) {
			http.Redirect(rw, r, "http://[canary", http.StatusFound)
		},
		"an end": hijack(t, ""),
	}
	for name, answer := range answers {
		t.Run(name, func(t *testing.T) {
			s, _ := endpointOf(t, answer)
			fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL + "/canary?canary=canary")})
			fx.says(1, "canary")
			err := fx.perform(1, 1)
			if err == nil {
				t.Fatal("the event was delivered")
			}
			text := fx.log.String() + err.Error()
			if strings.Contains(text, "canary") || strings.Contains(text, secret(firstKey)) {
				t.Errorf("something secret is in %q", text)
			}
			if !strings.Contains(text, "acme") {
				t.Errorf("the tenant is not in %q", text)
			}
		})
	}
}

func TestAttempt_RetriesUnreadableEvent(t *testing.T) {
	t.Parallel()
	s, got := endpointOf(t, status(200))
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	fx.says(1, "hello")
	fx.fails = &entity.Error{Code: entity.Overloaded, Msg: "too many queries wait; try again"}
	if err := fx.perform(1, 1); err == nil || fx.counted("acme", unreadable) != 1 {
		t.Errorf("error = %v, want that it could not be read", err)
	}
	if len(got) > 0 {
		t.Error("something was sent")
	}
}

func TestAttempt_SkipsDeletedEvent(t *testing.T) {
	t.Parallel()
	s, got := endpointOf(t, status(200))
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	if err := fx.perform(1, 1); err != nil || fx.counted("acme", vanished) != 1 || len(got) > 0 {
		t.Errorf("error = %v, %d requests; want neither", err, len(got))
	}
}

func TestAttempt_SkipsTenantWithoutWebhook(t *testing.T) {
	t.Parallel()
	fx := serving(t, map[string]outbound.Webhook{"bolt": {}})
	fx.says(1, "hello")
	for tenant := range entity.Tenant(4) {
		if err := fx.perform(tenant, 1); err != nil {
			t.Errorf("tenant %d: error = %v", tenant, err)
		}
	}
	if n := fx.counted("", unconfigured); n != 4 {
		t.Errorf("unconfigured = %d, want 4", n)
	}
}

// The worker must refuse a loopback address in any notation, including a host name that resolves to one.
func TestAttempt_NeverDialsLoopback(t *testing.T) {
	t.Parallel()
	connections := make(chan net.Conn, 100)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewUnstartedServer(status(200))
	s.Listener.Close()
	s.Listener = &countingListener{listener, connections}
	s.Start()
	t.Cleanup(s.Close)
	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	names := []string{
		"127.0.0.1", "localhost", "localhost.", "127.1", "127.0.1", "2130706433", "0x7f000001", "0x7f.0.0.1", "0177.0.0.1", "017700000001",
		"0", "0.0.0.0", "[::]", "[::1]", "[::ffff:127.0.0.1]", "[::ffff:7f00:1]", "[::127.0.0.1]", "[64:ff9b::7f00:1]", "[2002:7f00:1::]",
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			fx := serving(t, map[string]outbound.Webhook{"acme": {URL: "http://example.com/", Secret: secret(firstKey), InsecureHTTP: true}})
			// Set the URL directly, because Validate would reject some of these hosts.
			fx.queue(1).endpoint.url = fmt.Sprintf("http://%s:%s/?canary=1", name, port)
			fx.says(1, "hello")
			if err := fx.perform(1, 1); err == nil {
				t.Error("the event was delivered")
			} else if strings.Contains(err.Error(), "canary") {
				t.Errorf("the error contains the URL: %v", err)
			}
			if len(connections) > 0 {
				t.Error("a connection was made")
			}
		})
	}
	fx := serving(t, map[string]outbound.Webhook{"acme": local("http://localhost:" + port)})
	fx.says(1, "hello")
	if err := fx.perform(1, 1); err != nil || len(connections) != 1 {
		t.Errorf("to a private address that is allowed: %v, %d connections; want one", err, len(connections))
	}
}

// A countingListener records every connection.
type countingListener struct {
	net.Listener
	accepted chan net.Conn
}

func (l *countingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err == nil {
		l.accepted <- c
	}
	return c, err
}
