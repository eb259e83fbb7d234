// Package mailbox implements Keys.Claim and Mailbox.Send. It splits each batch into one command per
// recipient, so that the sender's own entity records nothing. Its rate limits per pair of users exist only in
// memory, for the same reason.
package mailbox

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

const (
	// maxBatch limits the addresses or envelopes in one request.
	maxBatch = 100
	// maxEnvelopeBytes keeps one base64-encoded envelope within the size limit of a request.
	maxEnvelopeBytes = 40 << 10
	// callTimeout limits the wait for all recipients of one request.
	callTimeout = 10 * time.Second
)

var (
	// claimRate limits how fast one user can drain another's one-time keys.
	claimRate = ratelimit.Rate{Each: time.Minute, Burst: 20}
	// envelopeRate limits how fast one user can fill another's mailboxes.
	envelopeRate = ratelimit.Rate{Each: 100 * time.Millisecond, Burst: 2000}
)

// Deps are the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Node     invoke.Submitter
	// Notify sends a push notification for a secret chat to a device. It must not block.
	Notify func(t entity.Tenant, user, device string)
}

// Service serves the batch methods of Keys and Mailbox. It is safe for concurrent use.
type Service struct {
	Deps
	claims, envelopes ratelimit.Buckets[pair]
}

// pair is the key of a rate limit.
type pair struct {
	from ratelimit.User
	to   string
}

// New returns a Service.
func New(deps Deps) *Service {
	return &Service{Deps: deps, claims: ratelimit.NewBuckets[pair](), envelopes: ratelimit.NewBuckets[pair]()}
}

// Mount adds the methods to h.
func (s *Service) Mount(h *httpapi.Server) error { return h.Handle(s, "Keys", "Mailbox") }

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	ctx, cancel := context.WithTimeoutCause(context.Background(), callTimeout, errTimeout)
	defer cancel()
	if claim, ok := req.(*pb.ClaimKeysRequest); ok {
		return s.claim(ctx, from.Caller, claim)
	}
	return s.send(ctx, from.Caller, req.(*pb.SendEnvelopesRequest))
}

func (s *Service) claim(ctx context.Context, caller entity.Caller, req *pb.ClaimKeysRequest) (*pb.ClaimKeysResponse, error) {
	users, devices, err := groupByUser(req.Devices)
	if err != nil {
		return nil, err
	}
	calls := make([]invoke.Future, len(users))
	for i, user := range users {
		take := &pb.TakeKeysRequest{UserId: user, FallbackOnly: s.claims.Take(pair{ratelimit.UserOf(caller), user}, claimRate, time.Now()) > 0}
		for _, d := range devices[user] {
			take.Addresses = append(take.Addresses, d.Address)
		}
		calls[i] = invoke.Start(s.Node, s.Registry, caller, take)
	}
	resp := &pb.ClaimKeysResponse{}
	for _, call := range calls {
		taken, err := invoke.Await[*pb.TakeKeysResponse](ctx, call)
		if err != nil && !isErased(err) {
			return nil, err
		}
		resp.Keys = append(resp.Keys, taken.GetKeys()...)
	}
	return resp, nil
}

func (s *Service) send(ctx context.Context, caller entity.Caller, req *pb.SendEnvelopesRequest) (*pb.SendEnvelopesResponse, error) {
	users, envelopes, err := groupByUser(req.Envelopes)
	if err != nil {
		return nil, err
	}
	if err := validateBodies(req.Envelopes); err != nil {
		return nil, err
	}
	members, err := s.members(ctx, caller, req.ConversationId)
	if err != nil {
		return nil, err
	}
	calls := make([]invoke.Future, len(users))
	for i, user := range users {
		if s.allow(caller, user, len(envelopes[user])) {
			calls[i] = invoke.Start(s.Node, s.Registry, caller, &pb.DeliverEnvelopesRequest{
				UserId: user, Envelopes: envelopes[user], KeysOnly: req.ConversationId != 0, Member: members[user], ConversationId: req.ConversationId,
			})
		}
	}
	resp := &pb.SendEnvelopesResponse{}
	for i, user := range users {
		result, err := awaitDelivery(ctx, calls[i], envelopes[user])
		if err != nil {
			return nil, err
		}
		resp.Missing = appendAddresses(resp.Missing, user, result.Missing)
		resp.Full = appendAddresses(resp.Full, user, result.Full)
		if result.NeedsRequest {
			resp.NeedsRequest = append(resp.NeedsRequest, user)
		}
		for _, device := range result.NotifyDeviceIds {
			s.Notify(caller.Tenant, user, device)
		}
	}
	return resp, nil
}

