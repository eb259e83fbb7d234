package device

import (
	"slices"
	"strings"

	"kith.example/sdk/go/api"
)

// This file decides which conversations are encrypted. The server can add one, but only the user can remove one.

// maxExpectedGroups limits the names of groups that were asked for, but have not appeared.
const maxExpectedGroups = 100

// A verdict is what the device knows about a conversation that it has not pinned.
type verdict int

const (
	unknown     verdict = iota
	foreign             // the user is not a member, as in a thread, but may become one
	probedPlain         // the server has said that it is not encrypted
	listedPlain         // it has also appeared in the user's dialogs
)

// erasedUser is the peer of every direct conversation with an erased account.
const erasedUser = "(deleted)"

// adoptPolicy remembers encrypt_directs for good. A device that was in use without the policy keeps its unencrypted
// direct conversations. A new device cannot tell such conversations from a lie, so it leaves each one to the user.
func (d *Device) adoptPolicy(encrypt bool) error {
	if encrypt && d.state.KnowsPolicy && !d.state.EncryptDirects {
		var peers []string
		_, err := d.eachDialogPage("", func(page *api.SyncResponse) error {
			for _, synced := range page.Dialogs {
				if dialog := synced.Dialog; dialog.GetPeer() != "" && !dialog.Info.GetEncrypted() && !d.requiresDirect(dialog.Peer) {
					peers = append(peers, dialog.Peer)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		d.state.PlainPeers = append(d.state.PlainPeers, peers...)
	}
	if encrypt && !d.state.EncryptDirects {
		clear(d.verdicts)
	}
	d.state.KnowsPolicy = true
	d.state.EncryptDirects = d.state.EncryptDirects || encrypt
	return nil
}

// requiresDirect reports whether a direct conversation with a user must be encrypted.
func (d *Device) requiresDirect(peer string) bool {
	if peer == "" || peer == erasedUser || strings.HasPrefix(peer, "bot~") || strings.HasPrefix(peer, "assistant~") || slices.Contains(d.state.PlainPeers, peer) {
		return false
	}
	if d.state.EncryptDirects {
		return true
	}
	for _, c := range d.chats {
		if c.Peer == peer && c.Secret == nil {
			return true
		}
	}
	return false
}

func isConversationID(id uint64) bool { return id > 0 && id <= maxSafeInteger }

// Observe pins a dialog's conversation if anything in it says that it is encrypted, or if this device requires that.
// It returns the chat, or nil if the conversation may be unencrypted.
func (d *Device) Observe(dialog *api.DialogItem) *Chat {
	id := dialog.GetConversationId()
	name := strings.TrimSpace(dialog.GetInfo().GetName())
	if c := d.chats[id]; c != nil || !isConversationID(id) {
		if c != nil && c.Peer == "" && c.Name == "" && c.Seen == 0 { // It is the group that CreateGroup has pinned.
			d.state.ExpectedGroups = without(d.state.ExpectedGroups, name)
		}
		return c
	}
	last := &api.MessageSent{}
	confirmed := dialog.Info.GetEncrypted() || eventBody(dialog.State.GetLast(), last) && last.Content.GetEncrypted() != nil
	expected := d.verdicts[id] != listedPlain && dialog.Peer == "" && slices.Contains(d.state.ExpectedGroups, name)
	if !confirmed && !expected && !d.requiresDirect(dialog.Peer) {
		d.verdicts[id] = listedPlain
		return nil
	}
	if expected {
		d.state.ExpectedGroups = without(d.state.ExpectedGroups, name)
	}
	return d.pin(id, dialog.Peer, confirmed)
}

func (d *Device) pin(id uint64, peer string, confirmed bool) *Chat {
	c := d.addChat(&Chat{ID: id, Peer: peer, Unconfirmed: !confirmed, needsRoster: true})
	c.requestReload() // This discards any messages that the server wrote.
	d.needsDialogs = true
	return c
}

// IsPlain reports whether the device knows that a conversation may be unencrypted. It is read-only.
func (d *Device) IsPlain(id uint64) bool { return d.verdicts[id] >= probedPlain }

// IsClassified reports whether Classify has succeeded for a conversation that is not pinned. It is read-only.
func (d *Device) IsClassified(id uint64) bool { return d.verdicts[id] != unknown }

// Classify finds out whether a conversation is encrypted. If it succeeds and Chat returns nil, plaintext may be sent now.
// It asks the server each time for a conversation of which the user is not a member.
func (d *Device) Classify(id uint64) error {
	isKnown := func() bool { return d.chats[id] != nil || d.IsPlain(id) }
	if !isKnown() && !d.IsClassified(id) {
		if err := d.Start(); err != nil {
			return err
		}
		if err := d.syncDialogs(); err != nil {
			return err
		}
	}
	if isKnown() {
		return nil
	}
	err := d.call("Encryption.Roster", &api.RosterRequest{ConversationId: id}, &api.RosterResponse{})
	switch {
	case err == nil:
		delete(d.verdicts, id)
		return errNotSynced // A new conversation reaches the user's dialogs shortly after it is created.
	case hasReason(err, "chat_not_encrypted"):
		d.verdicts[id] = probedPlain
	case IsRefusal(err):
		d.verdicts[id] = foreign
	default:
		return err
	}
	return nil
}

// OpenDirect calls Directs.Open, and pins the conversation if this device requires encryption.
func (d *Device) OpenDirect(req *api.OpenDirectRequest) (*api.OpenDirectResponse, error) {
	resp := &api.OpenDirectResponse{}
	if IsLocal(req.ConversationId) {
		req.ConversationId = 0 // It only shows how the caller knows the user.
	}
	if err := d.Start(); err != nil {
		return nil, err
	}
	if err := d.call("Directs.Open", req, resp); err != nil {
		return nil, err
	}
	c := d.chats[resp.ConversationId]
	switch {
	case !isConversationID(resp.ConversationId), c != nil && req.UserId != "" && c.Peer != req.UserId:
		return nil, errChatMismatch
	case c == nil && d.requiresDirect(req.UserId):
		d.pin(resp.ConversationId, req.UserId, false)
	}
	return resp, nil
}

// CreateGroup calls Groups.Create, and pins the group if the request asks for encryption.
func (d *Device) CreateGroup(req *api.CreateGroupRequest) (*api.CreateGroupResponse, error) {
	name := strings.TrimSpace(req.Name)
	expected := without(d.state.ExpectedGroups, name)
	if req.Encrypted { // The server may never return the group's ID.
		expected = append(expected[max(0, len(expected)-maxExpectedGroups+1):], name)
	}
	d.state.ExpectedGroups = expected
	resp := &api.CreateGroupResponse{}
	if err := d.call("Groups.Create", req, resp); err != nil || !req.Encrypted {
		return resp, err
	}
	c := d.chat(resp.ConversationId)
	switch {
	case !isConversationID(resp.ConversationId), c != nil && c.Peer != "":
		return nil, errChatMismatch
	case c == nil:
		d.pin(resp.ConversationId, "", false)
	default: // It may be an older group, so all of its members are reported as new.
		for _, user := range without(c.Members, d.user) {
			c.NewMembers = with(c.NewMembers, user)
		}
	}
	return resp, nil
}

// CanAllowUnencrypted reports whether the server has never encrypted a conversation that this device expects to be.
func (c *Chat) CanAllowUnencrypted() bool { return c.Unconfirmed && c.Refused }

// AllowUnencrypted applies the user's decision to use a conversation without encryption.
func (d *Device) AllowUnencrypted(id uint64) error {
	c := d.chat(id)
	if c == nil || !c.CanAllowUnencrypted() {
		return ErrUnsupported
	}
	if c.Peer != "" {
		d.state.PlainPeers = with(d.state.PlainPeers, c.Peer)
	}
	d.state.ExpectedGroups = without(d.state.ExpectedGroups, strings.TrimSpace(c.Name))
	c.remove()
	d.verdicts[id] = listedPlain
	return nil
}

// Suspect makes Classify check a conversation again, because the server has sent ciphertext for it.
func (d *Device) Suspect(id uint64) { delete(d.verdicts, id) }
