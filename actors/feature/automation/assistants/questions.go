package assistants

import (
	"slices"
	"strings"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxOpenPerMember limits one member's unfinished answers in a conversation. maxOpen limits the total for
	// all members.
	maxOpenPerMember, maxOpen = 4, 32
	// maxTextPage limits a Text response, in bytes. JSON escaping can make it six times larger.
	maxTextPage = 12 << 10
)

var (
	openAnswers = entity.TableBy[pb.OpenAnswerKey]()
	parts       = entity.TableBy[pb.AnswerPartKey]()
	receipts    = entity.TableBy[pb.AnswerReceiptKey]()
)

// onMessageSent opens an answer if the message addresses an assistant. It runs for every message, so it
// reads no rows unless the tenant has assistants.
//
// Consent and quota are on the user's entity, and sending a message must not ask other entities. The consumer
// therefore checks them later, and posts a rejection as an answer.
func onMessageSent(tx *entity.Tx, message *pb.MessageSent) error {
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
	scheduleRetry(tx, question)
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
		if answer.Asker == me.Number {
			own++
		}
	}
	if own >= maxOpenPerMember || all >= maxOpen {
		return errTooManyOpenAnswers
	}
	return nil
}

func scheduleRetry(tx *entity.Tx, question uint64) {
	tx.TellAtAnonymous(pb.OpenAnswerKey{Seq: question}.AppendTo(nil), tx.Now().Add(retryInterval), &pb.RetryStalledRequest{Question: question})
}

// retryInterval is how often an answer is checked for a stall, such as after a crash. At this interval,
// one timer per answer has a negligible cost.
const retryInterval = 10 * time.Second

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if conversation.HasPerReaderVisibility(tx) { // These conversations never have assistants.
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

// forget deletes the text and the receipt that are stored under a seq.
func forget(tx *entity.Tx, seq uint64) {
	if key := (pb.AnswerReceiptKey{Seq: seq}); receipts.Has(tx, key) {
		receipts.Delete(tx, key)
	}
	if parts.Has(tx, pb.AnswerPartKey{Seq: seq}) {
		parts.DeleteAll(tx, pb.AnswerPartBySeq(seq))
	}
}

// listOpenAnswers returns every open answer to any member. This reveals nothing new, because all members
// receive the chunks and the final message.
func listOpenAnswers(v *entity.View, _ *pb.OpenAnswersRequest) (*pb.OpenAnswersResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	resp := &pb.OpenAnswersResponse{}
	scope := v.ReadScope(v.Caller())
	for key, a := range openAnswers.Scan(v, nil) {
		item := &pb.OpenAnswerItem{Question: key.Seq, Assistant: a.Assistant, Attempt: a.Attempt, Length: a.Length}
		if scope.Allows(key.Seq) {
			item.Asker = conversation.Name(v, a.Asker)
		}
		resp.Answers = append(resp.Answers, item)
	}
	return resp, nil
}

// readable checks that the caller can read the answer at seq. It returns the current attempt, or 0 if the
// answer has ended.
func readable(v *entity.View, seq uint64) (attempt uint32, err error) {
	if _, err := conversation.RequireReader(v); err != nil {
		return 0, err
	}
	if a, ok := openAnswers.Get(v, pb.OpenAnswerKey{Seq: seq}); ok {
		if _, here := conversation.Member(v, v.Caller().User); here {
			return max(1, a.Attempt), nil
		}
	}
	if _, message, err := conversation.Message(v, seq); err != nil || message.Generated == nil || message.Forwarded != nil {
		return 0, errAnswerNotFound.With(seq)
	}
	return 0, nil
}

func text(v *entity.View, req *pb.AnswerTextRequest) (*pb.AnswerTextResponse, error) {
	attempt, err := readable(v, req.Seq)
	if err != nil {
		return nil, err
	}
	resp := &pb.AnswerTextResponse{Attempt: attempt}
	if attempt == 0 && !parts.Has(v, pb.AnswerPartKey{Seq: req.Seq}) {
		resp.Text = conversation.PlainText(v.Event(req.Seq).Body.(*pb.MessageSent).Content)
		return resp, nil
	}
	first, _ := partAt(v, req.Seq, req.Offset)
	var page strings.Builder
	for _, part := range parts.ScanRange(v, first, pb.AnswerPartKey{Seq: req.Seq + 1}) {
		resp.More = page.Len()+len(part.Text) > maxTextPage
		if resp.More {
			break
		}
		page.WriteString(part.Text)
	}
	resp.Offset = first.Offset
	resp.Text = page.String()
	return resp, nil
}

// partAt returns the last part that starts at or before offset. If there is none, it returns the key for
// offset 0 and nil.
func partAt(v entity.Viewer, seq uint64, offset uint32) (pb.AnswerPartKey, *pb.AnswerPart) {
	for key, part := range parts.ScanBefore(v, pb.AnswerPartKey{Seq: seq, Offset: min(offset, maxAnswerBytes) + 1}) {
		if key.Seq == seq {
			return key, part
		}
		break
	}
	return pb.AnswerPartKey{Seq: seq}, nil
}
