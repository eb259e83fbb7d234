package e2ee

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"filippo.io/age"
	"maunium.net/go/mautrix/crypto/canonicaljson"
	"maunium.net/go/mautrix/crypto/goolm/pk"
	"maunium.net/go/mautrix/id"

	"kith.example/actors/pb"
)

// identitySecrets contains the private cross-signing keys, in unpadded base64.
type identitySecrets struct {
	Master      string `json:"master_key"`
	SelfSigning string `json:"self_signing_key"`
	UserSigning string `json:"user_signing_key"`
}

// NewRecoveryKey returns a random key for Config.RecoveryKey. Use it to store the key before Open creates the
// identity.
func NewRecoveryKey() (string, error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	return key.String(), nil
}

// setUpIdentity creates or unlocks the user's identity, and signs the device with it.
func (d *Device) setUpIdentity(ctx context.Context) error {
	status := &pb.KeyStatusResponse{}
	err := d.call(ctx, "Keys.Status", &pb.KeyStatusRequest{}, status)
	if err != nil {
		return err
	}
	d.user = status.Keys.GetUserId()
	d.recoveryKey = d.cfg.RecoveryKey
	create := status.Keys.GetMasterKey() == "" || d.cfg.Replace
	if d.recoveryKey == "" {
		if !create {
			return ErrRecoveryKeyRequired
		}
		if d.recoveryKey, err = NewRecoveryKey(); err != nil {
			return err
		}
	}
	recovery, err := age.ParseX25519Identity(d.recoveryKey)
	if err != nil {
		return ErrWrongRecoveryKey
	}
	if create {
		if status.Keys, status.Secrets, err = d.createIdentity(ctx, recovery); err != nil {
			return err
		}
	}
	public, selfSigning, err := unlockIdentity(status.Keys, status.Secrets, recovery)
	if err != nil {
		return err
	}
	d.masterJSON = status.Keys.MasterKey
	d.users[d.user] = &userKeys{pinned: public, current: public}
	return d.signDevice(selfSigning)
}

// createIdentity stores new cross-signing keys, and returns them as Keys.Status would.
func (d *Device) createIdentity(ctx context.Context, recovery *age.X25519Identity) (*pb.UserKeys, []byte, error) {
	var master *pk.Signing
	var public, private [3]string
	for i, usage := range []string{"master", "self_signing", "user_signing"} {
		key, err := pk.NewSigning()
		if err != nil {
			return nil, nil, err
		}
		if master == nil {
			master = key
		}
		name := key.PublicKey().String()
		object := map[string]any{"user_id": matrixUser(d.user), "usage": []string{usage}, "keys": map[string]string{"ed25519:" + name: name}}
		if public[i], err = d.sign(object, map[string]signer{master.PublicKey().String(): master}); err != nil {
			return nil, nil, err
		}
		private[i] = base64.RawStdEncoding.EncodeToString(key.Seed())
	}
	secrets, err := seal(recovery.Recipient(), encodeJSON(identitySecrets{private[0], private[1], private[2]}))
	if err != nil {
		return nil, nil, err
	}
	req := &pb.SetIdentityRequest{
		RequestId: rand.Text(), MasterKey: public[0], SelfSigningKey: public[1], UserSigningKey: public[2], Secrets: secrets, Replace: d.cfg.Replace,
	}
	keys := &pb.UserKeys{UserId: d.user, MasterKey: req.MasterKey, SelfSigningKey: req.SelfSigningKey}
	return keys, secrets, d.call(ctx, "Keys.SetIdentity", req, &pb.SetIdentityResponse{})
}

// unlockIdentity decrypts the private keys, checks them against the public keys, and returns the
// self-signing key.
func unlockIdentity(keys *pb.UserKeys, sealed []byte, recovery *age.X25519Identity) (identity, *pk.Signing, error) {
	var secrets identitySecrets
	if plain, err := unseal(recovery, sealed); err != nil || json.Unmarshal(plain, &secrets) != nil {
		return identity{}, nil, ErrWrongRecoveryKey
	}
	master, masterErr := parseSigningKey(secrets.Master)
	selfSigning, selfErr := parseSigningKey(secrets.SelfSigning)
	if err := errors.Join(masterErr, selfErr); err != nil {
		return identity{}, nil, fmt.Errorf("decode the private keys: %w", err)
	}
	public, ok := verifyIdentity(keys)
	if !ok || public != (identity{master.PublicKey(), selfSigning.PublicKey()}) {
		return identity{}, nil, errors.New("the server's public keys do not match the user's private keys")
	}
	return public, selfSigning, nil
}

