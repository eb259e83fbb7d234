package reconciler

import (
	"context"
	"encoding/hex"
	"errors"
	"strconv"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/feature/billing/refunds"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/actors/user"
	"kith.example/internal/payment"
)

const (
	day = 24 * time.Hour
	// missingGrace is how long a tenant can be absent from the configuration before its sales are refunded. It
	// leaves time to correct a mistake.
	missingGrace = day
	// suspensionGrace is how long a tenant can be suspended before its sales are refunded.
	suspensionGrace = 7 * day
	// retireAfter is how long an account stays in the ledger after its last use. An open checkout page can be paid
	// for one day of it.
	retireAfter = 3 * day
	// abandonAfter is how long an account that is no longer in use is kept while the provider rejects its key.
	abandonAfter = 30 * day
)

// A Sweep is one comparison of an account at the provider with the store.
type Sweep struct {
	Number  entity.Tenant
	Tenant  *tenancy.Tenant // nil if the tenant is gone for its users, so that none of its sales is live
	Bot     uint64          // the number of the bot that sells, or 0 for the tenant's own account
	Account payment.Account
	// SellsAds is whether the tenant has ever sold ads.
	SellsAds bool
	// Previous is the time of the last complete sweep.
	Previous time.Time
	// UnusedFrom is the last time at which the account's subscriptions are known to have been provided.
	UnusedFrom time.Time
	// Live is set by Deps.Sweep if the account has an ad or a subscription that continues, or its bot still sells.
	Live bool

	store      string // this server's payment.CheckoutRequest.Store
	restoredAt time.Time
	started    time.Time
	isDeleted  bool // the tenant has been deleted
	unclaimed  int  // the number of sales whose refunds wait for claimWindow
}

// A seller is a tenant, or one of its bots.
type seller struct {
	tenant uint32
	bot    uint64
}

// A tenantState is what decides whether a tenant's sales are live. A change makes its account due.
type tenantState struct {
	served, deleted, premium, ads bool
	key                           string
}

// Remember stores the account with which a tenant sells, and adds the marks by which a sweep recognizes the sale.
func (r *Reconciler) Remember(ctx context.Context, t *tenancy.Tenant, sale *payment.CheckoutRequest) error {
	account := r.Account(t)
	if account.Key == "" {
		sale.Owner = r.Owner(t.Number)
		return nil
	}
	row := &pb.BillingAccount{Tenant: uint32(t.Number), Key: KeyOf(account), SellsAds: conversation.SponsoredSelfService.Of(t.Policy)}
	if !t.Suspended {
		row.ServedAt = r.Now().UnixMilli()
	}
	return r.remember(ctx, row, sale)
}

// RememberBot is like Remember, for a sale by a bot.
func (r *Reconciler) RememberBot(ctx context.Context, tenant entity.Tenant, bot uint64, key *pb.ProviderKey, sale *payment.CheckoutRequest) error {
	return r.remember(ctx, &pb.BillingAccount{Tenant: uint32(tenant), Bot: bot, Key: key, ServedAt: r.Now().UnixMilli()}, sale)
}

func (r *Reconciler) remember(ctx context.Context, row *pb.BillingAccount, sale *payment.CheckoutRequest) error {
	saved, err := r.save(ctx, row)
	if err == nil {
		sale.Owner = r.Owner(entity.Tenant(row.Tenant))
		sale.Store = r.storeMark(saved)
	}
	return err
}

func (r *Reconciler) save(ctx context.Context, row *pb.BillingAccount) (*pb.SaveBillingAccountResponse, error) {
	return call[*pb.SaveBillingAccountResponse](ctx, r, &pb.SaveBillingAccountRequest{Ledger: refunds.Ledger().ID, Account: row})
}

func (r *Reconciler) storeMark(saved *pb.SaveBillingAccountResponse) string {
	return hex.EncodeToString(r.Registry.KeyedHash(0, "payment store", strconv.FormatUint(saved.Incarnation, 10))[:ownerBytes])
}

func (r *Reconciler) rememberAll(ctx context.Context) error {
	for _, t := range r.Tenants.All() {
		if err := r.Remember(ctx, t, &payment.CheckoutRequest{}); err != nil {
			return err
		}
	}
	return nil
}

// LastAccount returns the account in a tenant's settings, or else the one with which it last sold. Its Key is empty if
// there is neither.
func (r *Reconciler) LastAccount(ctx context.Context, tenant entity.Tenant) (payment.Account, error) {
	if r.Rehearsal {
		return payment.Account{}, nil
	}
	if t := r.Tenants.Get(tenant); t != nil && r.Account(t).Key != "" {
		return r.Account(t), nil
	}
	page, err := call[*pb.ListBillingAccountsResponse](ctx, r, &pb.ListBillingAccountsRequest{Ledger: refunds.Ledger().ID, From: uint32(tenant)})
	if err != nil || len(page.Accounts) == 0 || page.Accounts[0].Tenant != uint32(tenant) || page.Accounts[0].Bot != 0 {
		return payment.Account{}, err
	}
	return r.accountOf(page.Accounts[0].Key), nil
}

