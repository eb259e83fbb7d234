package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Assistant returns a test assistant that supports every grant scope, for use in a policy.
func Assistant(name string) *pb.AssistantItem {
	return &pb.AssistantItem{
		UserId: entity.AssistantPrefix + name, Name: name, Model: "small", Provider: "Models Ltd",
		Scopes: []pb.Grant_Scope{pb.Grant_CONVERSATION, pb.Grant_MESSAGES, pb.Grant_TAGS, pb.Grant_AREA, pb.Grant_RECOMMENDATIONS},
	}
}

// The driver acts as an unreliable version of the consumer that calls the language model: it duplicates,
// drops and delays chunks, and restarts answers. The oracle independently determines which messages are
// questions and what each answer's text must be.

// assistant is the user ID of the assistant in both tenants.
const assistant = entity.AssistantPrefix + "ask"

// A question is a message to the assistant, with its answer so far.
type question struct {
	asker           string
	attempt         uint32
	text            string // acknowledged chunks of the current attempt
	answer          uint64 // seq of the answer message, or zero
	ended           bool
	interrupted     bool // a new Core may have lost the text of the current attempt, which is only in memory
	plannedAttempts int
}

// A usageRecord identifies the usage entry of a question that was admitted.
type usageRecord struct {
	asker entity.Caller
	use   uint64
}

// maxPlannedAttempts is the number of attempts that the driver plans for one question. It is one more than the server allows.
const maxPlannedAttempts = 4

// planQuestion plans a question to the assistant, in a direct conversation or a group.
func (d *driver) planQuestion() {
	d.conv = nil
	who := d.caller(false)
	in := d.w.directWithAssistant(who)
	first := d.ownCall(who, &pb.OpenDirectRequest{UserId: assistant})
	if owner, id, ok := d.chooseOwned(); ok && !d.conv.channel && !d.conv.posts.tribe && d.oneIn(2) {
		who = d.caller(false)
		in = id
		first = d.ownCall(userCaller(d.conv.ref.Tenant, owner), &pb.InviteRequest{ConversationId: id, UserIds: []string{assistant}})
	}
	d.planned = append(d.planned, first,
		d.ownCall(who, &pb.GiveConsentRequest{Purpose: d.pick("assistants", "assistants", "improve_assistants"), Version: 1}),
		nil,
		d.ownCall(who, &pb.GrantRequest{
			Assistant:      assistant,
			Scope:          pb.Grant_CONVERSATION,
			ConversationId: cmp.Or(d.viaConversationID(), in),
			Seconds:        ttlSeconds[d.w.rng.IntN(len(ttlSeconds))],
		}))
	for range 1 + d.w.rng.IntN(2) {
		asks := pb.TextContent(d.newChunk())
		asks.GetText().Entities = []*pb.TextEntity{{Type: "mention", Length: 1, Value: assistant}}
		d.planned = append(d.planned, d.ownCall(who, &pb.SendRequest{ConversationId: in, Content: asks}))
	}
	d.pause()
}

func (w *world) directWithAssistant(who entity.Caller) uint64 {
	c, _ := w.reg.NewInternalCall(who, &pb.OpenDirectRequest{UserId: assistant}) // The assistant's ID is always valid.
	return c.To.ID
}

func userCaller(t entity.Tenant, user string) entity.Caller {
	return entity.UserCaller(t, user, devices[0])
}

// planAnswer plans an attempt to answer an open question. If there is none, it completes the open usage
// records.
func (d *driver) planAnswer() {
	o := d.w.check.oracle
	for _, t := range slices.SortedFunc(maps.Values(o.conversations), byRef) {
		for _, seq := range t.openQuestions() {
			if q := t.questions[seq]; q.plannedAttempts < maxPlannedAttempts {
				q.plannedAttempts = q.plannedAttempts + 1
				d.conv = t
				d.planAnswerAttempt(seq, q)
				return
			}
		}
	}
	for _, a := range o.openUsage {
		d.planned = append(d.planned, d.settleCall(a, "what?"))
	}
	o.openUsage = nil
}

