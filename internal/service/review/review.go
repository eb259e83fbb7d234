// Package review checks posts, comments and cloud messages against a tenant's word rules and
// classifiers, after they have been delivered. A match opens a case for staff.
package review

import (
	"cmp"
	"context"
	"log/slog"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/llm/moderation"
	"kith.example/internal/outbound"
	"kith.example/internal/workgroup"
)

// ConsumerName is the name of the journal consumer that package automod declares.
const ConsumerName = "content_review"

const (
	// maxParallelReviews limits a tenant's concurrent requests to its classifier.
	maxParallelReviews = 8
	// maxQueuedReviews limits a tenant's reviews that wait or run. The host retries the rest later.
	maxQueuedReviews = 1024
)

// Deps holds the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Tenants  *tenancy.Registry
	Settings func(*tenancy.Tenant) *moderation.MessageConfig // returns validated settings
	Pool     *outbound.Pool
	Log      *slog.Logger
}

// A Service is the journal consumer that reviews messages.
type Service struct {
	deps      Deps
	node      invoke.Submitter // set by Serve
	group     *workgroup.Group
	reviewers *tenancy.Slot[reviewer]
}

// reviewer is the state of one tenant.
type reviewer struct {
	*moderation.Reviewer
	err   error // why the Reviewer could not be built
	slots *limiter.Queue
}

// New returns a Service, which waits for Serve.
func New(deps Deps) *Service {
	return &Service{deps: deps, group: workgroup.New(deps.Log), reviewers: tenancy.NewSlot(func(t *tenancy.Tenant, _ *reviewer) *reviewer {
		r, err := moderation.New(deps.Settings(t).Config(), deps.Pool, limiter.Party{Tenant: t.Number}) // The host retries.
		return &reviewer{r, err, limiter.NewTenantQueue(limiter.Config{Capacity: maxQueuedReviews}, maxParallelReviews)}
	})}
}

// LoadKeys returns an error if the key file of a tenant's classifier cannot be read.
func (s *Service) LoadKeys(t *tenancy.Tenant) error {
	if !s.deps.Settings(t).IsSet() {
		return nil
	}
	return s.reviewers.Of(t).err
}

// Serve starts reviewing.
func (s *Service) Serve(node invoke.Submitter) {
	s.node = node
	s.group.MarkReady()
}

// Stop cancels the running reviews, which are repeated after the next start.
func (s *Service) Stop(ctx context.Context) { s.group.Stop(ctx, 0) }

// Wants implements host.Consumer.
func (s *Service) Wants(number entity.Tenant) bool {
	t := s.deps.Tenants.Get(number)
	return t != nil && s.deps.Settings(t).IsSet()
}

// Handle implements host.Consumer.
func (s *Service) Handle(e entity.JournalEntry, done func(error)) {
	s.group.Go(func() {
		if s.group.WaitReady() {
			done(s.group.Try(func() error { return s.review(s.group.Context(), e) }))
		}
	})
}

func (s *Service) review(ctx context.Context, e entity.JournalEntry) error {
	r := s.reviewers.Of(s.deps.Tenants.Get(e.Ref.Tenant))
	switch {
	case r == nil: // The tenant has been removed.
		return nil
	case r.err != nil:
		return r.err
	}
	release, err := r.slots.Acquire(ctx, limiter.Party{Account: e.Ref.ID}) // Conversations take turns.
	if err != nil {
		return err
	}
	defer release()
	server := entity.Caller{Tenant: e.Ref.Tenant}
	message, err := invoke.Call[*pb.ReviewTextResponse](ctx, s.node, s.deps.Registry, server, &pb.ReviewTextRequest{ConversationId: e.Ref.ID, Seq: e.Seq})
	if err != nil || message.Text == "" {
		return err
	}
	verdict, err := r.Message(ctx, message.Text)
	if !verdict.Blocked {
		return err
	}
	_, err = invoke.Call[*pb.FlagMessageResponse](ctx, s.node, s.deps.Registry, server, &pb.FlagMessageRequest{
		ConversationId: e.Ref.ID, Seq: message.Seq, Edited: message.Edited,
		Reason: cmp.Or(pb.Case_Reason(pb.Case_Reason_value[strings.ToUpper(verdict.Category)]), pb.Case_OTHER),
		Note:   "Content review matched the category “" + verdict.Category + "”.",
	})
	return err
}