func validateBodies(envelopes []*pb.OutgoingEnvelope) error {
	for _, e := range envelopes {
		switch {
		case len(e.Body) == 0:
			return entity.ErrFieldRequired.With("body")
		case len(e.Body) > maxEnvelopeBytes:
			return entity.ErrFieldTooLarge.With("body", maxEnvelopeBytes)
		}
	}
	return nil
}

// members returns the users whom the caller may send keys for a conversation. It returns nil if id is 0.
func (s *Service) members(ctx context.Context, caller entity.Caller, id uint64) (map[string]bool, error) {
	if id == 0 {
		return nil, nil
	}
	reply, err := invoke.Call[*pb.KeyRecipientsResponse](ctx, s.Node, s.Registry, caller, &pb.KeyRecipientsRequest{ConversationId: id})
	members := map[string]bool{}
	for _, user := range reply.GetUserIds() {
		members[user] = true
	}
	return members, err
}

// allow reports whether the caller may send count envelopes to a user now, and charges for them.
func (s *Service) allow(caller entity.Caller, user string, count int) bool {
	key := pair{ratelimit.UserOf(caller), user}
	now := time.Now()
	if s.envelopes.Take(key, envelopeRate, now) > 0 {
		return false
	}
	s.envelopes.Charge(key, envelopeRate, count-1, now)
	return true
}

// awaitDelivery returns the result for one user's envelopes. call is nil if the rate limit rejected them.
func awaitDelivery(ctx context.Context, call invoke.Future, envelopes []*pb.OutgoingEnvelope) (*pb.DeliverEnvelopesResponse, error) {
	var all []string
	for _, e := range envelopes {
		all = append(all, e.Address)
	}
	if call == nil {
		return &pb.DeliverEnvelopesResponse{Full: all}, nil
	}
	result, err := invoke.Await[*pb.DeliverEnvelopesResponse](ctx, call)
	if isErased(err) {
		return &pb.DeliverEnvelopesResponse{Missing: all}, nil
	}
	return result, err
}

// isErased reports whether err comes from the entity of an erased user, which rejects every command.
func isErased(err error) bool {
	var e *entity.Error
	return errors.As(err, &e) && (e.Code == entity.Unauthorized || e.Code == entity.NotFound)
}

func appendAddresses(to []*pb.DeviceAddress, user string, addresses []string) []*pb.DeviceAddress {
	for _, address := range addresses {
		to = append(to, &pb.DeviceAddress{UserId: user, Address: address})
	}
	return to
}

// groupByUser validates a batch and splits it by user. users is in order of first appearance.
func groupByUser[T interface{ GetUserId() string }](batch []T) (users []string, items map[string][]T, err error) {
	if len(batch) > maxBatch {
		return nil, nil, errBatchTooLarge.With(maxBatch)
	}
	items = map[string][]T{}
	for _, item := range batch {
		user := item.GetUserId()
		if !entity.ValidUserID(user) || entity.IsAutomated(user) {
			return nil, nil, entity.ErrInvalidUserID.With("user_id")
		}
		if items[user] == nil {
			users = append(users, user)
		}
		items[user] = append(items[user], item)
	}
	return users, items, nil
}
