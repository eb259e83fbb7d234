package groups

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxTenantMembersPage limits a page of members for the tenant. Each member costs two reads, and
	// step_reads can be as low as 2,000.
	maxTenantMembersPage = 500
	// maxMembersScanned limits the members that one page skips or filters. It fits the largest group.
	maxMembersScanned = 100_000
	// maxJoinedPage limits a page of Groups.Joined. Each group costs an ask, and query_asks can be as low
	// as 200.
	maxJoinedPage = 100
	// maxDialogsScanned limits the dialogs that one page of Groups.Joined reads, including direct ones.
	maxDialogsScanned = 1500
)

// existingGroup answers a Create whose external ID leads to a conversation that exists.
func existingGroup(tx *entity.Tx, externalID string) (*pb.CreateGroupResponse, error) {
	switch {
	case !conversation.HasExternalID(&tx.View, externalID): // The probability is 2^-52 for each conversation of the tenant.
		return nil, errExternalIDCollision
	case closed(tx):
		return nil, errExternalIDRetired
	}
	return &pb.CreateGroupResponse{ConversationId: tx.Self().ID}, nil
}

// skipsInvitations reports whether the caller's invitees become members at once, because there is no inviter, or because
// they could not accept.
func skipsInvitations(v entity.Viewer) bool {
	return v.Caller().IsTenant() || v.Caller().Key() != "" && !entity.UsersMay(v, pb.Op_CHANGE_MEMBERS)
}

// releaseFromApp makes a group that the tenant created an ordinary one, which closes with its last member.
func releaseFromApp(tx *entity.Tx) {
	if conversation.Of(tx).AppOwned {
		info := conversation.Info.Edit(tx)
		info.AppOwned = false
		conversation.Info.Put(tx, info)
	}
}

// add fails if one user is rejected, so that callers need not inspect a partial result. It skips adults' privacy
// settings, because a server key could join as the user anyway.
func add(tx *entity.Tx, req *pb.AddGroupMembersRequest) (*pb.AddGroupMembersResponse, error) {
	switch _, _, err := require(tx); {
	case err != nil:
		return nil, err
	case len(req.UserIds) == 0:
		return nil, entity.ErrFieldRequired.With("user_ids")
	case closed(tx):
		return nil, errClosedToNewMembers
	}
	added, err := addDirectly(tx, req.UserIds)
	return &pb.AddGroupMembersResponse{UserIds: added}, err
}

// addDirectly adds users on behalf of the app's backend, and returns the new members.
func addDirectly(tx *entity.Tx, users []string) (added []string, err error) {
	if most := conversation.MaxInvites.Of(tx); len(users) > most {
		return nil, entity.ErrTooManyItems.With("user_ids", most)
	}
	var asks []*pb.MayAddRequest
	owner := conversation.Owner(tx)
	for _, id := range users {
		if !entity.ValidUserID(id) {
			return nil, entity.ErrInvalidUserID.With("user_ids")
		}
		if _, isMember := conversation.Member(tx, id); !isMember && !slices.Contains(added, id) {
			added = append(added, id)
			asks = append(asks, &pb.MayAddRequest{UserId: id, OwnerId: owner, AppOwned: conversation.Of(tx).AppOwned})
		}
	}
	if len(added) == 0 {
		return nil, nil
	}
	for i, answer := range entity.AskAll[*pb.MayAddResponse](tx, asks) {
		switch {
		case answer.Err != nil:
			return nil, answer.Err
		case !answer.Reply.Yes || banned(tx, added[i]):
			return nil, conversation.ErrUserNotAddable.With(added[i])
		}
	}
	return added, admit(tx, joinMethod{how: pb.Admission_ADDED}, added...)
}

