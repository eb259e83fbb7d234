// Package e2ee gives the demo's residents and the server's tests a device that encrypts, over the HTTP API.
//
//	device, err := e2ee.Open(ctx, e2ee.Config{URL: "http://127.0.0.1:8000", Token: token})
//	chat := device.Conversation(id)
//	_, err = chat.Send(pb.TextContent("Hello"))
//	err = device.Sync(ctx)
//	messages := chat.Messages()
//
// The protocol is in package device, a generated copy of the SDKs' engine. This package keeps its state in memory, so
// each call of Open creates a new device. A [Device] starts no goroutines, and is not safe for concurrent use.
package e2ee

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"time"

	"filippo.io/age"

	"kith.example/actors/pb"
	"kith.example/internal/demo/e2ee/device"
)

// A Config contains the settings of a Device.
type Config struct {
	// URL is the server's base URL, such as "http://127.0.0.1:8000".
	URL string
	// Token returns the device's token. It is called for each request.
	Token func() (string, error)
	// RecoveryKey unlocks the user's identity. If Open creates an identity, it uses this key, or generates one
	// if it is empty.
	RecoveryKey string
	// Replace creates a new identity even if the user has one.
	Replace bool
	// Now returns the current time. Default: time.Now.
	Now func() time.Time
}

// A Device holds the keys and chats of one device of a user.
type Device struct {
	*device.Device
	host  *host
	chats map[uint64]*Chat
}

// NewRecoveryKey returns a random key for Config.RecoveryKey.
func NewRecoveryKey() (string, error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	return key.String(), nil
}

// Open sets up a new device and publishes its keys. It replaces any address that the token's device had.
func Open(ctx context.Context, cfg Config) (*Device, error) {
	h := newHost(ctx, cfg)
	status := &pb.KeyStatusResponse{}
	if err := h.Call("Keys.Status", &pb.KeyStatusRequest{}, status); err != nil {
		return nil, err
	}
	core, err := device.Open(device.Config{Host: h, User: status.Keys.GetUserId()})
	if err != nil {
		return nil, err
	}
	core.ProposeRecoveryKey(cfg.RecoveryKey)
	switch {
	case cfg.Replace:
		err = core.ResetIdentity()
	case cfg.RecoveryKey != "" && status.Keys.GetMasterKey() != "":
		err = core.Unlock(cfg.RecoveryKey)
	default:
		_, err = core.RecoveryKey()
	}
	if err != nil {
		return nil, err
	}
	return &Device{core, h, map[uint64]*Chat{}}, core.Finish()
}

// RecoveryKey returns the key that the user's other devices need, or "" if the device is locked.
func (d *Device) RecoveryKey() string {
	key, _ := d.Device.RecoveryKey()
	return key
}

// Sync receives new messages and sends queued ones. There are no live events, so call it regularly.
func (d *Device) Sync(ctx context.Context) error {
	d.host.ctx = ctx
	if err := d.poll(); err != nil {
		return err
	}
	hasSent := false
	for _, id := range slices.Sorted(maps.Keys(d.chats)) {
		hasSent = d.chats[id].flush() || hasSent
	}
	if hasSent {
		return d.poll()
	}
	return d.Finish()
}

func (d *Device) poll() error {
	d.MailboxChanged(d.Address())
	d.DialogsChanged()
	err := d.Device.Sync()
	if errors.Is(err, device.ErrNotRegistered) {
		err = nil
	}
	err = errors.Join(err, d.Finish())
	d.Changes() // Nobody listens for them.
	return err
}

// Pending returns the number of payloads that are unsent or, in secret chats, unacknowledged.
func (d *Device) Pending() (n int) {
	for _, c := range d.chats {
		n += len(c.queue)
	}
	for _, id := range d.ChatIDs() {
		if s := d.Chat(id).Secret; s != nil {
			n += int(s.Queued - s.Acked)
		}
	}
	return n
}

// Conversation returns the chat with the given ID. If it is not encrypted, nothing is ever sent to it.
func (d *Device) Conversation(id uint64) *Chat {
	if d.chats[id] == nil {
		d.chats[id] = &Chat{device: d, id: id}
	}
	return d.chats[id]
}

// Chats returns the encrypted conversations and the secret chats, oldest secret chat last.
func (d *Device) Chats() (chats []*Chat) {
	for _, id := range d.ChatIDs() {
		if !device.IsLocal(id) || !d.Chat(id).LocalDialog().Left {
			chats = append(chats, d.Conversation(id))
		}
	}
	return chats
}

// SecretChats returns the chats that this device has created or has been bound to, oldest first.
func (d *Device) SecretChats() []*Chat {
	chats := slices.DeleteFunc(d.Chats(), func(c *Chat) bool { return c.State().Secret == nil })
	slices.Reverse(chats)
	return chats
}

// StartSecretChat creates a secret chat with a user. The next Sync invites them.
func (d *Device) StartSecretChat(user string) (*Chat, error) {
	id, err := d.Device.StartSecretChat(user)
	return d.Conversation(id), err
}

// SafetyNumber returns the 60 digits that two users compare to verify each other's current identities.
func (d *Device) SafetyNumber(ctx context.Context, user string) (string, error) {
	d.host.ctx = ctx
	safety, err := d.Safety(user)
	return safety.Number, err
}

// Upload encrypts and uploads a file, with any metadata that it has.
func (d *Device) Upload(ctx context.Context, file []byte, mime string) (*pb.Media, error) {
	d.host.ctx = ctx
	return d.Device.Upload(rand.Text(), func() (device.Plaintext, error) {
		return device.Plaintext{Reader: bytes.NewReader(file), Size: int64(len(file)), Mime: mime}, nil
	})
}

// Download downloads, checks and decrypts a file of a message.
func (d *Device) Download(ctx context.Context, ref string) (file []byte, err error) {
	d.host.ctx = ctx
	if err := d.Fetch(ref); err != nil {
		return nil, err
	}
	for {
		data, size, err := d.ReadFile(ref, uint64(len(file)), 0)
		file = append(file, data...)
		if err != nil || int64(len(file)) == size {
			return file, err
		}
	}
}
