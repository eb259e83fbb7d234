package aiapi

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/httpapi"
	"kith/internal/llm"
	"kith/internal/llm/moderation"
	"kith/internal/service/assistants"
)

// A chat is one answer in progress.
type chat struct {
	*admittedRequest
	req        *chatRequest
	toolRunner *toolRunner // nil: the request has not asked for Kith's tools
	id         string
	created    int64 // Unix seconds

	written int             // bytes that the model has written, in all rounds
	text    strings.Builder // what was released
	begun   bool            // a chunk was sent
	finish  string
	calls   []llm.ToolCall // of the caller's own tools
}

// Chat answers /v1/chat/completions.
func (api *API) Chat(ctx context.Context, q *httpapi.AIRequest) (any, error) {
	req, err := parseChat(q.Body)
	if err != nil {
		return nil, err
	}
	a, err := api.assistant(q, req.Model)
	if err != nil {
		return nil, err
	}
	if len(req.KithTools) > 0 && !q.MayRead {
		return nil, errAIToolsScopeRequired
	}
	ctx, u, err := api.admit(ctx, q, a, len(req.KithTools) > 0)
	if err != nil {
		return nil, err
	}
	c := &chat{admittedRequest: u, req: req, id: "chatcmpl-" + rand.Text(), created: api.Now().Unix()}
	if len(req.KithTools) > 0 {
		c.toolRunner = newToolRunner(u, req.KithTools)
	}
	err = c.answer(ctx)
	if u.texts.Question = req.question(); len(u.Receipt.Grants) == 0 && c.finish != llm.FinishFiltered {
		u.texts.Answer = c.text.String()
	}
	if err = u.complete(err); err != nil { // Before the end of the reply, so that the next question finds this one closed.
		return nil, err
	}
	if req.Stream {
		return nil, c.endStream()
	}
	return c.fullResponse(), nil
}

// answer has the question reviewed and answered, and the answer reviewed.
func (c *chat) answer(ctx context.Context) error {
	if err := c.review(ctx, c.req.callerText()); err != nil {
		return err
	}
	verdict, err := c.writeReviewed(ctx)
	if err == nil && !verdict.Blocked && len(c.calls) > 0 {
		verdict, err = c.Reviewer.WholeAnswer(ctx, toolCallsText(c.calls), c.Strict)
	}
	switch ending, _ := c.Ending(verdict, llm.Result{Finish: c.finish}, err); { // The last case has the error.
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case ending == pb.Generated_BLOCKED, ending == pb.Generated_SELF_HARM:
		c.Outcome.Ending, c.finish = ending, llm.FinishFiltered
	case errors.Is(err, llm.ErrTooLarge), errors.Is(err, llm.ErrTooLong), err == nil && c.finish == llm.FinishLength:
		c.Outcome.Ending, c.finish = ending, llm.FinishLength
	case err != nil:
		return err
	}
	if c.finish != llm.FinishTools {
		c.calls = nil // Those of an answer that was cut off are incomplete.
	}
	return c.checkAllowed()
}

// writeReviewed passes the text of the answer on as it is reviewed. JSON is held until it is whole, because an escape can hide a word.
func (c *chat) writeReviewed(ctx context.Context) (moderation.Verdict, error) {
	if !strings.Contains(unquoted(string(c.req.ResponseFormat)), "json") {
		return c.streamReviewed(ctx)
	}
	var whole strings.Builder
	ended := c.runToolLoop(ctx, func(text string) error {
		whole.WriteString(text)
		return nil
	})
	if whole.Len() == 0 {
		return moderation.Verdict{}, ended
	}
	verdict, err := c.Reviewer.WholeAnswer(ctx, whole.String(), c.Strict)
	if err == nil && !verdict.Blocked && escapes.MatchString(whole.String()) {
		verdict, err = c.Reviewer.WholeAnswer(ctx, unquoted(whole.String()), c.Strict)
	}
	if err != nil || verdict.Blocked {
		return verdict, err
	}
	return verdict, cmp.Or(c.release(ctx, whole.String()), ended)
}

// streamReviewed is reviewed for plain text. That may be JSON all the same, so if it has escapes, it is reviewed again without them at its end.
func (c *chat) streamReviewed(ctx context.Context) (moderation.Verdict, error) {
	verdict, ended := c.Reviewer.Answer(ctx, c.Strict,
		func(write func(string) error) error { return c.runToolLoop(ctx, write) },
		func(text string) error { return c.release(ctx, text) })
	failed := ended != nil && !errors.Is(ended, llm.ErrTooLarge) && !errors.Is(ended, llm.ErrTooLong) // Then the reply is an error.
	if verdict.Blocked || failed || !escapes.MatchString(c.text.String()) {
		return verdict, ended
	}
	if again, err := c.Reviewer.WholeAnswer(ctx, unquoted(c.text.String()), c.Strict); err != nil || again.Blocked {
		return again, err
	}
	return verdict, ended
}

