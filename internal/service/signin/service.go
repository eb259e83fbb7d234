// Package signin is the I/O half of signing in. It sends codes, hashes passwords, verifies
// signatures and calls identity providers. It passes the verified proofs to the entities of
// feature signin, which make the decisions.
//
// The service stores nothing: between requests, the client carries the state in an encrypted
// ticket (tickets.go). Each sign-in method has a file and produces a proof: codes.go,
// passwords.go, passkeys.go, providers.go and links.go. finish.go exchanges proofs for tokens, and
// credentials.go adds them to an account. mailer.go emails security notices to verified addresses.
// providers_team.go applies a team's rules to its provider's claims, and providers_checker.go repeats that check.
//
// A Step cannot do this work: it has no randomness, slow hashes or network, and a code in a tell would reach the
// outbox and the backups.
package signin

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/actors/user"
	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/intrusion"
	"kith.example/internal/outbound"
)

const (
	// requestTimeout limits a whole request, including upstream calls. It is shorter than the clients'
	// timeout.
	requestTimeout = 8 * time.Second
	// maxUpstreamRequests limits a tenant's concurrent requests to each external server, so that one hung
	// server cannot use up all connections.
	maxUpstreamRequests = 16
	// minSecretLength and maxSecretLength limit an installation secret. 22 base64 characters encode 128
	// bits.
	minSecretLength, maxSecretLength = 22, 128
)

// A Node runs entity calls. host.Host implements it.
type Node interface {
	invoke.Submitter
	Now() time.Time
}

// Deps are the dependencies of a Service.
type Deps struct {
	Registry  *entity.Registry
	Node      Node
	Secret    entity.Secret    // the store's secret, for hashes of names and passwords that must survive a restore
	Monotonic func() time.Time // the clock for rate limits
	Post      func(ctx context.Context, hook outbound.Webhook, id string, body []byte) (answer []byte, err error)
	Tenants   *tenancy.Registry
	Settings  func(*tenancy.Tenant) *Tenant // returns nil if the tenant does not use the built-in sign-in
	Page      func() string                 // returns the web client's URL for tenants without Config.URL
	Pool      *outbound.Pool
	Mailbox   *Mailbox // captures codes if no delivery is configured; nil except on a development server
	Log       *slog.Logger
	Metrics   prometheus.Registerer
	// Intrusions receives security events. It may be nil.
	Intrusions *intrusion.Detector
}

// A Tenant holds the settings of a tenant that uses the built-in sign-in.
type Tenant struct {
	Config
	// TokensOnly disables every method except those of worksWithoutAccounts.
	TokensOnly bool

	Name     string
	Number   entity.Tenant
	Policy   *policy.Policy
	Audience string
	GeoIP    GeoIP
	Key      ed25519.PrivateKey // signs tokens; also keys codes, tickets and stored addresses, because it is never backed up
}

// Service handles the sign-in methods of all tenants. It is safe for concurrent use.
type Service struct {
	Deps
	hashPool *hashPool
	budgets  budgets
	timeout  time.Duration                        // requestTimeout, except in tests
	after    func(time.Duration) <-chan time.Time // time.After, except in tests
	twilio   http.RoundTripper                    // replaced in tests
	codes    *prometheus.CounterVec
	tenants  *tenancy.Slot[tenant]
}

// A tenant is the runtime state of a Tenant. It is immutable.
type tenant struct {
	*Tenant
	label                                       string
	suspended                                   bool
	tickets                                     ticketCodec
	emails                                      ticketCodec // encrypts stored email addresses
	providerTokens                              ticketCodec // encrypts the refresh tokens of identity providers
	smtp                                        smtpSender
	sessionAges                                 *pb.SessionAges
	providers                                   map[string]*provider
	regionProbes                                map[string]*atomic.Pointer[regionProbe] // by region name
	mailUpstream, phoneUpstream, breachUpstream upstream
}

