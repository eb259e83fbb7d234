package assistants

import (
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxAnswerBytes limits the size of an answer, and maxAnswerTime limits its duration, measured from
	// the question. Both match Easemob's limits.
	maxAnswerBytes, maxAnswerTime = 128 << 10, 30 * time.Minute
	// maxAttempts limits the attempts at one answer, including retries after model or server failures.
	maxAttempts = 3
	// partBytes is the size of an AnswerPart. It is small because every chunk rewrites the last part. The
	// longest answer needs 256 parts.
	partBytes = 512
)

func waiting(v *entity.View, _ *pb.WaitingAnswersRequest) (*pb.WaitingAnswersResponse, error) {
	resp := &pb.WaitingAnswersResponse{}
	for key := range openAnswers.Scan(v, nil) {
		resp.Questions = append(resp.Questions, key.Seq)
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
		if sent, ok := e.Body.(*pb.MessageSent); ok && sent.Generated != nil && sent.ReplyTo == req.Question {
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
		end(tx, req.Question, pb.Generated_NO_TEXT)
		return &pb.BeginAnswerResponse{}, nil
	}
	a := openAnswers.Edit(tx, key)
	if a.Attempt == maxAttempts {
		end(tx, req.Question, pb.Generated_FAILED)
		return &pb.BeginAnswerResponse{}, nil
	}
	if a.Length > 0 {
		parts.DeleteAll(tx, pb.AnswerPartBySeq(req.Question))
		tx.AsAssistant(a.Assistant, func() { tx.Signal(&pb.AnswerChunk{Question: req.Question, Attempt: a.Attempt + 1}) })
	}
	a.Attempt = a.Attempt + 1
	a.Length = 0
	a.Bytes = 0
	a.LastPart = 0
	a.GrownAt = tx.Now().UnixMilli()
	openAnswers.Put(tx, key, a)
	return &pb.BeginAnswerResponse{
		Attempt: a.Attempt, Last: a.Attempt == maxAttempts, Assistant: a.Assistant, Asker: conversation.Name(tx, a.Asker),
		InGroup: conversation.Of(tx).Type == pb.Conversation_GROUP,
	}, nil
}

// checkOpen reports whether an answer is in progress. It closes the answer if the asker has left or the
// assistant can no longer send messages.
func checkOpen(tx *entity.Tx, question uint64) bool {
	a, ok := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: question})
	if !ok {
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
	ending := req.Ending
	if a.Attempt != req.Attempt || a.Attempt == 0 {
		return &pb.WriteAnswerResponse{Over: true}, nil
	}
	if req.Care && !a.Care && conversation.Of(tx).Type != pb.Conversation_GROUP {
		a.Care = true
		openAnswers.Put(tx, pb.OpenAnswerKey{Seq: req.Question}, proto.CloneOf(a))
	}
	if r := proto.CloneOf(req.Receipt); r != nil {
		r.Asker = a.Asker
		r.Authors = conversation.DedupAuthors(r.Authors)
		receipts.Put(tx, pb.AnswerReceiptKey{Seq: req.Question}, r)
	}
	if req.Text != "" && req.Offset == a.Length {
		piece := entity.Truncate(req.Text, maxAnswerBytes-int(a.Bytes))
		if len(piece) < len(req.Text) && keepsText(ending) {
			ending = pb.Generated_TOO_LARGE
		}
		last, _ := parts.Get(tx, pb.AnswerPartKey{Seq: req.Question, Offset: a.LastPart})
		tx.AsAssistant(a.Assistant, func() {
			if !mayWrite(tx, a, last.GetText()+piece) {
				ending = pb.Generated_BLOCKED
			} else if ending == pb.Generated_ENDING_UNSPECIFIED { // The final chunk needs no signal: the message follows.
				tx.Signal(&pb.AnswerChunk{Question: req.Question, Attempt: a.Attempt, Offset: a.Length, Text: piece})
			}
		})
		appendChunk(tx, req.Question, a, piece)
	}
	if ending != pb.Generated_ENDING_UNSPECIFIED {
		end(tx, req.Question, ending)
	}
	return &pb.WriteAnswerResponse{Over: ending != req.Ending}, nil
}

// appendChunk appends piece to the stored text, then updates and saves a. Partial text is kept in rows, not in the
// consumer, so that a client can fetch a lost chunk, and Stop works even if the consumer has crashed.
func appendChunk(tx *entity.Tx, question uint64, a *pb.OpenAnswer, piece string) {
	key := pb.AnswerPartKey{Seq: question, Offset: a.LastPart}
	last, _ := parts.Get(tx, key)
	a.LastPart = store(tx, key, last.GetText()+piece, 0)
	a.Length = a.Length + uint32(conversation.UTF16Units(piece))
	a.Bytes = a.Bytes + uint32(len(piece))
	a.GrownAt = tx.Now().UnixMilli()
	openAnswers.Put(tx, pb.OpenAnswerKey{Seq: question}, a)
}

