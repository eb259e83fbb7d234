package assist

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/models"
	"kith/gateway/processors"
	"kith/gateway/review"
)

const (
	// pieceEvery is the time between two pieces, each of which is a commit. 100 ms: people see text flow. A text of
	// pieceBytes is written sooner, and no piece has much more.
	pieceEvery, pieceBytes = 100 * time.Millisecond, 4 << 10
	// retryPause is the wait after a failure of the model, times the attempts so far. It may ask for up to longestPause.
	retryPause, longestPause = 500 * time.Millisecond, 10 * time.Second
)

// errOver ends an attempt at an answer that has ended in its conversation.
var errOver = errors.New("the answer has ended")

// An answer is the work on one question. One goroutine has it.
type answer struct {
	w        *Worker
	in       entity.Ref
	question uint64

	begun     *pb.BeginAnswerResponse // of the current attempt
	assistant *Assistant
	asker     entity.Caller
	use       uint64 // 0: the question was not admitted
	outcome   pb.AssistantUse
	asked     string // the text of the question
	fleeting  bool   // it deletes itself, or is protected
	ofOthers  bool   // the answer may repeat what other people have written

	text    strings.Builder // of this attempt, as far as it was reviewed
	written int             // bytes of it that the conversation has
	offset  int             // the same in UTF-16 units
	wroteAt time.Time
}

// run makes attempts until the answer has ended, or the server fails. Then the conversation asks for it again.
func (a *answer) run(ctx context.Context) {
	for a.begin(ctx) {
		ending, err := a.attempt(ctx)
		var failure *models.Failure
		if errors.As(err, &failure) {
			a.w.deps.Log.Warn("a model has failed", "assistant", a.assistant.Item.UserId, "error", failure, "attempt", a.begun.Attempt)
			if failure.Passing && !a.begun.Last {
				pause(ctx, min(max(failure.RetryAfter, retryPause*time.Duration(a.begun.Attempt)), longestPause))
				continue
			}
			ending, err = pb.Generated_FAILED, nil
		}
		if err == nil {
			err = a.write(ctx, ending)
		}
		if err == nil {
			a.outcome.Ending = ending
			break
		}
		if !errors.Is(err, errOver) && ctx.Err() == nil {
			a.w.deps.Log.Warn("an answer is begun again later", "error", err)
			return
		}
	}
	a.settle()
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
	a.begun, a.assistant = begun, a.w.Assistant(a.in.Tenant, begun.Assistant)
	a.asker = entity.UserCaller(a.in.Tenant, begun.Asker, "")
	a.text.Reset()
	a.written, a.offset = 0, 0
	return a.assistant != nil
}

// attempt returns how the answer ends.
func (a *answer) attempt(ctx context.Context) (pb.Generated_Ending, error) {
	admitted, err := a.admit(ctx)
	if err != nil || admitted.Refusal != pb.Generated_ENDING_UNSPECIFIED {
		return admitted.GetRefusal(), err
	}
	talk, err := call[*pb.TalkResponse](ctx, a.w, a.asker, &pb.TalkRequest{ConversationId: a.in.ID, Question: a.question})
	if err != nil {
		return refused(err)
	}
	a.asked, a.fleeting = talk.Question, talk.Fleeting
	reviewer, question := a.w.Reviewer(a.in.Tenant), strings.Join(append(talk.Forwarded, talk.Question), "\n")
	if names := a.w.Reviewers(a.in.Tenant); len(names) > 0 && a.begun.Attempt == 1 && !reviewer.Forbids(question, admitted.Strict) {
		// They get the question also if the model never does.
		if err := a.tell(ctx, &pb.WriteAnswerRequest{Receipt: &pb.AnswerReceipt{Reviewers: names}}); err != nil {
			return 0, err
		}
	}
	verdict, err := reviewer.Question(ctx, question, admitted.Strict)
	if verdict.Blocked = verdict.Blocked || verdict.SelfHarm; verdict.Blocked || err != nil {
		return a.ending(verdict, models.Result{}, err)
	}
	leave, err := a.assistant.Enter(ctx, a.asker.Ref())
	if err != nil {
		return 0, err
	}
	defer leave()
	request, err := a.prepare(ctx, talk, admitted)
	if err != nil {
		return a.ending(review.Verdict{}, models.Result{}, err)
	}
	var result models.Result
	verdict, err = reviewer.Answer(ctx, admitted.Strict, func(write func(string) error) (err error) {
		result, err = a.assistant.Client.Chat(ctx, request, write)
		return err
	}, func(text string) error { return a.release(ctx, text) })
	a.outcome.PromptTokens += uint32(result.PromptTokens)
	a.outcome.AnswerTokens += uint32(result.CompletionTokens)
	return a.ending(verdict, result, err)
}

func (a *answer) admit(ctx context.Context) (*pb.AdmitQuestionResponse, error) {
	// Without the context of the answer, because a question that was admitted must be settled.
	admitted, err := call[*pb.AdmitQuestionResponse](a.w.ctx, a.w, a.asker, &pb.AdmitQuestionRequest{
		Assistant: a.begun.Assistant, ConversationId: a.in.ID, Question: a.question, InGroup: a.begun.InGroup,
	})
	if err != nil {
		ending, err := refused(err)
		return &pb.AdmitQuestionResponse{Refusal: ending}, err
	}
	a.use = admitted.Use
	return admitted, ctx.Err()
}

// refused ends an answer if a call in the asker's name was refused for good.
func refused(err error) (pb.Generated_Ending, error) {
	if isRefusal(err) {
		return pb.Generated_REFUSED, nil
	}
	return 0, err
}

