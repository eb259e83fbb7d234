package device

import (
	"cmp"
	"slices"

	"kith.example/sdk/go/api"
)

// An entry is the row that indexes a payload ID. It outlives its message, so that a replay cannot restore that.
type entry struct {
	Seq     uint64 `json:"s,omitzero"`
	At      int64  `json:"at,omitzero"`
	By      string `json:"by,omitzero"`
	Deleted bool   `json:"deleted,omitzero"`
	// Changes are the seqs of the edits and reactions that target this ID. They can be decrypted before it.
	Changes []uint64 `json:"changes,omitzero"`
}

func (c *Chat) entry(id string) (e entry) {
	c.device.store.get(keyOf("entry", c.ID, id), &e)
	return e
}

func (c *Chat) putEntry(id string, e entry) { c.device.store.put(keyOf("entry", c.ID, id), e) }

// find returns the row of a payload ID, or nil.
func (c *Chat) find(id string) *row {
	if id == "" {
		return nil
	}
	if e := c.entry(id); !e.Deleted {
		return c.row(e.Seq)
	}
	return nil
}

// bare returns a row without its payload.
func (r *row) bare() *row {
	return &row{Seq: r.Seq, At: r.At, By: r.By, Hidden: r.Hidden, Commitment: r.Commitment, ExpiresAt: r.ExpiresAt}
}

func (r *row) withStatus(status rowStatus) *row {
	r.Status = status
	return r
}

// addPayload stores a row that has a valid message, edit or reaction, and applies it unless it is a replay.
func (c *Chat) addPayload(r *row, p *payload) {
	e := c.entry(p.ID)
	if e.By == r.By {
		replay := r.bare()
		replay.Hidden = true
		c.putRow(replay)
		c.isLastStale = true
		return
	}
	if p.Type == "message" && !c.addFiles(r, p) {
		c.putRow(r.bare().withStatus(invalid))
		return
	}
	if e.Seq == 0 { // Otherwise another member has used the ID. The row is still shown, but nothing can refer to it.
		r.ID = p.ID
		c.putEntry(p.ID, entry{Seq: r.Seq, At: r.At, By: r.By, Changes: e.Changes})
	}
	if p.isChange() {
		r.Hidden = true
		c.addChange(r, p)
		return
	}
	r.setMessage(p)
	for _, seq := range e.Changes {
		if change := c.row(seq); change != nil && r.ID != "" {
			r.apply(change, parsePayload([]byte(change.Payload)))
		}
	}
	c.putRow(r)
}

func (r *row) setMessage(p *payload) {
	if r.Edit == nil {
		r.Content = encodeProto(p.content)
	}
	r.ReplyTo = p.ReplyTo
	r.Forwarded = p.Forwarded
}

func (c *Chat) addChange(change *row, p *payload) {
	e := c.entry(p.Target)
	isOfRevoked := e.Seq == 0 && len(c.Missing) == 0 && p.Type == "edit" && slices.Contains(c.RevokedBy, change.By)
	if e.Deleted || isOfRevoked {
		c.putRow(change.bare())
		return
	}
	c.putRow(change)
	e.Changes = append(e.Changes, change.Seq)
	c.putEntry(p.Target, e)
	if target := c.row(e.Seq); target != nil && target.apply(change, p) {
		c.putRow(target)
	}
}

// apply applies an edit or a reaction to a message, unless a later one has been applied. p can be nil.
func (r *row) apply(change *row, p *payload) bool {
	seq := float64(change.Seq)
	switch {
	case p == nil || r.Payload == "" || r.Hidden:
		return false
	case p.Type == "edit":
		if change.By != r.By || r.Edit != nil && seq < r.Edit.Seq || len(without(refsOf(p.content), r.Files...)) > 0 {
			return false
		}
		r.Content = encodeProto(p.content)
		r.Edit = &edit{seq, change.At, change.Payload, change.Key}
		return true
	case slices.ContainsFunc(r.Reactions, func(other reaction) bool { return other.By == change.By && other.Seq > seq }):
		return false
	}
	emojis := []string{}
	for _, emoji := range p.Emojis {
		emojis = with(emojis, emoji)
	}
	r.setReaction(reaction{change.By, seq, change.At, emojis})
	return true
}