func (d *driver) settleCall(a usageRecord, text string) *entity.Call {
	return d.ownCall(a.asker, &pb.RecordOutcomeRequest{
		Use:     a.use,
		Outcome: &pb.AssistantUse{Ending: pb.Generated_COMPLETE},
		Texts:   &pb.UseTexts{Question: text, Answer: text},
	})
}

// planAnswerAttempt plans the consumer's calls for one attempt, interleaved with user actions.
func (d *driver) planAnswerAttempt(seq uint64, q *question) {
	tenant := d.conv.ref.Tenant
	id := d.conv.ref.ID
	server := entity.Caller{Tenant: tenant}
	asker := userCaller(tenant, q.asker)
	d.planned = append(d.planned, d.ownCall(server, &pb.BeginAnswerRequest{ConversationId: id, Question: seq}),
		d.ownCall(asker, &pb.AdmitQuestionRequest{Assistant: assistant, ConversationId: id, Question: seq, InGroup: d.conv.group}),
		d.ownCall(asker, &pb.AssistantHistoryRequest{ConversationId: id, Question: seq}))
	next := &pb.WriteAnswerRequest{ConversationId: id, Question: seq, Attempt: q.attempt + 1, Receipt: &pb.AnswerReceipt{Model: "small"}}
	for left := d.w.rng.IntN(3); left >= 0; left-- {
		next.Text = d.newChunk()
		if d.oneIn(8) {
			next.Text = strings.Repeat("👍", 3000) + next.Text // Exceeds the message size limit.
		}
		if left == 0 {
			d.planDuringAnswer(asker, seq)
			next.Ending = []pb.Generated_Ending{0, pb.Generated_COMPLETE, pb.Generated_COMPLETE, pb.Generated_SILENT, pb.Generated_BLOCKED}[d.w.rng.IntN(5)]
		}
		if !d.oneIn(12) {
			d.planned = append(d.planned, d.ownCall(server, proto.CloneOf(next)))
		}
		if d.oneIn(3) { // Send a duplicate chunk, or a stale one from the previous attempt.
			late := proto.CloneOf(next)
			late.Attempt -= d.w.rng.Uint32N(2)
			d.planned = append(d.planned, d.ownCall(server, late))
		}
		next.Offset = next.Offset + utf16Len(next.Text)
		next.Receipt = nil
	}
	d.pause()
	at := []uint64{seq, d.w.check.oracle.logs[d.conv.ref] + 1}[d.w.rng.IntN(2)] // The answer is usually the next event.
	d.planned = append(d.planned, d.ownCall(d.caller(false), &pb.AnswerTextRequest{ConversationId: id, Seq: at, Offset: d.w.rng.Uint32N(2) * 1000}))
}

// planDuringAnswer plans a random user action while an answer is streaming.
func (d *driver) planDuringAnswer(asker entity.Caller, seq uint64) {
	id := d.conv.ref.ID
	other := d.caller(false)
	calls := []*entity.Call{
		d.ownCall(asker, &pb.StopAnswerRequest{ConversationId: id, Question: seq}),
		d.ownCall(other, &pb.StopAnswerRequest{ConversationId: id, Question: seq}),
		d.ownCall(asker, &pb.RevokeRequest{ConversationId: id, Seq: seq}),
		d.ownCall(asker, &pb.DeleteRequest{ConversationId: id, Seqs: []uint64{seq}}),
		d.ownCall(asker, &pb.WithdrawConsentRequest{Purpose: "assistants"}),
		d.ownCall(asker, &pb.RevokeGrantRequest{Id: d.w.check.oracle.logs[asker.Ref()]}), // A grant's ID is the seq of its event.
		d.ownCall(userCaller(asker.Tenant, d.conv.owner()), &pb.RemoveRequest{ConversationId: id, UserId: d.pick(asker.User, assistant)}),
		d.ownCall(other, &pb.OpenAnswersRequest{ConversationId: id}),
		d.ownCall(other, &pb.AnswerTextRequest{ConversationId: id, Seq: seq}),
		d.ownCall(asker, &pb.AnswerReceiptRequest{ConversationId: id, Seq: seq}),
	}
	d.planned = append(d.planned, nil, calls[d.w.rng.IntN(len(calls))])
	if d.oneIn(2) {
		d.pause()
	}
}

