// Package console implements the API of the operator console (web/src/console). Package httpapi
// authorizes the requests.
//
// Responses contain a message's content only if it was reported to the operator. Each access to
// personal data is recorded before the response is sent. The cost of a request does not grow with
// the size of the store.
package console

import (
	"strings"
	"time"

	"kith/actors/cluster"
	"kith/actors/entity"
	"kith/gateway/httpapi"
	"kith/internal/monitor"
	"kith/internal/service/files"
	"kith/internal/service/signin"
	"kith/internal/service/webhooks"
)

// A Server holds the server details that do not change at run time.
type Server struct {
	Name    string    `json:"name"` // node name or host name
	Version string    `json:"version"`
	Started time.Time `json:"started"`
	Tenants []string  `json:"tenants"` // sorted
	Socket  string    `json:"socket"`  // path of the operator socket
	Mailbox bool      `json:"mailbox"` // whether the development mailbox is enabled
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
	Admin    httpapi.Admin
	Notices  func() []monitor.Notice // returns server-level problems
	Monitor  *monitor.Monitor
	Log      *monitor.Log
	Webhooks *webhooks.Worker
	Files    *files.Service
	Backups  func() BackupStatus
	Settings func() []Setting
	Mailbox  *signin.Mailbox // may be nil

	recent recentInspections
	stats  tableStats
}

// none is an empty request or response.
type none = struct{}

// Handlers returns the console's endpoints, keyed by path under /admin/.
func (c *Console) Handlers() map[string]httpapi.ConsoleHandler {
	return map[string]httpapi.ConsoleHandler{
		"overview":             httpapi.JSONHandler(c.overview),
		"users":                httpapi.JSONHandler(c.users),
		"user":                 httpapi.JSONHandler(c.user),
		"user/sign-out":        httpapi.JSONHandler(c.signOut),
		"user/suspend":         httpapi.JSONHandler(c.suspend),
		"user/reinstate":       httpapi.JSONHandler(c.reinstate),
		"user/age":             httpapi.JSONHandler(c.correctAge),
		"user/dismiss-reports": httpapi.JSONHandler(c.dismissReports),
		"ages":                 httpapi.JSONHandler(c.reportedUsers),
		"reports":              httpapi.JSONHandler(c.reports),
		"reports/case":         httpapi.JSONHandler(c.report),
		"reports/file":         httpapi.JSONHandler(c.reportedFile),
		"reports/decide":       httpapi.JSONHandler(c.decide),
		"conversations":        httpapi.JSONHandler(c.conversations),
		"conversation":         httpapi.JSONHandler(c.conversation),
		"live":                 httpapi.JSONHandler(c.live),
		"webhooks":             httpapi.JSONHandler(c.webhooks),
		"webhooks/again":       httpapi.JSONHandler(c.redeliver),
		"storage/budgets":      httpapi.JSONHandler(c.budgets),
		"storage":              httpapi.JSONHandler(c.storage),
		"backups":              httpapi.JSONHandler(c.backups),
		"log":                  listOf("lines", c.Log.Lines),
		"configuration":        listOf("settings", c.Settings),
		"mailbox":              listOf("codes", c.Mailbox.Codes),
	}
}

func listOf[T any](name string, all func() []T) httpapi.ConsoleHandler {
	return httpapi.JSONHandler(func(string, none) (map[string][]T, error) { return map[string][]T{name: all()}, nil })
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
	if o.Report, err = c.Monitor.Report(req.Span); err != nil {
		return o, err
	}
	o.Notices = append(o.Notices, c.Notices()...)
	for _, name := range c.Server.Tenants {
		number, _ := c.Host.Tenant(name)
		if s, _ := c.Webhooks.Status(number); s.Failures > 0 {
			o.Notices = append(o.Notices, monitor.Notice{What: "The webhook for " + name + " is failing", Why: s.Host + ": " + s.Error + ".", Page: "webhooks", Tenant: name})
		}
		t := tenant{Console: c, name: name, number: number}
		o.Notices = append(append(o.Notices, t.reportNotices()...), t.ageNotices()...)
	}
	switch o.DeadLetters, err = c.Host.CountDeadLetters(maxCounted); {
	case err != nil: // Still return the overview, which matters most when the store is damaged.
		o.Notices = append(o.Notices, monitor.Notice{What: "The dead letters cannot be read", Why: err.Error(), Page: "log"})
	case o.DeadLetters > 0:
		o.Notices = append(o.Notices, monitor.Notice{What: "There are dead letters", Why: "Some commands or webhook events could not be " +
			"delivered. Fix the cause, then replay them.", Page: "deadletters"})
	}
	return o, nil
}

// tenantRequest is the part of a request that selects a tenant.
type tenantRequest struct {
	Tenant string `json:"tenant"` // optional if there is only one tenant
}

// A tenant is a Console scoped to one operator and one tenant.
type tenant struct {
	*Console
	operator, name string
	number         entity.Tenant
}

func (c *Console) tenant(operator string, req tenantRequest) (tenant, error) {
	if req.Tenant == "" && len(c.Server.Tenants) == 1 {
		req.Tenant = c.Server.Tenants[0]
	}
	number, ok := c.Host.Tenant(req.Tenant)
	if !ok {
		return tenant{}, errConsoleTenantNotFound.With(strings.Join(c.Server.Tenants, ", "))
	}
	return tenant{c, operator, req.Tenant, number}, nil
}
