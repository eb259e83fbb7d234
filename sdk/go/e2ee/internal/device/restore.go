package device

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"math"
	"slices"
)

// A BackupResult counts what a backup has uploaded, or what a restore has added.
type BackupResult struct {
	Messages     int
	Files        int
	DamagedParts int
	Problem      string // "quota" or "limit" if files were left out
}

// Restore adds the backup's messages and files to this device. Calls of Restore and BackUp must not overlap.
func (d *Device) Restore() (BackupResult, error) {
	a, err := d.openArchive()
	if err != nil {
		return BackupResult{}, err
	}
	if a.version == 0 {
		return BackupResult{}, newError("not_found", "vault_item_not_found", "there is no backup")
	}
	damaged := a.ofKind(damagedPart)
	result, err := a.restore(func(p *archivedPart) bool { return p.items == nil || slices.ContainsFunc(p.items, d.lacks) })
	if err == nil && !slices.Equal(damaged, a.ofKind(damagedPart)) {
		_ = a.put(nil, nil) // It tells the user's other devices what to replace. The next restore finds the same damage.
	}
	return result, err
}

// restore imports some parts. Messages come first, because they have the keys of the files.
func (a *archive) restore(isWanted func(*archivedPart) bool) (result BackupResult, err error) {
	d := a.device
	if err := d.syncDialogs(); err != nil {
		return result, err
	}
	pieces := pieceImport{device: d, waiting: map[string][]partEntry{}}
	for _, p := range slices.Concat(a.ofKind(messagePart), a.ofKind(damagedPart), a.ofKind(filePart)) {
		if !isWanted(p) {
			continue
		}
		content, err := a.download(p)
		if err != nil {
			return result, err
		}
		if content == nil {
			continue
		}
		result.Messages += d.importMessages(content)
		if err := pieces.add(content); err != nil {
			return result, err
		}
	}
	result.Files = pieces.completed
	result.DamagedParts = len(a.ofKind(damagedPart))
	return result, nil
}

// holderOf returns the chat that has had an item's message, or nil.
func (d *Device) holderOf(i partItem) (*Chat, entry) {
	if c := d.chats[i.Chat]; c != nil {
		for _, holder := range c.withLost() {
			if e := holder.entry(i.ID); e.Seq != 0 {
				return holder, e
			}
		}
	}
	return nil, entry{}
}

// isDeleted reports whether an item was deleted, and is not merely missing on this device.
func (d *Device) isDeleted(i partItem) bool {
	_, e := d.holderOf(i)
	return e.Deleted && (i.Piece == nil || d.file(i.Piece.Ref) == nil)
}

func (d *Device) lacks(i partItem) bool {
	if i.Piece != nil {
		return !d.IsKept(i.Piece.Ref) && !d.isDeleted(i)
	}
	holder, e := d.holderOf(i)
	return holder == nil || !e.Deleted && cmp.Or(holder.row(e.Seq), &row{}).Status == damaged
}

// importMessages returns the number of messages that were new to this device.
func (d *Device) importMessages(content *part) (added int) {
	for _, chat := range content.chats {
		if d.chats[chat.ID] == nil {
			d.addChat(&Chat{ID: chat.ID, Peer: chat.Peer, Name: chat.Name, Inactive: !d.IsPlain(chat.ID), needsRoster: true}).requestReload()
		}
	}
	for _, e := range content.entries {
		if e.row == nil {
			continue
		}
		if holder, known := d.holderOf(e.partItem); holder != nil {
			d.chat(holder.ID).mergeChanges(known, e.row)
		} else {
			d.chat(e.Chat).importRow(e.row)
			added++
		}
	}
	return added
}

