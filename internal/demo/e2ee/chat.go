package e2ee

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// A Chat is a [*Conversation] or a [*SecretChat].
type Chat interface {
	// Send queues a message, and returns its ID.
	Send(Draft) (id string, err error)
	// Edit queues a replacement for the content of the user's own message.
	Edit(id string, content *pb.Content) error
	// React queues a replacement for the user's reactions to a message.
	React(id string, emojis ...string) error
	// Messages returns the decrypted messages, oldest first.
	Messages() []Message
	// Blocked returns why the last Sync could not send the queued messages, or nil.
	Blocked() error
}

// A Draft is a message to send.
type Draft struct {
	Content *pb.Content
	ReplyTo string             // The ID of a message. Optional.
	Files   map[string]FileKey // The keys of the files in Content, by ref. See [Device.Upload].
}

// A Message is a decrypted message, with its edits and reactions applied.
type Message struct {
	Draft
	ID        string
	Seq       uint64 // Zero in a secret chat.
	Sender    string
	At        time.Time
	Edited    bool
	Reactions map[string][]string // By user ID.
	Read      bool                // In a secret chat, whether the recipient has read the message.
	// Untrusted marks a message from a changed identity that the user has not accepted. It may be forged.
	Untrusted bool
}

const (
	maxPayloadBytes = 20 << 10
	maxIDBytes      = 64
	// maxOutbox limits the queued payloads of a chat.
	maxOutbox = 1000
)

var (
	errPayloadTooLarge = errors.New("the message exceeds 20 KiB")
	errOutboxFull      = errors.New("the chat has too many unsent messages")
)

// A payload has the fields of all payload types. See docs/encryption-protocol.md.
type payload struct {
	Type       string             `json:"type"`
	ID         string             `json:"id"`
	Content    json.RawMessage    `json:"content,omitempty"`
	ReplyTo    string             `json:"reply_to,omitempty"`
	Files      map[string]FileKey `json:"files,omitempty"`
	Target     string             `json:"target,omitempty"`
	Emojis     []string           `json:"emojis,omitzero"`
	At         int64              `json:"at,omitempty"`
	TTLSeconds uint32             `json:"ttl_seconds,omitempty"`
	Pass       []byte             `json:"pass,omitempty"`
	Through    uint64             `json:"through,omitempty"`
	Seconds    *uint32            `json:"seconds,omitempty"`
	Targets    []string           `json:"targets,omitempty"`

	content *pb.Content // the decoded Content
}

// parsePayload returns nil if a payload is invalid.
func parsePayload(data []byte) *payload {
	p := &payload{}
	if len(data) > maxPayloadBytes || json.Unmarshal(data, p) != nil || p.ID == "" || len(p.ID) > maxIDBytes {
		return nil
	}
	if p.Type == "message" || p.Type == "edit" {
		p.content = &pb.Content{}
		if (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(p.Content, p.content) != nil {
			return nil
		}
	}
	return p
}

// encode assigns a random ID to a new payload, and returns it as JSON.
func (p *payload) encode() (data []byte, err error) {
	p.ID = rand.Text()
	if p.Type == "message" || p.Type == "edit" {
		if p.content == nil {
			return nil, errors.New("the message has no content")
		}
		if p.Content, err = wire.AppendJSON(nil, p.content); err != nil {
			return nil, err
		}
	}
	data = encodeJSON(p)
	if len(data) > maxPayloadBytes {
		return nil, errPayloadTooLarge
	}
	return data, nil
}

func messagePayload(draft Draft) *payload {
	return &payload{Type: "message", content: draft.Content.CloneVT(), ReplyTo: draft.ReplyTo, Files: maps.Clone(draft.Files)}
}

func editPayload(id string, content *pb.Content) *payload {
	return &payload{Type: "edit", Target: id, content: content.CloneVT()}
}

func reactionPayload(id string, emojis []string) *payload {
	return &payload{Type: "reaction", Target: id, Emojis: append([]string{}, emojis...)}
}

// An entry is a payload in a chat's history.
type entry struct {
	*payload // nil until it is decrypted, and if it is invalid
	seq      uint64
	at       time.Time
	sender   peerDevice // only the user is set until the payload is decrypted
	read     bool
	expires  time.Time // zero unless a timer has started
}

// erase deletes an entry's content. It keeps the ID, so that a replay is still recognized.
func (e *entry) erase() {
	if e.payload != nil {
		e.payload = &payload{ID: e.ID}
	}
}

// messagesOf applies a chat's entries in order. Keeping entries instead of messages lets a repaired message
// receive the edits that were decrypted before it.
func (d *Device) messagesOf(entries []*entry) (messages []Message) {
	applied := map[string]bool{}
	index := map[string]int{}
	for _, e := range entries {
		if e.payload == nil || applied[e.ID] {
			continue
		}
		applied[e.ID] = true
		untrusted := !d.isTrusted(e.sender.user, e.sender.master)
		switch i, found := index[e.Target]; {
		case e.Type == "message":
			index[e.ID] = len(messages)
			messages = append(messages, Message{
				Draft: Draft{e.content, e.ReplyTo, e.Files}, ID: e.ID, Seq: e.seq, Sender: e.sender.user, At: e.at,
				Reactions: map[string][]string{}, Read: e.read, Untrusted: untrusted,
			})
		case !found || untrusted:
		case e.Type == "edit" && messages[i].Sender == e.sender.user:
			messages[i].Content = e.content
			messages[i].Edited = true
		case e.Type == "reaction" && len(e.Emojis) == 0:
			delete(messages[i].Reactions, e.sender.user)
		case e.Type == "reaction":
			messages[i].Reactions[e.sender.user] = slices.Clone(e.Emojis)
		}
	}
	return messages
}

// self returns this device as the sender of an entry.
func (d *Device) self() peerDevice {
	return peerDevice{deviceID{d.user, d.Address()}, d.curveKey(), d.signingKey(), d.users[d.user].pinned.master}
}

// unlessWaiting returns nil for the errors that only mean that a chat has to wait.
func unlessWaiting(err error) error {
	if errors.Is(err, ErrIdentityChanged) || errors.Is(err, ErrNoDevice) || errors.Is(err, ErrEnded) {
		return nil
	}
	return err
}
