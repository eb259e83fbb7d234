package directs

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// importDirect implements Imports.Direct.
func importDirect(tx *entity.Tx, req *pb.ImportDirectRequest) (resp *pb.ImportChatResponse, err error) {
	resp = &pb.ImportChatResponse{ConversationId: tx.Self().ID, Created: !conversation.Info.Has(tx)}
	switch {
	case req.UserId == req.PeerId:
		return nil, errCannotMessageSelf
	case entity.IsAutomated(req.UserId) || entity.IsAutomated(req.PeerId):
		return nil, entity.ErrFieldInvalid.With("peer_id", "and user_id must not be bots or assistants")
	case !resp.Created:
		return resp, nil
	case user.EncryptsDirects(tx):
		return nil, conversation.ErrEncryptedChatUnsupported
	}
	if err := requireImportable(tx, req.UserId, req.PeerId); err != nil {
		return nil, err
	}
	tx.MarkImport()
	conversation.Info.Put(tx, &pb.Conversation{Type: pb.Conversation_DIRECT, CreatedAt: tx.Now().UnixMilli()})
	tx.As(tx.Person(req.UserId), func() {
		opened := &pb.DirectOpened{UserIds: []string{req.UserId, req.PeerId}}
		err = conversation.InitDirect(tx, opened, req.UserId, req.PeerId, pb.Side_SIDE_UNSPECIFIED, false)
	})
	if err != nil {
		return nil, err
	}
	tx.As(tx.Person(req.PeerId), func() {
		peer, _ := conversation.Member(tx, req.PeerId)
		err = openOwnSide(tx, peer)
	})
	return resp, err
}

// requireImportable returns an error unless both users exist, and each may be added to a chat with the other.
func requireImportable(tx *entity.Tx, a, b string) error {
	asks := []*pb.MayAddRequest{{UserId: a, OwnerId: b}, {UserId: b, OwnerId: a}}
	for i, answer := range entity.AskAll[*pb.MayAddResponse](tx, asks) {
		access, _ := accessRows.Get(tx, accessKey(tx, asks[i].UserId))
		switch {
		case answer.Err != nil:
			return answer.Err
		case !answer.Reply.Yes || access.GetBlocked():
			return conversation.ErrUserNotAddable.With(asks[i].UserId)
		}
	}
	return nil
}