// planModelRead plans two reads of a conversation for a language model, each on behalf of a random user.
func (d *driver) planModelRead() {
	if !d.choose(d.conversations()) {
		return
	}
	id := d.conv.ref.ID
	d.planned = append(d.planned,
		d.ownCall(d.caller(false), &pb.ReadPassagesRequest{ConversationId: id, ForAll: d.oneIn(4), Comments: d.conv.hasPosts() && d.oneIn(2)}),
		d.ownCall(d.caller(d.oneIn(2)), &pb.ReadPassagesRequest{ConversationId: id, Seqs: []uint64{d.seq(), d.seq(), d.seq(), d.conv.lastMarked("")}}))
}

// newChunk returns unique text that matches markerPattern.
func (d *driver) newChunk() string {
	d.nonce++
	return fmt.Sprintf("word%d\n%s", d.nonce, d.pick("", "👍"))
}

func utf16Len(text string) uint32 { return uint32(len(utf16.Encode([]rune(text)))) }

// openQuestions returns the questions whose answers have not ended, the oldest first.
func (t *conversationModel) openQuestions() []uint64 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.questions)), func(seq uint64) bool { return t.questions[seq].ended })
}

// recordAssistantCall records a call by the answer consumer. It runs before that call's events are
// recorded.
func (o *oracle) recordAssistantCall(c *entity.Call, reply proto.Message) {
	switch req := c.Req.(type) {
	case *pb.AdmitQuestionRequest:
		if a := (usageRecord{c.Caller, reply.(*pb.AdmitQuestionResponse).Use}); a.use != 0 && !slices.Contains(o.openUsage, a) {
			o.openUsage = append(o.openUsage, a)
		}
	case *pb.BeginAnswerRequest:
		switch q, attempt := o.conversation(c.To).questions[req.Question], reply.(*pb.BeginAnswerResponse).Attempt; {
		case attempt == 0:
		case q.ended || attempt != q.attempt+1:
			o.w.fail("%s: attempt %d at the answer to %d begins after attempt %d; it has ended: %v", c.To, attempt, req.Question, q.attempt, q.ended)
		default:
			q.attempt = attempt
			q.interrupted = false
			q.text = ""
		}
	case *pb.WriteAnswerRequest:
		switch q := o.conversation(c.To).questions[req.Question]; {
		case reply.(*pb.WriteAnswerResponse).Over:
		case q.ended || req.Attempt != q.attempt:
			o.w.fail("%s: attempt %d has written to the answer to %d, which is at attempt %d; it has ended: %v",
				c.To, req.Attempt, req.Question, q.attempt, q.ended)
		case req.Offset == utf16Len(q.text):
			q.text += req.Text
		}
	}
}

// interruptAnswers records that a new Core has started.
func (w *world) interruptAnswers() {
	if w.check == nil {
		return
	}
	for _, t := range w.check.oracle.conversations {
		for _, seq := range t.openQuestions() {
			t.questions[seq].interrupted = true
		}
	}
}

// recordAssistantEvent records new questions and checks that answers end correctly.
func (o *oracle) recordAssistantEvent(t *conversationModel, e *entity.Event, body proto.Message) {
	problem := ""
	switch b := body.(type) {
	case *pb.MessageSent:
		if e.By == assistant {
			problem = t.recordAnswer(e.Seq, b)
		} else if t.asksAssistant(b) {
			t.questions[e.Seq] = &question{asker: e.By}
		}
	case *pb.AnswerPending:
		if q := t.questions[b.Question]; q == nil || q.ended {
			problem = "the question is not open"
		}
	case *pb.AnswerEnded:
		switch q := t.questions[b.Question]; {
		case q == nil || q.ended || q.answer != b.Answer:
			problem = "the question is not open, or has a different answer"
		case b.Answer == 0 && t.needsAnswer(b.Question):
			problem = "the question ended without an answer, but still needs one"
		default:
			q.ended = true
		}
	}
	if problem != "" {
		o.w.fail("%s: event %d (%s %.200v): %s", t.ref, e.Seq, e.Type.Name, fmt.Sprint(body), problem)
	}
}

