package e2ee

import (
	"context"
	"errors"
	"fmt"
	"time"

	"filippo.io/age"
	"google.golang.org/protobuf/proto"
	"maunium.net/go/mautrix/crypto/goolm/account"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
)

var (
	// ErrRecoveryKeyRequired means that the user has an identity, and Config.RecoveryKey is empty.
	ErrRecoveryKeyRequired = errors.New("the user already has an identity; provide its recovery key, or replace it")
	// ErrWrongRecoveryKey means that Config.RecoveryKey does not unlock the user's identity.
	ErrWrongRecoveryKey = errors.New("the recovery key does not unlock the user's identity")
	// ErrIdentityChanged means that messages wait for a call of [Device.AcceptIdentity].
	ErrIdentityChanged = errors.New("a recipient's identity has changed")
	// ErrNoDevice means that messages wait until the other user has set up encryption.
	ErrNoDevice = errors.New("the other user has no device that supports encryption")
	// ErrEnded means that a secret chat has ended, or that the user has left a conversation.
	ErrEnded = errors.New("the chat has ended")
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
	// Replace creates a new identity even if the user has one. This disables the user's other devices, empties
	// the vault, and shows a warning to the user's contacts.
	Replace bool
	// Now returns the current time. Default: time.Now.
	Now func() time.Time
}

// A Device holds the keys and chats of one device of a user.
type Device struct {
	cfg         Config
	user        string
	recoveryKey string

	envelopeKey *age.X25519Identity // its recipient is the device's address
	account     *account.Account
	masterJSON  string // the user's master key, exactly as the server stores it
	keysJSON    string // the signed device keys
	publishedAt time.Time
	fallbackAt  time.Time // when the fallback key was generated

	users     map[string]*userKeys
	links     map[linkID]*link
	seen      recentHashes      // of Olm messages
	retries   map[string]*retry // by user ID
	syncToken string

	conversations map[uint64]*Conversation
	secrets       map[string]*SecretChat
	unusedFiles   map[string]FileKey // files to delete from the server, by ref
}

// Open sets up a new device and publishes its keys. It replaces any address that the token's device had.
func Open(ctx context.Context, cfg Config) (*Device, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	d := &Device{
		cfg: cfg, users: map[string]*userKeys{}, links: map[linkID]*link{}, retries: map[string]*retry{},
		conversations: map[uint64]*Conversation{}, secrets: map[string]*SecretChat{}, unusedFiles: map[string]FileKey{},
	}
	var err error
	if d.envelopeKey, err = age.GenerateX25519Identity(); err != nil {
		return nil, err
	}
	if d.account, err = account.NewAccount(); err != nil {
		return nil, err
	}
	if err := d.setUpIdentity(ctx); err != nil {
		return nil, err
	}
	if err := d.publish(ctx, 0, false); err != nil {
		return nil, err
	}
	return d, nil
}

// User returns the ID of the device's user.
func (d *Device) User() string { return d.user }

// Address returns the device's address.
func (d *Device) Address() string { return d.envelopeKey.Recipient().String() }

// RecoveryKey returns the key that the user's other devices need.
func (d *Device) RecoveryKey() string { return d.recoveryKey }

// Sync receives new messages, sends queued ones, and requests and answers repairs. Call it after events
// such as MailboxChanged, RosterChanged and MessageSent, and every few seconds while [Device.Pending] is not
// zero. An error loses nothing, and the next call continues the work.
func (d *Device) Sync(ctx context.Context) error {
	if err := d.readMailbox(ctx); err != nil {
		return err
	}
	if err := d.syncDialogs(ctx); err != nil {
		return err
	}
	errs := []error{d.sendRetries(ctx)}
	for _, c := range d.Conversations() {
		if err := c.sync(ctx); err != nil {
			errs = append(errs, fmt.Errorf("conversation %d: %w", c.id, err))
		}
	}
	for _, s := range d.secrets {
		if err := s.sync(ctx); err != nil {
			errs = append(errs, fmt.Errorf("secret chat: %w", err))
		}
	}
	return errors.Join(append(errs, d.deleteUnusedFiles(ctx))...)
}

// Pending returns the number of payloads that are unsent or, in secret chats, unacknowledged.
func (d *Device) Pending() (n int) {
	for _, c := range d.conversations {
		n += len(c.outbox)
	}
	for _, s := range d.secrets {
		n += len(s.outbox)
	}
	return n
}

// callTimeout limits each API call.
const callTimeout = time.Minute

func (d *Device) call(ctx context.Context, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	token, err := d.cfg.Token()
	if err == nil {
		err = client.PostProto(ctx, d.cfg.URL, token, method, req, resp)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	return nil
}

// refusal returns the server's error in err, or an empty one.
func refusal(err error) *client.Error {
	refused := &client.Error{}
	errors.As(err, &refused)
	return refused
}

// isInvalid reports whether the server rejected a request as malformed.
func isInvalid(err error) bool { return refusal(err).Name() == entity.Invalid.String() }

// eventBody decodes e into body, and reports whether e has that type.
func eventBody(e *pb.Event, body proto.Message) bool {
	declared := proto.GetExtension(body.ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType)
	return e.Type == declared.Number && proto.Unmarshal(e.Body, body) == nil
}

const (
	// The delay before a request to another device is repeated doubles from minBackoff to maxBackoff.
	minBackoff = 5 * time.Second
	maxBackoff = 6 * time.Hour
)

// A backoff schedules the attempts of a request. The zero value is due immediately.
type backoff struct {
	next  time.Time
	delay time.Duration
}

func (b *backoff) isDue(now time.Time) bool { return !now.Before(b.next) }

func (b *backoff) attempted(now time.Time) {
	b.delay = min(max(2*b.delay, minBackoff), maxBackoff)
	b.next = now.Add(b.delay)
}