func (r *row) setReaction(latest reaction) {
	others := slices.DeleteFunc(r.Reactions, func(other reaction) bool { return other.By == latest.By })
	r.Reactions = append(others, latest)
}

// A deletion says how a message is deleted.
type deletion int

const (
	forMe       deletion = iota
	forEveryone          // also deletes its files from the server
	revoked              // like forEveryone, but leaves a marker
)

// removeRow deletes a row with its edits, reactions and files.
func (c *Chat) removeRow(r *row, how deletion) {
	if r.ID != "" {
		e := c.entry(r.ID)
		for _, seq := range e.Changes {
			if change := c.row(seq); change != nil {
				c.dropUnsent(change)
				c.putRow(change.bare())
			}
		}
		e.Deleted = true
		e.Changes = nil
		c.putEntry(r.ID, e)
	}
	c.dropUnsent(r)
	for _, ref := range r.Files {
		c.device.releaseFile(ref, how != forMe)
	}
	c.Missing = without(c.Missing, r.Seq)
	if how != revoked {
		c.deleteRow(r.Seq)
		return
	}
	marker := r.bare()
	marker.Revoked = true
	c.putRow(marker)
}

// removeRows deletes an inclusive range, and reports whether it had a row.
func (c *Chat) removeRows(from, through uint64, how deletion) (found bool) {
	for r := range c.rows(from, through) {
		c.removeRow(r, how)
		found = true
	}
	if from <= 1 && through >= c.Head {
		c.Spans = nil
	}
	return found
}

// A deadline is the row that says when a message expires.
type deadline struct {
	At   int64
	Chat uint64
	Seq  uint64
}

func (l deadline) key() string { return keyOf("deadline", l.At, l.Chat, l.Seq) }

// startTimer sets when a row expires. The caller must store the row.
func (c *Chat) startTimer(r *row, at int64) {
	d := c.device
	r.ExpiresAt = at
	added := &deadline{at, c.ID, r.Seq}
	d.store.put(added.key(), added)
	if d.deadlines != nil {
		i, _ := slices.BinarySearchFunc(d.deadlines, at, func(l *deadline, at int64) int { return cmp.Compare(l.At, at) })
		d.deadlines = slices.Insert(d.deadlines, i, added)
	}
	if d.state.NextDeadline == 0 || at < d.state.NextDeadline {
		d.state.NextDeadline = at
	}
}

// NextExpiry returns when Expire has work, in Unix milliseconds. It is read-only.
func (d *Device) NextExpiry() int64 {
	if d.state.NextDeadline == 0 {
		return never
	}
	return d.state.NextDeadline
}

// Expire deletes the messages whose time has come. It needs no connection.
func (d *Device) Expire() {
	now := d.now()
	if now < d.NextExpiry() {
		return
	}
	if d.deadlines == nil {
		d.deadlines = scan[deadline](d.store, prefixOf("deadline"))
	}
	for ; len(d.deadlines) > 0 && d.deadlines[0].At <= now; d.deadlines = d.deadlines[1:] {
		due := d.deadlines[0]
		d.store.delete(due.key())
		c := d.chat(due.Chat)
		if c == nil {
			continue
		}
		if r := c.row(due.Seq); r != nil && r.ExpiresAt == due.At {
			c.removeRow(r, forEveryone)
			c.announce(&api.MessagesExpired{From: r.Seq, Through: r.Seq})
		}
	}
	d.state.NextDeadline = 0
	if len(d.deadlines) > 0 {
		d.state.NextDeadline = d.deadlines[0].At
	}
}
