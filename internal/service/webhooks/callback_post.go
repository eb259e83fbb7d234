package webhooks

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/internal/outbound"
)

const (
	// maxWaitingRoomMessages is the queue length at which room messages are dropped. Unlike other tasks,
	// they hold their content in memory.
	maxWaitingRoomMessages = 256
	// callbackAttemptTimeout limits all requests for one message, including those for offline recipients.
	callbackAttemptTimeout = 2 * time.Minute
)

// A CallbackConsumer is the journal consumer for the post-send callbacks with one ID.
type CallbackConsumer struct {
	Worker *Worker
	ID     string // one of outbound.CallbackIDs
}

// CallbackConsumerName returns the name under which the consumer for a callback ID is declared.
func CallbackConsumerName(id string) string { return "callback" + id }

// Wants reports whether a tenant has this post-send callback.
func (c CallbackConsumer) Wants(number entity.Tenant) bool {
	t := c.Worker.config.Tenants.Get(number)
	return t != nil && c.Worker.config.Callbacks(t)[c.ID].Kind == outbound.PostSend
}

// Handle is like Worker.Handle.
func (c CallbackConsumer) Handle(e entity.JournalEntry, done func(error)) {
	w := c.Worker
	w.mu.Lock()
	defer w.mu.Unlock()
	w.enqueue(w.callbackQueue(e.Ref.Tenant, c.ID), task{event: e, done: done}, w.maxWaiting)
}

// HandleRoomMessage queues a room message for the post-send callbacks and returns immediately. Rooms store
// no messages, so there is only one attempt.
func (w *Worker) HandleRoomMessage(e *entity.Event, said *pb.RoomMessage) {
	for _, id := range outbound.CallbackIDs {
		if !(CallbackConsumer{w, id}).Wants(e.Ref.Tenant) {
			continue
		}
		// After sending, Easemob reports a room as a group.
		m := &pb.CallbackMessage{ConversationId: e.Ref.ID, Type: pb.Conversation_GROUP, From: said.UserId, At: e.At, Content: said.Content}
		w.mu.Lock()
		w.enqueue(w.callbackQueue(e.Ref.Tenant, id), task{event: entity.JournalEntry{Ref: e.Ref}, room: m, done: func(error) {}}, maxWaitingRoomMessages)
		w.mu.Unlock()
	}
}

// attemptCallback tries once to deliver a message to a post-send callback.
func (w *Worker) attemptCallback(tq *tenantQueue, e *endpoint, t task) (how outcome, err error) {
	if e == nil || e.rule.Kind != outbound.PostSend {
		return unconfigured, nil
	}
	ctx, cancel := context.WithTimeout(w.group.GraceContext(), callbackAttemptTimeout)
	defer cancel()
	shown := &pb.ShowCallbackResponse{Message: t.room}
	if t.room == nil {
		shown, err = invoke.Await[*pb.ShowCallbackResponse](ctx, invoke.Submit(w.node, &entity.Call{
			Method: w.config.Registry.ByName("Webhooks.ShowCallback"), To: t.event.Ref, Caller: entity.Caller{Tenant: tq.number},
			Req: &pb.ShowCallbackRequest{ConversationId: t.event.Ref.ID, Seq: t.event.Seq, Recipients: e.rule.Offline},
		}))
	}
	switch {
	case err != nil:
		how = unreadable
		err = fmt.Errorf("read the message: %w", err)
	case shown.Message == nil:
		how = vanished
	default:
		e = w.replayTarget(tq, e, shown.Message.At)
		if how, err = w.deliverCallback(ctx, tq, e, shown); err != nil {
			w.dropReplayTarget(tq, e)
		}
	}
	if err != nil && w.group.GraceContext().Err() != nil {
		return interrupted, errStopping
	}
	return how, err
}

// deliverCallback sends a chat event, and then a chat_offline event for each offline recipient.
func (w *Worker) deliverCallback(ctx context.Context, tq *tenantQueue, e *endpoint, shown *pb.ShowCallbackResponse) (how outcome, err error) {
	b := w.newCallbackBody(ctx, tq.number, shown.Message)
	send := func(eventType, to string) {
		// The ID is stable across retries. It includes the time, because a seq can be reused after a restore.
		id := sha256.Sum256(fmt.Appendln(nil, b.MessageID, b.Timestamp, eventType, to))
		b.EventType = eventType
		b.To = to
		b.CallID = fmt.Sprintf("%s_%x", b.AppKey, id[:16])
		a := Attempt{At: time.Now(), Type: eventType, MessageID: b.MessageID, Result: string(delivered)}
		if b.RecallID != "" {
			a.Type = b.ChatType
		}
		how, a.Status, err = e.postCallback(ctx, b, io.Discard)
		w.recordAttempt(tq, a, err)
	}
	var recipients []entity.Ref
	for _, id := range shown.Recipients {
		recipients = append(recipients, entity.User(tq.number, id))
	}
	online := w.config.Online(recipients)
	send("chat", b.To)
	for i, id := range shown.Recipients {
		if err == nil && !online[recipients[i]] {
			send("chat_offline", id)
		}
	}
	return how, err
}
