package mcpserver

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/automation/assistants"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/assistants"
)

// maxResultBytes limits the text of the messages in one result, to about 20,000 tokens.
const maxResultBytes = 64 << 10

// A toolCall is one call of a tool that reads.
type toolCall struct {
	assistants.Reader
	bytes int // of the messages in the result so far
}

// A message is an item of a tool's result.
type message struct {
	ChatID    string `json:"chat_id"`
	MessageID uint64 `json:"message_id,omitempty" jsonschema:"Absent for a reply in a thread."`
	Thread    uint64 `json:"thread,omitempty" jsonschema:"For a reply in a thread, the message_id of the message that starts the thread."`
	assistants.Quote
}

// addTool registers a tool, and converts its errors and panics to tool errors that the model can read. A failed call also gets
// a usage record, so that the user sees what their agent has tried.
func addTool[In, Out any](server *mcp.Server, tool *mcp.Tool, run func(*agentRequest, In) (Out, error)) {
	mcp.AddTool(server, tool, func(ctx context.Context, _ *mcp.CallToolRequest, in In) (_ *mcp.CallToolResult, out Out, _ error) {
		rq := requestOf(ctx)
		p := rq.service.http.WithRecovery(func(*httpapi.Exchange) *httpapi.Problem {
			var err error
			if out, err = run(rq, in); err != nil {
				return httpapi.ProblemOf(err)
			}
			return nil
		})(rq.exchange)
		if p == nil {
			return nil, out, nil
		}
		if !isTransient(p) { // After a timeout, a message may have been sent.
			_, _ = rq.call(&pb.RecordAgentCallRequest{AgentId: rq.agent, Tool: tool.Name}) // A disconnected agent leaves no record.
		}
		var none Out
		return nil, none, errors.New(p.Reason + ": " + p.Detail)
	})
}

// addReadingTool registers a read-only tool. Its result is returned only after the user's entity has stored the receipt, and
// has confirmed that the grants are still valid.
func addReadingTool[In, Out any](server *mcp.Server, tool *mcp.Tool, run func(*toolCall, In) (Out, error)) {
	tool.Annotations = &mcp.ToolAnnotations{ReadOnlyHint: true, IdempotentHint: true, OpenWorldHint: new(false)}
	addTool(server, tool, func(rq *agentRequest, in In) (out Out, _ error) {
		access, err := assistants.Call[*pb.AgentAccessResponse](rq.call, &pb.AgentAccessRequest{AgentId: rq.agent})
		if err != nil {
			return out, err
		}
		c := &toolCall{Reader: rq.service.Worker.NewReader(rq.exchange.Caller.Tenant, rq.call)}
		c.Grants = access.Grants
		c.Receipt.Provider = access.Name
		if out, err = run(c, in); err != nil {
			return out, err
		}
		c.Receipt.Partial = c.Truncated
		_, err = rq.call(&pb.RecordAgentCallRequest{AgentId: rq.agent, Tool: tool.Name, Receipt: c.Receipt})
		return out, err
	})
}

// chats returns the granted chat with the given ID, or all of them if id is empty.
func (c *toolCall) chats(id string) ([]assistants.Range, error) {
	ranges := slices.DeleteFunc(c.Ranges(), func(w assistants.Range) bool { return id != "" && chatID(w) != id })
	if id != "" && len(ranges) == 0 {
		return nil, feature.ErrAgentChatNotGranted
	}
	return ranges, nil
}

// each calls read for every chat. It skips a chat that the user can no longer read, or that does not support the read, so that
// one chat cannot make a tool useless.
func each(chats []assistants.Range, read func(assistants.Range) error) error {
	for _, w := range chats {
		err := read(w)
		if err == nil {
			continue
		}
		if code := entity.Public(err).Code; len(chats) == 1 || code != entity.NotFound && code != entity.Denied {
			return err
		}
	}
	return nil
}

// chatID is a string, because models and JSON parsers round large numbers.
func chatID(w assistants.Range) string { return strconv.FormatUint(w.Conversation, 10) }

// useGrant records that the result has data from w.
func (c *toolCall) useGrant(w assistants.Range) {
	if !slices.Contains(c.Receipt.Grants, w.Grant.Id) {
		c.Receipt.Grants = append(c.Receipt.Grants, w.Grant.Id)
	}
}

// cite records q in the receipt, and returns it as an item of the result. It returns false if the result is full.
func (c *toolCall) cite(w assistants.Range, q assistants.Quote) (message, bool) {
	c.bytes += len(q.Text)
	if c.bytes > maxResultBytes || len(c.Receipt.Sources) == feature.MaxAgentSources {
		c.Truncated = true
		return message{}, false
	}
	c.useGrant(w)
	c.SourceNumber(&q)
	c.Cite(q)
	m := message{ChatID: chatID(w), Thread: q.Where.Post, Quote: q}
	if !q.IsComment {
		m.MessageID = q.Where.Seq
	}
	return m, true
}