func isRefusal(err error) bool {
	var e *entity.Error
	return errors.As(err, &e) && (e.Code == entity.NotFound || e.Code == entity.Denied || e.Code == entity.Unauthorized || e.Code == entity.Unsupported)
}

// prepare reads what the model is shown, and stores the receipt before any of it leaves.
func (a *answer) prepare(ctx context.Context, talk *pb.TalkResponse, admitted *pb.AdmitQuestionResponse) (models.Request, error) {
	p := newPrompt(a.w, a.assistant, a.asker, admitted.Strict)
	if err := p.gather(ctx, a.in.ID, a.begun.InGroup, talk, admitted.Grants); err != nil {
		return models.Request{}, err
	}
	if err := processors.Assistant(a.assistant.Item.Scopes).Admit(p.receipt.Fields); err != nil {
		return models.Request{}, err
	}
	request := p.request(talk)
	if still, err := call[*pb.StillAskedResponse](ctx, a.w, a.asker, &pb.StillAskedRequest{Use: a.use}); err != nil || !still.Yes {
		return models.Request{}, cmp.Or(err, errOver) // The conversation may not have been told yet.
	}
	if err := a.tell(ctx, &pb.WriteAnswerRequest{Receipt: p.receipt}); err != nil {
		return models.Request{}, err
	}
	a.outcome.Fields, a.outcome.Sources = p.receipt.Fields, uint32(len(p.receipt.Sources))
	a.ofOthers = len(p.receipt.Grants)+len(p.receipt.Sources) > 0 || p.receipt.Forwarded
	a.outcome.Digest = a.w.Digest(a.in.Tenant, request.Messages)
	return request, nil
}

func (a *answer) ending(verdict review.Verdict, result models.Result, err error) (pb.Generated_Ending, error) {
	if verdict.Blocked {
		a.outcome.Verdict = verdict.Category
	}
	if ending := EndingOf(verdict, result, err); ending != pb.Generated_ENDING_UNSPECIFIED {
		return ending, nil
	}
	return 0, err
}

// EndingOf returns how an answer ends, or 0 if the error is none of a limit or of the reviewer.
func EndingOf(verdict review.Verdict, result models.Result, err error) pb.Generated_Ending {
	switch {
	case verdict.Blocked && verdict.SelfHarm:
		return pb.Generated_SELF_HARM
	case verdict.Blocked, result.Finish == models.FinishFiltered:
		return pb.Generated_BLOCKED
	case errors.Is(err, review.ErrDown):
		return pb.Generated_UNREVIEWED
	case errors.Is(err, models.ErrSilent):
		return pb.Generated_SILENT
	case errors.Is(err, models.ErrTooLong):
		return pb.Generated_TOO_LONG
	case errors.Is(err, models.ErrTooLarge), result.Finish == models.FinishLength:
		return pb.Generated_TOO_LARGE
	case err == nil:
		return pb.Generated_COMPLETE
	}
	return pb.Generated_ENDING_UNSPECIFIED
}

// release takes text that was reviewed. What comes too soon waits for the next text, or for the end.
func (a *answer) release(ctx context.Context, text string) error {
	a.text.WriteString(text)
	if time.Since(a.wroteAt) < pieceEvery && a.text.Len()-a.written < pieceBytes {
		return nil
	}
	return a.write(ctx, pb.Generated_ENDING_UNSPECIFIED)
}

// write gives the conversation the text that it lacks, and then the ending, if there is one.
func (a *answer) write(ctx context.Context, ending pb.Generated_Ending) error {
	if ending > pb.Generated_FAILED { // It keeps no text.
		a.text.Reset()
		a.written = 0
	}
	for last := false; !last; {
		req := &pb.WriteAnswerRequest{Offset: uint32(a.offset), Text: entity.Clip(a.text.String()[a.written:], pieceBytes)}
		if last = a.written+len(req.Text) == a.text.Len(); last && ending != pb.Generated_ENDING_UNSPECIFIED {
			req.Ending, ctx = ending, a.w.ctx // AnswerEnded may come before the reply.
		}
		if err := a.tell(ctx, req); err != nil {
			return err
		}
		a.written, a.offset, a.wroteAt = a.written+len(req.Text), a.offset+conversation.UTF16Units(req.Text), time.Now()
	}
	return nil
}

func (a *answer) tell(ctx context.Context, req *pb.WriteAnswerRequest) error {
	req.ConversationId, req.Question, req.Attempt = a.in.ID, a.question, a.begun.Attempt
	resp, err := call[*pb.WriteAnswerResponse](ctx, a.w, entity.Caller{Tenant: a.in.Tenant}, req)
	if err == nil && resp.Over {
		return errOver
	}
	return err
}

// settle completes the record of a question that has ended.
func (a *answer) settle() {
	if a.assistant == nil || a.w.ctx.Err() != nil {
		return
	}
	a.outcome.Ending = cmp.Or(a.outcome.Ending, pb.Generated_STOPPED)
	a.w.Count(a.assistant, &a.outcome)
	if a.use == 0 {
		return
	}
	texts := &pb.UseTexts{Question: a.asked}
	if a.fleeting {
		texts = nil
	} else if !a.ofOthers {
		texts.Answer = entity.Clip(a.text.String(), pieceBytes)
	}
	if _, err := call[*pb.SettleQuestionResponse](a.w.ctx, a.w, a.asker, &pb.SettleQuestionRequest{Use: a.use, Outcome: &a.outcome, Texts: texts}); err != nil && !isRefusal(err) {
		a.w.deps.Log.Warn("the record of a question stays without its end", "error", err)
	}
}
