// Package console implements the API of the operator console (web/src/platform/console). Package httpapi
// authorizes the requests.
//
// Responses never contain a message's content. Each access to
// personal data is recorded before the response is sent. The cost of a request does not grow with
// the size of the store, except under /admin/files/.
package console

import (
	"context"
	"strings"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/internal/monitor"
	"kith.example/internal/service/signin"
	"kith.example/internal/service/webhooks"
)

// A Server holds the server details.
type Server struct {
	Name     string    `json:"name"` // node name or host name
	Version  string    `json:"version"`
	Started  time.Time `json:"started"`
	Tenants  []string  `json:"tenants"` // at most maxListedTenants, configured tenants first
	Profiles []string  `json:"profiles"`
	Socket   string    `json:"socket"`  // path of the operator socket
	Mailbox  bool      `json:"mailbox"` // whether the development mailbox is enabled
}

// A Setting is one configuration key and its value, with secrets redacted.
type Setting struct {
	Key     string `json:"key"`
	Value   string `json:"value"`             // in TOML syntax
	Default string `json:"default,omitempty"` // omitted if equal to Value
	Next    string `json:"next,omitempty"`    // the value after a restart; omitted if equal to Value
	About   string `json:"about,omitempty"`
}

// A Console serves the console API from a server's components. It is safe for concurrent use.
type Console struct {
	Server   Server
	Host     *cluster.Node
	Admin    adminapi.Admin
	Notices  func() []monitor.Notice // returns server-level problems
	Monitor  *monitor.Monitor
	Log      *monitor.Log
	Webhooks *webhooks.Worker
	Backups  func() BackupStatus
	Settings func() []Setting
	SignIn   *signin.Service
	Mailbox  *signin.Mailbox // may be nil

	DiskRoom      func() (uint64, error) // see files.Service.DiskRoom
	Diagnostics   DiagnosticTotals
	FlushAdCounts func(context.Context)                        // stores this node's pending views and clicks
	RouteURL      func(t *tenancy.Tenant, route string) string // returns the URL of a screen of the web client

	others  otherSets
	recent  recentViews
	stats   tableStats
	notices tenancy.Summary[[]monitor.Notice]
}

// none is an empty request or response.
type none = struct{}

// Handlers returns the console's endpoints, keyed by path under /admin/.
func (c *Console) Handlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"overview":        adminapi.JSONHandler(c.overview),
		"users":           adminapi.JSONHandler(c.users),
		"user":            adminapi.JSONHandler(c.user),
		"user/sign-out":   adminapi.JSONHandler(c.signOut),
		"user/reset":      adminapi.JSONHandler(c.resetAccess),
		"user/suspend":    adminapi.JSONHandler(c.suspend),
		"user/reinstate":  adminapi.JSONHandler(c.reinstate),
		"conversations":   adminapi.JSONHandler(c.conversations),
		"conversation":    adminapi.JSONHandler(c.conversation),
		"live":            adminapi.JSONHandler(c.live),
		"webhooks":        adminapi.JSONHandler(c.webhooks),
		"webhooks/again":  adminapi.JSONHandler(c.redeliver),
		"storage/budgets": adminapi.JSONHandler(c.budgets),
		"storage":         adminapi.JSONHandler(c.storage),
		"files/usage":     adminapi.JSONHandler(c.fileUsage),
		"files/remove":    adminapi.JSONHandler(c.removeFiles),
		"backups":         adminapi.JSONHandler(c.backups),
		"diagnostics":     adminapi.JSONHandler(c.diagnostics),
		"log":             listOf("lines", c.Log.Lines),
		"configuration":   listOf("settings", c.Settings),
		"mailbox":         listOf("codes", c.Mailbox.Codes),

		"campaigns":          adminapi.JSONHandler(c.campaigns),
		"campaigns/create":   adminapi.JSONHandler(c.createCampaign),
		"campaigns/pause":    adminapi.JSONHandler(c.pauseCampaign),
		"campaigns/delete":   adminapi.JSONHandler(c.deleteCampaign),
		"campaigns/audience": adminapi.JSONHandler(c.addAudience),
		"campaigns/stats":    adminapi.JSONHandler(c.campaignStats),
	}
}

func listOf[T any](name string, all func() []T) adminapi.ConsoleHandler {
	return adminapi.JSONHandler(func(string, none) (map[string][]T, error) { return map[string][]T{name: all()}, nil })
}

// An OverviewRequest is the body of POST /admin/overview.
type OverviewRequest struct {
	Span string `json:"span"` // chart range: "hour", "day" or "month"; empty for no chart
}

// An Overview is the response of POST /admin/overview.
type Overview struct {
	Server      Server `json:"server"`
	DeadLetters int    `json:"dead_letters"` // at most maxCounted
	monitor.Report
}

// maxCounted caps the dead letter count, because the overview is polled every few seconds.
const maxCounted = 1000

func (c *Console) overview(_ string, req OverviewRequest) (o Overview, err error) {
	o.Server = c.Server
	o.Server.Tenants = namesOf(c.Host.Served.All())
	if o.Report, err = c.Monitor.Report(req.Span); err != nil {
		return o, err
	}
	o.Notices = append(o.Notices, c.Notices()...)
	listed := map[string]bool{}
	for _, set := range append([]setProblems{c.problems(none{})}, c.others.problems(none{})...) {
		o.DeadLetters = min(o.DeadLetters+set.DeadLetters, maxCounted)
		for _, notice := range set.Notices {
			if !listed[notice.What] { // A webhook usually fails in every set.
				listed[notice.What] = true
				o.Notices = append(o.Notices, notice)
			}
		}
	}
	if o.DeadLetters > 0 {
		o.Notices = append(o.Notices, monitor.Notice{What: "There are dead letters", Why: "Some commands or webhook events could not be " +
			"delivered. Fix the cause, then replay them.", Page: "deadletters"})
	}
	return o, nil
}

// maxListedTenants limits the tenants that the overview or an error message lists.
const maxListedTenants = 100

func (c *Console) tenantNotices(all []*tenancy.Tenant) (notices []monitor.Notice) {
	for _, of := range all {
		if s, _ := c.Webhooks.Status(of.Number); s.Failures > 0 {
			notices = append(notices, monitor.Notice{
				What:   "The webhook for " + of.Name + " is failing",
				Why:    s.Host + ": " + s.Error + ".",
				Page:   "webhooks",
				Tenant: of.Name,
			})
		}
		t := tenant{Console: c, name: of.Name, number: of.Number, policy: of.Policy, served: of}
		notices = append(notices, t.caseNotices()...)
	}
	return notices
}

func namesOf(all []*tenancy.Tenant) (names []string) {
	for _, t := range all[:min(len(all), maxListedTenants)] {
		names = append(names, t.Name)
	}
	return names
}

// tenantRequest is the part of a request that selects a tenant.
type tenantRequest struct {
	Tenant string `json:"tenant"` // optional if there is only one configured tenant
}

// A tenant is a Console scoped to one operator and one tenant.
type tenant struct {
	*Console
	operator, name string
	number         entity.Tenant
	policy         *policy.Policy
	served         *tenancy.Tenant
}

func (c *Console) tenant(operator string, req tenantRequest) (tenant, error) {
	t := c.Host.Served.Named(req.Tenant)
	if t == nil {
		all := c.Host.Served.All()
		return tenant{}, errConsoleTenantNotFound.With(strings.Join(namesOf(all), ", "))
	}
	return tenant{c, operator, t.Name, t.Number, t.Policy, t}, nil
}
