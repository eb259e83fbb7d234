package webhooks

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/legal/processors"
	"kith.example/internal/outbound"
	"kith.example/internal/service/easemob/payload"
)

// callbackQueues holds a tenant's queues by callback ID.
type callbackQueues map[string]*tenantQueue

// callbackQueue returns the queue of a callback. Its endpoint is nil if there is no such callback. The
// caller must hold w.mu.
func (w *Worker) callbackQueue(t entity.Tenant, id string) *tenantQueue {
	if all := w.callbacks.Of(w.config.Tenants.Get(t)); all != nil {
		return (*all)[id]
	}
	return &w.removed
}

// updateCallbackQueues is like updateQueue, for callbacks.
func (w *Worker) updateCallbackQueues(t *tenancy.Tenant, all *callbackQueues) *callbackQueues {
	all = cmp.Or(all, &callbackQueues{})
	for _, id := range outbound.CallbackIDs {
		tq := cmp.Or((*all)[id], &tenantQueue{number: t.Number, label: t.Label(), callback: id})
		(*all)[id] = tq
		rule, exists := w.config.Callbacks(t)[id]
		if tq.endpoint != nil && tq.endpoint.rule == rule.WithDefaults() {
			continue
		}
		tq.endpoint = nil
		tq.events = health{}
		tq.checks = health{}
		tq.attempts = nil
		tq.replay = replayState{}
		if exists {
			tq.endpoint = w.callbackEndpoint(t.Name, rule)
		}
	}
	return all
}

func (w *Worker) callbackEndpoint(tenant string, rule outbound.Callback) *endpoint {
	e := w.endpoint(tenant, rule.Webhook())
	e.rule = rule.WithDefaults()
	return e
}

// callbackBody is the body of a request to a callback. See callback.md and callback_configurations.md in
// Easemob's server-side documentation.
type callbackBody struct {
	CallID          string `json:"callId"`
	EventType       string `json:"eventType,omitempty"` // only after sending
	Timestamp       int64  `json:"timestamp"`
	ChatType        string `json:"chat_type"`
	GroupID         string `json:"group_id,omitempty"`
	From            string `json:"from"`
	To              string `json:"to"`
	MessageID       string `json:"msg_id"`
	RecallID        string `json:"recall_id,omitempty"`
	Payload         any    `json:"payload"`
	AppKey          string `json:"appkey"`
	SecurityVersion string `json:"securityVersion"`
	Security        string `json:"security"`
}

// newCallbackBody returns the fields that pre-send and post-send callbacks have in common.
func (w *Worker) newCallbackBody(ctx context.Context, t entity.Tenant, m *pb.CallbackMessage) callbackBody {
	appKey, filesURL := w.config.App(ctx, t)
	b := callbackBody{
		Timestamp: m.At, ChatType: payload.ChatType(m.Type), From: cmp.Or(m.From, entity.AdminID), To: m.Peer,
		MessageID: payload.MessageID(m.ConversationId, m.Seq), AppKey: appKey, SecurityVersion: "1.0.0",
	}
	if m.Seq == 0 {
		b.MessageID = payload.ProvisionalID(m.ConversationId)
	}
	if m.Type != pb.Conversation_DIRECT {
		b.GroupID = strconv.FormatUint(cmp.Or(m.ParentId, m.ConversationId), 10)
		b.To = strconv.FormatUint(m.ConversationId, 10) // A thread's ID, or the same as GroupID.
	}
	if m.RevokedSeq != 0 {
		b.ChatType = "recall"
		b.RecallID = payload.MessageID(m.ConversationId, m.RevokedSeq)
		b.Payload = map[string]any{"ack_message_id": b.RecallID, "bodies": []any{}, "ext": struct{}{}}
		return b
	}
	content := payload.Of(m.Content, filesURL)
	content.From, content.To = b.From, b.To
	b.Payload = content
	return b
}

// postCallback signs and sends one request. Developers see its errors, so they omit network addresses.
func (e *endpoint) postCallback(ctx context.Context, b callbackBody, answer io.Writer) (how outcome, status int, err error) {
	if err := processors.Callback.Admit(b); err != nil {
		return unreadable, 0, err
	}
	b.Security = fmt.Sprintf("%x", md5.Sum(fmt.Appendf(nil, "%s%s%d", b.CallID, e.rule.Secret, b.Timestamp)))
	body, err := json.Marshal(b)
	if err != nil {
		return unreadable, 0, errors.New("the message cannot be encoded as JSON")
	}
	ctx, cancel := context.WithTimeout(ctx, e.rule.Timeout)
	defer cancel()
	switch how, status, err = e.post(ctx, b.CallID, body, answer); how {
	case notPublic:
		err = errors.New("the endpoint's name resolves to a private address")
	case unreachable:
		err = errors.New("the endpoint is unreachable or closed the connection")
	}
	return how, status, err
}
