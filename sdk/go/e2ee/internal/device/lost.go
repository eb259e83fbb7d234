package device

import (
	"maps"
	"slices"

	"kith.example/sdk/go/api"
)

// This file keeps the messages that the server no longer has for the user: those of a group that the user has left, and
// those that a restored server has lost. The server gives lost seqs to new messages, so lost messages move to a local
// chat of their own.

const (
	// lostStep separates the fractional seqs that lost messages have in a backup.
	lostStep = 1e-6
	// erasureInterval is how long a connected device may keep the messages of a deleted account.
	erasureInterval = 5 * minute
)

// restoreState has the fields of a Chat for such messages.
type restoreState struct {
	Unlisted    bool // the sync has started again, and has not listed the conversation yet
	MayHaveLost bool // the server may have been restored since the rows were stored
	// ConfirmedThrough is the last seq that has kept its message since the previous epoch.
	ConfirmedThrough uint64
	LostChat         uint64   // the local chat with this conversation's lost messages
	Origin           uint64   // in that chat, the conversation
	HiddenThrough    uint64   // the seq up to which the server hid the history when last asked
	Authors          []string // of the messages for which the server sends no deletions

	isClearedChecked bool
}

// isReplaced reports whether a request from before a restore names a seq whose message the server has lost.
func (c *Chat) isReplaced(seq uint64, epoch string) bool {
	return c.IsListedByServer() && epoch != "" && c.device.state.Epoch != "" && epoch != c.device.state.Epoch && seq > c.ConfirmedThrough
}

// withLost returns a chat, and the chat of its lost messages if it has one.
func (c *Chat) withLost() []*Chat {
	if lost := c.device.chats[c.LostChat]; lost != nil {
		return []*Chat{c, lost}
	}
	return []*Chat{c}
}

// deactivate keeps the history of a conversation that the server no longer lists.
func (c *Chat) deactivate() {
	c.Inactive = true
	c.Unlisted = false
	c.Draft = nil
	c.isClearedChecked = false
	c.outbound = nil
	c.distrustHistory()
	for r := range c.rows(0, c.Head) {
		c.watchAuthor(r.By)
	}
}

func (c *Chat) watchAuthor(user string) {
	if user != "" && user != c.device.user {
		c.Authors = with(c.Authors, user)
	}
}

// keepLost moves a message to the chat of lost messages. base is the last seq that the server still has before it.
func (c *Chat) keepLost(r *row, base uint64) {
	d := c.device
	c.requestReload()
	if r.ID != "" {
		d.store.delete(keyOf("entry", c.ID, r.ID))
	}
	c.Missing = without(c.Missing, r.Seq)
	c.deleteRow(r.Seq)
	if r.Hidden || r.Content == nil { // Edits and reactions are part of their message, and nothing can fill a placeholder.
		return
	}
	lost := c.lostChat()
	lost.placeLost(r, float64(base)+lostStep*float64(lost.Head+1))
	if r.ID != "" {
		lost.putEntry(r.ID, entry{Seq: r.Seq, At: r.At, By: r.By})
	}
	lost.putRow(r)
}

func (c *Chat) lostChat() *Chat {
	d := c.device
	if d.chats[c.LostChat] == nil {
		c.LostChat = d.addLocalChat(&Chat{Peer: c.Peer, Name: c.Name, restoreState: restoreState{Origin: c.ID}}).ID
	}
	return d.chat(c.LostChat)
}

// placeLost gives a row the next seq of a chat of lost messages. The caller must store the row.
func (c *Chat) placeLost(r *row, lostSeq float64) {
	r.Seq = c.Head + 1
	r.LostSeq = lostSeq
	r.Readers = nil
	if r.ExpiresAt != 0 {
		c.startTimer(r, r.ExpiresAt)
	}
	c.watchAuthor(r.By)
	c.requestReload()
}

// separateLost moves the rows that follow the last message that the server confirms, unless the user has cleared them.
// Rows from before joinedAt belong to a membership that the server has lost too.
func (c *Chat) separateLost(joinedAt int64) error {
	hidden, err := c.fetchHiddenThrough()
	if err != nil {
		return err
	}
	confirmed, err := c.lastConfirmed()
	if err != nil {
		return err
	}
	for r := range c.rows(confirmed+1, c.Head) {
		if isCleared := r.Seq <= hidden && r.At >= joinedAt; !isCleared {
			c.keepLost(r, max(hidden, confirmed))
		}
	}
	c.Head = min(c.Head, max(hidden, confirmed))
	c.forgetLostChanges(confirmed)
	c.ConfirmedThrough = confirmed
	c.HiddenThrough = hidden
	c.MayHaveLost = false
	return nil
}

