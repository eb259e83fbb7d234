package assistants

import (
	"encoding/hex"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A streamed message has one row while it is open. Its text is only in memory (see entity.PartialText), so a chunk writes
// nothing. A timer checks the row until it is closed, so it ends even if its writer or the server crashes.

const (
	// maxOpen limits the streamed messages in a conversation.
	maxOpen = 32
	// maxChunkBytes limits the text of an AnswerChunk, and maxTextPage that of a Text response. JSON escaping can make
	// them six times larger.
	maxChunkBytes, maxTextPage = 4 << 10, 12 << 10
	// maxAnswerTime limits the duration of a streamed message. It matches Easemob's limit.
	maxAnswerTime = 30 * time.Minute
	// checkInterval is how often a streamed message is checked for a stall. At this interval, one timer for each has a
	// negligible cost.
	checkInterval = 10 * time.Second
	// threadSignalInterval keeps a thread's readers well below their request rate limit.
	threadSignalInterval = 250 * time.Millisecond
	// partBytes is the size of an AnswerPart.
	partBytes = 4 << 10
)

const (
	byAssistant = pb.OpenAnswerItem_WRITER_UNSPECIFIED
	byKey       = pb.OpenAnswerItem_SERVER_KEY
	byBot       = pb.OpenAnswerItem_BOT
)

var (
	openAnswers = entity.TableBy[pb.OpenAnswerKey]()
	parts       = entity.TableBy[pb.AnswerPartKey]()
	receipts    = entity.TableBy[pb.AnswerReceiptKey]()
)

// listOpenAnswers returns the open answers whose message the caller will be able to read.
func listOpenAnswers(v *entity.View, _ *pb.OpenAnswersRequest) (*pb.OpenAnswersResponse, error) {
	me, err := conversation.RequireChatMember(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.OpenAnswersResponse{}
	scope := v.ReadScope(v.Caller())
	for key, a := range openAnswers.Scan(v, nil) {
		if isHidden(v, key.Seq) {
			continue
		}
		partial := partialOf(v, key.Seq, a)
		item := &pb.OpenAnswerItem{
			Question:  key.Seq,
			Assistant: a.Assistant,
			Attempt:   partial.Attempt,
			Length:    partial.Length,
			Writer:    a.Writer,
			Author:    a.Assistant,
			ReplyTo:   key.Seq,
			CanStop:   mayStop(v, me, a) && a.Ending == 0,
			ToolCalls: toolCallsFor(v, key.Seq, me),
		}
		if a.Writer != byAssistant {
			item.ReplyTo = a.ReplyTo
			if started := v.Event(key.Seq); started != nil { // It names the writer only if the message will.
				item.Author = started.By
			}
		}
		if a.Asker != 0 && scope.Allows(item.ReplyTo) {
			item.Asker = conversation.Name(v, a.Asker)
		}
		resp.Answers = append(resp.Answers, item)
	}
	return resp, nil
}

// isHidden reports whether a thread hides a stream's writer from the caller.
func isHidden(v entity.Viewer, id uint64) bool {
	return conversation.IsThread(v) && !v.ReadScope(v.Caller()).Allows(id)
}

// partialOf returns the text so far of the current attempt.
func partialOf(v entity.Viewer, id uint64, a *pb.OpenAnswer) entity.PartialText {
	partial := entity.PartialTextOf(v, id)
	if a.Writer == byAssistant && partial.Attempt != a.Attempt {
		return entity.PartialText{Attempt: a.Attempt}
	}
	return partial
}

// readable checks that the caller can read the answer at seq. It returns the answer's row, or nil if it has ended.
func readable(v *entity.View, seq uint64) (*pb.OpenAnswer, error) {
	if _, err := conversation.RequireReader(v); err != nil {
		return nil, err
	}
	if a, ok := openAnswers.Get(v, pb.OpenAnswerKey{Seq: seq}); ok {
		if _, err := conversation.RequireChatMember(v); err == nil && !isHidden(v, seq) {
			return a, nil
		}
	}
	// The content is absent if the message was edited after the caller left.
	_, message, err := conversation.Message(v, seq)
	if err != nil || message.Generated == nil || message.Generated.Agent || message.Forwarded != nil || message.Content == nil {
		return nil, errAnswerNotFound.With(seq)
	}
	return nil, nil
}

func text(v *entity.View, req *pb.AnswerTextRequest) (*pb.AnswerTextResponse, error) {
	a, err := readable(v, req.Seq)
	if err != nil {
		return nil, err
	}
	resp := &pb.AnswerTextResponse{}
	if a != nil {
		partial := partialOf(v, req.Seq, a)
		resp.Attempt = max(1, partial.Attempt)
		resp.Entities = partial.Entities
	}
	var rest string
	resp.Offset, rest = textFrom(textAt(v, req.Seq), req.Offset)
	resp.Text = entity.Truncate(rest, maxTextPage)
	resp.More = len(resp.Text) < len(rest)
	return resp, nil
}

// textAt returns the whole text of the open or finished answer at seq.
func textAt(v entity.Viewer, seq uint64) string {
	if a, ok := openAnswers.Get(v, pb.OpenAnswerKey{Seq: seq}); ok {
		return partialOf(v, seq, a).Text
	}
	var whole strings.Builder
	for _, part := range parts.Scan(v, pb.AnswerPartBySeq(seq)) {
		whole.WriteString(part.Text)
	}
	if whole.Len() == 0 {
		return conversation.PlainText(v.Event(seq).Body.(*pb.MessageSent).Content)
	}
	return whole.String()
}

// textFrom returns the rest of text from the last character boundary at or before offset, and that boundary. Both
// offsets are in UTF-16 code units.
func textFrom(text string, offset uint32) (start uint32, rest string) {
	for i, r := range text {
		next := start + uint32(utf16.RuneLen(r))
		if next > offset {
			return start, text[i:]
		}
		start = next
	}
	return start, ""
}

func stop(tx *entity.Tx, req *pb.StopAnswerRequest) (*pb.StopAnswerResponse, error) {
	me, err := conversation.RequireChatMember(tx)
	if err != nil {
		return nil, err
	}
	a, ok := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: req.Question})
	switch {
	case !ok, isHidden(tx, req.Question):
	case !mayStop(tx, me, a):
		return nil, errCannotStopAnswer
	case a.Writer == byKey:
		endStream(tx, req.Question, pb.Generated_STOPPED)
	case a.Writer == byBot:
		stopDraft(tx, req.Question)
	case checkOpen(tx, req.Question):
		return &pb.StopAnswerResponse{Seq: end(tx, req.Question, pb.Generated_STOPPED, "")}, nil
	}
	return &pb.StopAnswerResponse{}, nil
}

