package device

import (
	"crypto/ed25519"
	"encoding/base64"

	"filippo.io/age"

	"kith.example/sdk/go/e2ee/internal/ratchet"
)

// identitySecrets contains the private cross-signing keys, in unpadded base64.
type identitySecrets struct {
	Master      string `json:"master_key"`
	SelfSigning string `json:"self_signing_key"`
	UserSigning string `json:"user_signing_key"`
}

// A signer returns Ed25519 signatures in unpadded base64.
type signer interface {
	Sign(message []byte) (string, error)
}

// A signingKey is a private cross-signing key.
type signingKey ed25519.PrivateKey

var unpadded = base64.RawStdEncoding

func (k signingKey) Sign(message []byte) (string, error) {
	return unpadded.EncodeToString(ed25519.Sign(ed25519.PrivateKey(k), message)), nil
}

func (k signingKey) public() string { return unpadded.EncodeToString(k[ed25519.SeedSize:]) }

func parseSigningKey(encoded string) (signingKey, bool) {
	seed, err := unpadded.DecodeString(encoded)
	if err != nil || len(seed) != ed25519.SeedSize {
		return nil, false
	}
	return signingKey(ed25519.NewKeyFromSeed(seed)), true
}

// newIdentity generates cross-signing keys, and encrypts the private ones to a recovery key.
func newIdentity(user string, recovery *age.X25519Identity) (_ storedIdentity, err error) {
	var master signingKey
	var public, private [3]string
	for i, usage := range []string{"master", "self_signing", "user_signing"} {
		seed := randomBytes(ed25519.SeedSize)
		key := signingKey(ed25519.NewKeyFromSeed(seed))
		if master == nil {
			master = key
		}
		object := map[string]any{
			"user_id": matrixUser(user),
			"usage":   []string{usage},
			"keys":    map[string]string{"ed25519:" + key.public(): key.public()},
		}
		if public[i], err = sign(user, object, map[string]signer{master.public(): master}); err != nil {
			return storedIdentity{}, err
		}
		private[i] = unpadded.EncodeToString(seed)
	}
	secrets, err := seal(recovery.Recipient(), encodeJSON(identitySecrets{private[0], private[1], private[2]}))
	return storedIdentity{public[0], public[1], public[2], secrets}, err
}

// unlockIdentity decrypts the private keys, checks them against the public keys, and returns the self-signing key.
func unlockIdentity(user string, keys storedIdentity, recovery *age.X25519Identity) (identity, signingKey, error) {
	var secrets identitySecrets
	if plain, err := unseal(recovery, keys.Secrets); err != nil || !parseJSON(plain, &secrets) {
		return identity{}, nil, ErrWrongRecoveryKey
	}
	master, hasMaster := parseSigningKey(secrets.Master)
	selfSigning, hasSelfSigning := parseSigningKey(secrets.SelfSigning)
	public, ok := verifyIdentity(user, keys.Master, keys.SelfSigning)
	if !ok || !hasMaster || !hasSelfSigning || public != (identity{master.public(), selfSigning.public()}) {
		return identity{}, nil, ErrWrongRecoveryKey
	}
	return public, selfSigning, nil
}

// createAddress generates the device's keys, and signs them.
func (a *account) createAddress(user string, selfSigning signingKey) error {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}
	if a.Olm, err = ratchet.NewAccount(); err != nil {
		return err
	}
	a.AddressKey = key.String()
	address := key.Recipient().String()
	object := map[string]any{
		"user_id":    matrixUser(user),
		"device_id":  address,
		"algorithms": []string{olmAlgorithm, megolmAlgorithm},
		"keys":       map[string]any{"curve25519:" + address: a.Olm.CurveKey(), "ed25519:" + address: a.Olm.SigningKey()},
	}
	a.DeviceKeys, err = sign(user, object, map[string]signer{address: a.Olm, selfSigning.public(): selfSigning})
	return err
}

// sign adds a user's signatures to an object, and returns it as JSON. signers is keyed by key name.
func sign(user string, object map[string]any, signers map[string]signer) (string, error) {
	canonical, err := ratchet.CanonicalJSON(object)
	if err != nil {
		return "", err
	}
	signatures := map[string]string{}
	for name, key := range signers {
		if signatures["ed25519:"+name], err = key.Sign(canonical); err != nil {
			return "", err
		}
	}
	object["signatures"] = map[string]any{matrixUser(user): signatures}
	return string(encodeJSON(object)), nil
}
