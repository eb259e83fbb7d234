// Package device implements docs/encryption-protocol.md: the keys, chats and files of one device. It does no I/O of its
// own, and asks its [Host] instead.
//
// A Device is not safe for concurrent use. Methods that change it must run one after another, each followed by
// [Device.Finish]. Methods that are marked "read-only" may also run while one of those waits for the server.
//
// Every change is stored before a call leaves the device, so a crash neither reuses a key nor loses a message.
package device

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
)

// A Host does a Device's I/O. Its errors should have the type [*Error].
type Host interface {
	Now() time.Time
	// Call calls an API method of the server.
	Call(method string, req, resp proto.Message) error
	// Read returns the rows whose keys start with prefix.
	Read(prefix string) (map[string][]byte, error)
	// Write applies all changes or none, and returns when they are durable. A nil value deletes its key.
	Write(changes map[string][]byte) error

	// FileSize returns 0 for a missing file.
	FileSize(name string) (int64, error)
	// ReadFile returns fewer bytes than size only at the end of the file.
	ReadFile(name string, offset int64, size int) ([]byte, error)
	AppendFile(name string, data []byte) error
	DeleteFile(name string) error
	// Upload continues the tus upload at a path of the server.
	Upload(name, path string) error
	// Download appends to a file what it lacks.
	Download(name, path string, maxBytes int64) error
	// Yield runs slow work that does not use the Device. Other methods may change the Device meanwhile.
	Yield(work func())
}

// A Config contains the settings of a Device.
type Config struct {
	Host     Host
	User     string
	StoreKey []byte // 32 bytes; if it is empty, the store keeps a random one
	// Preview makes the device write and acknowledge nothing. See [Device.Preview].
	Preview bool
}

// A Device holds the keys and chats of one device of a user.
type Device struct {
	host  Host
	store *store
	user  string
	self  peerDevice // zero until the device is linked

	state       state
	storedState []byte
	chats       map[uint64]*Chat
	touched     map[uint64]*Chat   // the chats that may have changed
	changed     map[uint64]bool    // the chats that have changed since Changes
	events      []LocalEvent       // since Changes
	verdicts    map[uint64]verdict // of the conversations that are not pinned
	inbound     map[string]*inboundSession
	retries     map[string]*retryState // by user ID
	deadlines   []*deadline            // sorted; nil until they are loaded
	damage      error                  // see Damage

	// The work that the next Sync does.
	needsAccount, needsMailbox, needsDialogs bool
	nextAccountCheck, nextErasureCheck       int64
}

// state is the row with the device's own facts.
type state struct {
	User   string
	Status Status
	// KnowsPolicy is set once the device has seen whether the tenant encrypts direct conversations.
	KnowsPolicy    bool
	EncryptDirects bool
	PlainPeers     []string // the users whose direct conversations may be unencrypted anyway
	ExpectedGroups []string // the names of the encrypted groups that the user has asked for, until they appear
	KeyUnsaved     bool
	SharesReceipts bool
	SyncToken      string
	Epoch          string // of the server's history
	LocalChats     uint64 // the number of local IDs that were assigned
	NextDeadline   int64
	HasDownloads   bool
	HasTrash       bool
	SweptAt        int64
}

const stateKey = "state."

// Open loads a device from its store. It needs no connection.
func Open(cfg Config) (*Device, error) {
	s, err := openStore(cfg.Host, cfg.StoreKey, cfg.Preview)
	if err != nil {
		return nil, err
	}
	d := &Device{
		host:     cfg.Host,
		store:    s,
		user:     cfg.User,
		state:    state{User: cfg.User},
		chats:    map[uint64]*Chat{},
		touched:  map[uint64]*Chat{},
		changed:  map[uint64]bool{},
		verdicts: map[uint64]verdict{},
		inbound:  map[string]*inboundSession{},
		retries:  map[string]*retryState{},
	}
	s.get(stateKey, &d.state)
	if d.state.User != cfg.User {
		return nil, newError("storage", "session_mismatch", "the encryption store belongs to another user")
	}
	d.storedState = encodeJSON(d.state)
	for _, c := range scan[Chat](s, prefixOf("chat")) {
		c.device = d
		d.chats[c.ID] = c
		d.changed[c.ID] = true
	}
	d.loadSelf()
	d.Connected()
	return d, s.failed
}

// User returns the ID of the device's user.
func (d *Device) User() string { return d.user }

// Connected schedules the checks that follow each connect, because signals are not recovered.
func (d *Device) Connected() {
	d.needsAccount = true
	d.needsMailbox = true
	d.needsDialogs = true
	d.nextErasureCheck = 0
	for _, c := range d.chats {
		c.roster = nil
		c.isClearedChecked = false
		c.needsRoster = c.needsRoster || c.Unconfirmed || c.Refused || c.NoDevice
	}
}

// MailboxChanged schedules a read of the mailbox, if it is this device's.
func (d *Device) MailboxChanged(address string) {
	d.needsMailbox = d.needsMailbox || address == d.self.Address
}

