package llm

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"time"

	"kith.example/actors/entity"
)

// A Message is one turn of a chat, in the format of the OpenAI Chat Completions API.
type Message struct {
	Role       string     `json:"role"` // system, user, assistant or tool
	Content    string     `json:"content"`
	ToolCalls  []ToolCall `json:"tool_calls,omitempty"`   // only in assistant messages
	ToolCallID string     `json:"tool_call_id,omitempty"` // in tool messages, the call that produced this result
}

// A ToolCall is a model's request to call a function.
type ToolCall struct {
	ID       string       `json:"id"`
	Type     string       `json:"type"` // always "function"
	Function FunctionCall `json:"function"`
	Extra    ExtraContent `json:"extra_content,omitzero"`
}

// ExtraContent is what a provider adds to a tool call, and requires back in the next request. It lists only
// opaque values, because other text would bypass moderation.
type ExtraContent struct {
	Google struct {
		// ThoughtSignature is Gemini's encrypted reasoning. See https://ai.google.dev/gemini-api/docs/thought-signatures.
		ThoughtSignature string `json:"thought_signature"`
	} `json:"google"`
}

// A ToolCallDelta is a whole ToolCall in a stream.
type ToolCallDelta struct {
	Index int `json:"index"`
	ToolCall
}

// A FunctionCall contains the function name and arguments of a ToolCall. Arguments should be JSON, but it
// is unvalidated model output.
type FunctionCall struct {
	Name      string `json:"name"`
	Arguments string `json:"arguments"`
}

// A Tool is a function that the model can call.
type Tool struct {
	Type     string   `json:"type"` // always "function"
	Function Function `json:"function"`
}

// A Function describes a Tool.
type Function struct {
	Name        string          `json:"name"`
	Description string          `json:"description,omitempty"`
	Parameters  json.RawMessage `json:"parameters,omitempty"` // a JSON schema
	Strict      *bool           `json:"strict,omitempty"`
}

// A Request is a chat completion request. The provider receives no other data, except the model name and
// the API key.
type Request struct {
	Messages  []Message `json:"messages"`
	MaxTokens int       `json:"max_tokens,omitempty"`

	Tools             []Tool          `json:"tools,omitempty"`
	ToolChoice        json.RawMessage `json:"tool_choice,omitempty"`
	ParallelToolCalls *bool           `json:"parallel_tool_calls,omitempty"`
	ResponseFormat    json.RawMessage `json:"response_format,omitempty"`
	Temperature       *float64        `json:"temperature,omitempty"`
	TopP              *float64        `json:"top_p,omitempty"`
	FrequencyPenalty  *float64        `json:"frequency_penalty,omitempty"`
	PresencePenalty   *float64        `json:"presence_penalty,omitempty"`
	Seed              *int64          `json:"seed,omitempty"`
	Stop              []string        `json:"stop,omitempty"`
}

// A Result contains the metadata and tool calls of a chat completion.
type Result struct {
	// Finish is stop, length, tool_calls or content_filter. It is empty if there is an error.
	Finish string
	// PromptTokens and CompletionTokens are the usage reported by the provider. They are estimates if the
	// provider reported none, or if the response was interrupted.
	PromptTokens, CompletionTokens int
	ToolCalls                      []ToolCall
}

// The values of Result.Finish.
const (
	FinishStop     = "stop"
	FinishLength   = "length"
	FinishTools    = "tool_calls"
	FinishFiltered = "content_filter"
)

const (
	// completeCall is the index of a tool call that takes no more fragments.
	completeCall = -1
	// maxToolCalls limits the number of tool calls in one response.
	maxToolCalls = 32
	// minEventBytes is the lowest size limit for a server-sent event (see Limits.eventBytes). escapedBytes
	// is the worst-case size of one byte of text after JSON escaping.
	minEventBytes = 1 << 20
	escapedBytes  = 6
	// firstLineBytes is the initial size of the stream's line buffer. A typical chunk is 250 bytes.
	firstLineBytes = 1 << 10
	// reasoningFactor limits the size of a response's reasoning, as a multiple of Limits.Bytes.
	reasoningFactor = 8
	// bytesPerToken is used to estimate token counts. maxTokens caps the counts that a provider reports.
	bytesPerToken = 4
	maxTokens     = 1 << 24
	// lingerTime limits the time spent draining the response body after the last event. Draining allows
	// the connection to be reused.
	lingerTime = 50 * time.Millisecond
)

// Chat sends req and passes each chunk of the answer to write. Chunks are non-empty, valid UTF-8, and
// exclude the model's reasoning. Time spent in write does not count toward Limits.Silence.
//
// The error is ErrSilent, ErrTooLong, ErrTooLarge, a *ProviderError, an error returned by write, or
// context.Cause(ctx). Once the response has started, the Result contains token counts even if Chat fails.
func (c *Client) Chat(ctx context.Context, req Request, write func(text string) error) (Result, error) {
	ctx, stop := context.WithTimeoutCause(ctx, c.limits.Total, ErrTooLong)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(c.limits.FirstToken, func() { cancel(ErrSilent) })
	defer silence.Stop()
	resp, size, err := c.postChat(ctx, req)
	if err != nil {
		return Result{}, err
	}
	defer resp.Body.Close()
	rr := &responseReader{limits: c.limits, write: write, asked: size, silence: silence}
	return rr.end(rr.read(ctx, resp))
}

