package kith

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/gob"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/sdk/go/api"
)

// The keys in a Storage. Each value is a gob followed by its CRC-32.
const (
	ownerKey       = "owner/user"
	authKey        = "auth/session"
	outboxPrefix   = "outbox/"
	corruptPrefix  = "corrupt/"  // unreadable outbox items, kept for manual recovery
	inactivePrefix = "inactive/" // the outboxes of previous users
	cachePrefix    = "cache/"
	cursorKey      = cachePrefix + "cursor"
	chatPrefix     = cachePrefix + "chat/"
)

// savePause is the minimum time between writes of the cache. A sync restores what a crash loses.
const savePause = 200 * time.Millisecond

func chatKey(id uint64) string { return chatPrefix + strconv.FormatUint(id, 10) }

// store serializes a client's writes. Lock it before Client.mu, which is never held during I/O.
type store struct {
	sync.Mutex
	Storage
	stale []string          // prefixes that the next write must delete
	moved map[string][]byte // moves to and from inactivePrefix that the next write must include
}

// changes is the set of keys whose stored values are out of date.
type changes map[string]bool

type chatRecord struct {
	Synced     []byte // an api.SyncedDialog
	Floor      uint64
	PeerName   string
	UnsentRead uint64
	Reactions  map[uint64]reactionRecord // by seq; a message without an entry has stale reactions
}

type reactionRecord struct {
	List  []Reaction
	Fresh bool
}

type itemRecord struct {
	Item    *queued
	Type    protoreflect.FullName
	Request []byte
}

// markUnsaved schedules a write of key. c.mu must be held.
func (c *Client) markUnsaved(key string) {
	c.unsaved[key] = true
	c.needSave.fire()
}

func (c *Client) saveChanges() {
	c.work(c.ctx, c.needSave, savePause, func(context.Context) error { return c.save() })
}

// save writes all changes in one batch, so that the stored cursor always matches the stored chats.
func (c *Client) save() error {
	c.store.Lock()
	defer c.store.Unlock()
	return c.write(nil, true)
}

// write stores values together with the unsaved changes, which include the cache only if withCache is set.
// c.store must be held.
func (c *Client) write(values map[string][]byte, withCache bool) error {
	batch := map[string][]byte{}
	for _, prefix := range c.store.stale {
		old, err := c.store.Read(prefix)
		if err != nil {
			return storageError(err)
		}
		for key := range old {
			batch[key] = nil
		}
	}
	maps.Copy(batch, c.store.moved)
	taken := changes{}
	c.mu.Lock()
	if withCache {
		c.evictMessages()
	}
	for key := range c.unsaved {
		if withCache || !strings.HasPrefix(key, cachePrefix) {
			batch[key] = c.encodeKey(key)
			taken[key] = true
			delete(c.unsaved, key)
		}
	}
	c.mu.Unlock()
	maps.Copy(batch, values)
	if len(batch) == 0 {
		return nil
	}
	if err := c.store.Write(batch); err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		maps.Copy(c.unsaved, taken)
		return storageError(err)
	}
	c.store.stale = nil
	clear(c.store.moved)
	return nil
}

// evictMessages enforces maxCachedChats. c.mu must be held.
func (c *Client) evictMessages() {
	if len(c.chats) <= maxCachedChats {
		return
	}
	for _, ch := range c.sortedChats()[maxCachedChats:] {
		if id := ch.dialog.ConversationId; len(ch.messages) > 0 && c.views[id] == nil {
			ch.trim(0)
			c.unsaved[chatKey(id)] = true
		}
	}
}

// encodeKey returns a key's current value, or nil if it should be deleted. c.mu must be held.
func (c *Client) encodeKey(key string) []byte {
	switch {
	case key == ownerKey && c.owner != identity{}:
		return encode(c.owner)
	case key == cursorKey && c.cursor != syncCursor{}:
		return encode(c.cursor)
	case strings.HasPrefix(key, outboxPrefix):
		return encodeItem(c.findItem(key[len(outboxPrefix):]))
	case strings.HasPrefix(key, chatPrefix):
		id, _ := strconv.ParseUint(key[len(chatPrefix):], 10, 64) // chatKey formatted it.
		return encodeChat(c.storedChat(id))
	}
	return nil
}

// storedChat returns the part of a chat that belongs in the cache, or nil. c.mu must be held.
func (c *Client) storedChat(id uint64) *chat {
	ch := c.chats[id]
	if ch == nil || c.isLocalChat(id) {
		return nil
	}
	if c.isEngineChat(id) {
		ch = new(*ch)
		ch.dialog = withoutContent(ch.dialog)
		ch.restart(ch.through)
	}
	return ch
}

