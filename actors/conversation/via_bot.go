package conversation

import (
	"crypto/hmac"
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// InlineResultTTL is how long an inline bot's result can be sent. It leaves time for a client to reconnect.
const InlineResultTTL = time.Hour

// SignViaBot returns the proof that a bot has offered the caller a message with this content and keyboard.
func SignViaBot(v entity.Viewer, botID string, content *pb.Content, markup *pb.ReplyMarkup) *pb.ViaBot {
	via := &pb.ViaBot{BotId: botID, Markup: markup, ExpiresAt: v.Now().Add(InlineResultTTL).UnixMilli()}
	via.Signature = viaSignature(v, content, via)
	return via
}

// AcceptViaBot verifies a proof from SignViaBot, and returns the message's keyboard.
// The proof of a message that the tenant's backend has rewritten was verified for the original.
func AcceptViaBot(tx *entity.Tx, content *pb.Content, via *pb.ViaBot) (*pb.ReplyMarkup, error) {
	if err := RequireInlineSupport(tx); err != nil {
		return nil, err
	}
	if tx.Now().UnixMilli() > via.ExpiresAt || !tx.IsRerun() && !hmac.Equal(via.Signature, viaSignature(tx, content, via)) {
		return nil, ErrInlineResultExpired
	}
	return AcceptMarkup(tx, via.Markup, via.BotId)
}

func viaSignature(v entity.Viewer, content *pb.Content, via *pb.ViaBot) []byte {
	signed := &pb.SendRequest{Content: content, Via: &pb.ViaBot{BotId: via.BotId, Markup: via.Markup, ExpiresAt: via.ExpiresAt}}
	encoded, err := signed.MarshalVT()
	if err != nil {
		panic(err) // Unreachable: the generated encoder accepts any value.
	}
	return v.KeyedHash("via bot", v.Caller().User, string(encoded))
}

// RequireInlineSupport returns an error unless this conversation is an unencrypted chat.
func RequireInlineSupport(v entity.Viewer) error {
	if HasPerReaderVisibility(v) {
		return errInlineRequiresChat
	}
	return RequireUnencrypted(v)
}

// InlineMessageID returns the ID by which a bot edits a message that was sent via it. The ID does not reveal
// the conversation.
func InlineMessageID(v entity.Viewer, bot, seq uint64) string {
	return entity.SealID(v, inlineMessagePurpose(bot), v.Self().ID, seq)
}

// ParseInlineMessageID is the inverse of InlineMessageID for the calling bot. It returns zeros if id is invalid.
func ParseInlineMessageID(v entity.Viewer, id string) (conversation, seq uint64) {
	return entity.UnsealID(v, inlineMessagePurpose(v.Caller().Number), id)
}

func inlineMessagePurpose(bot uint64) string { return fmt.Sprint("inline message ", bot) }