// reconcileAccounts sweeps each account whose tenant's state differs from swept, which it updates. If retry is true, it
// also sweeps those whose last complete sweep is a day old.
func (r *Reconciler) reconcileAccounts(ctx context.Context, swept map[seller]tenantState, retry bool) error {
	req := &pb.ListBillingAccountsRequest{Ledger: refunds.Ledger().ID}
	for {
		page, err := call[*pb.ListBillingAccountsResponse](ctx, r, req)
		if err != nil {
			return err
		}
		for _, row := range page.Accounts {
			tenant := entity.Tenant(row.Tenant)
			state := r.stateOf(tenant)
			who := seller{row.Tenant, row.Bot}
			old, known := swept[who]
			if known && old == state && (!retry || r.Now().Sub(time.UnixMilli(row.ReconciledAt)).Abs() < day) {
				continue
			}
			swept[who] = state
			if err := r.reconcile(ctx, row, state); err != nil {
				delete(swept, who)
				r.warn(ctx, "could not reconcile with the payment provider; retrying within an hour", err, "tenant", tenant, "bot", row.Bot)
			}
		}
		if len(page.Accounts) < refunds.PageSize {
			return nil
		}
		last := page.Accounts[len(page.Accounts)-1]
		req = &pb.ListBillingAccountsRequest{Ledger: req.Ledger, From: last.Tenant, FromBot: last.Bot + 1}
	}
}

func (r *Reconciler) stateOf(tenant entity.Tenant) tenantState {
	t := r.Tenants.Get(tenant)
	if t == nil {
		return tenantState{deleted: r.IsDeleted(tenant)}
	}
	return tenantState{served: !t.Suspended, premium: user.PremiumEnabled.Of(t.Policy), ads: conversation.ShowsAds(t.Policy), key: r.Account(t).Key}
}

// reconcile sweeps one account, and removes it from the ledger once it is no longer needed.
func (r *Reconciler) reconcile(ctx context.Context, row *pb.BillingAccount, state tenantState) error {
	started := r.Now()
	unused := started.Sub(time.UnixMilli(row.ServedAt))
	s := &Sweep{
		Number:     entity.Tenant(row.Tenant),
		Tenant:     r.Tenants.Get(entity.Tenant(row.Tenant)),
		Bot:        row.Bot,
		SellsAds:   row.SellsAds,
		Previous:   time.UnixMilli(row.ReconciledAt),
		UnusedFrom: time.UnixMilli(min(row.ReconciledAt, row.ServedAt)),
		started:    started,
		isDeleted:  state.deleted,
	}
	switch {
	case state.served, state.deleted:
	case unused < missingGrace, (s.Tenant != nil || row.Bot != 0) && unused < suspensionGrace: // A bot's ServedAt can lag by a day.
		return nil
	default:
		s.Tenant = nil
	}
	saved, err := r.save(ctx, &pb.BillingAccount{Tenant: row.Tenant, Bot: row.Bot})
	if err != nil {
		return err
	}
	s.store = r.storeMark(saved)
	s.restoredAt = time.UnixMilli(saved.RestoredAt)
	if row.Bot != 0 {
		s.Account = r.accountOf(row.Key)
	} else if s.Account, err = r.LastAccount(ctx, s.Number); err != nil {
		return err
	}
	if s.Account.Key != "" {
		err = r.Sweep(ctx, s)
	}
	if err == nil && s.unclaimed > 0 { // The sweep stays due, and its windows and UnusedFrom stay where they are.
		r.Log.Warn("this store lacks some sales, and will refund them after 3 days unless another server claims them",
			"tenant", s.Number, "bot", s.Bot, "sales", s.unclaimed)
		return nil
	}
	isRetired := err == nil && !s.Live && unused >= retireAfter || errors.Is(err, payment.ErrRejected) && unused >= abandonAfter
	switch {
	case (state.key == "" || row.Bot != 0) && isRetired:
		retire := &pb.DeleteBillingAccountRequest{Ledger: refunds.Ledger().ID, Tenant: row.Tenant, Bot: row.Bot}
		_, err = call[*pb.DeleteBillingAccountResponse](ctx, r, retire)
	case err == nil && s.Account.Key != "":
		done := &pb.BillingAccount{Tenant: row.Tenant, Bot: row.Bot, ReconciledAt: started.UnixMilli()}
		if row.Bot == 0 {
			done.Key = KeyOf(s.Account)
		}
		if s.Live {
			done.ServedAt = done.ReconciledAt
		}
		_, err = r.save(ctx, done)
	}
	return err
}
