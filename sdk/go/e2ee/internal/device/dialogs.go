package device

import (
	"slices"

	"kith.example/sdk/go/api"
)

// maxSyncPages limits the pages of dialogs, and of each history, that one pass reads.
const maxSyncPages = 1000

// eachDialogPage reads the changes since a token. It reports whether it has read all of them.
func (d *Device) eachDialogPage(token string, apply func(*api.SyncResponse) error) (complete bool, err error) {
	for range maxSyncPages {
		page := &api.SyncResponse{}
		err := d.call("Dialogs.Sync", &api.SyncRequest{Token: token, Events: maxBatch}, page)
		if hasReason(err, "invalid_sync_token") && token != "" {
			page = &api.SyncResponse{Reset_: true, More: true}
			err = nil
		}
		if err == nil {
			err = apply(page)
		}
		if err != nil || !page.More {
			return err == nil && !page.Partial, err
		}
		token = page.Token
	}
	return false, nil
}

// syncDialogs finds the user's encrypted conversations, and applies the deletions that this device has missed. The
// device has its own sync token, which it stores together with the changes.
func (d *Device) syncDialogs() error {
	d.needsDialogs = true
	complete, err := d.eachDialogPage(d.state.SyncToken, func(page *api.SyncResponse) error {
		if page.Reset_ {
			d.restart()
		}
		for _, synced := range page.Dialogs {
			if err := d.syncDialog(synced); err != nil {
				return err
			}
		}
		d.state.SyncToken = page.Token
		d.state.Epoch = page.Epoch
		return nil
	})
	d.needsDialogs = err != nil
	for id, c := range d.chats {
		if complete && c.Unlisted {
			d.chat(id).deactivate()
		}
	}
	return err
}

// restart forgets all positions. A server that was restored from a backup reuses seqs and roster versions.
func (d *Device) restart() {
	for id := range d.chats {
		if IsLocal(id) {
			continue
		}
		c := d.chat(id)
		c.Seen = 0
		c.Unlisted = true
		c.MayHaveLost = true
		c.outbound = nil
		c.distrustHistory()
	}
}

// distrustHistory makes the next catch-up compare all local messages with the server's.
func (c *Chat) distrustHistory() {
	c.roster = nil
	c.Cursor = 0
	c.Acked = 0
}

func (d *Device) syncDialog(synced *api.SyncedDialog) error {
	dialog := synced.GetDialog()
	id := dialog.GetConversationId()
	if IsLocal(id) || synced.GetLeft() && d.chats[id] == nil || d.Observe(dialog) == nil {
		return nil
	}
	c := d.chat(id)
	if synced.Left {
		if c.Peer != "" && c.IsRequest && !c.MayHaveLost { // The user has declined a message request.
			c.removeRows(0, c.Head, forMe)
		}
		c.deactivate()
		return nil
	}
	if c.MayHaveLost {
		if err := c.separateLost(dialog.JoinedAt); ignoreRefusal(err) != nil {
			return err
		}
	}
	skipsEvents := synced.More && (len(synced.Events) == 0 || synced.Events[0].GetSeq() > c.Seen+1)
	if synced.Reset_ || skipsEvents {
		c.distrustHistory()
	}
	for _, e := range synced.Events {
		c.applyEvent(e)
	}
	c.hide(synced.Hidden, 0)
	c.adoptDialog(dialog)
	if synced.Reset_ {
		c.Seen = 0
	}
	c.Seen = min(max(c.Seen, synced.Through), maxSafeInteger)
	return nil
}

func (c *Chat) adoptDialog(dialog *api.DialogItem) {
	wasRequest := c.IsRequest
	c.Name = dialog.Info.GetName()
	c.Inactive = false
	c.Unlisted = false
	c.Authors = nil
	c.Unconfirmed = c.Unconfirmed && !dialog.Info.GetEncrypted()
	c.IsRequest = dialog.Side == api.Side_ASKED || wasRequest && dialog.Side == api.Side_CLOSED
	if wasRequest && !c.IsRequest {
		c.device.state.HasDownloads = true
	}
	if c.Refused || c.NoDevice || c.Peer == "" && int(dialog.Info.GetMembers()) != len(c.Members) {
		c.device.RosterChanged(c.ID)
	}
}

// applyEvent applies the effects of an event that the history does not show.
func (c *Chat) applyEvent(e *api.Event) {
	revocation := &api.MessageRevoked{}
	expiry := &api.MessagesExpired{}
	switch {
	case e.GetType() == eventTypeOf(&api.MessageSent{}):
	case c.MayHaveLost: // Its seqs may name other messages. The next catch-up applies it.
	case eventBody(e, revocation):
		if r := c.row(revocation.Seq); r != nil && !r.Revoked {
			c.removeRow(r, revoked)
		}
	case eventBody(e, expiry):
		if !expiry.MetadataOnly {
			c.removeRows(expiry.From, expiry.Through, forEveryone)
		}
	case e.GetSeq() > c.Seen: // It may have changed the members.
		c.device.RosterChanged(c.ID)
	}
}

// hide deletes the messages that the user has deleted for themselves.
func (c *Chat) hide(seqs []uint64, through uint64) {
	found := through > 0 && c.removeRows(0, through, forMe)
	for _, seq := range seqs {
		found = c.removeRows(seq, seq, forMe) || found
	}
	if found {
		c.requestReload()
	}
}

// Hide applies a MessagesHidden event, or the user's own request. epoch is that of the request, if any.
func (d *Device) Hide(id uint64, seqs []uint64, through uint64, epoch string) {
	c := d.chat(id)
	if c == nil || c.MayHaveLost && !c.Inactive {
		return
	}
	if c.isReplaced(through, epoch) {
		through = c.ConfirmedThrough
	}
	c.hide(slices.DeleteFunc(slices.Clone(seqs), func(seq uint64) bool { return c.isReplaced(seq, epoch) }), through)
}

// CatchUp makes the device's copy of some conversations as current as a sync response that the host has received.
func (d *Device) CatchUp(page *api.SyncResponse) error {
	if err := d.Start(); err != nil {
		return err
	}
	var chats []uint64
	for _, synced := range page.Dialogs {
		id := synced.GetDialog().GetConversationId()
		if IsLocal(id) || synced.Left && d.chats[id] == nil || d.Observe(synced.Dialog) == nil {
			continue
		}
		c := d.chats[id]
		isCurrent := synced.Through <= c.Seen && len(synced.Hidden) == 0 && !synced.Reset_ && synced.Left == c.Inactive &&
			c.IsRequest == (synced.Dialog.Side == api.Side_ASKED)
		d.needsDialogs = d.needsDialogs || !isCurrent
		chats = append(chats, id)
	}
	d.needsDialogs = d.needsDialogs || page.Reset_
	if d.needsDialogs {
		if err := d.syncDialogs(); err != nil {
			return err
		}
	}
	for _, id := range chats {
		if err := d.catchUpWith(id); err != nil && ErrorOf(err).Code != "blocked" && !IsRefusal(err) {
			return err
		}
		d.settle()
	}
	return nil
}

func (d *Device) catchUpWith(id uint64) error {
	c := d.chat(id)
	if c == nil || c.Refused {
		return nil
	}
	if err := d.statusError(); err != nil {
		return err
	}
	return c.catchUp()
}