func (c *Chat) importRow(from *portableRow) {
	r := from.row(uint64(from.Seq))
	r.merge(from)
	local := c.row(r.Seq)
	isPlaceholder := local != nil && local.Status != "" && (local.Status == damaged || slices.Equal(local.Commitment, r.Commitment))
	p := parsePayload([]byte(r.Payload))
	switch {
	case local != nil && local.Revoked && local.At == r.At:
		c.putEntry(p.ID, entry{Seq: r.Seq, At: r.At, By: r.By, Deleted: true})
	case from.Seq != math.Trunc(from.Seq), from.Seq < 1, from.Seq > maxSafeInteger, local != nil && !isPlaceholder, !c.Inactive && r.Seq > c.Seen:
		lost := c.lostChat()
		lost.placeLost(r, max(math.Floor(from.Seq), 0)+lostStep*float64(lost.Head+1))
		lost.addPayload(r, p)
	default:
		c.Missing = without(c.Missing, r.Seq)
		c.addPayload(r, p)
		c.requestReload()
		c.distrustHistory() // This removes the messages that were deleted after the backup.
		if c.Inactive {
			c.watchAuthor(r.By)
			c.HiddenThrough = min(c.HiddenThrough, r.Seq-1)
			c.isClearedChecked = false
		}
	}
}

func (c *Chat) mergeChanges(known entry, from *portableRow) {
	r := c.row(known.Seq)
	if known.Deleted || r == nil || known.By != from.By {
		return
	}
	isDamaged := r.Status == damaged
	if isDamaged { // Its entry and its files are still stored.
		p := parsePayload([]byte(from.Payload))
		r = from.row(known.Seq)
		r.ID = p.ID
		r.Files = refsOf(p.content)
		r.setMessage(p)
	}
	if r.Payload != "" && r.merge(from) || isDamaged {
		c.putRow(r)
		c.requestReload()
	}
}

// row returns a message without its edit and reactions.
func (p *portableRow) row(seq uint64) *row {
	return &row{Seq: seq, At: p.At, By: p.By, Commitment: p.Commitment, Payload: p.Payload, Key: p.Key}
}

// merge copies the later edit and reactions from another copy of a message. It reports whether there were any.
func (r *row) merge(from *portableRow) (changed bool) {
	if from.Edit != nil && (r.Edit == nil || from.Edit.At > r.Edit.At) {
		if p := parsePayload([]byte(from.Edit.Payload)); p != nil && p.Type == "edit" {
			r.Edit = from.Edit
			r.Content = encodeProto(p.content)
			changed = true
		}
	}
	for _, theirs := range from.Reactions {
		if !slices.ContainsFunc(r.Reactions, func(own reaction) bool { return own.By == theirs.By && own.At >= theirs.At }) {
			r.setReaction(theirs)
			changed = true
		}
	}
	return changed
}

// A pieceImport assembles files from pieces, which can come in any order.
type pieceImport struct {
	device    *Device
	waiting   map[string][]partEntry // by ref
	completed int
}

func (im *pieceImport) add(content *part) error {
	d := im.device
	for _, e := range content.entries {
		if e.Piece == nil || e.Piece.Total > maxCiphertextBytes {
			continue
		}
		ref := e.Piece.Ref
		file := d.file(ref)
		if file == nil || file.IsKept {
			continue
		}
		im.waiting[ref] = append(im.waiting[ref], e)
		whole := assemble(im.waiting[ref])
		if whole == nil {
			continue
		}
		delete(im.waiting, ref)
		if sum := sha256.Sum256(whole); !bytes.Equal(sum[:], file.Key.SHA256) {
			continue // Only this file is unusable.
		}
		file.Name = newFileName() // A download may be writing to the other name.
		if _, err := writeFile(d.host, file.Name, bytes.NewReader(whole)); err != nil {
			d.discard(trashedFile{Name: file.Name})
			return err
		}
		d.markKept(file)
		im.completed++
	}
	return nil
}

// assemble returns a file's ciphertext, or nil if a piece is missing.
func assemble(pieces []partEntry) []byte {
	slices.SortFunc(pieces, func(a, b partEntry) int { return cmp.Compare(a.Piece.Offset, b.Piece.Offset) })
	var chunks [][]byte
	var size int64
	for _, e := range pieces {
		if e.Piece.Offset == size {
			chunks = append(chunks, e.data)
			size += int64(len(e.data))
		}
	}
	if size != pieces[0].Piece.Total {
		return nil
	}
	return slices.Concat(chunks...)
}
