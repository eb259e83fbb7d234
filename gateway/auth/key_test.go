package auth

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/entity"
	"kith.example/storage/keyfile"
)

func TestOwnKey_CreatedOnceAndPrivate(t *testing.T) {
	path := OwnKeyPath(t.TempDir(), "demo")
	var all sync.WaitGroup
	for range 4 { // Simulate a server and three CLI commands that start at the same time.
		all.Go(func() {
			if err := MakeOwnKey(nil, path); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	first, err := ReadOwnKey(nil, path)
	must(t, err)
	must(t, MakeOwnKey(nil, path))
	again, err := ReadOwnKey(nil, path)
	must(t, err)
	if !first.Equal(again) {
		t.Error("the second call made another key")
	}
	info, err := os.Stat(path)
	must(t, err)
	if info.Mode().Perm() != 0o600 {
		t.Errorf("mode = %04o, want 0600", info.Mode().Perm())
	}
	entries, err := os.ReadDir(filepath.Dir(path))
	must(t, err)
	if len(entries) != 1 {
		t.Errorf("there are %d files besides the key, want none", len(entries)-1)
	}
}

func TestOwnKey_IsRandom(t *testing.T) {
	data := t.TempDir()
	var keys []ed25519.PrivateKey
	for _, tenant := range []string{"alpha", "beta"} {
		path := OwnKeyPath(data, tenant)
		must(t, MakeOwnKey(nil, path))
		key, err := ReadOwnKey(nil, path)
		must(t, err)
		keys = append(keys, key)
	}
	if keys[0].Equal(keys[1]) {
		t.Error("two tenants have the same key")
	}
}

func TestKeyFile_RejectsReadableSecret(t *testing.T) {
	path := OwnKeyPath(t.TempDir(), "demo")
	must(t, MakeOwnKey(nil, path))
	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, []byte(strings.Repeat("x", minSecretBytes)), 0o600))
	if _, err := ReadSecretKey(secret); err != nil {
		t.Error(err)
	}
	for _, mode := range []os.FileMode{0o640, 0o604, 0o644, 0o660} {
		must(t, os.Chmod(path, mode))
		must(t, os.Chmod(secret, mode))
		_, err := ReadOwnKey(nil, path)
		wantError(t, "a private key", err, "other users have access to")
		_, err = ReadSecretKey(secret)
		wantError(t, "a secret", err, "other users have access to")
	}
}

func wantError(t *testing.T, what string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: %v\nwant an error with %q", what, err, want)
	}
}

