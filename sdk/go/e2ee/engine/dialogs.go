package engine

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/device"
)

// generalMethods can create or list encrypted conversations.
var generalMethods = map[string]handler{
	"Dialogs.Sync": handle(syncDialogs),
	"Dialogs.List": handle(listDialogs),
	"Directs.Open": writes(func(d *device.Device, req *api.OpenDirectRequest) (proto.Message, error) {
		return d.OpenDirect(req)
	}),
	"Groups.Create": writes(func(d *device.Device, req *api.CreateGroupRequest) (proto.Message, error) {
		return d.CreateGroup(req)
	}),
}

// syncDialogs gives the host the server's changes, with the encrypted conversations as this device has them.
func syncDialogs(e *Engine, req *api.SyncRequest) (proto.Message, error) {
	page := &api.SyncResponse{}
	e.receipts[page] = map[uint64]peerMarks{}
	defer delete(e.receipts, page)
	if err := (host{e}).Call("Dialogs.Sync", req, page); err != nil {
		return nil, err
	}
	isPresented := false
	err := e.changeThen(func(d *device.Device) error { return d.CatchUp(page) }, func() {
		isPresented = e.presentSync(page)
	})
	if !isPresented {
		return nil, cmp.Or(err, error(device.ErrStarting))
	}
	e.report(err) // The host gets placeholders, so that a full store does not stop its other chats.
	e.receipts.applyTo(page)
	return page, nil
}

// presentSync reports false unless the device knows, for each dialog, whether it is encrypted.
func (e *Engine) presentSync(page *api.SyncResponse) bool {
	d := e.device
	page.Dialogs = slices.DeleteFunc(page.Dialogs, func(synced *api.SyncedDialog) bool {
		id := synced.GetDialog().GetConversationId()
		return id == 0 || device.IsLocal(id)
	})
	for i, synced := range page.Dialogs {
		id := synced.Dialog.ConversationId
		switch c := d.Chat(id); {
		case c == nil && !synced.Left && !d.IsPlain(id):
			return false
		case c == nil:
		case synced.Left:
			page.Dialogs[i] = c.LocalDialog()
		default:
			presentDialog(c, synced.Dialog)
			for j, event := range synced.Events {
				synced.Events[j] = present(c, event)
			}
		}
	}
	return d.Failure() == nil
}

func presentDialog(c *device.Chat, dialog *api.DialogItem) {
	dialog.Peer = c.Peer
	dialog.Info = cmp.Or(dialog.Info, &api.DialogInfo{})
	dialog.Info.Encrypted = true
	if c.Peer == "" && len(c.Members) > 0 {
		dialog.Info.Members = uint32(len(c.Members))
	}
	dialog.State = cmp.Or(dialog.State, &api.DialogState{})
	dialog.State.Last = c.LastMessageFor(dialog.State.Last)
	dialog.Settings = cmp.Or(dialog.Settings, &api.DialogSettings{})
	dialog.Settings.Draft = c.LocalDraft()
}

func listDialogs(e *Engine, req *api.ListDialogsRequest) (proto.Message, error) {
	page := &api.ListDialogsResponse{}
	if err := (host{e}).Call("Dialogs.List", req, page); err != nil {
		return nil, err
	}
	page.Dialogs = slices.DeleteFunc(page.Dialogs, func(dialog *api.DialogItem) bool { return device.IsLocal(dialog.GetConversationId()) })
	return page, e.change(func(d *device.Device) error {
		if err := d.Start(); err != nil {
			return err
		}
		for _, dialog := range page.Dialogs {
			if c := d.Observe(dialog); c != nil {
				presentDialog(c, dialog)
			}
		}
		return nil
	})
}
