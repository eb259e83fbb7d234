package fakemodel

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"net/http"
	"slices"
	"strings"
	"time"

	"kith.example/internal/llm"
)

// maxWholePieces limits the tokens in a non-streaming response, so that a "never stop" request terminates.
const maxWholePieces = 1 << 16

type chatRequest struct {
	llm.Request
	Model               string `json:"model"`
	MaxCompletionTokens int    `json:"max_completion_tokens"`
	Stream              bool   `json:"stream"`
	Options             struct {
		Usage bool `json:"include_usage"`
	} `json:"stream_options"`
}

func (s *Server) chat(ctx context.Context, w http.ResponseWriter, body []byte) {
	var req chatRequest
	if json.Unmarshal(body, &req) != nil || len(req.Messages) == 0 {
		refuse(w, http.StatusBadRequest, "The body must be JSON with messages whose content is text.")
		return
	}
	if fault := req.violation(); fault != "" {
		refuse(w, http.StatusBadRequest, fault)
		return
	}
	if s.Gemini && slices.ContainsFunc(req.Messages, lacksSignature) {
		refuse(w, http.StatusBadRequest, "Function call is missing a thought_signature in functionCall parts.")
		return
	}
	req.Model = cmp.Or(req.Model, Model)
	req.MaxTokens = cmp.Or(req.MaxCompletionTokens, req.MaxTokens)
	calls := req.calls()
	pieces := slices.Values([]string(nil))
	if len(calls) == 0 {
		pieces = answer(req.Messages)
	} else if s.Gemini {
		calls[0].Extra.Google.ThoughtSignature = signature(calls[0])
	}
	if req.Stream {
		s.stream(ctx, w, &req, pieces, calls)
		return
	}
	req.MaxTokens = min(cmp.Or(req.MaxTokens, maxWholePieces), maxWholePieces)
	var text strings.Builder
	finish, usage := req.run(pieces, calls, func(piece string) bool {
		text.WriteString(piece)
		return true
	})
	message := object{"role": "assistant", "content": text.String(), "refusal": nil}
	if len(calls) > 0 {
		message["content"], message["tool_calls"] = nil, calls
	}
	reply(w, object{
		"id": "chatcmpl-fake", "object": "chat.completion", "created": created, "model": req.Model, "usage": usage,
		"choices": []object{{"index": 0, "message": message, "logprobs": nil, "finish_reason": finish}},
	})
}

func signature(c llm.ToolCall) string { return base64.StdEncoding.EncodeToString([]byte(c.ID)) }

func lacksSignature(m llm.Message) bool {
	return len(m.ToolCalls) > 0 && m.ToolCalls[0].Extra.Google.ThoughtSignature != signature(m.ToolCalls[0])
}

// violation returns an error message if a real OpenAI server would reject req, and "" otherwise.
func (req *chatRequest) violation() string {
	var open []string // IDs of tool calls that have no result yet
	for _, m := range req.Messages {
		at := slices.Index(open, m.ToolCallID)
		switch {
		case !slices.Contains([]string{"system", "developer", "user", "assistant", "tool"}, m.Role):
			return "A message has an unknown role."
		case m.Role == "tool" && at < 0:
			return "A message with the role 'tool' must be a response to a preceding message with 'tool_calls'."
		case m.Role == "tool":
			open = slices.Delete(open, at, at+1)
		case len(open) > 0:
			return "A message with 'tool_calls' must be followed by a tool message for each of them."
		}
		for _, c := range m.ToolCalls {
			open = append(open, c.ID)
		}
	}
	switch {
	case len(open) > 0:
		return "A message with 'tool_calls' must be followed by a tool message for each of them."
	case len(req.ToolChoice) > 0 && len(req.Tools) == 0:
		return "'tool_choice' is only allowed when 'tools' are specified."
	}
	return ""
}

// run writes up to MaxTokens chunks, and returns the finish reason and usage. Each chunk and each word of
// the prompt counts as one token.
func (req *chatRequest) run(pieces iter.Seq[string], calls []llm.ToolCall, write func(string) bool) (finish string, usage object) {
	asked := 0
	said := len(calls)
	for _, m := range req.Messages {
		asked += len(strings.Fields(m.Content))
	}
	finish = llm.FinishStop
	if len(calls) > 0 {
		finish = llm.FinishTools
	}
	for piece := range pieces {
		if req.MaxTokens > 0 && said == req.MaxTokens || !write(piece) {
			finish = llm.FinishLength
			break
		}
		said++
	}
	return finish, object{"prompt_tokens": asked, "completion_tokens": said, "total_tokens": asked + said}
}

