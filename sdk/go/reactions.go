package kith

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"kith.example/sdk/go/api"
)

// reactionsPause is the minimum time between requests for a chat's reactions, which other users can trigger.
const reactionsPause = 500 * time.Millisecond

// A Reaction is one emoji on a message.
type Reaction struct {
	Emoji   string
	Count   int      // includes the user
	Mine    bool     // whether the user reacted with this emoji
	UserIDs []string // some of the users who reacted; empty if the user cannot see the chat's members
}

// React replaces the user's reactions to a message, or removes them if there is no emoji. Like [Client.Send], it queues
// the request and returns its ID. Timelines show the change at once. If the server rejects it, they revert, and the
// [Outbox] has the failed item, unless the message was deleted.
func (c *Client) React(chatID, seq uint64, emoji ...string) (id string, err error) {
	return Enqueue(c, api.ReactionsReact, &api.ReactRequest{ConversationId: chatID, Seq: seq, Emoji: emoji})
}

func reactionsOf(counts []*api.ReactionCount, mine []string) (list []Reaction) {
	for _, count := range counts {
		list = append(list, Reaction{count.Emoji, int(count.Count), containsEmoji(mine, count.Emoji), count.UserIds})
	}
	return list
}

// containsEmoji ignores variation selectors, as the server does.
func containsEmoji(list []string, emoji string) bool {
	return slices.ContainsFunc(list, func(other string) bool {
		return strings.ReplaceAll(other, "\ufe0f", "") == strings.ReplaceAll(emoji, "\ufe0f", "")
	})
}

func ownEmoji(list []Reaction) (mine []string) {
	for _, r := range list {
		if r.Mine {
			mine = append(mine, r.Emoji)
		}
	}
	return mine
}

// withOwnEmoji returns a copy of list in which the user's reactions are replaced. It is idempotent.
func withOwnEmoji(list []Reaction, me string, mine []string) (result []Reaction) {
	for _, r := range list {
		wanted := containsEmoji(mine, r.Emoji)
		others := slices.DeleteFunc(slices.Clone(r.UserIDs), func(id string) bool { return id == me })
		if wanted && !r.Mine {
			r = Reaction{r.Emoji, r.Count + 1, true, append(others, me)}
		} else if !wanted && r.Mine {
			r = Reaction{r.Emoji, r.Count - 1, false, others}
		}
		if r.Count > 0 {
			result = append(result, r)
		}
	}
	for _, emoji := range mine {
		if !containsEmoji(ownEmoji(result), emoji) {
			result = append(result, Reaction{emoji, 1, true, []string{me}})
		}
	}
	return result
}

// pendingReactions returns a chat's latest queued reactions, by seq. c.mu must be held.
func (c *Client) pendingReactions(chatID uint64) map[uint64]*api.ReactRequest {
	pending := map[uint64]*api.ReactRequest{}
	for _, q := range c.outbox {
		if req, ok := q.request.(*api.ReactRequest); ok && req.ConversationId == chatID && q.Error == nil {
			pending[req.Seq] = req
		}
	}
	return pending
}

// confirmReaction caches a reaction that the server has accepted. c.mu must be held.
func (c *Client) confirmReaction(req *api.ReactRequest) {
	log := c.logOf(req.ConversationId)
	log.ownReactions++
	log.update(req.Seq, func(m *Message) {
		m.Reactions = withOwnEmoji(m.Reactions, c.owner.User, req.Emoji)
		m.staleReactions++
	})
	c.chatChanged(req.ConversationId)
}

// applyReactionCounts shows new counts until the reactions are refetched. c.mu must be held.
func (c *Client) applyReactionCounts(chatID uint64, signal *api.ReactionCountsChanged) {
	if c.pendingReactions(chatID)[signal.Seq] != nil { // The counts may already include the pending change.
		return
	}
	c.logOf(chatID).update(signal.Seq, func(m *Message) { m.Reactions = reactionsOf(signal.Counts, ownEmoji(m.Reactions)) })
	c.chatChanged(chatID)
}

// refreshReactions fetches one batch of stale reactions for each open timeline.
func (s *session) refreshReactions(ctx context.Context) (unreachable error) {
	s.mu.Lock()
	open := slices.DeleteFunc(slices.Collect(maps.Keys(s.views)), s.isEngineChat)
	s.mu.Unlock()
	for _, chatID := range open {
		if err := s.fetchReactions(ctx, chatID, &s.reactionBatch); isUnreachable(err) {
			unreachable = err
		} else if err != nil {
			return err
		}
	}
	return unreachable
}

// fetchReactions fetches up to *batch stale reactions, and lowers *batch if the server requires that.
func (c *Client) fetchReactions(ctx context.Context, chatID uint64, batch *int) error {
	stale := map[uint64]int{}
	c.mu.Lock()
	log := c.logOf(chatID)
	ownReactions := log.ownReactions
	for _, m := range slices.Backward(log.messages) {
		if m.staleReactions > 0 && len(stale) < *batch {
			stale[m.Seq] = m.staleReactions
		}
	}
	ch := c.chats[chatID]
	isReadable := c.isEngineChat(chatID) || c.status == Online && (ch == nil || !ch.dialog.GetInfo().GetEncrypted())
	c.mu.Unlock()
	if !isReadable || len(stale) == 0 {
		return nil
	}
	resp, err := Call(ctx, c, api.ReactionsList, &api.ListReactionsRequest{ConversationId: chatID, Seqs: slices.Sorted(maps.Keys(stale))})
	switch {
	case (hasCode(err, CodeTooLarge) || hasCode(err, CodeInvalid)) && len(stale) > 1: // The tenant has a small history_page.
		*batch = len(stale) / 2
		c.needReactions.fire()
		return nil
	case err != nil && !hasCode(err, CodeNotFound) && !hasCode(err, CodeDenied) && !hasCode(err, CodeUnsupported):
		return err
	}
	found := map[uint64][]Reaction{}
	for _, m := range resp.GetMessages() {
		found[m.Seq] = reactionsOf(m.Counts, m.Mine)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if log.ownReactions != ownReactions { // The response may be older than the user's change.
		return nil
	}
	for seq, changes := range stale {
		log.update(seq, func(m *Message) {
			m.Reactions = found[seq]
			if m.staleReactions == changes {
				m.staleReactions = 0
			}
		})
	}
	c.chatChanged(chatID)
	return nil
}
