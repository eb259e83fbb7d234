// Package signin answers the methods with which people sign in. It does what a Step cannot: it sends
// codes, hashes passwords, checks signatures and asks other services. Then it tells the entities of
// feature signin what was proved, and they decide.
//
// It stores nothing. What it has to know later, the client carries as a ticket (tickets.go). Each way to
// sign in has a file, and ends in a pb.Proved: codes.go, passwords.go, passkeys.go, providers.go and
// links.go. finish.go turns proofs into tokens, and credentials.go adds them to an account.
package signin

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/invoke"
	"kith/actors/pb"
	"kith/actors/user"
	"kith/gateway/httpapi"
	"kith/internal/outbound"
)

const (
	// patience bounds a request, with everything that it waits for. 8 s: less than clients wait.
	patience = 8 * time.Second
	// maxOutside bounds the requests of a tenant that wait for one other server. Without it a mail server
	// that hangs would take all connections.
	maxOutside = 16
	// leastSecret and mostSecret bound the secret of an installation. 22 characters hold 128 bits.
	leastSecret, mostSecret = 22, 128
)

// A Node runs calls. host.Host is one.
type Node interface {
	invoke.Submitter
	Now() time.Time
}

// Deps are the dependencies of a Desk.
type Deps struct {
	Registry *entity.Registry
	Node     Node
	Secret   entity.Secret    // of the store: for names and passwords, which a backup must keep
	Steady   func() time.Time // for limits
	Post     func(ctx context.Context, hook outbound.Webhook, id string, body []byte) (answer []byte, err error)
	Mailbox  *Mailbox // takes the codes that nothing else sends; nil except on a development server
	Log      *slog.Logger
}

// A Tenant is a tenant whose people sign in here.
type Tenant struct {
	Config
	Name     string
	Number   entity.Tenant
	Policy   *entity.Policy
	Audience string
	Maps     NetworkMaps
	Key      ed25519.PrivateKey // signs tokens. It is in no backup, so codes and tickets depend on it, too
	Page     func() string      // the address of the web client, if Config.URL is empty
}

// A Desk is where people sign in. It is safe for concurrent use.
type Desk struct {
	Deps
	hashing *hashing
	budgets budgets

	mu      sync.RWMutex // guards tenants
	tenants map[entity.Tenant]*tenant
}

// A tenant never changes; Set replaces it.
type tenant struct {
	Tenant
	tickets                  tickets
	providers                map[string]*provider
	mailing, texting, asking outside
}

// New returns a Desk without tenants.
func New(deps Deps) *Desk {
	return &Desk{Deps: deps, hashing: newHashing(), budgets: newBudgets(), tenants: map[entity.Tenant]*tenant{}}
}

