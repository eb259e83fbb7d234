package objects

import (
	"cmp"
	"context"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"github.com/minio/sio"
)

const (
	keyBytes = 32
	// DARE 2.0 splits an object into segments, and adds a header and an authentication tag to each.
	segmentBytes, segmentOverhead = 64 << 10, 32
)

// ErrCorrupt means that an object has the expected size but the wrong content.
var ErrCorrupt = errors.New("object content does not match its hash")

// A Key encrypts one object and the upload that it is made from. An empty Key stands for plaintext.
// It is random and stored only in the object's row, so buckets, peers and backups handle only ciphertext, and a
// key rotation rewrites no object.
type Key []byte

// NewKey returns a random Key.
func NewKey() Key {
	key := make(Key, keyBytes)
	_, _ = rand.Read(key) // rand.Read never fails.
	return key
}

// Encrypt calls write, and passes its output to w in the stored form: DARE 2.0 with AES-256-GCM.
// Each call uses a new random nonce, so a failed attempt can be repeated with the same key.
func (k Key) Encrypt(w io.Writer, write func(io.Writer) error) error {
	if len(k) == 0 {
		return write(w)
	}
	encrypter, err := sio.EncryptWriter(struct{ io.Writer }{w}, k.config(0)) // The wrapper keeps sio from closing w.
	if err != nil {
		return err
	}
	if err := write(encrypter); err != nil {
		return err
	}
	return encrypter.Close()
}

func (k Key) config(firstSegment int64) sio.Config {
	return sio.Config{
		MinVersion: sio.Version20, MaxVersion: sio.Version20, CipherSuites: []byte{sio.AES_GCM},
		Key: k.derive("kith object", keyBytes), SequenceNumber: uint32(firstSegment),
	}
}

// derive returns an independent key for each purpose.
func (k Key) derive(purpose string, bytes int) []byte {
	key, err := hkdf.Expand(sha256.New, k, purpose, bytes)
	if err != nil {
		panic(err) // The lengths are valid constants.
	}
	return key
}

// An Object describes a stored object as its row does.
type Object struct {
	Name  string
	Bytes int64 // the size of the plaintext
	Key   Key
	// MatchesHash reports whether hash is the SHA-256 of the plaintext. It is nil if the hash is unknown.
	MatchesHash func(hash []byte) (bool, error)
}

// StoredBytes returns the object's size in a Store.
func (o Object) StoredBytes() int64 {
	if len(o.Key) == 0 {
		return o.Bytes
	}
	return o.Bytes + roundUp(o.Bytes, segmentBytes)/segmentBytes*segmentOverhead
}

// Open returns a range of the plaintext, using one call of s.Open. If the object is encrypted, the reader
// returns only authenticated bytes, and fails with ErrCorrupt at the first damaged segment.
func (o Object) Open(ctx context.Context, s Store, offset, length int64) (io.ReadCloser, error) {
	if len(o.Key) == 0 {
		return s.Open(ctx, o.Name, offset, length)
	}
	if offset < 0 || length < 0 || length > o.Bytes-offset {
		return nil, fmt.Errorf("invalid range: %d bytes at offset %d of %d", length, offset, o.Bytes)
	}
	const stride = segmentBytes + segmentOverhead
	from := offset / segmentBytes * stride
	to := min(roundUp(offset+length, segmentBytes)/segmentBytes*stride, o.StoredBytes())
	stored, err := s.Open(ctx, o.Name, from, to-from)
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{o.Key.decrypt(stored, offset, length), stored}, nil
}

// Decrypt returns the plaintext of the whole object, given its stored form.
func (o Object) Decrypt(stored io.Reader) io.Reader {
	if len(o.Key) == 0 {
		return stored
	}
	return o.Key.decrypt(stored, 0, o.Bytes)
}

// Verify reads the object from s, and returns ErrCorrupt if it fails authentication or has the wrong hash.
func (o Object) Verify(ctx context.Context, s Store) error {
	stored, err := s.Open(ctx, o.Name, 0, o.StoredBytes())
	if err != nil {
		return err
	}
	return errors.Join(o.Extract(io.Discard, stored), stored.Close())
}

// Extract is like Verify, but reads the stored form from a reader, and writes the plaintext to w.
func (o Object) Extract(w io.Writer, stored io.Reader) error {
	hash := sha256.New()
	if _, err := io.Copy(io.MultiWriter(w, hash), o.Decrypt(stored)); err != nil || o.MatchesHash == nil {
		return err
	}
	matches, err := o.MatchesHash(hash.Sum(nil))
	if err == nil && !matches {
		return ErrCorrupt
	}
	return err
}

// decrypt returns a range of the plaintext. stored must start at the segment that contains offset.
func (k Key) decrypt(stored io.Reader, offset, length int64) io.Reader {
	d := &decrypter{source: errorRecorder{Reader: stored}, skip: offset % segmentBytes, left: length}
	d.plaintext, d.err = sio.DecryptReader(&d.source, k.config(offset/segmentBytes))
	return d
}

type decrypter struct {
	source     errorRecorder
	plaintext  io.Reader
	skip, left int64
	err        error // returned by all further reads
}

func (d *decrypter) Read(p []byte) (n int, err error) {
	if d.left == 0 {
		return 0, io.EOF
	}
	if d.err != nil {
		return 0, d.err
	}
	if d.skip > 0 {
		_, err = io.CopyN(io.Discard, d.plaintext, d.skip)
		d.skip = 0
	}
	if err == nil {
		n, err = d.plaintext.Read(p[:min(int64(len(p)), d.left)])
	}
	d.left -= int64(n)
	if err != nil && d.left > 0 {
		d.err = cmp.Or(d.source.err, ErrCorrupt)
	}
	return n, d.err
}

// errorRecorder remembers why a reader failed, because sio reports a broken connection as an invalid segment.
type errorRecorder struct {
	io.Reader
	err error
}

func (r *errorRecorder) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		r.err = err
	}
	return n, err
}

func roundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }
