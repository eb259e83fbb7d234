// Package metering stores the usage that each tenancy.Meter counts in memory, and compares it with the
// tenant's quotas. It writes one row per active tenant and minute, so a crash loses at most a minute.
package metering

import (
	"context"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
)

const (
	// flushInterval is how long counts stay in memory.
	flushInterval = time.Minute
	// callTimeout limits the wait for one tenant's writes or queries.
	callTimeout = 10 * time.Second
	// stopTimeout limits the last flush, so that a cluster without a leader does not delay the shutdown.
	stopTimeout = 2 * time.Second
	// maxParallel limits the tenants that are stored at once, and so share an fsync.
	maxParallel = 64

	day = 24 * time.Hour
)

// Deps holds the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Node     invoke.Submitter
	NodeName string // unique in the cluster
	Tenants  *tenancy.Registry
	Now      func() time.Time // the host's clock
	RateNow  func() time.Time // the clock of the rate limits
	Log      *slog.Logger

	SkipWarnings bool // set on a gateway, which cannot read a tenant's totals
}

// Service meters the tenants of one node. It is safe for concurrent use.
type Service struct {
	Deps
	warned *tenancy.Slot[warnings]
}

// New returns a Service.
func New(deps Deps) *Service {
	return &Service{deps, tenancy.NewSlot(func(*tenancy.Tenant, *warnings) *warnings { return &warnings{} })}
}

// Run stores the counts every minute and at midnight UTC, until stop is closed.
func (s *Service) Run(stop <-chan struct{}) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		<-stop
		cancel()
	}()
	s.forEachTenant(ctx, s.load)
	for {
		began := s.Now()
		select {
		case <-stop:
			return
		case <-time.After(min(flushInterval, began.Truncate(day).Add(day).Sub(began))):
		}
		s.forEachTenant(ctx, func(ctx context.Context, t *tenancy.Tenant) error {
			if active, err := s.flush(ctx, t, began); !active || err != nil || s.SkipWarnings {
				return err
			}
			return s.warn(ctx, t)
		})
	}
}

// Stop stores the remaining counts.
func (s *Service) Stop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	s.forEachTenant(ctx, func(ctx context.Context, t *tenancy.Tenant) error {
		_, err := s.flush(ctx, t, s.Now())
		return err
	})
}

// forEachTenant calls do for all tenants until ctx ends, and logs the first error.
func (s *Service) forEachTenant(ctx context.Context, do func(context.Context, *tenancy.Tenant) error) {
	var group errgroup.Group
	group.SetLimit(maxParallel)
	for _, t := range s.Tenants.All() {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			return do(ctx, t)
		})
	}
	if err := group.Wait(); err != nil && ctx.Err() == nil {
		s.Log.Warn("failed to update tenant usage", "error", err)
	}
}

// load reads today's messages, so that a restart does not reset the quota.
func (s *Service) load(ctx context.Context, t *tenancy.Tenant) error {
	if tenancy.MessagesPerDay.Of(t.Policy) == 0 {
		return nil
	}
	now := s.Now()
	stored, err := invoke.Await[*pb.MeteringDaysResponse](ctx, s.start(t, &pb.MeteringDaysRequest{Days: 1}))
	if err == nil {
		t.Meter().Sync(now, int64(stored.Days[0].Messages), 0)
	}
	return err
}

// flush adds a tenant's pending counts to a day's totals, and reports whether there were any. It drops them
// on failure, because a retry could count them twice.
func (s *Service) flush(ctx context.Context, t *tenancy.Tenant, date time.Time) (active bool, err error) {
	c, connections := t.Meter().Drain()
	if c == (tenancy.Counts{}) {
		return false, nil
	}
	req := &pb.RecordMeteringRequest{Node: s.NodeName, Connections: uint64(connections), Counts: &pb.TenantUsageDay{
		Date: date.UTC().Format(time.DateOnly), Messages: uint64(c.Messages), Requests: uint64(c.Requests), Bytes: uint64(c.Bytes),
		PeakConnections: uint64(c.PeakConnections), ActiveUsers: uint64(c.ActiveUsers), Rejected: uint64(c.Rejected),
	}}
	stored, err := invoke.Await[*pb.RecordMeteringResponse](ctx, s.start(t, req))
	if err == nil {
		t.Meter().Sync(date, int64(stored.Messages), int64(stored.OtherConnections))
	}
	return true, err
}

func (s *Service) start(t *tenancy.Tenant, req proto.Message) invoke.Future {
	return invoke.Start(s.Node, s.Registry, entity.Caller{Tenant: t.Number}, req)
}
