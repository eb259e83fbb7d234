package loadtest

import (
	"bytes"
	"cmp"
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

	"kith.example/gateway/adminapi"
)

// A Server describes the server under test.
type Server struct {
	// Address is the host:port that clients connect to.
	Address string
	// TLS enables TLS for connections to Address.
	TLS bool
	// URL is the WebSocket URL used for setup calls and history verification.
	URL string
	// HTTP is the base URL for file transfers, such as "http://127.0.0.1:8000".
	HTTP string
	// Internal is the URL of the internal listener, or empty if it is unavailable.
	Internal string
	// DataDir is the server's data directory, if known. Its owner is trusted to run the internal listener.
	DataDir string
	// PID is the process ID of a spawned server. If it is 0, resource usage is read from Internal.
	PID int
	// Tenant is the tenant of the simulated users. Empty means the constant Tenant.
	Tenant string
	// Token issues a token for a user.
	Token func(user string) (string, error)
	// TokensOf returns the Token function of another configured tenant. It is nil for external servers.
	TokensOf func(tenant string) (func(user string) (string, error), error)
	// Restart restarts a spawned server with the same store. It is nil for external servers.
	Restart func(context.Context) error
	// Others lists the remaining nodes of the server's cluster or, if the server is a gateway, the remaining
	// gateways.
	Others []*Server
	// Backends lists the cluster's nodes if the server is a gateway. Simulated users do not connect to them.
	Backends []*Server
	// Peer is set for third-party servers, for which Address is the only other required field.
	Peer Peer
	// HelloAfter is the delay between connecting and sending the handshake. Only some third-party servers
	// need it.
	HelloAfter time.Duration

	dial func(ctx context.Context, address string) (net.Conn, error) // nil means dialTCP
}

// Usage is a server's resource usage since it started.
type Usage struct {
	CPU    time.Duration
	System time.Duration // kernel share of CPU; 0 if unknown
	RSS    uint64        // current memory in bytes
	Mapped uint64        // the part of RSS that files back, which is mostly the program; 0 if unknown
	Fsyncs uint64        // write-ahead log fsyncs

	// Written is the number of bytes written to disk, including the Raft log and compactions. It is 0 if unknown.
	Written uint64
	// Stored is the size in bytes of the rows written to the store, before compression. It is 0 for a gateway.
	// The store's size on disk depends too much on the time of the last flush to measure a short run.
	Stored uint64
}

// plus adds the usage of another process of the same program, which shares the pages of its file.
func (u Usage) plus(o Usage) Usage {
	return Usage{
		CPU:    u.CPU + o.CPU,
		System: u.System + o.System,
		RSS:    u.RSS + o.RSS - min(u.Mapped, o.Mapped),
		Mapped: max(u.Mapped, o.Mapped),
		Fsyncs: u.Fsyncs + o.Fsyncs,
	}
}

// Usage returns the server's resource usage. CPU and memory come from /proc if the PID is known, and from
// the server's metrics otherwise.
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
		scraped := u
		if u, err = process(s.PID); err != nil {
			return u, fmt.Errorf("read the server's usage from the kernel: %w", err)
		}
		u.Fsyncs = scraped.Fsyncs
		u.Stored = scraped.Stored
		u.Written = procCounter(s.PID, "io", "write_bytes")
		u.Mapped = procCounter(s.PID, "status", "RssFile") << 10
	}
	return u, nil
}

const (
	// maxPageBytes limits responses from the internal listener. The metrics take about 1 MB and profiles a
	// few MB.
	maxPageBytes = 64 << 20
	// askTimeout limits a request to the internal listener, excluding the expected profiling time.
	askTimeout = 10 * time.Second
)

