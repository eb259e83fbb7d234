package signin

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/identity/signin"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/workgroup"
)

// ProviderCheckerName is the name of the ProviderChecker's journal consumer.
const ProviderCheckerName = feature.ProviderChecks

const (
	// maxProviderChecks limits a tenant's concurrent checks. Sign-ins have their own limit.
	maxProviderChecks = 4
	// maxQueuedProviderChecks limits a tenant's checks that wait for their turn. The host retries the rest later.
	maxQueuedProviderChecks = 1024
	// providerCheckTimeout limits one check, which makes up to four requests.
	providerCheckTimeout = 5 * requestTimeout
	// checkerGrace lets running checks store their tokens at shutdown. A provider may accept a token only once.
	checkerGrace = 2 * time.Second
)

var errCheckerStopped = errors.New("the server is shutting down")

// A ProviderChecker asks teams' identity providers whether their users still have access, with each user's refresh
// token. It is a journal consumer, so a user's checks never overlap. The user's entity schedules them and their retries.
type ProviderChecker struct {
	group   *workgroup.Group
	queues  *tenancy.Slot[limiter.Queue]
	service *Service         // set by Serve
	node    invoke.Submitter // set by Serve
}

// NewProviderChecker returns a ProviderChecker that holds events until Serve is called.
func NewProviderChecker(log *slog.Logger) *ProviderChecker {
	return &ProviderChecker{group: workgroup.New(log), queues: tenancy.NewSlot(func(_ *tenancy.Tenant, old *limiter.Queue) *limiter.Queue {
		if old != nil {
			return old
		}
		return limiter.NewTenantQueue(limiter.Config{Capacity: maxQueuedProviderChecks}, maxProviderChecks)
	})}
}

// Serve starts checking with the settings and keys of s.
func (c *ProviderChecker) Serve(s *Service, node invoke.Submitter) {
	c.service = s
	c.node = node
	c.group.MarkReady()
}

// Stop waits for running checks.
func (c *ProviderChecker) Stop(ctx context.Context) { c.group.Stop(ctx, checkerGrace) }

// Wants implements host.Consumer.
func (c *ProviderChecker) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer.
func (c *ProviderChecker) Handle(e entity.JournalEntry, done func(error)) {
	c.group.GoTry(func() error { return c.enqueue(e.Ref) }, done, errCheckerStopped)
}

func (c *ProviderChecker) enqueue(user entity.Ref) error {
	if !c.group.WaitReady() {
		return errCheckerStopped
	}
	t := c.service.Tenants.Get(user.Tenant)
	if t == nil {
		return nil
	}
	release, err := c.queues.Of(t).Acquire(c.group.Context(), limiter.Party{Account: user.ID})
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := context.WithTimeout(c.group.GraceContext(), providerCheckTimeout)
	defer cancel()
	return c.service.recheck(ctx, c.node, user)
}

// recheck asks a user's provider once, and records the answer. A provider's failure is logged, not returned.
func (s *Service) recheck(ctx context.Context, node invoke.Submitter, user entity.Ref) error {
	server := entity.Caller{Tenant: user.Tenant}
	stored, err := invoke.Call[*pb.GetProviderSessionResponse](ctx, node, s.Registry, server, &pb.GetProviderSessionRequest{User: user.ID})
	t := s.tenants.Of(s.Tenants.Get(user.Tenant))
	if err != nil || t == nil || stored.Session.GetRefreshToken() == "" {
		return err
	}
	release, err := s.Pool.Acquire(limiter.Party{Tenant: user.Tenant})
	if err != nil {
		return err
	}
	defer release()
	session := stored.Session
	result := &pb.FinishProviderCheckRequest{User: user.ID, UsedToken: session.RefreshToken}
	token := strings.Join(t.providerTokens.open(session.RefreshToken).GetNotes(), "")
	if p := t.providers[session.Provider]; p != nil && p.IsTeam() && token != "" {
		rq := &request{Service: s, tenant: t, ctx: oidc.ClientContext(ctx, httpClient)}
		token, result.Assertion, err = rq.askProvider(p, session.Credential, token)
		result.NextToken = t.sealProviderToken(token)
		if err == nil {
			p.failures.Store(0)
		} else if p.failures.Add(1) == 1 { // An outage is logged only once.
			s.Log.Warn("identity provider did not confirm a session; retrying", "tenant", t.Name, "server", p.Title, "error", err)
		}
	}
	_, err = invoke.Call[*pb.ProviderCheckAck](ctx, node, s.Registry, server, result)
	return err
}

// askProvider redeems the refresh token of the external account with the given login name. It returns the token for the
// next check, even with an error, because the provider may have replaced it. That token is "" if the user was refused.
func (rq *request) askProvider(p *provider, name, token string) (next string, said *pb.ProviderAssertion, err error) {
	client, err := p.client(rq.ctx, rq.Node.Now())
	if err == nil {
		err = p.Use().Admit([]string{"refresh_token"})
	}
	if err != nil {
		return token, nil, err
	}
	tokens, err := client.TokenSource(rq.ctx, &oauth2.Token{RefreshToken: token}).Token()
	switch err := tokenError(err); {
	case errors.Is(err, errGrantInvalid):
		return "", nil, nil
	case err != nil:
		return token, nil, err
	}
	id, issuer, ok := p.verify(rq.ctx, tokens, rq.Node.Now)
	if signed, _ := tokens.Extra("id_token").(string); !ok && signed != "" { // The ID token is optional here.
		return tokens.RefreshToken, nil, errors.New("the ID token could not be verified")
	}
	all, err := p.readClaims(rq.ctx, id, tokens)
	if err != nil {
		return tokens.RefreshToken, nil, err
	}
	said, refusal := p.applyRules(all, rq.Node.Now())
	if refusal == nil && rq.sealed("subject", cmp.Or(issuer, p.Issuer), all.text("sub")) == name {
		return tokens.RefreshToken, said, nil
	}
	return "", nil, nil
}
