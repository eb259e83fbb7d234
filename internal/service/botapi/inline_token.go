package botapi

import (
	"crypto/aes"
	"crypto/cipher"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// sealInlineToken sets a token's bot and expiry, and encrypts it for one user. Any node can then serve the
// result without state. A signature would not suffice, because a bot's URLs can contain its secrets.
func (r *request) sealInlineToken(to entity.Ref, token *pb.InlineToken) []byte {
	token.Bot = r.bot.caller.Number
	token.ExpiresAt = time.Now().Add(conversation.InlineResultTTL).UnixMilli()
	plain, _ := proto.Marshal(token) // Encoding valid UTF-8 and numbers cannot fail.
	return r.inlineCipher(to).Seal(nil, nil, plain, nil)
}

// openInlineToken is the inverse of sealInlineToken. It also returns a request on behalf of the token's bot.
func (s *Service) openInlineToken(from entity.Caller, sealed []byte) (*request, *pb.InlineToken, error) {
	token := &pb.InlineToken{}
	plain, err := s.inlineCipher(from.Ref()).Open(nil, nil, sealed, nil)
	if err != nil || proto.Unmarshal(plain, token) != nil || time.Now().UnixMilli() > token.ExpiresAt {
		return nil, nil, conversation.ErrInlineResultExpired
	}
	b, err := s.loadBot(entity.Ref{Tenant: from.Tenant, Kind: pb.Kind_USER, ID: token.Bot})
	if err != nil {
		return nil, nil, replaceAPIError(err, conversation.ErrInlineResultExpired)
	}
	return s.newRequest(s.ctx, b), token, nil
}

func (s *Service) inlineCipher(of entity.Ref) cipher.AEAD {
	key := s.Registry.KeyedHash(of.Tenant, "inline tokens", strconv.FormatUint(of.ID, 10))
	block, _ := aes.NewCipher(key)                 // A keyed hash is a valid AES key.
	aead, _ := cipher.NewGCMWithRandomNonce(block) // It accepts any AES cipher.
	return aead
}
