package tribes

import (
	"cmp"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Only tribe members can be in a tribe's groups. A group asks its tribe before admitting a user, and the
// tribe tells all its groups when a member leaves.

const (
	// maxGroups limits the groups in a tribe. Every departure sends one tell to each group.
	maxGroups = 50
	// maxGroupsPerMember limits the groups created by one member, so that they cannot use up maxGroups.
	// Moderators are exempt.
	maxGroupsPerMember = 5
	// reviewBatch limits the members that one Step checks.
	reviewBatch = 100
)

var (
	groups      = entity.TableBy[pb.TribeGroupKey]()
	leaveCounts = entity.OneRow[pb.TribeLeaveCount]()
)

// createGroup runs on the new group's entity, not on the tribe.
func createGroup(tx *entity.Tx, req *pb.CreateTribeGroupRequest) (*pb.CreateTribeGroupResponse, error) {
	if conversation.Info.Has(tx) {
		return nil, entity.ErrRequestIDReused
	}
	if req.TribeId == 0 || req.TribeId >= 1<<entity.NumberBits || req.TribeId == tx.Self().ID {
		return nil, entity.ErrFieldInvalid.With("tribe_id", "must be the ID of a tribe")
	}
	if _, err := entity.Ask[*pb.TribeAdmitsResponse](tx, &pb.TribeAdmitsRequest{ConversationId: req.TribeId, Founding: true}); err != nil {
		return nil, err
	}
	info := &pb.Conversation{
		Type: pb.Conversation_GROUP, ParentId: req.TribeId, CreatedAt: tx.Now().UnixMilli(),
		Name: req.Name, Announcement: req.Announcement, JoinRule: cmp.Or(req.JoinRule, pb.JoinRule_OPEN),
		Permissions: &pb.Permissions{Send: pb.Role_MEMBER, Invite: pb.Role_MEMBER, ChangeInfo: pb.Role_ADMIN, Pin: pb.Role_ADMIN},
	}
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	tell(tx, req.TribeId, &pb.AttachTribeGroupRequest{GroupId: tx.Self().ID})
	if _, err := conversation.AddMembers(tx, &pb.GroupCreated{Name: req.Name}, pb.Role_OWNER, tx.Caller().User); err != nil {
		return nil, err
	}
	me, _ := conversation.Member(tx, tx.Caller().User)
	return &pb.CreateTribeGroupResponse{ConversationId: tx.Self().ID}, conversation.RequireNameRights(tx, me, req.Name, req.Announcement)
}

func memberStatus(v *entity.View, req *pb.TribeMemberStatusRequest) (*pb.TribeMemberStatusResponse, error) {
	m, here := conversation.Member(v, req.UserId)
	if !here {
		return &pb.TribeMemberStatusResponse{Dissolved: conversation.Of(v).GetDissolvedAt() != 0}, nil
	}
	return &pb.TribeMemberStatusResponse{
		Role:      m.Role,
		Denied:    conversation.DeniedInGroups(v, m).List(),
		Moderates: conversation.Can(v, m, pb.Right_DELETE_MESSAGES),
	}, nil
}

func admits(v *entity.View, req *pb.TribeAdmitsRequest) (*pb.TribeAdmitsResponse, error) {
	if req.Founding {
		return &pb.TribeAdmitsResponse{}, mayCreateGroup(v)
	}
	resp := &pb.TribeAdmitsResponse{Frozen: conversation.Of(v).GetFrozen()}
	for _, id := range req.UserIds {
		if _, here := conversation.Member(v, id); !here {
			resp.Outsiders = append(resp.Outsiders, id)
		}
	}
	return resp, nil
}

// mayCreateGroup returns an error if the caller cannot create another group in this tribe.
func mayCreateGroup(v entity.Viewer) error {
	_, me, err := require(v)
	if err != nil {
		return err
	}
	if err := conversation.RequireRight(v, me, pb.Right_SEND); err != nil {
		return err
	}
	all, theirs := 0, 0
	for _, row := range groups.Scan(v, nil) {
		all++
		if row.By == me.Number {
			theirs++
		}
	}
	switch {
	case all >= maxGroups:
		return errTooManyTribeGroups.With(maxGroups)
	case theirs >= maxGroupsPerMember && !conversation.Can(v, me, pb.Right_DELETE_MESSAGES):
		return errTooManyOwnTribeGroups.With(maxGroupsPerMember)
	}
	return nil
}

// requireTribeMembers returns an error unless all users are members of this group's tribe and the tribe is
// not frozen.
func requireTribeMembers(tx *entity.Tx, users []string) error {
	said, err := askTribe(tx, users)
	switch {
	case err != nil:
		return err
	case len(said.Outsiders) > 0 && said.Outsiders[0] == tx.Caller().User:
		return conversation.ErrNotFound
	case len(said.Outsiders) > 0:
		return errNotTribeMember.With(said.Outsiders[0])
	case said.Frozen:
		return errTribeNotJoinable
	}
	return nil
}

// askTribe asks the tribe which of the users are not members. The request includes the leave count, so a
// ban that arrives before this Step reruns invalidates the reply.
func askTribe(tx *entity.Tx, users []string) (*pb.TribeAdmitsResponse, error) {
	since, _ := leaveCounts.Get(tx)
	return entity.Ask[*pb.TribeAdmitsResponse](tx, &pb.TribeAdmitsRequest{
		ConversationId: conversation.Of(tx).ParentId,
		UserIds:        users,
		Generation:     since.GetCount(),
	})
}

// beforeInvite rejects invitations to a tribe's group for users outside the tribe. Groups.Invite handles
// all other validation.
func beforeInvite(tx *entity.Tx, req *pb.InviteRequest) error {
	_, here := conversation.Member(tx, tx.Caller().User)
	if !here || !inTribe(tx) || len(req.UserIds) > conversation.MaxInvites.Of(tx) {
		return nil
	}
	for _, id := range req.UserIds {
		if !entity.ValidUserID(id) {
			return nil
		}
	}
	return requireTribeMembers(tx, append([]string{tx.Caller().User}, req.UserIds...))
}

// inTribe reports whether this conversation is a group that belongs to a tribe.
func inTribe(v entity.Viewer) bool {
	info := conversation.Of(v)
	return info.GetType() == pb.Conversation_GROUP && info.ParentId != 0
}

func beforeEvict(tx *entity.Tx, _ *pb.EvictRequest) error {
	invalidateAdmissions(tx)
	return nil
}

// invalidateAdmissions increments the leave count, so that in-flight replies to askTribe are discarded.
func invalidateAdmissions(tx *entity.Tx) {
	if inTribe(tx) {
		row := leaveCounts.Edit(tx)
		row.Count++
		leaveCounts.Put(tx, row)
	}
}

// attachGroup adds or removes a group in the tribe's list. It rechecks the creator's rights and limits,
// and dissolves a new group that fails the check.
func attachGroup(tx *entity.Tx, req *pb.AttachTribeGroupRequest) (*pb.AttachTribeGroupResponse, error) {
	switch key := (pb.TribeGroupKey{Conversation: req.GroupId}); {
	case req.Ended && groups.Has(tx, key):
		groups.Delete(tx, key)
		tx.Signal(&pb.TribeGroupsChanged{})
	case req.Ended:
	case mayCreateGroup(tx) != nil:
		tell(tx, req.GroupId, &pb.DisbandRequest{})
	default:
		me, _ := conversation.Member(tx, tx.Caller().User)
		groups.Put(tx, key, &pb.TribeGroup{By: me.Number})
		tell(tx, req.GroupId, &pb.ReviewTribeGroupRequest{})
		tx.Signal(&pb.TribeGroupsChanged{})
	}
	return &pb.AttachTribeGroupResponse{}, nil
}

func review(tx *entity.Tx, req *pb.ReviewTribeGroupRequest) (*pb.ReviewTribeGroupResponse, error) {
	after, limit, err := entity.ParsePage(tx, req.Cursor, reviewBatch)
	if err != nil || !inTribe(tx) {
		return &pb.ReviewTribeGroupResponse{}, err
	}
	page, cursor := conversation.MembersAfter(tx, after, limit)
	said, err := askTribe(tx, page)
	for _, id := range said.GetOutsiders() {
		tx.Continue(&pb.EvictRequest{User: tx.Person(id).Number})
	}
	invalidateAdmissions(tx)
	if cursor != "" {
		tx.Continue(&pb.ReviewTribeGroupRequest{Cursor: cursor})
	}
	return &pb.ReviewTribeGroupResponse{}, err
}

func listGroups(v *entity.View, _ *pb.TribeGroupsRequest) (*pb.TribeGroupsResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	var each []*pb.TribeGroupCardRequest
	for key := range groups.Scan(v, nil) {
		each = append(each, &pb.TribeGroupCardRequest{ConversationId: key.Conversation})
	}
	resp := &pb.TribeGroupsResponse{}
	all := conversation.Can(v, me, pb.Right_DELETE_MESSAGES)
	for _, one := range entity.AskAll[*pb.TribeGroupCard](v, each) {
		if g := one.Reply; one.Err == nil && (all || g.Role != pb.Role_ROLE_UNSPECIFIED || g.JoinRule != pb.JoinRule_INVITED) {
			resp.Groups = append(resp.Groups, g)
		}
	}
	return resp, nil
}

func groupCard(v *entity.View, req *pb.TribeGroupCardRequest) (*pb.TribeGroupCard, error) {
	info := conversation.Of(v)
	if !inTribe(v) || info.DissolvedAt != 0 {
		return nil, conversation.ErrNotFound
	}
	me, _ := conversation.Member(v, v.Caller().User)
	return &pb.TribeGroupCard{
		ConversationId: req.ConversationId,
		Name:           info.Name,
		Photo:          info.Photo,
		Members:        info.Members,
		JoinRule:       info.JoinRule,
		Role:           me.GetRole(),
	}, nil
}

func removeGroup(tx *entity.Tx, req *pb.RemoveTribeGroupRequest) (*pb.RemoveTribeGroupResponse, error) {
	if err := requireModerator(tx); err != nil {
		return nil, err
	}
	key := pb.TribeGroupKey{Conversation: req.GroupId}
	if !groups.Has(tx, key) {
		return nil, errTribeGroupNotFound
	}
	groups.Delete(tx, key)
	if req.Dissolve {
		tell(tx, req.GroupId, &pb.DisbandRequest{})
	} else {
		tell(tx, req.GroupId, &pb.DetachTribeGroupRequest{})
	}
	tx.Signal(&pb.TribeGroupsChanged{})
	return &pb.RemoveTribeGroupResponse{}, nil
}

// detach unlinks the group from its tribe. It also makes the group invite-only, because OPEN would now
// admit anyone.
func detach(tx *entity.Tx, _ *pb.DetachTribeGroupRequest) (*pb.DetachTribeGroupResponse, error) {
	if info := conversation.Info.Edit(tx); inTribe(tx) && info.DissolvedAt == 0 {
		info.ParentId = 0
		info.JoinRule = pb.JoinRule_INVITED
		conversation.Info.Put(tx, info)
		leaveCounts.Delete(tx)
		tx.EmitAnonymous(&pb.GroupDetached{})
	}
	return &pb.DetachTribeGroupResponse{}, nil
}