// responseReader holds the state of reading one chat response.
type responseReader struct {
	limits  Limits
	write   func(string) error
	silence *time.Timer
	asked   int // request size in bytes

	text   utf8Joiner
	filter reasoningFilter
	size   int // bytes of answer text and tool calls received
	hidden int // bytes of reasoning, plus text buffered by filter
	calls  []*partialToolCall
	result Result
}

// partialToolCall is a ToolCall that is being assembled from chunks.
type partialToolCall struct {
	index     int
	id, name  string
	arguments []byte
	joiner    utf8Joiner
	extra     ExtraContent
}

// A chunk is one event of a streaming response, or an entire non-streaming response.
type chunk struct {
	Choices []struct {
		Index   int    `json:"index"`
		Delta   delta  `json:"delta"`
		Message *delta `json:"message"`
		Finish  string `json:"finish_reason"`
	} `json:"choices"`
	Usage *struct {
		Prompt     int `json:"prompt_tokens"`
		Completion int `json:"completion_tokens"`
	} `json:"usage"`
	Error any `json:"error"`
}

type delta struct {
	Content          content   `json:"content"`
	Refusal          rawString `json:"refusal"`
	Reasoning        any       `json:"reasoning"`
	ReasoningContent any       `json:"reasoning_content"`
	ReasoningDetails any       `json:"reasoning_details"`
	ToolCalls        []struct {
		Index    *int   `json:"index"`
		ID       string `json:"id"`
		Function struct {
			Name      string    `json:"name"`
			Arguments rawString `json:"arguments"`
		} `json:"function"`
		Extra ExtraContent `json:"extra_content"`
	} `json:"tool_calls"`
}

// read consumes resp, which is either an event stream or a single JSON object.
func (rr *responseReader) read(ctx context.Context, resp *http.Response) error {
	most := rr.limits.eventBytes()
	kind, _, _ := mime.ParseMediaType(resp.Header.Get("Content-Type")) // An invalid type is rejected below.
	switch kind {
	case "text/event-stream":
		return rr.stream(ctx, resp.Body, most)
	case "application/json":
		var whole chunk
		if err := decode(ctx, resp.Body, most, &whole); err != nil {
			return err
		}
		if whole.Error == nil && (len(whole.Choices) == 0 || whole.Choices[0].Message == nil) {
			return malformed("contains no answer")
		}
		return rr.addChunk(&whole)
	}
	return malformed("is neither an event stream nor JSON")
}

// stream reads server-sent events until [DONE]. Each event is limited to most bytes.
func (rr *responseReader) stream(ctx context.Context, body io.Reader, most int) error {
	lines := bufio.NewScanner(body)
	lines.Buffer(make([]byte, firstLineBytes), most)
	var data []byte
	for lines.Scan() && ctx.Err() == nil {
		line := bytes.TrimPrefix(lines.Bytes(), []byte("\xef\xbb\xbf"))
		value, isData := bytes.CutPrefix(line, []byte("data:"))
		value = bytes.TrimSpace(value)
		switch {
		case isData && string(value) == "[DONE]" && len(data) == 0:
			rr.silence.Reset(lingerTime)
			_, _ = io.CopyN(io.Discard, body, firstLineBytes) // Best effort: the answer is already complete.
			return nil
		case isData && len(data)+len(value) >= most:
			return malformed("contains a chunk that is too large")
		case isData && len(value) > 0:
			data = append(append(data, value...), '\n')
		case len(line) == 0 && len(data) > 0:
			var c chunk
			if json.Unmarshal(data, &c) != nil {
				return malformed("contains a chunk that is not in the OpenAI format")
			}
			if err := rr.addChunk(&c); err != nil {
				return err
			}
			data = data[:0]
		}
	}
	switch {
	case rr.result.Finish != "": // The answer is complete, although usage may be missing.
		return nil
	case errors.Is(lines.Err(), bufio.ErrTooLong):
		return malformed("contains a chunk that is too large")
	}
	return endCause(ctx, interrupted())
}

