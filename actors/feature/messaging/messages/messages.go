// Package messages lets members send, edit, revoke (delete for everyone), delete (for themselves)
// and forward messages, and read the history.
//
// A message is one row of the conversation's log. Edit and Revoke overwrite that row, and their
// events refer to it by seq.
package messages

import (
	"cmp"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature implements the Messages service.
var Feature = entity.Feature{Name: "messages", Parts: []entity.Part{
	entity.Kind(pb.Kind_CONVERSATION, conversation.Kind),
	entity.Verify(pb.Kind_CONVERSATION, conversation.Check),
	entity.Command(send),
	entity.Command(edit),
	entity.Command(revoke),
	entity.Command(deleteForMe),
	entity.Command(clearHistory),
	entity.Command(eraseClearedPage),
	entity.Command(eraseUnreadable),
	entity.Command(purgePage),
	entity.Query(history),
	entity.Query(export),
	entity.Query(limits),
	entity.Query(sharedHead),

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
}}

func send(tx *entity.Tx, req *pb.SendRequest) (*pb.SendResponse, error) {
	if _, err := conversation.RequireTimedSender(tx, req.AutoDeleteSeconds); err != nil {
		return nil, err
	}
	source, err := readFileSource(tx, req)
	if err != nil {
		return nil, err
	}
	content, err := conversation.AcceptContent(tx, req.Content, source.GetContent())
	if err != nil {
		return nil, err
	}
	markup, err := acceptKeyboard(tx, req)
	if err != nil {
		return nil, err
	}
	message := &pb.MessageSent{Content: content, Markup: markup, ViaBot: req.Via.GetBotId(), System: tx.Caller().IsTenant(), Silent: req.Silent}
	if err := conversation.SetReply(tx, message, req.Reply); err != nil {
		return nil, err
	}
	if message.Push, err = acceptPush(tx, req.Push); err != nil {
		return nil, err
	}
	seq, err := conversation.Publish(tx, message, req.Readers)
	if source != nil && err == nil {
		recordFileSource(tx, seq, source)
	}
	return &pb.SendResponse{Seq: seq, At: tx.Now().UnixMilli(), Rewritten: tx.IsRerun()}, err
}

// acceptKeyboard returns the keyboard of a bot's message. For an inline result, it also verifies the signature.
func acceptKeyboard(tx *entity.Tx, req *pb.SendRequest) (*pb.ReplyMarkup, error) {
	if req.Via != nil {
		return conversation.AcceptViaBot(tx, req.Content, req.Via)
	}
	return conversation.AcceptMarkup(tx, req.Markup, tx.Caller().User)
}

func edit(tx *entity.Tx, req *pb.EditRequest) (*pb.EditResponse, error) {
	if _, err := conversation.RequireSender(tx); err != nil {
		return nil, err
	}
	message, sent, err := conversation.Message(tx, req.Seq)
	switch {
	case err != nil:
		return nil, err
	case !mayEdit(tx, message, sent):
		return nil, errEditRequiresAuthor
	case sent.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	case sent.Forwarded != nil:
		return nil, errForwardedMessageNotEditable
	}
	if entity.IsBot(tx.Caller().User) || req.Markup != nil {
		return editAsBot(tx, req, message, sent)
	}
	if err := cmp.Or(requireEditable(tx, sent), checkEditWindow(tx, message, conversation.EditWindow.Of(tx))); err != nil {
		return nil, err
	}
	content, err := acceptEdit(tx, req.Content, sent.Content)
	if err != nil {
		return nil, err
	}
	seq := conversation.EditContent(tx, message, content)
	if seq != 0 {
		conversation.NotifyBotsOfMessages(tx, req.Seq)
	}
	return &pb.EditResponse{Seq: seq}, nil
}

// mayEdit reports whether the caller wrote a message. The tenant is the author of all system messages, and of no others.
func mayEdit(tx *entity.Tx, message *entity.Event, sent *pb.MessageSent) bool {
	if tx.Caller().IsTenant() {
		return sent.System || sent.Revoked && !message.HasAuthor() // A revoked message has lost the flag.
	}
	return conversation.IsAuthor(tx, message) && !sent.System
}

// acceptEdit returns the content that replaces old. It keeps ext for clients that do not know the field.
func acceptEdit(tx *entity.Tx, c, old *pb.Content) (*pb.Content, error) {
	if c.GetCustom().GetQuiet() != old.GetCustom().GetQuiet() {
		return nil, entity.ErrFieldInvalid.With("custom.quiet", "cannot be changed")
	}
	if c != nil && c.Ext == "" && old.GetExt() != "" {
		c = c.CloneVT()
		c.Ext = old.Ext
	}
	return conversation.AcceptContent(tx, c, old)
}

func requireEditable(tx *entity.Tx, sent *pb.MessageSent) error {
	if sent.ViaBot != "" || !conversation.Sendable(tx, sent.Content) {
		return errMessageNotEditable
	}
	return nil
}

// editAsBot has no time limit, because bots use messages as menus.
func editAsBot(tx *entity.Tx, req *pb.EditRequest, message *entity.Event, sent *pb.MessageSent) (*pb.EditResponse, error) {
	markup, err := conversation.AcceptMarkup(tx, req.Markup, tx.Caller().User)
	if err != nil {
		return nil, err
	}
	content := sent.Content
	if req.Content != nil || content == nil {
		if err := requireEditable(tx, sent); err != nil {
			return nil, err
		}
		if content, err = acceptEdit(tx, req.Content, sent.Content); err != nil {
			return nil, err
		}
	}
	seq, err := conversation.EditWithKeyboard(tx, message, content, markup)
	return &pb.EditResponse{Seq: seq}, err
}

func revoke(tx *entity.Tx, req *pb.RevokeRequest) (*pb.RevokeResponse, error) {
	member, err := requireRevoker(tx)
	if err != nil {
		return nil, err
	}
	if conversation.IsDeleted(tx) {
		return &pb.RevokeResponse{}, revokeRemainingCopies(tx, req.Seq)
	}
	message, sent, err := conversation.Message(tx, req.Seq)
	if err != nil && req.WithReplies && conversation.HasPosts(tx) {
		message, sent, err = conversation.PostOrPlaceholder(tx, req.Seq)
	}
	if err != nil {
		return nil, err
	}
	if err := mayRevoke(tx, member, message); err != nil {
		return nil, err
	}
	if req.WithReplies {
		if err := conversation.RequireRight(tx, member, pb.Right_DELETE_MESSAGES); err != nil {
			return nil, err
		}
	}
	if sent.Revoked && !(req.WithReplies && conversation.IsPlaceholder(tx, message)) {
		return &pb.RevokeResponse{}, nil
	}
	if req.EnforceWindow && tx.Caller().IsTenant() {
		if err := checkRevokeWindow(tx, message); err != nil {
			return nil, err
		}
	}
	conversation.AuditMessage(tx, message, sent, nil)
	tx.Rewrite(req.Seq, &pb.MessageSent{Revoked: true})
	return &pb.RevokeResponse{Seq: tx.Emit(&pb.MessageRevoked{Seq: req.Seq, WithReplies: req.WithReplies})}, nil
}

// requireRevoker also accepts former members of a group or channel, so that removing a member cannot stop
// them from deleting their messages and the forwarded copies.
func requireRevoker(tx *entity.Tx) (*pb.Member, error) {
	if conversation.Of(tx).GetType() == pb.Conversation_DIRECT {
		return conversation.RequireMemberOrBlocker(tx)
	}
	return conversation.RequireReader(tx)
}

// mayRevoke returns an error unless member may revoke message. See Messages.Revoke for the rules. The
// tenant may revoke any message.
func mayRevoke(tx *entity.Tx, member *pb.Member, message *entity.Event) error {
	pol := tx.Policy()
	author := message.By == member.UserId
	if conversation.Of(tx).Type == pb.Conversation_DIRECT && !tx.Caller().IsTenant() {
		if !author && !conversation.RevokeDirectByEither.Of(pol) && !entity.IsBot(member.UserId) {
			return errRevokeRequiresAuthor
		}
		return checkRevokeWindow(tx, message)
	}
	switch {
	case conversation.Can(tx, member, pb.Right_DELETE_MESSAGES):
		return nil
	case !author:
		return errRevokeRequiresAuthorOrAdmin
	case conversation.HasPerReaderVisibility(tx) && !conversation.IsGroupThread(tx): // Posts and comments stay discoverable, so authors can always delete them.
		return nil
	}
	return checkRevokeWindow(tx, message)
}

// deleteForMe deletes messages for the caller only. Former members can delete any message that they can
// still read.
func deleteForMe(tx *entity.Tx, req *pb.DeleteRequest) (*pb.DeleteResponse, error) {
	reader, err := conversation.RequireReader(tx)
	if err != nil {
		return nil, err
	}
	switch most := conversation.HistoryPage.Of(tx); {
	case conversation.HasPerReaderVisibility(tx):
		return nil, errDeleteForMeUnsupported
	case len(req.Seqs) == 0:
		return nil, entity.ErrFieldRequired.With("seqs")
	case len(req.Seqs) > most:
		return nil, errTooManyMessagesToDelete.With(most)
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
		if gone && !sent.Revoked {
			eraseDeletedByAll(tx, seq)
		}
	}
	if len(deleted.Seqs) > 0 {
		conversation.RecordHidden(tx, reader, deleted.Seqs)
		conversation.ReviewReaders(tx)
		// Notify the caller's other devices through the caller's own log, because other members can read
		// the conversation's log.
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
		CannotCreateChats:    entity.RequirePermission(v, pb.Op_CREATE_CHATS) != nil,
		CannotChangeMembers:  entity.RequirePermission(v, pb.Op_CHANGE_MEMBERS) != nil,
		CannotChangeProfiles: entity.RequirePermission(v, pb.Op_CHANGE_PROFILES) != nil,
	}, nil
}

func milliseconds(window time.Duration) int64 {
	if window == policy.Unlimited {
		return -1
	}
	return window.Milliseconds()
}

// checkEditWindow returns an error if editing is disabled or message is too old to edit.
func checkEditWindow(tx *entity.Tx, message *entity.Event, window time.Duration) error {
	switch {
	case conversation.Of(tx).Type == pb.Conversation_SAVED: // The window protects other readers, and notes have none.
	case tx.Caller().IsTenant(): // A system message can show a state, such as a payment's, that changes weeks later.
	case window == 0:
		return errEditDisabled
	case olderThan(tx, message, window):
		return errEditWindowExpired.With(conversation.DurationLabel(window))
	}
	return nil
}

// checkRevokeWindow returns an error if revoking is disabled or message is too old to revoke.
func checkRevokeWindow(tx *entity.Tx, message *entity.Event) error {
	if tx.Caller().Repeated {
		return nil
	}
	window := conversation.RevokeWindowGroup.Of(tx)
	if conversation.Of(tx).Type == pb.Conversation_DIRECT {
		window = conversation.RevokeWindowDirect.Of(tx)
	}
	switch {
	case window == 0:
		return errRevokeDisabled
	case olderThan(tx, message, window):
		return errRevokeWindowExpired.With(conversation.DurationLabel(window))
	}
	return nil
}

func olderThan(tx *entity.Tx, message *entity.Event, window time.Duration) bool {
	return window != policy.Unlimited && tx.Now().Sub(tx.EventTime(message)) > window
}
