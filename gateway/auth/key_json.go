package auth

import (
	"crypto/x509"
	"encoding/json"
)

// keyJSON is the form in which a cluster's nodes send a Key to their gateways.
type keyJSON struct {
	ID        string `json:"id,omitempty"`
	Algorithm string `json:"algorithm"`
	MinIssued int64  `json:"min_issued,omitempty"`
	Own       bool   `json:"own,omitempty"`
	Material  []byte `json:"material"` // the secret for HS256, and otherwise a public key in PKIX form
}

// ExportKeys encodes keys for ImportKeys. The result contains the secrets of HS256 keys.
func ExportKeys(keys []Key) (json.RawMessage, error) {
	all := make([]keyJSON, len(keys))
	for i, k := range keys {
		material, isSecret := k.material.([]byte)
		if !isSecret {
			var err error
			if material, err = x509.MarshalPKIXPublicKey(k.material); err != nil {
				return nil, err
			}
		}
		all[i] = keyJSON{k.ID, k.Algorithm, k.MinIssued, k.own, material}
	}
	return json.Marshal(all)
}

// ImportKeys is the inverse of ExportKeys.
func ImportKeys(text json.RawMessage) (keys []Key, err error) {
	var all []keyJSON
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, err
	}
	for _, k := range all {
		key := Key{ID: k.ID, Algorithm: k.Algorithm, MinIssued: k.MinIssued, own: k.Own, material: k.Material}
		if k.Algorithm != HS256 {
			if key.material, err = x509.ParsePKIXPublicKey(k.Material); err != nil {
				return nil, err
			}
		}
		keys = append(keys, key)
	}
	return keys, nil
}
