package assistants

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/llm"
	"kith/internal/llm/moderation"
	"kith/internal/workgroup"
)

const (
	// pieceEvery is the time between two pieces, each of which is a commit. 100 ms: people see text flow. A text of
	// pieceBytes is written sooner, and no piece has much more.
	pieceEvery, pieceBytes = 100 * time.Millisecond, 4 << 10
	// retryPause is the wait after a failure of the model, times the attempts so far. It may ask for up to longestPause.
	retryPause, longestPause = 500 * time.Millisecond, 10 * time.Second
	// maxReadings bounds how often one attempt reads what the model is shown. Each review is followed by another reading.
	maxReadings = 4
)

// errOver ends an attempt at an answer that has ended in its conversation.
var errOver = errors.New("the answer has ended")

// errGone ends the wait for a reviewer whose text has changed or gone.
var errGone = errors.New("what waits for a review has gone")

// An answer is the work on one question in a conversation. One goroutine has it, and lends its text to another: see stream.
type answer struct {
	*Pipeline // nil: no attempt has begun
	w         *Worker
	in        entity.Ref
	question  uint64

	begun    *pb.BeginAnswerResponse      // of the current attempt
	asked    *pb.AssistantHistoryResponse // as it was last read
	ofOthers bool                         // the answer may repeat what other people have written

	passed    string                // the question, with what was forwarded, as the reviewer has passed it
	passedOwn map[string]bool       // the same for the asker's own messages; nil: they were not reviewed yet
	picks     *pb.RecommendResponse // of this attempt: each request counts against a daily quota

	text    strings.Builder // of this attempt, as far as it was reviewed
	written int             // bytes of it that the conversation has
	offset  int             // the same in UTF-16 units
	wroteAt time.Time
}

// run makes attempts until the answer has ended, or the server fails. Then the conversation asks for it again.
func (a *answer) run(ctx context.Context) {
	for a.begin(ctx) {
		ending, err := a.attempt(ctx)
		var failure *llm.ProviderError
		if errors.As(err, &failure) {
			a.w.deps.Log.Warn("a model has failed", "assistant", a.Assistant.Item.UserId, "error", failure, "attempt", a.begun.Attempt)
			if failure.Transient && !a.begun.Last {
				workgroup.Sleep(ctx, min(max(failure.RetryAfter, retryPause*time.Duration(a.begun.Attempt)), longestPause))
				continue
			}
			ending, err = pb.Generated_FAILED, nil
		}
		if err == nil {
			err = a.write(ctx, ending)
		}
		if err == nil {
			a.Outcome.Ending = ending
			break
		}
		if !errors.Is(err, errOver) && ctx.Err() == nil {
			a.w.deps.Log.Warn("an answer is begun again later", "error", err)
			return
		}
	}
	a.complete()
}

// begin reports whether there is another attempt.
func (a *answer) begin(ctx context.Context) bool {
	if ctx.Err() != nil {
		return false
	}
	begun, err := call[*pb.BeginAnswerResponse](ctx, a.w, entity.Caller{Tenant: a.in.Tenant}, &pb.BeginAnswerRequest{ConversationId: a.in.ID, Question: a.question})
	if err != nil || begun.Attempt == 0 {
		return false
	}
	a.begun, a.passedOwn, a.picks, a.written, a.offset = begun, nil, nil, 0, 0
	a.text.Reset()
	if assistant := a.w.Assistant(a.in.Tenant, begun.Assistant); a.Pipeline == nil && assistant != nil {
		asker := entity.UserCaller(a.in.Tenant, begun.Asker, "")
		// Without the context of the answer, because a question that was admitted must be settled.
		a.Pipeline = a.w.NewPipeline(assistant, asker, func(req proto.Message) (proto.Message, error) {
			return call[proto.Message](a.w.workers.Context(), a.w, asker, req)
		})
	}
	return a.Pipeline != nil
}

// attempt returns how the answer ends.
func (a *answer) attempt(ctx context.Context) (pb.Generated_Ending, error) {
	ending, err := a.Admit(&pb.AdmitQuestionRequest{ConversationId: a.in.ID, Question: a.question, InGroup: a.begun.InGroup})
	if ending == 0 && err == nil {
		ending, err = a.reviewQuestion(ctx) // Before the wait, so that a refusal comes at once.
	}
	if ending != 0 || err != nil && !errors.Is(err, errGone) {
		return refused(ending, err)
	}
	leave, err := a.Acquire(ctx)
	if err != nil {
		return 0, err
	}
	defer leave()
	p, ending, err := a.compose(ctx)
	if p == nil {
		return refused(ending, err)
	}
	request := p.request()
	if err := a.RecordDisclosure(request.Messages); err != nil {
		return refused(a.Ending(moderation.Verdict{}, llm.Result{}, err))
	}
	if err := a.tell(ctx, &pb.WriteAnswerRequest{Receipt: a.Receipt}); err != nil { // Before any of it leaves.
		return 0, err
	}
	a.ofOthers = len(a.Receipt.Grants)+len(a.Receipt.Sources) > 0 || a.Receipt.Forwarded
	return a.stream(ctx, request)
}

