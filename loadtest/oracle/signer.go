// Package oracle verifies delivery: every acknowledged message reaches every member exactly once,
// in the same order, and no other message arrives.
//
// It trusts only the seq that the server assigns. Each text contains its sender, its number and a
// keyed hash, so the server can neither forge nor alter a message. The package does no I/O. A
// Checker is not safe for concurrent use.
package oracle

import (
	"encoding/binary"
	"hash/maphash"
)

// A Signer writes and checks the texts of a run's messages:
//
//	conversation (8 hex digits) sender (4) counter (12) filler hash (16)
//
// The hash covers everything before it. So a text that was truncated, mixed up or moved
// to another conversation is detected.
type Signer struct{ key maphash.Seed }

const (
	conversationDigits = 8
	senderDigits       = 4
	counterDigits      = 12
	hashDigits         = 16

	headBytes = conversationDigits + senderDigits + counterDigits

	// MinTextBytes is the smallest text that fits the header and the hash.
	MinTextBytes = headBytes + hashDigits
	// MaxSenders is the number of senders per conversation that the four-digit sender field can identify.
	MaxSenders = 1 << (4 * senderDigits)
)

// NewSigner returns a Signer with a new key.
func NewSigner() *Signer { return &Signer{maphash.MakeSeed()} }

// Write writes the sender's nth message into text. It leaves the filler unchanged.
func (s *Signer) Write(text []byte, conversation, sender int, n uint64) {
	putHex(text[:conversationDigits], uint64(conversation))
	putHex(text[conversationDigits:][:senderDigits], uint64(sender))
	putHex(text[conversationDigits+senderDigits:][:counterDigits], n)
	body := len(text) - hashDigits
	putHex(text[body:], maphash.Bytes(s.key, text[:body]))
}

// Verify returns the values that Write encoded in text. ok is false if the hash does not match.
func (s *Signer) Verify(text []byte) (conversation, sender int, n uint64, ok bool) {
	body := len(text) - hashDigits
	if body < headBytes {
		return 0, 0, 0, false
	}
	var hash [hashDigits]byte
	putHex(hash[:], maphash.Bytes(s.key, text[:body]))
	if string(hash[:]) != string(text[body:]) {
		return 0, 0, 0, false
	}
	// The hash is valid, so the text contains only digits where they are expected.
	conversation = int(hex(text[:conversationDigits]))
	sender = int(hex(text[conversationDigits:][:senderDigits]))
	return conversation, sender, hex(text[conversationDigits+senderDigits:][:counterDigits]), true
}

// pairs maps each byte to its two hex digits, which halves the iterations in putHex.
var pairs = func() (p [256]uint16) {
	const digits = "0123456789abcdef"
	for i := range p {
		p[i] = binary.LittleEndian.Uint16([]byte{digits[i>>4], digits[i&15]})
	}
	return p
}()

// putHex writes the lowest hex digits of n into b, whose length must be even.
func putHex(b []byte, n uint64) {
	for i := len(b) - 2; i >= 0; i, n = i-2, n>>8 {
		binary.LittleEndian.PutUint16(b[i:], pairs[byte(n)])
	}
}

func hex(b []byte) (n uint64) {
	for _, c := range b {
		if c >= 'a' {
			c -= 'a' - '0' - 10
		}
		n = n<<4 | uint64(c-'0')
	}
	return n
}
