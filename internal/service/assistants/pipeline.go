package assistants

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/legal/processors"
	"kith/internal/llm"
	"kith/internal/llm/moderation"
)

// The server's instructions about the person who asks.
const (
	rulesForMinors = "The person is a minor. Keep everything suitable for them, and never ask where they are or how to reach them."
	rulesOfCare    = "Some words of the question could be about self-harm. If they are not, just answer. If the person may be in danger, " +
		"be kind, describe no methods, and encourage them to talk to somebody they trust or to a helpline."
)

// ErrWithdrawn says that a grant of a question, or the consent, was taken back.
var ErrWithdrawn = errors.New("a grant or the consent was taken back")

// A Caller calls a method in the name of the person who asks.
type Caller func(req proto.Message) (proto.Message, error)

// Call calls a method, and returns its reply.
func Call[Resp proto.Message](as Caller, req proto.Message) (Resp, error) {
	reply, err := as(req)
	resp, _ := reply.(Resp) // With an error there is none.
	return resp, err
}

// Pipeline processes one question, from a conversation or the AI API. The steps are Admit, Review,
// Acquire, Read and Cite, RecordDisclosure, Chat and Complete. Data must be sent right after it is
// read: during a wait it could be deleted or become forbidden. Only CheckConsent is safe for
// concurrent use.
type Pipeline struct {
	Assistant *Assistant
	Reviewer  *moderation.Reviewer
	As        Caller

	Strict  bool        // they are a minor
	Grants  []*pb.Grant // as they were when it was admitted
	Care    bool        // the question has signs of self-harm
	Receipt *pb.AnswerReceipt
	Outcome pb.AssistantUse

	w     *Worker
	asker entity.Caller
	use   uint64 // 0: it was not admitted
}

// NewPipeline returns the pipeline of a question that has not been admitted yet.
func (w *Worker) NewPipeline(a *Assistant, asker entity.Caller, as Caller) *Pipeline {
	c := &Pipeline{Assistant: a, Reviewer: w.Reviewer(w.tenants[asker.Tenant]), As: as, w: w, asker: asker}
	c.clearReceipt()
	return c
}

func (pl *Pipeline) clearReceipt() {
	item := pl.Assistant.Item
	pl.Receipt = &pb.AnswerReceipt{Provider: item.Provider, Model: item.Model, Local: item.Local, Reviewers: pl.w.deps.Reviewers(pl.asker.Tenant)}
}

// Admit counts the question and begins its record, or returns why it is refused. One that was admitted must be settled.
func (pl *Pipeline) Admit(req *pb.AdmitQuestionRequest) (refusal pb.Generated_Ending, _ error) {
	req.Assistant, req.ServerStartedAt = pl.Assistant.Item.UserId, pl.w.startedAt
	admitted, err := Call[*pb.AdmitQuestionResponse](pl.As, req)
	if err != nil {
		return 0, err
	}
	pl.use, pl.Strict, pl.Grants = admitted.Use, admitted.Strict, admitted.Grants
	return admitted.Refusal, nil
}

// Review returns the ending of a question whose text must not go to the model, or 0. Somebody who only speaks of self-harm gets
// their answer, and is offered help. still is as in review.Reviewer.WithPrecondition.
func (pl *Pipeline) Review(ctx context.Context, text string, still func() error) (pb.Generated_Ending, error) {
	verdict, err := pl.Reviewer.WithPrecondition(still).Question(ctx, text, pl.Strict)
	if pl.Care = pl.Care || verdict.SelfHarm; !verdict.Blocked && err == nil {
		return 0, nil
	}
	return pl.Ending(verdict, llm.Result{}, err)
}

// Acquire waits until the model has room. Call leave when the request to it has ended.
func (pl *Pipeline) Acquire(ctx context.Context) (leave func(), err error) {
	return pl.Assistant.Acquire(ctx, pl.asker.Ref())
}

