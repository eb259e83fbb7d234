package device

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"filippo.io/age"

	"kith.example/sdk/go/api"
)

// The vault's items. See docs/encryption-protocol.md.
const (
	linkItem           = "link"
	keySavedItem       = "recovery-key-saved"
	backupItem         = "backup"
	backupSettingsItem = "settings/backup"

	linkTTLSeconds = 600
)

var errInvalidLink = newError("invalid", "invalid_link", "the link or its code is not valid")

// A namedItem is the start of an item's data. The name keeps the server from swapping two items.
type namedItem struct {
	Item string `json:"item"`
}

func (d *Device) recoveryIdentity() (*age.X25519Identity, error) {
	key, err := d.RecoveryKey()
	if err != nil {
		return nil, err
	}
	return age.ParseX25519Identity(key)
}

func (d *Device) getItem(name string) (*api.VaultEntry, error) {
	entry := &api.VaultEntry{}
	return entry, d.call("Vault.Get", &api.GetVaultItemRequest{Name: name}, entry)
}

// replaceItem stores an item, whatever its version is.
func (d *Device) replaceItem(name string, data []byte, ttlSeconds uint32) error {
	earlier, err := d.getItem(name)
	if ignoreRefusal(err) != nil {
		return err
	}
	req := &api.PutVaultItemRequest{RequestId: rand.Text(), Name: name, Version: earlier.Version, Data: data, TtlSeconds: ttlSeconds}
	return d.call("Vault.Put", req, &api.PutVaultItemResponse{})
}

// ConfirmRecoveryKey records that the user has saved the recovery key.
func (d *Device) ConfirmRecoveryKey() error {
	recovery, err := d.recoveryIdentity()
	if err != nil {
		return err
	}
	data, err := seal(recovery.Recipient(), encodeJSON(namedItem{keySavedItem}))
	if err == nil {
		err = d.replaceItem(keySavedItem, data, 0)
	}
	if err == nil {
		d.state.KeyUnsaved = false
	}
	return err
}

// RequestLink returns a temporary recipient to show in a QR code, and its confirmation code.
func (d *Device) RequestLink() (link, code string, err error) {
	a := d.account()
	key, err := age.ParseX25519Identity(a.LinkKey)
	if err != nil {
		if key, err = age.GenerateX25519Identity(); err != nil {
			return "", "", err
		}
		a.LinkKey = key.String()
	}
	link = key.Recipient().String()
	return link, confirmationCode(link), nil
}

// confirmationCode returns six digits. Typing them shows that the user can see the new device.
func confirmationCode(link string) string {
	sum := sha256.Sum256([]byte(link))
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[:])%1_000_000)
}

// ApproveLink gives the recovery key to the device that shows a link. An empty code is not checked.
func (d *Device) ApproveLink(link, code string) error {
	link = strings.ToLower(strings.TrimSpace(link))
	recipient, err := age.ParseX25519Recipient(link)
	if err != nil || code != "" && strings.Join(strings.Fields(code), "") != confirmationCode(link) {
		return errInvalidLink
	}
	key, err := d.RecoveryKey()
	if err != nil {
		return err
	}
	data, err := seal(recipient, []byte(key))
	if err != nil {
		return err
	}
	return d.replaceItem(linkItem, data, linkTTLSeconds)
}

// linkWithSentKey links the device if another one has approved its link.
func (d *Device) linkWithSentKey(status *api.KeyStatusResponse) (bool, error) {
	temporary, err := age.ParseX25519Identity(d.account().LinkKey)
	if err != nil {
		return false, nil
	}
	item, err := d.getItem(linkItem)
	if err != nil {
		return false, ignoreRefusal(err)
	}
	sent, _ := unseal(temporary, item.Data) // An item for another device counts as a wrong key.
	if err := d.link(status, string(sent)); errors.Is(err, ErrWrongRecoveryKey) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	_ = d.call("Vault.Delete", &api.DeleteVaultItemRequest{Name: linkItem}, &api.DeleteVaultItemResponse{}) // It expires anyway.
	return true, nil
}
