package aiapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"kith/gateway/httpapi"
	"kith/internal/llm"
)

// The limits of a chat, besides the size of its body. They are those of OpenAI.
const (
	maxMessages = 2048
	maxTools    = 128
	maxStops    = 4
)

// maxValues bounds the values of JSON in a body. An empty one has three bytes, but takes a hundred once it is decoded, and
// sixty on its way to the provider. The longest talk has eight for each message.
const maxValues = 8 * maxMessages

// A chatRequest has the fields of a request that have an effect. No other one reaches the provider: not `user`, not `metadata`,
// not the `name` of a message.
type chatRequest struct {
	llm.Request
	Messages            []message `json:"messages"`
	Stop                texts     `json:"stop"`
	Model               string    `json:"model"`
	MaxCompletionTokens int       `json:"max_completion_tokens"`
	Stream              bool      `json:"stream"`
	Options             struct {
		Usage bool `json:"include_usage"`
	} `json:"stream_options"`
	KithTools []string `json:"kith_tools"`

	// These are refused, because an answer without them would be wrong.
	N         int   `json:"n"`
	Logprobs  bool  `json:"logprobs"`
	Audio     any   `json:"audio"`
	Functions []any `json:"functions"`
}

type message struct {
	llm.Message
	Content content `json:"content"`
}

// content is a text, or a list of parts with texts.
type content string

func (c *content) UnmarshalJSON(b []byte) error {
	if b[0] != '[' {
		return json.Unmarshal(b, (*string)(c))
	}
	var parts []struct{ Type, Text, Refusal string }
	if err := json.Unmarshal(b, &parts); err != nil {
		return err
	}
	var all []string
	for _, p := range parts {
		if p.Type != "text" && p.Type != "refusal" {
			return invalid("messages", "assistants only read text, and no pictures, sounds or files")
		}
		all = append(all, p.Text+p.Refusal)
	}
	*c = content(strings.Join(all, "\n"))
	return nil
}

// texts is a text, or a list of texts.
type texts []string

func (t *texts) UnmarshalJSON(b []byte) error {
	if b[0] != '"' {
		return json.Unmarshal(b, (*[]string)(t))
	}
	*t = texts{""}
	return json.Unmarshal(b, &(*t)[0])
}

// decode reads the body of a request.
func decode(body []byte, into any) error {
	if !utf8.Valid(body) {
		return invalid("", "the body must be UTF-8")
	}
	if valuesIn(body) > maxValues {
		return invalid("", "the body must be an object of JSON with at most %d values", maxValues)
	}
	var refused *httpapi.AIError
	var mistyped *json.UnmarshalTypeError
	switch err := json.Unmarshal(body, into); {
	case err == nil, errors.As(err, &refused):
		return err
	case errors.As(err, &mistyped) && mistyped.Field != "":
		field := strings.NewReplacer("Request.", "", "Message.", "").Replace(mistyped.Field) // These are embedded types.
		return invalid(field, "%s has a value of the wrong type", field)
	}
	return invalid("", "the body must be an object of JSON")
}

// valuesIn counts the values in the lists and objects of JSON, without decoding it. An empty list or object counts as having one.
func valuesIn(body []byte) (n int) {
	for i, quoted := 0, false; i < len(body); i++ {
		switch b := body[i]; {
		case b == '\\':
			i++
		case b == '"':
			quoted = !quoted
		case !quoted && (b == ',' || b == '[' || b == '{'):
			n++
		}
	}
	return n
}

func invalid(param, format string, args ...any) error {
	return &httpapi.AIError{Status: http.StatusBadRequest, Param: param, Err: errAIInvalidRequest.With(fmt.Sprintf(format, args...))}
}

// parseChat reads and checks a request, and completes its Request.
func parseChat(body []byte) (*chatRequest, error) {
	r := &chatRequest{}
	if err := decode(body, r); err != nil {
		return nil, err
	}
	r.Request.Stop, r.MaxTokens = r.Stop, cmp.Or(r.MaxCompletionTokens, r.MaxTokens)
	for _, raw := range []*json.RawMessage{&r.ToolChoice, &r.ResponseFormat} {
		if string(*raw) == "null" {
			*raw = nil
		}
	}
	if len(r.Tools)+len(r.KithTools) == 0 {
		r.ToolChoice, r.ParallelToolCalls = nil, nil
	}
	for _, m := range r.Messages {
		if m.Message.Content = string(m.Content); m.Role == "developer" {
			m.Role = "system" // Few providers know the newer name.
		}
		r.Request.Messages = append(r.Request.Messages, m.Message)
	}
	return r, r.check()
}

