package ratelimit

import (
	"fmt"
	"net"
	"net/netip"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// oneASecond returns a policy that allows one request per second, with a burst of 3.
func oneASecond() *policy.Policy {
	p := &policy.Policy{}
	RequestsPerMinute.Set(p, 60)
	RequestBurst.Set(p, 3)
	return p
}

func TestRequests_EnforcesRate(t *testing.T) {
	start := time.Unix(1_700_000_000, 0)
	p := oneASecond()
	steps := []struct {
		at   time.Duration
		user uint64
		wait time.Duration
	}{
		{0, 1, 0}, {0, 1, 0}, {0, 1, 0},
		{0, 1, time.Second},
		{0, 2, 0}, // Another user has their own bucket.
		{400 * time.Millisecond, 1, 600 * time.Millisecond},
		{time.Second, 1, 0},
		{time.Second, 1, time.Second},
		{time.Hour, 1, 0}, {time.Hour, 1, 0}, {time.Hour, 1, 0}, // After a pause there are never more tokens than the burst.
		{time.Hour, 1, time.Second},
	}
	l := NewRequests(new(tenancy.Registry))
	for i, s := range steps {
		if got := l.Take(User{1, s.user}, p, start.Add(s.at)); got != s.wait {
			t.Errorf("step %d: wait = %v, want %v", i, got, s.wait)
		}
	}
	for range 100 {
		if got := l.Take(User{1, 3}, &policy.Policy{}, start); got != 0 {
			t.Fatalf("wait = %v without a limit, want 0", got)
		}
	}
}

func TestCache_KeepsRecentKeysWithinLimit(t *testing.T) {
	c := NewCache[int, int](100)
	c.Put(-1, 7)
	for i := range 10_000 {
		c.Put(i, i)
		if got := c.Get(-1); got != 7 {
			t.Fatalf("after %d: get(-1) = %d, want 7, because it is used in every step", i, got)
		}
		if got := len(c.young) + len(c.old); got > 100 {
			t.Fatalf("after %d: %d keys, want at most 100", i, got)
		}
	}
	if got := c.Get(0); got != 0 {
		t.Errorf("get(0) = %d, want 0, because the key was dropped", got)
	}
	if got := c.Get(9_999); got != 9_999 {
		t.Errorf("get(9999) = %d, want 9999", got)
	}
}

func TestAddressOf(t *testing.T) {
	cases := map[string]string{
		"192.0.2.7:80":             "192.0.2.7/32",
		"[::ffff:192.0.2.7]:80":    "192.0.2.7/32",
		"[2001:db8:1:2:3::4]:80":   "2001:db8:1:2::/64",
		"[2001:db8:1:2:ffff::]:80": "2001:db8:1:2::/64",
		"[fe80::1%lo]:80":          "fe80::/64",
	}
	for address, want := range cases {
		a, err := net.ResolveTCPAddr("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		if got := AddressOf(PeerOf(a)).String(); got != want {
			t.Errorf("AddressOf(%s) = %s, want %s", address, got, want)
		}
	}
	if got := AddressOf(PeerOf(&net.UnixAddr{})); got.IsValid() {
		t.Errorf("AddressOf(unix) = %v, want none", got)
	}
}

func TestAddresses_LimitsConnections(t *testing.T) {
	of := netip.MustParseAddr
	a := NewAddresses(2)
	for _, c := range []struct {
		ip   string
		want bool
	}{
		{"192.0.2.1", true},
		{"192.0.2.1", true},
		{"192.0.2.1", false},
		{"192.0.2.2", true},
		{"2001:db8::1", true},
		{"2001:db8::2", true},
		{"2001:db8::3", false},
	} {
		if got := a.Take(AddressOf(of(c.ip))); got != c.want {
			t.Errorf("Take(%s) = %v, want %v", c.ip, got, c.want)
		}
	}
	a.Release(AddressOf(of("192.0.2.1")))
	if !a.Take(AddressOf(of("192.0.2.1"))) {
		t.Error("a released connection still counts")
	}
	for range 2 {
		a.Release(AddressOf(of("192.0.2.1")))
		a.Release(AddressOf(of("2001:db8::9")))
	}
	a.Release(AddressOf(of("192.0.2.2")))
	if len(a.open) != 0 {
		t.Errorf("%d addresses without a connection are kept", len(a.open))
	}
	for range 5 {
		if !a.Take(AddressOf(PeerOf(&net.UnixAddr{}))) {
			t.Error("a connection without an address was refused")
		}
	}
}

func TestAddresses_LimitsIPv6Site(t *testing.T) {
	a := NewAddresses(2)
	taken := 0
	for i := range 100 {
		if a.Take(AddressOf(netip.MustParseAddr(fmt.Sprintf("2001:db8:0:%x::1", i)))) {
			taken++
		}
	}
	if taken != 2*siteFactor {
		t.Errorf("one /48 network got %d connections, want %d", taken, 2*siteFactor)
	}
	if !a.Take(AddressOf(netip.MustParseAddr("2001:db8:1::1"))) {
		t.Error("another /48 network was refused")
	}
}

func TestRequests_LimitsMemory(t *testing.T) {
	r := NewRequests(new(tenancy.Registry))
	ann := limiter.Party{Tenant: 1, Account: 1}
	bob := limiter.Party{Tenant: 1, Account: 2}
	lease, err := r.ReserveMemory(ann, MaxInFlightBytesPerUser)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.ReserveMemory(ann, 0); err != errTooManyRequestsInFlight {
		t.Errorf("a user who holds too much gets %v, want %v", err, errTooManyRequestsInFlight)
	}
	if _, err := r.ReserveMemory(bob, 0); err != nil {
		t.Errorf("another user gets %v", err)
	}
	lease.Release()
	if _, err := r.ReserveMemory(ann, 0); err != nil {
		t.Errorf("a user whose request was answered gets %v", err)
	}
}

// Ordinary requests cost one token. An expensive one delays the requests after it.
func TestRequests_ChargesForCost(t *testing.T) {
	start := time.Unix(1_700_000_000, 0)
	now := func() time.Time { return start }
	p := oneASecond()
	l := NewRequests(new(tenancy.Registry))
	for _, c := range []struct {
		rows, bytes int
		wait        time.Duration
	}{
		{rowsPerToken - 1, bytesPerToken - 1, 0},           // The first and the second of three tokens.
		{rowsPerToken, 2 * bytesPerToken, 3 * time.Second}, // The third token, and a debt of two.
		{1 << 40, 0, maxDebt},                              // The debt is bounded.
	} {
		l.Take(User{1, 1}, p, start)
		l.Charge(User{1, 1}, p, entity.Result{Rows: c.rows, Bytes: c.bytes}, now)
		if got := l.Take(User{1, 1}, p, start); got != c.wait {
			t.Errorf("after %d rows and %d bytes: wait = %v, want %v", c.rows, c.bytes, got, c.wait)
		}
	}
	l.Charge(User{1, 2}, &policy.Policy{}, entity.Result{Rows: 1 << 40}, now)
	if got := l.Take(User{1, 2}, &policy.Policy{}, start); got != 0 {
		t.Errorf("wait = %v without a limit, want 0", got)
	}
}

func TestRequests_ChargesPerMessage(t *testing.T) {
	now := func() time.Time { return time.Unix(1_700_000_000, 0) }
	for done, waits := range map[entity.Result]bool{
		{Effects: 3, Written: 50_000, Took: freeTime}: false, {Effects: 100}: true, {Written: 240_000}: true, {Took: 100 * time.Millisecond}: true,
	} {
		l := NewRequests(new(tenancy.Registry))
		p := oneASecond()
		for range 3 {
			l.Charge(User{1, 1}, p, done, now)
		}
		if got := l.Take(User{1, 1}, p, now()); (got > 0) != waits {
			t.Errorf("after %+v: wait = %v, want one: %v", done, got, waits)
		}
	}
}
