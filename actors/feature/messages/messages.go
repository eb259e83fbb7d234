// Package messages lets members send, edit, revoke (delete for everyone), delete (for themselves)
// and forward messages, and read the history.
//
// A message is one row of the conversation's log. Edit and Revoke overwrite that row, and their
// events refer to it by seq.
package messages

import (
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Feature is the messages feature.
var Feature = entity.Feature{Name: "messages", Parts: []entity.Part{
	entity.Kind(pb.Kind_CONVERSATION, conversation.Kind),
	entity.Verify(pb.Kind_CONVERSATION, conversation.Check),
	entity.Command(send),
	entity.Command(edit),
	entity.Command(revoke),
	entity.Command(deleteForMe),
	entity.Query(history),
	entity.Query(limits),

	entity.Command(forward),
	entity.Query(func(v *entity.View, req *pb.ReadForForwardRequest) (*pb.ReadForForwardResponse, error) {
		return readForForward(v, req)
	}),
	entity.Query(isProtected),
	entity.Query(mayAttribute),
	entity.Command(recordCopies),
	entity.Command(revokeCopies),
	entity.Command(revokeCopiesPage),
	entity.Before(beforeForgetPerson),
	entity.Command(eraseCopiesPage),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.After(onPostChanged),
}, SimHints: entity.SimHints{Values: map[string][]string{"reason": {""}, "auto_delete_seconds": {"0"}}}}

func send(tx *entity.Tx, req *pb.SendRequest) (*pb.SendResponse, error) {
	if _, err := conversation.RequireTimedSender(tx, req.AutoDeleteSeconds); err != nil {
		return nil, err
	}
	content, err := conversation.AcceptContent(tx, req.Content, nil)
	if err != nil {
		return nil, err
	}
	message := &pb.MessageSent{Content: content, System: tx.Caller().IsTenant()}
	if err := reply(tx, message, req.Reply); err != nil {
		return nil, err
	}
	seq, err := conversation.Publish(tx, message, req.Readers)
	return &pb.SendResponse{Seq: seq, At: tx.Now().UnixMilli()}, err
}

// reply makes a message a reply to another one.
func reply(tx *entity.Tx, message *pb.MessageSent, to *pb.Reply) error {
	if to.GetSeq() == 0 {
		return nil
	}
	answered, replied, err := conversation.ReplyTarget(tx, to)
	if err != nil {
		return err
	}
	message.ReplyTo, message.QuoteOffset, message.QuoteLength = to.Seq, to.QuoteOffset, to.QuoteLength
	if conversation.AllMayRead(tx, to.Seq) {
		message.Replied, message.RepliedBy = replied, answered.By
	}
	return nil
}

func edit(tx *entity.Tx, req *pb.EditRequest) (*pb.EditResponse, error) {
	if _, err := conversation.RequireSender(tx); err != nil {
		return nil, err
	}
	message, sent, err := conversation.Message(tx, req.Seq)
	switch {
	case err != nil:
		return nil, err
	case !conversation.IsAuthor(tx, message) || sent.System:
		return nil, entity.Errorf(entity.Denied, "only the author of a message can edit it")
	case sent.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	case sent.Forwarded != nil:
		return nil, entity.Errorf(entity.Denied, "a forwarded message cannot be edited, because it has the words of its original author")
	case !conversation.Sendable(tx, sent.Content):
		return nil, entity.Errorf(entity.Denied, "this message cannot be edited; revoke it and create a new one")
	}
	if err := requireWithinWindow(tx, message, conversation.EditWindow.Of(tx), "edited"); err != nil {
		return nil, err
	}
	content, err := conversation.AcceptContent(tx, req.Content, sent.Content)
	if err != nil {
		return nil, err
	}
	return &pb.EditResponse{Seq: conversation.EditContent(tx, message, content)}, nil
}

func revoke(tx *entity.Tx, req *pb.RevokeRequest) (*pb.RevokeResponse, error) {
	member, err := requireRevoker(tx)
	if err != nil {
		return nil, err
	}
	message, sent, err := conversation.Message(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	if err := mayRevoke(tx, member, message); err != nil {
		return nil, err
	}
	if sent.Revoked {
		return &pb.RevokeResponse{}, nil // It was revoked earlier.
	}
	conversation.AuditMessage(tx, message, sent, nil)
	tx.Rewrite(req.Seq, &pb.MessageSent{Revoked: true})
	return &pb.RevokeResponse{Seq: tx.Emit(&pb.MessageRevoked{Seq: req.Seq})}, nil
}

// requireRevoker also accepts former members of a group or a channel. Their words stay there and in
// forwarded copies, and whoever removes them must not decide that this is for good.
func requireRevoker(tx *entity.Tx) (*pb.Member, error) {
	if conversation.Of(tx).GetType() == pb.Conversation_DIRECT {
		return conversation.RequireMemberOrBlocker(tx)
	}
	return conversation.RequireReader(tx)
}

// mayRevoke returns an error if a member may not revoke a message. In a direct conversation,
// the author may, and if the policy allows it also the other person. In a group or a channel,
// the author may, and admins may at any time. The tenant may everywhere.
func mayRevoke(tx *entity.Tx, member *pb.Member, message *entity.Event) error {
	pol := tx.Policy()
	author := message.By == member.UserId
	if conversation.Of(tx).Type == pb.Conversation_DIRECT && !tx.Caller().IsTenant() {
		if !author && !conversation.RevokeDirectByEither.Of(pol) {
			return entity.Errorf(entity.Denied, "only the author of a message can revoke it")
		}
		return requireWithinWindow(tx, message, conversation.RevokeWindowDirect.Of(pol), "revoked")
	}
	switch {
	case conversation.Can(tx, member, pb.Right_DELETE_MESSAGES):
		return nil
	case !author:
		return entity.Errorf(entity.Denied, "only the author of a message and admins can revoke it")
	case conversation.HasPerReaderVisibility(tx): // A post or a comment stays where people find it, so it stays its author's.
		return nil
	}
	return requireWithinWindow(tx, message, conversation.RevokeWindowGroup.Of(pol), "revoked")
}

// deleteForMe deletes messages for the caller only. Former members can use it, too, for the
// messages that they may still read.
func deleteForMe(tx *entity.Tx, req *pb.DeleteRequest) (*pb.DeleteResponse, error) {
	reader, err := conversation.RequireReader(tx)
	if err != nil {
		return nil, err
	}
	switch most := conversation.HistoryPage.Of(tx); {
	case conversation.HasPerReaderVisibility(tx):
		return nil, entity.Errorf(entity.Invalid, "posts of tribes and comments cannot be deleted for one reader")
	case len(req.Seqs) == 0:
		return nil, entity.Errorf(entity.Invalid, "seqs is empty: list the messages to delete")
	case len(req.Seqs) > most:
		return nil, entity.Errorf(entity.TooLarge, "at most %d messages can be deleted at a time", most)
	}
	readable := entity.ReadScope{Intervals: reader.Readable}
	deleted := &pb.SyncHiddenRequest{ConversationId: req.ConversationId}
	for _, seq := range req.Seqs {
		_, sent, err := conversation.MessageWithin(tx, seq, readable)
		if err != nil {
			return nil, err
		}
		hidden, gone := conversation.Hide(tx, reader, seq)
		if hidden {
			deleted.Seqs = append(deleted.Seqs, seq)
		}
		if gone && !sent.Revoked { // Everybody has deleted it. Other features need the event to delete their rows about it.
			conversation.MarkDeletedByAll(tx, seq)
			tx.Rewrite(seq, &pb.MessageSent{Revoked: true})
			tx.EmitAnonymous(&pb.MessageRevoked{Seq: seq})
		}
	}
	if len(deleted.Seqs) > 0 {
		conversation.RecordHidden(tx, reader, deleted.Seqs)
		// The event is in the caller's own log, for their other devices, because others
		// can read the log of the conversation.
		tx.Tell(tx.Caller().Ref(), deleted)
	}
	return &pb.DeleteResponse{}, nil
}

func limits(v *entity.View, _ *pb.MessageLimitsRequest) (*pb.MessageLimitsResponse, error) {
	return &pb.MessageLimitsResponse{
		EditMs:               milliseconds(conversation.EditWindow.Of(v)),
		RevokeDirectMs:       milliseconds(conversation.RevokeWindowDirect.Of(v)),
		RevokeGroupMs:        milliseconds(conversation.RevokeWindowGroup.Of(v)),
		RevokeDirectByEither: conversation.RevokeDirectByEither.Of(v),
		ClearDirect:          conversation.Clearable(v.Policy()),
		Now:                  v.Now().UnixMilli(),
		ClockSpeed:           uint32(v.Policy().ClockSpeed),
	}, nil
}

func milliseconds(window time.Duration) int64 {
	if window == policy.Unlimited {
		return -1
	}
	return window.Milliseconds()
}

// requireWithinWindow returns an error if the window for a change has ended since the message was sent. The
// error names the limit.
func requireWithinWindow(tx *entity.Tx, message *entity.Event, window time.Duration, done string) error {
	switch {
	case window == policy.Unlimited:
		return nil
	case window == 0:
		return entity.Errorf(entity.Expired, "messages cannot be %s here", done)
	case tx.Now().Sub(tx.EventTime(message)) > window:
		return entity.Errorf(entity.Expired, "a message can be %s for %s after it was sent", done, conversation.FormatDuration(window))
	}
	return nil
}
