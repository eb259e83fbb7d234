// Package apps implements the API of the developer portal. It runs the operator's tenant commands on behalf
// of a developer, for the apps that the developer's own rows name.
//
// An app's row is written before its tenant is created, and removing the row queues the tenant's deletion.
// A crash can therefore leave a row without a tenant, which is cleaned up when it is next read, but never a
// tenant without an owner. The two cannot change together, because a tell cannot cross tenants.
package apps

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/platform/apps"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/config"
	"kith.example/internal/export"
	"kith.example/internal/service/premium"
	"kith.example/internal/workgroup"
)

// callTimeout limits one call to an entity.
const callTimeout = 20 * time.Second

// changeRate limits a developer's commands. Most of them change the tenant registry, which every node
// reloads, or call the payment provider.
var changeRate = ratelimit.Rate{Each: 3 * time.Second, Burst: 40}

// Admin holds the operator's commands. actor is the name that the audit log records.
type Admin struct {
	// Find returns an app's tenant, or nil if it does not exist.
	Find func(*pb.DeveloperApp) (*adminapi.Tenant, error)
	// Delete is idempotent. It also prevents the creation of a tenant with this number.
	Delete func(actor string, number uint32) error

	NewNumber    func() uint32
	Create       func(actor string, req adminapi.CreateTenantRequest) (adminapi.TenantCredentials, error)
	Set          func(actor string, req adminapi.SetTenantRequest) (adminapi.Tenant, error)
	RotateSecret func(actor string, req adminapi.TenantSecretRequest) (adminapi.TenantCredentials, error)
	Token        func(actor string, req adminapi.TokenRequest) (adminapi.Token, error)
	Usage        func(t *tenancy.Tenant, days uint32) (*pb.TenantUsage, error)
	Audit        func(actor, detail, action string) error

	Callbacks      func(actor string, req adminapi.TenantRequest) (adminapi.Callbacks, error)
	AddCallback    func(actor string, req adminapi.AddCallbackRequest) (adminapi.CallbackCredentials, error)
	RemoveCallback func(actor string, req adminapi.CallbackRequest) (struct{}, error)
	RetryCallbacks func(actor string, req adminapi.TenantRequest) (struct{}, error)

	// Retry repeats a call for a while if the server is busy.
	Retry    func(call func() error) error
	OpenFile func(who entity.Caller, place *pb.FilePlace, allowed func() error) (*export.OpenFile, error)
}

// Deps are the dependencies of a Service.
type Deps struct {
	Config   *config.Config
	Registry *entity.Registry
	Tenants  *tenancy.Registry
	Admin    Admin
	Billing  *premium.Service
	Now      func() time.Time
	Log      *slog.Logger
}

// Service implements the methods of Apps, the export of an app, and the journal consumer "apps". It is safe
// for concurrent use.
type Service struct {
	Deps
	group   *workgroup.Group
	node    invoke.Submitter // set by Serve
	changes ratelimit.Buckets[ratelimit.User]
	exports *limiter.Pool
}

// New returns a Service, which stays idle until Serve is called.
func New(deps Deps) *Service {
	exports := limiter.NewTenantPool(limiter.Config{Capacity: maxExports, PerAccount: 1}) // All developers are users of one tenant.
	return &Service{Deps: deps, group: workgroup.New(deps.Log), changes: ratelimit.NewBuckets[ratelimit.User](), exports: exports}
}

// Serve starts the service.
func (s *Service) Serve(node invoke.Submitter) {
	s.node = node
	s.group.MarkReady()
}

// Stop cancels the jobs in progress. The journal redelivers their events.
func (s *Service) Stop() { s.group.Stop(context.Background(), 0) }

