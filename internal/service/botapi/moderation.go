package botapi

import (
	"cmp"
	"time"

	"kith.example/actors/pb"
)

// removalBan is the length of the ban with which unbanChatMember removes a member. The ban is lifted
// at once, and expires by itself if that fails.
const removalBan = 5 * time.Minute

// banParams omits revoke_messages, which Telegram also ignores in supergroups and channels. Mapping it to
// delete_messages would destroy history that the same bot preserves in Telegram.
type banParams struct {
	memberParams
	UntilDate int64 `json:"until_date"`
}

func banChatMember(r *request, p *banParams) (bool, error) {
	chat, user, err := r.resolveMember(p.memberParams)
	if err != nil {
		return false, err
	}
	_, err = call[*pb.RemoveResponse](r, &pb.RemoveRequest{ConversationId: chat.ConversationId, UserId: user.UserId, Until: p.UntilDate * 1000})
	return true, rightsError(err, restrictAction)
}

type unbanParams struct {
	memberParams
	OnlyIfBanned bool `json:"only_if_banned"`
}

// unbanChatMember sets a user's status to "left": not a member, not banned and not restricted.
func unbanChatMember(r *request, p *unbanParams) (bool, error) {
	chat, user, err := r.resolveMember(p.memberParams)
	if err != nil {
		return false, err
	}
	id := chat.ConversationId
	status, err := r.memberStatus(chat, user.Number)
	reset := status.GetBanned() || !p.OnlyIfBanned
	if err == nil && reset && status.GetRole() != pb.Role_ROLE_UNSPECIFIED {
		_, err = call[*pb.RemoveResponse](r, &pb.RemoveRequest{ConversationId: id, UserId: user.UserId, Until: time.Now().Add(removalBan).UnixMilli()})
	}
	if err == nil {
		_, err = call[*pb.UnbanResponse](r, &pb.UnbanRequest{ConversationId: id, UserId: user.UserId})
	}
	if err == nil && reset && status.GetRestriction() != nil {
		_, err = call[*pb.RestrictMemberResponse](r, &pb.RestrictMemberRequest{ConversationId: id, UserId: user.UserId})
	}
	return true, rightsError(err, restrictAction)
}

type restrictParams struct {
	memberParams
	permissionParams                   // Old libraries send the permissions as separate parameters.
	Permissions      *permissionParams `json:"permissions"`
	Independent      bool              `json:"use_independent_chat_permissions"`
	UntilDate        int64             `json:"until_date"`
}

func restrictChatMember(r *request, p *restrictParams) (bool, error) {
	chat, user, err := r.resolveMember(p.memberParams)
	if err != nil {
		return false, err
	}
	if chat.Type != pb.Conversation_GROUP {
		return false, badRequest("method is available only for supergroups")
	}
	_, err = call[*pb.RestrictMemberResponse](r, &pb.RestrictMemberRequest{
		ConversationId: chat.ConversationId, UserId: user.UserId, Until: p.UntilDate * 1000,
		Denies: cmp.Or(p.Permissions, &p.permissionParams).denied(p.Independent).List(),
	})
	return true, rightsError(err, restrictAction)
}

// resolveMember returns one of the bot's groups or channels, and a user who need not be a member.
func (r *request) resolveMember(p memberParams) (*pb.BotChat, *pb.BotUser, error) {
	chat, err := r.joinedGroup(p.ChatID)
	if err != nil {
		return nil, nil, err
	}
	user, err := r.resolveUser(p.UserID)
	return chat, user, err
}
