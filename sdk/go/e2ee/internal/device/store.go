package device

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/crypto/chacha20poly1305"
)

const (
	// headerKey is the row that is not sealed: the format, and then the store key if the host provides none.
	headerKey = "header."
	// checkKey is an empty sealed row, which tells a wrong key from a corrupt row.
	checkKey    = "check."
	storeFormat = 1
	// maxTracked limits the decoded rows that stay in memory between tasks.
	maxTracked = 2000
)

// A store holds JSON rows, each sealed with XChaCha20-Poly1305 and bound to its key. Writes are staged in memory, where
// reads see them, until commit stores them together.
//
// A failed read leaves memory incomplete, so the store then refuses to commit, and nothing can leave the device.
type store struct {
	host     Host
	aead     cipher.AEAD
	readOnly bool
	failed   error

	staged  map[string][]byte // nil deletes the row
	tracked map[string]*trackedRow
	touched map[string]*trackedRow // the tracked rows that may have changed
}

// A trackedRow is a decoded row that is stored again whenever it has changed.
type trackedRow struct {
	value  any
	stored []byte
}

func openStore(host Host, key []byte, readOnly bool) (*store, error) {
	s := &store{host: host, readOnly: readOnly, staged: map[string][]byte{}, tracked: map[string]*trackedRow{}, touched: map[string]*trackedRow{}}
	rows, err := host.Read(headerKey)
	if err != nil {
		return nil, err
	}
	header := rows[headerKey]
	if header == nil {
		return s, s.create(key)
	}
	switch {
	case len(header) != 1 && len(header) != 1+chacha20poly1305.KeySize:
		return nil, ErrStoreCorrupt
	case header[0] != storeFormat:
		return nil, newError("storage", "store_too_new", "a newer version of the SDK wrote the encryption store")
	case len(header) > 1 && len(key) > 0:
		return nil, errWrongStoreKey
	case len(header) > 1:
		key = header[1:]
	}
	if s.aead, err = chacha20poly1305.NewX(key); err != nil {
		return nil, errWrongStoreKey
	}
	if rows, err = host.Read(checkKey); err != nil {
		return nil, err
	}
	if _, ok := s.unseal(checkKey, rows[checkKey]); !ok {
		return nil, errWrongStoreKey
	}
	return s, nil
}

func (s *store) create(key []byte) (err error) {
	if others, err := s.host.Read(""); err != nil {
		return err
	} else if len(others) > 0 {
		return ErrStoreCorrupt
	}
	header := []byte{storeFormat}
	if len(key) == 0 {
		key = randomBytes(chacha20poly1305.KeySize)
		header = append(header, key...)
	}
	if s.aead, err = chacha20poly1305.NewX(key); err != nil {
		return newError("invalid", errWrongStoreKey.Reason, "the store key must have 32 bytes")
	}
	if s.readOnly {
		return nil
	}
	return s.host.Write(map[string][]byte{headerKey: header, checkKey: s.seal(checkKey, nil)})
}

func randomBytes(n int) []byte {
	data := make([]byte, n)
	rand.Read(data)
	return data
}

func (s *store) seal(key string, plain []byte) []byte {
	nonce := randomBytes(s.aead.NonceSize())
	return s.aead.Seal(nonce, nonce, plain, []byte(key))
}

func (s *store) unseal(key string, sealed []byte) ([]byte, bool) {
	size := s.aead.NonceSize()
	if len(sealed) < size {
		return nil, false
	}
	plain, err := s.aead.Open(nil, sealed[:size], sealed[size:], []byte(key))
	return plain, err == nil
}

// prefixOf returns the start of the keys that continue with further parts. Numbers sort in order. Strings are hashed,
// because other users choose some of them.
func prefixOf(table string, parts ...any) string {
	key := []byte(table + "/")
	for _, part := range parts {
		if text, ok := part.(string); ok {
			sum := sha256.Sum256([]byte(text))
			key = fmt.Appendf(key, "%x/", sum[:16])
		} else {
			key = fmt.Appendf(key, "%016x/", part)
		}
	}
	return string(key)
}

