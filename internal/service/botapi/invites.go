package botapi

import (
	"cmp"
	"fmt"
	"path"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

type inviteLinkParams struct {
	ChatID             chatID `json:"chat_id"`
	Name               string `json:"name"`
	ExpireDate         int64  `json:"expire_date"`
	MemberLimit        int32  `json:"member_limit"`
	CreatesJoinRequest bool   `json:"creates_join_request"`
}

func createChatInviteLink(r *request, p *inviteLinkParams) (*ChatInviteLink, error) {
	chat, err := r.joinedGroup(p.ChatID)
	if err != nil {
		return nil, err
	}
	if p.MemberLimit > 0 && p.CreatesJoinRequest {
		return nil, badRequest("member limit can't be specified for links requiring administrator approval")
	}
	created, err := call[*pb.CreateInviteLinkResponse](r, &pb.CreateInviteLinkRequest{
		ConversationId: chat.ConversationId, Name: p.Name, Until: p.ExpireDate * 1000,
		MaxUses: uint32(max(p.MemberLimit, 0)), NeedsApproval: p.CreatesJoinRequest,
	})
	if err != nil {
		return nil, rightsError(err, inviteAction)
	}
	return r.renderInviteLink(chat.ConversationId, created.Link, r.bot.user()), nil
}

type revokeLinkParams struct {
	ChatID     chatID `json:"chat_id"`
	InviteLink string `json:"invite_link"`
}

func revokeChatInviteLink(r *request, p *revokeLinkParams) (*ChatInviteLink, error) {
	chat, err := r.joinedGroup(p.ChatID)
	if err != nil {
		return nil, err
	}
	link, err := r.findOwnLink(chat.ConversationId, path.Base(p.InviteLink))
	if err != nil {
		return nil, err
	}
	_, err = call[*pb.RevokeInviteLinkResponse](r, &pb.RevokeInviteLinkRequest{ConversationId: chat.ConversationId, LinkId: link.LinkId})
	revoked := r.renderInviteLink(chat.ConversationId, link, r.bot.user())
	revoked.IsRevoked = true
	return revoked, err
}

// findOwnLink returns the bot's invite link with a token. A chat has only a few pages of links.
func (r *request) findOwnLink(conversation uint64, token string) (*pb.InviteLinkItem, error) {
	for cursor := ""; ; {
		page, err := call[*pb.ListInviteLinksResponse](r, &pb.ListInviteLinksRequest{ConversationId: conversation, Cursor: cursor})
		if err != nil {
			return nil, err
		}
		for _, link := range page.Links {
			if link.By == r.bot.caller.User && link.Token == token {
				return link, nil
			}
		}
		cursor = page.Cursor
		if cursor == "" {
			return nil, badRequest("INVITE_HASH_EXPIRED")
		}
	}
}

// renderInviteLink uses the format of web/src/components/join-link.tsx. As in Telegram, another member's link ends
// in "...".
func (r *request) renderInviteLink(conversation uint64, link *pb.InviteLinkItem, creator *User) *ChatInviteLink {
	return &ChatInviteLink{
		InviteLink: fmt.Sprintf("%s/#/c/%d/join/%s", r.PublicURL(r.bot.tenantName), conversation, cmp.Or(link.Token, "...")),
		Creator:    creator, CreatesJoinRequest: link.NeedsApproval, Name: link.Name, ExpireDate: link.Until / 1000, MemberLimit: link.MaxUses,
	}
}

func approveChatJoinRequest(r *request, p *memberParams) (bool, error) {
	return true, r.decideJoinRequest(*p, true)
}

func declineChatJoinRequest(r *request, p *memberParams) (bool, error) {
	return true, r.decideJoinRequest(*p, false)
}

func (r *request) decideJoinRequest(p memberParams, approve bool) error {
	chat, user, err := r.resolveMember(p)
	if err != nil {
		return err
	}
	_, err = call[*pb.DecideJoinRequestResponse](r, &pb.DecideJoinRequestRequest{ConversationId: chat.ConversationId, UserId: user.UserId, Approve: approve})
	return rightsError(err, approveAction)
}

// renderJoinRequest skips a request that is no longer pending, or that the bot can no longer approve.
func renderJoinRequest(v *view, u *pb.BotUpdate) (*Update, error) {
	out := &ChatJoinRequest{Chat: v.chat(u.ConversationId), From: v.user(u.User), UserChatID: int64(u.User), Date: u.At / 1000}
	pending, err := call[*pb.PendingJoinRequestResponse](v.r, &pb.PendingJoinRequestRequest{ConversationId: u.ConversationId, User: u.User})
	if out.Chat == nil || out.From == nil || isNotFound(err) || lacksRight(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if link := pending.Link; link != nil {
		creator := entity.UserNumber(v.r.bot.caller.Tenant, link.By)
		if v.user(creator) == nil {
			found, err := v.r.read(&pb.BotReadBatchRequest{Users: []uint64{creator}})
			if err != nil {
				return nil, err
			}
			v.users[creator] = found.user(creator)
		}
		out.InviteLink = v.r.renderInviteLink(u.ConversationId, link, cmp.Or(v.user(creator), anonymousSender))
	}
	return &Update{ChatJoinRequest: out}, nil
}
