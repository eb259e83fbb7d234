package trust

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// ErrAccountLimited is the error for any action that a LIMITED sanction forbids.
var ErrAccountLimited = entity.DefineError(entity.Denied, "account_limited",
	"your account is limited, so you cannot contact strangers or write in public places; see your account status for the reason and to appeal")

// RequirePrivate returns ErrAccountLimited if the caller would reach strangers by writing in this conversation.
// It can ask another entity, so call it only for a limited user.
func RequirePrivate(v entity.Viewer) error {
	switch info := conversation.Of(v); {
	case info == nil:
	case info.Type == pb.Conversation_DIRECT:
		return requireKnownPeer(v, info)
	case info.ParentId != 0:
		_, err := entity.Ask[*pb.LimitCheckResponse](v, &pb.CheckPrivateRequest{ConversationId: info.ParentId})
		return err
	case info.Type == pb.Conversation_ROOM, info.Type == pb.Conversation_PAGE,
		info.JoinRule == pb.JoinRule_OPEN, info.Username != "", info.Visibility >= pb.Conversation_LISTED:
		return ErrAccountLimited
	}
	return nil
}

// requireKnownPeer accepts a peer who has taken part in the chat, or who has the caller as a contact. The
// caller's own contacts do not count, because anyone can save a stranger.
func requireKnownPeer(v entity.Viewer, info *pb.Conversation) error {
	for _, number := range []uint32{info.Silent, info.Asked} {
		if peer := conversation.Name(v, number); peer != "" && peer != v.Caller().User && peer != info.Assistant {
			_, err := entity.Ask[*pb.LimitCheckResponse](v, &pb.CheckContactRequest{UserId: peer})
			return err
		}
	}
	return nil
}
