package device

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"kith.example/sdk/go/api"
)

const (
	defaultBackupDays = 90
	// Deleting an item uploads the rest of its part again, so parts are small.
	messagePartBytes = 512 << 10
	filePartBytes    = 8 << 20
	// partOverhead is the room that a part needs for its header and its encryption.
	partOverhead = 64 << 10
	// maxSmallParts limits the parts of a kind that are less than half full. Beyond it, the smallest are merged.
	maxSmallParts = 32
	// maxQuotaShare is the share of the user's storage quota up to which a backup adds files.
	maxQuotaShare = 0.9
	// maxConflicts limits how often a backup starts again because another device has changed it.
	maxConflicts = 3
)

// BackUp adds to the user's backup what it lacks, removes what was deleted, and replaces the parts that the server has
// lost. It never removes what this device merely lacks. days is how long the server keeps the backup, or 0 for no limit.
// If it is nil, the user's earlier choice applies.
func (d *Device) BackUp(days *uint32) (result BackupResult, err error) {
	for range maxConflicts + 1 {
		var a *archive
		if a, err = d.openArchive(); err != nil {
			break
		}
		if err = a.chooseTTL(days); err != nil {
			break
		}
		b := &backupRun{archive: a}
		err = b.run()
		result = b.result
		if !hasReason(err, "vault_version_conflict") {
			break
		}
	}
	return result, err
}

// chooseTTL prefers the given days, then the user's setting, then the lifetime of the existing backup.
func (a *archive) chooseTTL(days *uint32) error {
	if days == nil {
		stored, err := a.device.getItem(backupSettingsItem)
		if ignoreRefusal(err) != nil {
			return err
		}
		var settings backupSettings
		if plain, err := unseal(a.recovery, stored.Data); err == nil && parseJSON(plain, &settings) && settings.Item == backupSettingsItem {
			days = &settings.Days
		}
	}
	if days != nil || a.version == 0 {
		a.ttl = uint32(min(int64(*cmp.Or(days, new(uint32(defaultBackupDays))))*day/second, math.MaxUint32))
	}
	return nil
}

// backupSettings is the data of the vault's item for the user's choice.
type backupSettings struct {
	Item string `json:"item"`
	Days uint32 `json:"days"`
}

// A backupRun is one attempt to bring an archive up to date.
type backupRun struct {
	*archive
	maxBytes int   // of a part's items, by the server's limit on a file
	room     int64 // the bytes of files that may be added
	result   BackupResult
}

func (b *backupRun) run() error {
	for _, step := range []func() error{b.readLimits, b.findLostParts, b.readOthersParts, b.removeDeleted, b.addMissing, b.removeUnused, b.mergeSmallParts} {
		if err := step(); err != nil {
			return err
		}
	}
	b.result.DamagedParts = len(b.ofKind(damagedPart))
	b.manifest.SavedAt = b.device.now()
	b.manifest.Problem = b.result.Problem
	return b.put(nil, nil)
}

func (b *backupRun) readLimits() error {
	limits := &api.ListFilesResponse{}
	err := b.device.call("Files.List", &api.ListFilesRequest{Limit: 1}, limits)
	b.maxBytes = int(max(min(limits.MaxFileBytes, maxPartBytes), 2*partOverhead)) - partOverhead
	b.room = int64(float64(cmp.Or(limits.QuotaBytes, maxSafeInteger))*maxQuotaShare) - int64(limits.UsedBytes)
	return err
}

func (b *backupRun) findLostParts() error {
	for _, p := range b.parts {
		if p.kind == damagedPart || p.items == nil {
			continue
		}
		if isLost, err := b.isLost(p); err != nil {
			return err
		} else if isLost {
			p.kind = damagedPart
		}
	}
	return nil
}

// readOthersParts imports the parts of other devices, whose items need not be uploaded again.
func (b *backupRun) readOthersParts() error {
	_, err := b.restore(func(p *archivedPart) bool { return p.items == nil && p.kind != damagedPart })
	return err
}