func mayStop(v entity.Viewer, me *pb.Member, a *pb.OpenAnswer) bool {
	switch {
	case a.Writer == byBot && !a.CanStop:
		return false
	case a.Asker == 0:
		return conversation.Can(v, me, pb.Right_SEND)
	}
	return a.Asker == me.Number || conversation.Can(v, me, pb.Right_DELETE_MESSAGES)
}

func retryStalled(tx *entity.Tx, req *pb.RetryStalledRequest) (*pb.RetryStalledResponse, error) {
	a, ok := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: req.Question})
	switch {
	case !ok:
	case a.Writer == byAssistant:
		checkAnswer(tx, req.Question)
	default:
		checkStream(tx, req.Question)
	}
	if a, ok := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: req.Question}); ok {
		repeatText(tx, req.Question, partialOf(tx, req.Question, a))
	}
	return &pb.RetryStalledResponse{}, nil
}

// repeatText signals the whole text to no client, for the nodes that have missed a chunk.
func repeatText(tx *entity.Tx, id uint64, partial entity.PartialText) {
	if partial.Text == "" {
		return
	}
	tx.SignalAnonymous(nil, &pb.AnswerChunk{Question: id, Attempt: partial.Attempt, Text: partial.Text, Entities: partial.Entities})
	if conversation.IsThread(tx) {
		tx.SignalSubscribers(&pb.AnswerChunk{Question: id, Attempt: partial.Attempt, Offset: partial.Length})
	}
}

