package device

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
)

// This file shows rows in the form of unencrypted messages. Its methods are read-only.

const (
	defaultPageSize = 50
	maxPageSize     = 200
	// shownReactors is the number of users that a reaction count names, as on the server.
	shownReactors = 3
)

func pageSize(limit uint32) int { return int(min(cmp.Or(limit, defaultPageSize), maxPageSize)) }

// placeholder returns the body of a message that cannot be shown.
func placeholder() *api.MessageSent {
	return &api.MessageSent{Content: &api.Content{Type: &api.Content_Encrypted{Encrypted: &api.Encrypted{}}}}
}

// body returns a message without its quote.
func (r *row) body() *api.MessageSent {
	if r.Revoked {
		return &api.MessageSent{Revoked: true}
	}
	if r.Status != "" {
		return placeholder()
	}
	body := &api.MessageSent{Content: cmp.Or(r.content(), &api.Content{})}
	if len(r.Commitment) > 0 { // A secret chat's timer does not start when the message is sent.
		body.AutoDeleteSeconds = r.TimerSeconds
	}
	if r.Edit != nil {
		body.Edited = uint64(r.Edit.Seq)
		body.EditedAt = r.Edit.At
	}
	if r.Forwarded {
		body.Forwarded = &api.Forwarded{}
	}
	return body
}

func (r *row) content() *api.Content { return decodeProto[api.Content](r.Content) }

func (c *Chat) bodyWithQuote(r *row) *api.MessageSent {
	body := r.body()
	if quoted := c.find(r.ReplyTo); quoted != nil && !quoted.Hidden {
		body.ReplyTo = quoted.Seq
		body.Replied = quoted.body()
		body.RepliedBy = quoted.By
	}
	return body
}

// eventOf returns the event at a row's seq.
func (c *Chat) eventOf(r *row) *api.Event {
	var body proto.Message = &api.Hole{From: r.Seq, Through: r.Seq}
	if !r.Hidden {
		body = c.bodyWithQuote(r)
	} else if p := parsePayload([]byte(r.Payload)); p != nil {
		switch target := c.find(p.Target); {
		case target == nil || target.Hidden:
		case p.Type == "edit":
			body = &api.MessageEdited{Seq: target.Seq, Message: c.bodyWithQuote(target)}
		default:
			body = &api.Reacted{Seq: target.Seq}
		}
	}
	return newEvent(r.Seq, r.At, r.By, body)
}

// HoleAt returns an event that takes the place of another, and shows nothing.
func HoleAt(e *api.Event) *api.Event {
	return newEvent(e.Seq, e.At, "", &api.Hole{From: e.Seq, Through: e.Seq})
}

// Present replaces an event of the server's log with the one that an unencrypted conversation would have. It never
// returns content that the server wrote.
func (c *Chat) Present(e *api.Event) *api.Event {
	hole := HoleAt(e)
	sent := &api.MessageSent{}
	expiry := &api.MessagesExpired{}
	switch {
	case e.Type == eventTypeOf(&api.MessageEdited{}), eventBody(e, expiry) && expiry.MetadataOnly:
		return hole
	case e.Type != eventTypeOf(sent):
		return e
	}
	r := c.row(e.Seq)
	switch {
	case !eventBody(e, sent):
		return hole
	case r != nil && !c.MayHaveLost:
		return c.eventOf(r)
	case e.Seq <= c.Cursor || c.Refused:
		return hole
	}
	c.incomplete = true
	if sent.Revoked || sent.Content.GetEncrypted().GetQuiet() {
		return hole
	}
	return newEvent(e.Seq, e.At, e.By, placeholder())
}

// LastMessageFor returns the latest message for a dialog whose last message on the server is listed, which can be nil.
func (c *Chat) LastMessageFor(listed *api.Event) *api.Event {
	if listed.GetSeq() > c.Cursor && c.Cursor < c.Seen && !c.Refused && listed.Seq > c.Head {
		return newEvent(listed.Seq, listed.At, listed.By, placeholder())
	}
	return c.LastMessage()
}

// take returns the first messages that match a filter, which can be nil.
func take(rows iter.Seq[*row], limit int, matches func(*row) bool) (taken []*row) {
	for r := range rows {
		if !r.Hidden && (matches == nil || matches(r)) {
			taken = append(taken, r)
		}
		if len(taken) >= limit {
			break
		}
	}
	return taken
}

func (c *Chat) eventsOf(rows []*row) (events []*api.Event) {
	for _, r := range rows {
		events = append(events, c.eventOf(r))
	}
	return events
}