func (b *backupRun) removeDeleted() error {
	for _, p := range slices.Clone(b.parts) {
		if p.kind != damagedPart && slices.ContainsFunc(p.items, b.device.isDeleted) {
			if err := b.rewrite([]*archivedPart{p}); err != nil {
				return err
			}
		}
	}
	return nil
}

// rewrite replaces parts with one that has their items, except for the deleted and outdated ones.
func (b *backupRun) rewrite(parts []*archivedPart) error {
	saved := b.savedVersions()
	merged := &part{chats: b.device.backedUpChats()}
	var removed []*archivedPart
	for _, p := range parts {
		content, err := b.download(p)
		if err != nil {
			return err
		}
		if content == nil {
			continue
		}
		removed = append(removed, p)
		for _, e := range content.entries {
			if version, ok := saved[e.key()]; ok && e.Version >= version && !b.device.isDeleted(e.partItem) {
				merged.entries = append(merged.entries, e)
				delete(saved, e.key())
			}
		}
		for _, chat := range content.chats {
			if !slices.ContainsFunc(merged.chats, func(known backedUpChat) bool { return known.ID == chat.ID }) {
				merged.chats = append(merged.chats, chat)
			}
		}
	}
	return b.replace(removed, merged)
}

// replace uploads a part, unless it is empty, and swaps it for others in one write.
func (b *backupRun) replace(removed []*archivedPart, content *part) error {
	if len(content.entries) == 0 {
		return b.put(nil, removed)
	}
	p, err := b.upload(content)
	if err != nil {
		return err
	}
	return b.put([]*archivedPart{p}, removed)
}

// savedVersions returns the latest version of each item that can be restored, by key.
func (b *backupRun) savedVersions() map[string]int64 {
	versions := map[string]int64{}
	for _, p := range b.parts {
		for _, i := range p.items {
			if p.kind != damagedPart {
				versions[i.key()] = max(versions[i.key()], i.Version)
			}
		}
	}
	return versions
}

func (d *Device) backedUpChats() (chats []backedUpChat) {
	for _, id := range d.ChatIDs() {
		if c := d.chats[id]; !IsLocal(id) && !c.Unconfirmed {
			chats = append(chats, backedUpChat{ID: id, Peer: c.Peer, Name: c.Name})
		}
	}
	return chats
}

// unsavedItems returns the messages and pieces that the backup lacks.
func (b *backupRun) unsavedItems() (messages, pieces []partItem, err error) {
	d := b.device
	saved := b.savedVersions()
	isSaved := func(i partItem) bool {
		version, ok := saved[i.key()]
		saved[i.key()] = max(version, i.Version)
		return ok && version >= i.Version
	}
	for _, chat := range d.backedUpChats() {
		for _, holder := range d.chats[chat.ID].withLost() {
			for r := range holder.rows(0, holder.Head) {
				if !r.isPortable() {
					continue
				}
				messages = append(messages, r.portable().item(chat.ID, r.ID))
				if pieces, err = d.appendPieces(pieces, chat.ID, r); err != nil {
					return nil, nil, err
				}
			}
		}
	}
	return slices.DeleteFunc(messages, isSaved), slices.DeleteFunc(pieces, isSaved), nil
}

func (d *Device) appendPieces(pieces []partItem, chat uint64, r *row) ([]partItem, error) {
	for _, ref := range r.Files {
		file := d.file(ref)
		if file == nil || !file.IsKept {
			continue
		}
		total, err := d.host.FileSize(file.Name)
		if err != nil {
			return nil, err
		}
		for offset := int64(0); offset < total; offset += chunkBytes {
			pieces = append(pieces, partItem{Chat: chat, ID: r.ID, Bytes: int(min(chunkBytes, total-offset)), Piece: &filePiece{ref, offset, total}})
		}
	}
	return pieces, nil
}

// addMissing succeeds with a problem if only files do not fit.
func (b *backupRun) addMissing() error {
	messages, pieces, err := b.unsavedItems()
	if err != nil {
		return err
	}
	for _, batch := range pack(messages, min(messagePartBytes, b.maxBytes)) {
		if err := b.add(batch); err != nil {
			return err
		}
	}
	for _, batch := range pack(pieces, min(filePartBytes, b.maxBytes)) {
		if b.room < int64(sizeOf(batch)) {
			b.result.Problem = "quota"
			break
		}
		if err := b.add(batch); err != nil {
			b.result.Problem = problemOf(ErrorOf(err))
			if b.result.Problem == "" {
				return err
			}
			break
		}
	}
	return nil
}

