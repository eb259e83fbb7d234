package auth

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

// start is the current time at the beginning of each test.
var start = time.Unix(1_800_000_000, 0)

// fixture has two tenants with keys of every type. Tenant alpha has an audience.
type fixture struct {
	tenants  map[string]*Tenant
	now      time.Time
	verifier *Verifier
	policy   policy.Policy

	alpha, beta, named ed25519.PrivateKey // named is alpha's key with the ID "rotated"
	secret             []byte             // alpha's, for HS256
	rsa                *rsa.PrivateKey    // beta's, key id "r"
	ec                 *ecdsa.PrivateKey  // beta's, key id "e"
}

// rsaKey is generated only once, because that is slow.
var rsaKey = sync.OnceValue(func() *rsa.PrivateKey {
	key, err := rsa.GenerateKey(rand.Reader, minRSABits)
	if err != nil {
		panic(err)
	}
	return key
})

func newFixture(t testing.TB) *fixture {
	t.Helper()
	pol, ok := policy.Profile("kaliu")
	if !ok {
		t.Fatal("no profile kaliu")
	}
	fx := &fixture{now: start, policy: pol, secret: []byte(strings.Repeat("s3cret! ", 4)), rsa: rsaKey()}
	for _, key := range []*ed25519.PrivateKey{&fx.alpha, &fx.beta, &fx.named} {
		_, private, err := ed25519.GenerateKey(rand.Reader)
		must(t, err)
		*key = private
	}
	var err error
	fx.ec, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)

	secret, err := SecretKey(fx.secret)
	must(t, err)
	rotated := OwnKey(fx.named)
	rotated.ID = "rotated"
	r, err := publicKey("r", fx.rsa.Public())
	must(t, err)
	e, err := publicKey("e", fx.ec.Public())
	must(t, err)
	fx.tenants = map[string]*Tenant{}
	fx.verifier = NewVerifier(func(name string) *Tenant { return fx.tenants[name] }, func() time.Time { return fx.now })
	for _, tenant := range []Tenant{
		{Name: "alpha", Number: 1, Audience: "kith", Keys: []Key{OwnKey(fx.alpha), rotated, secret}, Policy: &fx.policy},
		{Name: "beta", Number: 2, Keys: []Key{OwnKey(fx.beta), r, e}, Policy: &fx.policy},
	} {
		fx.put(t, tenant)
	}
	return fx
}

// put adds or replaces a tenant, and returns the number of revoked keys.
func (fx *fixture) put(t testing.TB, tenant Tenant) int {
	t.Helper()
	old := cmp.Or(fx.tenants[tenant.Name], &Tenant{})
	next, err := NewTenant(tenant, old)
	must(t, err)
	fx.tenants[tenant.Name] = next
	return old.Retire(next)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// claims returns valid claims for tenant alpha, with changes: pairs of name and value. A
// nil value removes the claim.
func claims(changes ...any) jwt.MapClaims {
	c := jwt.MapClaims{
		"sub": "ann", "tenant": "alpha", "device": "phone", "aud": "kith",
		"iat": start.Unix(), "exp": start.Add(time.Hour).Unix(),
	}
	for i := 0; i < len(changes); i += 2 {
		name := changes[i].(string)
		c[name] = changes[i+1]
		if c[name] == nil {
			delete(c, name)
		}
	}
	return c
}

// sign makes a token with header fields: pairs of name and value.
func sign(t testing.TB, method jwt.SigningMethod, key any, c jwt.MapClaims, header ...any) string {
	t.Helper()
	token := jwt.NewWithClaims(method, c)
	for i := 0; i < len(header); i += 2 {
		token.Header[header[i].(string)] = header[i+1]
	}
	text, err := token.SignedString(key)
	must(t, err)
	return text
}

func (fx *fixture) good(t testing.TB, changes ...any) string {
	return sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims(changes...))
}

