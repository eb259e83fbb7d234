// Package admin carries out the operator's commands on a running node. It handles users, keys, staff, bots,
// invitations and the cluster itself, and passes the other commands to their subjects' packages.
package admin

import (
	"log/slog"
	"maps"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/internal/admin/auditlog"
	"kith.example/internal/admin/tenantadmin"
	"kith.example/internal/atrest"
	"kith.example/internal/backup/runner"
	"kith.example/internal/config"
	"kith.example/internal/filestore"
	"kith.example/internal/service/botapi"
	"kith.example/internal/service/calls"
	"kith.example/internal/service/exports"
	"kith.example/storage"
)

// Deps are the dependencies of an Operator.
type Deps struct {
	Config      config.Config
	Host        *cluster.Node
	Tenants     *tenancy.Registry
	Index       *storage.Scratch // nil if search is disabled
	Audit       *auditlog.Log
	Backups     *runner.Runner
	Encryption  *atrest.Manager
	FileStore   *filestore.Store
	Archiver    *exports.Archiver
	TenantAdmin *tenantadmin.Admin
	Bots        *botapi.Service
	Calls       *calls.Service
	Log         *slog.Logger

	// PublicURL returns the base of all links for a tenant.
	PublicURL func(tenant string) string
	// BaseURL is like PublicURL, but omits a trailing slash.
	BaseURL func(entity.Tenant) string
	// RouteURL returns the URL of a screen of the web client.
	RouteURL func(t *tenancy.Tenant, route string) string
}

// An Operator executes operator commands on a node. It implements adminapi.Admin.
type Operator struct {
	Deps
	tail func(leaderTailRequest) ([]setTail, error)
}

// New returns an Operator, and registers its RPC. Call it before the host opens.
func New(deps Deps) *Operator {
	o := &Operator{Deps: deps}
	o.tail = cluster.AtEachLeader(o.Host, tailMethod, o.tailAtLeader)
	return o
}

// Handlers returns the endpoints that adminapi.Admin does not cover, keyed by path under /admin/.
func (o *Operator) Handlers() map[string]adminapi.ConsoleHandler {
	all := map[string]adminapi.ConsoleHandler{
		"files/move/plan": adminapi.JSONHandler(o.FileStore.PlanMove),
		"files/move":      adminapi.JSONHandler(o.FileStore.MoveAt),
		"calls":           adminapi.JSONHandler(o.relayStatus),
	}
	maps.Copy(all, o.TenantAdmin.Handlers())
	maps.Copy(all, o.Audit.Handlers())
	maps.Copy(all, o.Encryption.Handlers())
	maps.Copy(all, o.staffHandlers())
	maps.Copy(all, o.botHandlers())
	maps.Copy(all, o.invitationHandlers())
	return all
}

// Backup implements adminapi.Admin.
func (o *Operator) Backup(name string) (string, adminapi.BackupFiles, error) {
	return o.Backups.Create(name)
}

// KeyReminder implements adminapi.Admin.
func (o *Operator) KeyReminder() string { return o.Encryption.BackupWarning() }

// CheckFiles implements adminapi.Admin.
func (o *Operator) CheckFiles(req adminapi.FilesCheckRequest) (any, error) {
	return o.FileStore.Check(req)
}

// Record implements adminapi.Admin.
func (o *Operator) Record(a adminapi.OperatorAction) error { return o.Audit.Record(a) }

// Token implements adminapi.Admin.
func (o *Operator) Token(operator string, req adminapi.TokenRequest) (adminapi.Token, error) {
	return o.TenantAdmin.Token(operator, req)
}

// DeadLetters implements adminapi.Admin.
func (o *Operator) DeadLetters(limit int) ([]entity.DeadLetter, int, error) {
	return o.Host.DeadLetters(limit)
}

// ReplayDeadLetters implements adminapi.Admin.
func (o *Operator) ReplayDeadLetters() (int, error) {
	n, err := o.Host.ReplayDeadLetters()
	if err == nil {
		o.Log.Info("replaying dead letters", "letters", n)
	}
	return n, err
}

// Clock implements adminapi.Admin.
func (o *Operator) Clock() adminapi.Clock {
	return adminapi.Clock{Time: o.Host.Now().UTC(), Machine: time.Now().UTC(), Followed: o.Host.ClockOffset() == 0}
}

// AcceptClock implements adminapi.Admin.
func (o *Operator) AcceptClock() (adminapi.Clock, error) {
	err := o.Host.AcceptClock()
	return o.Clock(), err
}

// Search implements adminapi.Admin.
func (o *Operator) Search(rebuild bool) (adminapi.SearchIndex, error) {
	if o.Index == nil {
		return adminapi.SearchIndex{}, errSearchIndexDisabled
	}
	if rebuild {
		if err := o.Host.RebuildIndex(); err != nil {
			return adminapi.SearchIndex{}, err
		}
	}
	status, _ := o.Host.IndexStatus()
	return adminapi.SearchIndex{Built: status.Built, BehindMs: status.Behind.Milliseconds(), Bytes: o.Index.Bytes()}, nil
}
