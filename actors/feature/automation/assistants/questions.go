package assistants

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxOpenPerMember limits one member's unfinished answers from assistants in a conversation.
const maxOpenPerMember = 4

// onMessageSent ends a bot's draft, and opens an answer if the message addresses an assistant. It runs for every message,
// so it reads no rows for a user unless the tenant has assistants.
//
// Consent and quota are on the user's entity, and sending a message must not ask other entities. The consumer
// therefore checks them later, and posts a rejection as an answer.
func onMessageSent(tx *entity.Tx, message *pb.MessageSent) error {
	if entity.IsBot(tx.Caller().User) {
		endDraft(tx)
	}
	if len(tx.Policy().Assistants) == 0 {
		return nil
	}
	assistant := addressedAssistant(tx, message)
	if assistant == "" {
		return nil
	}
	if by := tx.Caller(); by.Account() != by.Number { // Each of a user's bots would have its own daily quota.
		return nil
	}
	me, here := conversation.Member(tx, tx.Caller().User)
	if !here { // The message was sent by the server.
		return nil
	}
	if err := requireRoom(tx, me); err != nil {
		return err
	}
	question := tx.Head().Message
	now := tx.Now().UnixMilli()
	openAnswers.Put(tx, pb.OpenAnswerKey{Seq: question}, &pb.OpenAnswer{Assistant: assistant, Asker: me.Number, AskedAt: now, GrownAt: now})
	tx.EmitAnonymous(&pb.AnswerPending{Question: question, Assistant: assistant})
	scheduleCheck(tx, question, checkInterval)
	return nil
}

// addressedAssistant returns the user ID of the assistant that should answer message, or "". In a group,
// that is the first assistant mentioned, or else the assistant being replied to. A forwarded message is
// never a question, because the sender did not write it.
func addressedAssistant(tx *entity.Tx, message *pb.MessageSent) string {
	if message.Forwarded != nil || message.Generated != nil || message.System {
		return ""
	}
	info := conversation.Of(tx)
	if info.Assistant != "" && isActiveAssistant(tx, info.Assistant) {
		return info.Assistant
	}
	if info.Type != pb.Conversation_GROUP {
		return ""
	}
	mentioned := conversation.MentionedUsers(message)
	if i := slices.Index(entity.Each(tx, mentioned, func(id string) bool { return isActiveAssistant(tx, id) }), true); i >= 0 {
		return mentioned[i]
	}
	if message.ReplyTo != 0 && conversation.PlainText(message.Content) != "" {
		if replied := tx.Event(message.ReplyTo); replied != nil && isActiveAssistant(tx, replied.By) {
			return replied.By
		}
	}
	return ""
}

// isActiveAssistant reports whether userID is an assistant that can send messages in this conversation.
func isActiveAssistant(v entity.Viewer, userID string) bool {
	if v.Policy().Assistant(userID) == nil {
		return false
	}
	m, here := conversation.Member(v, userID)
	return here && conversation.Can(v, m, pb.Right_SEND)
}

func requireRoom(tx *entity.Tx, me *pb.Member) error {
	all, own := 0, 0
	for _, answer := range openAnswers.Scan(tx, nil) {
		all++
		if answer.Writer == byAssistant && answer.Asker == me.Number {
			own++
		}
	}
	if own >= maxOpenPerMember || all >= maxOpen {
		return errTooManyOpenAnswers
	}
	return nil
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if !supportsStreams(tx) {
		return nil
	}
	if openAnswers.Has(tx, pb.OpenAnswerKey{Seq: gone.Seq}) {
		closeAnswer(tx, gone.Seq, 0)
	}
	forget(tx, gone.Seq)
	deleteRecordedTexts(tx, gone.Seq, gone.Seq)
	return nil
}

func onMessageEdited(tx *entity.Tx, change *pb.MessageEdited) error {
	if supportsStreams(tx) && parts.Has(tx, pb.AnswerPartKey{Seq: change.Seq}) {
		return errLongAnswerNotEditable
	}
	deleteRecordedTexts(tx, change.Seq, change.Seq)
	return nil
}

// deleteRecordedTexts tells the user in a direct conversation with an assistant to delete the recorded
// texts for a range of seqs. No texts are recorded for other conversations.
func deleteRecordedTexts(tx *entity.Tx, from, through uint64) {
	id := conversation.Of(tx).GetAssistant()
	if id == "" {
		return
	}
	if assistant, _ := conversation.Member(tx, id); assistant != nil {
		if person := conversation.Peer(tx, assistant); person != nil {
			tx.Tell(entity.User(tx.Self().Tenant, person.UserId), &pb.ForgetUseTextsRequest{ConversationId: tx.Self().ID, From: from, Through: through})
		}
	}
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	var questions []uint64
	for key := range openAnswers.ScanRange(tx, pb.OpenAnswerKey{Seq: gone.From}, pb.OpenAnswerKey{Seq: gone.Through + 1}) {
		questions = append(questions, key.Seq)
	}
	for _, question := range questions {
		closeAnswer(tx, question, 0)
	}
	receipts.DeleteRange(tx, pb.AnswerReceiptKey{Seq: gone.From}, pb.AnswerReceiptKey{Seq: gone.Through + 1})
	parts.DeleteRange(tx, pb.AnswerPartKey{Seq: gone.From}, pb.AnswerPartKey{Seq: gone.Through + 1})
	deleteRecordedTexts(tx, gone.From, gone.Through)
	return nil
}
