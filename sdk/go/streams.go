package kith

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"kith.example/sdk/go/api"
)

// streamsPause is the minimum time between rounds of requests for streams, which other users' events trigger.
const streamsPause = 250 * time.Millisecond

// A Stream is a message that is still being written. Label it as AI-generated.
type Stream struct {
	ID        uint64
	Writer    Writer
	Author    string // empty in a channel without signatures
	ReplyTo   uint64 // the seq of the message that is being answered, or 0
	Asker     string // the only user who can confirm a tool call
	Text      string // the text so far; it starts over if the writer does
	Entities  []*api.TextEntity
	CanStop   bool
	ToolCalls []*api.ToolCall
}

// Writer is the source of a [Stream].
type Writer = api.OpenAnswerItem_Writer

// The values of Stream.Writer.
const (
	ByAssistant = api.OpenAnswerItem_WRITER_UNSPECIFIED // the text is Markdown
	ByServerKey = api.OpenAnswerItem_SERVER_KEY         // the text is Markdown
	ByBot       = api.OpenAnswerItem_BOT                // the text has Entities
)

// Streams returns the messages that are being streamed, oldest first. Show them after [Timeline.Messages].
func (t *Timeline) Streams() Observable[[]Stream] {
	read := func() []Stream { return t.view.streams.snapshot(t.client.logOf(t.chatID).messages) }
	return Observable[[]Stream]{t.client, t.ctx, &t.view.streams.changed, read}
}

// StopStream ends a stream that has CanStop. It needs a connection.
func (t *Timeline) StopStream(ctx context.Context, id uint64) error {
	_, err := Call(ctx, t.client, api.AssistantsStop, &api.StopAnswerRequest{ConversationId: t.chatID, Question: id})
	return err
}

// ConfirmToolCall allows or declines a stream's waiting tool call, by its number. It needs a connection.
func (t *Timeline) ConfirmToolCall(ctx context.Context, id uint64, call uint32, allow bool) error {
	req := &api.ConfirmToolCallRequest{ConversationId: t.chatID, Question: id, Call: call, Allow: allow}
	_, err := Call(ctx, t.client, api.AssistantsConfirm, req)
	return err
}

// streamList has the streams of an open chat or thread. Their text arrives in signals, which can be lost or reordered.
type streamList struct {
	items []*api.OpenAnswerItem
	// texts also has the chunks of unlisted streams, while a list that may include them is awaited.
	texts map[uint64]streamText
	// ended is non-nil while a list is being fetched. It has the seq of the AnswerEnded of each stream that ended meanwhile.
	ended     map[uint64]uint64
	settled   uint64 // the messages up to this seq belong to no listed stream
	isCurrent bool   // false if items must be fetched
	changed   notifier
}

// streamText is what has arrived of a stream.
type streamText struct {
	attempt     uint32
	units       []uint16 // the server's offsets are in UTF-16
	entities    []*api.TextEntity
	length      int  // what the server is known to have; if it exceeds len(units), the rest must be fetched
	unconfirmed bool // set after a reconnect, because a restarted server may have lost the text
}

// with applies a chunk or a fetched piece.
func (s streamText) with(piece *api.AnswerTextResponse) streamText {
	units := utf16.Encode([]rune(piece.Text))
	offset := int(piece.Offset)
	end := offset + len(units)
	if piece.Attempt > s.attempt || s.unconfirmed && (piece.Attempt < s.attempt || end < len(s.units)) {
		s = streamText{attempt: piece.Attempt}
	}
	if piece.Attempt < s.attempt {
		return s
	}
	s.unconfirmed = false
	s.length = max(s.length, end)
	if piece.More {
		s.length = max(s.length, end+1)
	}
	if offset <= len(s.units) && end > len(s.units) {
		s.units = append(s.units, units[len(s.units)-offset:]...)
		if len(piece.Entities) > 0 {
			s.entities = piece.Entities
		}
	}
	return s
}

func (l *streamList) has(id uint64) bool {
	return slices.ContainsFunc(l.items, func(item *api.OpenAnswerItem) bool { return item.Question == id })
}

func (l *streamList) hasGap(id uint64) bool {
	return l.has(id) && l.texts[id].length > len(l.texts[id].units)
}

// snapshot omits each stream whose message has arrived ahead of its AnswerEnded, so that the two never show together.
func (l *streamList) snapshot(messages []*Message) []Stream {
	var streams []Stream
	for _, item := range l.items {
		text := l.texts[item.Question]
		streams = append(streams, Stream{
			ID: item.Question, Writer: item.Writer, Author: item.Author, ReplyTo: item.ReplyTo, Asker: item.Asker,
			Text: string(utf16.Decode(text.units)), Entities: text.entities, CanStop: item.CanStop, ToolCalls: item.ToolCalls,
		})
	}
	for _, m := range slices.Backward(messages) {
		if m.Seq <= l.settled || len(streams) == 0 {
			break
		}
		i := slices.IndexFunc(streams, func(s Stream) bool {
			return s.mayEndWith(m) && s.Text != "" && (strings.HasPrefix(m.Text, s.Text) || strings.HasPrefix(s.Text, m.Text))
		})
		if i < 0 {
			i = slices.IndexFunc(streams, func(s Stream) bool { return s.mayEndWith(m) })
		}
		if i >= 0 {
			streams = slices.Delete(streams, i, i+1)
		}
	}
	return streams
}

