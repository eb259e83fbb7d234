package assistants

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm"
	"kith.example/internal/llm/moderation"
)

// Additions to the system prompt for minors and for users who may be at risk.
const (
	rulesForMinors = "The person is a minor. Keep everything suitable for them, and never ask where they are or how to reach them."
	rulesOfCare    = "Some words of the question could be about self-harm. If they are not, just answer. If the person may be in danger, " +
		"be kind, describe no methods, and encourage them to talk to somebody they trust or to a helpline."
)

// ErrWithdrawn is returned when the user withdraws consent, or a grant that the question uses.
var ErrWithdrawn = errors.New("consent or a grant was withdrawn")

// A Caller calls an API method on behalf of the user who asked the question.
type Caller func(req proto.Message) (proto.Message, error)

// Call sends req through the given Caller and returns the typed response.
func Call[Resp proto.Message](as Caller, req proto.Message) (Resp, error) {
	reply, err := as(req)
	resp, _ := reply.(Resp) // reply is nil on error.
	return resp, err
}

// Pipeline processes one question, from a conversation or the AI API. Call its methods in this order:
// Admit, Review, Acquire, Read and Cite, RecordDisclosure, Chat, Complete. Send data to the model
// immediately after reading it, because it could be deleted or become inaccessible during a delay. Only
// CheckConsent is safe for concurrent use.
type Pipeline struct {
	Reader
	Assistant *Assistant

	Care    bool // the question shows signs of self-harm
	Outcome pb.AssistantUse

	w     *Worker
	asker entity.Caller
	use   uint64 // ID of the usage record, or 0 if not admitted
}

// NewPipeline returns a pipeline for one question. Call Admit on it first.
func (w *Worker) NewPipeline(a *Assistant, asker entity.Caller, as Caller) *Pipeline {
	c := &Pipeline{Reader: w.NewReader(asker.Tenant, as), Assistant: a, w: w, asker: asker}
	c.clearReceipt()
	return c
}

func (pl *Pipeline) clearReceipt() {
	item := pl.Assistant.Item
	pl.Receipt = &pb.AnswerReceipt{Provider: item.Provider, Model: item.Model, Local: item.Local, Reviewers: pl.w.deps.Reviewers(pl.asker.Tenant)}
}

// Admit charges the question to the user's quota and creates its usage record. It returns a nonzero ending
// if the question is rejected. If the question is admitted, the caller must eventually call Complete.
func (pl *Pipeline) Admit(req *pb.AdmitQuestionRequest) (refusal pb.Generated_Ending, _ error) {
	req.Assistant = pl.Assistant.Item.UserId
	req.ServerStartedAt = pl.w.startedAt
	admitted, err := Call[*pb.AdmitQuestionResponse](pl.As, req)
	if err != nil {
		return 0, err
	}
	pl.use = admitted.Use
	pl.Strict = admitted.Strict
	pl.Grants = admitted.Grants
	return admitted.Refusal, nil
}

// Review moderates a question, and returns a nonzero ending if it must not be sent to the model. A
// question that only mentions self-harm is allowed, but sets Care. For still, see
// moderation.Reviewer.WithPrecondition.
func (pl *Pipeline) Review(ctx context.Context, text string, still func() error) (pb.Generated_Ending, error) {
	verdict, err := pl.Reviewer.WithPrecondition(still).Question(ctx, text, pl.Strict)
	pl.Care = pl.Care || verdict.SelfHarm
	if !verdict.Blocked && err == nil {
		return 0, nil
	}
	return pl.Ending(verdict, llm.Result{}, err)
}

// Acquire waits for a free stream slot on the model. Call leave to release the slot.
func (pl *Pipeline) Acquire(ctx context.Context) (leave func(), err error) {
	return pl.Assistant.Acquire(ctx, limiter.PartyOf(pl.asker))
}

// Rules returns the extra system instructions that apply if the asker is a minor or may be at risk of
// self-harm.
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

// CheckConsent returns ErrWithdrawn if the user has withdrawn consent, or a grant that the question uses.
func (pl *Pipeline) CheckConsent() error {
	still, err := Call[*pb.IsQuestionOpenResponse](pl.As, &pb.IsQuestionOpenRequest{Use: pl.use})
	if err == nil && !still.Yes {
		return ErrWithdrawn
	}
	return err
}

// RecordDisclosure rechecks consent, then records the prompt's digest and data categories in Outcome. If
// it fails, the prompt must not be sent.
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
	// A hashed name is hex after its first character.
	pl.Outcome.Digest, _ = hex.DecodeString(pl.w.deps.Secret.HashedName(pl.asker.Tenant, "prompt", parts...)[1:])
	pl.Outcome.Fields = slices.Clone(pl.Receipt.Fields)
	pl.Outcome.Sources = uint32(len(pl.Receipt.Sources))
	return nil
}

// Chat calls the model and adds the token usage to Outcome.
func (pl *Pipeline) Chat(ctx context.Context, req llm.Request, write func(string) error) (llm.Result, error) {
	result, err := pl.Assistant.Client.Chat(ctx, req, write)
	pl.Outcome.PromptTokens += uint32(result.PromptTokens)
	pl.Outcome.AnswerTokens += uint32(result.CompletionTokens)
	return result, err
}

// Ending derives an answer's ending from its moderation verdict, result and error. Exceeded limits,
// moderation outages and withdrawn consent become endings; any other error is returned unchanged.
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

// Complete updates the metrics and stores Outcome in the usage record. Set Outcome.Ending first. texts may
// be nil.
func (pl *Pipeline) Complete(texts *pb.UseTexts) {
	pl.w.metrics.count(pl.Assistant, &pl.Outcome)
	if pl.use == 0 {
		return
	}
	if _, err := pl.As(&pb.RecordOutcomeRequest{Use: pl.use, Outcome: &pl.Outcome, Texts: texts}); err != nil && !isRefusal(err) {
		pl.w.deps.Log.Warn("failed to record the outcome of an assistant question", "error", err)
	}
}
