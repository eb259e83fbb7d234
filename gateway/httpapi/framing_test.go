package httpapi

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/wire"
)

// exchangeRaw sends bytes on a new connection and closes its side of the stream. It
// returns everything that the server sends until it closes the connection.
func (fx *fixture) exchangeRaw(tb testing.TB, request string) string {
	tb.Helper()
	c := fx.dial(tb)
	if _, err := io.WriteString(c, request); err != nil {
		tb.Fatal(err)
	}
	if err := c.(*net.TCPConn).CloseWrite(); err != nil {
		tb.Fatal(err)
	}
	answer, err := io.ReadAll(c)
	if err != nil {
		tb.Fatalf("read %q: %v", answer, err)
	}
	return string(answer)
}

func (fx *fixture) dial(tb testing.TB) net.Conn {
	tb.Helper()
	c, err := net.Dial("tcp", fx.addr)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = c.Close() }) // The connection may already be closed.
	return c
}

// statuses returns the status codes of the responses in a stream.
func statuses(tb testing.TB, stream string) (all []int) {
	tb.Helper()
	b := bufio.NewReader(strings.NewReader(stream))
	for {
		if _, err := b.Peek(1); err == io.EOF {
			return all
		}
		resp, err := http.ReadResponse(b, nil)
		if err != nil {
			tb.Fatalf("after %v: %v in %q", all, err, stream)
		}
		if _, err := io.Copy(io.Discard, resp.Body); err != nil {
			tb.Fatalf("after %v: %v in %q", all, err, stream)
		}
		all = append(all, resp.StatusCode)
	}
}

// smuggled is a second request hidden in the body of the first. A server would run it if the server and its proxy
// disagreed about the body's length.
const smuggled = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"

func TestFraming_PreventsSmuggling(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	const get = "GET / HTTP/1.1\r\nHost: x\r\n"
	post := "POST /v1/Messages.Send HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nAuthorization: Bearer " +
		fx.token(t, "one", "ann", "phone") + "\r\n"
	chunks := post + "Transfer-Encoding: chunked\r\n\r\n"
	whole := fmt.Sprintf("%x\r\n%s\r\n", len(hello), hello)
	n := len(hello)
	cases := []struct {
		name, request string
		want          []int // the status codes of the responses; the connection closes after the last one
	}{
		{"a body", post + fmt.Sprintf("Content-Length: %d\r\n\r\n", n) + hello, []int{200}},
		{"a body that is sent after 100 Continue", post + fmt.Sprintf("Expect: 100-continue\r\nContent-Length: %d\r\n\r\n", n) + hello, []int{100, 200}},
		{"a body in chunks", chunks + whole + "0\r\n\r\n", []int{200}},
		{"a body where none is needed", get + fmt.Sprintf("Content-Length: %d\r\n\r\n", len(smuggled)) + smuggled, []int{200}},

		// The data after the request is never handled as another request.
		{"a request after the body", post + fmt.Sprintf("Content-Length: %d\r\n\r\n", n) + hello + smuggled, []int{200}},
		{"a request after the chunks", chunks + whole + "0\r\n\r\n" + smuggled, []int{200}},
		{"a request after one without a body", get + "\r\n" + smuggled, []int{200}},
		{"a request after one in chunks without a body", get + "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n" + smuggled, []int{200}},
		{
			"a request after one that is refused",
			strings.Replace(post, "Bearer", "Basic", 1) + fmt.Sprintf("Content-Length: %d\r\n\r\n", n) + hello + smuggled,
			[]int{401},
		},

		{"a body that ends early", post + "Content-Length: 5\r\n\r\nab", []int{400}},
		{"a body that does not begin", post + "Content-Length: 5\r\n\r\n", []int{400}},
		{"a chunk's length with a sign", chunks + "+0\r\n\r\n" + smuggled, []int{400}},
		{"a chunk's length in 0x", chunks + "0x0\r\n\r\n" + smuggled, []int{400}},
		{"a chunk of 2^64", chunks + "10000000000000000\r\n\r\n" + smuggled, []int{400}},
		{"a chunk of 2^63-1 after one byte", chunks + "1\r\na\r\n7fffffffffffffff\r\n\r\n" + smuggled, []int{400}},
		{"a chunk that is longer", chunks + "1\r\nabc\r\n0\r\n\r\n" + smuggled, []int{400}},
		{"a chunk's line feed alone", chunks + "0\n\n" + smuggled, []int{400}},
		{"a line feed in an extension", chunks + "0;a\nb\r\n\r\n" + smuggled, []int{400}},
		{"a length after the chunks", chunks + whole + "0\r\nContent-Length: 5\r\n\r\n" + smuggled, []int{400}},
		{"a token after the chunks", chunks + whole + "0\r\nAuthorization: a\r\n\r\n" + smuggled, []int{400}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			stream := fx.exchangeRaw(t, c.request)
			if got := statuses(t, stream); fmt.Sprint(got) != fmt.Sprint(c.want) {
				t.Fatalf("statuses = %v, want %v in %q", got, c.want, stream)
			}
			if c.want[0] == 400 && (!strings.Contains(stream, `"code":"invalid"`) || !strings.Contains(stream, "Connection: close")) {
				t.Errorf("the response is not a problem that closes the connection: %q", stream)
			}
		})
	}
	if got := fx.counted(t, "kith_http_panics_total", ""); got != 0 {
		t.Errorf("%v panics", got)
	}
}

