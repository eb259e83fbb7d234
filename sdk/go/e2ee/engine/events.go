package engine

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
	"kith.example/sdk/go/e2ee/internal/events"
)

// contentFreeSignals are the signals of an encrypted conversation that reach the host. Others, such as streamed text,
// would let the server write into it.
var contentFreeSignals = []api.EventType{
	api.EventType_EVENT_TYPE_TYPED,
	api.EventType_EVENT_TYPE_READ_MOVED,
	api.EventType_EVENT_TYPE_DELIVERED_MOVED,
	api.EventType_EVENT_TYPE_OWN_RIGHTS_CHANGED,
	api.EventType_EVENT_TYPE_ROSTER_CHANGED,
	api.EventType_EVENT_TYPE_CALL_CHANGED,
	api.EventType_EVENT_TYPE_CALL_SIGNALED,
	api.EventType_EVENT_TYPE_CALL_STARTED,
	api.EventType_EVENT_TYPE_CALL_RINGING_STOPPED,
}

// memberEvents do not reach the host, because they need not match who can read a conversation. Its status has that.
var memberEvents = []api.EventType{
	api.EventType_EVENT_TYPE_MEMBER_JOINED,
	api.EventType_EVENT_TYPE_MEMBERS_JOINED,
	api.EventType_EVENT_TYPE_MEMBER_LEFT,
	api.EventType_EVENT_TYPE_MEMBER_REMOVED,
}

// present returns the event that the host gets for one in an encrypted conversation's log.
func present(c *device.Chat, event *api.Event) *api.Event {
	if slices.Contains(memberEvents, api.EventType(event.Type)) {
		return device.HoleAt(event)
	}
	return c.Present(event)
}

// receive handles an event of the server.
func (e *Engine) receive(in *pb.ChatEvent) error {
	id := in.GetConversationId()
	if e.config == nil || in.GetEvent() == nil || device.IsLocal(id) {
		return nil
	}
	body := events.NewBody(in.Event.Type)
	if body != nil && proto.Unmarshal(in.Event.Body, body) != nil {
		body = nil
	}
	eventType := api.EventType(in.Event.Type)
	e.schedulePromptedWork(id, eventType, body)
	e.receipts.add(id, body, e.config.User)
	sent, _ := body.(*api.MessageSent)
	switch isEncrypted := e.device.Chat(id) != nil; {
	case id == 0:
		return e.receiveOwn(in, body)
	case in.Signal && isEncrypted && !slices.Contains(contentFreeSignals, eventType):
		return nil
	case in.Signal, !isEncrypted && e.device.IsClassified(id) && sent.GetContent().GetEncrypted() == nil:
		e.pass(in, in.Event)
		return nil
	}
	return e.receiveLogged(in, sent.GetContent().GetEncrypted() != nil)
}

func (e *Engine) pass(in *pb.ChatEvent, event *api.Event) {
	e.emit(&pb.Output{Type: &pb.Output_Event{Event: &pb.ChatEvent{ConversationId: in.ConversationId, Event: event, Signal: in.Signal}}})
}

// schedulePromptedWork only sets flags, so it does not wait for the device.
func (e *Engine) schedulePromptedWork(id uint64, eventType api.EventType, body proto.Message) {
	d := e.device
	switch eventType {
	case api.EventType_EVENT_TYPE_MAILBOX_CHANGED:
		changed, _ := body.(*api.MailboxChanged)
		d.MailboxChanged(changed.GetAddress())
	case api.EventType_EVENT_TYPE_KEYS_CHANGED, api.EventType_EVENT_TYPE_VAULT_CHANGED, api.EventType_EVENT_TYPE_SHARING_CHANGED:
		d.AccountChanged()
	case api.EventType_EVENT_TYPE_ROSTER_CHANGED:
		d.RosterChanged(id)
	default:
		return
	}
	e.retryNow()
}

// receiveOwn handles an event about the user. The host then syncs, which lets the device catch up too.
func (e *Engine) receiveOwn(in *pb.ChatEvent, body proto.Message) error {
	e.pass(in, in.Event)
	hidden, ok := body.(*api.MessagesHidden)
	if !ok || e.device.Chat(hidden.ConversationId) == nil || device.IsLocal(hidden.ConversationId) {
		return nil
	}
	return e.change(func(d *device.Device) error {
		d.Hide(hidden.ConversationId, hidden.Seqs, hidden.Through, "")
		return nil
	})
}

// receiveLogged handles an event of a conversation that is, or may be, encrypted. If the device fails, the host gets a
// placeholder, and is told to reload once the message is stored.
func (e *Engine) receiveLogged(in *pb.ChatEvent, hasCiphertext bool) error {
	id := in.ConversationId
	err := e.changeThen(func(d *device.Device) error {
		if hasCiphertext && d.Chat(id) == nil {
			d.Suspect(id)
		}
		if err := d.Classify(id); err != nil || d.Chat(id) == nil {
			return err
		}
		if c := d.Chat(id); in.Event.By == c.Peer {
			d.PeerActive(c.Peer)
		}
		return d.Receive(id, in.Event)
	}, func() {
		if c := e.device.Chat(id); c != nil {
			e.pass(in, present(c, in.Event))
		} else if e.device.IsClassified(id) {
			e.pass(in, in.Event)
		} else { // It makes the host sync.
			e.pass(in, &api.Event{Type: uint32(api.EventType_EVENT_TYPE_STUB), Seq: in.Event.Seq})
		}
	})
	if device.IsRefusal(err) {
		return nil // The user may have left the chat since.
	}
	return err
}
