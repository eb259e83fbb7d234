package e2ee

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"maunium.net/go/mautrix/crypto/goolm/session"

	"kith.example/actors/pb"
)

// A Conversation is an encrypted direct conversation or group. Use the ordinary API to create it, change its
// members, mark it as read, and delete its messages.
type Conversation struct {
	device *Device
	id     uint64
	listed bool   // whether it has appeared in the user's dialogs
	peer   string // the other user of a direct conversation
	left   bool

	members    []string // the users that the device encrypts for, sorted
	newMembers []string // the users added to members since AcknowledgeMembers

	records map[uint64]*record // by seq
	missing map[uint64]*record // the records that wait for a key or a repair
	inbound map[inboundID]inboundSession
	cursor  uint64 // the history has been read up to this seq
	acked   uint64
	stale   bool // whether the history may have messages after cursor

	roster   *pb.RosterResponse // nil if it must be fetched before sending
	outbound *outboundSession   // nil if the next message needs a new session
	outbox   []*sentMessage
	blocked  error

	sent     map[uint64]*sentMessage // by seq, to answer repair requests
	requests map[peerDevice][]uint64 // unanswered repair requests
}

// A record is a message that the server has listed.
type record struct {
	entry
	encrypted *pb.Encrypted // its ciphertext is dropped once it is decrypted
	repair    backoff
}

// An inboundID identifies a Megolm session. It includes the user who shared the session, so that nobody can
// use it as another author.
type inboundID struct{ user, session string }

type inboundSession struct {
	*session.MegolmInboundSession
	sender peerDevice
}

// Conversation returns the conversation with the given ID. If it is not encrypted, nothing is ever sent to it.
func (d *Device) Conversation(id uint64) *Conversation {
	if d.conversations[id] == nil {
		d.conversations[id] = &Conversation{
			device: d, id: id, records: map[uint64]*record{}, missing: map[uint64]*record{}, inbound: map[inboundID]inboundSession{},
			sent: map[uint64]*sentMessage{}, requests: map[peerDevice][]uint64{},
		}
	}
	return d.conversations[id]
}

// Conversations returns the known conversations, ordered by ID.
func (d *Device) Conversations() []*Conversation {
	return slices.SortedFunc(maps.Values(d.conversations), func(a, b *Conversation) int { return cmp.Compare(a.id, b.id) })
}

// ID returns the conversation's ID in the API.
func (c *Conversation) ID() uint64 { return c.id }

// Peer returns the other user of a direct conversation, or "" for a group. Once set, it never changes.
func (c *Conversation) Peer() string { return c.peer }

// Members returns the users that the device last encrypted for, including its own, in sorted order. Show them
// instead of the result of Groups.Members, from which a dishonest server could omit a reader.
func (c *Conversation) Members() []string { return slices.Clone(c.members) }

// NewMembers returns the other users who gained access to a group since AcknowledgeMembers, even if they have
// lost it again. A user is listed before they are sent a key.
func (c *Conversation) NewMembers() []string { return slices.Clone(c.newMembers) }

// AcknowledgeMembers empties NewMembers. Call it once the user has seen them.
func (c *Conversation) AcknowledgeMembers() { c.newMembers = nil }

const (
	// maxMembers is the protocol's limit on a group. A longer roster could not be checked by the user.
	maxMembers = 100
	// maxNewMembers limits NewMembers. Beyond it, the oldest former members are dropped.
	maxNewMembers = 2 * maxMembers
)

// setMembers adopts the users of a roster, and records the new ones.
func (c *Conversation) setMembers(users []string) {
	me := c.device.user
	for _, user := range users {
		if c.peer == "" && user != me && !slices.Contains(c.members, user) && !slices.Contains(c.newMembers, user) {
			c.newMembers = append(c.newMembers, user)
		}
	}
	c.members = slices.Compact(slices.Sorted(slices.Values(append([]string{me}, users...))))
	for len(c.newMembers) > maxNewMembers {
		former := slices.IndexFunc(c.newMembers, func(user string) bool { return !slices.Contains(c.members, user) })
		c.newMembers = slices.Delete(c.newMembers, former, former+1)
	}
}

// Messages implements Chat. It includes the user's own messages once the server has stored them.
func (c *Conversation) Messages() []Message {
	var entries []*entry
	for _, seq := range slices.Sorted(maps.Keys(c.records)) {
		entries = append(entries, &c.records[seq].entry)
	}
	return c.device.messagesOf(entries)
}

// Undecryptable returns the number of messages that wait for a repair.
func (c *Conversation) Undecryptable() int { return len(c.missing) }

// Blocked implements Chat.
func (c *Conversation) Blocked() error { return c.blocked }

// maxSyncPages limits the pages of dialogs, and of each history, that one Sync reads.
const maxSyncPages = 100

