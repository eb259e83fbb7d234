package servicemessages

import (
	"encoding/binary"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// chatName is the title for clients that do not translate it.
const chatName = "Service Notifications"

var settings = entity.OneRow[pb.ServiceSettings]()

func scanUsers(v *entity.View, req *pb.ScanUsersRequest) (*pb.ScanUsersResponse, error) {
	users, next := v.ScanSiblings(int(req.Limit))
	return &pb.ScanUsersResponse{Users: users, Next: next}, nil
}

func recipient(v *entity.View, req *pb.ServiceRecipientRequest) (*pb.ServiceRecipientResponse, error) {
	account, _ := user.Accounts.Get(v)
	if account.GetCreatedAt() == 0 || account.CreatedAt > req.ExistedAt {
		return &pb.ServiceRecipientResponse{}, nil
	}
	resp := &pb.ServiceRecipientResponse{UserId: account.UserId, GetsEmail: isSecurity(req.Category) && securityEmails.Of(v) && user.Emails.Has(v)}
	switch req.Category {
	case pb.ServiceMessage_SURVEY:
		resp.OptedOut = settings.Edit(v).SurveysOff
	case pb.ServiceMessage_MARKETING:
		resp.OptedOut = !marketing.Offered(v) || !user.Consented(v, marketing)
	}
	return resp, nil
}

func isSecurity(category pb.ServiceMessage_Category) bool {
	return category == pb.ServiceMessage_SECURITY || category == pb.ServiceMessage_INCIDENT
}

// chatOf returns a user's service chat, which need not exist. It is a type of conversation, because an official
// account would have a dialog with every user, and need exceptions in blocks, message requests, tokens and encryption.
func chatOf(v entity.Viewer, userID string) entity.Ref {
	hash := binary.BigEndian.Uint64(v.KeyedHash("service chat", userID))
	return entity.Conversation(v.Self().Tenant, max(1, hash>>(64-entity.NumberBits)))
}

func deliver(tx *entity.Tx, req *pb.DeliverServiceMessageRequest) (*pb.ServiceMessageAck, error) {
	if err := openChat(tx, req.UserId); err != nil {
		return nil, err
	}
	// A security message is silent because its separate alert plays the sound.
	conversation.Send(tx, &pb.MessageSent{Content: &pb.Content{Type: &pb.Content_Text{Text: req.Text}}, System: true, Silent: req.Security})
	if req.Security {
		tx.Tell(tx.Person(req.UserId).Ref(), &pb.StoreSecurityNoticeRequest{Id: req.Id, Text: req.Text.GetText(), Kind: req.Kind})
	}
	return &pb.ServiceMessageAck{}, nil
}

// openChat creates the chat unless the user already has it.
func openChat(tx *entity.Tx, userID string) error {
	info := conversation.Info.Edit(tx)
	switch _, isMember := conversation.Member(tx, userID); {
	case !conversation.Info.Has(tx):
	case info.Type == pb.Conversation_SERVICE && isMember:
		return nil
	case info.Type == pb.Conversation_SERVICE && info.Members == 0: // An erased account had the same user ID.
		info.Begins = tx.Head().Seq + 1
	default: // An ID collision, with probability 2^-52.
		return conversation.ErrNotFound
	}
	// The chat has no owner, so no one has these permissions.
	info.Permissions = &pb.Permissions{
		Send: pb.Role_OWNER, Pin: pb.Role_OWNER, Invite: pb.Role_OWNER, ChangeInfo: pb.Role_OWNER, Withheld: []pb.Right_Kind{pb.Right_REACT},
	}
	info.Type = pb.Conversation_SERVICE
	info.Name = chatName
	info.CreatedAt = tx.Now().UnixMilli()
	info.JoinRule = pb.JoinRule_INVITED
	conversation.Info.Put(tx, info)
	_, err := conversation.AddMembers(tx, &pb.MemberJoined{UserId: userID}, pb.Role_MEMBER, userID)
	return err
}

func getSettings(v *entity.View, _ *pb.GetServiceSettingsRequest) (*pb.GetServiceSettingsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.GetServiceSettingsResponse{SurveysOff: settings.Edit(v).SurveysOff}, nil
}

func setSettings(tx *entity.Tx, req *pb.SetServiceSettingsRequest) (*pb.SetServiceSettingsResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if settings.Edit(tx).SurveysOff != req.SurveysOff {
		settings.Put(tx, &pb.ServiceSettings{SurveysOff: req.SurveysOff})
		tx.Emit(&pb.ServiceSettingsChanged{})
	}
	return &pb.SetServiceSettingsResponse{}, nil
}
