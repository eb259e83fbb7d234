package auth

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/entity"
)

func TestCache_TokensExpire(t *testing.T) {
	fx := newFixture(t)
	c := NewCache(fx.verifier, 8)
	token := fx.good(t)
	first, lease, err := c.Verify(token, netip.Addr{})
	if err != nil {
		t.Fatal(err)
	}
	again, leaseAgain, err := c.Verify(token, netip.Addr{})
	if err != nil || again != first || !leaseAgain.Expires.Equal(lease.Expires) {
		t.Errorf("the second answer is %+v, %v, %v; want %+v, %v", again, leaseAgain, err, first, lease)
	}
	fx.now = lease.Expires.Add(entity.TokenLeeway.Of(&fx.policy))
	for range 2 {
		if _, _, err := c.Verify(token, netip.Addr{}); err != ErrExpired {
			t.Errorf("an expired token: %v, want ErrExpired", err)
		}
	}
	if n := len(c.byHash); n != 0 {
		t.Errorf("the cache still has %d expired tokens", n)
	}
}

func TestCache_EvictsLeastRecent(t *testing.T) {
	fx := newFixture(t)
	c := NewCache(fx.verifier, 2)
	tokens := make([]string, 3)
	for i := range tokens {
		tokens[i] = fx.good(t, "sub", fmt.Sprint("user", i))
	}
	verify := func(i int) {
		t.Helper()
		if caller, _, err := c.Verify(tokens[i], netip.Addr{}); err != nil || caller.User != fmt.Sprint("user", i) {
			t.Fatalf("caller = %+v, %v", caller, err)
		}
	}
	verify(0)
	verify(1)
	verify(0)
	verify(2) // Evicts token 1.
	if n := ringOf(t, c); len(c.byHash) != 2 || n != 2 {
		t.Fatalf("%d and %d tokens, want 2", len(c.byHash), n)
	}
	// With a verifier that has no keys, only cached tokens are accepted.
	clear(fx.tenants)
	verify(0)
	verify(2)
	if _, _, err := c.Verify(tokens[1], netip.Addr{}); err == nil {
		t.Error("the least recently used token is still in the cache")
	}
}

func TestCache_Concurrent(t *testing.T) {
	fx := newFixture(t)
	c := NewCache(fx.verifier, 4)
	tokens := make([]string, 8)
	for i := range tokens {
		tokens[i] = fx.good(t, "sub", fmt.Sprint("user", i))
	}
	var all sync.WaitGroup
	for g := range 4 {
		all.Go(func() {
			for i := range 40 {
				n := (i + g) % len(tokens)
				caller, lease, err := c.Verify(tokens[n], netip.Addr{})
				if err != nil || caller.User != fmt.Sprint("user", n) || !lease.Expires.Equal(start.Add(time.Hour)) {
					t.Errorf("caller = %+v, %v, %v", caller, lease, err)
				}
			}
		})
	}
	all.Wait()
	if n := ringOf(t, c); len(c.byHash) > 4 || len(c.byHash) != n {
		t.Errorf("%d and %d tokens, want at most 4", len(c.byHash), n)
	}
}

// ringOf returns the length of the cache's circular LRU list, and checks its links in both directions.
func ringOf(t *testing.T, c *Cache) (n int) {
	t.Helper()
	if c.recent == noEntry {
		return 0
	}
	for i := c.recent; n == 0 || i != c.recent; i = c.entries[i].after {
		if c.entries[c.entries[i].after].before != i || c.byHash[c.entries[i].hash] != i || n > len(c.entries) {
			t.Fatalf("the links or the hash of entry %d are wrong", i)
		}
		n++
	}
	return n
}

func TestCache_RingOrder(t *testing.T) {
	c := NewCache(nil, 5)
	var want []byte // the most recent first
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		token := byte(rng.IntN(9))
		hash := tokenHash{token}
		at := bytes.IndexByte(want, token)
		switch rng.IntN(3) {
		case 0:
			c.forget(hash)
			if at >= 0 {
				want = slices.Delete(want, at, at+1)
			}
		case 1:
			if _, ok := c.lookup(hash); ok != (at >= 0) {
				t.Fatalf("token %d is in the cache: %v, want %v", token, ok, at >= 0)
			}
			if at >= 0 {
				want = append([]byte{token}, slices.Delete(want, at, at+1)...)
			}
		default:
			c.remember(cacheEntry{hash: hash})
			if at < 0 {
				want = append([]byte{token}, want[:min(len(want), 4)]...)
			}
		}
		var got []byte
		for i, n := c.recent, ringOf(t, c); n > 0; i, n = c.entries[i].after, n-1 {
			got = append(got, c.entries[i].hash[0])
		}
		if !bytes.Equal(got, want) {
			t.Fatalf("the ring is %v, want %v", got, want)
		}
	}
}

func TestCache_LimitsInvalidTokensPerNetworkAndTenant(t *testing.T) {
	fx := newFixture(t)
	fx.verifier.steady = func() time.Time { return start }
	c := NewCache(fx.verifier, DefaultCacheSize)
	attacker := netip.MustParseAddr("2001:db8:0:1::1")
	sameSite := netip.MustParseAddr("2001:db8:0:2::1")
	for i := range 2 * failureRate.Burst { // Valid tokens do not count toward the limit on failures.
		if _, _, err := c.Verify(sign(t, jwt.SigningMethodHS256, fx.secret, claims("sub", fmt.Sprint("user", i))), attacker); err != nil {
			t.Fatal(err)
		}
	}
	forged := sign(t, jwt.SigningMethodEdDSA, fx.beta, claims())
	for range failureRate.Burst {
		if _, _, err := c.Verify(forged, attacker); err.Reason != "token_signature_invalid" {
			t.Fatalf("within the limit: %v", err)
		}
	}
	for _, test := range []struct {
		name, token string
		from        netip.Addr
		want        *entity.Error
	}{
		{"another forged token", forged, sameSite, ErrTooManyInvalidTokens},
		{"a token that is costly to check", fx.good(t), attacker, ErrTooManyInvalidTokens},
		{"an HS256 token", sign(t, jwt.SigningMethodHS256, fx.secret, claims()), attacker, nil},
		{"another tenant's token", sign(t, jwt.SigningMethodEdDSA, fx.beta, claims("tenant", "beta")), attacker, nil},
		{"another network", fx.good(t), netip.MustParseAddr("2001:db8:1::1"), nil},
	} {
		if _, _, err := c.Verify(test.token, test.from); err != test.want {
			t.Errorf("%s: error = %v, want %v", test.name, err, test.want)
		}
	}
}