// addChunk adds a chunk to the answer. Only text, reasoning or a tool call restarts the timeout.
func (rr *responseReader) addChunk(c *chunk) error {
	if c.Error != nil {
		return &ProviderError{Status: http.StatusOK, Transient: true, reason: "the response contains an error"}
	}
	if u := c.Usage; u != nil {
		rr.result.PromptTokens = min(max(u.Prompt, 0), maxTokens)
		rr.result.CompletionTokens = min(max(u.Completion, 0), maxTokens)
	}
	before := rr.size + rr.hidden
	for _, choice := range c.Choices {
		if choice.Index != 0 {
			continue
		}
		d := cmp.Or(choice.Message, &choice.Delta)
		if err := rr.addText(d); err != nil {
			return err
		}
		if err := rr.addToolCalls(d); err != nil {
			return err
		}
		rr.result.Finish = cmp.Or(rr.result.Finish, choice.Finish)
	}
	switch {
	case rr.size+rr.hidden == before:
	case rr.size == 0: // The model is still reasoning, and may send only occasional summaries.
		rr.silence.Reset(rr.limits.FirstToken)
	default:
		rr.silence.Reset(rr.limits.Silence)
	}
	return nil
}

// addText writes the answer text in d, and enforces the size limit on reasoning.
func (rr *responseReader) addText(d *delta) error {
	text := rr.text.add(d.Content.text) + rr.text.add(d.Refusal)
	answer := rr.filter.add(text)
	rr.hidden += len(text) - len(answer) + d.Content.reasoningBytes
	rr.hidden += max(textBytes(d.Reasoning), textBytes(d.ReasoningContent), textBytes(d.ReasoningDetails)) // These fields overlap.
	if rr.hidden > reasoningFactor*rr.limits.Bytes {
		return ErrTooLarge
	}
	return rr.writeText(answer)
}

// writeText passes text to rr.write. If the answer exceeds Limits.Bytes, it writes the part that fits and
// returns ErrTooLarge.
func (rr *responseReader) writeText(text string) error {
	fits := entity.Truncate(text, rr.limits.Bytes-rr.size)
	if fits != "" {
		rr.size += len(fits)
		rr.silence.Stop()
		if err := rr.write(fits); err != nil {
			return err
		}
	}
	if len(fits) < len(text) {
		return ErrTooLarge
	}
	return nil
}

// addToolCalls merges the tool call fragments in d into rr.calls. A fragment without an index is a
// complete call. So is one with a name and a new ID, because Gemini gives all calls the same index.
func (rr *responseReader) addToolCalls(d *delta) error {
	for _, piece := range d.ToolCalls {
		index := len(rr.calls)
		if piece.Index != nil {
			index = *piece.Index
		}
		at := slices.IndexFunc(rr.calls, func(c *partialToolCall) bool { return c.index == index })
		if at >= 0 && piece.ID != "" && piece.Function.Name != "" && rr.calls[at].id != "" && rr.calls[at].id != piece.ID {
			rr.calls[at].index = completeCall
			at = -1
		}
		if at < 0 {
			at = len(rr.calls)
			rr.calls = append(rr.calls, &partialToolCall{index: index})
		}
		c := rr.calls[at]
		rr.size -= len(c.id) + len(c.name) + len(c.arguments)
		c.id, c.name = cmp.Or(c.id, piece.ID), cmp.Or(c.name, piece.Function.Name)
		c.arguments = append(c.arguments, c.joiner.add(piece.Function.Arguments)...)
		rr.size += len(c.id) + len(c.name) + len(c.arguments)
		c.extra = cmp.Or(c.extra, piece.Extra)
		rr.hidden += len(piece.Extra.Google.ThoughtSignature)
		if rr.size > rr.limits.Bytes || rr.hidden > reasoningFactor*rr.limits.Bytes || len(rr.calls) > maxToolCalls {
			return ErrTooLarge
		}
	}
	return nil
}

// end flushes buffered text and builds the Result. err is the error returned by read, if any.
func (rr *responseReader) end(err error) (Result, error) {
	if err == nil {
		err = rr.writeText(rr.filter.add(rr.text.flush()) + rr.filter.flush())
	}
	r := Result{
		PromptTokens:     cmp.Or(rr.result.PromptTokens, estimate(rr.asked)),
		CompletionTokens: cmp.Or(rr.result.CompletionTokens, estimate(rr.size+rr.hidden)),
	}
	if err != nil {
		return r, err
	}
	for i, c := range rr.calls {
		r.ToolCalls = append(r.ToolCalls, ToolCall{
			ID:       cmp.Or(c.id, fmt.Sprint("call_", i)),
			Type:     "function",
			Function: FunctionCall{c.name, string(c.arguments)},
			Extra:    c.extra,
		})
	}
	r.Finish = rr.result.Finish
	switch {
	case r.Finish == FinishLength, r.Finish == FinishFiltered:
	case len(r.ToolCalls) > 0:
		r.Finish = FinishTools
	case rr.size == 0 && rr.hidden > 0:
		r.Finish = ""
		return r, malformed("contains reasoning but no answer")
	default:
		r.Finish = FinishStop
	}
	return r, nil
}

func estimate(bytes int) int { return (bytes + bytesPerToken - 1) / bytesPerToken }

// eventBytes returns the maximum size of a server-sent event or a non-streaming response.
func (l Limits) eventBytes() int { return max(minEventBytes, (escapedBytes+1)*l.Bytes) }
