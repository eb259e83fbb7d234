package device

import (
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"filippo.io/age"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/ratchet"
)

// A Status says whether a device can encrypt.
type Status int

// The values of Status.
const (
	Starting    Status = iota // The device has not reached the server yet.
	Ready                     // The device holds the user's identity.
	Locked                    // The device needs the recovery key, or a link from another device.
	Unavailable               // The tenant does not offer encryption.
)

// account is the row with the device's keys.
type account struct {
	RecoveryKey string
	// NewRecoveryKey is stored before it is in use, so that a crash cannot lose it.
	NewRecoveryKey string
	LinkKey        string // the temporary identity whose recipient is shown in a QR code

	// Identity is kept to publish it again if the server is restored from an older backup.
	Identity   storedIdentity
	AddressKey string
	Olm        *ratchet.Account
	DeviceKeys string // signed
	Fallback   *prekey
	FallbackAt int64 // when the fallback key was generated
}

// storedIdentity has the fields of Keys.SetIdentity.
type storedIdentity struct {
	Master      string
	SelfSigning string
	UserSigning string
	Secrets     []byte
}

func (d *Device) account() *account { return track[account](d.store, "account.") }

func (d *Device) loadSelf() {
	a := d.account()
	key, err := age.ParseX25519Identity(a.AddressKey)
	if err != nil {
		return // The device is not linked.
	}
	d.self = peerDevice{
		User:    d.user,
		Address: key.Recipient().String(),
		Curve:   a.Olm.CurveKey(),
		Signing: a.Olm.SigningKey(),
		Master:  crossSigningKey(d.user, "master", a.Identity.Master),
	}
}

// Status returns the device's status, and whether the user has yet to save the recovery key. It is read-only.
func (d *Device) Status() (status Status, isKeyUnsaved bool) {
	return d.state.Status, d.state.Status == Ready && d.state.KeyUnsaved
}

// Address returns the device's address, or "" if it is not linked. It is read-only.
func (d *Device) Address() string { return d.self.Address }

// AccountChanged schedules a check of the user's identity, vault and settings.
func (d *Device) AccountChanged() { d.needsAccount = true }

// requireReady sets up the device if that is due, and fails unless it can encrypt.
func (d *Device) requireReady() error {
	if err := d.Start(); err != nil {
		return err
	}
	return d.statusError()
}

func (d *Device) statusError() error {
	return map[Status]error{Starting: ErrStarting, Locked: ErrLocked, Unavailable: ErrUnavailable}[d.state.Status]
}

// Start compares this device's keys with the server's, if that is due. It creates the identity if the user has none.
func (d *Device) Start() error {
	if !d.needsAccount && d.now() < d.nextAccountCheck {
		return nil
	}
	d.needsAccount = false
	if err := d.checkAccount(); err != nil {
		d.needsAccount = true
		return err
	}
	return nil
}

func (d *Device) fetchStatus() (*api.KeyStatusResponse, error) {
	status := &api.KeyStatusResponse{}
	return status, d.call("Keys.Status", &api.KeyStatusRequest{}, status)
}

func (d *Device) checkAccount() error {
	status, err := d.fetchStatus()
	if err == nil {
		err = d.adoptPolicy(status.EncryptDirects)
	}
	if err == nil && status.Available {
		status, err = d.ensureIdentity(status)
	}
	if err != nil {
		return err
	}
	isRenewalDue := d.now() >= d.nextAccountCheck
	d.nextAccountCheck = d.now() + day // This keeps the address from expiring.
	if !status.Available {
		d.state.Status = Unavailable
		return nil
	}
	if !d.holdsIdentity(status) {
		d.state.Status = Locked
		if linked, err := d.linkWithKnownKey(status); !linked {
			return err
		}
	}
	if isRenewalDue || status.Address != d.self.Address {
		if err := d.register(status.Address == d.self.Address); err != nil {
			d.nextAccountCheck = 0
			return err
		}
	}
	d.state.Status = Ready
	return d.checkSettings()
}

// ensureIdentity gives the user an identity if they have none that anybody can use, and returns the new status.
func (d *Device) ensureIdentity(status *api.KeyStatusResponse) (*api.KeyStatusResponse, error) {
	a := d.account()
	var err error
	switch {
	case status.Keys.GetMasterKey() == "" && a.Olm != nil:
		err = d.setIdentity(a.Identity, false)
	case status.Keys.GetMasterKey() == "":
		err = d.createIdentity(false)
	case len(status.Keys.Devices) > 0 || a.Olm != nil || a.NewRecoveryKey != "":
		return status, nil
	default: // The user has signed out of all devices. An empty vault shows that they never saved the recovery key.
		vault := &api.ListVaultResponse{}
		if err := d.call("Vault.List", &api.ListVaultRequest{}, vault); err != nil || len(vault.Items) > 0 {
			return status, err
		}
		err = d.createIdentity(true)
	}
	if err != nil && !hasReason(err, "identity_exists") {
		return nil, err
	}
	return d.fetchStatus()
}

