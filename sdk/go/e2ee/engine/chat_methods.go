package engine

import (
	"cmp"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/device"
)

// maxMembers is the size of a page that has all members of an encrypted group.
const maxMembers = 100

// chatMethods answer the API's methods for any encrypted chat.
var chatMethods = map[string]handler{
	"Messages.History": reads(func(c *device.Chat, req *api.HistoryRequest) (proto.Message, error) {
		return c.History(req), nil
	}),
	"Files.Shared": reads(func(c *device.Chat, req *api.SharedFilesRequest) (proto.Message, error) {
		return c.SharedFiles(req), nil
	}),
	"Reactions.List": reads(func(c *device.Chat, req *api.ListReactionsRequest) (proto.Message, error) {
		return c.Reactions(req.Seqs), nil
	}),
	"Reactions.Actors": reads(func(c *device.Chat, req *api.ReactionActorsRequest) (proto.Message, error) {
		return c.ReactionActors(req.Seq, req.Emoji), nil
	}),
	"Messages.Send": sends(func(d *device.Device, req *api.SendRequest) (proto.Message, error) {
		return d.Send(req)
	}),
	"Messages.Edit": sends(func(d *device.Device, req *api.EditRequest) (proto.Message, error) {
		seq, err := d.Edit(req)
		return &api.EditResponse{Seq: seq}, err
	}),
	"Reactions.React": sends(func(d *device.Device, req *api.ReactRequest) (proto.Message, error) {
		seq, err := d.React(req)
		return &api.ReactResponse{Seq: seq}, err
	}),
	"Dialogs.SetDraft": acts(func(d *device.Device, req *api.SetDraftRequest) error {
		d.SetDraft(req)
		return nil
	}),
}

// secretMethods replace the methods that the server handles for a conversation.
var secretMethods = map[string]handler{
	"Messages.Revoke": acts(func(d *device.Device, req *api.RevokeRequest) error {
		return d.DeleteSecret(req.ConversationId, []uint64{req.Seq})
	}),
	"Messages.Delete": acts(func(d *device.Device, req *api.DeleteRequest) error {
		return d.DeleteSecret(req.ConversationId, req.Seqs)
	}),
	"Messages.ClearHistory": acts(func(d *device.Device, req *api.ClearHistoryRequest) error {
		if req.DeleteChat {
			return d.CloseSecret(req.ConversationId)
		}
		return d.ClearSecret(req.ConversationId, req.Through)
	}),
	"Directs.Clear": acts(func(d *device.Device, req *api.ClearDirectRequest) error {
		return d.ClearSecret(req.ConversationId, 0)
	}),
	"Receipts.MarkRead": writes(func(d *device.Device, req *api.MarkReadRequest) (proto.Message, error) {
		return &api.MarkReadResponse{Seq: req.Seq}, d.MarkRead(req.ConversationId, req.Seq)
	}),
	"Timers.AutoDelete": reads(func(c *device.Chat, _ *api.AutoDeleteRequest) (proto.Message, error) {
		return &api.AutoDeleteResponse{Seconds: c.Secret.Timer}, nil
	}),
	"Timers.SetAutoDelete": acts(func(d *device.Device, req *api.SetAutoDeleteRequest) error {
		return d.SetTimer(req.ConversationId, req.Seconds)
	}),
}

// setting returns a handler that changes a setting of a chat that the server does not list.
func setting[T any, Req interface {
	message[T]
	GetConversationId() uint64
}](change func(*api.DialogSettings, Req)) handler {
	return acts(func(d *device.Device, req Req) error {
		d.ChangeSettings(req.GetConversationId(), func(s *api.DialogSettings) { change(s, req) })
		return nil
	})
}

// unlistedMethods are for the chats that the server does not list.
var unlistedMethods = map[string]handler{
	"Dialogs.SetPinned":      setting(func(s *api.DialogSettings, req *api.SetPinnedRequest) { s.Pinned = req.Place }),
	"Dialogs.SetMuted":       setting(func(s *api.DialogSettings, req *api.SetMutedRequest) { s.MutedUntil = req.Until }),
	"Dialogs.SetArchived":    setting(func(s *api.DialogSettings, req *api.SetArchivedRequest) { s.Archived = req.Archived }),
	"Dialogs.SetHidden":      setting(func(s *api.DialogSettings, req *api.SetHiddenRequest) { s.Hidden = req.Hidden }),
	"Dialogs.MarkUnread":     setting(func(s *api.DialogSettings, req *api.MarkUnreadRequest) { s.UnreadMark = req.Unread }),
	"Receipts.MarkRead":      answerEmpty,
	"Receipts.MarkDelivered": answerEmpty,
	"Typing.Type":            answerEmpty,
	"Messages.Delete":        handle(deleteForMe),
	"Messages.ClearHistory":  handle(clearForMe),
}