// DialogsChanged schedules a sync of the user's dialogs.
func (d *Device) DialogsChanged() { d.needsDialogs = true }

// Sync does the work that is due: it sets up the device, receives messages, and delivers what secret chats have queued.
// An error loses nothing, and the next call continues the work.
func (d *Device) Sync() error {
	d.Expire()
	if err := d.Start(); err != nil {
		return err
	}
	if d.state.Status == Ready && d.needsMailbox {
		if err := d.readMailbox(); err != nil {
			return err
		}
	}
	if d.needsDialogs {
		if err := d.syncDialogs(); err != nil {
			return err
		}
	}
	if d.state.Status != Ready {
		return nil
	}
	errs := []error{d.checkErasures()}
	for _, id := range slices.Sorted(maps.Keys(d.chats)) {
		if c := d.chats[id]; c != nil && c.nextWork() != never {
			errs = append(errs, d.chat(id).sync())
			d.settle()
		}
	}
	d.sweep()
	return errors.Join(append(errs, d.sendRetries(), d.emptyTrash())...)
}

// never is the time of work that is not scheduled. Times are in Unix milliseconds.
const never = int64(1<<63 - 1)

func (d *Device) now() int64 { return d.host.Now().UnixMilli() }

// NextSync returns when Sync has work, in Unix milliseconds. It is read-only.
func (d *Device) NextSync() int64 {
	if d.needsAccount || d.needsDialogs {
		return 0
	}
	next := d.nextAccountCheck
	if d.state.Status != Ready {
		return next
	}
	if d.needsMailbox || d.state.HasTrash {
		return 0
	}
	for _, c := range d.chats {
		next = min(next, c.nextWork())
		if len(c.erasableAuthors()) > 0 {
			next = min(next, d.nextErasureCheck)
		}
	}
	for _, r := range d.retries {
		next = min(next, r.due)
	}
	return next
}

// Finish stores the changes of the methods that have run since the previous call.
func (d *Device) Finish() error {
	d.settle()
	return d.store.commit()
}

// Failure returns a non-nil error if the device has stopped, and must be opened again. It is read-only.
func (d *Device) Failure() error { return d.store.failed }

// Abandon stops the device, so that it stores and sends nothing more.
func (d *Device) Abandon(cause error) { d.store.fail(cause) }

// stage puts the changed chats and the device's state into the store.
func (d *Device) stage() {
	for _, c := range d.touched {
		c.stage()
	}
	if data := encodeJSON(d.state); string(data) != string(d.storedState) {
		d.store.staged[stateKey] = data
		d.storedState = data
	}
}

// settle ends a unit of work. Pointers to chats and tracked rows must be fetched again before they are changed.
func (d *Device) settle() {
	d.stage()
	clear(d.touched)
	d.store.settle()
}

func (d *Device) commit() error {
	d.stage()
	return d.store.commit()
}

// yield lets other methods run during slow work. It has the effect of settle.
func (d *Device) yield(work func() error) error {
	err := d.Finish()
	if err == nil {
		d.host.Yield(func() { err = work() })
	}
	return err
}

// previewMethods are the only calls of a device in preview mode.
var previewMethods = []string{"Mailbox.Read", "Keys.Get", "Messages.History"}

// call stores all changes, and then calls the server.
func (d *Device) call(method string, req, resp proto.Message) error {
	if d.store.readOnly && !slices.Contains(previewMethods, method) {
		return ErrUnsupported
	}
	if err := d.commit(); err != nil {
		return err
	}
	if err := d.host.Call(method, req, resp); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	return nil
}

// eventBody decodes e into body, and reports whether e has that type.
func eventBody(e *api.Event, body proto.Message) bool {
	return e.GetType() == eventTypeOf(body) && proto.Unmarshal(e.Body, body) == nil
}

func newEvent(seq uint64, at int64, by string, body proto.Message) *api.Event {
	return &api.Event{Type: eventTypeOf(body), Seq: seq, At: at, By: by, Body: encodeProto(body)}
}

// encodeProto encodes a message whose strings are valid UTF-8.
func encodeProto(m proto.Message) []byte {
	data, err := proto.Marshal(m)
	if err != nil {
		panic(err)
	}
	return data
}

// decodeProto reverses encodeProto. It returns nil for no data.
func decodeProto[T any, M interface {
	*T
	proto.Message
}](data []byte) M {
	if len(data) == 0 {
		return nil
	}
	m := M(new(T))
	if proto.Unmarshal(data, m) != nil {
		return nil
	}
	return m
}

// Durations, in milliseconds.
const (
	second int64 = 1000
	minute       = 60 * second
	hour         = 60 * minute
	day          = 24 * hour

	// The delay before a request to another device is repeated doubles from minBackoff to maxBackoff.
	minBackoff = 5 * second
	maxBackoff = 6 * hour
)

// A backoff schedules the attempts of a request. The zero value is due immediately.
type backoff struct {
	Next  int64
	Delay int64
}

func (b *backoff) attempted(now int64) {
	b.Delay = min(max(2*b.Delay, minBackoff), maxBackoff)
	b.Next = now + b.Delay
}
