package simclient

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	mathrand "math/rand/v2"
	"sync"

	"kith.example/actors/pb"
	"kith.example/loadtest/oracle"
)

// This file simulates end-to-end encrypted conversations. The server cannot tell ciphertext from random
// base64, so the load needs no cryptography.

// ackID is the command ID of every Encryption.Ack. It lies between the IDs of scripts and of calls.
const ackID = firstCallID - 1

// SetRoster marks the conversation as encrypted. Its users then send random ciphertext for this roster
// version, and call Encryption.Ack for each message of another user.
func (c *Conversation) SetRoster(version uint32) { c.roster = &version }

// ciphertextBytes returns the size of content.encrypted.ciphertext for a text. The payload, the Megolm event
// and its signature add 320 bytes before base64, and the JSON around the result adds 245.
func ciphertextBytes(textBytes int) int { return (textBytes+320)*4/3 + 245 }

// noise is the source of random ciphertext. It is far larger than a block of the store, so messages do not
// compress better than real ones.
var noise = sync.OnceValue(func() string {
	random := make([]byte, 3<<20)
	rand.Read(random)
	return base64.StdEncoding.EncodeToString(random)
})

// noiseAt returns size bytes of noise that depend only on position.
func noiseAt(position uint64, size int) string {
	return noise()[position%uint64(len(noise())-size):][:size]
}

// encryptedMessage returns a reusable frame. Its Text is the start of the ciphertext, which the oracle signs.
func (u *User) encryptedMessage() (*Message, error) {
	c := u.conversation
	codec, ok := u.Codec().(Centrifuge)
	if !ok {
		return nil, errors.New("encrypted conversations need a Kith server")
	}
	encrypted := &pb.Encrypted{
		Ciphertext: noiseAt(mathrand.Uint64(), ciphertextBytes(c.config.TextBytes)),
		Roster:     *c.roster,
		Commitment: []byte(noiseAt(mathrand.Uint64(), sha256.Size)),
	}
	m, err := codec.message(c.config.Run, c.id, &pb.Content{Type: &pb.Content_Encrypted{Encrypted: encrypted}}, encrypted.Ciphertext)
	if err != nil {
		return nil, err
	}
	// In JSON, the commitment is not found, so it stays the same.
	m.random = [][]byte{m.Text[oracle.MinTextBytes:], part(m.frame, encrypted.Commitment)}
	m.seed = mathrand.Uint64()
	m.Text = m.Text[:oracle.MinTextBytes]
	return m, nil
}

// randomize writes the ciphertext of the nth message. It is deterministic, because a retry must be identical.
func (m *Message) randomize(n uint64) {
	position := m.seed + n*uint64(len(m.frame))
	for _, field := range m.random {
		position += uint64(copy(field, noiseAt(position, len(field))))
	}
}

// heardEncrypted checks a message, and queues an Encryption.Ack if another user sent it.
func (u *User) heardEncrypted(seq uint64, ciphertext []byte, now int64) error {
	c := u.conversation
	text := ciphertext[:min(len(ciphertext), oracle.MinTextBytes)]
	u.heard(seq, text, now)
	if _, sender, _, ok := c.config.Signer.Verify(text); !ok || sender == u.member {
		return nil
	}
	frame, err := u.Codec().Call(ackID, "Encryption.Ack", &pb.AckEncryptedRequest{ConversationId: c.id, Address: u.Address, Seq: seq})
	u.Host().out = append(u.Host().out, frame...)
	return err
}