// History answers Messages.History.
func (c *Chat) History(req *api.HistoryRequest) *api.HistoryResponse {
	limit := pageSize(req.Limit)
	resp := &api.HistoryResponse{}
	split := c.Head + 1 // The older part of the page is before it.
	olderLimit := limit
	switch where := req.Where.(type) {
	case *api.HistoryRequest_Before:
		split = cmp.Or(where.Before, split)
	case *api.HistoryRequest_After:
		split = min(where.After, c.Head) + 1
		olderLimit = 0
	case *api.HistoryRequest_Around:
		split = max(where.Around, 1)
		olderLimit = limit / 2
	case *api.HistoryRequest_At:
		for _, r := range take(c.rows(0, c.Head), 1, func(r *row) bool { return r.At >= where.At }) {
			resp.AtSeq = r.Seq
			split = r.Seq
			olderLimit = limit / 2
		}
	}
	older := take(c.rowsDown(split-1), olderLimit+1, nil)
	newer := take(c.rows(split, c.Head), limit-olderLimit+1, nil)
	resp.MoreBefore = len(older) > olderLimit
	resp.MoreAfter = len(newer) > limit-olderLimit
	older = older[:min(len(older), olderLimit)]
	slices.Reverse(older)
	resp.Events = c.eventsOf(append(older, newer[:min(len(newer), limit-olderLimit)]...))
	c.incomplete = c.incomplete || c.IsListedByServer() && c.Cursor < max(c.Seen, split-1)
	return resp
}

// SharedFiles answers Files.Shared. It omits covered media, which can be opened only in the chat.
func (c *Chat) SharedFiles(req *api.SharedFilesRequest) *api.SharedFilesResponse {
	limit := pageSize(req.Limit)
	rows := take(c.rowsDown(cmp.Or(req.Before, c.Head+1)-1), limit, func(r *row) bool {
		return len(r.Files) > 0 && !r.isCovered() && r.content().GetText() == nil
	})
	resp := &api.SharedFilesResponse{Events: c.eventsOf(rows)}
	if len(rows) == limit {
		resp.Before = rows[limit-1].Seq
	}
	return resp
}

// Reactions answers Reactions.List.
func (c *Chat) Reactions(seqs []uint64) *api.ListReactionsResponse {
	resp := &api.ListReactionsResponse{}
	blocks := map[uint64][]*row{}
	for _, seq := range seqs {
		block := seq / blockSize
		if _, isRead := blocks[block]; !isRead {
			blocks[block] = c.rowsIn(block, 0, c.Head)
		}
		for _, r := range blocks[block] {
			if r.Seq == seq && len(r.Reactions) > 0 {
				resp.Messages = append(resp.Messages, r.countReactions(c.device.user))
			}
		}
	}
	return resp
}

func (r *row) countReactions(me string) *api.MessageReactions {
	counted := &api.MessageReactions{Seq: r.Seq}
	for _, reacted := range r.Reactions {
		if reacted.By == me {
			counted.Mine = reacted.Emojis
		}
		for _, emoji := range reacted.Emojis {
			i := slices.IndexFunc(counted.Counts, func(count *api.ReactionCount) bool { return count.Emoji == emoji })
			if i < 0 {
				i = len(counted.Counts)
				counted.Counts = append(counted.Counts, &api.ReactionCount{Emoji: emoji})
			}
			count := counted.Counts[i]
			count.Count++
			if len(count.UserIds) < shownReactors {
				count.UserIds = append(count.UserIds, reacted.By)
			}
		}
	}
	return counted
}

// ReactionActors answers Reactions.Actors.
func (c *Chat) ReactionActors(seq uint64, emoji string) *api.ReactionActorsResponse {
	resp := &api.ReactionActorsResponse{}
	for _, reacted := range cmp.Or(c.row(seq), &row{}).Reactions {
		if emoji == "" && len(reacted.Emojis) > 0 || slices.Contains(reacted.Emojis, emoji) {
			resp.Actors = append(resp.Actors, &api.ReactionActor{UserId: reacted.By, Emoji: reacted.Emojis, At: reacted.At})
		}
	}
	return resp
}

// fold makes text comparable regardless of case and accents.
func fold(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.M, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKD.String(text))
}

// Search returns the newest messages that contain all words of a text. chat is 0 for all chats.
func (d *Device) Search(text string, chat uint64, limit uint32) (found []LocalEvent) {
	words := strings.Fields(fold(text))
	matches := func(r *row) bool {
		if r.Content == nil || r.isCovered() {
			return false
		}
		haystack := fold(searchableText(r.content()))
		return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(haystack, word) })
	}
	for id, c := range d.chats {
		if chat != 0 && id != chat {
			continue
		}
		for _, e := range c.eventsOf(take(c.rowsDown(c.Head), pageSize(limit), matches)) {
			found = append(found, LocalEvent{id, e})
		}
	}
	slices.SortStableFunc(found, func(a, b LocalEvent) int { return cmp.Compare(b.Event.At, a.Event.At) })
	return found[:min(len(found), pageSize(limit))]
}

// Evidence is what Encryption.Verify needs. A secret chat's message has no key, so it cannot be proven.
type Evidence struct {
	Seq     uint64 // for an edited message, that of the last edit
	Payload string
	Key     []byte
}

// Evidence returns the payload of a message.
func (c *Chat) Evidence(seq uint64) (Evidence, error) {
	switch r := c.row(seq); {
	case r == nil || r.Payload == "" || r.Hidden:
		return Evidence{}, errNoMessage
	case r.Edit != nil:
		return Evidence{uint64(r.Edit.Seq), r.Edit.Payload, r.Edit.Key}, nil
	default:
		return Evidence{r.Seq, r.Payload, r.Key}, nil
	}
}
