package server

import (
	"context"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/billing/refunds"
	"kith.example/actors/tenancy"
	"kith.example/internal/payment"
	"kith.example/internal/service/reconciler"
)

func (n *Node) reconcilerService() service {
	ctx, cancel := context.WithCancel(context.Background())
	return service{
		Open: func() error {
			n.reconciler = &reconciler.Reconciler{Deps: reconciler.Deps{
				Registry:  n.registry,
				Node:      n.Host,
				Tenants:   n.Tenants,
				Pool:      n.outbound,
				Log:       n.Log,
				Now:       func() time.Time { return n.Host.Now() },
				Leads:     func() bool { return n.Host.Leading() != nil && n.Host.Owns(refunds.Ledger()) },
				IsDeleted: func(t entity.Tenant) bool { return n.Host.Deletions().Has(t) },
				Account:   n.premiumAccount,
				Sweep:     n.sweep,
				FakeURL:   n.Config.Payments.FakeURL,
				Rehearsal: n.Config.Rehearsal,
			}}
			return nil
		},
		Run:    func() { n.reconciler.Run(ctx) },
		Stop:   infallible(cancel),
		StopAt: stopRequests,
	}
}

func (n *Node) sweep(ctx context.Context, s *reconciler.Sweep) error {
	if s.Bot != 0 {
		return n.payments.Sweep(ctx, s)
	}
	return n.premium.Sweep(ctx, s)
}

func (n *Node) premiumAccount(t *tenancy.Tenant) payment.Account {
	return n.TenantLoader.ConfigOf(t).PremiumAccount(t.Name)
}