// Rules returns what the model must know about the person.
func (pl *Pipeline) Rules() (rules []string) {
	if pl.Strict {
		rules = append(rules, rulesForMinors)
		pl.RecordDataKind(pb.AnswerReceipt_IS_MINOR)
	}
	if pl.Care {
		rules = append(rules, rulesOfCare)
	}
	return rules
}

// RecordDataKind notes a kind of data that leaves the server.
func (pl *Pipeline) RecordDataKind(field pb.AnswerReceipt_Field) {
	if i, had := slices.BinarySearch(pl.Receipt.Fields, field); !had {
		pl.Receipt.Fields = slices.Insert(pl.Receipt.Fields, i, field)
	}
}

// CheckConsent returns ErrWithdrawn once the consent or a grant of the question was taken back.
func (pl *Pipeline) CheckConsent() error {
	still, err := Call[*pb.IsQuestionOpenResponse](pl.As, &pb.IsQuestionOpenRequest{Use: pl.use})
	if err == nil && !still.Yes {
		return ErrWithdrawn
	}
	return err
}

// RecordDisclosure notes in the record what the model is about to be shown, unless that may not be any more.
func (pl *Pipeline) RecordDisclosure(messages []llm.Message) error {
	if err := pl.CheckConsent(); err != nil {
		return err
	}
	pl.RecordDataKind(pb.AnswerReceipt_QUESTION)
	if err := processors.Assistant(pl.Assistant.Item.Scopes).Admit(pl.Receipt.Fields); err != nil {
		return err
	}
	var parts []string
	for _, m := range messages {
		parts = append(parts, m.Role, m.Content)
	}
	pl.Outcome.Digest, _ = hex.DecodeString(pl.w.deps.Secret.HashedName(pl.asker.Tenant, "prompt", parts...)[1:]) // It is hexadecimal after its first character.
	pl.Outcome.Fields, pl.Outcome.Sources = slices.Clone(pl.Receipt.Fields), uint32(len(pl.Receipt.Sources))
	return nil
}

// Chat asks the model, and counts its tokens.
func (pl *Pipeline) Chat(ctx context.Context, req llm.Request, write func(string) error) (llm.Result, error) {
	result, err := pl.Assistant.Client.Chat(ctx, req, write)
	pl.Outcome.PromptTokens += uint32(result.PromptTokens)
	pl.Outcome.AnswerTokens += uint32(result.CompletionTokens)
	return result, err
}

// Ending returns how an answer ends, or the error if that is none of a limit, of the reviewer or of a permission.
func (pl *Pipeline) Ending(verdict moderation.Verdict, result llm.Result, err error) (pb.Generated_Ending, error) {
	if verdict.Blocked {
		pl.Outcome.Verdict = verdict.Category
	}
	switch {
	case verdict.Blocked && verdict.SelfHarm:
		return pb.Generated_SELF_HARM, nil
	case verdict.Blocked, result.Finish == llm.FinishFiltered:
		return pb.Generated_BLOCKED, nil
	case errors.Is(err, ErrWithdrawn):
		return pb.Generated_WITHDRAWN, nil
	case errors.Is(err, moderation.ErrDown):
		return pb.Generated_UNREVIEWED, nil
	case errors.Is(err, llm.ErrSilent):
		return pb.Generated_SILENT, nil
	case errors.Is(err, llm.ErrTooLong):
		return pb.Generated_TOO_LONG, nil
	case errors.Is(err, llm.ErrTooLarge), result.Finish == llm.FinishLength:
		return pb.Generated_TOO_LARGE, nil
	case err == nil:
		return pb.Generated_COMPLETE, nil
	}
	return 0, err
}

// Complete counts a question whose Outcome has its ending, and completes its record. texts may be nil.
func (pl *Pipeline) Complete(texts *pb.UseTexts) {
	pl.w.metrics.count(pl.Assistant, &pl.Outcome)
	if pl.use == 0 {
		return
	}
	if _, err := pl.As(&pb.RecordOutcomeRequest{Use: pl.use, Outcome: &pl.Outcome, Texts: texts}); err != nil && !isRefusal(err) {
		pl.w.deps.Log.Warn("the record of a question stays without its end", "error", err)
	}
}