// A birth date that has only a year is treated as December 31, which gives the youngest possible age.
func TestVerify_BirthDate(t *testing.T) {
	fx := newFixture(t)
	c := NewCache(fx.verifier, 8)
	for date, want := range map[any]uint32{nil: 0, "": 0, "2001-05-31": 20010531, "2001": 20011231, "0000-05-31": 0, "0000": 0} {
		token := fx.good(t, "birthdate", date)
		for range 2 { // The second result comes from the cache.
			if _, lease, err := c.Verify(token, netip.Addr{}); err != nil || lease.Born != want {
				t.Errorf("%q: %d, %v, want %d", date, lease.Born, err, want)
			}
		}
	}
	for _, date := range []any{"2001-02-29", "31.05.2001", "today", 2001} {
		if _, _, err := c.Verify(fx.good(t, "birthdate", date), netip.Addr{}); err == nil || !strings.Contains(err.Msg, "birthdate") {
			t.Errorf("%v: %v, want an error about birthdate", date, err)
		}
	}
}

func TestVerify_PhoneNumber(t *testing.T) {
	fx := newFixture(t)
	c := NewCache(fx.verifier, 8)
	for _, test := range []struct {
		number, verified any
		want             uint64
	}{
		{"+4915112345678", true, 4915112345678},
		{"+4915112345678", false, 0},
		{"+4915112345678", nil, 0},
		{"+4915112345678", "true", 0},
		{"4915112345678", true, 0},
		{"+0915112345678", true, 0},
		{"++915112345678", true, 0},
		{"+49 (0151) 12345678", true, 4915112345678},
		{"+1234567890123456", true, 0},
		{"+123", true, 0},
		{"+", true, 0},
		{4915112345678, true, 0},
	} {
		token := fx.good(t, "phone_number", test.number, "phone_number_verified", test.verified)
		for range 2 { // The second result comes from the cache.
			if _, lease, err := c.Verify(token, netip.Addr{}); err != nil || lease.Phone != test.want {
				t.Errorf("%v, verified %v: %d, %v, want %d", test.number, test.verified, lease.Phone, err, test.want)
			}
		}
	}
}

func TestVerify_AllAlgorithms(t *testing.T) {
	fx := newFixture(t)
	beta := claims("tenant", "beta")
	for name, token := range map[string]string{
		"EdDSA":                  fx.good(t),
		"EdDSA with a key id":    sign(t, jwt.SigningMethodEdDSA, fx.named, claims(), "kid", "rotated"),
		"a key without an id":    sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims(), "kid", "as its issuer says"),
		"HS256":                  sign(t, jwt.SigningMethodHS256, fx.secret, claims()),
		"RS256":                  sign(t, jwt.SigningMethodRS256, fx.rsa, beta, "kid", "r"),
		"RS256, the only one":    sign(t, jwt.SigningMethodRS256, fx.rsa, beta),
		"ES256":                  sign(t, jwt.SigningMethodES256, fx.ec, beta, "kid", "e"),
		"a list of audiences":    fx.good(t, "aud", []string{"other", "kith"}),
		"not before now":         fx.good(t, "nbf", start.Unix()),
		"a clock 20 s ahead":     fx.good(t, "iat", start.Add(20*time.Second).Unix()),
		"expired 20 s ago":       fx.good(t, "exp", start.Add(-20*time.Second).Unix()),
		"a fraction of a second": fx.good(t, "exp", float64(start.Unix())+60.5),
		"claims of the app":      fx.good(t, "Sub", "bob", "roles", []string{"x"}, "TENANT", "beta"),
	} {
		caller, lease, err := fx.verifier.Verify(token)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		want := entity.Caller{Tenant: caller.Tenant, User: "ann", Number: entity.UserNumber(caller.Tenant, "ann"), Device: "phone"}
		if caller != want || caller.Tenant == 0 {
			t.Errorf("%s: caller = %+v, want %+v", name, caller, want)
		}
		if d := lease.Expires.Sub(start); d < -time.Minute || d > time.Hour {
			t.Errorf("%s: expires %v from now", name, d)
		}
	}
}

