package device

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"regexp"
	"strings"

	"filippo.io/age"

	"kith.example/sdk/go/api"
)

const (
	refPrefix = "kith-encrypted-"
	// MaxFileBytes limits a file before encryption. Browsers cannot open a larger one.
	MaxFileBytes       = 100 << 20
	maxCiphertextBytes = MaxFileBytes + MaxFileBytes/20
	maxDeleteToken     = 256
	// chunkBytes is how much of a file is in memory at a time.
	chunkBytes = 1 << 20
)

var (
	errFileExpired = newError("expired", "file_expired", "the server no longer has the file")
	errFileUnknown = newError("not_found", "file_unknown", "no message on this device has the file")

	ageIdentity = regexp.MustCompile(`^AGE-SECRET-KEY-1[0-9A-Z]{58}$`)
)

// A FileKey contains what a recipient needs to decrypt, check and delete a file.
type FileKey struct {
	Key         string `json:"key"`
	SHA256      []byte `json:"sha256"` // Of the encrypted file.
	Bytes       int64  `json:"bytes"`  // The size before padding.
	DeleteToken string `json:"delete_token,omitzero"`
}

func (k FileKey) isValid() bool {
	return ageIdentity.MatchString(k.Key) && len(k.SHA256) == sha256.Size && k.Bytes >= 0 && len(k.DeleteToken) <= maxDeleteToken
}

// A storedFile is the row of an attachment. The host's file has its ciphertext, as the sender uploaded it.
type storedFile struct {
	Ref        string
	Key        FileKey
	Name       string     // of the host's file
	Owners     int        // the number of messages that have the file
	Properties Properties `json:",omitzero"` // of a file that this device has uploaded
	IsKept     bool       // the host's file is complete
}

// A download is the row of a file that the device has yet to fetch.
type download struct {
	Ref  string
	Chat uint64
}

// A trashedFile is the row of a file to delete from the host and, if it has a token, from the server.
type trashedFile struct {
	Name        string
	Ref         string
	DeleteToken string
}

func (d *Device) file(ref string) *storedFile {
	if file := (&storedFile{}); d.store.get(keyOf("file", ref), file) {
		return file
	}
	return nil
}

func (d *Device) putFile(file *storedFile) { d.store.put(keyOf("file", file.Ref), file) }

// addFiles stores a message's file keys. It returns false if the message gives a known file another key.
func (c *Chat) addFiles(r *row, p *payload) bool {
	d := c.device
	var files []*storedFile
	for _, ref := range refsOf(p.content) {
		key := p.Files[ref]
		file := d.file(ref)
		if file == nil {
			file = &storedFile{Ref: ref, Key: key, Name: newFileName()}
		}
		if file.Key.Key != key.Key || !bytes.Equal(file.Key.SHA256, key.SHA256) {
			return false
		}
		files = append(files, file)
	}
	for _, file := range files {
		file.Owners++
		d.putFile(file)
		r.Files = append(r.Files, file.Ref)
		if !file.IsKept {
			d.store.put(keyOf("download", file.Ref), download{file.Ref, c.ID})
			d.state.HasDownloads = true
		}
	}
	return true
}

// releaseFile deletes a file once no message has it.
func (d *Device) releaseFile(ref string, fromServer bool) {
	file := d.file(ref)
	if file == nil {
		return
	}
	file.Owners--
	if file.Owners > 0 {
		d.putFile(file)
		return
	}
	d.store.delete(keyOf("file", ref))
	d.store.delete(keyOf("download", ref))
	unwanted := trashedFile{Name: file.Name}
	if fromServer {
		unwanted = trashedFile{file.Name, ref, file.Key.DeleteToken}
	}
	d.discard(unwanted)
}

func (d *Device) discard(file trashedFile) {
	d.store.put(keyOf("trash", file.Name), file)
	d.state.HasTrash = true
}

// emptyTrash gives up on a file that the server refuses to delete, since its token comes from another user.
func (d *Device) emptyTrash() error {
	if !d.state.HasTrash {
		return nil
	}
	if err := d.commit(); err != nil {
		return err
	}
	for _, file := range scan[trashedFile](d.store, prefixOf("trash")) {
		if err := d.host.DeleteFile(file.Name); err != nil {
			return err
		}
		if file.DeleteToken != "" {
			req := &api.DeleteEncryptedFileRequest{Id: strings.TrimPrefix(file.Ref, refPrefix), DeleteToken: file.DeleteToken}
			if err := d.call("EncryptedFiles.Delete", req, &api.DeleteEncryptedFileResponse{}); ignoreRefusal(err) != nil {
				return err
			}
		}
		d.store.delete(keyOf("trash", file.Name))
	}
	d.state.HasTrash = false
	return nil
}

