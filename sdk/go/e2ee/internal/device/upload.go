package device

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"io"
	"math/bits"
	"strings"

	"filippo.io/age"

	"kith.example/sdk/go/api"
)

const (
	// unsentFileTTL is how long a file is kept if no message has it. The server deletes it then too.
	unsentFileTTL = 30 * day
	// sentTTL is how long an unanswered request is kept. The server deduplicates requests for a day.
	sentTTL = 2 * day
)

// ErrFileTooLarge means that a file exceeds MaxFileBytes.
var ErrFileTooLarge = newError("too_large", "file_too_large", "encrypted files are limited to 100 MiB")

// An upload is the row with the progress of Upload.
type upload struct {
	Name       string
	Started    int64
	Size       int64 // of the ciphertext; 0 until the host's file is complete
	Key        FileKey
	Mime       string
	Ref        string
	IsDone     bool
	Properties Properties `json:",omitzero"`
}

// A Plaintext is a file to upload, without its metadata.
type Plaintext struct {
	io.Reader
	Size int64
	Mime string
	Properties
}

// A Source opens a file to upload. It must not use the Device.
type Source func() (Plaintext, error)

// Properties are what the server would add to a message with an unencrypted photo, video or sound. Zero means unknown.
type Properties struct {
	Width      uint32
	Height     uint32
	DurationMs uint32
}

// fillIn completes the parts of some content that show a file. It keeps the values that the app has set.
func (p Properties) fillIn(c *api.Content, ref string) {
	images := []*api.Image{c.GetImage(), c.GetVideo().GetPoster()}
	videos := []*api.Video{c.GetVideo()}
	for _, item := range c.GetAlbum().GetItems() {
		images = append(images, item.GetImage(), item.GetVideo().GetPoster())
		videos = append(videos, item.GetVideo())
	}
	for _, image := range images {
		if image.GetMedia().GetRef() == ref && image.Width == 0 {
			image.Width = p.Width
			image.Height = p.Height
		}
	}
	for _, video := range videos {
		if video.GetMedia().GetRef() == ref {
			video.Width = cmp.Or(video.Width, p.Width)
			video.Height = cmp.Or(video.Height, p.Height)
			video.DurationMs = cmp.Or(video.DurationMs, p.DurationMs)
		}
	}
	if voice := c.GetVoice(); voice.GetMedia().GetRef() == ref {
		voice.DurationMs = cmp.Or(voice.DurationMs, p.DurationMs)
	}
}

// Upload encrypts and uploads a file, keeps it on the device, and returns the Media for a message. A call with the same
// ID continues the work. Calls for one ID must not overlap.
func (d *Device) Upload(id string, open Source) (*api.Media, error) {
	key := keyOf("upload", id)
	u := &upload{Name: newFileName(), Started: d.now()}
	d.store.get(key, u)
	if u.Size == 0 {
		d.store.put(key, u) // This lets sweep find the file after a crash.
		if err := d.yield(func() error { return u.encrypt(d.host, open) }); err != nil {
			return nil, err
		}
		d.store.put(key, u)
	}
	if !u.IsDone {
		if err := d.transfer(key, u); err != nil {
			return nil, err
		}
		d.putFile(&storedFile{Ref: u.Ref, Key: u.Key, Name: u.Name, Properties: u.Properties, IsKept: true})
		u.Key = FileKey{Bytes: u.Key.Bytes} // The key must not outlive the message.
		u.IsDone = true
		d.store.put(key, u)
	}
	return &api.Media{Ref: u.Ref, Mime: u.Mime, Bytes: uint64(u.Key.Bytes)}, nil
}

// encrypt pads a file, and writes its ciphertext to the host's file.
func (u *upload) encrypt(host Host, open Source) error {
	whole, err := open()
	if err != nil {
		return err
	}
	size := whole.Size
	content := &io.LimitedReader{R: whole, N: size}
	if size > MaxFileBytes {
		return ErrFileTooLarge
	}
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}
	padding := bytes.NewReader(make([]byte, paddedSize(size)-size))
	sealed, err := age.EncryptReader(io.MultiReader(content, padding), identity.Recipient())
	if err != nil {
		return err
	}
	hash := sha256.New()
	written, err := writeFile(host, u.Name, io.TeeReader(sealed, hash))
	if err != nil {
		return err
	}
	if content.N > 0 {
		return newError("invalid", "file_changed", "the file changed before it was encrypted")
	}
	u.Size = written
	u.Mime = whole.Mime
	u.Properties = whole.Properties
	u.Key = FileKey{Key: identity.String(), SHA256: hash.Sum(nil), Bytes: size}
	return nil
}

// paddedSize implements Padmé, which adds at most 12% and hides the low bits of a size.
// See https://petsymposium.org/2019/files/papers/issue4/popets-2019-0056.pdf.
func paddedSize(size int64) int64 {
	if size < 2 {
		return size
	}
	exponent := bits.Len64(uint64(size)) - 1
	mask := int64(1)<<(exponent-bits.Len(uint(exponent))) - 1
	return (size + mask) &^ mask
}

// transfer continues an upload, or starts a new one if the server has dropped it.
func (d *Device) transfer(key string, u *upload) error {
	send := func() error {
		return d.host.Upload(u.Name, "/v1/encrypted-uploads/"+strings.TrimPrefix(u.Ref, refPrefix))
	}
	if u.Ref != "" {
		if err := d.yield(send); err == nil || ErrorOf(err).Code != "not_found" && ErrorOf(err).Code != "expired" {
			return err
		}
	}
	begun := &api.BeginEncryptedFileResponse{}
	if err := d.call("EncryptedFiles.Begin", &api.BeginEncryptedFileRequest{Bytes: uint64(u.Size)}, begun); err != nil {
		return err
	}
	if !fileRef.MatchString(refPrefix+begun.Id) || d.file(refPrefix+begun.Id) != nil {
		return newError("denied", "invalid_file_id", "the server returned no valid file ID")
	}
	u.Ref = refPrefix + begun.Id
	u.Key.DeleteToken = begun.DeleteToken
	d.store.put(key, u)
	return d.yield(send)
}

// sweep deletes the uploads and requests that never became a message. It runs once a day.
func (d *Device) sweep() {
	now := d.now()
	if now-d.state.SweptAt < day {
		return
	}
	for key, data := range d.store.read(prefixOf("sent")) {
		if sent := (&sentMessage{}); d.store.decode(data, sent) && now-sent.At >= sentTTL {
			d.store.delete(key)
		}
	}
	for key, data := range d.store.read(prefixOf("upload")) {
		u := &upload{}
		if !d.store.decode(data, u) || now-u.Started < unsentFileTTL {
			continue
		}
		d.store.delete(key)
		if file := d.file(u.Ref); !u.IsDone {
			d.discard(trashedFile{Name: u.Name})
		} else if file != nil && file.Owners == 0 {
			d.releaseFile(u.Ref, false)
		}
	}
	d.state.SweptAt = now
}
