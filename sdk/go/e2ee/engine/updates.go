package engine

import (
	"slices"

	"google.golang.org/protobuf/proto"

	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
)

// A publishedState has what the host was last told, so that it is not told again.
type publishedState struct {
	status      *pb.DeviceStatus
	chats       map[uint64]*pb.ChatUpdate
	needsReload bool // the device was loaded again, so the host may have seen messages that were not stored
}

var deviceStates = map[device.Status]pb.DeviceStatus_State{
	device.Starting:    pb.DeviceStatus_STARTING,
	device.Ready:       pb.DeviceStatus_READY,
	device.Locked:      pb.DeviceStatus_LOCKED,
	device.Unavailable: pb.DeviceStatus_UNAVAILABLE,
}

// publish tells the host what has changed. The changes must have been stored.
func (e *Engine) publish(d *device.Device) {
	p := &e.published
	state, isKeyUnsaved := d.Status()
	if status := (&pb.DeviceStatus{State: deviceStates[state], RecoveryKeyUnsaved: isKeyUnsaved}); !proto.Equal(status, p.status) {
		p.status = status
		e.emit(&pb.Output{Type: &pb.Output_State{State: status}})
	}
	events, changes := d.Changes()
	for _, local := range events {
		if p.chats[local.Chat].GetLocal().GetLeft() || p.chats[local.Chat] == nil {
			continue // The host does not know the chat yet, and will load its history.
		}
		e.emit(&pb.Output{Type: &pb.Output_Event{Event: &pb.ChatEvent{ConversationId: local.Chat, Event: local.Event}}})
	}
	for _, change := range changes {
		e.publishChat(change.Chat, d.Chat(change.Chat), change.Reload || p.needsReload)
	}
	p.needsReload = false
}

func (e *Engine) publishChat(id uint64, c *device.Chat, reload bool) {
	p := &e.published
	if p.chats == nil {
		p.chats = map[uint64]*pb.ChatUpdate{}
	}
	update := updateOf(id, c)
	if !reload && proto.Equal(update, p.chats[id]) || update.Removed && p.chats[id] == nil {
		return
	}
	p.chats[id] = update
	if update.Removed {
		delete(p.chats, id)
	}
	if reload {
		update = proto.CloneOf(update)
		update.Reload = true
	}
	e.emit(&pb.Output{Type: &pb.Output_Chat{Chat: update}})
}

// updateOf describes a chat, which is nil if it is gone.
func updateOf(id uint64, c *device.Chat) *pb.ChatUpdate {
	removed := func() *pb.ChatUpdate {
		return &pb.ChatUpdate{Status: &pb.ChatStatus{ConversationId: id}, Removed: true}
	}
	if c == nil {
		return removed()
	}
	blocked, users := c.Blocked()
	update := &pb.ChatUpdate{
		Status: &pb.ChatStatus{
			ConversationId:      id,
			Peer:                c.Peer,
			Members:             slices.Clone(c.Members),
			NewMembers:          slices.Clone(c.NewMembers),
			Blocked:             blocked,
			BlockedBy:           slices.Clone(users),
			CanAllowUnencrypted: c.CanAllowUnencrypted(),
			Secret:              c.Secret != nil,
		},
		Last:  c.LastMessage(),
		Draft: c.LocalDraft(),
	}
	if !c.IsListedByServer() {
		update.Local = c.LocalDialog()
	}
	if device.IsLocal(id) && update.Local.Left {
		return removed()
	}
	return update
}