// Mount adds the gateway methods and the export route to h.
func (s *Service) Mount(h *httpapi.Server) error {
	return errors.Join(h.Handle(s, "Apps"), h.Mount(httpapi.Route{
		Path: "/v1/apps/{app}/export", Name: "app_export", Methods: []string{http.MethodGet}, Rules: "Apps.Delete", Serve: s.serveExport,
	}))
}

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	d, err := s.loadDeveloper(from.Caller)
	if err != nil {
		return nil, err
	}
	switch req := req.(type) {
	case *pb.ListAppsRequest:
		return d.list()
	case *pb.CreateAppRequest:
		return d.create(req.App)
	}
	a, err := d.appNamed(req.(interface{ GetApp() string }).GetApp())
	if err != nil {
		return nil, err
	}
	switch req.(type) {
	case *pb.GetAppRequest:
		return a.get()
	case *pb.AppUsageRequest:
		return a.usage()
	case *pb.AppCallbacksRequest:
		return a.callbacks()
	}
	if err := d.allowChange(); err != nil {
		return nil, err
	}
	return a.change(req, from.Header("Origin"))
}

// change runs a command. The developer of a suspended app can only stop paying for it or delete it.
func (a *app) change(req proto.Message, origin string) (proto.Message, error) {
	switch req := req.(type) {
	case *pb.DeleteAppRequest:
		return &pb.DeleteAppResponse{}, a.delete()
	case *pb.SetAppRenewalRequest:
		return &pb.SetAppRenewalResponse{}, a.Billing.SetAppRenewal(a.caller, a.row, req.Renews)
	case *pb.RefreshAppRequest:
		err := a.refresh()
		return &pb.RefreshAppResponse{App: a.item()}, err
	}
	if a.item().Suspended {
		return nil, errAppSuspended
	}
	switch req := req.(type) {
	case *pb.SetAppRequest:
		return &pb.SetAppResponse{}, a.set(req.Settings)
	case *pb.RotateAppSecretRequest:
		credentials, err := a.Admin.RotateSecret(a.actor(), adminapi.TenantSecretRequest{Tenant: a.row.Tenant, Seconds: req.Seconds})
		return &pb.RotateAppSecretResponse{ClientSecret: credentials.ClientSecret}, err
	case *pb.AppLinkRequest:
		return a.link(req.UserId)
	case *pb.SubscribeAppRequest:
		return a.subscribe(req.Plan, origin)
	case *pb.AddAppCallbackRequest:
		return a.addCallback(req.Callback)
	case *pb.RemoveAppCallbackRequest:
		_, err := a.Admin.RemoveCallback(a.actor(), adminapi.CallbackRequest{Tenant: a.row.Tenant, ID: req.Id})
		return &pb.RemoveAppCallbackResponse{}, err
	case *pb.ReplayAppCallbacksRequest:
		_, err := a.Admin.RetryCallbacks(a.actor(), adminapi.TenantRequest{Tenant: a.row.Tenant})
		return &pb.ReplayAppCallbacksResponse{}, err
	}
	return nil, fmt.Errorf("unexpected request type %T", req)
}

// Wants implements host.Consumer.
func (*Service) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer.
func (s *Service) Handle(e entity.JournalEntry, done func(error)) {
	s.group.GoTry(func() error { return s.consume(e) }, done, context.Canceled)
}

func (s *Service) consume(e entity.JournalEntry) error {
	if !s.group.WaitReady() {
		return context.Canceled
	}
	if e.Ref.Kind == pb.Kind_NAME {
		return s.Admin.Delete(portalActor, uint32(e.Ref.ID))
	}
	d, err := s.loadDeveloper(entity.Caller{Tenant: e.Ref.Tenant, Number: e.Ref.ID})
	if err != nil {
		return ignoreGone(err)
	}
	all, err := d.apps()
	for _, a := range all {
		err = errors.Join(err, a.refresh())
	}
	return err
}

func (s *Service) loadDeveloper(caller entity.Caller) (*developer, error) {
	if p := s.Tenants.Policy(caller.Tenant); p == nil || !entity.DeveloperPortal.Of(p) {
		return nil, feature.ErrNotDeveloper
	}
	rows, err := call[*pb.LoadDeveloperResponse](s, caller, &pb.LoadDeveloperRequest{User: caller.Number})
	return &developer{Service: s, caller: caller, rows: rows}, err
}

func call[Resp proto.Message](s *Service, as entity.Caller, req proto.Message) (Resp, error) {
	ctx, cancel := context.WithTimeoutCause(s.group.Context(), callTimeout, entity.ErrServerOverloaded)
	defer cancel()
	return invoke.Call[Resp](ctx, s.node, s.Registry, as, req)
}
