// Package meeting derives the shared token, a [Word], that proves to a server that two phones have
// met. The server learns neither the location nor which other phones were in range. The design
// follows DESIRE (arXiv 2008.01621); testdata/words.json has test vectors for apps.
//
// Both phones generate a new X25519 key for each connection, so their transmissions are unlinkable.
// From the shared secret they derive the token, and a proof with which they recognize each other
// five minutes later. internal/demo/phone is the reference client.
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

// Part identifies a 6-hour period, numbered from the Unix epoch. The server learns the time of an
// encounter only to this precision.
type Part uint32

// PartLength is the length of a Part.
const PartLength = 6 * time.Hour

// PartOf returns the Part that contains t.
func PartOf(t time.Time) Part { return Part(t.Unix() / int64(PartLength/time.Second)) }

// Start returns the start of the period, inclusive.
func (p Part) Start() time.Time { return time.Unix(int64(p)*int64(PartLength/time.Second), 0) }

// End returns the end of the period, exclusive.
func (p Part) End() time.Time { return p.Start().Add(PartLength) }

const (
	// WordBytes is the length of a Word.
	WordBytes = 16
	// MaxWords limits the tokens that a phone stores per Part. It matches the usual server limit.
	MaxWords = 24
)

// Word is a secret token shared by two phones that have met. An eavesdropper cannot derive it.
type Word [WordBytes]byte

// Point returns the ID of the meeting point where the server matches this token. Each Part has 64 meeting
// points.
func (w Word) Point(p Part) uint64 { return uint64(p)<<6 | uint64(w[0]>>2) }

// DeriveWord derives a connection's token, and the proof that the phones use to recognize each other
// later, with X25519 (RFC 7748) and HKDF-SHA256 (RFC 5869). It fails if theirs is not a valid 32-byte
// public key.
func DeriveWord(mine *ecdh.PrivateKey, theirs []byte, p Part) (word, again Word, err error) {
	other, err := ecdh.X25519().NewPublicKey(theirs)
	if err != nil {
		return word, again, fmt.Errorf("parse the other phone's public key: %w", err)
	}
	secret, err := mine.ECDH(other) // Rejects low-order points, which yield a predictable secret.
	if err != nil {
		return word, again, fmt.Errorf("compute the shared secret: %w", err)
	}
	smaller := mine.PublicKey().Bytes()
	larger := theirs
	if bytes.Compare(smaller, larger) > 0 {
		smaller, larger = larger, smaller
	}
	derive := func(what string) Word {
		info := binary.BigEndian.AppendUint32(fmt.Appendf(nil, "kith meeting 1 %s%s%s", what, smaller, larger), uint32(p))
		key, _ := hkdf.Key(sha256.New, secret, nil, string(info), WordBytes) // Fails only if the requested key is too long.
		return Word(key)
	}
	return derive("word"), derive("again"), nil
}