func TestFraming_KeepAlive(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	c := fx.dial(t)
	answers := bufio.NewReader(c)
	for i, want := range []int{200, 200, 200, 404, 200} {
		request := fx.request(t, "Messages.Send", hello)
		if want == 404 {
			request = fx.request(t, "No.Such", "")
		}
		if err := request.Write(c); err != nil {
			t.Fatal(err)
		}
		resp, err := http.ReadResponse(answers, request)
		if err != nil {
			t.Fatalf("request %d: %v", i, err)
		}
		if _, err := io.Copy(io.Discard, resp.Body); err != nil || resp.StatusCode != want || resp.Close {
			t.Errorf("request %d: status %d, close %v, %v, want %d on a connection that stays open", i, resp.StatusCode, resp.Close, err, want)
		}
	}
}

func FuzzHeaderFault(f *testing.F) {
	for _, seed := range []string{"Host: x\r\n\r\n", "Host: x\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n", ": \r\n", "\n", ""} {
		f.Add("HTTP/1.1", seed)
	}
	f.Fuzz(func(t *testing.T, protocol, raw string) {
		raw, _, _ = strings.Cut(raw, "\r\n\r\n") // As in fasthttp, the header ends at the first empty line.
		raw += "\r\n\r\n"
		if headerFault([]byte(protocol), []byte(raw)) != "" {
			return
		}
		lines := "\r\n" + strings.ToLower(raw)
		count := func(name string) int { return strings.Count(lines, "\r\n"+name+":") }
		if got := count("host"); got > 1 || got == 0 && protocol != "HTTP/1.0" {
			t.Errorf("%d Hosts were accepted in %q", got, raw)
		}
		if got := count("content-length") + count("transfer-encoding"); got > 1 {
			t.Errorf("%d lengths were accepted in %q", got, raw)
		}
	})
}

func TestBody_TooLarge(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	large := bytes.Repeat([]byte("x"), 3<<20) // More than the socket's buffers can store.
	bodies := map[string]io.Reader{
		"with its length": bytes.NewReader(large),
		"in chunks":       bytes.NewReader(large),
	}
	for name, body := range bodies {
		r := fx.request(t, "Messages.Send", "")
		r.Body = io.NopCloser(body)
		r.ContentLength = -1
		if name == "with its length" {
			r.ContentLength = int64(len(large))
		}
		resp, b := do(t, r)
		p := wantProblem(t, resp, b, http.StatusRequestEntityTooLarge, "too_large")
		if p.Limit != wire.MaxMessageBytes {
			t.Errorf("%s: limit = %d, want the limit of WebSocket messages", name, p.Limit)
		}
	}
}

func TestBody_AtLimit(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	text := strings.Repeat("x", wire.MaxMessageBytes-len(hello)+len("hello"))
	resp, b := do(t, fx.request(t, "Messages.Send", strings.Replace(hello, "hello", text, 1)))
	if resp.StatusCode != http.StatusOK {
		t.Errorf("status = %d, want 200: %s", resp.StatusCode, b)
	}
}