// syncDialogs finds the encrypted conversations that have changed.
func (d *Device) syncDialogs(ctx context.Context) error {
	for range maxSyncPages {
		page := &pb.SyncResponse{}
		if err := d.call(ctx, "Dialogs.Sync", &pb.SyncRequest{Token: d.syncToken, Events: maxBatch}, page); err != nil {
			return err
		}
		if page.Reset_ { // The server was restored, so it may reuse seqs and roster versions.
			for _, c := range d.conversations {
				c.cursor = 0
				c.acked = 0
				c.roster = nil
			}
		}
		for _, changed := range page.Dialogs {
			if id := changed.Dialog.GetConversationId(); changed.Dialog.GetInfo().GetEncrypted() || d.conversations[id] != nil {
				d.Conversation(id).applyChanges(changed)
			}
		}
		d.syncToken = page.Token
		if !page.More {
			break
		}
	}
	return nil
}

// applyChanges applies deletions, and leaves new messages to readHistory.
func (c *Conversation) applyChanges(changed *pb.SyncedDialog) {
	c.peer = cmp.Or(c.peer, changed.Dialog.Peer)
	c.listed = true
	c.left = changed.Left
	c.stale = !changed.Left
	if changed.Reset_ || changed.More { // Deletions may have been omitted.
		c.cursor = 0
	}
	for _, seq := range changed.Hidden {
		c.delete(seq, seq)
	}
	for _, e := range changed.Events {
		if revoked := (&pb.MessageRevoked{}); eventBody(e, revoked) {
			c.delete(revoked.Seq, revoked.Seq)
		}
		if expired := (&pb.MessagesExpired{}); eventBody(e, expired) && !expired.MetadataOnly {
			c.delete(expired.From, expired.Through)
		}
	}
}

// delete erases the messages in an inclusive range of seqs.
func (c *Conversation) delete(from, through uint64) {
	for seq, r := range c.records {
		if from <= seq && seq <= through {
			r.erase()
			delete(c.missing, seq)
		}
	}
	maps.DeleteFunc(c.sent, func(seq uint64, _ *sentMessage) bool { return from <= seq && seq <= through })
}

// sync does a conversation's part of Device.Sync.
func (c *Conversation) sync(ctx context.Context) error {
	c.blocked = c.flush(ctx)
	now := c.device.cfg.Now()
	for seq, r := range c.records {
		if !r.expires.IsZero() && !now.Before(r.expires) {
			r.expires = time.Time{}
			c.delete(seq, seq)
		}
	}
	if c.left {
		return nil
	}
	for _, step := range []func(context.Context) error{c.readHistory, c.answerRepairs, c.requestRepairs} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return unlessWaiting(c.blocked)
}

func (c *Conversation) fetchRoster(ctx context.Context) (*pb.RosterResponse, error) {
	roster := &pb.RosterResponse{}
	return roster, c.device.call(ctx, "Encryption.Roster", &pb.RosterRequest{ConversationId: c.id, Address: c.device.Address()}, roster)
}

// readHistory stores and acknowledges new messages.
func (c *Conversation) readHistory(ctx context.Context) error {
	if !c.stale {
		return nil
	}
	roster, err := c.fetchRoster(ctx)
	if err != nil || !roster.Registered {
		return err
	}
	c.cursor = max(c.cursor, roster.Since, roster.ExpiredThrough)
	more := true
	for pages := 0; more && pages < maxSyncPages; pages++ {
		req := &pb.HistoryRequest{ConversationId: c.id, Where: &pb.HistoryRequest_After{After: c.cursor}, Limit: maxBatch}
		page := &pb.HistoryResponse{}
		if err := c.device.call(ctx, "Messages.History", req, page); err != nil {
			return err
		}
		for _, e := range page.Events {
			c.store(e)
			c.cursor = e.Seq
		}
		more = page.MoreAfter
	}
	if len(c.missing) > 0 { // A key may have arrived since Sync read the mailbox.
		if err := c.device.readMailbox(ctx); err != nil {
			return err
		}
	}
	if c.cursor > c.acked {
		req := &pb.AckEncryptedRequest{ConversationId: c.id, Address: c.device.Address(), Seq: c.cursor}
		if err := c.device.call(ctx, "Encryption.Ack", req, &pb.AckEncryptedResponse{}); err != nil {
			return err
		}
	}
	c.acked = c.cursor
	c.stale = more
	return nil
}

// store records an event of the history. It ignores content that is not encrypted, which only a
// compromised server would return.
func (c *Conversation) store(e *pb.Event) {
	if hole := (&pb.Hole{}); eventBody(e, hole) {
		c.delete(max(hole.From, c.cursor+1), hole.Through)
		return
	}
	sent := &pb.MessageSent{}
	if !eventBody(e, sent) {
		return
	}
	encrypted := sent.Content.GetEncrypted()
	known := c.records[e.Seq]
	if sent.Revoked {
		c.delete(e.Seq, e.Seq)
	}
	if encrypted == nil || known != nil && bytes.Equal(known.encrypted.Commitment, encrypted.Commitment) {
		return
	}
	r := &record{entry: entry{seq: e.Seq, at: time.UnixMilli(e.At)}, encrypted: encrypted}
	r.sender.user = e.By
	if sent.AutoDeleteSeconds > 0 {
		r.expires = r.at.Add(time.Duration(sent.AutoDeleteSeconds) * time.Second)
	}
	c.records[e.Seq], c.missing[e.Seq] = r, r
	if own := c.sent[e.Seq]; own == nil || !c.resolve(r, c.device.self(), own.opening) {
		c.decrypt(r)
	}
}