// New returns a Service.
func New(deps Deps) *Service {
	s := &Service{
		Deps: deps, hashPool: newHashPool(deps.Tenants.Limiter()), budgets: newBudgets(), timeout: requestTimeout, after: time.After,
		twilio: outbound.NewTransport(true), codes: newCodeCounter(deps.Metrics),
	}
	s.tenants = tenancy.NewSlot(s.newTenant)
	for _, t := range deps.Tenants.All() {
		if deps.Settings(t) != nil {
			s.initMetrics(t.Label())
		}
	}
	return s
}

// newTenant returns nil if the tenant does not use the built-in sign-in.
func (s *Service) newTenant(of *tenancy.Tenant, _ *tenant) *tenant {
	t := s.Settings(of)
	if t == nil {
		return nil
	}
	ready := &tenant{
		Tenant: t, label: of.Label(), suspended: of.Suspended, tickets: newTicketCodec(t.Key.Seed()), providers: map[string]*provider{},
		smtp:           newSMTPSender(t.Mail),
		regionProbes:   newRegionProbes(t.Regions),
		mailUpstream:   newUpstream("mail", "the email server"),
		phoneUpstream:  newUpstream("phone", "the SMS and call service"),
		breachUpstream: newUpstream("breached_passwords", "the breached password service"),
	}
	ready.emails = newTicketCodec(ready.tickets.mac("email addresses", nil))
	ready.providerTokens = newTicketCodec(ready.tickets.mac("provider tokens", nil))
	for name, p := range t.Providers {
		p.Title = cmp.Or(p.Title, name)
		ready.providers[name] = &provider{Provider: p, upstream: newUpstream(name, p.Title)}
	}
	ready.sessionAges = sessionAges(ready.providers)
	s.initMetrics(ready.label)
	return ready
}

// request is the state of one sign-in request.
type request struct {
	*Service
	*tenant
	*httpapi.RequestInfo
	ctx          context.Context
	installation *pb.Installation // may be nil if the caller has a token
	device       string           // the device ID, derived from the installation secret
}

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
	defer cancel()
	rq := &request{Service: s, RequestInfo: from, ctx: ctx}
	if ways, ok := req.(*pb.SignInMethodsRequest); ok {
		return rq.methods(ways)
	}
	if err := rq.admit(req); err != nil {
		return nil, err
	}
	switch req := req.(type) {
	case *pb.SendCodeRequest:
		return rq.sendCode(req)
	case *pb.UsePasskeyRequest:
		return rq.usePasskey()
	case *pb.UseProviderRequest:
		return rq.useProvider(req)
	case *pb.UseLinkRequest:
		return rq.useLink(), nil
	case *pb.FinishSignInRequest:
		return rq.finish(req)
	case *pb.ResetSignInRequest:
		return rq.reset(req)
	case *pb.RefreshRequest:
		return rq.refresh(req)
	case *pb.ConfirmIdentityRequest:
		return rq.confirm(req)
	case *pb.StopReclaimRequest:
		return rq.stopReclaim(req)
	case *pb.AddCredentialRequest:
		return rq.add(req)
	case *pb.NewPasskeyRequest:
		return rq.newPasskey(req)
	case *pb.SetPasswordRequest:
		return rq.setPassword(req)
	case *pb.ShowLinkRequest:
		return rq.showLink(req)
	case *pb.FindUserByAddressRequest:
		return rq.findUser(req)
	case *pb.UserTokenRequest:
		return rq.userToken(req)
	case *pb.SetUserPasswordRequest:
		return rq.setUserPassword(req)
	}
	return nil, fmt.Errorf("no handler for %T", req)
}

