package auth

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"net/netip"

	"kith.example/actors/entity"
)

// A cluster's nodes export their tenants' keys to its gateways. An HS256 secret can also sign tokens, so it
// never leaves the nodes. A gateway asks a node to check such a token.

// ErrSecretWithheld is the result of verifying a token whose key was imported without its secret.
var ErrSecretWithheld = entity.DefineError(entity.Internal, "token_secret_withheld",
	"this server cannot check the token's signature")

// withheldSecret is the material of an imported HS256 key: a hash, which only tells keys apart.
type withheldSecret string

type exportedKey struct {
	ID        string `json:"id,omitempty"`
	Algorithm string `json:"algorithm"`
	MinIssued int64  `json:"min_issued,omitempty"`
	Own       bool   `json:"own,omitempty"`
	Material  []byte `json:"material"` // a withheldSecret for HS256, and otherwise a public key in PKIX form
}

// ExportKeys encodes keys for ImportKeys. The result contains nothing that can sign a token.
func ExportKeys(keys []Key) (_ json.RawMessage, err error) {
	all := make([]exportedKey, len(keys))
	for i, k := range keys {
		all[i] = exportedKey{ID: k.ID, Algorithm: k.Algorithm, MinIssued: k.MinIssued, Own: k.own}
		if secret, ok := k.material.([]byte); ok {
			// HMAC replaces a long secret with its SHA-256 hash, so a plain hash could sign tokens.
			hash := sha256.Sum256(append([]byte("withheld secret "), secret...))
			all[i].Material = hash[:]
		} else if all[i].Material, err = x509.MarshalPKIXPublicKey(k.material); err != nil {
			return nil, err
		}
	}
	return json.Marshal(all)
}

// ImportKeys decodes the result of ExportKeys.
func ImportKeys(text json.RawMessage) (keys []Key, err error) {
	var all []exportedKey
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, err
	}
	for _, k := range all {
		key := Key{ID: k.ID, Algorithm: k.Algorithm, MinIssued: k.MinIssued, own: k.Own, material: withheldSecret(k.Material)}
		if k.Algorithm != HS256 {
			if key.material, err = x509.ParsePKIXPublicKey(k.Material); err != nil {
				return nil, err
			}
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// VerifyClaims is like Verify, but skips the signature if the key's secret is withheld. The result must not
// be trusted until a node has verified the token.
func (v *Verifier) VerifyClaims(token string) (entity.Caller, Lease, *entity.Error) {
	t, err := v.verify(token, netip.Addr{}, true)
	return t.caller, t.lease, err
}
