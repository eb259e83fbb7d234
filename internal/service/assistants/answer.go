package assistants

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/llm"
	"kith.example/internal/llm/moderation"
	"kith.example/internal/workgroup"
)

const (
	// Answer text is sent in chunks: every pieceEvery, which is frequent enough to look smooth, or as
	// soon as pieceBytes are buffered. pieceBytes is also the maximum chunk size.
	pieceEvery, pieceBytes = 100 * time.Millisecond, 4 << 10
	// After a transient provider error, the backoff is retryPause times the attempt number, or the
	// provider's Retry-After if that is longer. It is capped at longestPause.
	retryPause, longestPause = 500 * time.Millisecond, 10 * time.Second
	// maxPromptBuilds limits how many times one attempt builds its prompt. The prompt is rebuilt after each
	// moderation check (see compose).
	maxPromptBuilds = 4
)

// errOver aborts an attempt when the conversation has already closed the answer.
var errOver = errors.New("the answer has ended")

// errGone stops moderation retries when the text under review is edited or deleted.
var errGone = errors.New("the text under review was changed or deleted")

// An answer generates the response to one question in a conversation. It is owned by one goroutine, except
// that stream hands the text buffer to a second goroutine while the model runs.
type answer struct {
	*Pipeline // nil before the first attempt
	w         *Worker
	in        entity.Ref
	question  uint64
	changed   <-chan struct{} // signals that a tool call may have been decided

	begun        *pb.BeginAnswerResponse      // the current attempt
	asked        *pb.AssistantHistoryResponse // the question and chat history, as last fetched
	quotesOthers bool                         // the answer may quote other users' messages

	passed    string                // the questionText that moderation last approved
	passedOwn map[string]bool       // whether moderation approved each of the asker's quoted messages; nil until reviewed
	picks     *pb.RecommendResponse // cached per attempt, because each request counts toward a daily quota

	text    strings.Builder // approved text of the current attempt
	written int             // bytes of text already sent to the conversation
	offset  int             // length of the sent text in UTF-16 code units
	wroteAt time.Time
}

// run generates the answer, retrying after transient provider errors. After an internal error it returns
// early, and the conversation requests the answer again later.
func (a *answer) run(ctx context.Context) {
	for a.begin(ctx) {
		ending, err := a.attempt(ctx)
		var failure *llm.ProviderError
		if errors.As(err, &failure) {
			a.w.deps.Log.Warn("model request failed", "assistant", a.Assistant.Item.UserId, "error", failure, "attempt", a.begun.Attempt)
			if failure.Transient && !a.begun.Last {
				workgroup.Sleep(ctx, min(max(failure.RetryAfter, retryPause*time.Duration(a.begun.Attempt)), longestPause))
				continue
			}
			ending = pb.Generated_FAILED
			err = nil
		}
		if err == nil {
			err = a.write(ctx, ending)
		}
		if err == nil {
			a.Outcome.Ending = ending
			break
		}
		if !errors.Is(err, errOver) && ctx.Err() == nil {
			a.w.deps.Log.Warn("answer failed, will retry", "error", err)
			return
		}
	}
	a.complete()
}

// begin starts a new attempt. It returns false if the answer is closed or the attempt cannot be started.
func (a *answer) begin(ctx context.Context) bool {
	if ctx.Err() != nil {
		return false
	}
	begun, err := call[*pb.BeginAnswerResponse](ctx, a.w, entity.Caller{Tenant: a.in.Tenant}, &pb.BeginAnswerRequest{
		ConversationId: a.in.ID,
		Question:       a.question,
	})
	if err != nil || begun.Attempt == 0 {
		return false
	}
	a.begun = begun
	a.passedOwn = nil
	a.picks = nil
	a.written = 0
	a.offset = 0
	a.text.Reset()
	if assistant := a.w.Assistant(a.in.Tenant, begun.Assistant); a.Pipeline == nil && assistant != nil {
		asker := entity.UserCaller(a.in.Tenant, begun.Asker, "")
		// Use the worker's context, because an admitted question must be completed even if its answer is
		// canceled.
		a.Pipeline = a.w.NewPipeline(assistant, asker, func(req proto.Message) (proto.Message, error) {
			return call[proto.Message](a.w.workers.Context(), a.w, asker, req)
		})
	}
	return a.Pipeline != nil
}

