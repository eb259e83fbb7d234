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

	"kith.example/internal/llm"
)

// Limits on a chat request, which match OpenAI's.
const (
	maxMessages = 2048
	maxTools    = 128
	maxStops    = 4
)

// maxValues limits the number of JSON values in a request body, to prevent memory amplification. An empty
// value takes 3 bytes in the request, but about 100 when decoded and 60 when forwarded to the provider.
// The limit allows 8 values per message in the longest chat.
const maxValues = 8 * maxMessages

// A chatRequest contains the supported fields of a chat completion request. Other fields, including
// `user`, `metadata` and a message's `name`, are never forwarded to the provider.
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

	// The following fields are unsupported. They are rejected, because ignoring them would produce a
	// misleading response.
	N         int   `json:"n"`
	Logprobs  bool  `json:"logprobs"`
	Audio     any   `json:"audio"`
	Functions []any `json:"functions"`
}

type message struct {
	llm.Message
	Content content `json:"content"`
}

// content decodes from either a JSON string or an array of text parts.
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
			return invalid("messages", "message content must be text; images, audio and files are not supported")
		}
		all = append(all, p.Text+p.Refusal)
	}
	*c = content(strings.Join(all, "\n"))
	return nil
}

// texts decodes from either a JSON string or an array of strings.
type texts []string

func (t *texts) UnmarshalJSON(b []byte) error {
	if b[0] != '"' {
		return json.Unmarshal(b, (*[]string)(t))
	}
	*t = texts{""}
	return json.Unmarshal(b, &(*t)[0])
}

// decode unmarshals a JSON request body, and returns a 400 error if it is invalid.
func decode(body []byte, into any) error {
	if !utf8.Valid(body) {
		return invalid("", "the body must be valid UTF-8")
	}
	if valuesIn(body) > maxValues {
		return invalid("", "the body must be a JSON object with at most %d values", maxValues)
	}
	var refused *apiError
	var mistyped *json.UnmarshalTypeError
	switch err := json.Unmarshal(body, into); {
	case err == nil, errors.As(err, &refused):
		return err
	case errors.As(err, &mistyped) && mistyped.Field != "":
		return invalid(mistyped.Field, "%s has the wrong type", mistyped.Field)
	}
	return invalid("", "the body must be a JSON object")
}

// valuesIn counts the array elements and object members in a JSON body without decoding it. An empty array
// or object counts as one.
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
	return &apiError{Status: http.StatusBadRequest, Param: param, Err: errAIInvalidRequest.With(fmt.Sprintf(format, args...))}
}

// parseChat decodes and validates a chat request, and fills in its embedded llm.Request.
func parseChat(body []byte) (*chatRequest, error) {
	r := &chatRequest{}
	if err := decode(body, r); err != nil {
		return nil, err
	}
	r.Request.Stop = r.Stop
	r.MaxTokens = cmp.Or(r.MaxCompletionTokens, r.MaxTokens)
	for _, raw := range []*json.RawMessage{&r.ToolChoice, &r.ResponseFormat} {
		if string(*raw) == "null" {
			*raw = nil
		}
	}
	if len(r.Tools)+len(r.KithTools) == 0 {
		r.ToolChoice = nil
		r.ParallelToolCalls = nil
	}
	for _, m := range r.Messages {
		m.Message.Content = string(m.Content)
		if m.Role == "developer" {
			m.Role = "system" // Few providers support the newer "developer" role.
		}
		r.Request.Messages = append(r.Request.Messages, m.Message)
	}
	return r, r.check()
}

func (r *chatRequest) check() error {
	switch {
	case len(r.Messages) == 0, len(r.Messages) > maxMessages:
		return invalid("messages", "messages must contain 1 to %d items", maxMessages)
	case slices.ContainsFunc(r.Request.Messages, func(m llm.Message) bool {
		return !slices.Contains([]string{"system", "user", "assistant", "tool"}, m.Role)
	}):
		return invalid("messages", "each message's role must be system, developer, user, assistant or tool")
	case r.MaxTokens < 0:
		return invalid("max_tokens", "max_tokens and max_completion_tokens must not be negative")
	case len(r.Stop) > maxStops:
		return invalid("stop", "stop can contain at most %d sequences", maxStops)
	case r.N != 0 && r.N != 1:
		return invalid("n", "n must be 1; multiple choices are not supported")
	case r.Logprobs:
		return invalid("logprobs", "logprobs is not supported, because it would bypass moderation")
	case r.Audio != nil:
		return invalid("audio", "audio output is not supported")
	case len(r.Functions) > 0:
		return invalid("functions", "functions is not supported; use tools instead")
	case len(r.Tools) > maxTools, slices.ContainsFunc(r.Tools, func(t llm.Tool) bool { return t.Type != "function" || t.Function.Name == "" }):
		return invalid("tools", "tools can contain at most %d items, and each must be a function with a name", maxTools)
	case len(r.Tools) > 0 && len(r.KithTools) > 0:
		return invalid("kith_tools", "tools and kith_tools cannot be combined, because prompt injection could leak messages to your tools")
	case slices.ContainsFunc(r.KithTools, func(name string) bool { return toolNamed(name) == nil }):
		return invalid("kith_tools", "kith_tools can contain only search_messages, list_dialogs, list_events and find_people")
	}
	return nil
}

// callerText concatenates all caller-supplied text for moderation. It includes earlier messages and tool
// definitions, because they can instruct the model just as the last message can.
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

// question returns the content of the last user message.
func (r *chatRequest) question() string {
	for _, m := range slices.Backward(r.Request.Messages) {
		if m.Role == "user" {
			return m.Content
		}
	}
	return ""
}

// toolCallsText formats tool calls as plain text for moderation.
func toolCallsText(calls []llm.ToolCall) string {
	var all strings.Builder
	for _, c := range calls {
		fmt.Fprintln(&all, c.ID, c.Type, c.Function.Name, unquoted(c.Function.Arguments))
	}
	return all.String()
}

// escapes matches a run of JSON escape sequences, so that surrogate pairs are decoded together.
var escapes = regexp.MustCompile(`(?:\\u[0-9a-fA-F]{4}|\\["\\/bfnrt])+`)

// unquoted decodes the JSON escape sequences in text, which could hide words from moderation. It also
// accepts invalid JSON, because other parsers are more lenient than Go's.
func unquoted(text string) string {
	return escapes.ReplaceAllStringFunc(text, func(escaped string) (plain string) {
		_ = json.Unmarshal([]byte(`"`+escaped+`"`), &plain) // The regexp matches only valid escapes.
		return plain
	})
}
