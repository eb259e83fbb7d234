package groups

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func memberStatuses(v *entity.View, req *pb.MemberStatusesRequest) (*pb.MemberStatusesResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.MemberStatusesResponse{}
	if req.User == 0 {
		for m := range conversation.Moderators(v) {
			resp.Statuses = append(resp.Statuses, statusOf(v, me, entity.UserNumber(v.Self().Tenant, m.UserId), m))
		}
		return resp, nil
	}
	m, _ := conversation.Members.Get(v, pb.MemberKey{User: req.User})
	if m.GetNumber() != me.Number && !conversation.SeesMembers(v, me) && !conversation.SeesMembers(v, m) {
		return &pb.MemberStatusesResponse{Hidden: true}, nil
	}
	status := statusOf(v, me, req.User, m)
	if status.Role != pb.Role_ROLE_UNSPECIFIED || status.Banned || m != nil && seesSanctions(v, me) {
		resp.Statuses = append(resp.Statuses, status)
	}
	return resp, nil
}

// statusOf returns a user's status as me may see it. m is nil if the user was never a member.
func statusOf(v entity.Viewer, me *pb.Member, user uint64, m *pb.Member) *pb.MemberStatus {
	status := &pb.MemberStatus{User: user, Role: m.GetRole(), Title: m.GetTitle()}
	rights := conversation.GrantedRights(conversation.Of(v), m)
	isModerator := status.Role != pb.Role_ROLE_UNSPECIFIED && rights&conversation.ModeratorRights != 0
	if seesSanctions(v, me) || m.GetNumber() == me.Number {
		ban, banned := conversation.Bans.Get(v, pb.BanKey{User: user})
		status.Restriction = conversation.RestrictionOf(v, m)
		status.Banned = banned
		status.BannedUntil = ban.GetUntil()
		rights &^= conversation.Denied(v, m)
	}
	if isModerator {
		status.Rights = rights.List()
	}
	return status
}

// notifyBotsOfRequest sends a user's new join request to the bots that can approve it.
func notifyBotsOfRequest(tx *entity.Tx, user string) {
	for _, bot := range conversation.CurrentBots(tx) {
		if conversation.LocalRights(tx, bot).Has(pb.Right_APPROVE) {
			conversation.NotifyBot(tx, tx.Person(bot.UserId).Number, &pb.BotUpdate{
				Kind: pb.BotUpdate_CHAT_JOIN_REQUEST, ConversationId: tx.Self().ID, User: applicantKey(tx, user).User,
			})
		}
	}
}

func pendingRequest(v *entity.View, req *pb.PendingJoinRequestRequest) (*pb.PendingJoinRequestResponse, error) {
	me, err := requireRight(v, pb.Right_APPROVE)
	if err != nil {
		return nil, err
	}
	row, _ := applicants.Get(v, pb.ApplicantKey{User: req.User})
	if !isOpen(v, row) {
		return nil, errJoinRequestNotFound
	}
	resp := &pb.PendingJoinRequestResponse{}
	key := pb.InviteLinkKey{Id: row.Link}
	if link, ok := links.Get(v, key); ok {
		resp.Link, err = linkItem(v, key, link, link.By == me.Number)
	}
	return resp, err
}