// If the server's clock may be behind, valid tokens must still be accepted, and expired
// ones must stay expired.
func TestVerify_UncertainClock(t *testing.T) {
	fx := newFixture(t)
	fx.verifier.Latest = func() time.Time { return start.AddDate(0, 1, 0) }
	today := start.AddDate(0, 1, 0)
	for name, c := range map[string]struct {
		token string
		valid bool
	}{
		"valid at the current time": {fx.good(t), true},
		"valid at the latest time":  {fx.good(t, "iat", today.Unix(), "exp", today.Add(time.Hour).Unix()), true},
		"expired at both":           {fx.good(t, "exp", start.Add(-time.Hour).Unix()), false},
		"not yet valid at either":   {fx.good(t, "iat", today.Add(time.Hour).Unix(), "exp", today.Add(2*time.Hour).Unix()), false},
	} {
		if _, _, err := fx.verifier.Verify(c.token); (err == nil) != c.valid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestVerify_TenantMustMatchKey(t *testing.T) {
	fx := newFixture(t)
	token := sign(t, jwt.SigningMethodEdDSA, fx.beta, claims("tenant", "beta"))
	caller, _, err := fx.verifier.Verify(token)
	if err != nil || caller.Tenant != 2 {
		t.Fatalf("caller = %+v, %v; want tenant 2", caller, err)
	}
	for _, forged := range []string{
		sign(t, jwt.SigningMethodEdDSA, fx.beta, claims()),
		sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims("tenant", "beta")),
	} {
		if _, _, err := fx.verifier.Verify(forged); err == nil || err.Reason != "token_signature_invalid" {
			t.Errorf("a token of one tenant with the key of the other: %v", err)
		}
	}
}

func TestVerify_DefaultsToOnlyTenant(t *testing.T) {
	fx := newFixture(t)
	fx.put(t, Tenant{Number: 7, Keys: []Key{OwnKey(fx.alpha)}, Policy: &fx.policy})
	caller, _, refused := fx.verifier.Verify(fx.good(t, "tenant", nil))
	if refused != nil || caller.Tenant != 7 {
		t.Errorf("caller = %+v, %v; want tenant 7", caller, refused)
	}
}

func TestVerify_Expired(t *testing.T) {
	fx := newFixture(t)
	token := fx.good(t)
	fx.now = start.Add(time.Hour + entity.TokenLeeway.Of(&fx.policy) - time.Second)
	if _, _, err := fx.verifier.Verify(token); err != nil {
		t.Errorf("within the leeway: %v", err)
	}
	fx.now = start.Add(time.Hour + entity.TokenLeeway.Of(&fx.policy))
	if _, _, err := fx.verifier.Verify(token); err != ErrExpired {
		t.Errorf("after the leeway: %v, want ErrExpired", err)
	}
	forged := token[:len(token)-8] + "AAAAAAAA"
	if _, _, err := fx.verifier.Verify(forged); err == nil || err == ErrExpired {
		t.Errorf("expired and forged: %v, want another error than ErrExpired", err)
	}
}

// publicPEM returns a public key in PEM.
func publicPEM(t testing.TB, public any) []byte {
	der, err := x509.MarshalPKIXPublicKey(public)
	must(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
}

// raw makes a token from parts, which may be invalid.
func raw(header, payload, signature string) string {
	e := base64.RawURLEncoding.EncodeToString
	return e([]byte(header)) + "." + e([]byte(payload)) + "." + e([]byte(signature))
}

// badTokens returns invalid tokens, keyed by a description of the defect.
func badTokens(t testing.TB, fx *fixture) map[string]string {
	body := func(c jwt.MapClaims) string {
		b, err := json.Marshal(c)
		must(t, err)
		return string(b)
	}
	good := fx.good(t)
	ok := body(claims())
	parts := strings.Split(good, ".")
	other := sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims("sub", "bob"))
	const head = `{"alg":"EdDSA","typ":"JWT"}`
	in := func(d time.Duration) int64 { return start.Add(d).Unix() }
	bad := map[string]string{
		"empty":                      "",
		"one part":                   "x",
		"two parts":                  parts[0] + "." + parts[1],
		"four parts":                 good + ".x",
		"only dots":                  "..",
		"a Bearer prefix":            "Bearer " + good,
		"a newline at the end":       good + "\n",
		"a newline within":           good[:50] + "\n" + good[50:],
		"a zero byte":                good + "\x00",
		"padding":                    good + "==",
		"no signature":               parts[0] + "." + parts[1] + ".",
		"another's signature":        parts[0] + "." + parts[1] + "." + strings.Split(other, ".")[2],
		"another's payload":          parts[0] + "." + strings.Split(other, ".")[1] + "." + parts[2],
		"half a signature":           good[:len(good)-40],
		"twice the signature":        good + parts[2],
		"standard base64":            parts[0] + "." + parts[1] + "." + strings.Repeat("+/", 43),
		"too long":                   good + strings.Repeat("A", MaxTokenBytes),
		"not UTF-8":                  "\xff\xfe.\xff.\xff",
		"header is no JSON":          raw("header", ok, "s"),
		"header is null":             raw("null", ok, "s"),
		"header is a list":           raw("[]", ok, "s"),
		"no alg":                     raw("{}", ok, "s"),
		"alg is a number":            raw(`{"alg":1}`, ok, "s"),
		"alg is a list":              raw(`{"alg":["EdDSA"]}`, ok, "s"),
		"alg none":                   raw(`{"alg":"none"}`, ok, ""),
		"alg None":                   raw(`{"alg":"None"}`, ok, ""),
		"alg none, signed":           raw(`{"alg":"none"}`, ok, "s"),
		"alg empty":                  raw(`{"alg":""}`, ok, ""),
		"alg in lower case":          raw(`{"alg":"eddsa"}`, ok, "s"),
		"alg HS512":                  sign(t, jwt.SigningMethodHS512, fx.secret, claims()),
		"alg PS256":                  sign(t, jwt.SigningMethodPS256, fx.rsa, claims("tenant", "beta")),
		"payload is no JSON":         raw(head, "payload", "s"),
		"payload is null":            raw(head, "null", "s"),
		"payload is a list":          raw(head, "[]", "s"),
		"payload is very deep":       raw(head, strings.Repeat("[", 3000), "s"),
		"payload is cut":             raw(head, ok[:len(ok)-1], "s"),
		"an unknown secret":          sign(t, jwt.SigningMethodHS256, []byte(strings.Repeat("guess", 8)), claims()),
		"the empty secret":           sign(t, jwt.SigningMethodHS256, []byte{}, claims()),
		"HS256 with the public key":  sign(t, jwt.SigningMethodHS256, []byte(fx.alpha.Public().(ed25519.PublicKey)), claims()),
		"HS256 with the public PEM":  sign(t, jwt.SigningMethodHS256, publicPEM(t, fx.alpha.Public()), claims()),
		"HS256 with beta's RSA PEM":  sign(t, jwt.SigningMethodHS256, publicPEM(t, fx.rsa.Public()), claims("tenant", "beta")),
		"HS256 with the kid of RSA":  sign(t, jwt.SigningMethodHS256, publicPEM(t, fx.rsa.Public()), claims("tenant", "beta"), "kid", "r"),
		"kid of another algorithm":   sign(t, jwt.SigningMethodES256, fx.ec, claims("tenant", "beta"), "kid", "r"),
		"kid of another key":         sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims(), "kid", "rotated"),
		"kid is a path":              sign(t, jwt.SigningMethodHS256, []byte{}, claims(), "kid", "../../../../dev/null"),
		"kid is SQL":                 sign(t, jwt.SigningMethodHS256, []byte("x"), claims(), "kid", "' UNION SELECT 'x"),
		"kid is a number":            sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims(), "kid", 1),
		"kid is null":                sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims(), "kid", nil),
		"kid is empty":               sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims(), "kid", ""),
		"kid is long":                sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims(), "kid", strings.Repeat("k", maxKidBytes+1)),
		"a key of its own (jwk)":     sign(t, jwt.SigningMethodHS256, []byte("mine"), claims(), "jwk", map[string]string{"kty": "oct", "k": "bWluZQ"}),
		"a key elsewhere (jku)":      sign(t, jwt.SigningMethodHS256, []byte("mine"), claims(), "jku", "http://127.0.0.1/keys"),
		"unknown extensions":         sign(t, jwt.SigningMethodEdDSA, fx.alpha, claims(), "crit", []string{"b64"}, "b64", false),
		"another tenant":             fx.good(t, "tenant", "beta"),
		"no tenant of ours":          fx.good(t, "tenant", "gamma"),
		"no tenant":                  fx.good(t, "tenant", nil),
		"tenant in capitals":         fx.good(t, "tenant", "ALPHA"),
		"tenant is a number":         fx.good(t, "tenant", 1),
		"tenant is empty":            fx.good(t, "tenant", ""),
		"no audience":                fx.good(t, "aud", nil),
		"another audience":           fx.good(t, "aud", "elsewhere"),
		"audiences without ours":     fx.good(t, "aud", []string{"a", "b"}),
		"audience is a number":       fx.good(t, "aud", 1),
		"audiences of numbers":       fx.good(t, "aud", []int{1}),
		"no expiry":                  fx.good(t, "exp", nil),
		"expired":                    fx.good(t, "exp", in(-time.Minute)),
		"expired in 1970":            fx.good(t, "exp", 0),
		"expiry is negative":         fx.good(t, "exp", -1),
		"expiry is text":             fx.good(t, "exp", fmt.Sprint(in(time.Hour))),
		"expiry is a list":           fx.good(t, "exp", []int64{in(time.Hour)}),
		"expiry is beyond time":      fx.good(t, "exp", 1e300),
		"expiry in milliseconds":     fx.good(t, "exp", in(time.Hour)*1000),
		"expires too late":           fx.good(t, "exp", in(entity.TokenMaxTTL.Of(&fx.policy)+time.Hour)),
		"not valid yet":              fx.good(t, "nbf", in(time.Minute)),
		"issued in the future":       fx.good(t, "iat", in(time.Minute)),
		"not before is text":         fx.good(t, "nbf", "now"),
		"no user":                    fx.good(t, "sub", nil),
		"user is empty":              fx.good(t, "sub", ""),
		"user is a number":           fx.good(t, "sub", 42),
		"user is a list":             fx.good(t, "sub", []string{"ann"}),
		"user is long":               fx.good(t, "sub", strings.Repeat("u", entity.MaxUserIDBytes+1)),
		"user has a space":           fx.good(t, "sub", "ann b"),
		"user has a colon":           fx.good(t, "sub", "u:ann"),
		"user has a zero byte":       fx.good(t, "sub", "ann\x00"),
		"user has a newline":         fx.good(t, "sub", "ann\n"),
		"user cannot be seen":        fx.good(t, "sub", "ann\u200b"),
		"no device":                  fx.good(t, "device", nil),
		"device is empty":            fx.good(t, "device", ""),
		"device is a number":         fx.good(t, "device", 1),
		"device is long":             fx.good(t, "device", strings.Repeat("d", entity.MaxDeviceBytes+1)),
		"device has a control char.": fx.good(t, "device", "phone\x1b[2J"),
	}
	return bad
}