// attempt tries once to generate the answer, and returns its ending.
func (a *answer) attempt(ctx context.Context) (pb.Generated_Ending, error) {
	ending, err := a.Admit(&pb.AdmitQuestionRequest{ConversationId: a.in.ID, Question: a.question, InGroup: a.begun.InGroup})
	if ending == 0 && err == nil {
		ending, err = a.reviewQuestion(ctx) // Review before waiting for a slot, so that rejections are immediate.
	}
	if ending != 0 || err != nil && !errors.Is(err, errGone) {
		return refused(ending, err)
	}
	tools, hasAllTools := a.w.offeredTools(ctx, a.in.Tenant, a.Assistant)
	loop := &toolLoop{answer: a, tools: tools, bytesLeft: a.Assistant.Context()}
	if loop.leave, err = a.Acquire(ctx); err != nil {
		return 0, err
	}
	defer loop.release()
	p, ending, err := a.compose(ctx)
	if p == nil {
		return refused(ending, err)
	}
	request := p.request(len(tools) > 0, hasAllTools)
	if err := a.RecordDisclosure(request.Messages); err != nil {
		return refused(a.Ending(moderation.Verdict{}, llm.Result{}, err))
	}
	if err := a.tell(ctx, &pb.WriteAnswerRequest{Receipt: a.Receipt}); err != nil { // Store the receipt before sending data to the model.
		return 0, err
	}
	a.quotesOthers = len(a.Receipt.Grants)+len(a.Receipt.Sources) > 0 || a.Receipt.Forwarded
	return a.stream(ctx, loop, request)
}

// refused converts a permanent error from a call made on the asker's behalf into the ending REFUSED. Other
// results pass through unchanged.
func refused(ending pb.Generated_Ending, err error) (pb.Generated_Ending, error) {
	if isRefusal(err) {
		return pb.Generated_REFUSED, nil
	}
	return ending, err
}

func isRefusal(err error) bool {
	var e *entity.Error
	return errors.As(err, &e) && (e.Code == entity.NotFound || e.Code == entity.Denied || e.Code == entity.Unauthorized || e.Code == entity.Unsupported)
}

// compose builds the prompt and moderates the asker's text in it. Moderation can take minutes, during
// which messages can change, so compose rebuilds the prompt until it needs no further review.
func (a *answer) compose(ctx context.Context) (_ *prompt, ending pb.Generated_Ending, err error) {
	for range maxPromptBuilds {
		var p *prompt
		switch p, err = a.readAll(); {
		case err != nil:
		case questionText(p.history) != a.passed:
			ending, err = a.reviewQuestion(ctx)
		case len(p.own) > 0 && a.passedOwn == nil:
			ending, err = a.reviewOwn(ctx, p.own)
		default:
			return p, 0, nil
		}
		if ending != 0 || err != nil && !errors.Is(err, errGone) {
			return nil, ending, err
		}
	}
	return nil, pb.Generated_FAILED, nil
}

func (a *answer) readAll() (*prompt, error) {
	if err := a.readHistory(); err != nil {
		return nil, err
	}
	return a.buildPrompt(a.asked)
}

func (a *answer) readHistory() (err error) {
	a.asked, err = Call[*pb.AssistantHistoryResponse](a.As, &pb.AssistantHistoryRequest{ConversationId: a.in.ID, Question: a.question})
	return err
}

// questionText joins the question with any messages that the asker forwarded as context.
func questionText(history *pb.AssistantHistoryResponse) string {
	return strings.Join(append(slices.Clone(history.Forwarded), history.Question), "\n")
}

// reviewQuestion fetches and moderates the question. It returns a nonzero ending if the question is
// rejected.
func (a *answer) reviewQuestion(ctx context.Context) (pb.Generated_Ending, error) {
	if err := a.readHistory(); err != nil {
		return 0, err
	}
	text := questionText(a.asked)
	if names := a.Receipt.Reviewers; len(names) > 0 && a.begun.Attempt == 1 && !a.forbids(text) {
		// Record the reviewers now, because they receive the question even if the model never does.
		if err := a.tell(ctx, &pb.WriteAnswerRequest{Receipt: &pb.AnswerReceipt{Reviewers: names}}); err != nil {
			return 0, err
		}
	}
	ending, err := a.Review(ctx, text, func() error {
		if err := a.readHistory(); err != nil || questionText(a.asked) == text {
			return err
		}
		return errGone
	})
	if ending == 0 && err == nil {
		a.passed = text
	}
	return ending, err
}

// reviewOwn moderates the asker's own quoted messages as one text. Otherwise, a user could bypass
// moderation by writing a question in another chat and referring to it. Other users' messages are not sent
// to remote reviewers, because their consent covers only the model.
func (a *answer) reviewOwn(ctx context.Context, own []string) (pb.Generated_Ending, error) {
	verdict, err := a.Reviewer.WithPrecondition(func() error {
		now, err := a.readAll()
		if err == nil && slices.ContainsFunc(own, func(text string) bool { return !slices.Contains(now.own, text) }) {
			return errGone
		}
		return err
	}).Question(ctx, strings.Join(own, "\n"), a.Strict)
	if err != nil {
		return a.Ending(moderation.Verdict{}, llm.Result{}, err)
	}
	a.passedOwn = map[string]bool{}
	for _, text := range own {
		a.passedOwn[text] = !verdict.Blocked
	}
	return 0, nil
}

