package device

import (
	"slices"

	"kith.example/sdk/go/api"
)

// This file decides who can read a conversation. Chat.Members is the only list that the device encrypts for, and a new
// member is stored in Chat.NewMembers before any key can leave.

const (
	// maxMembers is the protocol's limit on a group. A longer roster could not be checked by the user.
	maxMembers = 100
	// maxNewMembers limits Chat.NewMembers. Beyond it, the oldest former members are dropped.
	maxNewMembers = 2 * maxMembers
)

// fetchRoster asks the server for a conversation's members, and adopts them. A direct conversation keeps its two users.
func (c *Chat) fetchRoster() (*api.RosterResponse, error) {
	d := c.device
	roster := &api.RosterResponse{}
	err := d.call("Encryption.Roster", &api.RosterRequest{ConversationId: c.ID, Address: d.self.Address}, roster)
	if hasReason(err, "chat_not_encrypted") {
		c.Refused = true
		return nil, ErrRefused
	}
	if err != nil {
		return nil, err
	}
	users := roster.UserIds
	if c.Peer != "" {
		users = []string{c.Peer}
	}
	users = slices.Compact(slices.Sorted(slices.Values(append([]string{d.user}, users...))))
	if len(users) > maxMembers || users[0] == "" {
		return nil, newError("offline", "invalid_roster", "the server lists users that an encrypted group cannot have")
	}
	c.Refused = false
	c.Unconfirmed = false
	c.setMembers(users)
	return roster, nil
}

// currentRoster returns the cached roster, or fetches it. It fails until the conversation knows this device.
func (c *Chat) currentRoster() (*api.RosterResponse, error) {
	if c.roster != nil {
		return c.roster, nil
	}
	roster, err := c.fetchRoster()
	if err != nil {
		return nil, err
	}
	if !roster.Registered {
		return nil, ErrNotRegistered
	}
	c.roster = roster
	return roster, nil
}

// ErrNotRegistered means that a conversation has yet to learn of the device, which takes a moment.
var ErrNotRegistered = newError("blocked", "address_not_registered", "the chat does not know this device yet")

func (c *Chat) forgetRoster() {
	c.roster = nil
	c.outbound = nil
}

func (c *Chat) setMembers(users []string) {
	if slices.Equal(users, c.Members) {
		return
	}
	added := without(without(users, c.Members...), c.device.user)
	c.Members = users
	c.forgetRoster()
	for _, user := range added {
		c.checkIdentity(user)
		if c.Peer == "" {
			c.NewMembers = with(c.NewMembers, user)
		}
	}
	for len(c.NewMembers) > maxNewMembers {
		former := slices.IndexFunc(c.NewMembers, func(user string) bool { return !slices.Contains(users, user) })
		c.NewMembers = slices.Delete(c.NewMembers, former, former+1)
	}
}

// checkIdentity blocks the chat if a user's identity has changed.
func (c *Chat) checkIdentity(user string) {
	if c.device.IdentityChanged(user) {
		c.ChangedUsers = with(c.ChangedUsers, user)
		c.outbound = nil
	}
}

// fetchMemberKeys fetches the members' keys, and updates the reason why the conversation cannot send.
func (c *Chat) fetchMemberKeys() error {
	if err := c.device.fetchKeys(c.Members...); err != nil {
		return err
	}
	c.NoDevice = c.Peer != "" && c.Peer != c.device.user && len(c.device.keysOf(c.Peer).Devices) == 0
	return nil
}

// RosterChanged schedules an update of a conversation's members, so that the user sees a change before they write.
func (d *Device) RosterChanged(id uint64) {
	if c := d.chats[id]; c != nil && !IsLocal(id) {
		c.roster = nil
		c.needsRoster = true
	}
}

func (c *Chat) refreshMembers() error {
	if !c.needsRoster {
		return nil
	}
	c.needsRoster = false
	c.roster = nil // It may have been in flight when the change was announced.
	_, err := c.currentRoster()
	if err == nil && c.Peer != "" {
		err = c.fetchMemberKeys()
	}
	c.needsRoster = c.needsRoster || err != nil
	return err
}

// Members returns the users who can read a conversation. It returns the stored ones if the server does not answer.
func (d *Device) Members(id uint64) ([]string, error) {
	c := d.chat(id)
	if c == nil {
		return nil, errNotSynced
	}
	if _, err := c.fetchRoster(); err != nil && len(c.Members) == 0 {
		return nil, err
	}
	return c.Members, nil
}

// ForgetMember applies the user's own removal of a member. If the server keeps them, they return as a new member.
func (d *Device) ForgetMember(id uint64, user string) {
	if c := d.chat(id); c != nil && c.Peer == "" && user != d.user {
		c.setMembers(without(c.Members, user))
	}
}

// AcknowledgeMembers removes the users that the user has been shown from a chat's NewMembers.
func (d *Device) AcknowledgeMembers(id uint64, users []string) {
	if c := d.chat(id); c != nil {
		c.NewMembers = without(c.NewMembers, users...)
	}
}
