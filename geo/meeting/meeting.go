// Package meeting derives the shared token, a [Word], that proves to a server that two phones have
// met. The server learns neither the location nor which other phones were in range. The design
// follows DESIRE (arXiv 2008.01621); testdata/words.json has test vectors for apps.
//
// Both phones generate a new X25519 key for each connection, so their transmissions are unlinkable.
// From the shared secret they derive the token, and a proof with which they recognise each other
// five minutes later. gateway/client/phone is the reference client.
package meeting

import (
	"bytes"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"
)

// A Part is six hours, counted from the beginning of Unix time. The server learns no finer time of a meeting.
type Part uint32

// PartLength is the length of a Part.
const PartLength = 6 * time.Hour

// PartOf returns the part in which a time lies.
func PartOf(t time.Time) Part { return Part(t.Unix() / int64(PartLength/time.Second)) }

// Start returns the first moment of the part.
func (p Part) Start() time.Time { return time.Unix(int64(p)*int64(PartLength/time.Second), 0) }

// End returns the first moment after the part.
func (p Part) End() time.Time { return p.Start().Add(PartLength) }

const (
	// WordBytes is the length of a Word.
	WordBytes = 16
	// MaxWords bounds the words that a phone keeps of one part. Servers usually accept no more.
	MaxWords = 24
)

// A Word is known to two phones that have met, and to nobody who has listened.
type Word [WordBytes]byte

// Point returns the number of the meeting point at which the server compares a word. A part has 64 of them.
func (w Word) Point(p Part) uint64 { return uint64(p)<<6 | uint64(w[0]>>2) }

// DeriveWord returns the word of a connection, and the proof with which the phones recognise each other again.
func DeriveWord(mine *ecdh.PrivateKey, theirs []byte, p Part) (word, again Word, err error) {
	other, err := ecdh.X25519().NewPublicKey(theirs)
	if err != nil {
		return word, again, fmt.Errorf("read the other phone's key: %w", err)
	}
	secret, err := mine.ECDH(other) // It fails for keys with which everybody knows the secret.
	if err != nil {
		return word, again, fmt.Errorf("agree on a secret: %w", err)
	}
	smaller, larger := mine.PublicKey().Bytes(), theirs
	if bytes.Compare(smaller, larger) > 0 {
		smaller, larger = larger, smaller
	}
	derive := func(what string) Word {
		info := binary.BigEndian.AppendUint32(fmt.Appendf(nil, "kith meeting 1 %s%s%s", what, smaller, larger), uint32(p))
		key, _ := hkdf.Key(sha256.New, secret, nil, string(info), WordBytes) // It only fails for long keys.
		return Word(key)
	}
	return derive("word"), derive("again"), nil
}
