package device

import (
	"bytes"
	"encoding/json/v2"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
)

// maxSafeInteger is the largest ID or seq that the server assigns.
const maxSafeInteger = 1<<53 - 1

// IsLocal reports whether an ID is that of a chat that exists only on this device. Such an ID is negative as an int64.
func IsLocal(id uint64) bool { return int64(id) < 0 }

// A Chat is an encrypted conversation, a secret chat, or the messages that a restored server has lost. Its exported
// fields are stored, and only this package may change them.
type Chat struct {
	ID   uint64
	Peer string // the other user of a direct or secret chat; it never changes
	Name string // a group's last known name

	Head  uint64      // the last seq that has had a row or, in a local chat, an event
	Spans [][2]uint64 // the ranges of blocks that have had rows, in order
	Last  []byte      // the event of the latest message
	Draft []byte

	// Cursor is the seq up to which all messages are stored. Setting it to 0 compares the history with the server's.
	Cursor uint64
	Seen   uint64 // all deletions up to this seq are applied
	Acked  uint64

	Members      []string // the users that the device encrypts for, sorted
	NewMembers   []string // the users who gained access since AcknowledgeMembers, even if they have lost it again
	ChangedUsers []string // the members and authors whose identity has changed
	NoDevice     bool     // the peer has no device

	Unconfirmed bool // this device requires encryption, but the server has never said that the conversation has it
	Refused     bool // the server's last answer was that the conversation is not encrypted
	IsRequest   bool // the user has not accepted the chat, so its files download only when they are opened
	Inactive    bool // the server does not list the conversation for the user

	Missing    []uint64 // the seqs that wait for a key or a repair
	Repair     backoff
	HasNewKeys bool // since Missing was last tried
	// RevokedBy has the authors of messages that were deleted before the device could read them.
	RevokedBy []string

	restoreState
	Settings []byte // of a chat that the server does not list
	Secret   *secretState

	device      *Device
	stored      []byte
	isLastStale bool
	reload      bool // earlier messages have changed without an event
	incomplete  bool // the host was shown a range of seqs that lacked messages
	needsRoster bool
	ackAt       int64
	roster      *api.RosterResponse // nil if it must be fetched
	outbound    *outboundSession    // nil if the next message needs a new session
	requests    map[peerDevice][]uint64
}

// Chat returns an encrypted chat, or nil. It is read-only, and so is the result.
func (d *Device) Chat(id uint64) *Chat { return d.chats[id] }

// ChatIDs returns the IDs of all encrypted chats, in order. It is read-only.
func (d *Device) ChatIDs() []uint64 { return slices.Sorted(maps.Keys(d.chats)) }

// chat is like Chat, but changes to the result are stored until the next call of settle.
func (d *Device) chat(id uint64) *Chat {
	c := d.chats[id]
	if c == nil {
		return nil
	}
	if c.stored == nil {
		c.stored = c.encode()
	}
	d.touched[id] = c
	return c
}

func (d *Device) addChat(c *Chat) *Chat {
	c.device = d
	c.stored = []byte{}
	d.chats[c.ID] = c
	delete(d.verdicts, c.ID)
	if c.Peer != "" {
		c.checkIdentity(c.Peer)
	}
	return d.chat(c.ID)
}

func (d *Device) addLocalChat(c *Chat) *Chat {
	d.state.LocalChats++
	c.ID = -d.state.LocalChats
	return d.addChat(c)
}

// remove deletes a chat with all its rows.
func (c *Chat) remove() {
	d := c.device
	c.removeRows(0, c.Head, forMe)
	for _, table := range []string{"chat", "entry", "queue"} {
		d.store.deleteAll(prefixOf(table, c.ID))
	}
	delete(d.chats, c.ID)
	delete(d.touched, c.ID)
	d.changed[c.ID] = true
}

// encode leaves out zero fields, because every start decodes all chats.
func (c *Chat) encode() []byte { return encodeJSON(c, json.OmitZeroStructFields(true)) }

func (c *Chat) stage() {
	d := c.device
	if c.isLastStale {
		c.isLastStale = false
		c.summarize()
	}
	if data := c.encode(); !bytes.Equal(data, c.stored) {
		d.store.staged[keyOf("chat", c.ID)] = data
		d.changed[c.ID] = true
		c.stored = data
	}
}

// summarize updates what the chat list shows.
func (c *Chat) summarize() {
	c.Last = nil
	for r := range c.rowsDown(c.Head) {
		if !r.Hidden && !r.Revoked {
			c.Last = encodeProto(newEvent(r.Seq, r.At, r.By, r.body()))
			break
		}
	}
	if c.Secret != nil {
		c.Secret.Unread = c.countUnread()
	}
}

// LastMessage returns the event of the latest message, or nil.
func (c *Chat) LastMessage() *api.Event { return decodeProto[api.Event](c.Last) }

// LocalDraft returns the user's draft, or nil.
func (c *Chat) LocalDraft() *api.Draft { return decodeProto[api.Draft](c.Draft) }

// SetDraft stores a draft, which never leaves the device.
func (d *Device) SetDraft(req *api.SetDraftRequest) {
	c := d.chat(req.ConversationId)
	if c == nil {
		return
	}
	c.Draft = nil
	if req.Text != "" || req.ReplySeq != 0 {
		c.Draft = encodeProto(&api.Draft{Text: req.Text, Entities: req.Entities, ReplySeq: req.ReplySeq, At: d.now()})
	}
}

