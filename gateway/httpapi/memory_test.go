package httpapi

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// watchedListener is a listener that reports when the server has read all bytes of a connection:
// the server reads again, or responds.
type watchedListener struct {
	net.Listener
	taken chan struct{}
}

func (w *watchedListener) Accept() (net.Conn, error) {
	c, err := w.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &watchedConn{Conn: c, taken: w.taken}, nil
}

type watchedConn struct {
	net.Conn
	taken chan struct{}
	some  bool // the server has read some bytes
	once  sync.Once
}

func (c *watchedConn) Read(p []byte) (int, error) {
	if c.some && len(p) > 1 {
		c.tell()
	}
	n, err := c.Conn.Read(p)
	c.some = c.some || n > 1 || n == 1 && len(p) > 1
	return n, err
}

func (c *watchedConn) Write(p []byte) (int, error) {
	c.tell()
	return c.Conn.Write(p)
}

func (c *watchedConn) tell() { c.once.Do(func() { c.taken <- struct{}{} }) }

// memoryInUse returns how much memory is in use, without garbage.
func memoryInUse() int {
	runtime.GC()
	runtime.GC() // Emptying a sync.Pool takes two collections.
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc + m.StackInuse)
}

// maxConnMemory bounds the memory of a connection: the buffer for a header, a goroutine, and
// the data that it has sent.
const maxConnMemory = (64 + 24) << 10

func TestMemory_BoundedByReceivedBytes(t *testing.T) {
	const conns = 200
	const head = "POST /v1/Messages.Send HTTP/1.1\r\nHost: x\r\n"
	// Pad with whitespace, because fakeNode retains decoded requests.
	large := hello + strings.Repeat(" ", 65_000-len(hello))
	cases := []struct{ name, sent string }{
		{"half a header", head + "Content-Length: 65000\r\n"},
		{"a header that announces a body", head + "Content-Length: 65000\r\n\r\n"},
		{"a false token, and half a body", head + "Authorization: Bearer x\r\nContent-Length: 65000\r\n\r\n" + strings.Repeat("x", 1000)},
		{"a header that announces a chunk", head + "Transfer-Encoding: chunked\r\n\r\nfde8\r\nx"},
		{"a good token, and the beginning of a body", head + "Authorization: Bearer TOKEN\r\nContent-Length: 65000\r\n\r\n" + strings.Repeat("x", 1000)},
		{"a whole request, long ago", head + "Authorization: Bearer TOKEN\r\nContent-Type: application/json\r\nContent-Length: 65000\r\n\r\n" + large},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			fx := prepare(t, nil)
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			fx.listen(t, &watchedListener{ln, make(chan struct{}, conns)})
			sent := strings.Replace(c.sent, "TOKEN", fx.token(t, "one", "ann", "phone"), 1)
			before := memoryInUse()
			for range conns {
				if _, err := io.WriteString(fx.dial(t), sent); err != nil {
					t.Fatal(err)
				}
			}
			for range conns {
				<-fx.ln.(*watchedListener).taken
			}
			each := (memoryInUse() - before) / conns
			for deadline := time.Now().Add(2 * time.Second); each > maxConnMemory && time.Now().Before(deadline); {
				each = (memoryInUse() - before) / conns // Buffers are freed a moment after the response was written.
			}
			t.Logf("%d bytes are held for each", each)
			if each > maxConnMemory {
				t.Errorf("%d bytes are held for each connection, want at most %d", each, maxConnMemory)
			}
		})
	}
}

func TestMemory_UnreadResponsesShareLimit(t *testing.T) {
	const conns, each = 40, 8 << 20 // Each response is larger than the kernel's socket buffers.
	fx := start(t, nil)
	long := &pb.HistoryResponse{}
	long.ProtoReflect().SetUnknown(protowire.AppendBytes(protowire.AppendTag(nil, 999, protowire.BytesType), make([]byte, each)))
	fx.node.answers(func(_ *entity.Call, done func(entity.Result)) { go done(entity.Result{Reply: long}) })
	ask := "POST /v1/Messages.History HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer " + fx.token(t, "one", "ann", "phone") +
		"\r\nContent-Type: application/x-protobuf\r\nContent-Length: 2\r\n\r\n\x08\x05"
	before := memoryInUse()
	var last *http.Response
	for range conns {
		c := fx.dial(t)
		_, err := io.WriteString(c, ask)
		if err == nil {
			last, err = http.ReadResponse(bufio.NewReader(c), nil)
		}
		if err != nil || last.StatusCode != http.StatusOK {
			t.Fatal(last, err)
		}
	}
	if got := memoryInUse() - before; got > conns*each/2 {
		t.Errorf("%d MiB are held", got>>20)
	}
	if n, err := io.Copy(io.Discard, last.Body); err != nil || n < each {
		t.Errorf("the latest response has %d bytes: %v", n, err)
	}
}

func TestMemory_IncompleteBodiesShareLimit(t *testing.T) {
	const bodyBytes = 256 << 10
	const conns = 2 * maxBacklog / bodyBytes
	fx := prepare(t, func(c *Config) { c.MaxConnsPerIP = 2 * conns })
	fx.server.routes.Load().literal[methodPath+"Messages.Send"].MaxBodyBytes = bodyBytes
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	fx.listen(t, ln)
	sent := fmt.Sprintf("POST /v1/Messages.Send HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s",
		fx.token(t, "one", "ann", "phone"), bodyBytes, strings.Repeat(" ", bodyBytes-1))
	first := fx.dial(t)
	_, _ = io.WriteString(first, sent) // The server may close the connection at any time.
	for range conns {
		_, _ = io.WriteString(fx.dial(t), sent)
	}
	if answer, err := io.ReadAll(first); len(answer) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the oldest has waited for its time to end: %.30q, %v", answer, err)
	}
}

func TestBody_SmallWithoutToken(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	for _, announced := range []int64{20_000, -1} {
		r := fx.request(t, "SignIn.Finish", strings.Repeat("x", 20_000))
		r.ContentLength = announced
		resp, body := do(t, r)
		wantProblem(t, resp, body, http.StatusRequestEntityTooLarge, "too_large")
	}
}

func TestMemory_BodyStaysWithinLimit(t *testing.T) {
	fx := prepare(t, nil)
	size := make(chan int, 1)
	fx.server.routes.Load().literal[methodPath+"Messages.Send"].chain = fx.server.withBody(func(x *Exchange) *Problem {
		size <- cap(x.Body)
		return nil
	})
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	fx.listen(t, ln)
	r := fx.request(t, "Messages.Send", strings.Repeat("x", 65_500))
	r.ContentLength = -1 // Without a length, the server must grow its buffer as it reads.
	do(t, r)
	if got := <-size; got > 65<<10 {
		t.Errorf("its buffer has %d bytes, want about 64 KiB", got)
	}
}