func TestVerify_InvalidTokens(t *testing.T) {
	fx := newFixture(t)
	bad := badTokens(t, fx)
	if len(bad) < 50 {
		t.Errorf("%d bad tokens, want at least 50", len(bad))
	}
	cache := NewCache(fx.verifier, 8)
	for name, token := range bad {
		for _, verify := range []func(string) (entity.Caller, Lease, *entity.Error){fx.verifier.Verify, withoutAddress(cache)} {
			caller, lease, err := verify(token)
			if err == nil {
				t.Errorf("%s: accepted as %+v", name, caller)
				continue
			}
			if (caller != entity.Caller{}) || lease != (Lease{}) {
				t.Errorf("%s: refused, but caller = %+v, lease = %v", name, caller, lease)
			}
			if err.Code != entity.Unauthorized || err.Msg == "" {
				t.Errorf("%s: %v %q, want unauthorized and a sentence", name, err.Code, err.Msg)
			}
			if (err == ErrExpired) != strings.HasPrefix(name, "expired") {
				t.Errorf("%s: %v", name, err)
			}
			for _, part := range strings.Split(token, ".") {
				if len(part) > 3 && strings.Contains(err.Msg, part) {
					t.Errorf("%s: %q repeats a part of the token", name, err.Msg)
				}
			}
		}
	}
	if n := len(cache.byHash); n != 0 {
		t.Errorf("the cache has %d bad tokens", n)
	}
}