func TestBody_OversizeStillGetsResponse(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	c := fx.dial(t)
	if _, err := fmt.Fprintf(c, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n", 2<<20); err != nil {
		t.Fatal(err)
	}
	// All of the body is written before anything is read, as simple clients do.
	if _, err := c.Write(make([]byte, 2<<20)); err != nil {
		t.Fatalf("write: %v", err)
	}
	answer, err := io.ReadAll(c)
	if err != nil || !strings.HasPrefix(string(answer), "HTTP/1.1 405 ") {
		t.Errorf("answer = %q (%v), want 405", answer, err)
	}
}

func TestFraming_HeaderTooLarge(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	stream := fx.exchangeRaw(t, "GET / HTTP/1.1\r\nHost: x\r\nX: "+strings.Repeat("x", 65<<10)+"\r\n\r\n")
	if !strings.HasPrefix(stream, "HTTP/1.1 431 ") || !strings.Contains(stream, `"limit":65536`) {
		t.Errorf("answer = %q, want 431 with the limit", stream)
	}
}

// stalledConn simulates a client that stops sending. A read that would block fails at once with a
// deadline error.
type stalledConn struct {
	net.Conn
	sent   io.Reader
	answer bytes.Buffer
	by     time.Time // the deadline
	waited time.Duration
	over   chan struct{} // closed with the connection; after that the fields above may be read
}

func (s *stalledConn) RemoteAddr() net.Addr             { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
func (s *stalledConn) SetDeadline(by time.Time) error   { return s.SetReadDeadline(by) }
func (s *stalledConn) SetWriteDeadline(time.Time) error { return nil }
func (s *stalledConn) SetReadDeadline(by time.Time) error {
	s.by = by
	return nil
}
func (s *stalledConn) Write(b []byte) (int, error) { return s.answer.Write(b) }
func (s *stalledConn) Close() error {
	close(s.over)
	return nil
}

func (s *stalledConn) Read(b []byte) (int, error) {
	if n, err := s.sent.Read(b); err == nil {
		return n, nil
	}
	s.waited = time.Until(s.by).Round(time.Minute)
	return 0, &net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}
}

// presetListener returns a prepared connection first, and then accepts real connections.
type presetListener struct {
	net.Listener
	first chan net.Conn
}

func (h *presetListener) Accept() (net.Conn, error) {
	select {
	case c := <-h.first:
		return c, nil
	default:
		return h.Listener.Accept()
	}
}

func TestServer_DisconnectsSlowClients(t *testing.T) {
	t.Parallel()
	const head = "POST /v1/Messages.Send HTTP/1.1\r\nHost: x\r\n"
	const bearer = head + "Authorization: Bearer TOKEN\r\n"
	const header, body, idle = 3 * time.Minute, 6 * time.Minute, 9 * time.Minute
	for _, c := range []struct {
		name, sent string
		wait       time.Duration
		want       string // the beginning of the response
	}{
		{"silent", "", header, ""},
		{"half a first line", "POST /v1", header, "HTTP/1.1 408 "},
		{"half a header", head, header, "HTTP/1.1 408 "},
		{"a header without its body", head + "Content-Length: 10\r\n\r\n", header, "HTTP/1.1 408 "},
		{"half a body", bearer + "Content-Length: 10\r\n\r\n12345", body, "HTTP/1.1 408 "},
		{"half a chunk", bearer + "Transfer-Encoding: chunked\r\n\r\n5\r\n12", body, "HTTP/1.1 408 "},
		{"idle", "GET / HTTP/1.1\r\nHost: x\r\n\r\n", idle, "HTTP/1.1 200 "},
	} {
		t.Run(c.name, func(t *testing.T) {
			fx := prepare(t, func(c *Config) {
				c.HeaderTimeout = header
				c.BodyTimeout = body
				c.IdleTimeout = idle
			})
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			sent := strings.Replace(c.sent, "TOKEN", fx.token(t, "one", "ann", "phone"), 1)
			conn := &stalledConn{sent: strings.NewReader(sent), over: make(chan struct{})}
			first := make(chan net.Conn, 1)
			first <- conn
			fx.listen(t, &presetListener{ln, first})
			<-conn.over
			if answer := conn.answer.String(); conn.waited != c.wait || !strings.HasPrefix(answer, c.want) || c.want == "" && answer != "" {
				t.Errorf("after %v the answer is %q, want %s after %v", conn.waited, answer, c.want, c.wait)
			}
		})
	}
}