// conversationMethods call the server, and then apply or correct its answer.
var conversationMethods = map[string]handler{
	"Messages.Delete":       handle(deleteForMe),
	"Messages.ClearHistory": handle(clearForMe),
	"Groups.Get":            handle(getGroup),
	"Groups.Members":        handle(listMembers),
	"Groups.GetMembers":     handle(getMembers),
	"Groups.Remove": handle(func(e *Engine, req *api.RemoveRequest) (proto.Message, error) {
		resp := &api.RemoveResponse{}
		if err := (host{e}).Call("Groups.Remove", req, resp); err != nil {
			return nil, err
		}
		return resp, e.change(func(d *device.Device) error {
			d.ForgetMember(req.ConversationId, req.UserId)
			return nil
		})
	}),
}

func deleteForMe(e *Engine, req *api.DeleteRequest) (proto.Message, error) {
	resp := &api.DeleteResponse{}
	return resp, e.hide("Messages.Delete", req, resp, req.Seqs, 0)
}

func clearForMe(e *Engine, req *api.ClearHistoryRequest) (proto.Message, error) {
	resp := &api.ClearHistoryResponse{}
	through := req.Through
	if c := e.device.Chat(req.ConversationId); c != nil {
		through = cmp.Or(through, c.Head, math.MaxInt64)
	}
	return resp, e.hide("Messages.ClearHistory", req, resp, nil, through)
}

// A hideRequest deletes messages for the user.
type hideRequest interface {
	proto.Message
	GetConversationId() uint64
	GetEpoch() string
}

// hide deletes messages on the server, and then on this device, which also has those whose record has expired.
func (e *Engine) hide(method string, req hideRequest, resp proto.Message, seqs []uint64, through uint64) error {
	id := req.GetConversationId()
	if c := e.device.Chat(id); c != nil && !device.IsLocal(id) {
		if err := (host{e}).Call(method, req, resp); err != nil && (c.IsListedByServer() || !device.IsRefusal(err)) {
			return err
		}
	}
	return e.change(func(d *device.Device) error {
		d.Hide(id, seqs, through, req.GetEpoch())
		return nil
	})
}

func getGroup(e *Engine, req *api.GetGroupRequest) (proto.Message, error) {
	resp := &api.GetGroupResponse{}
	if err := (host{e}).Call("Groups.Get", req, resp); err != nil {
		return nil, err
	}
	resp.Encrypted = true
	if c := e.device.Chat(req.ConversationId); c != nil && len(c.Members) > 0 {
		resp.Members = uint32(len(c.Members))
	}
	return resp, nil
}

// listMembers returns all matching members in one page.
func listMembers(e *Engine, req *api.GroupMembersRequest) (_ proto.Message, err error) {
	resp := &api.GroupMembersResponse{}
	if req.Cursor != "" {
		return resp, nil
	}
	req.Limit = maxMembers
	req.Skip = 0
	_ = host{e}.Call("Groups.Members", req, resp) // The server contributes only details, such as roles.
	members, err := e.readers(req.ConversationId, resp.Members, func(string) bool { return !req.Admins && !req.Restricted })
	return &api.GroupMembersResponse{Members: members}, err
}

func getMembers(e *Engine, req *api.GetGroupMembersRequest) (proto.Message, error) {
	resp := &api.GetGroupMembersResponse{}
	_ = host{e}.Call("Groups.GetMembers", req, resp) // The server contributes only details, such as roles.
	members, err := e.readers(req.ConversationId, resp.Members, func(user string) bool { return slices.Contains(req.UserIds, user) })
	return &api.GetGroupMembersResponse{Members: members}, err
}

// readers makes a list of the server show who can read a group. It adds the readers for whom isWanted is true.
func (e *Engine) readers(id uint64, listed []*api.GroupMember, isWanted func(user string) bool) ([]*api.GroupMember, error) {
	var users []string
	err := e.change(func(d *device.Device) (err error) {
		users, err = d.Members(id)
		return err
	})
	listed = slices.DeleteFunc(listed, func(m *api.GroupMember) bool { return !slices.Contains(users, m.GetUserId()) })
	for _, user := range users {
		if isWanted(user) && !slices.ContainsFunc(listed, func(m *api.GroupMember) bool { return m.UserId == user }) {
			listed = append(listed, &api.GroupMember{UserId: user, Role: api.Role_MEMBER})
		}
	}
	return listed, err
}