func TestVerify_ErrorReasons(t *testing.T) {
	fx := newFixture(t)
	bad := badTokens(t, fx)
	for name, want := range map[string]string{
		"empty":                    "token_required",
		"alg none":                 "token_signature_invalid",
		"alg in lower case":        "token_header_invalid: alg header must be EdDSA",
		"payload is no JSON":       "token_malformed",
		"another audience":         "token_claim_invalid: aud claim",
		"no expiry":                "token_claim_invalid: exp claim is required",
		"expires too late":         "token_lifetime_too_long: 720h",
		"not valid yet":            "token_not_yet_valid: nbf claim",
		"no user":                  "token_claim_invalid: sub claim is missing or not valid: " + entity.UserIDRule,
		"no device":                "token_claim_invalid: device claim is missing or not valid: " + entity.DeviceRule,
		"no tenant":                "token_claim_invalid: tenant claim is required",
		"no tenant of ours":        "token_tenant_unknown",
		"kid of another algorithm": "token_header_invalid: alg header must match",
		"unknown extensions":       "token_header_invalid: crit header",
	} {
		reason, detail, _ := strings.Cut(want, ": ")
		if _, _, err := fx.verifier.Verify(bad[name]); err == nil || err.Reason != reason || !strings.Contains(err.Msg, detail) {
			t.Errorf("%s: %v\nwant %s", name, err, want)
		}
	}
}