func (s *Server) stream(ctx context.Context, w http.ResponseWriter, req *chatRequest, pieces iter.Seq[string], calls []llm.ToolCall) {
	w.Header().Set("Content-Type", "text/event-stream; charset=utf-8")
	head := fmt.Sprintf(`data: {"id":"chatcmpl-fake","object":"chat.completion.chunk","created":%d,"model":%s,`, created, encode(req.Model))
	noUsage := ""
	control := http.NewResponseController(w)
	if req.Options.Usage {
		noUsage = `,"usage":null`
	}
	send := func(delta, finish string) bool {
		_, err := io.WriteString(w, head+`"choices":[{"index":0,"delta":`+delta+`,"logprobs":null,"finish_reason":`+finish+`}]`+noUsage+"}\n\n")
		return err == nil && control.Flush() == nil && ctx.Err() == nil
	}
	send(`{"role":"assistant","content":"","refusal":null}`, "null")
	pause := time.NewTimer(s.Pace)
	defer pause.Stop()
	finish, usage := req.run(pieces, calls, func(piece string) bool {
		if s.Pace > 0 {
			select {
			case <-pause.C:
				pause.Reset(s.Pace)
			case <-ctx.Done():
			}
		}
		return send(`{"content":`+encode(piece)+`}`, "null")
	})
	for i, c := range calls {
		if s.Gemini {
			send(encode(object{"tool_calls": []llm.ToolCallDelta{{ToolCall: c}}}), "null")
			continue
		}
		send(encode(object{"tool_calls": []object{{"index": i, "id": c.ID, "type": c.Type, "function": llm.FunctionCall{Name: c.Function.Name}}}}), "null")
		for part := range strings.SplitAfterSeq(c.Function.Arguments, ":") {
			send(encode(object{"tool_calls": []object{{"index": i, "function": object{"arguments": part}}}}), "null")
		}
	}
	send("{}", encode(finish))
	if req.Options.Usage {
		fmt.Fprintf(w, "%s\"choices\":[],\"usage\":%s}\n\n", head, encode(usage))
	}
	fmt.Fprint(w, "data: [DONE]\n\n")
}

// calls returns a call for each tool that is named in tool_choice or in the last user message.
func (req *chatRequest) calls() (calls []llm.ToolCall) {
	last := req.Messages[len(req.Messages)-1]
	choice := string(req.ToolChoice)
	if last.Role != "user" || choice == `"none"` {
		return nil
	}
	var forced llm.Tool
	_ = json.Unmarshal(req.ToolChoice, &forced) // Fails harmlessly for strings such as "auto".
	call := func(f llm.Function) {
		id := fmt.Sprintf("call_%d_%d", len(req.Messages), len(calls))
		calls = append(calls, llm.ToolCall{ID: id, Type: "function", Function: llm.FunctionCall{Name: f.Name, Arguments: arguments(f, last.Content)}})
	}
	for _, t := range req.Tools {
		if name := t.Function.Name; name == forced.Function.Name || forced.Function.Name == "" && strings.Contains(last.Content, name) {
			call(t.Function)
		}
	}
	if len(calls) == 0 && choice == `"required"` {
		call(req.Tools[0].Function)
	}
	return calls
}

func arguments(f llm.Function, question string) string {
	_, after, _ := strings.Cut(question, f.Name)
	var given json.RawMessage
	if json.NewDecoder(strings.NewReader(after)).Decode(&given) == nil && given[0] == '{' {
		return string(given)
	}
	var schema struct {
		Required   []string
		Properties map[string]struct{ Type any }
	}
	_ = json.Unmarshal(f.Parameters, &schema) // Without a schema there are no arguments.
	made := object{}
	for _, name := range schema.Required {
		if schema.Properties[name].Type == "string" {
			made[name] = strings.TrimSpace(strings.Replace(question, f.Name, "", 1))
		}
	}
	return encode(made)
}

func encode(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // Unreachable: v contains only strings and numbers.
	}
	return string(b)
}
