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

// A Course is the way of one question, in a conversation or through the AI API. Its steps are Admit, Review, Enter, Read and
// Cite, Show, Chat, and Settle. What is read must be sent without a wait in between, or it could have been deleted or
// forbidden meanwhile. Only Holds may be called by several goroutines.
type Course struct {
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

// Course returns the course of a question that has not been admitted yet.
func (w *Worker) Course(a *Assistant, asker entity.Caller, as Caller) *Course {
	c := &Course{Assistant: a, Reviewer: w.Reviewer(w.tenants[asker.Tenant]), As: as, w: w, asker: asker}
	c.clearReceipt()
	return c
}

func (c *Course) clearReceipt() {
	item := c.Assistant.Item
	c.Receipt = &pb.AnswerReceipt{Provider: item.Provider, Model: item.Model, Local: item.Local, Reviewers: c.w.deps.Reviewers(c.asker.Tenant)}
}

// Admit counts the question and begins its record, or returns why it is refused. One that was admitted must be settled.
func (c *Course) Admit(req *pb.AdmitQuestionRequest) (refusal pb.Generated_Ending, _ error) {
	req.Assistant, req.ServerStartedAt = c.Assistant.Item.UserId, c.w.startedAt
	admitted, err := Call[*pb.AdmitQuestionResponse](c.As, req)
	if err != nil {
		return 0, err
	}
	c.use, c.Strict, c.Grants = admitted.Use, admitted.Strict, admitted.Grants
	return admitted.Refusal, nil
}

// Review returns the ending of a question whose text must not go to the model, or 0. Somebody who only speaks of self-harm gets
// their answer, and is offered help. still is as in review.Reviewer.While.
func (c *Course) Review(ctx context.Context, text string, still func() error) (pb.Generated_Ending, error) {
	verdict, err := c.Reviewer.While(still).Question(ctx, text, c.Strict)
	if c.Care = c.Care || verdict.SelfHarm; !verdict.Blocked && err == nil {
		return 0, nil
	}
	return c.Ending(verdict, llm.Result{}, err)
}

// Enter waits until the model has room. Call leave when the request to it has ended.
func (c *Course) Enter(ctx context.Context) (leave func(), err error) {
	return c.Assistant.Enter(ctx, c.asker.Ref())
}

// Rules returns what the model must know about the person.
func (c *Course) Rules() (rules []string) {
	if c.Strict {
		rules = append(rules, rulesForMinors)
		c.Sends(pb.AnswerReceipt_MINORITY)
	}
	if c.Care {
		rules = append(rules, rulesOfCare)
	}
	return rules
}

// Sends notes a kind of data that leaves the server.
func (c *Course) Sends(field pb.AnswerReceipt_Field) {
	if i, had := slices.BinarySearch(c.Receipt.Fields, field); !had {
		c.Receipt.Fields = slices.Insert(c.Receipt.Fields, i, field)
	}
}

// Holds returns ErrWithdrawn once the consent or a grant of the question was taken back.
func (c *Course) Holds() error {
	still, err := Call[*pb.StillAskedResponse](c.As, &pb.StillAskedRequest{Use: c.use})
	if err == nil && !still.Yes {
		return ErrWithdrawn
	}
	return err
}

// Show notes in the record what the model is about to be shown, unless that may not be any more.
func (c *Course) Show(messages []llm.Message) error {
	if err := c.Holds(); err != nil {
		return err
	}
	c.Sends(pb.AnswerReceipt_QUESTION)
	if err := processors.Assistant(c.Assistant.Item.Scopes).Admit(c.Receipt.Fields); err != nil {
		return err
	}
	var parts []string
	for _, m := range messages {
		parts = append(parts, m.Role, m.Content)
	}
	c.Outcome.Digest, _ = hex.DecodeString(c.w.deps.Secret.HashedName(c.asker.Tenant, "prompt", parts...)[1:]) // It is hexadecimal after its first character.
	c.Outcome.Fields, c.Outcome.Sources = slices.Clone(c.Receipt.Fields), uint32(len(c.Receipt.Sources))
	return nil
}

// Chat asks the model, and counts its tokens.
func (c *Course) Chat(ctx context.Context, req llm.Request, write func(string) error) (llm.Result, error) {
	result, err := c.Assistant.Client.Chat(ctx, req, write)
	c.Outcome.PromptTokens += uint32(result.PromptTokens)
	c.Outcome.AnswerTokens += uint32(result.CompletionTokens)
	return result, err
}

// Ending returns how an answer ends, or the error if that is none of a limit, of the reviewer or of a permission.
func (c *Course) Ending(verdict moderation.Verdict, result llm.Result, err error) (pb.Generated_Ending, error) {
	if verdict.Blocked {
		c.Outcome.Verdict = verdict.Category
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

// Settle counts a question whose Outcome has its ending, and completes its record. texts may be nil.
func (c *Course) Settle(texts *pb.UseTexts) {
	c.w.metrics.count(c.Assistant, &c.Outcome)
	if c.use == 0 {
		return
	}
	if _, err := c.As(&pb.SettleQuestionRequest{Use: c.use, Outcome: &c.Outcome, Texts: texts}); err != nil && !isRefusal(err) {
		c.w.deps.Log.Warn("the record of a question stays without its end", "error", err)
	}
}
