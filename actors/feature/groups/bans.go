package groups

import (
	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// A person who was removed is banned. They cannot join again until an admin invites them or
// lifts the ban. A person who left by themselves is not banned.

func banKey(v entity.Viewer, user string) pb.BanKey {
	return pb.BanKey{User: entity.UserNumber(v.Self().Tenant, user)}
}

func banned(v entity.Viewer, user string) bool { return conversation.Bans.Has(v, banKey(v, user)) }

// listBans returns the banned users in the order of their numbers. Only admins can call it.
func listBans(v *entity.View, req *pb.BansRequest) (*pb.BansResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireRight(v, me, pb.Right_BAN); err != nil {
		return nil, err
	}
	after, limit, err := entity.Paging(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp, last := &pb.BansResponse{}, uint64(0)
	for key, ban := range conversation.Bans.ScanAfter(v, nil, pb.BanKey{User: after}) {
		if len(resp.Users) == limit {
			resp.Cursor = entity.Cursor(last)
			break
		}
		last = key.User
		resp.Users = append(resp.Users, &pb.BannedUser{UserId: ban.UserId, By: conversation.Name(v, ban.By), At: ban.At})
	}
	return resp, nil
}

func unban(tx *entity.Tx, req *pb.UnbanRequest) (*pb.UnbanResponse, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireRight(tx, me, pb.Right_BAN); err != nil {
		return nil, err
	}
	if !entity.ValidUserID(req.UserId) {
		return nil, entity.Errorf(entity.Invalid, "user_id: %s", entity.UserIDRule)
	}
	if banned(tx, req.UserId) { // There is no event, because only admins may see who is banned.
		conversation.Bans.Delete(tx, banKey(tx, req.UserId))
	}
	return &pb.UnbanResponse{}, nil
}