func (t *conversationModel) asksAssistant(m *pb.MessageSent) bool {
	text := m.Content.GetText()
	named := slices.ContainsFunc(text.GetEntities(), func(e *pb.TextEntity) bool { return e.Type == "mention" && e.Value == assistant })
	if replied := t.messages[m.ReplyTo]; replied != nil && replied.by == assistant {
		c := m.Content
		named = named || text != nil || c.GetImage().GetCaption()+c.GetVideo().GetCaption()+c.GetFile().GetCaption()+c.GetAlbum().GetCaption() != ""
	}
	return m.Forwarded == nil && !m.System && (named || !t.group) && t.mayWrite(assistant, nil)
}

// needsAnswer reports whether a question is still to be answered.
func (t *conversationModel) needsAnswer(seq uint64) bool {
	return t.exists(seq) && t.isMember(t.questions[seq].asker) && t.mayWrite(assistant, nil)
}

// recordAnswer records and validates a message from the assistant. It returns a failure message or "".
func (t *conversationModel) recordAnswer(seq uint64, m *pb.MessageSent) string {
	q := t.questions[m.ReplyTo]
	shown := m.Content.GetText().GetText()
	switch {
	case q == nil || q.ended || q.answer != 0:
		return "the answer has no open question"
	case m.Generated == nil:
		return "the answer is not labeled as generated"
	case !t.needsAnswer(m.ReplyTo):
		return "the question or the asker has gone, or the assistant may not write"
	}
	q.answer = seq
	if m.Generated.Ending > pb.Generated_FAILED {
		q.text = ""
	}
	if q.interrupted {
		return ""
	}
	if q.text == "" && m.Generated.Notice && !markerPattern.MatchString(shown) {
		return ""
	}
	if m.Generated.Notice || !strings.HasPrefix(q.text, shown) || m.Generated.More != (shown != q.text) {
		return fmt.Sprintf("the text does not match the last attempt's chunks %.200q", q.text)
	}
	return ""
}

// checkAssistantReply validates a reply that contains answers or passages for a language model. It returns
// a failure message or "".
func (t *conversationModel) checkAssistantReply(c *entity.Call, reply proto.Message) string {
	switch reply := reply.(type) {
	case *pb.OpenAnswersResponse:
		if !slices.EqualFunc(reply.Answers, t.openQuestions(), func(a *pb.OpenAnswerItem, seq uint64) bool {
			q := t.questions[seq]
			return a.Question == seq && a.Attempt == q.attempt && (q.interrupted || a.Length <= utf16Len(q.text))
		}) {
			return fmt.Sprintf("wrong open questions or answer progress; want questions %v", t.openQuestions())
		}
	case *pb.AnswerTextResponse:
		return t.checkAnswerText(c.Caller.User, c.Req.(*pb.AnswerTextRequest), reply)
	case *pb.ReadPassagesResponse:
		for _, p := range reply.Passages {
			in := t
			if p.Thread != 0 {
				in = t.oracle.conversations[entity.Conversation(t.ref.Tenant, p.Thread)]
			}
			if problem := in.checkPassage(c.Caller.User, p); problem != "" {
				return fmt.Sprintf("message %d: %s", p.Seq, problem)
			}
		}
	}
	return ""
}

func (t *conversationModel) checkAnswerText(user string, req *pb.AnswerTextRequest, reply *pb.AnswerTextResponse) string {
	for seq, q := range t.questions {
		growing := seq == req.Seq && !q.ended && t.isMember(user)
		ended := q.answer == req.Seq && t.exists(req.Seq) && t.mayRead(user, req.Seq)
		if !growing && !ended {
			continue
		}
		if q.interrupted {
			return ""
		}
		whole := utf16.Encode([]rune(q.text))
		if ended && q.text == "" {
			whole = utf16.Encode([]rune(t.messages[req.Seq].content.GetText().GetText()))
		}
		rest := string(utf16.Decode(whole[min(int(reply.Offset), len(whole)):]))
		// A node may not have received the latest chunks of an open answer.
		if reply.Offset > req.Offset || !strings.HasPrefix(rest, reply.Text) || ended && reply.More != (rest != reply.Text) {
			return fmt.Sprintf("wrong text at this offset; want %.200q", rest)
		}
		return ""
	}
	return "not an answer that the user may read"
}

