// Package encryption implements end-to-end encrypted conversations. They are ordinary direct conversations
// and groups whose messages are all ciphertext, so they share the rules for membership, order and push.
//
// encryption.go serves the roster and rejects features that need plain text. delivery.go tracks what each
// device has stored, and retention.go erases what the server no longer needs.
package encryption

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature implements the Encryption service.
var Feature = entity.Feature{Name: "encryption", Parts: []entity.Part{
	entity.Query(roster),
	entity.Query(recipients),
	entity.Query(verify),
	entity.After(onMessageSent),
	entity.Before(rejectIfEncrypted[*pb.EditRequest]),
	entity.Before(rejectIfEncrypted[*pb.ReactRequest]),
	entity.Before(rejectIfEncrypted[*pb.PinRequest]),
	entity.Before(rejectIfEncrypted[*pb.ScheduleRequest]),

	entity.Command(setAddresses),
	entity.Command(ack),
	entity.After(onMemberExit[*pb.MemberLeft]),
	entity.After(onMemberExit[*pb.MemberRemoved]),
	entity.Command(erase),
}}

// require returns the caller's member row in an encrypted conversation. In a direct conversation, it accepts
// a closed side, which can still read earlier messages.
func require(v entity.Viewer) (me *pb.Member, err error) {
	if conversation.Of(v).GetType() == pb.Conversation_DIRECT {
		me, err = conversation.RequireReader(v)
	} else {
		me, err = conversation.RequireMember(v)
	}
	if err == nil && !conversation.Of(v).Encrypted {
		return nil, conversation.ErrChatNotEncrypted
	}
	return me, err
}

func roster(v *entity.View, req *pb.RosterRequest) (*pb.RosterResponse, error) {
	if _, err := require(v); err != nil {
		return nil, err
	}
	state, _ := states.Get(v)
	mine, _ := deliveries.Get(v, pb.DeliveryStateKey{User: v.Caller().Number})
	device := deviceOf(mine, req.Address)
	resp := &pb.RosterResponse{
		Version:        conversation.Of(v).Roster,
		Registered:     device != nil,
		Since:          device.GetSince(),
		ExpiredThrough: state.GetExpiredThrough(),
	}
	for _, number := range rosterNumbers(v) {
		m, _ := conversation.Members.Get(v, pb.MemberKey{User: number})
		resp.UserIds = append(resp.UserIds, m.UserId)
	}
	return resp, nil
}

func recipients(v *entity.View, _ *pb.KeyRecipientsRequest) (*pb.KeyRecipientsResponse, error) {
	me, err := require(v)
	if err != nil {
		return nil, err
	}
	if conversation.SideOf(v, me) == pb.Side_CLOSED {
		return &pb.KeyRecipientsResponse{UserIds: []string{me.UserId}}, nil
	}
	users, _ := conversation.MembersAfter(v, 0, conversation.MaxEncryptedMembers)
	return &pb.KeyRecipientsResponse{UserIds: users}, nil
}

func verify(v *entity.View, req *pb.VerifyCommitmentRequest) (*pb.VerifyCommitmentResponse, error) {
	if _, err := conversation.RequireReader(v); err != nil {
		return nil, err
	}
	if !conversation.Of(v).Encrypted {
		return nil, conversation.ErrChatNotEncrypted
	}
	message, sent, err := conversation.Message(v, req.Seq)
	if err != nil {
		return nil, err
	}
	if sent.Revoked {
		return nil, conversation.ErrRevoked.With(req.Seq)
	}
	if !conversation.MatchesCommitment(sent.Content, req.Key, req.Payload) {
		return nil, errCommitmentMismatch
	}
	return &pb.VerifyCommitmentResponse{UserId: message.By, At: message.At}, nil
}

// onMessageSent is a hook so that it covers the messages of every feature, such as polls and forwards.
func onMessageSent(tx *entity.Tx, message *pb.MessageSent) error {
	if !conversation.Of(tx).GetEncrypted() {
		return nil
	}
	if message.Content.GetEncrypted() == nil && message.Content.GetCall() == nil || message.System {
		return conversation.ErrEncryptedChatUnsupported
	}
	ensureTimer(tx)
	return nil
}

// rejectIfEncrypted guards commands that clients replace with encrypted messages, or that have no encrypted
// form. It leaves non-members to the handler, which does not reveal that the conversation exists.
func rejectIfEncrypted[Req proto.Message](tx *entity.Tx, _ Req) error {
	if !conversation.Of(tx).GetEncrypted() {
		return nil
	}
	if _, err := conversation.RequireReader(tx); err != nil {
		return nil
	}
	return conversation.ErrEncryptedChatUnsupported
}
