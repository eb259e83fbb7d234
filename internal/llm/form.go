package llm

import (
	"context"
	"net/http"
	"net/url"
	"strings"
)

// maxFormReplyBytes limits the size of a response to PostForm.
const maxFormReplyBytes = 1 << 20

// PostForm posts a URL-encoded form to path and decodes the JSON response into reply. If form is nil, it
// sends a GET request instead. It gives non-OpenAI APIs, such as translation services, the same timeouts
// and error handling.
func (c *Client) PostForm(ctx context.Context, path string, form url.Values, reply any) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.limits.FirstToken, ErrSilent)
	defer cancel()
	method := http.MethodPost
	body := form.Encode()
	if form == nil {
		method = http.MethodGet
	}
	resp, err := c.send(ctx, method, path, "application/x-www-form-urlencoded", strings.NewReader(body), len(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return decode(ctx, resp.Body, maxFormReplyBytes, reply)
}

// Key returns the API key, for APIs that expect it in a form field.
func (c *Client) Key() string { return c.key }
