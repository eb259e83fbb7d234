package host

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// Daily storage budgets keep one account or tenant from filling the disk that all tenants share.
// Every Step runs on the leader, which counts the bytes in memory.
// Durable counters would add a write to every message, and a token bucket could not show who wrote the most today.

var (
	accountWriteBytes = policy.NewInt("account_daily_write_bytes", 16<<20, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 50,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About: "limits the bytes that one account and its bots write to the store per day (UTC). Zero disables this limit. " +
			"An account never gets more than a quarter of its tenant's budget. 16 MiB is about 100,000 short messages."})
	tenantWriteBytes = policy.NewInt("tenant_daily_write_bytes", 1<<30, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 50,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About: "limits the bytes that all accounts and server keys write to the store per day (UTC). Zero means no limit. " +
			"After three quarters, each account can write only 1/64 of its own budget. The limit shrinks if the disk is short of space. 1 GiB is several million short messages."})
	accountUploadBytes = policy.NewInt("account_daily_upload_bytes", 1<<30, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 50,
		Profiles: map[string]int{"chatters": 4 << 30, "dev": 0, "bench": 0},
		About: "limits the total size of the uploads that one account starts per day (UTC). Zero disables this limit. " +
			"An account never gets more than a quarter of its tenant's budget. Keep the limit above max_file_bytes. 1 GiB is a few hundred photos."})
	tenantUploadBytes = policy.NewInt("tenant_daily_upload_bytes", 32<<30, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 50,
		Profiles: map[string]int{"chatters": 128 << 30, "dev": 0, "bench": 0},
		About: "limits the bytes that all accounts upload per day (UTC). Zero means no limit. " +
			"The last quarter is reserved for accounts that have uploaded little. 32 GiB covers the default budgets of 32 accounts."})
)

const (
	// tenantShares is the number of equal shares in a tenant's budget. One account gets at most one
	// share, and the last share is reserved for light use.
	tenantShares = 4
	// lightUseDivisor defines light use as 1/64 of an account's budget: 256 KiB of rows by default.
	lightUseDivisor = 64
	// ownerReserveDivisor reserves a quarter of an account's budgets for the user, whatever their bots write.
	ownerReserveDivisor = 4
	// headroomShares limits a tenant's daily writes to a quarter of the disk's headroom. As the disk fills, the
	// tenants and accounts that have written the most are therefore refused first.
	headroomShares = 4
	// minTenantBytes is the write budget that a tenant keeps on a disk without headroom: 25,000 short messages.
	minTenantBytes = 4 << 20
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
	u.Bytes = u.Bytes + other.Bytes
	u.TenantLimit = u.TenantLimit + other.TenantLimit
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
	headroom func(isApp bool) int64 // Config.Headroom; may be nil
	// capped means that light use also ends at the tenant's budget. It is set for a developer's app, whose
	// backend can create any number of accounts.
	capped   bool
	day      int64 // since the Unix epoch
	total    [resourceCount]int64
	grace    int64                      // bytes that all accounts have written while over budget
	accounts map[uint64]accountCounters // by Caller.Account
	refused  [resourceCount]int64       // commands rejected since startup
}

// dailyBudgetOf creates a tenant's budget, or applies a changed policy to it.
func (r *Replica) dailyBudgetOf(t *tenancy.Tenant, b *dailyBudget) *dailyBudget {
	b = cmp.Or(b, new(dailyBudget))
	b.mu.Lock()
	defer b.mu.Unlock()
	b.policy = t.Policy
	b.headroom = r.Headroom
	b.capped = t.Developer != 0
	return b
}

type accountCounters struct {
	used     [resourceCount]int64
	counted  [resourceCount]int64 // the part of used that is included in the tenant's total
	byBots   [resourceCount]int64 // the part of used that the account's bots have caused
	light    int64                // bytes of rows that the user wrote while the tenant had only its last share left
	botLight int64                // the same for the user's bots
	messages int                  // those that count toward the tenant's message quota
	grace    *graceCounters       // nil until the account is over budget
}

// isOwnedBot reports whether a user's bot caused the call. Anyone can keep a bot busy, so its owner keeps a reserve.
func isOwnedBot(c *entity.Call) bool { return c.Caller.Account() != c.Caller.Number }

// lightOf returns the counter of light use that pays for a call.
func (a *accountCounters) lightOf(c *entity.Call) *int64 {
	if isOwnedBot(c) {
		return &a.botLight
	}
	return &a.light
}

// remaining returns what is left of the account's budget for a call. The last quarter is the owner's alone.
func (a *accountCounters) remaining(r resource, c *entity.Call, budget int64) int64 {
	left := budget - a.used[r]
	reserve := budget / ownerReserveDivisor
	if isOwnedBot(c) {
		return left - reserve
	}
	return max(left, reserve-(a.used[r]-a.byBots[r])) // Accepted work of the bots can exceed their part.
}