// keyOf returns a row's key, which is not a prefix of any other.
func keyOf(table string, parts ...any) string { return prefixOf(table, parts...) + "." }

// read returns the rows under a prefix as JSON. A corrupt row is empty.
func (s *store) read(prefix string) map[string][]byte {
	sealed, err := s.host.Read(prefix)
	s.fail(err)
	rows := make(map[string][]byte, len(sealed))
	for key, value := range sealed {
		rows[key], _ = s.unseal(key, value)
	}
	for key, value := range s.staged {
		switch {
		case !strings.HasPrefix(key, prefix):
		case value == nil:
			delete(rows, key)
		default:
			rows[key] = value
		}
	}
	return rows
}

func (s *store) fail(err error) {
	if s.failed == nil {
		s.failed = err
	}
}

func (s *store) decode(data []byte, into any) bool {
	if json.Unmarshal(data, into) != nil {
		s.fail(ErrStoreCorrupt)
		return false
	}
	return true
}

// lookup returns a row's JSON, which is empty if the row is corrupt.
func (s *store) lookup(key string) (data []byte, exists bool) {
	if data, ok := s.staged[key]; ok {
		return data, data != nil
	}
	data, exists = s.read(key)[key]
	return data, exists
}

// get reports whether a row exists.
func (s *store) get(key string, into any) bool {
	data, exists := s.lookup(key)
	return exists && s.decode(data, into)
}

func (s *store) put(key string, value any) { s.staged[key] = encodeJSON(value) }

func (s *store) delete(key string) {
	s.staged[key] = nil
	delete(s.tracked, key)
	delete(s.touched, key)
}

func (s *store) deleteAll(prefix string) {
	for key := range s.read(prefix) {
		s.delete(key)
	}
}

// scan returns the rows under a prefix, in the order of their keys.
func scan[T any](s *store, prefix string) (values []*T) {
	rows := s.read(prefix)
	for _, key := range slices.Sorted(maps.Keys(rows)) {
		if value := new(T); s.decode(rows[key], value) {
			values = append(values, value)
		}
	}
	return values
}

// track returns a row, or a zero value if it does not exist. Changes to it are stored until the next call of settle.
func track[T any](s *store, key string) *T {
	row := s.tracked[key]
	if row == nil {
		value := new(T)
		s.get(key, value)
		row = &trackedRow{value, encodeJSON(value)}
		s.tracked[key] = row
	}
	s.touched[key] = row
	return row.value.(*T)
}

// settle stages the tracked rows, and ends the tracking of their changes.
func (s *store) settle() {
	s.stageTracked()
	clear(s.touched)
	if len(s.tracked) > maxTracked {
		clear(s.tracked)
	}
}

func (s *store) stageTracked() {
	for key, row := range s.touched {
		if data := encodeJSON(row.value); !bytes.Equal(data, row.stored) {
			s.staged[key] = data
			row.stored = data
		}
	}
}

// commit stores the staged rows. After a failed write, they stay staged.
func (s *store) commit() error {
	if s.failed != nil {
		return s.failed
	}
	s.stageTracked()
	if len(s.staged) == 0 || s.readOnly {
		return nil
	}
	sealed := make(map[string][]byte, len(s.staged))
	for key, plain := range s.staged {
		sealed[key] = nil
		if plain != nil {
			sealed[key] = s.seal(key, plain)
		}
	}
	if err := s.host.Write(sealed); err != nil {
		return err
	}
	clear(s.staged)
	return nil
}

// lenient accepts the unpaired surrogates that JavaScript can produce.
var lenient = jsontext.AllowInvalidUTF8(true)

// encodeJSON encodes a value of this package.
func encodeJSON(value any, options ...json.Options) []byte {
	data, err := json.Marshal(value, append(options, json.Deterministic(true), lenient)...)
	if err != nil {
		panic(err)
	}
	return data
}

// parseJSON reports whether data from a peer or the server has the form of into.
func parseJSON(data []byte, into any) bool { return json.Unmarshal(data, into, lenient) == nil }
