package conversation

import (
	"cmp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// CheckEnabled makes the tenant's webhook check messages and shared text before they are accepted.
var CheckEnabled = policy.NewBool("checked", false, policy.Setting[bool]{ServerSet: true,
	About: "makes the tenant's webhook check each message before it is accepted."})

// PreSendEnabled is set for tenants that have a pre-send callback.
var PreSendEnabled = policy.NewBool("pre_send", false, policy.Setting[bool]{ServerSet: true,
	About: "makes the tenant's pre-send callbacks check each message from a client."})

// PreSend runs the tenant's pre-send callbacks on validated content. It returns c itself, a validated
// replacement, or the error for a refusal. seq is the message that is edited, or 0.
//
// Call it after checking the caller, and before storing anything: hooks must see only the replacement. An After
// hook would be too late for a rewrite, because other hooks have already seen the text.
func PreSend(tx *entity.Tx, c *pb.Content, seq uint64) (*pb.Content, error) {
	if !NeedsPreSend(tx) {
		return c, nil
	}
	all, err := askPreSend(tx, []*pb.Content{c}, seq)
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// PreSendAll is like PreSend for several new messages. One refusal rejects all of them.
func PreSendAll(tx *entity.Tx, contents []*pb.Content) ([]*pb.Content, error) {
	if !NeedsPreSend(tx) {
		return contents, nil
	}
	return askPreSend(tx, contents, 0)
}

// NeedsPreSend reports whether pre-send callbacks apply to a command. Server keys are exempt, because they
// belong to the callbacks' owner. A scheduled message is checked when it is scheduled.
func NeedsPreSend(tx *entity.Tx) bool {
	return PreSendEnabled.Of(tx) && !tx.IsTell() && tx.Caller().Key() == "" && !tx.Caller().IsTenant() && HasCallbacks(tx)
}

// HasCallbacks reports whether callbacks receive the conversation's messages. Their format cannot express
// the audience of a post or a comment.
func HasCallbacks(v entity.Viewer) bool {
	t := cmp.Or(Of(v).GetParentType(), Of(v).GetType())
	return t == pb.Conversation_DIRECT || t == pb.Conversation_GROUP || t == pb.Conversation_CHANNEL || t == pb.Conversation_ROOM
}

// NewCallbackMessage returns a message from a user with its conversation and recipient filled in.
func NewCallbackMessage(v entity.Viewer, from string, seq uint64, c *pb.Content) *pb.CallbackMessage {
	m := &pb.CallbackMessage{ConversationId: v.Self().ID, Type: Of(v).GetType(), From: from, Seq: seq, Content: c}
	if IsChatThread(v) {
		m.Type = Of(v).ParentType
		m.ParentId = Of(v).ParentId
	}
	if m.Type == pb.Conversation_DIRECT && from != "" {
		if me, _ := Member(v, from); me != nil {
			m.Peer = Name(v, peerOf(v, me))
		}
	}
	return m
}

func askPreSend(tx *entity.Tx, contents []*pb.Content, seq uint64) ([]*pb.Content, error) {
	req := &pb.PreSendRequest{}
	for _, c := range contents {
		req.Messages = append(req.Messages, NewCallbackMessage(tx, tx.Caller().User, seq, c))
	}
	resp, err := entity.Ask[*pb.PreSendResponse](tx, req)
	switch {
	case err != nil && entity.Public(err).Code == entity.Exhausted && !tx.IsTell():
		return nil, err
	case err != nil || resp.Busy:
		return nil, ErrMessageCheckOverloaded
	case resp.Failed:
		return nil, errCallbackFailed
	case resp.Refused && resp.Code == "":
		return nil, ErrMessageRejected
	case resp.Refused:
		return nil, ErrMessageRejectedWithReason.With(resp.Code)
	case len(resp.Contents) == 0:
		return contents, nil
	}
	for _, c := range resp.Contents {
		err = cmp.Or(err, ValidateContent(tx, c))
	}
	return resp.Contents, err
}