func TestNewTenant_RejectsInvalidKeys(t *testing.T) {
	fx := newFixture(t)
	own, named := OwnKey(fx.alpha), OwnKey(fx.named)
	named.ID = "k"
	confused := own
	confused.Algorithm = HS256
	for name, keys := range map[string][]Key{
		"no keys":                nil,
		"the zero key":           {{}},
		"two without an id":      {own, OwnKey(fx.named)},
		"two of one id":          {named, named},
		"a public key for HS256": {confused},
	} {
		if _, err := NewTenant(Tenant{Keys: keys}, nil); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// FuzzVerify checks that Verify does not panic and accepts only signed tokens.
func FuzzVerify(f *testing.F) {
	fx := newFixture(f)
	for _, token := range badTokens(f, fx) {
		f.Add(token)
	}
	f.Fuzz(func(t *testing.T, token string) {
		if caller, _, err := fx.verifier.Verify(token); err == nil {
			t.Errorf("accepted as %+v", caller)
		} else if err.Code != entity.Unauthorized {
			t.Errorf("code = %v, want unauthorized", err.Code)
		}
	})
}

func BenchmarkVerifyEdDSA(b *testing.B) { benchmarkVerify(b, false, false) }
func BenchmarkVerifyHS256(b *testing.B) { benchmarkVerify(b, true, false) }
func BenchmarkCached(b *testing.B)      { benchmarkVerify(b, false, true) }

func withoutAddress(c *Cache) func(string) (entity.Caller, Lease, *entity.Error) {
	return func(token string) (entity.Caller, Lease, *entity.Error) { return c.Verify(token, netip.Addr{}) }
}

func benchmarkVerify(b *testing.B, secret, cached bool) {
	fx := newFixture(b)
	token := fx.good(b)
	if secret {
		token = sign(b, jwt.SigningMethodHS256, fx.secret, claims())
	}
	verify := fx.verifier.Verify
	if cached {
		verify = withoutAddress(NewCache(fx.verifier, DefaultCacheSize))
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, _, err := verify(token); err != nil {
			b.Fatal(err)
		}
	}
}
