package loadtest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"kith/gateway/httpapi"
)

// A Server is the server to measure.
type Server struct {
	// Address is where users connect: host:port.
	Address string
	// TLS says that connections to Address use TLS.
	TLS bool
	// URL is the WebSocket address for reading the history.
	URL string
	// HTTP is the address for files, such as "http://127.0.0.1:8000".
	HTTP string
	// Internal is the URL of the internal listener. It is empty if there is none, or if
	// it may not be used.
	Internal string
	// DataDir is its data folder, whose owner may answer at Internal. It may be empty.
	DataDir string
	// PID is the server's process if this program has started it. If it is 0, the usage
	// comes from Internal.
	PID int
	// Token issues a token for a user.
	Token func(user string) (string, error)
	// Restart restarts the server on the same store. It is nil if this program has not
	// started the server.
	Restart func(context.Context) error
	// Others are the other nodes of its cluster. Only direct, group and steady loads use them.
	Others []*Server
	// Peer is nil for Kith. A server that has one needs only Address besides it.
	Peer Peer
	// HelloAfter is how long people are silent after they have connected. Only a peer needs that.
	HelloAfter time.Duration

	dial func(ctx context.Context, address string) (net.Conn, error) // for users; nil: dialTCP
}

// Usage is what a server has used since it was started.
type Usage struct {
	CPU    time.Duration
	System time.Duration // the part of CPU in the kernel; 0 if unknown
	RSS    uint64        // current memory in bytes
	Fsyncs uint64        // of its log
}

// Usage measures the server. If both are available, fsyncs come from the server itself
// and everything else from the kernel.
func (s *Server) Usage(ctx context.Context) (u Usage, err error) {
	if s.Peer != nil {
		return s.Peer.Usage()
	}
	if s.Internal != "" {
		if u, err = s.scrape(ctx); err != nil {
			return u, fmt.Errorf("read the server's usage from its metrics: %w", err)
		}
	}
	if s.PID != 0 {
		fsyncs := u.Fsyncs
		if u, err = process(s.PID); err != nil {
			return u, fmt.Errorf("read the server's usage from the kernel: %w", err)
		}
		u.Fsyncs = fsyncs
	}
	return u, nil
}

const (
	// maxPageBytes bounds a response of the internal listener. 64 MiB: all metrics have 1
	// MB, profiles some MB.
	maxPageBytes = 64 << 20
	// askTimeout bounds a request to the internal listener, in addition to the time
	// that the response takes to produce.
	askTimeout = 10 * time.Second
)

// Profile takes a profile of the server, of CPU for the given time or, if that is 0, of
// memory, and saves it to a file.
func (s *Server) Profile(ctx context.Context, file string, d time.Duration) error {
	if s.Internal == "" {
		return errors.New("a profile needs the server's internal listener, whose address is not known")
	}
	what := "heap?gc=1"
	if d > 0 {
		what = fmt.Sprintf("profile?seconds=%d", int(min(d, maxProfile).Seconds()))
	}
	body, err := s.page(ctx, "/debug/pprof/"+what, d)
	if err != nil {
		return fmt.Errorf("take a profile: %w", err)
	}
	return os.WriteFile(file, body, 0o600)
}

// maxProfile is the longest CPU profile: the internal listener closes a request after
// 30 s.
const maxProfile = 25 * time.Second

// page requests a page of the internal listener. making is how long the server needs to
// produce it.
func (s *Server) page(ctx context.Context, path string, making time.Duration) ([]byte, error) {
	return s.request(ctx, http.MethodGet, path, nil, making)
}

func (s *Server) request(ctx context.Context, method, path string, sent io.Reader, making time.Duration) (body []byte, err error) {
	url := s.Internal + path
	ctx, cancel := context.WithTimeout(ctx, making+askTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, sent)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := httpapi.OperatorClient(s.DataDir).Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	if body, err = io.ReadAll(io.LimitReader(resp.Body, maxPageBytes)); resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answers %s: %.300s", url, resp.Status, bytes.TrimSpace(body))
	}
	return body, err
}

// The metrics that a load uses.
const (
	metricCPU    = "process_cpu_seconds_total"
	metricRSS    = "process_resident_memory_bytes"
	metricHeap   = "go_memstats_heap_alloc_bytes"
	metricStacks = "go_memstats_stack_inuse_bytes"
	metricFsyncs = "kith_storage_wal_fsync_seconds_count"
)

