package assistants

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxAnswerBytes limits the size of an answer. It matches Easemob's limit.
	maxAnswerBytes = 128 << 10
	// maxAttempts limits the attempts at one answer, including retries after model or server failures.
	maxAttempts = 3
	// linkOverlap is how many bytes before a chunk are searched for the start of a link.
	linkOverlap = 512
)

func waiting(v *entity.View, _ *pb.WaitingAnswersRequest) (*pb.WaitingAnswersResponse, error) {
	resp := &pb.WaitingAnswersResponse{}
	for key, a := range openAnswers.Scan(v, nil) {
		if a.Writer == byAssistant {
			resp.Questions = append(resp.Questions, key.Seq)
		}
	}
	return resp, nil
}

// ended searches the recent messages for the answer. It reports DROPPED if there is none.
func ended(v *entity.View, req *pb.AnswerEndingRequest) (*pb.AnswerEndingResponse, error) {
	if openAnswers.Has(v, pb.OpenAnswerKey{Seq: req.Question}) {
		return &pb.AnswerEndingResponse{}, nil
	}
	resp := &pb.AnswerEndingResponse{Ending: pb.Generated_DROPPED}
	looked := 0
	v.MessagesBefore(v.Head().Seq+1, func(e *entity.Event) bool {
		if sent, ok := e.Body.(*pb.MessageSent); ok && conversation.IsAnswer(sent) && sent.ReplyTo == req.Question {
			resp.Ending = sent.Generated.Ending
			return false
		}
		looked++
		return e.Seq > req.Question && looked < defaultScanned
	})
	return resp, nil
}

func begin(tx *entity.Tx, req *pb.BeginAnswerRequest) (*pb.BeginAnswerResponse, error) {
	key := pb.OpenAnswerKey{Seq: req.Question}
	if !checkOpen(tx, req.Question) {
		return &pb.BeginAnswerResponse{}, nil
	}
	if conversation.PlainText(tx.Event(req.Question).Body.(*pb.MessageSent).Content) == "" {
		end(tx, req.Question, pb.Generated_NO_TEXT, "")
		return &pb.BeginAnswerResponse{}, nil
	}
	a := openAnswers.Edit(tx, key)
	r := receipts.Edit(tx, pb.AnswerReceiptKey(key))
	if a.Attempt == maxAttempts || slices.ContainsFunc(r.ToolCalls, wasAllowed) { // Another attempt could repeat the action.
		end(tx, req.Question, pb.Generated_FAILED, "")
		return &pb.BeginAnswerResponse{}, nil
	}
	if settleCalls(r) {
		saveCalls(tx, req.Question, r)
	}
	if partialOf(tx, req.Question, a).Length > 0 {
		tx.AsAssistant(a.Assistant, func() { signalText(tx, req.Question, entity.PartialText{Attempt: a.Attempt + 1}, "", nil) })
	}
	a.Attempt = a.Attempt + 1
	a.GrownAt = tx.Now().UnixMilli()
	openAnswers.Put(tx, key, a)
	resp := &pb.BeginAnswerResponse{
		Attempt: a.Attempt, Last: a.Attempt == maxAttempts, Assistant: a.Assistant, Asker: conversation.Name(tx, a.Asker),
		InGroup: conversation.Of(tx).Type == pb.Conversation_GROUP,
	}
	if resp.InGroup {
		details := conversation.Details(tx)
		resp.ExternalId = details.GetExternalId()
		resp.CustomType = details.GetCustomType()
	}
	return resp, nil
}

// checkOpen reports whether an assistant's answer is in progress. It closes the answer if the asker has left or the
// assistant can no longer send messages.
func checkOpen(tx *entity.Tx, question uint64) bool {
	a, ok := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: question})
	if !ok || a.Writer != byAssistant {
		return false
	}
	assistant, here := conversation.Member(tx, a.Assistant)
	if asker, stays := conversation.Member(tx, conversation.Name(tx, a.Asker)); stays && asker.Number == a.Asker &&
		here && conversation.Can(tx, assistant, pb.Right_SEND) {
		return true
	}
	closeAnswer(tx, question, 0)
	return false
}

