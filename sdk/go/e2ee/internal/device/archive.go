package device

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"io"
	"net/url"
	"slices"
	"strings"

	"filippo.io/age"

	"kith.example/sdk/go/api"
)

// The kinds of a part.
const (
	messagePart = 'm'
	filePart    = 'f'
	damagedPart = 'x'
)

const (
	// maxPartBytes limits a part that the device downloads. Backups from before parts have one large file.
	maxPartBytes = 256 << 20
	// partFile is the host's file for the part in transit.
	partFile = "backup-part"
)

// A backupManifest is the data of the vault's item for a backup.
type backupManifest struct {
	Item    string `json:"item"`
	Kinds   string `json:"kinds"`
	SavedAt int64  `json:"savedAt,omitzero"`
	Problem string `json:"problem,omitzero"`
}

// An archive is the user's backup on the server. Calls that use one must not overlap.
type archive struct {
	device   *Device
	recovery *age.X25519Identity
	version  uint64 // 0 if the backup does not exist
	ttl      uint32
	manifest backupManifest
	parts    []*archivedPart
	single   string // the item's ref, which the next write turns into a part
}

type archivedPart struct {
	ref   string
	kind  byte
	items []partItem // nil until the device has read or written the part
}

// A partIndex is the row with the items of a part. Only the server's list says which parts exist.
type partIndex struct {
	Ref   string
	Items []partItem
}

func (d *Device) openArchive() (*archive, error) {
	recovery, err := d.recoveryIdentity()
	if err != nil {
		return nil, err
	}
	a := &archive{device: d, recovery: recovery, manifest: backupManifest{Item: backupItem}}
	stored, err := d.getItem(backupItem)
	if hasReason(err, "vault_item_not_found") {
		d.store.deleteAll(prefixOf("part"))
		return a, nil
	}
	if err != nil {
		return nil, err
	}
	var read backupManifest
	if plain, err := unseal(recovery, stored.Data); err != nil || !parseJSON(plain, &read) || read.Item != backupItem {
		return nil, errDecryption
	}
	a.manifest = read
	a.version = stored.Version
	a.single = stored.Ref
	if stored.ExpiresAt > 0 {
		a.ttl = uint32((stored.ExpiresAt - stored.UpdatedAt) / second)
	}
	for i, ref := range slices.Concat(stored.Parts, without([]string{stored.Ref}, "")) {
		a.parts = append(a.parts, &archivedPart{ref: ref, kind: messagePart})
		if i < len(read.Kinds) {
			a.parts[i].kind = read.Kinds[i]
		}
	}
	a.loadIndexes()
	return a, nil
}

func (a *archive) loadIndexes() {
	store := a.device.store
	for _, index := range scan[partIndex](store, prefixOf("part")) {
		if i := slices.IndexFunc(a.parts, func(p *archivedPart) bool { return p.ref == index.Ref }); i >= 0 {
			a.parts[i].items = index.Items
		} else {
			store.delete(keyOf("part", index.Ref))
		}
	}
}

func (a *archive) remember(p *archivedPart, content *part) {
	p.items = append([]partItem{}, content.items()...)
	p.kind = messagePart
	if content.hasFiles() {
		p.kind = filePart
	}
	a.device.store.put(keyOf("part", p.ref), partIndex{p.ref, p.items})
}

func (a *archive) ofKind(kind byte) []*archivedPart {
	return slices.DeleteFunc(slices.Clone(a.parts), func(p *archivedPart) bool { return p.kind != kind })
}

// put stores the manifest, and adds and removes parts.
func (a *archive) put(added, removed []*archivedPart) error {
	req := &api.PutVaultItemRequest{RequestId: rand.Text(), Name: backupItem, Version: a.version, TtlSeconds: a.ttl}
	parts := slices.DeleteFunc(slices.Concat(without(a.parts, removed...), added), func(p *archivedPart) bool {
		return p.ref == a.single && p.kind == damagedPart // The server may refuse to add it.
	})
	var kinds strings.Builder
	for _, p := range parts {
		kinds.WriteByte(p.kind)
		if p.ref == a.single || slices.Contains(added, p) {
			req.AddParts = append(req.AddParts, p.ref)
		}
	}
	for _, p := range removed {
		req.RemoveParts = append(req.RemoveParts, p.ref)
	}
	a.manifest.Kinds = kinds.String()
	var err error
	if req.Data, err = seal(a.recovery.Recipient(), encodeJSON(a.manifest)); err != nil {
		return err
	}
	resp := &api.PutVaultItemResponse{}
	if err := a.device.call("Vault.Put", req, resp); err != nil {
		return err
	}
	a.version = resp.Version
	a.parts = parts
	a.single = ""
	return nil
}

// download returns a part. If it is missing or damaged, download marks it and returns nil.
func (a *archive) download(p *archivedPart) (content *part, err error) {
	host := a.device.host
	err = a.device.yield(func() error {
		if err := host.DeleteFile(partFile); err != nil {
			return err
		}
		if err := host.Download(partFile, "/v1/files/"+url.PathEscape(p.ref), maxPartBytes); err != nil {
			return err
		}
		plain, err := a.decryptPartFile()
		if err == nil {
			content, err = parsePart(plain)
		}
		return cmp.Or(err, host.DeleteFile(partFile))
	})
	if err != nil && (errors.Is(err, errDecryption) || slices.Contains([]string{"not_found", "expired", "damaged"}, ErrorOf(err).Code)) {
		p.kind = damagedPart
		return nil, nil
	}
	if err == nil {
		a.remember(p, content)
	}
	return content, err
}

func (a *archive) decryptPartFile() ([]byte, error) {
	sealed, err := openFile(a.device.host, partFile)
	if err != nil {
		return nil, err
	}
	r, err := age.Decrypt(sealed, a.recovery)
	if err != nil {
		return nil, decryptionError(err)
	}
	plain, err := io.ReadAll(r)
	if err != nil {
		return nil, decryptionError(err)
	}
	return plain, nil
}

// isLost reports whether the server lacks a part that it lists, as a restored server can.
func (a *archive) isLost(p *archivedPart) (bool, error) {
	host := a.device.host
	err := a.device.yield(func() error {
		if err := host.DeleteFile(partFile); err != nil {
			return err
		}
		return host.Download(partFile, "/v1/files/"+url.PathEscape(p.ref), 1) // It stops with "too_large" if the part exists.
	})
	if err == nil || ErrorOf(err).Code == "too_large" {
		return false, nil
	}
	return IsRefusal(err), ignoreRefusal(err)
}

// upload returns a new part, which put must then add.
func (a *archive) upload(content *part) (*archivedPart, error) {
	d := a.device
	sealed, err := content.seal(a.recovery)
	if err != nil {
		return nil, err
	}
	begun := &api.BeginFileResponse{}
	req := &api.BeginFileRequest{RequestId: rand.Text(), Name: backupItem + ".age", Bytes: uint64(len(sealed)), Original: true}
	if err := d.call("Files.Begin", req, begun); err != nil {
		return nil, err
	}
	err = d.yield(func() error {
		if _, err := writeFile(d.host, partFile, bytes.NewReader(sealed)); err != nil {
			return err
		}
		return cmp.Or(d.host.Upload(partFile, "/v1/uploads/"+url.PathEscape(begun.Ref)), d.host.DeleteFile(partFile))
	})
	if err != nil {
		return nil, err
	}
	p := &archivedPart{ref: begun.Ref}
	a.remember(p, content)
	return p, nil
}