// store splits text into AnswerPart rows starting at key, and returns the offset of the last row.
func store(tx *entity.Tx, key pb.AnswerPartKey, text string, asker uint32) (last uint32) {
	for last = key.Offset; text != ""; {
		part := entity.Truncate(text, partBytes)
		parts.Put(tx, key, &pb.AnswerPart{Text: part, Asker: asker})
		last = key.Offset
		text = text[len(part):]
		key.Offset += uint32(conversation.UTF16Units(part))
	}
	return last
}

func stop(tx *entity.Tx, req *pb.StopAnswerRequest) (*pb.StopAnswerResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	if a, ok := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: req.Question}); ok && a.Asker != me.Number && !conversation.Can(tx, me, pb.Right_DELETE_MESSAGES) {
		return nil, errCannotStopAnswer
	}
	if !checkOpen(tx, req.Question) {
		return &pb.StopAnswerResponse{}, nil
	}
	return &pb.StopAnswerResponse{Seq: end(tx, req.Question, pb.Generated_STOPPED)}, nil
}

func abort(tx *entity.Tx, req *pb.AbortAnswerRequest) (*pb.AbortAnswerResponse, error) {
	if checkOpen(tx, req.Question) {
		end(tx, req.Question, pb.Generated_WITHDRAWN)
	}
	return &pb.AbortAnswerResponse{}, nil
}

// retryStalled guarantees that every answer ends, even if the consumer crashes. It emits AnswerPending
// again for a stalled answer, and ends an overdue answer.
func retryStalled(tx *entity.Tx, req *pb.RetryStalledRequest) (*pb.RetryStalledResponse, error) {
	if !checkOpen(tx, req.Question) {
		return &pb.RetryStalledResponse{}, nil
	}
	a, _ := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: req.Question})
	since := func(at int64) time.Duration { return tx.Now().Sub(time.UnixMilli(at)).Abs() } // The clock may have been set back.
	grows := since(a.GrownAt) < retryInterval/2
	overdue := since(a.AskedAt) >= maxAnswerTime*time.Duration(max(1, tx.Policy().ClockSpeed))
	switch {
	case overdue && grows:
		end(tx, req.Question, pb.Generated_TOO_LONG)
	case overdue || tx.Policy().Assistant(a.Assistant) == nil:
		end(tx, req.Question, pb.Generated_FAILED)
	case grows:
		scheduleRetry(tx, req.Question)
	default:
		tx.EmitAnonymous(&pb.AnswerPending{Question: req.Question, Assistant: a.Assistant})
		scheduleRetry(tx, req.Question)
	}
	return &pb.RetryStalledResponse{}, nil
}

func keepsText(ending pb.Generated_Ending) bool { return ending <= pb.Generated_FAILED }

// end stores an open answer as a message and returns its seq. Call checkOpen first. A message must let its dialog
// fit in a frame, so a longer answer keeps its AnswerPart rows.
func end(tx *entity.Tx, question uint64, ending pb.Generated_Ending) (seq uint64) {
	a, _ := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: question})
	asked := tx.Event(question)
	whole := ""
	if keepsText(ending) && conversation.KeepsLonger(tx, asked.Body.(*pb.MessageSent).AutoDeleteSeconds) {
		ending = pb.Generated_WITHDRAWN // The answer could quote a disappearing question and outlive it.
	}
	if keepsText(ending) {
		whole = textAt(tx, question)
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
		store(tx, pb.AnswerPartKey{Seq: seq}, whole, a.Asker)
	}
	if r, ok := receipts.Get(tx, pb.AnswerReceiptKey{Seq: question}); ok {
		receipts.Put(tx, pb.AnswerReceiptKey{Seq: seq}, r)
	}
	closeAnswer(tx, question, seq)
	return seq
}

// textAt concatenates the AnswerPart rows stored under seq.
func textAt(v entity.Viewer, seq uint64) string {
	var whole strings.Builder
	for _, part := range parts.Scan(v, pb.AnswerPartBySeq(seq)) {
		whole.WriteString(part.Text)
	}
	return whole.String()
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
	id := tx.KeyedHash("generated", strconv.FormatUint(tx.Self().ID, 10), strconv.FormatUint(question, 10))
	return &pb.Generated{Provider: a.GetProvider(), Model: a.GetModel(), Id: hex.EncodeToString(id[:8]), Ending: ending}
}

func closeAnswer(tx *entity.Tx, question, answer uint64) {
	key := pb.OpenAnswerKey{Seq: question}
	openAnswers.Delete(tx, key)
	forget(tx, question)
	tx.CancelTimer(key.AppendTo(nil), &pb.RetryStalledRequest{})
	tx.EmitAnonymous(&pb.AnswerEnded{Question: question, Answer: answer})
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
