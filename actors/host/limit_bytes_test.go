package host

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	. "kith.example/test/entitytest"
)

var kilobyte = strings.Repeat("x", 1<<10)

func newBudgetNode(t *testing.T, account, tenant int) *node {
	return newNode(t, func(c *Config) {
		for _, p := range c.Tenants {
			accountWriteBytes.Set(p, account)
			tenantWriteBytes.Set(p, tenant)
		}
	})
}

func (n *node) errorOf(c *entity.Call) (err *entity.Error) {
	n.Submit(c, func(r entity.Result) { err = r.Err })
	n.settle()
	return err
}

// repeatUntilRefused returns how often a call was accepted, and the error that followed.
func (n *node) repeatUntilRefused(c *entity.Call) (accepted int, err *entity.Error) {
	for ; accepted < 1000; accepted++ {
		if err = n.errorOf(c); err != nil {
			break
		}
		n.Tick()
		n.settle()
	}
	return accepted, err
}

func (n *node) kilobyteCall(by entity.Caller) *entity.Call {
	return n.callBy(by, &DoRequest{CounterId: 1, Acts: []*Act{Say(kilobyte)}})
}

func TestDailyBudget_CountsEveryKindOfWrite(t *testing.T) {
	for name, c := range map[string]struct {
		act  *Act
		most int
	}{
		"events":        {Say(kilobyte), 16},
		"edits":         {Revise(1, kilobyte), 16},
		"rows":          {Write(50), 16},
		"timers":        {Later("t", 1<<50, Say(kilobyte)), 16},
		"tells":         {To(2, Write(50)), 16},
		"timers' work":  {Later("t", 0, Write(50)), 16},
		"continuations": {GoOn(To(2, Say(kilobyte))), 6},
	} {
		n := newBudgetNode(t, 16<<10, 0)
		first := n.call(&DoRequest{CounterId: 1, RequestId: "first", Acts: []*Act{Say("x")}})
		n.errorOf(first)
		flood := n.call(&DoRequest{CounterId: 1, Acts: []*Act{c.act}})
		if got, err := n.repeatUntilRefused(flood); got == 0 || got > c.most || !errors.Is(err, errDailyStorageLimit) {
			t.Errorf("%s: %d were accepted, want 1 to %d; then %v", name, got, c.most, err)
		}
		for what, call := range map[string]*entity.Call{
			"a retry":                    first,
			"a command without a change": n.call(&DoRequest{CounterId: 1, Acts: []*Act{Get("a")}}),
			"another user":               n.kilobyteCall(n.caller("acme", "bob")),
			"the server, for the user":   n.kilobyteCall(entity.UserCaller(n.tenant("acme"), "ann", "")),
		} {
			if err := n.errorOf(call); err != nil {
				t.Errorf("%s: %s: %v", name, what, err)
			}
		}
		if n.errorOf(n.kilobyteCall(entity.KeyCaller(n.tenant("acme"), "backend", "ann"))) == nil {
			t.Errorf("%s: a server key bypasses the user's budget", name)
		}
		n.pass(12 * time.Hour)
		if n.errorOf(flood) != nil {
			t.Errorf("%s: still refused on the next day", name)
		}
	}
}

func TestDailyBudget_SharesTenantBudget(t *testing.T) {
	const tenant = 256 << 10
	n := newBudgetNode(t, 1<<30, tenant)
	n.errorOf(n.call(&DoRequest{CounterId: 1, Acts: []*Act{To(2, Say(strings.Repeat("x", tenant)))}}))
	if got := n.BudgetUsage(n.tenant("acme"))[resourceWrites].Bytes; got != tenant/tenantShares {
		t.Errorf("one account has used %d of the tenant's bytes, want %d", got, tenant/tenantShares)
	}
	for user := range 200 { // Far more than the last share could hold.
		accepted, err := n.repeatUntilRefused(n.kilobyteCall(n.caller("acme", fmt.Sprint("u", user))))
		if user >= 2 && (accepted != 1 || !errors.Is(err, errTenantDailyStorageLimit)) {
			t.Fatalf("user %d wrote %d KiB after the tenant's budget was used up, want 1; then %v", user, accepted, err)
		}
	}
	if err := n.errorOf(n.kilobyteCall(n.caller("zeta", "ann"))); err != nil {
		t.Errorf("another tenant: %v", err)
	}
	if top := n.BudgetUsage(n.tenant("acme"))[resourceWrites].Top; len(top) != maxTopWriters || top[0].User != n.caller("acme", "ann").Number {
		t.Errorf("Top = %v, want %d accounts with ann first", top, maxTopWriters)
	}
}

