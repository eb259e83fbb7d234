package groups

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Removing a user also bans them by default. The ban lasts until it expires, or until a moderator lifts it or
// invites the user again. Users who leave voluntarily are not banned.

func banKey(v entity.Viewer, user string) pb.BanKey {
	return pb.BanKey{User: entity.UserNumber(v.Self().Tenant, user)}
}

func banned(v entity.Viewer, user string) bool { return conversation.Bans.Has(v, banKey(v, user)) }

func requireUnbanned(v entity.Viewer) error {
	switch ban, ok := conversation.Bans.Get(v, banKey(v, v.Caller().User)); {
	case !ok:
		return nil
	case ban.Until != 0:
		return errBannedFromConversationUntil.With(time.UnixMilli(ban.Until).UTC().Format(time.RFC3339))
	}
	return errBannedFromConversation
}

// remove removes and bans a user. It also accepts users with a join request, and former members, who could
// otherwise evade a ban by leaving first. Banning a non-member emits no event, because only moderators can
// see bans.
func remove(tx *entity.Tx, req *pb.RemoveRequest) (*pb.RemoveResponse, error) {
	me, err := requireRight(tx, pb.Right_BAN)
	if err == nil && req.DeleteMessages {
		err = conversation.RequireRight(tx, me, pb.Right_DELETE_MESSAGES)
	}
	if err != nil {
		return nil, err
	}
	them, there := conversation.Member(tx, req.UserId)
	if req.NoBan && !there {
		return nil, errGroupMemberNotFound
	}
	old, _ := conversation.Bans.Get(tx, banKey(tx, req.UserId))
	known := endRequestsOf(tx, req.UserId) || them != nil || old != nil && old.UserId == req.UserId
	switch invited := endInvitation(tx, req.UserId); {
	case !known && invited:
		return &pb.RemoveResponse{}, nil
	case !known:
		return nil, errGroupMemberNotFound
	case req.UserId == me.UserId:
		return nil, errCannotRemoveSelf
	case them.GetRole() == pb.Role_OWNER && tx.Caller().IsTenant():
		return nil, errCannotRemoveOwner
	case !conversation.Outranks(tx, me, them):
		return nil, errOutranked(me, them)
	case conversation.Of(tx).JoinRule == pb.JoinRule_OPEN && conversation.ModeratesParentTribe(tx, req.UserId):
		return nil, errCannotRemoveTribeModerator
	}
	if until := endOfSanction(tx, req.Until); !req.NoBan && (old == nil || old.Until != until) {
		ban(tx, &pb.Ban{UserId: req.UserId, By: me.Number, At: tx.Now().UnixMilli(), Until: until})
	}
	if there {
		conversation.RemoveMember(tx, exitEvent(tx, &pb.MemberRemoved{UserId: req.UserId}), req.UserId)
		reviewInvitations(tx, them)
	} else if old == nil { // A non-member may be subscribed to public content.
		tx.SignalAnonymous([]uint64{banKey(tx, req.UserId).User}, &pb.AccessChanged{})
	}
	conversation.MarkExpelled(tx, req.UserId)
	if req.DeleteMessages && them != nil {
		conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_ALL_DELETED, UserId: req.UserId})
		conversation.ClearMessages(tx, banKey(tx, req.UserId).User)
	}
	return &pb.RemoveResponse{}, nil
}

func ban(tx *entity.Tx, row *pb.Ban) {
	key := banKey(tx, row.UserId)
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_BANNED, UserId: row.UserId, Until: row.Until})
	conversation.Bans.Put(tx, key, row)
	scheduleSanctionEnd(tx, key)
}

// liftBan deletes a user's ban, if any. It emits no event, because only moderators can see bans.
func liftBan(tx *entity.Tx, user string) {
	key := banKey(tx, user)
	if row, ok := conversation.Bans.Get(tx, key); ok {
		conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_UNBANNED, UserId: row.UserId})
		conversation.Bans.Delete(tx, key)
		scheduleSanctionEnd(tx, key)
		tx.RepeatAfterRestore(tx.Caller(), &pb.UnbanRequest{ConversationId: tx.Self().ID, UserId: user}) // An invitation also lifts a ban.
	}
}

// listBans returns a page of banned users, sorted by user number.
func listBans(v *entity.View, req *pb.BansRequest) (*pb.BansResponse, error) {
	if _, err := requireRight(v, pb.Right_BAN); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.BansResponse{}
	last := uint64(0)
	for key, ban := range conversation.Bans.ScanAfter(v, nil, pb.BanKey{User: after}) {
		if len(resp.Users) == limit {
			resp.Cursor = entity.Cursor(last)
			break
		}
		last = key.User
		resp.Users = append(resp.Users, &pb.BannedUser{UserId: ban.UserId, By: conversation.Name(v, ban.By), At: ban.At, Until: ban.Until})
	}
	return resp, nil
}

func unban(tx *entity.Tx, req *pb.UnbanRequest) (*pb.UnbanResponse, error) {
	if _, err := requireRight(tx, pb.Right_BAN); err != nil {
		return nil, err
	}
	if !entity.ValidUserID(req.UserId) {
		return nil, entity.ErrInvalidUserID.With("user_id")
	}
	liftBan(tx, req.UserId)
	return &pb.UnbanResponse{}, nil
}
