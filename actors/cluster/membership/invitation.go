package membership

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
)

// An Invitation lets a process connect to a cluster. Its text form is a prefix followed by the base64
// encoding of pin(32) secret addresses crc(1).
type Invitation struct {
	Pin    transport.KeyPin // of the cluster key; verified before the secret is used
	Secret []byte
	Addrs  []string
}

// invitationKind distinguishes the invitations of nodes and gateways.
type invitationKind struct {
	prefix      string
	SecretBytes int
}

var (
	// A node's invitation admits one node within InvitationTTL.
	NodeInvitation = invitationKind{"kith-invitation-", 16}
	// The secret of a gateway's invitation is the seed of a gateway key.
	GatewayInvitation = invitationKind{"kith-gateway-", ed25519.SeedSize}
)

// InvitationTTL is how long a node's invitation is valid.
const InvitationTTL = time.Hour

// Matches reports whether text has the prefix of this kind.
func (k invitationKind) Matches(text string) bool { return strings.HasPrefix(text, k.prefix) }

// Format returns the text form of an invitation.
func (k invitationKind) Format(i Invitation) string {
	b := slices.Concat(i.Pin[:], i.Secret, []byte(strings.Join(i.Addrs, ",")))
	return k.prefix + base64.RawURLEncoding.EncodeToString(append(b, byte(crc32.ChecksumIEEE(b))))
}

// Parse is the inverse of Format. It fails if the checksum is wrong.
func (k invitationKind) Parse(text string) (Invitation, error) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, k.prefix))
	addrs := sha256.Size + k.SecretBytes
	end := len(b) - 1
	if err != nil || end <= addrs || b[end] != byte(crc32.ChecksumIEEE(b[:end])) {
		return Invitation{}, errors.New("cluster.join: the invitation is incomplete or mistyped; copy it again")
	}
	return Invitation{transport.KeyPin(b), b[sha256.Size:addrs], strings.Split(string(b[addrs:end]), ",")}, nil
}

// Admission is a join request that a node has forwarded to the leader.
type Admission struct {
	*clusterpb.JoinRequest
	HasKey bool // the sender has the cluster key
}

// UseInvitation marks the invitation of a node without the cluster key as used, or fails if it is not valid.
func (r *State) UseInvitation(a Admission, now time.Time) error {
	if a.HasKey {
		return nil
	}
	i := r.FindInvitation(a.Secret, now)
	if i == nil || i.UsedBy != 0 && i.UsedBy != a.Id {
		return ErrClusterInvitationExpired
	}
	if i.IsClaimed() && !bytes.HasPrefix(i.Hash, InvitationHash(a.Secret, []byte(a.Name))) {
		return ErrClusterInvitationClaimed
	}
	i.UsedBy = a.Id
	return nil
}

// InvitationHash concatenates the SHA-256 of each part.
func InvitationHash(parts ...[]byte) (hash []byte) {
	for _, part := range parts {
		sum := sha256.Sum256(part)
		hash = append(hash, sum[:]...)
	}
	return hash
}

// IsClaimed reports whether a machine has fetched the configuration with the invitation.
func (i *InvitationRecord) IsClaimed() bool { return len(i.Hash) > sha256.Size }

// FindInvitation returns the unexpired invitation with the given secret, or nil.
func (r *State) FindInvitation(secret []byte, now time.Time) *InvitationRecord {
	hash := InvitationHash(secret)
	i := slices.IndexFunc(r.Invitations, func(i InvitationRecord) bool { return bytes.HasPrefix(i.Hash, hash) && !now.After(i.Until) })
	if i < 0 {
		return nil
	}
	return &r.Invitations[i]
}