// budgetFixture drives a dailyBudget with the default limits, without running commands.
type budgetFixture struct {
	*dailyBudget
	stored int64
}

func newBudgetFixture(developer uint64, headroom func(bool) int64) *budgetFixture {
	p, _ := policy.Profile("chatters")
	r := &Replica{Config: Config{Headroom: headroom}}
	return &budgetFixture{dailyBudget: r.dailyBudgetOf(&tenancy.Tenant{Policy: &p, Developer: developer}, nil)}
}

var (
	ordinaryMethod = &entity.Method{}
	largeWrite     = entity.Outcome{Writes: []entity.Write{{Val: make([]byte, 16<<10)}}}
)

// write stores 16 KiB, and reports whether that was allowed.
func (f *budgetFixture) write(m *entity.Method, user, device string) bool {
	call := &entity.Call{Method: m, Caller: entity.UserCaller(1, user, device)}
	if a := f.allowance(call, time.Time{}); a.CommandErr != nil || a.WriteErr != nil {
		return false
	}
	f.charge(&Job{call: call}, &largeWrite, time.Time{})
	f.stored += 16 << 10
	return true
}

// flood writes until it is refused, and returns the bytes that it stored.
func (f *budgetFixture) flood(m *entity.Method, user, device string) int64 {
	before := f.stored
	for f.write(m, user, device) {
	}
	return f.stored - before
}

func TestDailyBudget_FreeAccountsCannotStopOrdinaryUse(t *testing.T) {
	f := newBudgetFixture(0, nil)
	for range 64 { // More than light use, before the attack.
		f.write(ordinaryMethod, "ann", "phone")
	}
	for i := range 5000 {
		f.flood(ordinaryMethod, fmt.Sprint("eve", i), "phone")
	}
	for _, user := range []string{"ann", "new"} {
		if got := f.flood(ordinaryMethod, user, "phone"); got != 256<<10 {
			t.Errorf("%s could write %d bytes, want 256 KiB", user, got)
		}
	}
	for i := range 5000 {
		f.release(entity.UserNumber(1, fmt.Sprint("eve", i)), time.Time{})
	}
	if !f.write(ordinaryMethod, "ann", "phone") || f.write(ordinaryMethod, "eve0", "phone") {
		t.Error("after the attackers' budgets were released, want ann to be accepted and eve0 to be refused")
	}
}

func TestDailyBudget_BoundsExemptMethods(t *testing.T) {
	f := newBudgetFixture(0, nil)
	f.flood(ordinaryMethod, "ann", "phone")
	signOut := &entity.Method{BudgetExempt: true, Urgent: true}
	if got := f.flood(signOut, "ann", "stolen"); got != graceBytes+smallGraceBytes {
		t.Errorf("one device stored %d bytes, want %d", got, graceBytes+smallGraceBytes)
	}
	if !f.write(signOut, "ann", "phone") {
		t.Error("a stolen device has blocked an urgent method")
	}
	before := f.stored
	for i := range 1000 {
		if f.flood(&entity.Method{BudgetExempt: true}, "ann", "phone") == 0 {
			t.Fatal("a flood of other methods has blocked an exempt method")
		}
		f.flood(signOut, "ann", fmt.Sprint("device", i))
	}
	if got, most := f.stored-before, int64(maxAccountGrace+(1000+maxGraceKeys)*smallGraceBytes); got > most {
		t.Errorf("1,000 methods and devices stored %d bytes, want at most %d", got, most)
	}
}