func write(tx *entity.Tx, req *pb.WriteAnswerRequest) (*pb.WriteAnswerResponse, error) {
	if !checkOpen(tx, req.Question) {
		return &pb.WriteAnswerResponse{Over: true}, nil
	}
	a := openAnswers.Edit(tx, pb.OpenAnswerKey{Seq: req.Question})
	partial := partialOf(tx, req.Question, a)
	ending := req.Ending
	if a.Attempt != req.Attempt || a.Attempt == 0 || req.Offset > partial.Length {
		return &pb.WriteAnswerResponse{Over: true}, nil
	}
	if req.Care && !a.Care && conversation.Of(tx).Type != pb.Conversation_GROUP {
		a.Care = true
		openAnswers.Put(tx, pb.OpenAnswerKey{Seq: req.Question}, proto.CloneOf(a))
	}
	if r := proto.CloneOf(req.Receipt); r != nil {
		key := pb.AnswerReceiptKey{Seq: req.Question}
		r.Asker = a.Asker
		r.Authors = conversation.DedupAuthors(r.Authors)
		r.ToolCalls = receipts.Edit(tx, key).ToolCalls
		receipts.Put(tx, key, r)
	}
	piece := ""
	if req.Text != "" && req.Offset == partial.Length {
		piece = entity.Truncate(req.Text, maxAnswerBytes-len(partial.Text))
		if len(piece) < len(req.Text) && keepsText(ending) {
			ending = pb.Generated_TOO_LARGE
		}
		tx.AsAssistant(a.Assistant, func() {
			if !mayWrite(tx, a, partial.Text[max(0, len(partial.Text)-linkOverlap):]+piece) {
				ending = pb.Generated_BLOCKED
			} else if ending == pb.Generated_ENDING_UNSPECIFIED { // The final chunk needs no signal: the message follows.
				signalText(tx, req.Question, partial, piece, nil)
			}
		})
	}
	if ending != pb.Generated_ENDING_UNSPECIFIED {
		end(tx, req.Question, ending, piece)
	}
	return &pb.WriteAnswerResponse{Over: ending != req.Ending}, nil
}

func abort(tx *entity.Tx, req *pb.AbortAnswerRequest) (*pb.AbortAnswerResponse, error) {
	if checkOpen(tx, req.Question) {
		end(tx, req.Question, pb.Generated_WITHDRAWN, "")
	}
	return &pb.AbortAnswerResponse{}, nil
}

// checkAnswer guarantees that every answer ends, even if the consumer crashes. It emits AnswerPending
// again for a stalled answer, and ends an overdue answer.
func checkAnswer(tx *entity.Tx, question uint64) {
	if !checkOpen(tx, question) {
		return
	}
	a, _ := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: question})
	grows := since(tx, max(a.GrownAt, partialOf(tx, question, a).At)) < checkInterval/2
	switch overdue := isOverdue(tx, a); {
	case overdue && grows:
		end(tx, question, pb.Generated_TOO_LONG, "")
	case overdue || tx.Policy().Assistant(a.Assistant) == nil:
		end(tx, question, pb.Generated_FAILED, "")
	case grows:
		scheduleCheck(tx, question, checkInterval)
	default:
		tx.EmitAnonymous(&pb.AnswerPending{Question: question, Assistant: a.Assistant})
		scheduleCheck(tx, question, checkInterval)
	}
}

func keepsText(ending pb.Generated_Ending) bool { return ending <= pb.Generated_FAILED }