// forgetLostChanges keeps the effect of lost edits and reactions, but lets later ones with lower seqs replace it.
func (c *Chat) forgetLostChanges(confirmed uint64) {
	limit := float64(confirmed)
	for r := range c.rows(0, confirmed) {
		isLost := r.Edit != nil && r.Edit.Seq > limit
		if isLost {
			r.Edit.Seq = limit
		}
		for i := range r.Reactions {
			isLost = isLost || r.Reactions[i].Seq > limit
			r.Reactions[i].Seq = min(r.Reactions[i].Seq, limit)
		}
		if !isLost {
			continue
		}
		c.putRow(r)
		e := c.entry(r.ID)
		e.Changes = slices.DeleteFunc(e.Changes, func(seq uint64) bool { return seq > confirmed })
		c.putEntry(r.ID, e)
	}
}

// lastConfirmed returns the highest seq at which the server and this device have had the same message.
func (c *Chat) lastConfirmed() (uint64, error) {
	roster, err := c.fetchRoster()
	if err != nil {
		return 0, err
	}
	var events []*api.Event
	fetchedFrom := uint64(maxSafeInteger + 1)
	for r := range c.rowsDown(c.Head) {
		if r.Seq <= roster.ExpiredThrough {
			break
		}
		if r.Seq < fetchedFrom {
			page, err := c.fetchHistory(&api.HistoryRequest{Where: &api.HistoryRequest_Before{Before: r.Seq + 1}, Limit: maxBatch})
			if err != nil {
				return 0, err
			}
			events = page.Events
			fetchedFrom = 0
			if page.MoreBefore && len(events) > 0 {
				fetchedFrom = events[0].GetSeq()
			}
		}
		if slices.ContainsFunc(events, func(e *api.Event) bool {
			sent := &api.MessageSent{}
			return e.GetSeq() == r.Seq && eventBody(e, sent) && r.isSame(e, sent)
		}) {
			return r.Seq, nil
		}
	}
	return min(roster.ExpiredThrough, c.Head), nil
}

// fetchHiddenThrough returns the seq up to which the user can read nothing on the server, or 0.
func (c *Chat) fetchHiddenThrough() (uint64, error) {
	page, err := c.fetchHistory(&api.HistoryRequest{Where: &api.HistoryRequest_After{}, Limit: 1})
	hole := &api.Hole{}
	if err != nil || len(page.Events) == 0 || !eventBody(page.Events[0], hole) || hole.From > 1 {
		return 0, err
	}
	return min(hole.Through, maxSafeInteger), nil
}

// checkCleared applies a cleared history or a deleted group to a conversation that the server no longer lists.
func (c *Chat) checkCleared() error {
	if len(c.Last) > 0 && !c.MayHaveLost {
		through, err := c.fetchHiddenThrough()
		if ignoreRefusal(err) != nil {
			return err
		}
		if through > c.HiddenThrough {
			c.hide(nil, through)
			c.HiddenThrough = through
		}
	}
	c.isClearedChecked = true
	return nil
}

// erasableAuthors returns the users whose account deletion the server would not apply to this chat.
func (c *Chat) erasableAuthors() []string {
	if c.Secret != nil && !c.Secret.PeerErased && !c.Secret.Removed {
		return []string{c.Peer}
	}
	return c.Authors
}

// checkErasures deletes the messages of deleted accounts from the chats of which the server has no record.
func (d *Device) checkErasures() error {
	if d.now() < d.nextErasureCheck {
		return nil
	}
	users := map[string]bool{}
	for _, c := range d.chats {
		for _, user := range c.erasableAuthors() {
			users[user] = true
		}
	}
	if err := d.fetchKeys(slices.Sorted(maps.Keys(users))...); ignoreRefusal(err) != nil {
		return err
	}
	for id, c := range d.chats {
		for _, user := range slices.Clone(c.erasableAuthors()) {
			if d.keysOf(user).Erased {
				d.chat(id).erase(user)
			}
		}
	}
	d.nextErasureCheck = d.now() + erasureInterval
	return nil
}

func (c *Chat) erase(user string) {
	for r := range c.rows(0, c.Head) {
		if r.By == user {
			c.removeRow(r, forEveryone)
		}
	}
	c.requestReload()
	c.Authors = without(c.Authors, user)
	if c.Secret != nil {
		c.Secret.PeerErased = true
		c.endSecret()
	}
}