// isBudgeted reports whether a device, a bot or a server key caused the call, through any method. Work that the
// server does in a user's name, such as queuing a notification, is free because other users cause it.
// Such work needs a bound of its own, such as expiring rows, a quota, or a queue of fixed length.
func isBudgeted(c *entity.Call) bool { return c.Caller.Number != 0 && c.Caller.Device != "" }

// isServerWork reports whether the call is an internal one that must not wait for its caller's earlier work: it
// comes from the server itself, signs a user in, or finishes work that was already accepted.
func isServerWork(c *entity.Call) bool {
	return c.Method.Internal && (c.Method.BudgetExempt || !isBudgeted(c))
}

// allowance returns what a command may store. It does not depend on whether the method is internal.
func (b *dailyBudget) allowance(c *entity.Call, now time.Time) (a entity.Allowance) {
	if !isBudgeted(c) {
		return a
	}
	b.lock(now)
	defer b.mu.Unlock()
	account := b.accounts[c.Caller.Account()]
	a.UploadBytes, a.UploadErr = b.remaining(resourceUploads, c, account)
	if exceedsMessageShare(c, account.messages, b.policy) {
		a.MessageErr = errDailyMessageLimit
	}
	left, err := b.remaining(resourceWrites, c, account)
	if left > 0 {
		return a
	}
	switch _, hasGrace := b.graceFor(c, account.grace); {
	case !hasGrace && c.RequestID != "": // Even a command that changes nothing would store its reply.
		a.CommandErr = err
	case !hasGrace || !c.Method.BudgetExempt:
		a.WriteErr = err
	}
	return a
}

// withRetryTime adds the time until midnight UTC to the error of a daily budget or quota.
func withRetryTime(err *entity.Error, now time.Time) *entity.Error {
	switch err {
	case errDailyStorageLimit, errTenantDailyStorageLimit, errDailyUploadLimit, errTenantDailyUploadLimit, errDailyMessageLimit, errTenantMessageQuota:
		return err.WithRetryAfter(time.Duration(secondsPerDay-now.Unix()%secondsPerDay) * time.Second)
	}
	return err
}

// causeOf returns the command that a job ran for a call, a tell or a timer, or nil.
func causeOf(j *Job, out *entity.Outcome) *entity.Call {
	if j.IsTell() {
		return &j.tell.Call
	}
	return cmp.Or(j.call, out.Fired)
}

// charge counts the outcome of a command, a tell or a timer against its caller's account. Tells and timers are
// never refused, because their cause was acknowledged.
func (b *dailyBudget) charge(j *Job, out *entity.Outcome, now time.Time) {
	c := causeOf(j, out)
	if c == nil || len(out.Writes) == 0 && out.Err == nil {
		return
	}
	if !isBudgeted(c) {
		if out.UploadBytes < 0 { // Encrypted uploads are canceled anonymously.
			b.refundUpload(c.To.ID, -out.UploadBytes, now)
		}
		if j.call == nil {
			b.chargeBackground(out.Writes, now)
		} else if out.Usage.ReceivedBytes > 0 { // The server reports the progress of encrypted files.
			b.lock(now)
			b.total[resourceUploads] += out.Usage.ReceivedBytes
			b.mu.Unlock()
		}
		return
	}
	bytes := [resourceCount]int64{resourceWrites: int64(bytesOf(out.Writes)), resourceUploads: out.UploadBytes}
	b.lock(now)
	defer b.mu.Unlock()
	account := b.accounts[c.Caller.Account()]
	bytes[resourceUploads] = max(bytes[resourceUploads], -account.used[resourceUploads]) // A refunded upload may have begun yesterday.
	if left, _ := b.remaining(resourceWrites, c, account); left <= 0 && j.call != nil {
		b.chargeGrace(c, &account, out.Writes)
	}
	if countsMessages(j.call) {
		account.messages += int(out.Usage.Messages)
	}
	for r := range resourceCount {
		limit, tenant := b.limits(r)
		if r == resourceWrites && tenant > 0 && b.total[r] >= tenant-tenant/tenantShares {
			*account.lightOf(c) += bytes[r]
		}
		if isOwnedBot(c) {
			account.byBots[r] = max(0, account.byBots[r]+bytes[r])
		}
		counted := bytes[r]
		if r == resourceUploads {
			counted = out.Usage.ReceivedBytes // Declaring a size costs nothing, so it must not use up the tenant's budget.
		} else if limit > 0 && !c.Caller.IsApp() {
			counted = min(counted, max(0, limit-account.used[r])) // An account's excess must not use up the tenant's budget.
		}
		b.total[r] += counted
		account.counted[r] += counted
		account.used[r] += bytes[r]
		if out.Err == resources[r].accountErr || out.Err == resources[r].tenantErr {
			b.refused[r]++
		}
	}
	b.accounts[c.Caller.Account()] = account
	if len(b.accounts) > maxTrackedAccounts {
		b.evictSmallAccounts()
	}
}

