// Package sponsored implements Sponsored.Get and Sponsored.Record. It sums views and clicks in memory and
// stores one batch per tenant each minute, and a crash loses the current batch. Only a prepaid ad
// has a record of who saw it, on the viewer's own entity, so that its buyer pays for each viewer once.
package sponsored

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/workgroup"
)

const (
	// flushInterval is how long counts stay in memory.
	flushInterval = time.Minute
	// callTimeout limits one request, or all writes of a flush.
	callTimeout = 5 * time.Second
)

// countRate limits how often a user's action on a campaign is counted. Clients cache an ad for as long.
var countRate = ratelimit.Rate{Each: 5 * time.Minute, Burst: 1}

// Deps are the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Node     invoke.Submitter
	// Locate returns the country code and city of an address. Each is empty if unknown.
	Locate func(entity.Tenant, netip.Addr) (country, city string)
	Log    *slog.Logger
}

// Service serves ads and counts their views. It is safe for concurrent use.
type Service struct {
	Deps
	recent ratelimit.Buckets[userAction]

	mu      sync.Mutex // guards pending
	pending map[campaignKey]*pb.AddCampaignCountsRequest_Entry
}

type campaignKey struct {
	tenant entity.Tenant
	id     uint64
}

type userAction struct {
	campaign campaignKey
	user     uint64
	action   pb.RecordSponsoredRequest_Action
}

// New returns a Service.
func New(deps Deps) *Service {
	return &Service{Deps: deps, recent: ratelimit.NewBuckets[userAction](), pending: map[campaignKey]*pb.AddCampaignCountsRequest_Entry{}}
}

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	ctx, cancel := context.WithTimeoutCause(context.Background(), callTimeout, entity.ErrServerOverloaded)
	defer cancel()
	switch req := req.(type) {
	case *pb.GetSponsoredRequest:
		return s.selectAd(ctx, from, &pb.SelectSponsoredRequest{ConversationId: req.ConversationId, Random: rand.Uint32()})
	case *pb.RecordSponsoredRequest:
		return &pb.RecordSponsoredResponse{}, s.record(ctx, from, req)
	}
	return nil, fmt.Errorf("unexpected request type %T", req)
}

// selectAd looks up the caller's location only if enhanced targeting applies to them.
func (s *Service) selectAd(ctx context.Context, from *httpapi.RequestInfo, req *pb.SelectSponsoredRequest) (*pb.GetSponsoredResponse, error) {
	if req.ConversationId == 0 {
		return nil, entity.ErrFieldRequired.With("conversation_id")
	}
	viewer, err := invoke.Call[*pb.AdTargetableResponse](ctx, s.Node, s.Registry, from.Caller, &pb.AdTargetableRequest{UserId: from.Caller.User})
	if err != nil {
		return nil, err
	}
	if viewer.Targetable {
		req.Country, req.City = s.Locate(from.Caller.Tenant, from.From)
	}
	return invoke.Call[*pb.GetSponsoredResponse](ctx, s.Node, s.Registry, from.Caller, req)
}

func (s *Service) record(ctx context.Context, from *httpapi.RequestInfo, req *pb.RecordSponsoredRequest) error {
	switch {
	case req.CampaignId == 0:
		return entity.ErrFieldRequired.With("campaign_id")
	case req.Action == 0 || pb.RecordSponsoredRequest_Action_name[int32(req.Action)] == "":
		return entity.ErrFieldInvalid.With("action", "must be VIEW, CLICK, HIDE or REPORT")
	}
	ad, err := s.selectAd(ctx, from, &pb.SelectSponsoredRequest{ConversationId: req.ConversationId, CampaignId: req.CampaignId})
	if err != nil || ad.Message == nil {
		return err
	}
	key := campaignKey{from.Caller.Tenant, req.CampaignId}
	if s.recent.Take(userAction{key, from.Caller.Number, req.Action}, countRate, time.Now()) == 0 {
		isNewViewer := false
		if ad.Message.Prepaid && req.Action == pb.RecordSponsoredRequest_VIEW {
			seen, err := invoke.Call[*pb.MarkSponsoredSeenResponse](ctx, s.Node, s.Registry, from.Caller, &pb.MarkSponsoredSeenRequest{Message: ad.Message})
			if err != nil {
				return err
			}
			isNewViewer = seen.First
		}
		s.count(key, req.Action, isNewViewer)
	}
	if req.Action == pb.RecordSponsoredRequest_HIDE || req.Action == pb.RecordSponsoredRequest_REPORT {
		_, err = invoke.Call[*pb.HideSponsoredResponse](ctx, s.Node, s.Registry, from.Caller, &pb.HideSponsoredRequest{Message: ad.Message})
	}
	return err
}

func (s *Service) count(key campaignKey, action pb.RecordSponsoredRequest_Action, isNewViewer bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pending[key] == nil {
		s.pending[key] = &pb.AddCampaignCountsRequest_Entry{Id: key.id, Counts: &pb.CampaignCounts{}}
	}
	entry := s.pending[key]
	if isNewViewer {
		entry.NewViewers++
	}
	switch action {
	case pb.RecordSponsoredRequest_VIEW:
		entry.Counts.Views++
	case pb.RecordSponsoredRequest_CLICK:
		entry.Counts.Clicks++
	case pb.RecordSponsoredRequest_REPORT:
		entry.Counts.Reports++
	}
}

// Run calls Flush periodically until stop is closed.
func (s *Service) Run(stop <-chan struct{}) {
	workgroup.Every(stop, flushInterval, func() { s.Flush(context.Background()) })
}

// Flush stores the pending counts. It drops a batch that fails, because a retry could count it twice.
func (s *Service) Flush(ctx context.Context) {
	batches := map[entity.Tenant][]*pb.AddCampaignCountsRequest_Entry{}
	s.mu.Lock()
	for key, entry := range s.pending {
		batches[key.tenant] = append(batches[key.tenant], entry)
	}
	clear(s.pending)
	s.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var calls []invoke.Future
	for tenant, entries := range batches {
		calls = append(calls, invoke.Start(s.Node, s.Registry, entity.Caller{Tenant: tenant}, &pb.AddCampaignCountsRequest{Entries: entries}))
	}
	for _, call := range calls {
		if _, err := invoke.Await[*pb.AddCampaignCountsResponse](ctx, call); err != nil {
			s.Log.Warn("failed to store the counts of sponsored messages", "error", err)
		}
	}
}