func problemOf(err *Error) string {
	switch {
	case err.Code == "exhausted", strings.HasPrefix(err.Reason, "daily_"), err.Reason == "too_many_uploads":
		return "limit"
	case err.Code == "too_large", err.Reason == "vault_full", err.Reason == "uploads_disabled":
		return "quota"
	}
	return ""
}

func sizeOf(items []partItem) (size int) {
	for _, i := range items {
		size += i.Bytes
	}
	return size
}

// pack divides items into batches of at most a size. A larger item gets its own.
func pack(items []partItem, limit int) (batches [][]partItem) {
	size := 0
	for _, i := range items {
		if len(batches) == 0 || size+i.Bytes > limit {
			batches = append(batches, nil)
			size = 0
		}
		batches[len(batches)-1] = append(batches[len(batches)-1], i)
		size += i.Bytes
	}
	return batches
}

// add uploads a part with items of this device. It omits those that were deleted meanwhile.
func (b *backupRun) add(items []partItem) error {
	content := &part{chats: b.device.backedUpChats()}
	for _, i := range items {
		e, err := b.device.readItem(i)
		if err != nil {
			return err
		}
		if e != nil {
			content.entries = append(content.entries, *e)
		}
	}
	if err := b.replace(nil, content); err != nil {
		return err
	}
	b.room -= int64(sizeOf(items))
	for _, e := range content.entries {
		if e.Piece == nil {
			b.result.Messages++
		} else if e.Piece.Offset+int64(e.Bytes) == e.Piece.Total {
			b.result.Files++
		}
	}
	return nil
}

// readItem returns nil if the device no longer has an item.
func (d *Device) readItem(i partItem) (*partEntry, error) {
	if i.Piece != nil {
		file := d.file(i.Piece.Ref)
		if file == nil {
			return nil, nil
		}
		data, err := d.host.ReadFile(file.Name, i.Piece.Offset, i.Bytes)
		if len(data) != i.Bytes {
			return nil, err
		}
		return &partEntry{partItem: i, data: data}, nil
	}
	holder, e := d.holderOf(i)
	if holder == nil || e.Deleted {
		return nil, nil
	}
	r := holder.row(e.Seq)
	if r == nil || !r.isPortable() {
		return nil, nil
	}
	portable := r.portable()
	return &partEntry{partItem: portable.item(i.Chat, i.ID), row: portable}, nil
}

// removeUnused removes the damaged parts whose items have all been saved again or deleted.
func (b *backupRun) removeUnused() error {
	saved := b.savedVersions()
	isNeeded := func(i partItem) bool {
		_, ok := saved[i.key()]
		return !ok && !b.device.isDeleted(i)
	}
	unused := slices.DeleteFunc(b.ofKind(damagedPart), func(p *archivedPart) bool { return p.items == nil || slices.ContainsFunc(p.items, isNeeded) })
	for batch := range slices.Chunk(unused, maxBatch) {
		if err := b.put(nil, batch); err != nil {
			return err
		}
	}
	return nil
}

func (b *backupRun) mergeSmallParts() error {
	for kind, limit := range map[byte]int{messagePart: min(messagePartBytes, b.maxBytes), filePart: min(filePartBytes, b.maxBytes)} {
		small := slices.DeleteFunc(b.ofKind(kind), func(p *archivedPart) bool { return sizeOf(p.items) >= limit/2 })
		if len(small) <= maxSmallParts {
			continue
		}
		slices.SortFunc(small, func(a, b *archivedPart) int { return cmp.Compare(sizeOf(a.items), sizeOf(b.items)) })
		n := 0
		for size := 0; n < min(len(small), maxBatch) && size+sizeOf(small[n].items) <= limit; n++ {
			size += sizeOf(small[n].items)
		}
		if err := b.rewrite(small[:n]); err != nil {
			return err
		}
	}
	return nil
}
