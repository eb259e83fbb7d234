// Package reconciler returns money for which nothing was delivered.
//
// Every refund is first stored in the ledger of package refunds, and is then attempted until the provider has
// completed it. Once a day, the reconciler also compares each seller's account at the provider with the store, which
// finds what a deletion, a restore or a change of settings has left behind.
package reconciler

import (
	"context"
	"encoding/hex"
	"log/slog"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/outbound"
	"kith.example/internal/payment"
	"kith.example/storage/tick"
)

const (
	// pollInterval is how often the reconciler checks whether it has become the leader, or a tenant has changed.
	pollInterval = time.Second
	// refundInterval is how often it looks for refunds that are due.
	refundInterval = time.Minute
	// accountInterval is how often it looks for accounts that are due, and so how soon it retries a failed one.
	accountInterval = time.Hour
	// ownerBytes is the size of the hash that identifies a tenant of this server at the provider.
	ownerBytes = 16
)

// Deps are the dependencies of a Reconciler.
type Deps struct {
	Registry *entity.Registry
	Node     invoke.Submitter
	Tenants  *tenancy.Registry
	Pool     *outbound.Pool
	Log      *slog.Logger
	Now      func() time.Time
	// Leads reports whether this node runs the ledger's entity.
	Leads func() bool
	// IsDeleted reports whether a tenant has been deleted.
	IsDeleted func(entity.Tenant) bool
	// Account returns the account in a tenant's settings. Its Key is empty if there is none.
	Account func(*tenancy.Tenant) payment.Account
	// Sweep queues a refund for everything in an account that has no live ad, subscriber or order.
	Sweep func(context.Context, *Sweep) error
	// FakeURL is the address of the fake provider, or empty.
	FakeURL string
	// Rehearsal turns the reconciler off, because a test copy has the keys of the real server.
	Rehearsal bool
}

// A Reconciler is safe for concurrent use.
type Reconciler struct{ Deps }

// Owner returns the mark of a tenant's objects at the provider. It derives from the store's secret, so it survives a
// restore, and no unrelated server or tenant has it.
func (r *Reconciler) Owner(tenant entity.Tenant) string {
	return hex.EncodeToString(r.Registry.KeyedHash(tenant, "payment owner")[:ownerBytes])
}

// Run reconciles while this node leads, until ctx is done. It starts with all accounts, because a restore or new
// settings need a restart.
func (r *Reconciler) Run(ctx context.Context) {
	if r.Rehearsal {
		return
	}
	var refundsAt, accountsAt time.Time
	var version uint64
	swept := map[seller]tenantState{}
	for ctx.Err() == nil {
		if now := r.Now(); r.Leads() {
			hourly := now.Sub(accountsAt).Abs() >= accountInterval
			if hourly {
				accountsAt = now
				r.warn(ctx, "could not store the payment accounts", r.rememberAll(ctx))
			}
			if hourly || version != r.Tenants.Version() {
				version = r.Tenants.Version()
				r.warn(ctx, "could not list the payment accounts", r.reconcileAccounts(ctx, swept, hourly))
			}
			if now.Sub(refundsAt).Abs() >= refundInterval {
				refundsAt = now
				r.warn(ctx, "could not list the refunds", r.attemptDue(ctx))
			}
		}
		select {
		case <-ctx.Done():
		case <-tick.After(pollInterval):
		}
	}
}

// warn logs err, unless it is nil or the server is stopping.
func (r *Reconciler) warn(ctx context.Context, message string, err error, args ...any) {
	if err != nil && ctx.Err() == nil {
		r.Log.Warn(message, append(args, "error", err)...)
	}
}

// KeyOf returns the stored form of an account's key.
func KeyOf(a payment.Account) *pb.ProviderKey { return &pb.ProviderKey{Key: a.Key, Fake: a.URL != ""} }

// accountOf returns the account of a stored key. Its Key is empty if the key is for a fake provider that is gone.
func (r *Reconciler) accountOf(key *pb.ProviderKey) payment.Account {
	switch {
	case !key.GetFake():
		return payment.Account{Key: key.GetKey()}
	case r.FakeURL == "":
		return payment.Account{}
	}
	return payment.Account{Key: key.Key, WebhookSecret: payment.FakeWebhookSecret, URL: r.FakeURL}
}

// Provider returns the provider of a tenant's account.
func (r *Reconciler) Provider(tenant entity.Tenant, a payment.Account) payment.Provider {
	isFake := a.URL != "" // It listens on a private address.
	return payment.New(a, r.Pool.Transport(limiter.Party{Tenant: tenant}, isFake))
}

// call calls a method of the ledger.
func call[Resp proto.Message](ctx context.Context, r *Reconciler, req proto.Message) (Resp, error) {
	return invoke.Call[Resp](ctx, r.Node, r.Registry, entity.Caller{}, req)
}