// admit resolves a request's tenant and device, and applies the rate limit.
func (rq *request) admit(req proto.Message) error {
	if r, ok := req.(interface{ GetInstallation() *pb.Installation }); ok {
		rq.installation = r.GetInstallation()
	}
	rq.tenant = rq.findTenant(rq.installation.GetTenant())
	if rq.tenant == nil || rq.TokensOnly && !worksWithoutAccounts(req) {
		return errSignInNotEnabled
	}
	if rq.suspended {
		return auth.ErrTenantSuspended
	}
	secret := rq.installation.GetSecret()
	switch {
	case rq.installation == nil && rq.Caller.Tenant != 0:
		rq.device = rq.Caller.Device
	case len(secret) < minSecretLength || len(secret) > maxSecretLength:
		return errInvalidInstallationSecret.With(minSecretLength, maxSecretLength)
	default:
		if strings.ContainsFunc(rq.installation.Model+rq.installation.Os, user.IsLayoutControl) { // Prevent spoofing of the approval prompt, which shows both.
			return entity.ErrFieldInvalid.With("installation", "must not contain control characters in model or os")
		}
		rq.device = rq.sealed("installation", secret)[1:]
	}
	if _, refreshes := req.(*pb.RefreshRequest); refreshes || rq.Caller.Key() != "" {
		return nil // Refreshes and server keys have their own rate limits.
	}
	return rq.spend(rq.requestBudget())
}

// worksWithoutAccounts reports whether a tenant whose backend manages its users can call a method. A user with
// a password needs Credentials.Confirm to delete their account.
func worksWithoutAccounts(req proto.Message) bool {
	switch req.(type) {
	case *pb.UserTokenRequest, *pb.SetUserPasswordRequest, *pb.ConfirmIdentityRequest:
		return true
	}
	return false
}

// findTenant returns the authenticated caller's tenant, or else the named tenant. If name is empty, it
// returns the tenant that matches the request's host, or else the only configured tenant with accounts.
// It returns nil if there is no unique match.
func (rq *request) findTenant(name string) *tenant {
	switch {
	case rq.Caller.Tenant != 0:
		return rq.tenants.Of(rq.Tenants.Get(rq.Caller.Tenant))
	case name != "":
		return rq.tenants.Of(rq.Tenants.Named(name))
	}
	atServer := hostOf(rq.Page()) == rq.Host
	return rq.tenants.Of(cmp.Or(
		rq.onlyTenant(func(t *tenancy.Tenant) bool {
			return t.Host != "" && t.Host == rq.Host || t.Host == "" && atServer && t.CanBeDefault()
		}),
		rq.onlyTenant((*tenancy.Tenant).CanBeDefault)))
}

// onlyTenant returns the one matching tenant with accounts, or nil if there are none or several.
func (s *Service) onlyTenant(matches func(*tenancy.Tenant) bool) (found *tenancy.Tenant) {
	for _, t := range s.Tenants.All() {
		if matches(t) && s.Settings(t) != nil {
			if found != nil {
				return nil
			}
			found = t
		}
	}
	return found
}

func (rq *request) methods(req *pb.SignInMethodsRequest) (*pb.SignInMethodsResponse, error) {
	rq.tenant = rq.findTenant(req.Tenant)
	if rq.tenant == nil || rq.TokensOnly {
		return &pb.SignInMethodsResponse{}, nil
	}
	if rq.suspended {
		return nil, auth.ErrTenantSuspended
	}
	_, noPasskeys := rq.relyingParty()
	signUp := user.SignUpOf(rq.Policy)
	resp := &pb.SignInMethodsResponse{
		Mail: rq.canSend(byMail), Sms: rq.canSend(bySMS), Call: rq.canSend(byCall), Passkeys: noPasskeys == nil,
		PasswordSignUp: passwordSignUp.Of(rq.Policy) && signUp != user.SignUpClosed, Url: rq.url(), SignUp: signUp,
	}
	for _, name := range slices.Sorted(maps.Keys(rq.providers)) {
		resp.Providers = append(resp.Providers, &pb.ProviderItem{Provider: name, Title: rq.providers[name].Title})
	}
	if rq.Mailbox != nil {
		resp.Codes = MailboxPath
	}
	return resp, nil
}

// url returns the tenant's public URL.
func (rq *request) url() string {
	if rq.URL != "" {
		return rq.URL
	}
	return rq.Page()
}

