// Package pages lets users follow each other. Each user has a page, a conversation in which only
// they post. Followers are its members, and each user's entity also lists the pages they follow. Millions of followers
// could not be rows of one user's entity, and a conversation already has posts, reactions and files.
//
// pages.go creates pages and lists follows, follow.go handles follow requests and blocks, counts.go
// maintains follower counts, and minors.go rechecks follows after an age correction.
package pages

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature is the pages feature.
var Feature = entity.Feature{Name: "pages", Parts: []entity.Part{
	entity.Command(open),
	entity.Query(get),
	entity.Query(followers),
	entity.Query(followed),
	entity.Query(maySeeFollows),

	entity.Command(follow),
	entity.Command(unfollow),
	entity.Query(checkAccess),
	entity.Query(requests),
	entity.Command(accept),
	entity.Command(decline),
	entity.Command(remove),
	entity.After(onPersonBlocked),
	entity.Command(applyBlock),
	entity.Query(hasBlocked),
	entity.Command(link),
	entity.Before(beforeForgetPerson),

	entity.After(onAgeChanged),
	entity.Command(reviewFollowers),
	entity.Before(beforeRecheck),

	entity.Command(count),
	entity.Command(counted),
	entity.After(onDialogJoined),
	entity.After(onDialogLeft),
	entity.Verify(pb.Kind_USER, check),
}}

func open(tx *entity.Tx, _ *pb.OpenPageRequest) (*pb.OpenPageResponse, error) {
	if !enabled.Of(tx) && conversation.Of(tx).GetPageOf() == "" {
		return nil, errFollowersDisabled
	}
	return &pb.OpenPageResponse{ConversationId: tx.Self().ID}, create(tx, tx.Caller().User)
}

// create creates owner's page if it does not exist.
func create(tx *entity.Tx, owner string) error {
	info := conversation.Info.Edit(tx)
	switch {
	case info.PageOf == owner:
		return nil
	case !conversation.Info.Has(tx):
		info.Type = pb.Conversation_PAGE
		info.Signatures = true
		info.JoinRule = pb.JoinRule_INVITED
		info.Permissions = &pb.Permissions{Send: pb.Role_OWNER, Invite: pb.Role_OWNER, ChangeInfo: pb.Role_OWNER, Pin: pb.Role_OWNER}
	case info.Type == pb.Conversation_PAGE && info.PageOf == "" && info.Members == 0: // Reuse the page of an erased user with the same ID.
		info.DissolvedAt = 0
		info.Large = false
		info.ProtectedBy = nil
		info.Begins = tx.Head().Seq + 1
		info.DelistedBy = nil
	default: // ID collision, with a probability of 1 in 2^52.
		return errPageIDCollision.With(owner)
	}
	info.PageOf = owner
	info.CreatedAt = tx.Now().UnixMilli()
	conversation.Info.Put(tx, info)
	_, err := conversation.AddMembers(tx, &pb.PageOpened{UserId: owner}, pb.Role_OWNER, owner)
	return err
}

func requests(v *entity.View, req *pb.ListFollowRequestsRequest) (*pb.ListFollowRequestsResponse, error) {
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListFollowRequestsResponse{}
	resp.People, resp.Cursor = entity.TakePage(
		pendingFollowers.ScanAfter(v, nil, pb.PendingFollowerKey{User: after}),
		limit,
		func(k pb.PendingFollowerKey) uint64 { return k.User },
	)
	return resp, nil
}

func get(v *entity.View, _ *pb.GetPageRequest) (*pb.GetPageResponse, error) {
	resp := &pb.GetPageResponse{}
	if _, here := conversation.Member(v, v.Caller().User); here {
		resp.ConversationId = v.Self().ID
		return resp, nil
	}
	access, _ := accessRows.Get(v, accessKey(v, v.Caller().User))
	resp.Asked = access.GetAsked()
	return resp, nil
}

func followers(v *entity.View, req *pb.ListFollowersRequest) (*pb.ListFollowersResponse, error) {
	if req.UserId != v.Caller().User {
		said, err := entity.Ask[*pb.CheckPageAccessResponse](v, &pb.CheckPageAccessRequest{UserId: req.UserId, ConversationId: req.ConversationId})
		if err != nil {
			return nil, err
		}
		if !said.Sees {
			return nil, errFollowsHidden
		}
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListFollowersResponse{}
	all, cursor := conversation.MembersAfter(v, after, limit)
	for _, id := range all {
		if id != req.UserId {
			resp.UserIds = append(resp.UserIds, id)
		}
	}
	resp.UserIds = filterVisible(v, req.UserId, resp.UserIds)
	resp.Cursor = cursor
	return resp, nil
}

func followed(v *entity.View, req *pb.ListFollowedRequest) (*pb.ListFollowedResponse, error) {
	who, err := visitor(v, req.UserId, req.ConversationId)
	if err != nil {
		return nil, err
	}
	if !user.May(v, who, pb.PrivacyAction_SEE_FOLLOWS).Allowed {
		return nil, errFollowsHidden
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	all, cursor := followedAfter(v, after, limit)
	return &pb.ListFollowedResponse{UserIds: filterVisible(v, req.UserId, all), Cursor: cursor}, nil
}

func followedAfter(v entity.Viewer, after uint64, limit int) (people []string, cursor string) {
	return user.TakePeople(
		user.Followed.ScanAfter(v, nil, pb.FollowedPersonKey{Conversation: after}),
		limit,
		func(k pb.FollowedPersonKey) uint64 { return k.Conversation },
	)
}

// filterVisible removes from owner's list the users who hide their follows from the caller. A follow
// reveals something about both users, so both must allow it.
func filterVisible(v *entity.View, owner string, list []string) (some []string) {
	if owner == v.Caller().User {
		return list
	}
	each := make([]*pb.MaySeeFollowsRequest, len(list))
	for i, id := range list {
		each[i] = &pb.MaySeeFollowsRequest{UserId: id}
	}
	for i, one := range entity.AskAll[*pb.MaySeeFollowsResponse](v, each) {
		if one.Reply.GetYes() {
			some = append(some, list[i])
		}
	}
	return some
}

func maySeeFollows(v *entity.View, req *pb.MaySeeFollowsRequest) (*pb.MaySeeFollowsResponse, error) {
	who, err := visitor(v, req.UserId, 0)
	return &pb.MaySeeFollowsResponse{Yes: err == nil && user.May(v, who, pb.PrivacyAction_SEE_FOLLOWS).Allowed}, nil
}

// visitor returns the caller as a Requester for this user's privacy checks, or an error if the user does
// not exist. group is the ID of a group that the two may share, or 0.
func visitor(v *entity.View, userID string, group uint64) (user.Requester, error) {
	if account, _ := user.Accounts.Get(v); account.GetUserId() != userID {
		return user.Requester{}, user.ErrNotFound.With(userID)
	}
	return user.Requester{Caller: v.Caller(), Acquainted: user.HasDirect(v, v.Caller()) || user.SharesGroup(v, userID, group)}, nil
}
