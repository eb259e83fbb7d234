package botapi

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"kith.example/actors/pb"
)

// An updateRenderer renders one kind of update, without its ID. The view contains the update's chat,
// message and users. It returns nil if the subject of the update is gone.
type updateRenderer func(v *view, u *pb.BotUpdate) (*Update, error)

var updateRenderers = map[pb.BotUpdate_Kind]updateRenderer{
	pb.BotUpdate_MESSAGE:             renderMessageUpdate,
	pb.BotUpdate_EDITED_MESSAGE:      renderMessageUpdate,
	pb.BotUpdate_CHANNEL_POST:        renderMessageUpdate,
	pb.BotUpdate_EDITED_CHANNEL_POST: renderMessageUpdate,
	pb.BotUpdate_MEMBERS_JOINED:      renderMembersUpdate,
	pb.BotUpdate_MEMBER_LEFT:         renderMembersUpdate,
	pb.BotUpdate_CALLBACK_QUERY:      renderCallbackQuery,

	// Drafts.
	pb.BotUpdate_STOPPED_MESSAGE_GENERATION: renderStoppedDraft,

	// Polls.
	pb.BotUpdate_POLL_ANSWER: renderPollAnswer,

	// Chat members.
	pb.BotUpdate_MY_CHAT_MEMBER:    renderMyChatMember,
	pb.BotUpdate_CHAT_JOIN_REQUEST: renderJoinRequest,

	// Inline mode.
	pb.BotUpdate_INLINE_QUERY: renderInlineQuery,

	// Payments.
	pb.BotUpdate_SHIPPING_QUERY:     renderOrderUpdate,
	pb.BotUpdate_PRE_CHECKOUT_QUERY: renderOrderUpdate,
	pb.BotUpdate_SUCCESSFUL_PAYMENT: renderOrderUpdate,
}

// renderUpdates renders queued updates with one read. The result has an element for each, which is nil if
// the update must be skipped. The caller sets the update IDs.
func (r *request) renderUpdates(queued []*pb.BotUpdate) ([]*Update, error) {
	if len(queued) == 0 {
		return nil, nil
	}
	v, err := r.read(batchFor(queued))
	if err != nil {
		return nil, err
	}
	rendered := make([]*Update, len(queued))
	for i, u := range queued {
		if render := updateRenderers[u.Kind]; render != nil {
			if rendered[i], err = render(v, u); err != nil {
				return nil, err
			}
		}
	}
	return rendered, nil
}

// batchFor returns the request for everything that the updates refer to.
func batchFor(updates []*pb.BotUpdate) *pb.BotReadBatchRequest {
	req := &pb.BotReadBatchRequest{}
	chats := map[uint64]*pb.BotReadChatRequest{}
	for _, u := range updates {
		req.Users = append(req.Users, u.Members...)
		if u.User != 0 {
			req.Users = append(req.Users, u.User)
		}
		if u.ConversationId == 0 {
			continue
		}
		chat := chats[u.ConversationId]
		if chat == nil {
			chat = &pb.BotReadChatRequest{ConversationId: u.ConversationId}
			chats[u.ConversationId] = chat
			req.Chats = append(req.Chats, chat)
		}
		if u.Seq != 0 && !slices.Contains(chat.Seqs, u.Seq) {
			chat.Seqs = append(chat.Seqs, u.Seq)
		}
	}
	slices.Sort(req.Users)
	req.Users = slices.Compact(req.Users)
	return req
}

func renderMessageUpdate(v *view, u *pb.BotUpdate) (*Update, error) {
	m := v.message(u.ConversationId, u.Seq, u.Item)
	if m == nil {
		return nil, nil
	}
	switch u.Kind {
	case pb.BotUpdate_EDITED_MESSAGE:
		return &Update{EditedMessage: m}, nil
	case pb.BotUpdate_CHANNEL_POST:
		return &Update{ChannelPost: m}, nil
	case pb.BotUpdate_EDITED_CHANNEL_POST:
		return &Update{EditedChannelPost: m}, nil
	}
	return &Update{Message: m}, nil
}

// Joins and leaves are not messages in Kith, but bots routinely reply to them and delete them. They get IDs
// from a range above all seqs that fits an int32, so that neither fails.
const firstMemberMessageID, memberMessageIDs = 2_000_000_000, 100_000_000

func isMemberMessage(id int64) bool {
	return id >= firstMemberMessageID && id < firstMemberMessageID+memberMessageIDs
}

// serviceMessage returns a message without content from the user who caused an update.
func (v *view) serviceMessage(u *pb.BotUpdate) *Message {
	chat := v.chat(u.ConversationId)
	if chat == nil {
		return nil
	}
	m := &Message{MessageID: int64(u.Seq), Chat: chat, Date: u.At / 1000}
	v.setSender(m, u.User)
	return m
}

func renderMembersUpdate(v *view, u *pb.BotUpdate) (*Update, error) {
	var members []*User
	for _, number := range u.Members {
		if member := v.user(number); member != nil {
			members = append(members, member)
		}
	}
	m := v.serviceMessage(u)
	switch {
	case m == nil || len(members) == 0:
		return nil, nil
	case u.Kind == pb.BotUpdate_MEMBERS_JOINED:
		m.NewChatMembers = members
	default:
		m.LeftChatMember = members[0]
	}
	m.MessageID = firstMemberMessageID + int64(u.Id%memberMessageIDs)
	return &Update{Message: m}, nil
}

func renderCallbackQuery(v *view, u *pb.BotUpdate) (*Update, error) {
	q := &CallbackQuery{ID: u.QueryId, From: v.user(u.User), Data: u.CallbackData, ChatInstance: chatInstance(v.r.bot, u.ConversationId)}
	if q.From == nil {
		return nil, nil
	}
	q.InlineMessageID = u.InlineMessageId
	if q.InlineMessageID != "" {
		return &Update{CallbackQuery: q}, nil
	}
	q.Message = v.message(u.ConversationId, u.Seq, 0)
	if chat := v.chat(u.ConversationId); q.Message == nil && chat != nil {
		q.Message = &Message{MessageID: v.messageID(u.ConversationId, u.Seq), Chat: chat} // Telegram's InaccessibleMessage.
	}
	return &Update{CallbackQuery: q}, nil
}

// chatInstance returns a stable, opaque name for a chat.
func chatInstance(b *bot, conversation uint64) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d", b.caller.Number, conversation))
	return strconv.FormatInt(int64(binary.BigEndian.Uint64(sum[:])), 10)
}