// load reads the storage. It runs before the workers start, so it takes no locks.
func (c *Client) load() error {
	values, err := c.store.Read("")
	if err != nil {
		return storageError(err)
	}
	if file, ok := c.opts.Storage.(interface{ Corruption() error }); ok {
		c.report(storageError(file.Corruption()))
	}
	hasOwner := decode(values[ownerKey], &c.owner)
	cacheOK := true
	setAside := map[string][]byte{}
	for key, value := range values {
		switch {
		case key == cursorKey:
			cacheOK = cacheOK && hasOwner && decode(value, &c.cursor)
		case strings.HasPrefix(key, chatPrefix):
			ch := decodeChat(value)
			cacheOK = cacheOK && ch != nil && values[cursorKey] != nil
			if cacheOK {
				id := ch.dialog.ConversationId
				c.chats[id] = ch
				c.chats[id] = c.storedChat(id) // A client without encryption may have stored ciphertext.
			}
		case strings.HasPrefix(key, outboxPrefix):
			if q := decodeItem(value); q != nil && key == outboxPrefix+q.ID {
				c.outbox = append(c.outbox, q)
			} else {
				setAside[key], setAside[corruptPrefix+key] = nil, value
			}
		}
	}
	slices.SortFunc(c.outbox, compareItems)
	if !hasOwner && len(c.outbox) > 0 {
		c.owner = c.outbox[len(c.outbox)-1].Owner
		c.markUnsaved(ownerKey)
	}
	if !cacheOK {
		c.dropCache()
		c.store.stale = []string{cachePrefix}
	}
	if len(setAside) > 0 {
		c.report(newError(CodeStorage, "unreadable outbox items were set aside: %d", len(setAside)/2))
		c.report(storageError(c.store.Write(setAside)))
	}
	return nil
}

func encodeChat(ch *chat) []byte {
	if ch == nil {
		return nil
	}
	log := ch.messageLog
	log.trim(maxCachedMessages)
	synced := &api.SyncedDialog{Dialog: ch.dialog, Through: log.through}
	reactions := map[uint64]reactionRecord{}
	for _, m := range log.messages {
		reactions[m.Seq] = reactionRecord{m.Reactions, m.staleReactions == 0}
		synced.Events = append(synced.Events, m.event())
	}
	data, _ := proto.Marshal(synced) // A decoded message can always be encoded.
	return encode(chatRecord{data, log.floor, ch.peerName, ch.unsentRead, reactions})
}

func decodeChat(value []byte) *chat {
	var r chatRecord
	var synced api.SyncedDialog
	if !decode(value, &r) || proto.Unmarshal(r.Synced, &synced) != nil || synced.Dialog == nil {
		return nil
	}
	ch := &chat{dialog: synced.Dialog, peerName: r.PeerName, unsentRead: r.UnsentRead}
	for _, e := range synced.Events {
		ch.apply(decodeEvent(ch.dialog.ConversationId, e))
	}
	for _, m := range ch.messages {
		m.Reactions = r.Reactions[m.Seq].List
		if !r.Reactions[m.Seq].Fresh {
			m.staleReactions = 1
		}
	}
	ch.floor = r.Floor
	ch.through = synced.Through
	return ch
}

func encodeItem(q *queued) []byte {
	if q == nil {
		return nil
	}
	data, _ := proto.Marshal(q.request) // checkRequest has encoded it before.
	return encode(itemRecord{q, proto.MessageName(q.request), data})
}

func decodeItem(value []byte) *queued {
	var r itemRecord
	if !decode(value, &r) || r.Item == nil {
		return nil
	}
	messageType, err := protoregistry.GlobalTypes.FindMessageByName(r.Type)
	if err != nil {
		return nil
	}
	r.Item.request = messageType.New().Interface()
	if proto.Unmarshal(r.Request, r.Item.request) != nil {
		return nil
	}
	return r.Item
}

func encode(record any) []byte {
	var b bytes.Buffer
	if err := gob.NewEncoder(&b).Encode(record); err != nil {
		panic("kith: cannot encode a record: " + err.Error())
	}
	return binary.BigEndian.AppendUint32(b.Bytes(), crc32.ChecksumIEEE(b.Bytes()))
}

// decode reports whether value is an intact record.
func decode(value []byte, record any) bool {
	n := len(value) - crc32.Size
	return n > 0 && binary.BigEndian.Uint32(value[n:]) == crc32.ChecksumIEEE(value[:n]) &&
		gob.NewDecoder(bytes.NewReader(value[:n])).Decode(record) == nil
}
