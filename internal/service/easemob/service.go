// Package easemob serves a subset of Easemob's REST API under /{org}/{app}. See docs/easemob.md.
//
// It only translates, and stores nothing. Each endpoint calls native methods with the app's server key, so
// the same scopes, audit log and rules apply. An endpoint that makes several calls is not atomic. A request
// takes these steps:
//
//	routes.go    the path selects the app and a handler
//	token.go     the app token selects a server key
//	decode.go    the body fills the handler's parameter struct
//	request.go   the handler calls native methods, and its result is wrapped in an envelope
//	errors.go    a native error becomes Easemob's status and error type
package easemob

import (
	"log/slog"
	"net/http"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/files"
	"kith.example/internal/service/signin"
	"kith.example/internal/service/webhooks"
)

// maxBodyBytes limits a request body, except for uploads. It fits a message to 600 users.
const maxBodyBytes = 128 << 10

// Deps are the dependencies of a Service.
type Deps struct {
	Tenants *tenancy.Registry
	Files   *files.Service
	SignIn  *signin.Service
	Log     *slog.Logger
	Now     func() time.Time

	PublicURL func(tenant string) string                     // returns the base of a tenant's links
	DeriveKey func(t *tenancy.Tenant, purpose string) []byte // returns 32 secret bytes, the same on every node
	ValidOrg  func(org string) bool                          // false for the server's own paths, such as "v1"

	// These run the webhooks.Worker methods of the same name on the leader of each replica set.
	CallbackStatus  func(entity.Tenant) (map[string]webhooks.CallbackStatus, error)
	ReplayCallbacks func(webhooks.Replay) (struct{}, error)
}

// Service serves the REST API of all stored tenants. It is safe for concurrent use.
type Service struct {
	Deps
	routes    []route
	transfers *limiter.Pool
}

// New returns a Service.
func New(deps Deps) *Service {
	transfers := deps.Tenants.Limiter().NewPool(limiter.Config{Name: "easemob_transfers", Capacity: maxTransfers})
	return &Service{Deps: deps, routes: allRoutes(), transfers: transfers}
}

// Mount adds the REST API to h.
func (s *Service) Mount(h *httpapi.Server) error {
	all := httpapi.Route{
		Path: "/{org}/{app}/{rest...}", Name: "easemob", MaxBodyBytes: maxBodyBytes,
		Methods:    []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodDelete},
		Middleware: s.withRequest, Serve: serve, WriteError: s.writeError,
		Matches: func(path string) bool {
			org, _, _ := splitPath(path)
			return s.ValidOrg(org)
		},
	}
	// Without this route, the Bot API would receive the requests of an org such as "botanic".
	botOrgs := all
	botOrgs.Path = "/bot{org}/{app}/{rest...}"
	botOrgs.Matches = func(path string) bool {
		org, app, _ := splitPath(path)
		return s.Tenants.WithAppKey(org, app) != nil
	}
	return h.Mount(all, botOrgs)
}
