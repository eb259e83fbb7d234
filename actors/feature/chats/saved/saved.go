// Package saved gives each user a private chat for notes and forwarded messages. It is an ordinary
// conversation with one member, so other features provide its messages, search, export and erasure. It has its own
// type, because a direct chat with oneself would need an exception wherever a direct chat has a peer.
package saved

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature implements the SavedMessages service.
var Feature = entity.Feature{Name: "saved", Parts: []entity.Part{
	entity.Command(open),
	entity.Verify(pb.Kind_CONVERSATION, check),
}}

// name is the title for clients that do not translate it.
const name = "Saved Messages"

func open(tx *entity.Tx, _ *pb.OpenSavedMessagesRequest) (*pb.OpenSavedMessagesResponse, error) {
	me := tx.Caller().User
	info := conversation.Info.Edit(tx)
	resp := &pb.OpenSavedMessagesResponse{ConversationId: tx.Self().ID}
	switch _, isMember := conversation.Member(tx, me); {
	case !conversation.Info.Has(tx):
	case info.Type == pb.Conversation_SAVED && isMember:
		return resp, nil
	case info.Type == pb.Conversation_SAVED && info.Members == 0: // An erased account had the same user ID.
		info.Begins = tx.Head().Seq + 1
	default: // An ID collision, with probability 2^-52.
		return nil, errSavedMessagesIDCollision
	}
	// The chat has no owner, so no one can invite users or change its settings.
	info.Type = pb.Conversation_SAVED
	info.Name = name
	info.CreatedAt = tx.Now().UnixMilli()
	info.JoinRule = pb.JoinRule_INVITED
	info.Permissions = &pb.Permissions{Send: pb.Role_MEMBER, Pin: pb.Role_MEMBER, Invite: pb.Role_OWNER, ChangeInfo: pb.Role_OWNER}
	conversation.Info.Put(tx, info)
	_, err := conversation.AddMembers(tx, &pb.MemberJoined{UserId: me}, pb.Role_MEMBER, me)
	return resp, err
}

// check verifies that no second user has ever joined.
func check(v *entity.View, report func(sentence string)) {
	if conversation.Of(v).GetType() == pb.Conversation_SAVED && conversation.Members.Count(v, nil) > 1 {
		report("a saved messages chat has more than one member")
	}
}