func parseSigningKey(encoded string) (*pk.Signing, error) {
	seed, err := base64.RawStdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, err
	}
	return pk.NewSigningFromSeed(seed)
}

func (d *Device) signDevice(selfSigning *pk.Signing) (err error) {
	address := d.Address()
	object := map[string]any{
		"user_id": matrixUser(d.user), "device_id": address, "algorithms": []string{olmAlgorithm, megolmAlgorithm},
		"keys": map[string]any{"curve25519:" + address: d.curveKey(), "ed25519:" + address: d.signingKey()},
	}
	d.keysJSON, err = d.sign(object, map[string]signer{address: d.account, selfSigning.PublicKey().String(): selfSigning})
	return err
}

func (d *Device) curveKey() id.Curve25519 { return d.account.IdKeys.Curve25519.B64Encoded() }
func (d *Device) signingKey() id.Ed25519  { return d.account.IdKeys.Ed25519.B64Encoded() }

// A signer returns Ed25519 signatures in unpadded base64.
type signer interface {
	Sign(message []byte) ([]byte, error)
}

// sign adds the user's signatures to an object, and returns it as JSON. signers is keyed by key name.
func (d *Device) sign(object map[string]any, signers map[string]signer) (string, error) {
	canonical, err := canonicaljson.Marshal(object)
	if err != nil {
		return "", err
	}
	signatures := map[string]string{}
	for name, key := range signers {
		signature, err := key.Sign(canonical)
		if err != nil {
			return "", err
		}
		signatures["ed25519:"+name] = string(signature)
	}
	object["signatures"] = map[id.UserID]any{matrixUser(d.user): signatures}
	return string(encodeJSON(object)), nil
}

const (
	// oneTimeKeys is how many keys the device keeps on the server. It is half of what an Olm account holds, so
	// that claimed keys stay usable until their first message arrives.
	oneTimeKeys = 50
	// minFallbackAge delays the replacement of a claimed fallback key, because an Olm account holds only two.
	minFallbackAge = time.Hour
	// publishEvery keeps the address from expiring.
	publishEvery = 24 * time.Hour
)

// replenishKeys publishes if the server is low on keys, or if the address needs to be renewed.
func (d *Device) replenishKeys(ctx context.Context, unclaimed uint32, hasFallback bool) error {
	if unclaimed > oneTimeKeys/2 && !d.needsFallback(hasFallback) && d.cfg.Now().Sub(d.publishedAt) < publishEvery {
		return nil
	}
	return d.publish(ctx, unclaimed, hasFallback)
}

func (d *Device) needsFallback(hasFallback bool) bool {
	return !hasFallback && d.cfg.Now().Sub(d.fallbackAt) >= minFallbackAge
}

// publish registers the address with new prekeys. After a failure, the next call sends the same keys.
func (d *Device) publish(ctx context.Context, unclaimed uint32, hasFallback bool) error {
	if err := d.generatePrekeys(unclaimed, hasFallback); err != nil {
		return err
	}
	unpublished, err := d.account.OneTimeKeys()
	if err != nil {
		return err
	}
	req := &pb.PublishKeysRequest{Address: d.Address(), MasterKey: d.masterJSON, DeviceKeys: d.keysJSON}
	for name, key := range unpublished {
		prekey, err := d.signPrekey(name, map[string]any{"key": key})
		if err != nil {
			return err
		}
		req.OneTimeKeys = append(req.OneTimeKeys, prekey)
	}
	for name, key := range d.account.FallbackKeyUnpublished() {
		if req.FallbackKey, err = d.signPrekey(name, map[string]any{"key": key, "fallback": true}); err != nil {
			return err
		}
	}
	if err := d.call(ctx, "Keys.Publish", req, &pb.PublishKeysResponse{}); err != nil {
		return err
	}
	d.account.MarkKeysAsPublished()
	d.publishedAt = d.cfg.Now()
	return nil
}

func (d *Device) generatePrekeys(unclaimed uint32, hasFallback bool) error {
	if d.needsFallback(hasFallback) && len(d.account.FallbackKeyUnpublished()) == 0 {
		if err := d.account.GenFallbackKey(); err != nil {
			return err
		}
		d.fallbackAt = d.cfg.Now()
	}
	if unpublished, err := d.account.OneTimeKeys(); err != nil || len(unpublished) > 0 {
		return err
	}
	return d.account.GenOneTimeKeys(uint(oneTimeKeys - min(unclaimed, oneTimeKeys)))
}

func (d *Device) signPrekey(name string, object map[string]any) (*pb.Prekey, error) {
	signed, err := d.sign(object, map[string]signer{d.Address(): d.account})
	return &pb.Prekey{Id: "signed_curve25519:" + name, Key: signed}, err
}