func (r *chatRequest) check() error {
	switch {
	case len(r.Messages) == 0, len(r.Messages) > maxMessages:
		return invalid("messages", "there must be from 1 to %d messages", maxMessages)
	case slices.ContainsFunc(r.Request.Messages, func(m llm.Message) bool {
		return !slices.Contains([]string{"system", "user", "assistant", "tool"}, m.Role)
	}):
		return invalid("messages", "the role of a message must be system, developer, user, assistant or tool")
	case r.MaxTokens < 0:
		return invalid("max_tokens", "the number of tokens must not be negative")
	case len(r.Stop) > maxStops:
		return invalid("stop", "there may be at most %d sequences to stop at", maxStops)
	case r.N != 0 && r.N != 1:
		return invalid("n", "an assistant gives one answer, so n must be 1")
	case r.Logprobs:
		return invalid("logprobs", "there are no logprobs, because they would pass the review by")
	case r.Audio != nil:
		return invalid("audio", "assistants only write text")
	case len(r.Functions) > 0:
		return invalid("functions", "functions is obsolete; use tools")
	case len(r.Tools) > maxTools, slices.ContainsFunc(r.Tools, func(t llm.Tool) bool { return t.Type != "function" || t.Function.Name == "" }):
		return invalid("tools", "there may be at most %d tools, each a function with a name", maxTools)
	case len(r.Tools) > 0 && len(r.KithTools) > 0:
		return invalid("kith_tools", "a request cannot have both tools and kith_tools: somebody's message could tell the model to pass others on to your tools")
	case slices.ContainsFunc(r.KithTools, func(name string) bool { return toolNamed(name) == nil }):
		return invalid("kith_tools", "Kith's tools are search_messages, list_dialogs, list_events and find_people")
	}
	return nil
}

// callerText returns all that the caller has written for the model, for the review. An earlier turn or the description of a tool
// can ask as much as the last message can.
func (r *chatRequest) callerText() string {
	var all strings.Builder
	for _, m := range r.Request.Messages {
		fmt.Fprintln(&all, m.Content)
		if m.ToolCallID != "" {
			fmt.Fprintln(&all, m.ToolCallID)
		}
		all.WriteString(toolCallsText(m.ToolCalls))
	}
	for _, t := range r.Tools {
		fmt.Fprintln(&all, t.Function.Name, t.Function.Description, unquoted(string(t.Function.Parameters)))
	}
	fmt.Fprintln(&all, strings.Join(r.Stop, " "), unquoted(string(r.ToolChoice)), unquoted(string(r.ResponseFormat)))
	return strings.TrimSpace(all.String())
}

// question returns the last message of the user.
func (r *chatRequest) question() string {
	for _, m := range slices.Backward(r.Request.Messages) {
		if m.Role == "user" {
			return m.Content
		}
	}
	return ""
}

// toolCallsText returns calls of tools as a text for the review.
func toolCallsText(calls []llm.ToolCall) string {
	var all strings.Builder
	for _, c := range calls {
		fmt.Fprintln(&all, c.ID, c.Type, c.Function.Name, unquoted(c.Function.Arguments))
	}
	return all.String()
}

// escapes matches escapes of JSON that follow each other, so also the two halves of a character.
var escapes = regexp.MustCompile(`(?:\\u[0-9a-fA-F]{4}|\\["\\/bfnrt])+`)

// unquoted returns JSON without escapes, behind which a word could hide. It need not be valid: others read what Go does not.
func unquoted(text string) string {
	return escapes.ReplaceAllStringFunc(text, func(escaped string) (plain string) {
		_ = json.Unmarshal([]byte(`"`+escaped+`"`), &plain) // These are all valid.
		return plain
	})
}