func (d *Device) holdsIdentity(status *api.KeyStatusResponse) bool {
	return d.self.Master != "" && d.self.Master == crossSigningKey(d.user, "master", status.Keys.GetMasterKey())
}

// createIdentity creates an identity and a recovery key. checkAccount then links the device to them.
func (d *Device) createIdentity(replace bool) error {
	a := d.account()
	recovery, err := age.ParseX25519Identity(a.NewRecoveryKey)
	if err != nil {
		if recovery, err = age.GenerateX25519Identity(); err != nil {
			return err
		}
		a.NewRecoveryKey = recovery.String()
	}
	created, err := newIdentity(d.user, recovery)
	if err != nil {
		return err
	}
	return d.setIdentity(created, replace)
}

func (d *Device) setIdentity(keys storedIdentity, replace bool) error {
	req := &api.SetIdentityRequest{
		RequestId:      rand.Text(),
		MasterKey:      keys.Master,
		SelfSigningKey: keys.SelfSigning,
		UserSigningKey: keys.UserSigning,
		Secrets:        keys.Secrets,
		Replace:        replace,
	}
	return d.call("Keys.SetIdentity", req, &api.SetIdentityResponse{})
}

// linkWithKnownKey tries the recovery keys that this device has created, used, or been sent.
func (d *Device) linkWithKnownKey(status *api.KeyStatusResponse) (bool, error) {
	a := d.account()
	for _, key := range []string{a.NewRecoveryKey, a.RecoveryKey} {
		if err := d.link(status, key); !errors.Is(err, ErrWrongRecoveryKey) {
			return err == nil, err
		}
	}
	return d.linkWithSentKey(status)
}

// link creates a new address, and signs it with the user's identity.
func (d *Device) link(status *api.KeyStatusResponse, typed string) error {
	recovery, err := age.ParseX25519Identity(strings.ToUpper(strings.Join(strings.Fields(typed), "")))
	if err != nil {
		return ErrWrongRecoveryKey
	}
	keys := status.Keys
	linked := account{
		RecoveryKey: recovery.String(),
		Identity:    storedIdentity{keys.GetMasterKey(), keys.GetSelfSigningKey(), keys.GetUserSigningKey(), status.Secrets},
	}
	public, selfSigning, err := unlockIdentity(d.user, linked.Identity, recovery)
	if err != nil {
		return err
	}
	if err := linked.createAddress(d.user, selfSigning); err != nil {
		return err
	}
	*d.account() = linked
	*d.keysOf(d.user) = userKeys{Pinned: public, Current: public}
	d.loadSelf()
	d.forgetAddress()
	return nil
}

// forgetAddress drops what was bound to the previous address. History stays.
func (d *Device) forgetAddress() {
	d.store.settle()
	d.store.deleteAll(prefixOf("link"))
	for id := range d.chats {
		c := d.chat(id)
		c.forgetRoster()
		c.Acked = 0
		if c.Secret != nil {
			c.endSecret()
		}
	}
	d.needsMailbox = true
}

// checkSettings copies the read receipt setting, which the server cannot apply to secret chats, and the vault's state.
func (d *Device) checkSettings() error {
	sharing := &api.SharingResponse{}
	if err := d.call("Receipts.Sharing", &api.SharingRequest{}, sharing); ignoreRefusal(err) != nil {
		return err
	}
	d.state.SharesReceipts = sharing.On
	vault := &api.ListVaultResponse{}
	if err := d.call("Vault.List", &api.ListVaultRequest{}, vault); err != nil {
		return ignoreRefusal(err)
	}
	d.state.KeyUnsaved = !slices.ContainsFunc(vault.Items, func(item *api.VaultEntry) bool { return item.Name == keySavedItem })
	return nil
}

// RecoveryKey returns the key that the user's other devices need.
func (d *Device) RecoveryKey() (string, error) {
	if d.state.Status != Ready {
		if err := d.requireReady(); err != nil {
			return "", err
		}
	}
	return d.account().RecoveryKey, nil
}

// ProposeRecoveryKey sets the key for the next identity that this device creates. It is also tried for unlocking.
func (d *Device) ProposeRecoveryKey(key string) { d.account().NewRecoveryKey = key }

// Unlock links this device to the user's identity.
func (d *Device) Unlock(recoveryKey string) error {
	status, err := d.fetchStatus()
	if err == nil && !d.holdsIdentity(status) {
		err = d.link(status, recoveryKey)
	}
	if err != nil {
		return err
	}
	d.needsAccount = true
	return d.requireReady()
}

// ResetIdentity replaces the user's identity and recovery key. Other devices become locked, and the vault is emptied.
func (d *Device) ResetIdentity() error {
	d.needsAccount = true // This finishes the reset if the reply is lost.
	if err := d.createIdentity(true); err != nil {
		return err
	}
	return d.requireReady()
}
