package httpapi

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/valyala/fasthttp"
)

// BaseServer wraps a fasthttp server with connection limits and graceful shutdown.
type BaseServer struct {
	http        *fasthttp.Server
	limits      limits
	connMetrics ConnMetrics

	mu      sync.Mutex // guards the fields below
	ln      *listener
	stopped bool
}

func newBaseServer(http *fasthttp.Server, l limits, c ConnMetrics) *BaseServer {
	http.Handler = withoutPipelining(http.Handler)
	return &BaseServer{http: http, limits: l, connMetrics: c}
}

// settings returns the fasthttp settings that all servers of this package have in common.
func settings(read, idle, write time.Duration) *fasthttp.Server {
	return &fasthttp.Server{
		ReadTimeout: read, IdleTimeout: idle, WriteTimeout: write,
		CloseOnShutdown:              true,
		DisablePreParseMultipartForm: true,
		ReduceMemoryUsage:            true, // Idle connections have no buffers, and large buffers are freed.
		NoDefaultContentType:         true,
		NoDefaultServerHeader:        true,
		SecureErrorLogMessage:        true,
		MaxIdleWorkerDuration:        5 * time.Second, // The pool's cleaner wakes this often, and keeps a stopped server in memory meanwhile.
		Logger:                       discardLogger{},
	}
}

// discardLogger discards fasthttp's log, which may contain header fields and therefore tokens. Its
// errors also appear in responses, in metrics or as the result of Serve.
type discardLogger struct{}

// Printf implements fasthttp.Logger.
func (discardLogger) Printf(string, ...any) {}

// Serve serves ln until Shutdown, or until ln fails.
func (s *BaseServer) Serve(ln net.Listener) error {
	s.mu.Lock()
	limited := newListener(ln, s.limits, s.connMetrics)
	s.ln = limited
	stopped := s.stopped
	s.mu.Unlock()
	if stopped {
		return ln.Close()
	}
	if err := s.http.Serve(limited); err != nil {
		return fmt.Errorf("accept http connections: %w", err)
	}
	return nil
}

// Shutdown stops the server gracefully. See Server.Shutdown.
func (s *BaseServer) Shutdown(ctx context.Context) error {
	s.mu.Lock()
	s.stopped = true
	ln := s.ln
	s.mu.Unlock()
	if ln == nil {
		return nil
	}
	err := s.http.ShutdownWithContext(ctx)
	// fasthttp leaves the connections of slow requests open, and may not have registered a new listener
	// yet, so close both here.
	if cut := ln.closeAll(); err != nil {
		return fmt.Errorf("shut down http: %w; %d connections were closed early", err, cut)
	}
	return nil
}