// Profile writes a CPU profile of duration d (at most 25 seconds) to file. If d is 0, it writes a heap
// profile.
func (s *Server) Profile(ctx context.Context, file string, d time.Duration) error {
	if s.Backends != nil { // A gateway has no operator socket, so it serves no profiles.
		return s.Backends[0].Profile(ctx, file, d)
	}
	if s.Internal == "" {
		return errors.New("profiling requires the address of the server's internal listener (--internal)")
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

// CreateKey creates a server key for the simulated users' tenant.
func (s *Server) CreateKey(ctx context.Context, name string, scopes ...string) (string, error) {
	return s.createKey(ctx, name, 0, scopes...)
}

// createKey is like CreateKey, but the key expires after ttl, unless that is 0.
func (s *Server) createKey(ctx context.Context, name string, ttl time.Duration, scopes ...string) (string, error) {
	body, err := s.changeKeys(ctx, adminapi.KeysRequest{Create: name, Scopes: scopes, Seconds: uint32(ttl.Seconds())})
	if err != nil {
		return "", fmt.Errorf("create a server key: %w", err)
	}
	var created adminapi.Keys
	err = json.Unmarshal(body, &created)
	return created.Key, err
}

func (s *Server) revokeKey(ctx context.Context, name string) error {
	_, err := s.changeKeys(ctx, adminapi.KeysRequest{Revoke: name})
	return err
}

func (s *Server) changeKeys(ctx context.Context, req adminapi.KeysRequest) ([]byte, error) {
	req.Tenant = cmp.Or(s.Tenant, Tenant)
	body, err := json.Marshal(req)
	if err != nil {
		return nil, err
	}
	return s.request(ctx, http.MethodPost, "/admin/keys", bytes.NewReader(body), 0)
}

// CreateTenant creates a stored tenant with the bench profile, and returns a server key with all scopes. Its Easemob
// API is at /name/name.
func (s *Server) CreateTenant(ctx context.Context, name string) (key string, _ error) {
	req, err := json.Marshal(adminapi.CreateTenantRequest{Tenant: name, Profile: "bench"})
	if err != nil {
		return "", err
	}
	body, err := s.request(ctx, http.MethodPost, "/admin/tenants/create", bytes.NewReader(req), 0)
	if err != nil {
		return "", fmt.Errorf("create a tenant: %w", err)
	}
	var created adminapi.TenantCredentials
	err = json.Unmarshal(body, &created)
	return created.ClientSecret, err
}

// maxProfile keeps CPU profiles within the internal listener's 30-second request timeout.
const maxProfile = 25 * time.Second

// page fetches path from the internal listener. making extends the timeout for slow responses.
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
	resp, err := adminapi.OperatorClient(s.DataDir).Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	if body, err = io.ReadAll(io.LimitReader(resp.Body, maxPageBytes)); resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s returned %s: %.300s", url, resp.Status, bytes.TrimSpace(body))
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
	metricStored = "kith_storage_wal_written_bytes_total"
)

// briefMetrics returns only the process, socket, host and store metrics, at a tenth of the CPU cost of a
// full scrape.
const briefMetrics = "/metrics?brief"

// scrape reads the usage of a server from its metrics.
func (s *Server) scrape(ctx context.Context) (u Usage, err error) {
	values, err := s.metrics(ctx, 0, metricCPU, metricRSS, metricFsyncs, metricStored)
	return Usage{
		CPU: time.Duration(values[metricCPU] * float64(time.Second)),
		RSS: uint64(values[metricRSS]), Fsyncs: uint64(values[metricFsyncs]), Stored: uint64(values[metricStored]),
	}, err
}

// LiveBytes forces a garbage collection by requesting a heap profile, then returns the server's live heap
// plus stacks, and its RSS. It uses long timeouts because the server may be overloaded.
func (s *Server) LiveBytes(ctx context.Context) (live float64, rss uint64, _ error) {
	if _, err := s.page(ctx, "/debug/pprof/heap?gc=1", maxProfile); err != nil {
		return 0, 0, fmt.Errorf("trigger garbage collection on the server: %w", err)
	}
	values, err := s.metrics(ctx, maxProfile, metricHeap, metricStacks, metricRSS)
	return values[metricHeap] + values[metricStacks], uint64(values[metricRSS]), err
}

// Metric returns the value of a metric without labels.
func (s *Server) Metric(ctx context.Context, name string) (float64, error) {
	values, err := s.metrics(ctx, 0, name)
	return values[name], err
}

// metrics returns the named metrics, or an error if any is missing.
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

// someMetrics returns the named metrics from page, omitting any that are missing.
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

// process reads a process's CPU time and RSS from /proc.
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

// procCounter returns a named number from one of a process's files in /proc, or 0 if the kernel lacks it.
func procCounter(pid int, file, name string) (n uint64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file)) // On error, the result is 0.
	_, value, _ := strings.Cut(string(text), "\n"+name+":")
	_, _ = fmt.Sscan(value, &n) // On error, the result is 0.
	return n
}

// version returns the version that the server reports.
func (s *Server) version(ctx context.Context) (v adminapi.Build, err error) {
	if s.Backends != nil {
		return s.Backends[0].version(ctx)
	}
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

// OwnUsage returns this process's resource usage. CPU time comes from getrusage, which is more precise
// than /proc.
func OwnUsage() (Usage, error) {
	var exact syscall.Rusage
	u, err := process(os.Getpid())
	err = errors.Join(err, syscall.Getrusage(syscall.RUSAGE_SELF, &exact))
	u.CPU = time.Duration(exact.Utime.Nano() + exact.Stime.Nano())
	return u, err
}
