package conversation

import (
	"crypto/hmac"
	"crypto/sha256"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// MaxEncryptedMembers limits an encrypted group, because a sender encrypts each new key for every device.
	MaxEncryptedMembers = 100
	// maxCiphertextBytes fits the longest formatted text after Megolm's base64 encoding.
	maxCiphertextBytes = 32 << 10
)

// RequireUnencrypted returns an error if the conversation is end-to-end encrypted. Every feature that reads or
// writes content on the server must call it, after checking that the caller knows the conversation.
func RequireUnencrypted(v entity.Viewer) error {
	if Of(v).GetEncrypted() {
		return ErrEncryptedChatUnsupported
	}
	return nil
}

// validateEncrypted checks content for an encrypted conversation, or encrypted content for any conversation.
func validateEncrypted(v entity.Viewer, content *pb.Content) error {
	switch c := content.GetEncrypted(); {
	case !Of(v).GetEncrypted():
		return ErrChatNotEncrypted
	case c == nil, content.Ext != "":
		return ErrEncryptedChatUnsupported
	case c.Ciphertext == "":
		return entity.ErrFieldRequired.With("encrypted.ciphertext")
	case len(c.Commitment) != sha256.Size:
		return entity.ErrFieldInvalid.With("encrypted.commitment", "must be 32 bytes long")
	case c.Roster != Of(v).Roster:
		return errRosterChanged
	}
	return validateSize(content, maxCiphertextBytes)
}

// changeRoster invalidates the roster of an encrypted group after a join or leave. A direct conversation's
// roster ignores sides, because a new version would reveal a block.
func changeRoster(info *pb.Conversation) {
	if info.Encrypted && info.Type == pb.Conversation_GROUP {
		info.Roster++
	}
}

// MatchesCommitment reports whether c is encrypted content whose author committed to payload under key.
func MatchesCommitment(c *pb.Content, key []byte, payload string) bool {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(payload))
	return len(key) == sha256.Size && hmac.Equal(mac.Sum(nil), c.GetEncrypted().GetCommitment())
}