// HasDownloads reports whether PendingDownloads may return a file. It is read-only.
func (d *Device) HasDownloads() bool { return d.state.HasDownloads }

// PendingDownloads returns the refs to pass to Fetch, except for those of message requests.
func (d *Device) PendingDownloads() (refs []string) {
	for _, pending := range scan[download](d.store, prefixOf("download")) {
		if c := d.chats[pending.Chat]; c == nil || !c.IsRequest {
			refs = append(refs, pending.Ref)
		}
	}
	d.state.HasDownloads = len(refs) > 0
	return refs
}

// IsKept reports whether a file is on this device. It is read-only.
func (d *Device) IsKept(ref string) bool {
	file := d.file(ref)
	return file != nil && file.IsKept
}

// Fetch downloads and checks a file, unless this device has it. Calls for one ref must not overlap.
func (d *Device) Fetch(ref string) error {
	file := d.file(ref)
	if file == nil {
		return errFileUnknown
	}
	var err error
	if !file.IsKept {
		err = d.yield(func() error { return fetchFile(d.host, file) })
	}
	if err == nil {
		d.markKept(file)
	}
	if err == nil || IsRefusal(err) {
		d.store.delete(keyOf("download", ref))
	}
	return err
}

// markKept records that a file is complete. Its message may have been deleted while it was written.
func (d *Device) markKept(written *storedFile) {
	file := d.file(written.Ref)
	if file == nil || file.IsKept && file.Name != written.Name {
		d.discard(trashedFile{Name: written.Name})
		return
	}
	if file.Name != written.Name {
		d.discard(trashedFile{Name: file.Name})
	}
	file.Name = written.Name
	file.IsKept = true
	d.putFile(file)
	d.store.delete(keyOf("download", file.Ref))
}

func fetchFile(host Host, file *storedFile) error {
	if complete, err := hasHash(host, file); complete || err != nil {
		return err
	}
	err := host.Download(file.Name, "/v1/encrypted-files/"+strings.TrimPrefix(file.Ref, refPrefix), maxCiphertextBytes)
	if err == nil {
		var complete bool
		if complete, err = hasHash(host, file); err == nil && !complete {
			err = errDecryption
		}
	}
	if !IsRefusal(err) {
		return err
	}
	if code := ErrorOf(err).Code; code == "not_found" || code == "expired" {
		err = errFileExpired
	}
	return errors.Join(err, host.DeleteFile(file.Name))
}

func hasHash(host Host, file *storedFile) (bool, error) {
	r, err := openFile(host, file.Name)
	if err != nil {
		return false, err
	}
	hash := sha256.New()
	_, err = io.Copy(hash, r)
	return bytes.Equal(hash.Sum(nil), file.Key.SHA256), err
}

// ReadFile decrypts up to 1 MiB of a file that this device has, and returns the size of the whole. It is read-only.
func (d *Device) ReadFile(ref string, offset uint64, size uint32) (data []byte, total int64, err error) {
	file := d.file(ref)
	if file == nil || !file.IsKept {
		return nil, 0, errFileUnknown
	}
	identity, err := age.ParseX25519Identity(file.Key.Key)
	if err != nil {
		return nil, 0, errDecryption
	}
	sealed, err := openFile(d.host, file.Name)
	if err != nil {
		return nil, 0, err
	}
	plain, padded, err := age.DecryptReaderAt(sealed, sealed.Size(), identity)
	if err != nil || padded < file.Key.Bytes {
		return nil, 0, decryptionError(err)
	}
	if size == 0 || size > chunkBytes {
		size = chunkBytes
	}
	start := int64(min(offset, uint64(file.Key.Bytes)))
	data = make([]byte, min(int64(size), file.Key.Bytes-start))
	if n, err := plain.ReadAt(data, start); n < len(data) {
		return nil, 0, decryptionError(err)
	}
	return data, file.Key.Bytes, nil
}

// decryptionError keeps an error of the host.
func decryptionError(err error) error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	return errDecryption
}