// mayAddDirectly applies the rules of Groups.Add. It runs on the user to add.
func mayAddDirectly(v *entity.View, req *pb.MayAddRequest) (*pb.MayAddResponse, error) {
	if account, _ := user.Accounts.Get(v); account.GetUserId() != req.UserId || account.CreatedAt == 0 && !user.Bots.Has(v) {
		return nil, user.ErrNotFound.With(req.UserId)
	}
	if req.AppOwned { // No adult gains power over a minor, and the backend chooses every member.
		return &pb.MayAddResponse{Yes: true}, nil
	}
	owner := user.Requester{Caller: v.Person(req.OwnerId)}
	owner.Acquainted = user.HasDirect(v, owner.Caller)
	return &pb.MayAddResponse{Yes: !user.IsMinor(v) || user.May(v, owner, pb.PrivacyAction_INVITE).Allowed}, nil
}

func joined(v *entity.View, req *pb.JoinedGroupsRequest) (*pb.JoinedGroupsResponse, error) {
	if err := user.RequireKnown(v, req.UserId); err != nil {
		return nil, err
	}
	last, limit, err := entity.ParsePage(v, req.Cursor, min(cmp.Or(req.Limit, maxJoinedPage), maxJoinedPage))
	if err != nil {
		return nil, err
	}
	var ids []uint64
	resp := &pb.JoinedGroupsResponse{}
	scanned := 0
	for key, dialog := range user.Dialogs.ScanAfter(v, nil, pb.DialogKey{Conversation: last}) {
		scanned++
		if scanned > maxDialogsScanned || len(ids) == limit {
			resp.Cursor = entity.Cursor(last)
			break
		}
		last = key.Conversation
		if dialog.Peer == "" && !dialog.Left {
			ids = append(ids, key.Conversation)
		}
	}
	for _, group := range entity.Each(v, ids, func(id uint64) *pb.GetGroupResponse {
		return entity.AskOptional[*pb.GetGroupResponse](v, &pb.GetGroupRequest{ConversationId: id})
	}) {
		if group.GetType() == pb.Conversation_GROUP {
			resp.Groups = append(resp.Groups, &pb.JoinedGroup{
				ConversationId: group.ConversationId, Name: group.Name,
				ExternalId: group.Details.GetExternalId(), CustomType: group.Details.GetCustomType(),
			})
		}
	}
	return resp, nil
}

// checkTenantOptions validates the options of Groups.Members that only the tenant may use. A user could count hidden
// members with them, or see restrictions.
func checkTenantOptions(v *entity.View, req *pb.GroupMembersRequest) error {
	isTenant := v.Caller().IsTenant()
	switch {
	case req.Skip > maxMembersScanned || req.Skip > 0 && !isTenant:
		return entity.ErrFieldInvalid.With("skip", "requires a server key, and must be at most 100,000")
	case req.Restricted && (!isTenant || req.Admins || req.Skip > 0 || conversation.HidesMembers(v)):
		return entity.ErrFieldInvalid.With("restricted", "requires a server key, and cannot be used with admins, with skip or in a channel")
	}
	return nil
}

// skipMembers returns the position req.Skip members later, and how many members it passed. It reads only their keys.
func skipMembers(v *entity.View, me *pb.Member, req *pb.GroupMembersRequest, after uint64) (last uint64, skipped uint32) {
	last = after
	if req.Skip == 0 {
		return last, 0
	}
	v.Unlimited(func() {
		for last = range listed(v, me, req.Admins, after) {
			skipped++
			if skipped == req.Skip {
				return
			}
		}
	})
	return last, skipped
}

// restrictedMembers returns a page of the current members who have a restriction. It reads the Member rows in one scan,
// which costs a fraction of a lookup for each current member.
func restrictedMembers(v *entity.View, after uint64, limit int) (cards []*pb.GroupMember, cursor string) {
	v.Unlimited(func() {
		scanned := 0
		for key, m := range conversation.Members.ScanAfter(v, nil, pb.MemberKey{User: after}) {
			if scanned == maxMembersScanned || len(cards) == limit {
				cursor = entity.Cursor(after)
				return
			}
			scanned++
			after = key.User
			if conversation.RestrictionOf(v, m) != nil && conversation.CurrentMembers.Has(v, pb.CurrentMemberKey(key)) {
				cards = append(cards, cardOf(v, m, true))
			}
		}
	})
	return cards, cursor
}