// briefMetrics has those of the process, the sockets, the host and the store, for a tenth of the CPU that all take.
const briefMetrics = "/metrics?brief"

// scrape reads the usage of a server from its metrics.
func (s *Server) scrape(ctx context.Context) (u Usage, err error) {
	values, err := s.metrics(ctx, 0, metricCPU, metricRSS, metricFsyncs)
	return Usage{
		CPU: time.Duration(values[metricCPU] * float64(time.Second)),
		RSS: uint64(values[metricRSS]), Fsyncs: uint64(values[metricFsyncs]),
	}, err
}

// LiveBytes returns the size of the server's heap and stacks right after a collection, which a profile of the heap causes,
// and all its memory. The server may be very busy.
func (s *Server) LiveBytes(ctx context.Context) (live float64, rss uint64, _ error) {
	if _, err := s.page(ctx, "/debug/pprof/heap?gc=1", maxProfile); err != nil {
		return 0, 0, fmt.Errorf("make the server collect its garbage: %w", err)
	}
	values, err := s.metrics(ctx, maxProfile, metricHeap, metricStacks, metricRSS)
	return values[metricHeap] + values[metricStacks], uint64(values[metricRSS]), err
}

// metrics reads some metrics of a server, which must have them all.
func (s *Server) metrics(ctx context.Context, making time.Duration, names ...string) (map[string]float64, error) {
	values, err := s.someMetrics(ctx, briefMetrics, making, names...)
	if err == nil && len(values) < len(names) {
		values, err = s.someMetrics(ctx, "/metrics", making, names...)
	}
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if _, ok := values[name]; !ok {
			return nil, fmt.Errorf("%s has no metric %s: it is not the internal listener of a Kith server", s.Internal, name)
		}
	}
	return values, nil
}

// someMetrics reads those of them that a page has.
func (s *Server) someMetrics(ctx context.Context, page string, making time.Duration, names ...string) (map[string]float64, error) {
	text, err := s.page(ctx, page, making)
	if err != nil {
		return nil, err
	}
	values := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		if name, value, _ := strings.Cut(strings.TrimSpace(line), " "); slices.Contains(names, name) {
			if values[name], err = strconv.ParseFloat(value, 64); err != nil {
				return nil, fmt.Errorf("the metric %s of %s is %q, which is not a number", name, s.Internal, value)
			}
		}
	}
	return values, nil
}

// clockTick is the unit of times in /proc/*/stat: USER_HZ, which is 100 on all
// platforms.
const clockTick = 10 * time.Millisecond

// process reads what the kernel reports about a process.
func process(pid int) (u Usage, err error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return u, err
	}
	// The second field is a name in parentheses, which may contain spaces. utime, stime
	// and rss are the 14th, 15th and 24th field.
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	const utime, stime, rss = 14 - 3, 15 - 3, 24 - 3
	var n [rss + 1]int64
	for _, i := range []int{utime, stime, rss} {
		if len(fields) <= i {
			return u, fmt.Errorf("/proc/%d/stat has only %d fields", pid, len(fields))
		}
		if n[i], err = strconv.ParseInt(string(fields[i]), 10, 64); err != nil {
			return u, err
		}
	}
	return Usage{
		CPU: time.Duration(n[utime]+n[stime]) * clockTick, System: time.Duration(n[stime]) * clockTick,
		RSS: uint64(n[rss]) * uint64(os.Getpagesize()),
	}, nil
}

// version returns the version that the server reports.
func (s *Server) version(ctx context.Context) (v httpapi.Build, err error) {
	if s.Internal == "" {
		return v, nil
	}
	text, err := s.page(ctx, "/version", 0)
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	if err != nil {
		return v, fmt.Errorf("read the server's version: %w", err)
	}
	return v, nil
}

// OwnUsage returns the usage of this process. Its CPU time is more exact than that in /proc.
func OwnUsage() (Usage, error) {
	var exact syscall.Rusage
	u, err := process(os.Getpid())
	err = errors.Join(err, syscall.Getrusage(syscall.RUSAGE_SELF, &exact))
	u.CPU = time.Duration(exact.Utime.Nano() + exact.Stime.Nano())
	return u, err
}
