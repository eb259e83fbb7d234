package server_test

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/internal/server/gctune"
	"kith.example/internal/service/signin"
)

func newBenchServer(b *testing.B) *testServer {
	gctune.Configure(os.Getenv, os.DirFS("/"))
	s := startServer(b, b.TempDir(), "tenants.demo.accounts=kith", "storage.cache_bytes=64MiB", "storage.mem_table_bytes=16MiB")
	s.SignIn.Mailbox = &signin.Mailbox{}
	return s
}

// A benchConn is an HTTP connection without goroutines, so all of its CPU time is spent on the caller's thread.
type benchConn struct {
	b    *testing.B
	conn net.Conn
	in   *bufio.Reader
	resp fasthttp.Response
}

func (s *testServer) benchConn(b *testing.B) *benchConn {
	conn, err := net.Dial("tcp", strings.TrimPrefix(s.HTTPURL(), "http://"))
	must(b, err)
	b.Cleanup(func() { must(b, conn.Close()) })
	return &benchConn{b: b, conn: conn, in: bufio.NewReader(conn)}
}

func (c *benchConn) send(token, method, body string) *benchConn {
	fmt.Fprintf(c.conn, "POST /v1/%s HTTP/1.1\r\nHost: kith\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
		method, token, len(body), body)
	return c
}

// read returns a field of the reply.
func (c *benchConn) read(field string) string {
	err := c.resp.Read(c.in)
	_, rest, found := strings.Cut(string(c.resp.Body()), `"`+field+`":`)
	if err != nil || !found {
		c.b.Errorf("no %s: %v %s", field, err, c.resp.Body())
	}
	value, _, _ := strings.Cut(strings.TrimPrefix(rest, `"`), `"`)
	return value
}

// serverCPUTime returns the CPU time of the process, excluding the current thread.
func serverCPUTime(b *testing.B) time.Duration {
	var all, mine syscall.Rusage
	must(b, errors.Join(syscall.Getrusage(syscall.RUSAGE_SELF, &all), syscall.Getrusage(syscall.RUSAGE_THREAD, &mine)))
	return time.Duration(all.Utime.Nano() + all.Stime.Nano() - mine.Utime.Nano() - mine.Stime.Nano())
}

// BenchmarkRefresh measures a durable token refresh over HTTP. In each round, 2,000 users whose entities are not in
// memory refresh their tokens, 50 at a time.
func BenchmarkRefresh(b *testing.B) {
	const people, atOnce = 2000, 50
	s := newBenchServer(b)
	tokens := make([]string, people)
	var conns []*benchConn
	for range atOnce {
		conns = append(conns, s.benchConn(b))
	}
	for i := range tokens {
		challenge := conns[i%atOnce].send("", "SignIn.SendCode", fmt.Sprintf(`{%s,"to":"p%d@example.org"}`, installation, i)).read("challenge")
		code := regexp.MustCompile(`\d{6}`).FindString(s.SignIn.Mailbox.Text())
		tokens[i] = conns[i%atOnce].send("", "SignIn.Finish",
			fmt.Sprintf(`{%s,"proof":{"challenge":%q,"answer":%q}}`, installation, challenge, code)).read("refresh_token")
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	began := serverCPUTime(b)
	for round := 0; b.Loop(); round++ {
		time.Sleep(2 * time.Second)
		for some := range slices.Chunk(tokens, atOnce) {
			for i, token := range some {
				conns[i].send("", "SignIn.Refresh", fmt.Sprintf(`{%s,"request_id":"%d","refresh_token":"%s"}`, installation, round, token))
			}
			for i := range some {
				some[i] = conns[i].read("refresh_token")
			}
		}
	}
	b.ReportMetric(float64((serverCPUTime(b)-began).Microseconds())/float64(b.N*people), "cpu-us/refresh")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkPasswords measures message latency, alternating between an idle server and a server that hashes as many
// passwords as it can.
func BenchmarkPasswords(b *testing.B) {
	s := newBenchServer(b)
	ann, err := s.UserToken("ann")
	must(b, err)
	hello := `{"conversation_id":` + s.OpenDirect(b).String() + `,"content":{"text":{"text":"hello"}}}`
	took := map[string][]time.Duration{}
	writer := s.benchConn(b)
	turns := map[string][]*benchConn{"alone": nil, "hashing": {s.benchConn(b), s.benchConn(b), s.benchConn(b)}}
	var guesses atomic.Int64
	for b.Loop() {
		for name, guessers := range turns {
			end := time.Now().Add(time.Second)
			var all sync.WaitGroup
			for _, c := range guessers {
				all.Go(func() {
					for time.Now().Before(end) {
						c.send("", "SignIn.Finish", fmt.Sprintf(`{%s,"proof":{"name":"nobody%d"}}`, installation, guesses.Add(1))).read("detail")
					}
				})
			}
			for began := time.Now(); began.Before(end); began = time.Now() {
				writer.send(ann, "Messages.Send", hello).read("seq")
				took[name] = append(took[name], time.Since(began))
				time.Sleep(time.Millisecond)
			}
			all.Wait()
		}
	}
	for name, all := range took {
		slices.Sort(all)
		b.ReportMetric(float64(all[len(all)/2].Microseconds()), "us/median-"+name)
		b.ReportMetric(float64(all[len(all)*99/100].Microseconds()), "us/p99-"+name)
	}
	b.ReportMetric(float64(guesses.Load())/float64(b.N), "hashes/turn")
	b.ReportMetric(0, "ns/op")
}