func TestKeyFile_RejectsInvalid(t *testing.T) {
	dir := t.TempDir()
	put := func(name, text string) string {
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	own := OwnKeyPath(dir, "demo")
	must(t, MakeOwnKey(nil, own))
	private, err := os.ReadFile(own)
	must(t, err)
	p384, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	must(t, err)
	ed := publicPEM(t, OwnKey(ed25519.NewKeyFromSeed(make([]byte, 32))).material)

	_, err = ReadOwnKey(nil, filepath.Join(dir, "none"))
	wantError(t, "no file", err, "no such file")
	_, err = ReadOwnKey(nil, dir)
	wantError(t, "a folder", err, "not a file")
	_, err = ReadOwnKey(nil, put("rubbish", "rubbish"))
	wantError(t, "no PEM", err, "no PEM block")
	_, err = ReadOwnKey(nil, put("large", strings.Repeat("x", keyfile.MaxBytes+1)))
	wantError(t, "a large file", err, "larger than")
	_, err = ReadSecretKey(put("short", "secret\n"))
	wantError(t, "a short secret", err, "at least 32 bytes, got 6")
	_, err = ReadSecretKey(put("pem", string(ed)))
	wantError(t, "a public key as a secret", err, "PEM key")
	_, err = ReadPublicKey(EdDSA, put("private", string(private)))
	wantError(t, "a private key", err, "do not use a private key here")
	_, err = ReadPublicKey(RS256, put("ed", string(ed)))
	wantError(t, "a key of another kind", err, "for EdDSA, not for RS256")
	_, err = ReadPublicKey(EdDSA, put("two", string(ed)+string(ed)))
	wantError(t, "two keys", err, "more than one")
	_, err = ReadPublicKey(ES256, put("p384", string(publicPEM(t, p384.Public()))))
	wantError(t, "another curve", err, "requires P-256")
	if _, err = ReadPublicKey(EdDSA, put("ed", string(ed))); err != nil {
		t.Error(err)
	}
}

// b64 encodes bytes as a JWKS does.
var b64 = base64.RawURLEncoding.EncodeToString

// jwksOf returns a JWKS with beta's keys and two keys that have to be ignored.
func jwksOf(t testing.TB, fx *fixture) []byte {
	point, err := fx.ec.PublicKey.Bytes()
	must(t, err)
	text, err := json.Marshal(map[string]any{"keys": []map[string]string{
		{"kty": "OKP", "crv": "Ed25519", "kid": "o", "alg": "EdDSA", "use": "sig", "x": b64(fx.beta.Public().(ed25519.PublicKey))},
		{"kty": "EC", "crv": "P-256", "kid": "e", "x": b64(point[1:33]), "y": b64(point[33:])},
		{"kty": "RSA", "kid": "r", "n": b64(fx.rsa.N.Bytes()), "e": b64(big.NewInt(int64(fx.rsa.E)).Bytes())},
		{"kty": "RSA", "kid": "enc", "use": "enc", "n": "x", "e": "y"},
		{"kty": "new", "kid": "new"},
	}})
	must(t, err)
	return text
}

func TestJWKS_SelectsByKeyID(t *testing.T) {
	fx := newFixture(t)
	path := filepath.Join(t.TempDir(), "jwks.json")
	must(t, os.WriteFile(path, jwksOf(t, fx), 0o644))
	keys, err := ReadJWKS(path)
	must(t, err)
	if len(keys) != 3 {
		t.Fatalf("%d keys, want 3", len(keys))
	}
	fx.put(t, Tenant{Name: "beta", Number: 2, Keys: keys, Policy: &fx.policy})
	v := fx.verifier
	beta := claims("tenant", "beta")
	for name, token := range map[string]string{
		"o": sign(t, jwt.SigningMethodEdDSA, fx.beta, beta, "kid", "o"),
		"e": sign(t, jwt.SigningMethodES256, fx.ec, beta, "kid", "e"),
		"r": sign(t, jwt.SigningMethodRS256, fx.rsa, beta, "kid", "r"),
	} {
		if _, _, err := v.Verify(token); err != nil {
			t.Errorf("key %s: %v", name, err)
		}
	}
	token := sign(t, jwt.SigningMethodEdDSA, fx.beta, beta, "kid", "enc")
	if _, _, err := v.Verify(token); err == nil || err.Reason != "token_key_unknown" {
		t.Errorf("a key id that does not belong to a signature key: %v", err)
	}
}

// badKeySets are invalid JWKS files, each with a part of the expected error.
var badKeySets = map[string]string{
	`x`:                        "not a JWKS",
	`{}`:                       "no key for",
	`null`:                     "no key for",
	`{"keys":{}}`:              "not a JWKS",
	`{"keys":[{"kty":"new"}]}`: "no key for",
	`{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}`:                                               "in separate files",
	`{"keys":[{"kty":"OKP","crv":"Ed25519","x":"AA","d":"AA"}]}`:                            "private key",
	`{"keys":[{"kty":"OKP","crv":"Ed25519","x":"AA"}]}`:                                     "must be 32 bytes",
	`{"keys":[{"kty":"OKP","crv":"Ed25519","x":"=="}]}`:                                     "base64url",
	`{"keys":[{"kty":"EC","crv":"P-256","x":"AA"}]}`:                                        "missing x/y",
	`{"keys":[{"kty":"EC","crv":"P-256","x":"AA","y":"AA"}]}`:                               "wrong length",
	`{"keys":[{"kty":"RSA","n":"AQAB"}]}`:                                                   "missing n/e",
	`{"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB"}]}`:                                        "17 bits",
	`{"keys":[{"kty":"RSA","n":"AQAB","e":"AQABAQAB"}]}`:                                    "too long",
	`{"keys":[` + strings.Repeat(`{},`, MaxJWKSKeys) + `{}]}`:                               "at most 100",
	`{"keys":[{"kid":"` + strings.Repeat("k", maxKidBytes+1) + `"}]}`:                       "longer than",
	`{"keys":[{"kty":"EC","crv":"P-256","x":"` + zeros(32) + `","y":"` + zeros(32) + `"}]}`: "curve",
}

func zeros(n int) string { return b64(make([]byte, n)) }

func TestJWKS_RejectsInvalid(t *testing.T) {
	for text, want := range badKeySets {
		_, err := ParseJWKS([]byte(text))
		wantError(t, text, err, want)
	}
}

// FuzzJWKS checks that ParseJWKS does not panic and returns only usable keys.
func FuzzJWKS(f *testing.F) {
	f.Add(jwksOf(f, newFixture(f)))
	for text := range badKeySets {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		keys, err := ParseJWKS(text)
		if err == nil && len(keys) == 0 {
			t.Error("neither a key nor an error")
		}
		for _, k := range keys {
			if err := k.check(); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestMint_RoundTrip(t *testing.T) {
	fx := newFixture(t)
	c := Claims{User: "ann", Tenant: "alpha", Device: "phone", Audience: "kith", IssuedAt: start.Unix(), Expires: start.Unix() + 60}
	token, err := Mint(fx.alpha, c)
	must(t, err)
	caller, lease, refused := fx.verifier.Verify(token)
	if refused != nil || caller.User != "ann" || caller.Device != "phone" || lease.Expires.Unix() != c.Expires {
		t.Errorf("caller = %+v, %v, %v", caller, lease, refused)
	}
	for name, change := range map[string]func(*Claims){
		entity.UserIDRule:     func(c *Claims) { c.User = "a b" },
		entity.DeviceRule:     func(c *Claims) { c.Device = "" },
		"before it is issued": func(c *Claims) { c.Expires = c.IssuedAt },
	} {
		bad := c
		change(&bad)
		_, err := Mint(fx.alpha, bad)
		wantError(t, "mint", err, name)
	}
}

func TestKey_CheckCost(t *testing.T) {
	modulus := func(bits uint) *big.Int { return new(big.Int).Lsh(big.NewInt(1), bits-1) }
	for _, test := range []struct {
		key      rsa.PublicKey
		accepted bool
	}{
		{rsa.PublicKey{N: modulus(4096), E: 65537}, true},
		{rsa.PublicKey{N: modulus(8192), E: 65537}, false},
		{rsa.PublicKey{N: modulus(2048), E: 1<<31 - 1}, false},
	} {
		key, err := publicKey("", &test.key)
		must(t, err)
		if err := key.CheckCost(); (err == nil) != test.accepted {
			t.Errorf("%d bits with exponent %d: error = %v", test.key.N.BitLen(), test.key.E, err)
		}
	}
}