// ChangeSettings changes the settings of a chat that the server does not list.
func (d *Device) ChangeSettings(id uint64, change func(*api.DialogSettings)) {
	c := d.chat(id)
	if c == nil {
		return
	}
	settings := c.settings()
	mutedUntil := settings.MutedUntil
	change(settings)
	c.Settings = encodeProto(settings)
	if settings.MutedUntil != mutedUntil {
		d.nextAccountCheck = 0 // It publishes the muted chats.
	}
}

func (c *Chat) settings() *api.DialogSettings {
	if settings := decodeProto[api.DialogSettings](c.Settings); settings != nil {
		return settings
	}
	return &api.DialogSettings{}
}

// IsListedByServer reports whether the server's sync has the chat.
func (c *Chat) IsListedByServer() bool { return !IsLocal(c.ID) && !c.Inactive }

// LocalDialog describes a chat that the server does not list, as a sync would.
func (c *Chat) LocalDialog() *api.SyncedDialog {
	if c.Secret == nil && len(c.Last) == 0 || c.Secret != nil && !c.isRevealed() {
		return &api.SyncedDialog{Dialog: &api.DialogItem{ConversationId: c.ID}, Left: true}
	}
	head := max(c.Head, c.Seen)
	dialog := &api.DialogItem{
		ConversationId: c.ID,
		Peer:           c.Peer,
		Settings:       c.settings(),
		Info:           &api.DialogInfo{Type: api.Conversation_GROUP, Name: c.Name, Encrypted: true},
		State:          &api.DialogState{Last: c.LastMessage(), Head: head, Read: head},
	}
	dialog.Settings.Draft = c.LocalDraft()
	if c.Peer != "" {
		dialog.Info.Type = api.Conversation_DIRECT
	}
	if s := c.Secret; s != nil {
		dialog.JoinedAt = s.Created
		dialog.State.Read = s.Read
		dialog.State.Unread = s.Unread
		dialog.State.PeerDelivered = s.PeerDelivered
		if c.device.state.SharesReceipts {
			dialog.State.PeerRead = s.PeerRead
		}
	}
	return &api.SyncedDialog{Dialog: dialog, Through: head}
}

// Blocked returns why the chat cannot send, and the users concerned. The reason is empty if it can.
func (c *Chat) Blocked() (reason string, users []string) {
	switch s := c.Secret; {
	case c.Refused:
		return "not_encrypted", nil
	case c.Inactive || c.Origin != 0 || s != nil && s.Ended:
		return "closed", nil
	case len(c.ChangedUsers) > 0:
		return "identity_changed", c.ChangedUsers
	case c.NoDevice:
		return "no_device", []string{c.Peer}
	case s != nil && s.NeedsRequest:
		return "needs_request", nil
	case s != nil && !s.Started:
		return "pending", nil
	}
	return "", nil
}

// A LocalEvent is an event of a local chat.
type LocalEvent struct {
	Chat  uint64
	Event *api.Event
}

// A Change names a chat whose fields have changed, or that is gone.
type Change struct {
	Chat   uint64
	Reload bool // earlier messages have changed without an event
}

// Changes returns what has happened since its previous call. Call it after Finish.
func (d *Device) Changes() (events []LocalEvent, changes []Change) {
	for _, id := range slices.Sorted(maps.Keys(d.changed)) {
		change := Change{Chat: id}
		if c := d.chats[id]; c != nil {
			change.Reload = c.reload
			c.reload = false
		}
		changes = append(changes, change)
	}
	clear(d.changed)
	events = d.events
	d.events = nil
	return events, changes
}

func (c *Chat) requestReload() {
	c.reload = true
	c.incomplete = false
	c.device.changed[c.ID] = true
}

// announce reports a change that no event of the server describes.
func (c *Chat) announce(body proto.Message) {
	if !IsLocal(c.ID) {
		c.requestReload()
		return
	}
	c.Head++
	c.emit(newEvent(c.Head, c.device.now(), "", body))
}

func (c *Chat) emit(e *api.Event) { c.device.events = append(c.device.events, LocalEvent{c.ID, e}) }

// nextWork returns when sync has something to do.
func (c *Chat) nextWork() int64 {
	switch {
	case c.Secret != nil:
		return c.nextSecretWork()
	case c.Origin != 0:
		return never
	case c.Inactive && !c.isClearedChecked:
		return 0
	case c.Inactive:
		return never
	case c.needsRoster:
		return 0
	case c.Refused:
		return never
	case c.Cursor < c.Seen || c.HasNewKeys || len(c.requests) > 0:
		return 0
	}
	next := never
	if c.Acked < c.Cursor {
		next = c.ackAt
	}
	if len(c.Missing) > 0 {
		next = min(next, c.Repair.Next)
	}
	return next
}

// sync does a chat's part of Device.Sync.
func (c *Chat) sync() error {
	switch {
	case c.Secret != nil:
		return c.deliver()
	case c.Inactive:
		c.decryptMissing()
		return c.checkCleared()
	}
	c.decryptMissing()
	for _, step := range []func() error{c.refreshMembers, c.catchUp, c.acknowledge, c.answerRepairs, c.requestRepairs} {
		if err := step(); IsRefusal(err) && c.device.Failure() == nil {
			c.suspend()
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

// suspend drops the work that the server has refused. The next sync that lists the chat resumes it.
func (c *Chat) suspend() {
	c.needsRoster = false
	c.requests = nil
	c.Seen = min(c.Seen, c.Cursor)
	c.Acked = c.Cursor
	c.Repair.attempted(c.device.now())
}