// refused ends an answer if a call in the asker's name was refused for good.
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

// compose reads what the model is shown. A review can take minutes, so it returns only a reading that has needed none.
func (a *answer) compose(ctx context.Context) (_ *prompt, ending pb.Generated_Ending, err error) {
	for range maxReadings {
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

// questionText returns the question with the texts that were forwarded for it.
func questionText(history *pb.AssistantHistoryResponse) string {
	return strings.Join(append(slices.Clone(history.Forwarded), history.Question), "\n")
}

// reviewQuestion returns the ending of a question that must not go to the model, or 0.
func (a *answer) reviewQuestion(ctx context.Context) (pb.Generated_Ending, error) {
	if err := a.readHistory(); err != nil {
		return 0, err
	}
	text := questionText(a.asked)
	if names := a.Receipt.Reviewers; len(names) > 0 && a.begun.Attempt == 1 && !a.forbids(text) {
		// They get the question also if the model never does.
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

// reviewOwn has the asker's own messages reviewed, together, or they could write elsewhere what would not pass as a question,
// and point at it. Those of others do not go to remote reviewers: they have agreed to a model at most.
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

// stream asks the model. Another goroutine writes what the reviewer releases, so that it is shown also while the model pauses.
func (a *answer) stream(ctx context.Context, request llm.Request) (ending pb.Generated_Ending, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	pieces, carried := make(chan string), make(chan error, 1)
	go func() { // It ends with the pieces.
		err := a.w.workers.Try(func() error { return a.flushPeriodically(ctx, pieces) })
		cancel(err)
		carried <- err
	}()
	defer func() {
		close(pieces)
		if failed := <-carried; failed != nil {
			ending, err = 0, failed
		}
	}()
	var result llm.Result
	verdict, err := a.Reviewer.Answer(ctx, a.Strict, func(write func(string) error) (err error) {
		result, err = a.Chat(ctx, request, write)
		return err
	}, func(text string) error {
		select {
		case pieces <- text:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
	return a.Ending(verdict, result, err)
}

// flushPeriodically writes pieces at the pace of pieceEvery. The last ones are left for the ending.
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

// write gives the conversation the text that it lacks, and then the ending, if there is one.
func (a *answer) write(ctx context.Context, ending pb.Generated_Ending) error {
	if ending > pb.Generated_FAILED { // It keeps no text.
		a.text.Reset()
		a.written = 0
	}
	for last := false; !last; {
		req := &pb.WriteAnswerRequest{Offset: uint32(a.offset), Text: entity.Truncate(a.text.String()[a.written:], pieceBytes)}
		if last = a.written+len(req.Text) == a.text.Len(); last && ending != pb.Generated_ENDING_UNSPECIFIED {
			req.Ending, ctx = ending, a.w.workers.Context() // AnswerEnded may come before the reply.
		}
		if err := a.tell(ctx, req); err != nil {
			return err
		}
		a.written, a.offset, a.wroteAt = a.written+len(req.Text), a.offset+conversation.UTF16Units(req.Text), time.Now()
	}
	return nil
}

func (a *answer) tell(ctx context.Context, req *pb.WriteAnswerRequest) error {
	req.ConversationId, req.Question, req.Attempt, req.Care = a.in.ID, a.question, a.begun.Attempt, a.Care
	resp, err := call[*pb.WriteAnswerResponse](ctx, a.w, entity.Caller{Tenant: a.in.Tenant}, req)
	if err == nil && resp.Over {
		return errOver
	}
	return err
}

// complete completes the record of a question that has ended.
func (a *answer) complete() {
	if a.Pipeline == nil || a.w.workers.Context().Err() != nil {
		return
	}
	if a.Outcome.Ending == 0 { // The conversation has ended it, unless a call has failed. Then it asks for it again.
		said, _ := call[*pb.AnswerEndingResponse](a.w.workers.Context(), a.w, entity.Caller{Tenant: a.in.Tenant}, &pb.AnswerEndingRequest{ConversationId: a.in.ID, Question: a.question})
		if a.Outcome.Ending = said.GetEnding(); a.Outcome.Ending == 0 {
			return
		}
	}
	var texts *pb.UseTexts
	if a.asked != nil && !a.asked.Ephemeral {
		if texts = (&pb.UseTexts{Question: a.asked.Question}); !a.ofOthers && a.Outcome.Ending <= pb.Generated_FAILED {
			texts.Answer = entity.Truncate(a.text.String(), pieceBytes)
		}
	}
	a.Complete(texts)
}
