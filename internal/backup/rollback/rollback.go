// Package rollback prepares a store that a restore or a recovery has returned to an earlier state. It repeats the later
// erasures, sign-outs and bans, and signs everybody out if those are unknown.
package rollback

import (
	"log/slog"

	"kith.example/actors/cluster"
	"kith.example/actors/tenancy"
	"kith.example/internal/config"
	"kith.example/internal/erasure"
	"kith.example/internal/workgroup"
	"kith.example/storage"
)

// Deps are the dependencies of a Reapplier.
type Deps struct {
	Config   config.Config
	DB       *storage.DB
	Host     *cluster.Node
	Tenants  *tenancy.Registry
	Erasures *erasure.List
	Log      *slog.Logger
	Draining workgroup.Draining
}

// A Reapplier repeats the erasures and revocations that a node's store has lost.
type Reapplier struct {
	Deps
	rpcs rollbackRPCs
}

// New returns a Reapplier, and registers its RPCs. Call it before the host opens.
func New(deps Deps) *Reapplier {
	r := &Reapplier{Deps: deps}
	r.registerRollbackRPCs()
	return r
}
