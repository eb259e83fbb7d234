package host

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	"kith/actors/policy"
	"kith/actors/tenancy"
)

// Daily storage budgets keep one account or tenant from filling the disk that all tenants share.
// Every Step runs on the leader, which counts the bytes in memory (decision 337).

var (
	accountWriteBytes = policy.NewInt("account_daily_write_bytes", 16<<20, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 50,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About: "limits the bytes that one account's commands write to the store per day (UTC). Zero disables this limit. " +
			"An account never gets more than a quarter of its tenant's budget. 16 MiB is about 100,000 short messages."})
	tenantWriteBytes = policy.NewInt("tenant_daily_write_bytes", 1<<30, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 50,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About: "limits the bytes that all accounts and server keys write to the store per day (UTC). Zero means no limit. " +
			"The last quarter is reserved for accounts that have written little. 1 GiB is several million short messages."})
	accountUploadBytes = policy.NewInt("account_daily_upload_bytes", 1<<30, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 50,
		Profiles: map[string]int{"chatters": 4 << 30, "dev": 0, "bench": 0},
		About: "limits the total size of the uploads that one account starts per day (UTC). Zero disables this limit. " +
			"An account never gets more than a quarter of its tenant's budget. Keep the limit above max_file_bytes. 1 GiB is a few hundred photos."})
	tenantUploadBytes = policy.NewInt("tenant_daily_upload_bytes", 32<<30, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 50,
		Profiles: map[string]int{"chatters": 128 << 30, "dev": 0, "bench": 0},
		About: "limits the total size of the uploads that all accounts start per day (UTC). Zero means no limit. " +
			"The last quarter is reserved for accounts that have uploaded little. 32 GiB covers the default budgets of 32 accounts."})
)

const (
	// tenantShares is the number of equal shares in a tenant's budget. One account gets at most one
	// share, and the last share is reserved for light use.
	tenantShares = 4
	// lightUseDivisor defines light use as 1/64 of an account's budget: 256 KiB of rows by default.
	// An attacker then needs a thousand accounts to use up the last share.
	lightUseDivisor = 64
	// graceBytes is what an account over budget may still write with each essential method: over a
	// thousand deletions or blocks. It is per method so that a flood of one leaves the others usable.
	graceBytes = 512 << 10
	// maxTrackedAccounts limits the counters of one tenant to about 20 MB.
	maxTrackedAccounts = 256 << 10
	// maxTopWriters is the number of accounts that BudgetUsage lists for each resource.
	maxTopWriters = 10
)

// A resource is a kind of stored bytes with its own budgets.
type resource int

const (
	resourceWrites resource = iota
	resourceUploads
	resourceCount
)

var resources = [resourceCount]struct {
	name                  string
	account, tenant       policy.Int
	accountErr, tenantErr *entity.Error
}{
	resourceWrites: {"writes", accountWriteBytes, tenantWriteBytes,
		errDailyStorageLimit,
		errTenantDailyStorageLimit},
	resourceUploads: {"uploads", accountUploadBytes, tenantUploadBytes,
		errDailyUploadLimit,
		errTenantDailyUploadLimit},
}

// BudgetUsage is a tenant's use of one daily budget since midnight UTC. All sizes are in bytes.
type BudgetUsage struct {
	Resource                  string // "writes" or "uploads"
	Bytes                     int64
	TenantLimit, AccountLimit int64          // 0 means no limit
	Top                       []AccountUsage // the largest first
}

// AccountUsage is one account's use of a daily budget.
type AccountUsage struct {
	User  uint64 // the user's number
	Bytes int64
}

// BudgetUsage returns the use of each daily budget of a tenant, or nil if the tenant is not served.
func (c *Core) BudgetUsage(t entity.Tenant) (all []BudgetUsage) {
	b := c.dailyBudgets.Of(c.Served.Get(t))
	if b == nil {
		return nil
	}
	b.lock(c.Now())
	defer b.mu.Unlock()
	for r := range resourceCount {
		u := BudgetUsage{Resource: resources[r].name, Bytes: b.total[r]}
		u.AccountLimit, u.TenantLimit = b.limits(r)
		for user, a := range b.accounts {
			at, _ := slices.BinarySearchFunc(u.Top, a.used[r], func(e AccountUsage, n int64) int { return cmp.Compare(n, e.Bytes) })
			if a.used[r] > 0 && at < maxTopWriters {
				u.Top = slices.Insert(u.Top, at, AccountUsage{user, a.used[r]})[:min(len(u.Top)+1, maxTopWriters)]
			}
		}
		all = append(all, u)
	}
	return all
}