// refundUpload returns bytes to a user's upload budget.
func (b *dailyBudget) refundUpload(user uint64, bytes int64, now time.Time) {
	b.lock(now)
	defer b.mu.Unlock()
	if account, ok := b.accounts[user]; ok {
		account.used[resourceUploads] = max(account.byBots[resourceUploads], account.used[resourceUploads]-bytes)
		b.accounts[user] = account
	}
}

// chargeBackground counts a tell or a timer without a paying caller against a developer's app. Otherwise, one small
// command could store much for free, such as a notice to all users.
func (b *dailyBudget) chargeBackground(writes []entity.Write, now time.Time) {
	b.lock(now)
	defer b.mu.Unlock()
	if b.capped {
		b.total[resourceWrites] += storedBytes(writes)
	}
}

// release implements entity.Tx.ReleaseBudget.
func (b *dailyBudget) release(user uint64, now time.Time) {
	b.lock(now)
	defer b.mu.Unlock()
	account, ok := b.accounts[user]
	if !ok {
		return
	}
	for r := range resourceCount {
		b.total[r] = max(0, b.total[r]-account.counted[r])
	}
	account.counted = [resourceCount]int64{}
	b.accounts[user] = account
}

const secondsPerDay = 24 * 60 * 60

// lock locks b.mu, and resets the counters if the day has changed.
func (b *dailyBudget) lock(now time.Time) {
	b.mu.Lock()
	if day := now.Unix() / secondsPerDay; day != b.day || b.accounts == nil {
		b.day = day
		b.total = [resourceCount]int64{}
		b.grace = 0
		b.accounts = map[uint64]accountCounters{}
	}
}

// remaining returns the bytes that the caller may still store, which may be negative, and the error
// of the budget that limits them. The error is nil if there is no limit. b.mu must be held.
func (b *dailyBudget) remaining(r resource, c *entity.Call, a accountCounters) (left int64, err *entity.Error) {
	account, tenant := b.limits(r)
	left = math.MaxInt64
	if tenant > 0 {
		all := tenant - b.total[r]
		light := min(all, account/lightUseDivisor-a.used[r])
		if r == resourceWrites {
			light = b.lightWrites(*a.lightOf(c), all)
		}
		left = max(all-tenant/tenantShares, light)
		err = resources[r].tenantErr
	}
	if own := a.remaining(r, c, account); account > 0 && own <= max(left, 0) && !c.Caller.IsApp() {
		return own, resources[r].accountErr
	}
	return left, err
}

// lightWrites returns the bytes that an account may still write whatever other accounts have written, so that no
// number of them can stop its messages. used is its light use so far, and all is the rest of the tenant's budget.
// b.mu must be held.
func (b *dailyBudget) lightWrites(used, all int64) int64 {
	account, _ := b.configuredLimits(resourceWrites)
	if b.capped {
		return min(all, account/lightUseDivisor-used)
	}
	return account/lightUseDivisor - used
}

// limits returns the effective budgets in bytes; 0 means no limit. b.mu must be held.
func (b *dailyBudget) limits(r resource) (account, tenant int64) {
	account, tenant = b.configuredLimits(r)
	if r == resourceWrites && tenant > minTenantBytes && b.headroom != nil {
		tenant = min(tenant, max(b.headroom(b.capped)/headroomShares, minTenantBytes))
		account = min(account, tenant/tenantShares)
	}
	return account, tenant
}

// configuredLimits is like limits, for a disk with enough space. b.mu must be held.
func (b *dailyBudget) configuredLimits(r resource) (account, tenant int64) {
	account = int64(resources[r].account.Of(b.policy))
	tenant = int64(resources[r].tenant.Of(b.policy))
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
		writes = writes + a.used[resourceWrites]
		uploads = uploads + a.used[resourceUploads]
	}
	quarter := int64(len(b.accounts) / 4)
	maps.DeleteFunc(b.accounts, func(_ uint64, a accountCounters) bool {
		return a.used[resourceWrites] <= writes/quarter && a.used[resourceUploads] <= uploads/quarter
	})
}

var (
	budgetLabels = []string{"tenant", "resource"}
	budgetUsed   = prometheus.NewDesc("kith_budget_used_bytes",
		"Bytes that this node has counted against a tenant's daily budget since midnight UTC.", budgetLabels, nil)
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
			s := all[labels]
			used := float64(b.total[r])
			if _, limit := b.limits(r); s.limit == 0 || limit > 0 && used/float64(limit) > s.used/s.limit {
				s.used = used
				s.limit = float64(limit)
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
