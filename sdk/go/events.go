package kith

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/enginepb"
)

// The prefixes of channel names.
const (
	chatChannel = "c:"
	userChannel = "p:"
	ownChannel  = "u:"
)

// maxBufferedEvents limits the events that wait for a slow listener, or for a sync to finish.
const maxBufferedEvents = 4096

// maxAnnounced is how many seqs per chat are remembered, to recognize an event that arrives both live and in a sync.
const maxAnnounced = 2 * syncEvents

// An Event is a change or an ephemeral signal from the server.
type Event struct {
	ChatID uint64 // 0 for an event about the user
	Seq    uint64 // 0 for a signal
	By     string // the author's user ID, if any
	At     time.Time
	Type   api.EventType
	Body   proto.Message // such as *api.MessageSent; nil if the type is unknown to this SDK
}

// Events yields the live events and signals that arrive after the call, until ctx is done or the client stops.
// The result can be iterated once. If the loop falls 4,096 events behind, it ends with a [CodeOverloaded] error.
//
// After a reconnect, each chat's latest 50 missed events are replayed, possibly after newer ones. To get them all
// in order, set Options.RecoverEvents. Events from before [Open] are never replayed. Use a [Timeline] to see every message.
func (c *Client) Events(ctx context.Context) iter.Seq2[Event, error] {
	queue := make(chan Event, maxBufferedEvents)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.listeners[queue] = true
	return func(yield func(Event, error) bool) {
		defer func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			delete(c.listeners, queue)
		}()
		for {
			select {
			case e, ok := <-queue:
				if !ok {
					yield(e, newError(CodeOverloaded, "the event loop is more than %d events behind", maxBufferedEvents))
				}
				if !ok || !yield(e, nil) {
					return
				}
			case <-ctx.Done():
				return
			case <-c.ctx.Done():
				return
			}
		}
	}
}

func decodeEvent(chatID uint64, e *api.Event) Event {
	body := api.NewEventBody(e.GetType())
	if body != nil && proto.Unmarshal(e.GetBody(), body) != nil {
		body = nil
	}
	return Event{chatID, e.GetSeq(), e.GetBy(), time.UnixMilli(e.GetAt()), api.EventType(e.GetType()), body}
}

// firstSeq returns the start of the range that the event covers.
func (e Event) firstSeq() uint64 {
	if hole, ok := e.Body.(*api.Hole); ok {
		return cmp.Or(hole.From, e.Seq)
	}
	return e.Seq
}

// receive handles a publication, or a signal if channel is empty.
func (c *Client) receive(channel string, data []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if strings.HasPrefix(channel, userChannel) {
		if card := new(api.PersonItem); proto.Unmarshal(data, card) == nil && card.UserId != "" {
			c.setCard(card)
		}
		return
	}
	raw := &api.Event{}
	if proto.Unmarshal(data, raw) != nil {
		c.needSync.fire()
		return
	}
	chatID := chatOfChannel(cmp.Or(channel, raw.Channel))
	if c.opts.Encryption == nil {
		c.applyEvent(decodeEvent(chatID, raw), channel == "")
		return
	}
	event := &enginepb.ChatEvent{ConversationId: chatID, Event: raw, Signal: channel == ""}
	c.tellEngine(&enginepb.Input{Type: &enginepb.Input_Event{Event: event}})
}

// applyEvent applies a publication or a signal. c.mu must be held.
func (c *Client) applyEvent(e Event, isSignal bool) {
	chatID := e.ChatID
	switch e.Body.(type) {
	case *api.ThreadChanged, *api.ActivityChanged, *api.MessageRevoked, *api.MessagesExpired, *api.MessagesHidden:
		c.invalidateThreads(chatID)
	}
	switch {
	case isSignal:
		c.applySignal(e)
	case chatID == 0:
		c.needSync.fire()
	case c.threads[chatID] != nil: // The server sends a thread's events complete and without gaps.
		c.threads[chatID].apply(e)
		c.chatChanged(chatID)
	default:
		c.applyLive(e)
	}
	c.applyToStreams(e)
	c.announce(e)
}

// chatOfChannel returns 0 unless the channel is a chat's.
func chatOfChannel(channel string) uint64 {
	id, _ := strconv.ParseUint(strings.TrimPrefix(channel, chatChannel), 10, 64)
	return id
}

// announce passes an event to the listeners, unless they have received it. c.mu must be held.
func (c *Client) announce(e Event) {
	if e.ChatID != 0 && e.Seq != 0 && len(c.listeners) > 0 {
		seqs := c.announced[e.ChatID]
		i, found := slices.BinarySearch(seqs, e.Seq)
		if found || i == 0 && len(seqs) == maxAnnounced {
			return
		}
		seqs = slices.Insert(seqs, i, e.Seq)
		c.announced[e.ChatID] = seqs[max(0, len(seqs)-maxAnnounced):]
	}
	for queue := range c.listeners {
		select {
		case queue <- e:
		default:
			close(queue)
			delete(c.listeners, queue)
		}
	}
}

// applyLive applies an event from a chat's log. c.mu must be held.
func (c *Client) applyLive(e Event) {
	if c.syncing && len(c.duringSync) < maxBufferedEvents {
		c.duringSync = append(c.duringSync, e)
	} else if c.syncing {
		c.needSync.fire()
	}
	switch e.Body.(type) {
	case *api.MessageSent:
		c.setTyping(e, false)
		c.needDelivery.fire()
	case *api.Reacted:
	default:
		c.needSync.fire() // The server knows best how any other event changes the chat list.
	}
	if ch := c.chats[e.ChatID]; ch == nil || !ch.applyLive(e, c.owner.User) {
		c.needSync.fire()
	}
	c.chatChanged(e.ChatID)
}

// applySignal applies an ephemeral event. c.mu must be held.
func (c *Client) applySignal(e Event) {
	ch := c.chats[e.ChatID]
	switch body := e.Body.(type) {
	case *api.Typed:
		c.setTyping(e, body.Activity != api.Activity_IDLE)
	case *api.ReactionCountsChanged:
		c.applyReactionCounts(e.ChatID, body)
	case *api.OwnRightsChanged:
		c.needSync.fire()
	case *api.ReadMoved:
		if body.UserId == c.owner.User {
			if ch == nil || body.Seq > ch.dialog.GetState().GetRead() {
				c.needSync.fire()
			}
		} else if ch != nil && ch.dialog.GetPeer() != "" {
			state := ch.editState()
			state.PeerRead = max(state.PeerRead, body.Seq)
			c.peerMarkerMoved(e.ChatID)
		}
	case *api.DeliveredMoved:
		if ch != nil && ch.dialog.GetPeer() == body.UserId {
			state := ch.editState()
			state.PeerDelivered = max(state.PeerDelivered, body.Seq)
			c.peerMarkerMoved(e.ChatID)
		}
	}
}

// peerMarkerMoved shows new receipts. c.mu must be held.
func (c *Client) peerMarkerMoved(chatID uint64) {
	c.chatChanged(chatID)
	if c.syncing { // Its response may have older markers.
		c.needSync.fire()
	}
}

// setTyping records whether an event's author is typing. c.mu must be held.
func (c *Client) setTyping(e Event, typing bool) {
	v := c.views[e.ChatID]
	if v == nil || e.By == c.owner.User {
		return
	}
	if _, was := v.typing[e.By]; was != typing {
		v.typingChanged.notify()
	}
	delete(v.typing, e.By)
	if typing {
		v.typing[e.By] = time.Now()
	}
}