// stream calls the model and moderates its output. A separate goroutine sends the approved text, so that
// it is flushed even while the model is stalled.
func (a *answer) stream(ctx context.Context, loop *toolLoop, request llm.Request) (ending pb.Generated_Ending, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	pieces := make(chan string)
	carried := make(chan error, 1)
	go func() { // Exits when pieces is closed.
		err := a.w.workers.Try(func() error { return a.flushPeriodically(ctx, pieces) })
		cancel(err)
		carried <- err
	}()
	defer func() {
		close(pieces)
		if failed := <-carried; failed != nil {
			ending = 0
			err = failed
		}
	}()
	var result llm.Result
	verdict, err := a.Reviewer.Answer(ctx, a.Strict, func(write func(string) error) (err error) {
		result, err = loop.run(ctx, request, write)
		return err
	}, func(text string) error {
		select {
		case pieces <- text:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
	if loop.verdict.Blocked {
		verdict = loop.verdict
	}
	if errors.Is(err, errToolLoop) && !verdict.Blocked {
		return pb.Generated_FAILED, nil
	}
	return a.Ending(verdict, result, err)
}

// flushPeriodically buffers text from pieces and sends it every pieceEvery. Text that is still buffered
// when the channel closes is sent later, together with the ending.
func (a *answer) flushPeriodically(ctx context.Context, pieces <-chan string) error {
	due := time.NewTimer(pieceEvery)
	defer due.Stop()
	for due.Stop(); ; {
		select {
		case <-due.C:
		case text, more := <-pieces:
			if !more {
				return nil
			}
			a.text.WriteString(text)
			if wait := pieceEvery - time.Since(a.wroteAt); wait > 0 && a.text.Len()-a.written < pieceBytes {
				due.Reset(wait)
				continue
			}
			due.Stop()
		}
		if err := a.write(ctx, pb.Generated_ENDING_UNSPECIFIED); err != nil {
			return err
		}
	}
}

// write sends the unwritten text to the conversation. If ending is set, it also closes the answer.
func (a *answer) write(ctx context.Context, ending pb.Generated_Ending) error {
	if ending > pb.Generated_FAILED { // These endings discard the text.
		a.text.Reset()
		a.written = 0
	}
	for last := false; !last; {
		req := &pb.WriteAnswerRequest{Offset: uint32(a.offset), Text: entity.Truncate(a.text.String()[a.written:], pieceBytes)}
		last = a.written+len(req.Text) == a.text.Len()
		if last && ending != pb.Generated_ENDING_UNSPECIFIED {
			req.Ending = ending
			ctx = a.w.workers.Context() // The AnswerEnded event could cancel ctx before the reply arrives.
		}
		if err := a.tell(ctx, req); err != nil {
			return err
		}
		a.written += len(req.Text)
		a.offset += conversation.UTF16Units(req.Text)
		a.wroteAt = time.Now()
	}
	return nil
}

func (a *answer) tell(ctx context.Context, req *pb.WriteAnswerRequest) error {
	req.ConversationId = a.in.ID
	req.Question = a.question
	req.Attempt = a.begun.Attempt
	req.Care = a.Care
	resp, err := call[*pb.WriteAnswerResponse](ctx, a.w, entity.Caller{Tenant: a.in.Tenant}, req)
	if err == nil && resp.Over {
		return errOver
	}
	return err
}

// complete stores the outcome of a finished answer in the asker's usage record.
func (a *answer) complete() {
	if a.Pipeline == nil || a.w.workers.Context().Err() != nil {
		return
	}
	if a.Outcome.Ending == 0 { // Fetch the ending from the conversation. If the answer is still open, it will be retried.
		said, _ := call[*pb.AnswerEndingResponse](
			a.w.workers.Context(),
			a.w,
			entity.Caller{Tenant: a.in.Tenant},
			&pb.AnswerEndingRequest{ConversationId: a.in.ID, Question: a.question},
		)
		a.Outcome.Ending = said.GetEnding()
		if a.Outcome.Ending == 0 {
			return
		}
	}
	var texts *pb.UseTexts
	if a.asked != nil && !a.asked.Ephemeral {
		texts = (&pb.UseTexts{Question: a.asked.Question})
		if !a.quotesOthers && a.Outcome.Ending <= pb.Generated_FAILED {
			texts.Answer = entity.Truncate(a.text.String(), pieceBytes)
		}
	}
	a.Complete(texts)
}
