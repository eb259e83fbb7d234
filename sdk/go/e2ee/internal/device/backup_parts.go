package device

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"fmt"
	"slices"

	"filippo.io/age"

	"kith.example/sdk/go/api"
)

// This file has the formats of a backup's parts. They are encrypted to the recovery key, so only the user's own devices
// can write them. See "History backups" in docs/encryption-protocol.md.

const (
	historyFormat = "kith-history-1"
	filesFormat   = "kith-files-1"
)

// A partItem is a message, or a piece of one of its files.
type partItem struct {
	Chat    uint64     `json:"chat"`
	ID      string     `json:"id"`      // of the message's payload
	Version int64      `json:"version"` // the time of the message's last edit or reaction, or 0
	Bytes   int        `json:"bytes"`
	Piece   *filePiece `json:"piece,omitzero"`
}

// A filePiece is a byte range of a file's ciphertext.
type filePiece struct {
	Ref    string `json:"ref"`
	Offset int64  `json:"offset"`
	Total  int64  `json:"total"`
}

func (i partItem) key() string {
	if i.Piece != nil {
		return fmt.Sprint(i.Piece.Ref, "/", i.Piece.Offset)
	}
	return fmt.Sprint(i.Chat, "/", i.ID)
}

// A portableRow has the fields of a message that another device needs.
type portableRow struct {
	Seq        float64        `json:"seq"` // with a fraction if a restored server has lost the message
	At         int64          `json:"at"`
	By         string         `json:"by"`
	Commitment []byte         `json:"commitment,omitzero"`
	Payload    string         `json:"payload"`
	Key        []byte         `json:"key,omitzero"`
	Content    jsontext.Value `json:"content,omitzero"` // set if the message was edited
	Edit       *edit          `json:"edit,omitzero"`
	Reactions  []reaction     `json:"reactions,omitzero"`
}

// isPortable reports whether a row belongs in a backup.
func (r *row) isPortable() bool {
	return r.ID != "" && r.Payload != "" && !r.Hidden && r.TimerSeconds == 0
}

func (r *row) portable() *portableRow {
	p := &portableRow{cmp.Or(r.LostSeq, float64(r.Seq)), r.At, r.By, r.Commitment, r.Payload, r.Key, nil, r.Edit, r.Reactions}
	if r.Edit != nil {
		p.Content, _ = marshalAPI(cmp.Or(r.content(), &api.Content{})) // Content that was parsed from JSON can be encoded.
	}
	return p
}

func (p *portableRow) item(chat uint64, id string) partItem {
	version := cmp.Or(p.Edit, &edit{}).At
	for _, reacted := range p.Reactions {
		version = max(version, reacted.At)
	}
	return partItem{Chat: chat, ID: id, Version: version, Bytes: len(encodeJSON(p))}
}

// A partEntry is an item with a message's row or a piece's bytes.
type partEntry struct {
	partItem
	row  *portableRow
	data []byte
}

// A backedUpChat has a group's name, which the server does not tell a former member.
type backedUpChat struct {
	ID   uint64         `json:"id"`
	Peer string         `json:"peer,omitzero"`
	Name string         `json:"name,omitzero"`
	Rows []*portableRow `json:"rows"`
}

// A partHeader is a part's first line. In a part with files, the bytes of the pieces follow.
type partHeader struct {
	Format string         `json:"format"`
	Chats  []backedUpChat `json:"chats,omitzero"`
	Items  []partItem     `json:"items,omitzero"`
}

// A part has either messages or pieces.
type part struct {
	chats   []backedUpChat // all encrypted conversations, so that a new device need not ask the server which they are
	entries []partEntry
}

func (p *part) items() (items []partItem) {
	for _, e := range p.entries {
		items = append(items, e.partItem)
	}
	return items
}

func (p *part) hasFiles() bool { return len(p.entries) > 0 && p.entries[0].Piece != nil }

func (p *part) seal(recovery *age.X25519Identity) ([]byte, error) {
	header := partHeader{Format: filesFormat, Items: p.items()}
	if !p.hasFiles() {
		header = partHeader{Format: historyFormat, Chats: slices.Clone(p.chats)}
	}
	for i, chat := range header.Chats {
		for _, e := range p.entries {
			if e.Chat == chat.ID {
				header.Chats[i].Rows = append(header.Chats[i].Rows, e.row)
			}
		}
	}
	plain := append(encodeJSON(header), '\n')
	for _, e := range p.entries {
		plain = append(plain, e.data...)
	}
	return seal(recovery.Recipient(), plain)
}

// parsePart decodes a decrypted part.
func parsePart(plain []byte) (*part, error) {
	line, rest, _ := bytes.Cut(plain, []byte("\n"))
	var header partHeader
	if !parseJSON(line, &header) || header.Format != historyFormat && header.Format != filesFormat {
		return nil, newError("invalid", "invalid_backup", "the backup has an unknown format")
	}
	p := &part{}
	for _, i := range header.Items {
		if i.Piece == nil || i.Bytes < 0 || i.Bytes > len(rest) {
			return nil, errDecryption
		}
		p.entries = append(p.entries, partEntry{partItem: i, data: rest[:i.Bytes]})
		rest = rest[i.Bytes:]
	}
	for _, chat := range header.Chats {
		if !isConversationID(chat.ID) {
			continue
		}
		for _, r := range chat.Rows {
			if message := parsePayload([]byte(cmp.Or(r, &portableRow{}).Payload)); message != nil && message.Type == "message" {
				p.entries = append(p.entries, partEntry{partItem: r.item(chat.ID, message.ID), row: r})
			}
		}
		chat.Rows = nil
		p.chats = append(p.chats, chat)
	}
	return p, nil
}