// runToolLoop asks the model, and again with the results of Kith's tools, until it has answered. The limits of an answer hold
// for all rounds together.
func (c *chat) runToolLoop(ctx context.Context, write func(string) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.Assistant.Client.Limits().Total, llm.ErrTooLong)
	defer cancel()
	leave, err := c.acquire(ctx)
	if err != nil {
		return err
	}
	defer leave()
	if c.req.Stream {
		c.q.KeepAlive() // Not earlier, so that Kith's own refusals keep their HTTP status.
	}
	req := c.prompt()
	if len(c.req.Messages) > 1 {
		c.RecordDataKind(pb.AnswerReceipt_TALK)
	}
	for round := 0; ; round++ {
		if round == maxRounds {
			req.ToolChoice = json.RawMessage(`"none"`)
		} else if round > 0 {
			req.ToolChoice = nil // A call that the request has demanded was made.
		}
		if err := c.recordDisclosure(req.Messages); err != nil {
			return err
		}
		var said strings.Builder
		result, err := c.Chat(ctx, req, func(text string) error {
			if said.Len() == 0 && c.written > 0 {
				text = "\n\n" + text
			}
			said.WriteString(text)
			return c.writeLimited(text, write)
		})
		switch c.finish = result.Finish; {
		case err != nil, c.finish != llm.FinishTools:
			return err
		case len(c.req.Tools) > 0:
			c.calls = result.ToolCalls
			return nil
		case c.toolRunner == nil, round == maxRounds: // It calls tools that it does not have.
			c.finish = llm.FinishLength
			return nil
		}
		req.Messages = append(req.Messages, llm.Message{Role: "assistant", Content: said.String(), ToolCalls: result.ToolCalls})
		for n, call := range result.ToolCalls {
			lines, err := c.toolRunner.runCall(n, call.Function)
			if err != nil {
				return err
			}
			req.Messages = append(req.Messages, llm.Message{Role: "tool", ToolCallID: call.ID, Content: lines})
		}
	}
}

// prompt returns the first request to the model. The operator's instructions come before the caller's.
func (c *chat) prompt() llm.Request {
	req, config := c.req.Request, c.Assistant.Config
	if config.MaxTokens > 0 {
		req.MaxTokens = min(cmp.Or(req.MaxTokens, config.MaxTokens), config.MaxTokens)
	}
	rules := strings.Join(append([]string{config.Instructions}, c.Rules()...), "\n\n")
	if c.Strict {
		for i, m := range req.Messages {
			if m.Role == "system" { // A model obeys the later of two, so this one could lift the rules.
				req.Messages[i].Role = "user"
			}
		}
	}
	for _, t := range tools {
		if slices.Contains(c.req.KithTools, t.name) {
			req.Tools = append(req.Tools, t.offer())
		}
	}
	if c.toolRunner != nil {
		rules += "\n\n" + fmt.Sprintf(toolRules, assistants.FormatTime(c.created*1000))
	}
	if rules = strings.TrimSpace(rules); rules != "" {
		req.Messages = slices.Concat([]llm.Message{{Role: "system", Content: rules}}, req.Messages)
	}
	return req
}

// writeLimited writes as much of a text as the answer has room for.
func (c *chat) writeLimited(text string, write func(string) error) error {
	fits := entity.Truncate(text, c.Assistant.Client.Limits().Bytes-c.written)
	c.written += len(fits)
	if err := write(fits); err != nil || fits == text {
		return err
	}
	return llm.ErrTooLarge
}

// release passes on what was reviewed. Nothing that rests on a grant passes after that was taken back.
func (c *chat) release(ctx context.Context, text string) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if c.text.WriteString(text); !c.req.Stream {
		return nil
	}
	if len(c.Receipt.Grants) > 0 {
		if err := c.CheckConsent(); err != nil {
			return err
		}
	}
	return c.q.Send(c.chunk(object{"content": text}, nil))
}

func (c *chat) head(kind string) object {
	return object{"id": c.id, "object": kind, "created": c.created, "model": nameOf(c.Assistant.Item)}
}

func (c *chat) chunk(delta object, finish any) object {
	if !c.begun {
		c.begun, delta["role"] = true, "assistant"
	}
	chunk := c.head("chat.completion.chunk")
	if chunk["choices"] = []object{{"index": 0, "delta": delta, "logprobs": nil, "finish_reason": finish}}; c.req.Options.Usage {
		chunk["usage"] = nil
	}
	return chunk
}

// endStream sends the calls of the caller's tools, each whole because it was reviewed whole, the receipt, and the tokens.
func (c *chat) endStream() error {
	var chunks []object
	for i, call := range c.calls {
		chunks = append(chunks, c.chunk(object{"tool_calls": []object{{"index": i, "id": call.ID, "type": call.Type, "function": call.Function}}}, nil))
	}
	chunks = append(chunks, c.withKithFields(c.chunk(object{}, c.finish)))
	if c.req.Options.Usage {
		usage := c.head("chat.completion.chunk")
		usage["choices"], usage["usage"], chunks = []object{}, c.usage(), append(chunks, usage)
	}
	for _, chunk := range chunks {
		if err := c.q.Send(chunk); err != nil {
			return err
		}
	}
	return nil
}

// fullResponse returns the reply to a request that does not stream. Nothing of a blocked answer is in it.
func (c *chat) fullResponse() object {
	message := object{"role": "assistant", "content": c.text.String(), "refusal": nil}
	if c.finish == llm.FinishFiltered || len(c.calls) > 0 && c.text.Len() == 0 {
		message["content"] = nil
	}
	if len(c.calls) > 0 {
		message["tool_calls"] = c.calls
	}
	reply := c.head("chat.completion")
	reply["choices"] = []object{{"index": 0, "message": message, "logprobs": nil, "finish_reason": c.finish}}
	reply["usage"] = c.usage()
	return c.withKithFields(reply)
}

// withKithFields adds Kith's own fields to the reply, or to the chunk that ends the answer.
func (c *chat) withKithFields(last object) object {
	if last["kith_receipt"] = c.receipt(); c.Care {
		last["kith_care"] = help
	}
	return last
}

func (c *chat) usage() object {
	asked, said := c.Outcome.PromptTokens, c.Outcome.AnswerTokens
	return object{"prompt_tokens": asked, "completion_tokens": said, "total_tokens": asked + said}
}
