// Package mcpclient calls tools on a tenant's MCP servers. See https://modelcontextprotocol.io/specification.
//
// A server's responses are untrusted, so all waits and sizes are limited. Errors never contain the URL, the token or
// any part of a response.
package mcpclient

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"golang.org/x/sync/singleflight"

	"kith.example/actors/entity"
)

const (
	// maxResponseBytes limits each HTTP response.
	maxResponseBytes = 4 << 20
	// maxTools limits the tools of a server, maxSchemaBytes the input schema of each, and maxTitleBytes and
	// maxDescriptionBytes its texts. The model reads all of them for every question.
	maxTools, maxSchemaBytes, maxTitleBytes, maxDescriptionBytes = 128, 16 << 10, 128, 4 << 10
	// maxNameBytes is the specification's limit for a tool's name.
	maxNameBytes = 128
	// listTimeout limits how long a question waits for the list of tools.
	listTimeout = 10 * time.Second
	// listTTL is how long the list is cached, and failureTTL how long a failure to get it is.
	listTTL, failureTTL = time.Minute, 5 * time.Second
)

// Errors of Tools and Call.
var (
	ErrTimeout = errors.New("the MCP server did not respond in time")
	ErrFailed  = errors.New("the MCP server is unreachable, or its response is invalid or too large")
)

// A Tool is a function of an MCP server.
type Tool struct {
	Name        string
	Title       string // for display; never empty
	Description string
	Schema      json.RawMessage // of the arguments
	ReadOnly    bool            // the server declares that the tool changes nothing
}

// A Result is what a tool returned.
type Result struct {
	Text    string // valid UTF-8; other kinds of content are omitted
	IsError bool
}

// A Client calls one MCP server. Each call has its own session, so that no state passes between users. It is safe for
// concurrent use.
type Client struct {
	config  Config
	http    *http.Client
	listed  atomic.Pointer[toolList]
	listing singleflight.Group
}

type toolList struct {
	tools   []Tool
	err     error
	expires time.Time
}

// New returns a client that sends its requests through transport. It does not contact the server.
func New(config Config, transport http.RoundTripper) *Client {
	return &Client{config: config, http: &http.Client{
		Transport:     limitedTransport{transport, config.Token},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Tools returns the server's tools. It omits those beyond the limits.
func (c *Client) Tools(ctx context.Context) ([]Tool, error) {
	if list := c.listed.Load(); list != nil && time.Now().Before(list.expires) {
		return list.tools, list.err
	}
	done := c.listing.DoChan("", func() (any, error) { // Exits within listTimeout.
		list := c.list(context.WithoutCancel(ctx))
		c.listed.Store(list)
		return list.tools, list.err
	})
	select {
	case result := <-done:
		tools, _ := result.Val.([]Tool)
		return tools, result.Err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Call calls a tool once. meta becomes the request's _meta. After an error, the tool may have run.
func (c *Client) Call(ctx context.Context, tool string, arguments json.RawMessage, meta map[string]any) (result Result, err error) {
	err = c.withSession(ctx, cmp.Or(c.config.Timeout, defaultTimeout), func(ctx context.Context, s *mcp.ClientSession) error {
		reply, err := s.CallTool(ctx, &mcp.CallToolParams{Meta: meta, Name: tool, Arguments: arguments})
		if err == nil {
			result = Result{Text: textOf(reply), IsError: reply.IsError}
		}
		return err
	})
	return result, err
}

func (c *Client) list(ctx context.Context) *toolList {
	var tools []Tool
	err := c.withSession(ctx, listTimeout, func(ctx context.Context, s *mcp.ClientSession) error {
		for t, err := range s.Tools(ctx, nil) {
			if err != nil || len(tools) == maxTools {
				return err
			}
			if tool, ok := toolOf(t); ok {
				tools = append(tools, tool)
			}
		}
		return nil
	})
	if err != nil {
		return &toolList{err: err, expires: time.Now().Add(failureTTL)}
	}
	return &toolList{tools: tools, expires: time.Now().Add(listTTL)}
}

// withSession runs use with a new session. It returns ErrTimeout, ErrFailed or the cause of ctx.
func (c *Client) withSession(ctx context.Context, timeout time.Duration, use func(context.Context, *mcp.ClientSession) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, ErrTimeout)
	defer cancel()
	transport := &mcp.StreamableClientTransport{Endpoint: c.config.URL, HTTPClient: c.http, MaxRetries: -1, DisableStandaloneSSE: true}
	client := mcp.NewClient(&mcp.Implementation{Name: "kith", Version: "1"}, &mcp.ClientOptions{Capabilities: &mcp.ClientCapabilities{}})
	session, err := client.Connect(ctx, transport, nil)
	if err == nil {
		err = use(ctx, session)
		_ = session.Close() // The result is already known.
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), ErrFailed)
	}
	return nil
}

func toolOf(t *mcp.Tool) (_ Tool, ok bool) {
	if t == nil {
		return Tool{}, false
	}
	hints := cmp.Or(t.Annotations, &mcp.ToolAnnotations{})
	schema, err := json.Marshal(t.InputSchema)
	return Tool{
		Name:        t.Name,
		Title:       entity.Truncate(cmp.Or(t.Title, hints.Title, t.Name), maxTitleBytes),
		Description: entity.Truncate(t.Description, maxDescriptionBytes),
		Schema:      schema,
		ReadOnly:    hints.ReadOnlyHint,
	}, err == nil && schema[0] == '{' && len(schema) <= maxSchemaBytes && t.Name != "" && len(t.Name) <= maxNameBytes
}

// textOf returns the text of a result, or its structured content if it has no text.
func textOf(r *mcp.CallToolResult) string {
	var texts []string
	for _, content := range r.Content {
		switch content := content.(type) {
		case *mcp.TextContent:
			texts = append(texts, content.Text)
		case *mcp.EmbeddedResource:
			texts = append(texts, cmp.Or(content.Resource, &mcp.ResourceContents{}).Text)
		case *mcp.ResourceLink:
			texts = append(texts, content.URI)
		}
	}
	if len(texts) == 0 && r.StructuredContent != nil {
		structured, _ := json.Marshal(r.StructuredContent) // It was decoded from JSON.
		texts = append(texts, string(structured))
	}
	return strings.ToValidUTF8(strings.Join(texts, "\n"), "\uFFFD")
}

// limitedTransport adds the bearer token to requests, and limits the size of responses.
type limitedTransport struct {
	http.RoundTripper
	token string
}

// RoundTrip implements http.RoundTripper.
func (t limitedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if t.token != "" {
		req = req.Clone(req.Context())
		req.Header.Set("Authorization", "Bearer "+t.token)
	}
	resp, err := t.RoundTripper.RoundTrip(req)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponseBytes)
	}
	return resp, err
}
