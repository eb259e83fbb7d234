package llm

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"
)

// A dialect is a set of changes to the default chat request that a server requires.
type dialect uint32

const (
	useMaxCompletionTokens dialect = 1 << iota // replaces max_tokens, which OpenAI's reasoning models reject
	omitStreamOptions                          // without stream_options, token usage may have to be estimated
)

const (
	// loadingRetryInterval is the pause between requests while the server loads its model.
	loadingRetryInterval = time.Second
	// maxErrorBytes and errorBodyTimeout limit reading the body of an error response.
	maxErrorBytes    = 16 << 10
	errorBodyTimeout = 5 * time.Second
)

// loadingModel is the message in llama.cpp's 503 response while it loads its model.
const loadingModel = "Loading model"

// errorKeywords lists the parameter names and error codes that are safe to copy from an error response
// into a ProviderError. The rest of the response could contain the prompt or the API key.
var errorKeywords = []string{
	"max_tokens", "max_completion_tokens", "stream_options", "response_format", "tool_choice",
	"unsupported_parameter", "unsupported_value", "context_length_exceeded", "exceed_context_size_error",
	"model_not_found", "invalid_api_key", "insufficient_quota", loadingModel,
}

// postChat sends a chat request, and returns the response and the request's size in bytes. While the model
// is loading, it retries until ctx is done. If the server rejects a parameter, it retries once per
// parameter with a different dialect, and remembers the dialect that succeeds.
// The error must name the parameter: retrying on every 400 could switch to a token limit that the server ignores.
func (c *Client) postChat(ctx context.Context, req Request) (*http.Response, int, error) {
	known, changed := dialect(c.dialect.Load()), dialect(0)
	for {
		body, err := (known ^ changed).encode(c.model, req)
		if err != nil {
			return nil, 0, err
		}
		resp, err := c.post(ctx, "/chat/completions", "application/json", bytes.NewReader(body), len(body))
		if err == nil && changed != 0 {
			c.dialect.Store(uint32(known ^ changed))
		}
		failure, ok := errors.AsType[*ProviderError](err)
		if !ok {
			return resp, len(body), err
		}
		if change := failure.dialectChange(req) &^ changed; change != 0 {
			changed |= change
			continue
		}
		if failure.Status != http.StatusServiceUnavailable || !failure.mentions(loadingModel) {
			return nil, 0, err
		}
		select {
		case <-ctx.Done():
			return nil, 0, context.Cause(ctx)
		case <-time.After(loadingRetryInterval):
		}
	}
}

// encode returns the JSON body of a streaming chat request.
func (d dialect) encode(model string, req Request) ([]byte, error) {
	wire := struct {
		Model string `json:"model,omitempty"`
		Request
		MaxCompletionTokens int             `json:"max_completion_tokens,omitempty"`
		Stream              bool            `json:"stream"`
		StreamOptions       json.RawMessage `json:"stream_options,omitempty"`
	}{Model: model, Request: req, Stream: true}
	if d&useMaxCompletionTokens != 0 {
		wire.MaxCompletionTokens = req.MaxTokens
		wire.MaxTokens = 0
	}
	if d&omitStreamOptions == 0 {
		wire.StreamOptions = json.RawMessage(`{"include_usage":true}`)
	}
	body, err := json.Marshal(wire)
	if err != nil {
		return nil, errors.New("the request to the model cannot be encoded") // The original error could quote the prompt.
	}
	return StripInvisible(body), nil
}

// dialectChange returns the flags to toggle before req is retried, or 0.
func (e *ProviderError) dialectChange(req Request) (change dialect) {
	if e.Status != http.StatusBadRequest && e.Status != http.StatusUnprocessableEntity {
		return 0
	}
	// Do not switch on "max_tokens is too large". A server that ignores max_completion_tokens would then
	// apply no limit at all.
	if req.MaxTokens > 0 && (e.mentions("max_completion_tokens") || e.mentions("max_tokens") && e.mentions("unsupported_parameter")) {
		change |= useMaxCompletionTokens
	}
	if e.mentions("stream_options") {
		change |= omitStreamOptions
	}
	return change
}

func (e *ProviderError) mentions(keyword string) bool { return slices.Contains(e.keywords, keyword) }

// readKeywords returns the errorKeywords in the body of an error response, and closes it.
func readKeywords(body io.ReadCloser) []string {
	defer body.Close()
	timeout := time.AfterFunc(errorBodyTimeout, func() { _ = body.Close() }) // Closing interrupts the read below.
	defer timeout.Stop()
	text, _ := io.ReadAll(io.LimitReader(body, maxErrorBytes)) // A partial body is still useful.
	return slices.DeleteFunc(slices.Clone(errorKeywords), func(k string) bool { return !bytes.Contains(text, []byte(k)) })
}