// mayEndWith reports whether a message can be the result of the stream.
func (s Stream) mayEndWith(m *Message) bool {
	isGenerated := m.Details.GetGenerated() != nil && m.Details.GetReplyTo() == s.ReplyTo
	return m.Seq > s.ID && m.Sender == s.Author && (s.Writer == ByBot || isGenerated)
}

// applyToStreams applies an event or a signal of an open chat. c.mu must be held.
func (c *Client) applyToStreams(e Event) {
	v := c.views[e.ChatID]
	if v == nil {
		return
	}
	l := &v.streams
	switch body := e.Body.(type) {
	case *api.AnswerPending:
		l.isCurrent = l.isCurrent && l.has(body.Question)
	case *api.AnswerChanged:
		l.isCurrent = false
	case *api.AnswerChunk:
		if l.has(body.Question) || !l.isCurrent || l.ended != nil {
			piece := &api.AnswerTextResponse{Attempt: body.Attempt, Offset: body.Offset, Text: body.Text, Entities: body.Entities}
			l.texts[body.Question] = l.texts[body.Question].with(piece)
		}
	case *api.AnswerEnded:
		if l.ended != nil {
			l.ended[body.Question] = e.Seq
		}
		l.items = slices.DeleteFunc(l.items, func(item *api.OpenAnswerItem) bool { return item.Question == body.Question })
		delete(l.texts, body.Question)
		l.settled = e.Seq
	default:
		return
	}
	l.changed.notify()
	c.needStreams.fire()
}

// invalidateStreams makes a chat's streams follow the server's, after events may have been missed. c.mu must be held.
func (c *Client) invalidateStreams(chatID uint64) {
	if v := c.views[chatID]; v != nil {
		v.streams.isCurrent = false
		for id, text := range v.streams.texts {
			text.unconfirmed = true
			v.streams.texts[id] = text
		}
		c.needStreams.fire()
	}
}

// supportsStreams reports whether an ID is a thread's or an unencrypted chat's. c.mu must be held.
func (c *Client) supportsStreams(id uint64) bool {
	ch := c.chats[id]
	if ch == nil {
		return c.threads[id] != nil
	}
	info := ch.dialog.GetInfo()
	types := []api.Conversation_Type{api.Conversation_DIRECT, api.Conversation_GROUP, api.Conversation_CHANNEL}
	return !info.GetEncrypted() && slices.Contains(types, info.GetType())
}

// refreshStreams fetches the stale lists and the missing text of the open timelines, one request at a time.
func (c *Client) refreshStreams(ctx context.Context) (err error) {
	lists := map[uint64]*streamList{}
	c.mu.Lock()
	for id, v := range c.views {
		if c.status == Online && c.supportsStreams(id) {
			lists[id] = &v.streams
		}
	}
	c.mu.Unlock()
	for id, l := range lists {
		err = errors.Join(err, c.fetchStreams(ctx, id, l))
		c.mu.Lock()
		streams := slices.Collect(maps.Keys(l.texts))
		c.mu.Unlock()
		for _, stream := range streams {
			err = errors.Join(err, c.fetchStreamText(ctx, id, l, stream))
		}
	}
	return err
}

// fetchStreams replaces a list's items, unless they are current.
func (c *Client) fetchStreams(ctx context.Context, chatID uint64, l *streamList) error {
	c.mu.Lock()
	if l.isCurrent {
		c.mu.Unlock()
		return nil
	}
	head := c.logOf(chatID).through
	ended := map[uint64]uint64{}
	l.ended = ended
	l.isCurrent = true
	c.mu.Unlock()
	resp, err := Call(ctx, c, api.AssistantsOpenAnswers, &api.OpenAnswersRequest{ConversationId: chatID})
	c.mu.Lock()
	defer c.mu.Unlock()
	l.ended = nil
	if isRetryable(err) || ctx.Err() != nil {
		l.isCurrent = false
		return err
	}
	// After any other error, the user has lost access, and the list is empty.
	l.items = slices.DeleteFunc(resp.GetAnswers(), func(item *api.OpenAnswerItem) bool { return ended[item.Question] != 0 })
	for _, item := range l.items {
		l.texts[item.Question] = l.texts[item.Question].with(&api.AnswerTextResponse{Attempt: item.Attempt, Offset: item.Length})
	}
	maps.DeleteFunc(l.texts, func(id uint64, _ streamText) bool { return l.isCurrent && !l.has(id) })
	l.settled = slices.Max(append(slices.Collect(maps.Values(ended)), head))
	l.changed.notify()
	return nil
}

// fetchStreamText fetches one page of a stream's missing text, if there is any.
func (c *Client) fetchStreamText(ctx context.Context, chatID uint64, l *streamList, id uint64) error {
	c.mu.Lock()
	before := l.texts[id]
	hasGap := l.hasGap(id)
	c.mu.Unlock()
	if !hasGap {
		return nil
	}
	piece, err := Call(ctx, c, api.AssistantsText, &api.AnswerTextRequest{ConversationId: chatID, Seq: id, Offset: uint32(len(before.units))})
	if isRetryable(err) || ctx.Err() != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !l.has(id) {
		return nil
	}
	next := l.texts[id]
	if piece.GetAttempt() != 0 {
		next = next.with(piece)
	}
	if next.attempt == before.attempt && next.length == before.length && len(next.units) == len(before.units) {
		next.length = len(next.units) // The server has nothing more. The next chunk reopens the gap.
	}
	l.texts[id] = next
	l.changed.notify()
	c.needStreams.fire()
	return nil
}