// end stores an open answer, followed by lastPiece, as a message and returns its seq. Call checkOpen first.
func end(tx *entity.Tx, question uint64, ending pb.Generated_Ending, lastPiece string) (seq uint64) {
	a, _ := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: question})
	asked := tx.Event(question)
	whole := ""
	outlivesQuestion := conversation.KeepsLonger(tx, asked.Body.(*pb.MessageSent).AutoDeleteSeconds)
	if keepsText(ending) && outlivesQuestion {
		ending = pb.Generated_WITHDRAWN // The answer could quote a disappearing question and outlive it.
	}
	if keepsText(ending) {
		whole = textAt(tx, question) + lastPiece
	}
	label := labelOf(tx, question, a.Assistant, ending)
	shown := conversation.TruncateText(tx, whole)
	label.More = len(shown) < len(whole)
	label.Care = a.Care
	label.Notice = strings.TrimSpace(shown) == ""
	if label.Notice {
		shown = fallbackText(label.Ending)
		label.More = false
	}
	if label.Notice && keepsText(ending) && slices.ContainsFunc(receipts.Edit(tx, pb.AnswerReceiptKey{Seq: question}).ToolCalls, wasAllowed) {
		shown = "The assistant did not finish. The action that you confirmed may have been carried out, so check before you ask again."
	}
	message := &pb.MessageSent{Content: pb.TextContent(shown), ReplyTo: question, Generated: label}
	if conversation.AllMayRead(tx, question) {
		message.Replied = asked.Body.(*pb.MessageSent)
		message.RepliedBy = asked.By
	}
	tx.AsAssistant(a.Assistant, func() {
		if !mayWrite(tx, a, shown) || !mayWrite(tx, a, whole) {
			label.Ending = pb.Generated_BLOCKED
			label.Notice = true
			label.More = false
			message.Content.GetText().Text = fallbackText(label.Ending)
		}
		seq = conversation.Send(tx, message)
	})
	if label.More {
		storeParts(tx, seq, whole, a.Asker)
	}
	if r, ok := receipts.Get(tx, pb.AnswerReceiptKey{Seq: question}); ok {
		r = proto.CloneOf(r)
		settleCalls(r)
		if outlivesQuestion {
			clearArguments(r)
		}
		receipts.Put(tx, pb.AnswerReceiptKey{Seq: seq}, r)
	}
	closeAnswer(tx, question, seq)
	return seq
}

// mayWrite reports whether both the assistant (the caller) and the asker have the rights to send text,
// such as the right to send links. The asker is checked because they can make the model say anything.
func mayWrite(tx *entity.Tx, a *pb.OpenAnswer, text string) bool {
	needs := conversation.RequiredRights(pb.TextContent(text))
	if needs == 0 {
		return true
	}
	asker, _ := conversation.Member(tx, conversation.Name(tx, a.Asker))
	return conversation.RequireContent(tx, pb.TextContent(text)) == nil && needs&^conversation.RightsOf(tx, asker) == 0
}

func labelOf(tx *entity.Tx, question uint64, assistant string, ending pb.Generated_Ending) *pb.Generated {
	switch ending {
	case pb.Generated_SELF_HARM, pb.Generated_NO_CONSENT, pb.Generated_QUOTA_EXCEEDED, pb.Generated_BUSY:
		if conversation.Of(tx).Type == pb.Conversation_GROUP {
			ending = pb.Generated_REFUSED
		}
	}
	a := tx.Policy().Assistant(assistant)
	return &pb.Generated{Provider: a.GetProvider(), Model: a.GetModel(), Id: generatedID(tx, question), Ending: ending}
}

// fallbackText returns the message for an answer that has no text. Clients that recognize the ending show
// a localized version instead.
func fallbackText(ending pb.Generated_Ending) string {
	switch ending {
	case pb.Generated_STOPPED:
		return "This answer was stopped."
	case pb.Generated_BLOCKED:
		return "The assistant cannot help with this."
	case pb.Generated_SELF_HARM:
		return "You do not have to go through this alone. Please talk to someone you trust, or find a helpline at findahelpline.com. If you are in immediate danger, call your local emergency number."
	case pb.Generated_UNREVIEWED:
		return "Safety checks are unavailable right now. Please try again later."
	case pb.Generated_WITHDRAWN:
		return "This answer was stopped because a permission was removed."
	case pb.Generated_NO_CONSENT:
		return "Your question was not sent. Agree to share your questions with the assistant first."
	case pb.Generated_QUOTA_EXCEEDED:
		return "You have reached your question limit. Please try again later."
	case pb.Generated_BUSY:
		return "You have too many questions in progress. Wait for the answers, then try again."
	case pb.Generated_REFUSED:
		return "The assistant cannot answer this here. Please ask in a direct chat."
	case pb.Generated_NO_TEXT:
		return "The assistant can only read text. Please type your question."
	default:
		return "The assistant did not respond. Please try again later."
	}
}