// host returns the tenant's public host name.
func (rq *request) host() string { return hostOf(rq.url()) }

func hostOf(link string) string {
	u, err := url.Parse(link)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

func (rq *request) sealed(purpose string, parts ...string) string {
	return rq.Secret.HashedName(rq.Number, purpose, parts...)
}

// network returns the client's IPv4 /24 or IPv6 /48 prefix, or "" if the address is unknown.
func (rq *request) network() string {
	bits := 24
	if rq.From.Is6() {
		bits = 48
	}
	if p, err := rq.From.Prefix(bits); err == nil && p.IsValid() {
		return p.String()
	}
	return ""
}

// as returns a caller for this request's device and the given user. An empty userID makes it anonymous.
func (rq *request) as(userID string) entity.Caller {
	if userID == "" {
		return entity.Caller{Tenant: rq.Number, Device: rq.device}
	}
	return entity.UserCaller(rq.Number, userID, rq.device)
}

// call calls an entity, and waits until the result is durable.
func call[Resp proto.Message](rq *request, as entity.Caller, req proto.Message) (Resp, error) {
	resp, err := invoke.Call[Resp](rq.ctx, rq.Node, rq.Registry, as, req)
	if err != nil && errors.Is(err, rq.ctx.Err()) {
		err = errSignInTimeout
	}
	return resp, err
}

// upstream limits concurrent requests to an external server and counts its consecutive failures.
type upstream struct {
	id       string // the name in the configuration
	name     string
	requests *limiter.Pool
	failures *atomic.Int64
}

func newUpstream(id, name string) upstream {
	return upstream{id, name, limiter.NewTenantPool(limiter.Config{Capacity: maxUpstreamRequests}), new(atomic.Int64)}
}

// manyFailures is the number of consecutive failures that suggests an outage rather than one bad address.
const manyFailures = 3

// Warning returns an error if any tenant's email or SMS delivery is failing repeatedly.
func (s *Service) Warning() error {
	for _, of := range s.Tenants.All() {
		t := s.tenants.IfUsed(of)
		if t == nil {
			continue
		}
		for _, u := range []upstream{t.mailUpstream, t.phoneUpstream} {
			if u.failures.Load() >= manyFailures {
				return fmt.Errorf("sign-in codes are not being delivered because %s is failing; see the log for details", u.name)
			}
		}
	}
	return nil
}

// notSentError wraps the error of an upstream request that was never sent.
type notSentError struct{ error }

func (u notSentError) Unwrap() error { return u.error }

// upstreamTimeout limits a call to another server. It leaves time for the rest of the request.
func (s *Service) upstreamTimeout() time.Duration { return s.timeout * 3 / 4 }

// callUpstream calls an external server with a concurrency limit and a timeout. Errors from do are logged,
// so they must not contain personal data.
func (rq *request) callUpstream(u upstream, do func(ctx context.Context) error) error {
	silent := errSignInServiceUnavailable.With(entity.Label{Value: u.id, Text: u.name})
	party := ratelimit.VisitorOf(rq.Number, rq.From)
	party.Anonymous = false // Nearly all callers are visitors, so each network counts as an account.
	if rq.Caller.Number != 0 {
		party = limiter.PartyOf(rq.Caller)
	}
	slot, err := u.requests.Take(party, 1)
	if err != nil {
		return notSentError{silent}
	}
	defer slot.Release()
	release, err := rq.Pool.Acquire(party)
	if err != nil {
		return notSentError{silent}
	}
	defer release()
	ctx, cancel := context.WithTimeout(rq.ctx, rq.upstreamTimeout())
	defer cancel()
	err = do(ctx)
	if err == nil || entity.Public(err).Code != entity.Internal {
		u.failures.Store(0)
		return err
	}
	u.failures.Add(1)
	rq.Log.Warn("sign-in upstream request failed", "tenant", rq.Name, "server", u.name, "error", err)
	return silent
}
