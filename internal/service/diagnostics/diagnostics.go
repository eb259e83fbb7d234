// Package diagnostics implements Diagnostics.Report. It sums the reports in memory and stores one batch per
// tenant each minute, so no write reveals who reported what. A server crash loses the current batch.
package diagnostics

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/identity/diagnostics"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/workgroup"
)

const (
	// flushInterval is how long counts stay in memory.
	flushInterval = time.Minute
	// callTimeout limits the wait for a consent check, or for all writes of a flush.
	callTimeout = 5 * time.Second
)

// reportRate limits how much one user can distort the totals.
var reportRate = ratelimit.Rate{Each: time.Minute, Burst: 20}

// Service receives crash and usage reports. It is safe for concurrent use.
type Service struct {
	registry *entity.Registry
	node     invoke.Submitter
	log      *slog.Logger
	reports  ratelimit.Buckets[ratelimit.User]

	mu      sync.Mutex // guards pending
	pending map[entity.Tenant]*feature.Sum
}

// New returns a Service.
func New(registry *entity.Registry, node invoke.Submitter, log *slog.Logger) *Service {
	return &Service{
		registry: registry, node: node, log: log,
		reports: ratelimit.NewBuckets[ratelimit.User](), pending: map[entity.Tenant]*feature.Sum{},
	}
}

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	if s.reports.Take(ratelimit.UserOf(from.Caller), reportRate, time.Now()) > 0 {
		return nil, errTooManyDiagnosticReports
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	check := &pb.CheckDiagnosticsRequest{Counts: req.(*pb.ReportDiagnosticsRequest).Counts}
	if _, err := invoke.Call[*pb.CheckDiagnosticsResponse](ctx, s.node, s.registry, from.Caller, check); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pending[from.Caller.Tenant] == nil {
		s.pending[from.Caller.Tenant] = &feature.Sum{}
	}
	s.pending[from.Caller.Tenant].Add(check.Counts)
	return &pb.ReportDiagnosticsResponse{}, nil
}

// Run calls Flush periodically until stop is closed.
func (s *Service) Run(stop <-chan struct{}) {
	workgroup.Every(stop, flushInterval, func() { s.Flush(context.Background()) })
}

// Flush stores the pending counts. It drops a batch that fails, because a retry could count it twice.
func (s *Service) Flush(ctx context.Context) {
	s.mu.Lock()
	batches := s.pending
	s.pending = map[entity.Tenant]*feature.Sum{}
	s.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var calls []invoke.Future
	for tenant, sum := range batches {
		calls = append(calls, invoke.Start(s.node, s.registry, entity.Caller{Tenant: tenant}, &pb.RecordDiagnosticsRequest{Counts: sum.Counts}))
	}
	for _, call := range calls {
		if _, err := invoke.Await[*pb.RecordDiagnosticsResponse](ctx, call); err != nil {
			s.log.Warn("failed to store crash and usage counts", "error", err)
		}
	}
}

// Totals returns a tenant's counts for the last days, including those pending on this node.
func (s *Service) Totals(tenant entity.Tenant, days uint32) (*pb.DiagnosticTotalsResponse, error) {
	s.Flush(context.Background())
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return invoke.Call[*pb.DiagnosticTotalsResponse](ctx, s.node, s.registry, entity.Caller{Tenant: tenant}, &pb.DiagnosticTotalsRequest{Days: days})
}
