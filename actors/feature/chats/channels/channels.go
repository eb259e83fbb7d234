// Package channels implements broadcast conversations: admins post, and subscribers read without
// seeing each other. It creates channels, changes their settings, and counts views (views.go).
// Membership and roles are in package groups.
package channels

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature is the channels feature.
var Feature = entity.Feature{Name: "channels", Parts: []entity.Part{
	entity.Command(create),
	entity.Command(change),
	entity.After(onMessageSent),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),

	entity.Command(view),
	entity.Query(views),
	entity.Verify(pb.Kind_CONVERSATION, check),
}}

func create(tx *entity.Tx, req *pb.CreateChannelRequest) (*pb.CreateChannelResponse, error) {
	if conversation.Info.Has(tx) {
		return nil, entity.ErrRequestIDReused
	}
	info := conversation.NewChannel(tx, req.Name, req.Description)
	info.Signatures = req.Signatures
	info.Comments = req.Comments
	if req.Public {
		info.JoinRule = pb.JoinRule_OPEN
	}
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	if _, err := conversation.AddMembers(tx, &pb.ChannelCreated{Name: req.Name}, pb.Role_OWNER, tx.Caller().User); err != nil {
		return nil, err
	}
	return &pb.CreateChannelResponse{ConversationId: tx.Self().ID}, conversation.SetPhoto(tx, req.Photo)
}

func change(tx *entity.Tx, req *pb.ChangeChannelRequest) (*pb.ChangeChannelResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireChannel(tx); err != nil {
		return nil, err
	}
	if err := conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS); err != nil {
		return nil, err
	}
	if req.Signatures != nil && *req.Signatures != conversation.Of(tx).Signatures {
		info := conversation.Info.Edit(tx)
		info.Signatures = *req.Signatures
		conversation.Info.Put(tx, info)
		tx.Emit(&pb.ChannelChanged{Signatures: info.Signatures, Comments: info.Comments})
	}
	if req.Comments != nil && *req.Comments != conversation.Of(tx).Comments {
		info := conversation.Info.Edit(tx)
		info.Comments = *req.Comments
		conversation.Info.Put(tx, info)
		tx.Emit(&pb.ChannelChanged{Signatures: info.Signatures, Comments: info.Comments, CommentsChanged: true})
	}
	return &pb.ChangeChannelResponse{}, nil
}