func TestDailyBudget_AppsCannotFillDisk(t *testing.T) {
	const disk = 2 << 30
	var apps []*budgetFixture
	headroom := func(bool) int64 {
		free := int64(disk)
		for _, app := range apps {
			free -= app.stored
		}
		return free
	}
	for range 5 {
		app := newBudgetFixture(1, headroom)
		apps = append(apps, app)
		for i := range 2000 {
			app.flood(ordinaryMethod, fmt.Sprint("u", i), "phone")
		}
	}
	if headroom(true) < disk/4 {
		t.Errorf("five apps left %d bytes of headroom, want at least a quarter", headroom(true))
	}
	if got := newBudgetFixture(2, headroom).flood(ordinaryMethod, "ann", "phone"); got != 16<<20 {
		t.Errorf("a user of another app could write %d bytes, want 16 MiB", got)
	}

	app := newBudgetFixture(1, func(bool) int64 { return 0 })
	report := &entity.Method{BudgetExempt: true}
	for i := range 5000 {
		app.flood(report, fmt.Sprint("u", i), "phone")
	}
	if app.stored > 8*minTenantBytes {
		t.Errorf("without headroom, an app's accounts stored %d bytes, want at most %d", app.stored, 8*minTenantBytes)
	}
}

func TestDailyBudget_SharesMessageQuota(t *testing.T) {
	f := newBudgetFixture(1, nil)
	tenancy.MessagesPerDay.Set(f.policy, 10_000)
	bot := &entity.Call{Method: ordinaryMethod, Caller: entity.BotCaller(1, "bot~eve_bot", "eve")}
	f.charge(&Job{call: bot}, &entity.Outcome{Writes: largeWrite.Writes, Usage: entity.Usage{Messages: 2500}}, time.Time{})
	for caller, want := range map[entity.Caller]*entity.Error{
		entity.UserCaller(1, "eve", "phone"):  errDailyMessageLimit,
		entity.UserCaller(1, "ann", "phone"):  nil,
		entity.KeyCaller(1, "backend", "eve"): nil,
	} {
		if got := f.allowance(&entity.Call{Method: ordinaryMethod, Caller: caller}, time.Time{}).MessageErr; got != want {
			t.Errorf("%v: MessageErr = %v, want %v", caller, got, want)
		}
	}
}

func TestDailyBudget_CountsBackgroundWorkOfApps(t *testing.T) {
	f := newBudgetFixture(1, nil)
	f.charge(&Job{tell: &entity.Tell{}}, &largeWrite, time.Time{})
	if got := f.total[resourceWrites]; got != 16<<10 {
		t.Errorf("total = %d, want 16 KiB", got)
	}
}

func TestDailyBudget_EvictionKeepsLargeAccounts(t *testing.T) {
	b := &dailyBudget{policy: &policy.Policy{}}
	j := &Job{call: &entity.Call{Method: ordinaryMethod, Caller: entity.UserCaller(1, "ann", "phone")}}
	out := &entity.Outcome{Writes: []entity.Write{{Key: []byte("k")}}, UploadBytes: 1 << 20}
	ann := j.call.Caller.Number
	for range maxTrackedAccounts + 1 {
		b.charge(j, out, time.Time{})
		j.call.Caller.Number = j.call.Caller.Number + 1
		out.UploadBytes = 0
	}
	if _, kept := b.accounts[ann]; !kept || len(b.accounts) != 1 {
		t.Errorf("%d accounts are tracked, want only the large one (kept: %t)", len(b.accounts), kept)
	}
}

func TestDailyBudget_IsSetInProductionProfiles(t *testing.T) {
	for _, name := range policy.ProfileNames() {
		p, _ := policy.Profile(name)
		for _, r := range resources {
			if limited := r.account.Of(&p) > 0 && r.tenant.Of(&p) > 0; limited == (name == "dev" || name == "bench") {
				t.Errorf("profile %s limits %s: %t", name, r.name, limited)
			}
		}
	}
}

func BenchmarkDailyBudget(b *testing.B) {
	p, _ := policy.Profile("chatters")
	budget := &dailyBudget{policy: &p}
	now := time.Now()
	j := &Job{call: &entity.Call{Method: &entity.Method{}, Caller: entity.UserCaller(1, "ann", "phone")}}
	out := &entity.Outcome{Writes: make([]entity.Write, 1)}
	for b.Loop() {
		budget.allowance(j.call, now)
		budget.charge(j, out, now)
	}
}