func scheduleCheck(tx *entity.Tx, id uint64, after time.Duration) {
	tx.TellAtAnonymous(pb.OpenAnswerKey{Seq: id}.AppendTo(nil), tx.Now().Add(after), &pb.RetryStalledRequest{Question: id})
}

// since returns the distance from a Unix millisecond to now. The clock may have been set back.
func since(v entity.Viewer, at int64) time.Duration { return v.Now().Sub(time.UnixMilli(at)).Abs() }

func isOverdue(v entity.Viewer, a *pb.OpenAnswer) bool {
	return since(v, a.AskedAt) >= maxAnswerTime*time.Duration(max(1, v.Policy().ClockSpeed))
}

// supportsStreams reports whether the conversation is a chat or one of its threads.
func supportsStreams(v entity.Viewer) bool {
	switch conversation.Of(v).GetType() {
	case pb.Conversation_DIRECT, pb.Conversation_GROUP, pb.Conversation_CHANNEL:
		return true
	}
	return conversation.IsChatThread(v)
}

// signalText appends more to the partial text, and sends it to the readers. It sends one chunk even if more is empty.
//
// A thread has no audience, and its subscribers may have lost access. They therefore get only the new length, and
// fetch the text with a query that checks their access. That happens once per threadSignalInterval.
func signalText(tx *entity.Tx, id uint64, partial entity.PartialText, more string, entities []*pb.TextEntity) {
	offset := partial.Length
	for first := true; first || more != ""; first = false {
		chunk := &pb.AnswerChunk{Question: id, Attempt: partial.Attempt, Offset: offset, Text: entity.Truncate(more, maxChunkBytes)}
		more = more[len(chunk.Text):]
		offset += uint32(conversation.UTF16Units(chunk.Text))
		if more == "" && chunk.Text != "" {
			chunk.Entities = entities
		}
		tx.Signal(chunk)
	}
	if conversation.IsThread(tx) && !tx.Now().Truncate(threadSignalInterval).Equal(time.UnixMilli(partial.At).Truncate(threadSignalInterval)) {
		tx.SignalSubscribers(&pb.AnswerChunk{Question: id, Attempt: partial.Attempt, Offset: offset})
	}
}

// generatedID returns the Generated.id of the answer with the given ID.
func generatedID(tx *entity.Tx, id uint64) string {
	return hex.EncodeToString(tx.KeyedHash("generated", strconv.FormatUint(tx.Self().ID, 10), strconv.FormatUint(id, 10))[:8])
}

// storeParts stores the whole text of the answer at seq, which is exported for the member with the number owner. A
// message must let its dialog fit in a frame, so it cannot hold a long answer.
func storeParts(tx *entity.Tx, seq uint64, text string, owner uint32) {
	for key := (pb.AnswerPartKey{Seq: seq}); text != ""; {
		part := entity.Truncate(text, partBytes)
		parts.Put(tx, key, &pb.AnswerPart{Text: part, Asker: owner})
		text = text[len(part):]
		key.Offset += uint32(conversation.UTF16Units(part))
	}
}

// closeAnswer ends a streamed message. answer is the seq of its message, or 0.
func closeAnswer(tx *entity.Tx, question, answer uint64) {
	key := pb.OpenAnswerKey{Seq: question}
	openAnswers.Delete(tx, key)
	forget(tx, question)
	tx.CancelTimer(key.AppendTo(nil), &pb.RetryStalledRequest{})
	tx.EmitAnonymous(&pb.AnswerEnded{Question: question, Answer: answer})
}

// forget deletes the text and the receipt that are stored under a seq. An answer that was open in an earlier release
// has text under its question's seq.
func forget(tx *entity.Tx, seq uint64) {
	if key := (pb.AnswerReceiptKey{Seq: seq}); receipts.Has(tx, key) {
		receipts.Delete(tx, key)
	}
	if parts.Has(tx, pb.AnswerPartKey{Seq: seq}) {
		parts.DeleteAll(tx, pb.AnswerPartBySeq(seq))
	}
}
