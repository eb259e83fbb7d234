package friends

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func add(tx *entity.Tx, req *pb.AddFriendRequest) (*pb.AddFriendResponse, error) {
	if !enabled.Of(tx) {
		return nil, errFriendsDisabled
	}
	mine, err := sideOf(tx, req.UserId, req.FriendUserId)
	if err != nil {
		return nil, err
	}
	theirs, err := entity.Ask[*pb.CheckFriendResponse](tx, &pb.CheckFriendRequest{UserId: req.FriendUserId, FriendUserId: req.UserId})
	switch {
	case err != nil:
		return nil, err
	case mine.Friend && theirs.Friend:
	case mine.Blocked || theirs.Blocked || mine.Minor != theirs.Minor:
		return nil, errFriendshipNotAllowed
	case mine.Full || theirs.Full:
		return nil, errTooManyFriends.With(maxFriends.Of(tx))
	default:
		tellPair(tx, req.FriendUserId, &pb.DecideFriendRequest{Decision: pb.DecideFriendRequest_JOIN})
	}
	return &pb.AddFriendResponse{}, nil
}

func check(v *entity.View, req *pb.CheckFriendRequest) (*pb.CheckFriendResponse, error) {
	return sideOf(v, req.UserId, req.FriendUserId)
}

func sideOf(v entity.Viewer, id, otherID string) (*pb.CheckFriendResponse, error) {
	switch account, _ := user.Accounts.Get(v); {
	case account.GetCreatedAt() == 0 || account.UserId != id:
		return nil, user.ErrNotFound.With(id)
	case !entity.ValidUserID(otherID) || otherID == id:
		return nil, entity.ErrFieldInvalid.With("friend_user_id", "must be the ID of another user")
	}
	other := v.Person(otherID)
	return &pb.CheckFriendResponse{
		Friend: user.IsFriend(v, other), Blocked: user.HasBlocked(v, other), Full: requireRoom(v) != nil, Minor: user.IsMinor(v),
	}, nil
}
