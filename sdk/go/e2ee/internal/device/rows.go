package device

import (
	"cmp"
	"encoding/json/v2"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// blockSize is the number of seqs whose rows share a key prefix, because a host can read only by prefix.
const blockSize = 64

// A row is a message, an edit or a reaction. Rows are the only copy of an encrypted chat's messages.
type row struct {
	Seq        uint64    `json:"s"`
	At         int64     `json:"at"`
	By         string    `json:"by"`
	Hidden     bool      `json:"hidden,omitzero"` // edits, reactions and replays are not shown as messages
	Revoked    bool      `json:"revoked,omitzero"`
	Status     rowStatus `json:"status,omitzero"`
	Commitment []byte    `json:"commitment,omitzero"`
	Ciphertext string    `json:"ciphertext,omitzero"` // kept while the row is waiting

	ID      string `json:"id,omitzero"` // empty if another member has used the payload's ID
	Payload string `json:"payload,omitzero"`
	Key     []byte `json:"key,omitzero"`
	// Readers is set if this device sent the row. It has the master keys that may ask for a repair, by user.
	Readers map[string]string `json:"readers,omitzero"`
	N       uint64            `json:"n,omitzero"` // set if this device sent the row to a secret chat

	Content   []byte     `json:"content,omitzero"` // with the last edit applied
	ReplyTo   string     `json:"reply_to,omitzero"`
	Forwarded bool       `json:"forwarded,omitzero"`
	Files     []string   `json:"files,omitzero"`
	Edit      *edit      `json:"edit,omitzero"`
	Reactions []reaction `json:"reactions,omitzero"`

	TimerSeconds uint32  `json:"timer,omitzero"`
	ExpiresAt    int64   `json:"expires_at,omitzero"`
	LostSeq      float64 `json:"lost_seq,omitzero"` // in a chat of lost messages, the seq that a backup has for the row
}

// A rowStatus says why a row cannot be shown.
type rowStatus string

const (
	waiting    rowStatus = "waiting" // for a key or a repair
	beforeLink rowStatus = "before_link"
	invalid    rowStatus = "invalid"
	damaged    rowStatus = "damaged" // the stored row is corrupt
)

// An edit and a reaction have the form of a backup, in which a seq can have a fraction.
type edit struct {
	Seq     float64 `json:"seq"`
	At      int64   `json:"at"`
	Payload string  `json:"payload"`
	Key     []byte  `json:"key,omitzero"`
}

type reaction struct {
	By     string   `json:"by"`
	Seq    float64  `json:"seq"`
	At     int64    `json:"at"`
	Emojis []string `json:"emojis"`
}

func (c *Chat) rowKey(seq uint64) string { return keyOf("row", c.ID, seq/blockSize, seq) }

// decodeRow returns a placeholder for a corrupt row, so that it does not hide the others.
func (c *Chat) decodeRow(seq uint64, data []byte) *row {
	r := &row{}
	if json.Unmarshal(data, r) != nil {
		c.device.damage = ErrStoreCorrupt
		return &row{Seq: seq, Status: damaged}
	}
	return r
}

// Damage returns an error once after a message's row was found to be corrupt.
func (d *Device) Damage() error {
	err := d.damage
	d.damage = nil
	return err
}

// row returns nil if there is none.
func (c *Chat) row(seq uint64) *row {
	if seq == 0 || seq > c.Head {
		return nil
	}
	data, exists := c.device.store.lookup(c.rowKey(seq))
	if !exists {
		return nil
	}
	return c.decodeRow(seq, data)
}

func (c *Chat) putRow(r *row) {
	c.device.store.put(c.rowKey(r.Seq), r)
	c.Head = max(c.Head, r.Seq)
	c.addBlock(r.Seq / blockSize)
	c.isLastStale = c.isLastStale || !r.Hidden
	if r.Seq == c.Head && !r.Hidden && !r.Revoked && c.Secret == nil {
		c.Last = encodeProto(newEvent(r.Seq, r.At, r.By, r.body()))
		c.isLastStale = false
	}
}

func (c *Chat) deleteRow(seq uint64) {
	c.device.store.delete(c.rowKey(seq))
	c.isLastStale = true
}

func (c *Chat) addBlock(block uint64) {
	i, _ := slices.BinarySearchFunc(c.Spans, block, func(span [2]uint64, block uint64) int { return cmp.Compare(span[1]+1, block) })
	if i == len(c.Spans) || c.Spans[i][0] > block+1 {
		c.Spans = slices.Insert(c.Spans, i, [2]uint64{block, block})
		return
	}
	c.Spans[i] = [2]uint64{min(c.Spans[i][0], block), max(c.Spans[i][1], block)}
	if i+1 < len(c.Spans) && c.Spans[i+1][0] <= c.Spans[i][1]+1 {
		c.Spans[i][1] = c.Spans[i+1][1]
		c.Spans = slices.Delete(c.Spans, i+1, i+2)
	}
}

// blocks returns the blocks that may have rows with seqs in an inclusive range, in order.
func (c *Chat) blocks(from, through uint64) (blocks []uint64) {
	for _, span := range c.Spans {
		for block := max(span[0], from/blockSize); block <= min(span[1], through/blockSize); block++ {
			blocks = append(blocks, block)
		}
	}
	return blocks
}

// rowsIn returns a block's rows in an inclusive range, in order.
func (c *Chat) rowsIn(block, from, through uint64) (rows []*row) {
	prefix := prefixOf("row", c.ID, block)
	for key, data := range c.device.store.read(prefix) {
		seq, err := strconv.ParseUint(strings.TrimSuffix(key[len(prefix):], "/."), 16, 64)
		if err == nil && from <= seq && seq <= through {
			rows = append(rows, c.decodeRow(seq, data))
		}
	}
	slices.SortFunc(rows, func(a, b *row) int { return cmp.Compare(a.Seq, b.Seq) })
	return rows
}

// rows yields the rows in an inclusive range, oldest first. It reads a block at a time, so a row does not show changes
// that the loop has made to it.
func (c *Chat) rows(from, through uint64) iter.Seq[*row] {
	return func(yield func(*row) bool) {
		for _, block := range c.blocks(from, min(through, c.Head)) {
			for _, r := range c.rowsIn(block, from, through) {
				if !yield(r) {
					return
				}
			}
		}
	}
}

// rowsDown yields the rows up to a seq, newest first.
func (c *Chat) rowsDown(through uint64) iter.Seq[*row] {
	return func(yield func(*row) bool) {
		for _, block := range slices.Backward(c.blocks(0, through)) {
			for _, r := range slices.Backward(c.rowsIn(block, 0, through)) {
				if !yield(r) {
					return
				}
			}
		}
	}
}