// Set adds a tenant, or changes its settings.
func (d *Desk) Set(t Tenant) {
	ready := &tenant{
		Tenant: t, tickets: newTickets(t.Key.Seed()), providers: map[string]*provider{},
		mailing: newOutside("the mail server"), texting: newOutside("the service for SMS and calls"), asking: newOutside("the list of breached passwords"),
	}
	for name, p := range t.Providers {
		p.Title = cmp.Or(p.Title, name)
		ready.providers[name] = &provider{Provider: p, outside: newOutside(p.Title)}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tenants[t.Number] = ready
}

// A visit is one request.
type visit struct {
	*Desk
	*tenant
	*httpapi.Visit
	ctx          context.Context
	installation *pb.Installation // may be nil for somebody who has a token
	device       string           // of the installation
}

// Answer implements httpapi.Desk.
func (d *Desk) Answer(from *httpapi.Visit, req proto.Message) (proto.Message, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	v := &visit{Desk: d, Visit: from, ctx: ctx}
	if ways, ok := req.(*pb.SignInWaysRequest); ok {
		return v.ways(ways), nil
	}
	if err := v.admit(req); err != nil {
		return nil, err
	}
	switch req := req.(type) {
	case *pb.SendCodeRequest:
		return v.sendCode(req)
	case *pb.UsePasskeyRequest:
		return v.usePasskey()
	case *pb.UseProviderRequest:
		return v.useProvider(req)
	case *pb.UseLinkRequest:
		return v.useLink(), nil
	case *pb.FinishSignInRequest:
		return v.finish(req)
	case *pb.ResetSignInRequest:
		return v.reset(req)
	case *pb.RefreshRequest:
		return v.refresh(req)
	case *pb.ConfirmIdentityRequest:
		return v.confirm(req)
	case *pb.StopTakeBackRequest:
		return v.stopTakeBack(req)
	case *pb.AddCredentialRequest:
		return v.add(req)
	case *pb.NewPasskeyRequest:
		return v.newPasskey(req)
	case *pb.SetPasswordRequest:
		return v.setPassword(req)
	case *pb.ShowLinkRequest:
		return v.showLink(req)
	case *pb.UserTokenRequest:
		return v.userToken(req)
	}
	return nil, fmt.Errorf("nothing answers a %T", req)
}

// admit finds the tenant and the device of a request, and counts it.
func (v *visit) admit(req proto.Message) error {
	if r, ok := req.(interface{ GetInstallation() *pb.Installation }); ok {
		v.installation = r.GetInstallation()
	}
	if v.tenant = v.find(v.installation.GetTenant()); v.tenant == nil {
		return entity.Errorf(entity.Unsupported, `this needs a tenant with accounts = "kith"; if there are several, name one in installation.tenant`)
	}
	secret := v.installation.GetSecret()
	switch {
	case v.installation == nil && v.Caller.Tenant != 0:
		v.device = v.Caller.Device
	case len(secret) < leastSecret || len(secret) > mostSecret:
		return entity.Errorf(entity.Invalid, "installation.secret must be %d to %d random characters, which the app keeps", leastSecret, mostSecret)
	default:
		if strings.ContainsFunc(v.installation.Model+v.installation.Os, user.IsLayoutControl) { // The owner reads them before they let it in.
			return entity.Errorf(entity.Invalid, "installation.model and os must not contain control characters")
		}
		v.device = v.sealed("installation", secret)[1:]
	}
	if _, refreshes := req.(*pb.RefreshRequest); refreshes || v.Caller.Key() != "" {
		return nil // They have limits of their own.
	}
	return v.spend(v.requests())
}

// find returns the tenant of the caller, or else the one with a name, or else the only one of this server
// or of this host name. It may be nil.
func (v *visit) find(name string) *tenant {
	v.mu.RLock()
	defer v.mu.RUnlock()
	if v.Caller.Tenant != 0 {
		return v.tenants[v.Caller.Tenant]
	}
	var found []*tenant
	for _, t := range v.tenants {
		if t.Name == name || name == "" && (len(v.tenants) == 1 || t.host() == v.Host) {
			found = append(found, t)
		}
	}
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

func (v *visit) ways(req *pb.SignInWaysRequest) *pb.SignInWaysResponse {
	if v.tenant = v.find(req.Tenant); v.tenant == nil {
		return &pb.SignInWaysResponse{}
	}
	_, noPasskeys := v.relyingParty()
	resp := &pb.SignInWaysResponse{
		Mail: v.sends(byMail), Sms: v.sends(bySMS), Call: v.sends(byCall), Passkeys: noPasskeys == nil,
		PasswordSignUp: passwordSignUp.Of(v.Policy) && user.CreateUsers.Of(v.Policy), Url: v.url(),
	}
	for _, name := range slices.Sorted(maps.Keys(v.providers)) {
		resp.Providers = append(resp.Providers, &pb.ProviderItem{Provider: name, Title: v.providers[name].Title})
	}
	if v.Mailbox != nil {
		resp.Codes = MailboxPath
	}
	return resp
}

func (t *tenant) url() string {
	if t.URL != "" {
		return t.URL
	}
	return t.Page()
}

// host returns the name under which people know the server.
func (t *tenant) host() string {
	u, err := url.Parse(t.url())
	if err != nil {
		return ""
	}
	return u.Hostname()
}

func (v *visit) sealed(purpose string, parts ...string) string {
	return v.Secret.HashedName(v.Number, purpose, parts...)
}

// network returns where the request comes from, without the end of the address.
func (v *visit) network() string {
	bits := 24
	if v.From.Is6() {
		bits = 48
	}
	if p, err := v.From.Prefix(bits); err == nil && p.IsValid() {
		return p.String()
	}
	return ""
}

// as returns the caller for the device of this visit, as a user or, without one, as nobody.
func (v *visit) as(userID string) entity.Caller {
	if userID == "" {
		return entity.Caller{Tenant: v.Number, Device: v.device}
	}
	return entity.UserCaller(v.Number, userID, v.device)
}

// call calls an entity, and waits until the result is durable.
func call[Resp proto.Message](v *visit, as entity.Caller, req proto.Message) (Resp, error) {
	resp, err := invoke.Call[Resp](v.ctx, v.Node, v.Registry, as, req)
	if err != nil && errors.Is(err, v.ctx.Err()) {
		err = entity.Errorf(entity.Unknown, "there was no answer in time; send the same request again")
	}
	return resp, err
}

// An outside is another server, with the places of those who wait for it.
type outside struct {
	name     string
	waiting  chan struct{}
	failures *atomic.Int64 // in a row
}

func newOutside(name string) outside {
	return outside{name, make(chan struct{}, maxOutside), new(atomic.Int64)}
}

// manyFailures in a row are more than one bad address.
const manyFailures = 3

// Warning returns an error if the last codes of a tenant could not be sent.
func (d *Desk) Warning() error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for _, t := range d.tenants {
		for _, o := range []outside{t.mailing, t.texting} {
			if o.failures.Load() >= manyFailures {
				return fmt.Errorf("people get no codes to sign in, because %s fails; the log says why", o.name)
			}
		}
	}
	return nil
}

// untried is the error of a call that has not left this server.
type untried struct{ error }

func (u untried) Unwrap() error { return u.error }

// reach calls another server. Its errors are logged, so they must not say anything about a person.
func (v *visit) reach(o outside, do func(ctx context.Context) error) error {
	silent := entity.Errorf(entity.Overloaded, "%s does not answer; try again in a moment", o.name)
	select {
	case o.waiting <- struct{}{}:
		defer func() { <-o.waiting }()
	default:
		return untried{silent}
	}
	ctx, cancel := context.WithTimeout(v.ctx, patience*3/4) // The rest is for what follows.
	defer cancel()
	err := do(ctx)
	if err == nil || entity.Public(err).Code != entity.Internal {
		o.failures.Store(0)
		return err
	}
	o.failures.Add(1)
	v.Log.Warn("a server that sign-in needs has failed", "tenant", v.Name, "server", o.name, "error", err)
	return silent
}
