package signin

import (
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"time"

	"golang.org/x/crypto/chacha20poly1305"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// ticketTTLs is the lifetime of each kind of ticket. Refresh tokens are valid as long as their device is
// signed in.
var ticketTTLs = map[pb.Ticket_Use]time.Duration{
	pb.Ticket_CODE: 5 * time.Minute, pb.Ticket_PASSKEY: 5 * time.Minute, pb.Ticket_NEW_PASSKEY: 5 * time.Minute,
	pb.Ticket_PROVIDER: 10 * time.Minute, pb.Ticket_SECOND: 10 * time.Minute,
	pb.Ticket_WAIT: 10 * time.Minute, pb.Ticket_LINK: 30 * time.Second, pb.Ticket_APPROVAL: 2 * time.Minute,
	pb.Ticket_RESET_LINK: 24 * time.Hour,
}

// ticketCodec encrypts and decrypts tickets, and derives secrets from them.
type ticketCodec struct {
	secret []byte
	cipher cipher.AEAD
}

var encoding = base64.RawURLEncoding.Strict()

func newTicketCodec(secret []byte) ticketCodec {
	t := ticketCodec{secret: secret}
	var err error
	if t.cipher, err = chacha20poly1305.NewX(t.mac("tickets", nil)); err != nil {
		panic(err) // Unreachable: the key is always 32 bytes.
	}
	return t
}

func (t ticketCodec) mac(purpose string, of []byte) []byte {
	mac := hmac.New(sha256.New, t.secret)
	_, _ = mac.Write(slices.Concat([]byte(purpose), []byte{0}, of)) // Writing to a hash never fails.
	return mac.Sum(nil)
}

// derive returns 32 bytes that only this server can compute from a ticket.
func (t ticketCodec) derive(purpose string, ticket *pb.Ticket) []byte {
	return t.mac(purpose, bytesOf(ticket))
}

func bytesOf(ticket *pb.Ticket) []byte {
	b, err := proto.Marshal(ticket)
	if err != nil {
		panic(err) // Unreachable: marshaling a Ticket cannot fail.
	}
	return b
}

// seal encrypts a ticket. The nonce is derived from the ticket, so a retry gets the same ciphertext
// without any stored state.
func (t ticketCodec) seal(ticket *pb.Ticket) string {
	nonce := slices.Clip(t.derive("nonce", ticket)[:t.cipher.NonceSize()])
	return encoding.EncodeToString(t.cipher.Seal(nonce, nonce, bytesOf(ticket), nil))
}

// open decrypts a ticket. It returns nil if text is malformed or forged.
func (t ticketCodec) open(text string) *pb.Ticket {
	b, err := encoding.DecodeString(text)
	n := t.cipher.NonceSize()
	ticket := &pb.Ticket{}
	if err != nil || len(b) < n {
		return nil
	}
	if b, err = t.cipher.Open(nil, b[:n], b[n:], nil); err != nil || proto.Unmarshal(b, ticket) != nil {
		return nil
	}
	return ticket
}

// ticket returns a new ticket that is bound to this request's bearer.
func (rq *request) ticket(use pb.Ticket_Use, proves *pb.VerifiedProof, notes ...string) *pb.Ticket {
	return &pb.Ticket{Use: use, Device: rq.bearer(use), Until: rq.Node.Now().Add(ticketTTLs[use]).Unix(), Proves: proves, Notes: notes}
}

// bearer returns the identity that a ticket is bound to: the device, the signed-in user and device, or
// nothing for a link.
func (rq *request) bearer(use pb.Ticket_Use) string {
	switch use {
	case pb.Ticket_LINK, pb.Ticket_RESET_LINK:
		return ""
	case pb.Ticket_NEW_PASSKEY, pb.Ticket_APPROVAL:
		return rq.Caller.User + " " + rq.Caller.Device
	}
	return rq.device
}

// redeem decrypts a ticket, and checks its use, bearer and expiry.
func (rq *request) redeem(text string, uses ...pb.Ticket_Use) (*pb.Ticket, error) {
	t := rq.tickets.open(text)
	if t == nil || !slices.Contains(uses, t.Use) || t.Device != rq.bearer(t.Use) {
		return nil, errChallengeInvalid
	}
	if left := time.Unix(t.Until, 0).Sub(rq.Node.Now()); left <= 0 || left > ticketTTLs[t.Use] { // Too much time left means that the clock was ahead.
		return nil, errChallengeExpired
	}
	issued := time.Unix(t.Until, 0).Add(-ticketTTLs[t.Use]).Unix()
	if cutoff := rq.Registry.SessionCutoff(); issued <= cutoff && cutoff < rq.Node.Now().Unix() { // A restore has forgotten which tickets were used.
		return nil, errChallengeExpired
	}
	return t, nil
}

// challenge returns the proof that a new challenge for c will yield, with a random ID.
func challenge(c *pb.Credential) *pb.VerifiedProof {
	var id [8]byte
	_, _ = rand.Read(id[:]) // rand.Read never fails.
	return &pb.VerifiedProof{Credential: c, Id: binary.BigEndian.Uint64(id[:])}
}