// Add adds the usage in another replica set. Each set has the full budgets, so the tenant's limit adds up too.
func (u *BudgetUsage) Add(other BudgetUsage) {
	u.Bytes, u.TenantLimit = u.Bytes+other.Bytes, u.TenantLimit+other.TenantLimit
	for _, a := range other.Top {
		if i := slices.IndexFunc(u.Top, func(b AccountUsage) bool { return a.User == b.User }); i >= 0 {
			u.Top[i].Bytes += a.Bytes
		} else {
			u.Top = append(u.Top, a)
		}
	}
	slices.SortFunc(u.Top, func(a, b AccountUsage) int { return cmp.Compare(b.Bytes, a.Bytes) })
	u.Top = u.Top[:min(len(u.Top), maxTopWriters)]
}

// dailyBudget counts the bytes that one tenant and its accounts have stored today.
type dailyBudget struct {
	mu       sync.Mutex // guards the fields below
	policy   *policy.Policy
	day      int64 // since the Unix epoch
	total    [resourceCount]int64
	accounts map[uint64]accountCounters // by user number
	refused  [resourceCount]int64       // commands rejected since startup
}

// dailyBudgetOf creates a tenant's budget, or applies a changed policy to it.
func dailyBudgetOf(t *tenancy.Tenant, b *dailyBudget) *dailyBudget {
	b = cmp.Or(b, new(dailyBudget))
	b.mu.Lock()
	defer b.mu.Unlock()
	b.policy = t.Policy
	return b
}

type accountCounters struct {
	used  [resourceCount]int64
	grace map[graceKey]int64 // bytes written while over budget
}

// graceKey identifies one allowance of graceBytes. Methods that are not essential share the zero
// key: they pass only if they change nothing, but still store their replies.
type graceKey struct {
	method *entity.Method
	device string // only for urgent methods, so that a stolen device cannot prevent its own sign-out
}

func graceKeyOf(c *entity.Call) graceKey {
	switch m := c.Method; {
	case m.Urgent:
		return graceKey{m, c.Caller.Device}
	case m.Frees || m.Always:
		return graceKey{method: m}
	}
	return graceKey{}
}

// isBudgeted reports whether a device or a server key caused the call. Work that the server does in
// a user's name, such as queuing a notification, is free because other users cause it.
func isBudgeted(c *entity.Call) bool { return c.Caller.Number != 0 && c.Caller.Device != "" }

// allowance returns what a command may store. Internal methods may always write rows, because they
// continue accepted work or sign users in.
func (b *dailyBudget) allowance(c *entity.Call, now time.Time) (a entity.Allowance) {
	if !isBudgeted(c) {
		return a
	}
	b.lock(now)
	defer b.mu.Unlock()
	account := b.accounts[c.Caller.Number]
	a.UploadBytes, a.UploadErr = b.remaining(resourceUploads, c, account)
	switch left, err := b.remaining(resourceWrites, c, account); {
	case left > 0 || c.Method.Internal:
	case account.grace[graceKeyOf(c)] >= graceBytes:
		a.CommandErr = err
	case graceKeyOf(c).method == nil:
		a.WriteErr = err
	}
	return a
}

// charge counts the outcome of a command or a tell against its caller.
func (b *dailyBudget) charge(j *Job, out *entity.Outcome, now time.Time) {
	c := j.call
	if j.IsTell() {
		c = &j.tell.Call
	}
	if c == nil || !isBudgeted(c) || len(out.Writes) == 0 && out.Err == nil {
		return
	}
	bytes := [resourceCount]int64{resourceWrites: int64(bytesOf(out.Writes)), resourceUploads: out.UploadBytes}
	b.lock(now)
	defer b.mu.Unlock()
	account := b.accounts[c.Caller.Number]
	if left, _ := b.remaining(resourceWrites, c, account); left <= 0 && j.call != nil && !c.Method.Internal {
		if account.grace == nil {
			account.grace = map[graceKey]int64{}
		}
		account.grace[graceKeyOf(c)] += bytes[resourceWrites]
	}
	for r := range resourceCount {
		counted := bytes[r]
		if limit, _ := b.limits(r); limit > 0 && !c.Caller.IsApp() {
			counted = min(counted, max(0, limit-account.used[r])) // An account's excess must not use up the tenant's budget.
		}
		b.total[r] += counted
		account.used[r] += bytes[r]
		if out.Err == resources[r].accountErr || out.Err == resources[r].tenantErr {
			b.refused[r]++
		}
	}
	if b.accounts[c.Caller.Number] = account; len(b.accounts) > maxTrackedAccounts {
		b.evictSmallAccounts()
	}
}

