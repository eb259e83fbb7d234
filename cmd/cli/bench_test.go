package cli

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"kith/gateway/signin"
)

// A benchServer is a whole server with accounts, and a client that costs little. Their CPU time is
// measured together.
type benchServer struct {
	*served
	b      *testing.B
	client fasthttp.Client
}

func newBenchServer(b *testing.B) *benchServer {
	tuneMemory(os.Getenv, os.DirFS("/"))
	s := &benchServer{served: serve(b, b.TempDir(), "tenants.demo.accounts=kith", "storage.cache_bytes=64MiB", "storage.mem_table_bytes=16MiB"), b: b}
	s.desk.Mailbox = &signin.Mailbox{}
	return s
}

// send calls a method, and returns a field of its reply.
func (s *benchServer) send(token, method, body, field string) string {
	req, resp := fasthttp.AcquireRequest(), fasthttp.AcquireResponse()
	defer fasthttp.ReleaseRequest(req)
	defer fasthttp.ReleaseResponse(resp)
	req.SetRequestURI(s.httpURL() + "/v1/" + method)
	req.Header.SetMethod(fasthttp.MethodPost)
	req.Header.SetContentType("application/json")
	req.Header.Set("Authorization", "Bearer "+token)
	req.SetBodyString(body)
	err := s.client.Do(req, resp)
	_, rest, found := strings.Cut(string(resp.Body()), `"`+field+`":`)
	if err != nil || !found {
		s.b.Errorf("%s: %v %s", method, err, resp.Body())
	}
	value, _, _ := strings.Cut(strings.TrimPrefix(rest, `"`), `"`)
	return value
}

func cpuTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// BenchmarkRefresh measures how a device gets its next tokens over HTTP, durably. In each round 2,000
// people do it, 50 at a time, whose entities are not in memory.
func BenchmarkRefresh(b *testing.B) {
	const people, atOnce = 2000, 50
	s, tokens := newBenchServer(b), make([]string, people)
	for i := range tokens {
		challenge := s.send("", "SignIn.SendCode", fmt.Sprintf(`{%s,"to":"p%d@example.org"}`, installation, i), "challenge")
		code := regexp.MustCompile(`\d{6}`).FindString(s.desk.Mailbox.Text())
		tokens[i] = s.send("", "SignIn.Finish", fmt.Sprintf(`{%s,"proof":{"challenge":%q,"answer":%q}}`, installation, challenge, code), "refresh_token")
	}
	began := cpuTime(b)
	for round := 0; b.Loop(); round++ {
		time.Sleep(2 * time.Second)
		var all sync.WaitGroup
		for some := range slices.Chunk(tokens, people/atOnce) {
			all.Go(func() {
				for i, token := range some {
					some[i] = s.send("", "SignIn.Refresh", fmt.Sprintf(`{%s,"request_id":"%d","refresh_token":"%s"}`, installation, round, token), "refresh_token")
				}
			})
		}
		all.Wait()
	}
	b.ReportMetric(float64((cpuTime(b)-began).Microseconds())/float64(b.N*people), "cpu-us/refresh")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkPasswords measures how long a message takes, in turns alone and while the server hashes as many
// passwords as it can.
func BenchmarkPasswords(b *testing.B) {
	s := newBenchServer(b)
	ann, err := townToken(s.config, "ann")
	must(b, err)
	hello := `{"conversation_id":` + s.direct(b).String() + `,"content":{"text":{"text":"hello"}}}`
	took := map[string][]time.Duration{}
	var guesses atomic.Int64
	for b.Loop() {
		for name, guessers := range map[string]int{"alone": 0, "hashing": 4} {
			end := time.Now().Add(time.Second)
			var all sync.WaitGroup
			for range guessers {
				all.Go(func() {
					for time.Now().Before(end) {
						s.send("", "SignIn.Finish", fmt.Sprintf(`{%s,"proof":{"name":"nobody%d"}}`, installation, guesses.Add(1)), "detail")
					}
				})
			}
			for began := time.Now(); began.Before(end); began = time.Now() {
				s.send(ann, "Messages.Send", hello, "seq")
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