func (t *conversationModel) checkPassage(user string, p *pb.Passage) string {
	visits := !t.isMember(user) && t.mayReadPost(user, p.Seq) // A non-member reading a public post.
	if !visits && (!t.exists(p.Seq) || !t.mayRead(user, p.Seq) || t.visibleContent(user, p.Seq) == nil) {
		return "the user may not read the message"
	}
	raw, _ := proto.Marshal(t.messages[p.Seq].content) // The content has already been marshaled once.
	switch by := t.messages[p.Seq].by; {
	case !bytes.Contains(raw, []byte(markerPattern.FindString(p.Text))):
		return "the text does not match"
	case t.protectedFor(user) || t.timers.expiries[p.Seq].ttl != 0:
		return "the message is protected or has a TTL"
	case t.oracle.blocked[entity.User(t.ref.Tenant, by)][user]:
		return "the author has blocked the user"
	}
	return ""
}

// awaitAnswers checks that every open answer times out without the consumer. The timeout is 30 minutes, or
// up to twice that after a clock error.
func (d *driver) awaitAnswers() {
	for _, t := range slices.SortedFunc(maps.Values(d.w.check.oracle.conversations), byRef) {
		for waits := 0; len(t.openQuestions()) > 0 && d.w.failure == nil; waits++ {
			if waits == 2 {
				d.w.fail("%s: the answers to %v never end", t.ref, t.openQuestions())
			}
			d.w.advance(31 * time.Minute)
			d.settleAndCheck()
		}
	}
}

// writeCanaryQuestions makes a user ask two questions whose text and answers contain the canary. It leaves
// the second answer unfinished and returns its next chunk. The conversation must be erased with the user,
// even if the policy keeps erased users' messages.
func (d *driver) writeCanaryQuestions(who entity.Caller) (next *pb.WriteAnswerRequest) {
	id := d.w.directWithAssistant(who)
	server := entity.Caller{Tenant: who.Tenant}
	do := func(c *entity.Call) {
		d.w.check.submit(c)
		d.w.settle()
	}
	do(d.ownCall(who, &pb.OpenDirectRequest{UserId: assistant}))
	do(d.ownCall(who, &pb.GiveConsentRequest{Purpose: "assistants", Version: 1}))
	do(d.ownCall(who, &pb.GiveConsentRequest{Purpose: "improve_assistants", Version: 1}))
	for _, ending := range []pb.Generated_Ending{pb.Generated_COMPLETE, 0} {
		do(d.ownCall(who, &pb.SendRequest{ConversationId: id, Content: pb.TextContent(canary)}))
		seq := d.w.check.oracle.logs[entity.Conversation(who.Tenant, id)] - 1 // The last event is AnswerPending.
		do(d.ownCall(server, &pb.BeginAnswerRequest{ConversationId: id, Question: seq}))
		use := uint64(d.w.core.Now().UnixMilli())
		do(d.ownCall(who, &pb.AdmitQuestionRequest{Assistant: assistant, ConversationId: id, Question: seq}))
		do(d.settleCall(usageRecord{who, use}, canary))
		next = &pb.WriteAnswerRequest{
			ConversationId: id, Question: seq, Attempt: 1, Text: strings.Repeat(canary, 600), Ending: ending, Receipt: &pb.AnswerReceipt{Model: canary},
		}
		d.writeNextChunk(who.Tenant, next)
		d.w.settle()
	}
	return next
}

// writeNextChunk submits a chunk and advances next to the following chunk.
func (d *driver) writeNextChunk(t entity.Tenant, next *pb.WriteAnswerRequest) {
	d.w.check.submit(d.ownCall(entity.Caller{Tenant: t}, proto.CloneOf(next)))
	next.Offset = next.Offset + utf16Len(next.Text)
	next.Text = canary
}