// lock locks b.mu, and resets the counters if the day has changed.
func (b *dailyBudget) lock(now time.Time) {
	const secondsPerDay = 24 * 60 * 60
	b.mu.Lock()
	if day := now.Unix() / secondsPerDay; day != b.day || b.accounts == nil {
		b.day, b.total, b.accounts = day, [resourceCount]int64{}, map[uint64]accountCounters{}
	}
}

// remaining returns the bytes that the caller may still store, which may be negative, and the error
// of the budget that limits them. The error is nil if there is no limit. b.mu must be held.
func (b *dailyBudget) remaining(r resource, c *entity.Call, a accountCounters) (left int64, err *entity.Error) {
	account, tenant := b.limits(r)
	left = math.MaxInt64
	if tenant > 0 {
		all := tenant - b.total[r]
		unreserved, light := all-tenant/tenantShares, account/lightUseDivisor-a.used[r]
		left, err = min(all, max(unreserved, light)), resources[r].tenantErr
	}
	if own := account - a.used[r]; account > 0 && own <= max(left, 0) && !c.Caller.IsApp() {
		return own, resources[r].accountErr
	}
	return left, err
}

// limits returns the effective budgets in bytes; 0 means no limit. b.mu must be held.
func (b *dailyBudget) limits(r resource) (account, tenant int64) {
	account, tenant = int64(resources[r].account.Of(b.policy)), int64(resources[r].tenant.Of(b.policy))
	if share := tenant / tenantShares; share > 0 {
		account = min(cmp.Or(account, share), share)
	}
	return account, tenant
}

// evictSmallAccounts drops the counters of accounts that have used at most four times the average of
// each resource. These are at least half of all accounts. b.mu must be held.
func (b *dailyBudget) evictSmallAccounts() {
	var writes, uploads int64
	for _, a := range b.accounts {
		writes, uploads = writes+a.used[resourceWrites], uploads+a.used[resourceUploads]
	}
	quarter := int64(len(b.accounts) / 4)
	maps.DeleteFunc(b.accounts, func(_ uint64, a accountCounters) bool {
		return a.used[resourceWrites] <= writes/quarter && a.used[resourceUploads] <= uploads/quarter
	})
}

var (
	budgetLabels  = []string{"tenant", "resource"}
	budgetUsed    = prometheus.NewDesc("kith_budget_used_bytes", "Bytes that this node has counted against a tenant's daily budget since midnight UTC.", budgetLabels, nil)
	budgetLimit   = prometheus.NewDesc("kith_budget_limit_bytes", "A tenant's daily budget; 0 means no limit.", budgetLabels, nil)
	budgetRefused = prometheus.NewDesc("kith_budget_refused_total", "Commands rejected by the daily budget of an account or a tenant.", budgetLabels, nil)
)

// budgetCollector exports the daily budgets. Of the tenants that share a label, it reports the usage of
// the one that is closest to its limit, so that an alert on the ratio covers them all.
type budgetCollector struct{ *Replica }

// Describe implements prometheus.Collector.
func (budgetCollector) Describe(to chan<- *prometheus.Desc) {
	to <- budgetUsed
	to <- budgetLimit
	to <- budgetRefused
}

// Collect implements prometheus.Collector.
func (c budgetCollector) Collect(to chan<- prometheus.Metric) {
	all := map[[2]string]struct{ used, limit, refused float64 }{}
	for _, t := range c.Served.All() {
		if t.Label() == tenancy.OtherLabel && c.dailyBudgets.IfUsed(t) == nil {
			continue
		}
		b := c.dailyBudgets.Of(t)
		b.lock(c.Now())
		for r := range resourceCount {
			labels := [2]string{t.Label(), resources[r].name}
			s, used := all[labels], float64(b.total[r])
			if _, limit := b.limits(r); s.limit == 0 || limit > 0 && used/float64(limit) > s.used/s.limit {
				s.used, s.limit = used, float64(limit)
			}
			s.refused += float64(b.refused[r])
			all[labels] = s
		}
		b.mu.Unlock()
	}
	for labels, s := range all {
		to <- prometheus.MustNewConstMetric(budgetUsed, prometheus.GaugeValue, s.used, labels[:]...)
		to <- prometheus.MustNewConstMetric(budgetLimit, prometheus.GaugeValue, s.limit, labels[:]...)
		to <- prometheus.MustNewConstMetric(budgetRefused, prometheus.CounterValue, s.refused, labels[:]...)
	}
}
