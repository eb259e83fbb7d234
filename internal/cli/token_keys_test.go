package cli

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/auth"
	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

func privateFile(t *testing.T, text []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	must(t, os.WriteFile(path, text, 0o600))
	return path
}

// keyPairFiles writes key and its public key as PEM files.
func keyPairFiles(t *testing.T, key crypto.Signer) (private, public string) {
	t.Helper()
	privateDER, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	publicDER, err := x509.MarshalPKIXPublicKey(key.Public())
	must(t, err)
	private = privateFile(t, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: privateDER}))
	public = privateFile(t, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: publicDER}))
	return private, public
}

func TestToken_SignsForTenantWithConfiguredKeys(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_800_000_000, 0)
	secret := privateFile(t, []byte(strings.Repeat("s", 32)+"\n"))
	otherPublic, _, err := ed25519.GenerateKey(nil)
	must(t, err)
	edPublic, edKey, err := ed25519.GenerateKey(nil)
	must(t, err)
	ecKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	edPrivateFile, edPublicFile := keyPairFiles(t, edKey)
	ecPrivateFile, ecPublicFile := keyPairFiles(t, ecKey)
	jwk := func(id string, key []byte) string {
		return fmt.Sprintf(`{"kty":"OKP","crv":"Ed25519","kid":%q,"x":%q}`, id, base64.RawURLEncoding.EncodeToString(key))
	}
	jwks := privateFile(t, []byte(`{"keys":[`+jwk("old", otherPublic)+","+jwk("new", edPublic)+"]}"))
	otherJWKS := privateFile(t, []byte(`{"keys":[`+jwk("old", otherPublic)+"]}"))

	for _, c := range []struct{ setting, file, args, wantError string }{
		{"hs256", secret, "ann", ""},
		{"hs256", secret, "ann --link", ""},
		{"eddsa", edPublicFile, "ann --signing-key " + edPrivateFile, ""},
		{"es256", ecPublicFile, "ann --signing-key " + ecPrivateFile, ""},
		{"jwks", jwks, "ann --signing-key " + edPrivateFile, ""},
		{"hs256", secret, "a:b", "sub"},
		{"eddsa", edPublicFile, "ann", "--signing-key FILE"},
		{"eddsa", edPublicFile, "ann --signing-key " + edPublicFile, "has no unencrypted Ed25519, P-256 or RSA private key"},
		{"eddsa", edPublicFile, "ann --signing-key " + ecPrivateFile, "has no ES256 key"},
		{"jwks", otherJWKS, "ann --signing-key " + edPrivateFile, "rejects the token"},
	} {
		path := servertest.ConfigFile(t, fmt.Sprintf("data_dir = %q\n[tenants.shop]\nprofile = 'standard'\naudience = 'kith'\nkeys.%s = %q", t.TempDir(), c.setting, c.file))
		out, err := runToken(t, now, append(strings.Fields(c.args), "-c", path)...)
		if c.wantError != "" {
			servertest.WantError(t, c.setting+": kith token "+c.args, err, c.wantError)
			continue
		}
		if err != nil {
			t.Errorf("%s: kith token %s: %v", c.setting, c.args, err)
			continue
		}
		cfg, err := config.Load(config.Flags{File: path}, nil)
		must(t, err)
		keys, err := cfg.VerifierKeys("shop")
		must(t, err)
		tenant := &auth.Tenant{Name: "shop", Audience: "kith", Keys: keys, Policy: new(cfg.Tenants["shop"].Policy)}
		verifier := auth.NewVerifier(func(string) *auth.Tenant { return tenant }, func() time.Time { return now })
		token := strings.TrimPrefix(strings.TrimSpace(out), cfg.PublicURLOf("shop")+tokenMark)
		if caller, _, refused := verifier.Verify(token); refused != nil || caller.User != "ann" {
			t.Errorf("%s: kith token %s: caller = %+v, %v", c.setting, c.args, caller, refused)
		}
	}
}
