// Package groups implements conversations with an owner, admins and members. Channels and tribes
// use its membership and moderation methods, too.
//
// groups.go creates groups and changes their settings. Users join through join.go, invitations.go,
// join_requests.go and links.go. members.go, roles.go and cards.go manage members, custom roles and
// titles. bans.go, restrictions.go and admin_log.go implement moderation. minors.go rechecks
// memberships after an age correction.
package groups

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Feature is the groups feature.
var Feature = entity.Feature{Name: "groups", Parts: []entity.Part{
	entity.Command(create),
	entity.Query(get),
	entity.Command(change),

	entity.Command(invite),
	entity.Command(inviteAll),
	entity.Query(membersToInvite),
	entity.Command(join),

	entity.Query(mayAdd),
	entity.Command(invited),
	entity.Command(uninvited),
	entity.Query(invitations),
	entity.Command(decline),
	entity.Command(invitationEnds),
	entity.Command(voidInvitations),
	entity.After(onPersonBlocked),
	entity.After(onAgeChanged),
	entity.Before(beforeRecheck),
	entity.Command(reviewJoined),
	entity.Command(reviewAdded),
	entity.Command(undoAdding),
	entity.Command(removeMinor),
	entity.After(onDialogJoined),
	entity.Query(addedBy),

	entity.Query(members),
	entity.Command(setRole),
	entity.Command(remove),
	entity.Query(listBans),
	entity.Command(unban),
	entity.Command(leave),
	entity.Command(dissolve),
	entity.Command(dissolvePage),
	entity.Command(evict),
	entity.Command(disbandForTribe),
	entity.Before(beforeForgetPerson),

	entity.Command(createRole),
	entity.Command(changeRole),
	entity.Command(deleteRole),
	entity.Command(assignRoles),
	entity.Verify(pb.Kind_CONVERSATION, check),
	entity.Query(getMembers),
	entity.Command(setTitle),
	entity.Command(setAttributes),
	entity.Command(restrict),
	entity.Command(sanctionEnds),
	entity.After(onMessageSent),
	entity.After(onMessageEdited),

	entity.Command(askToJoin),
	entity.Command(withdrawRequest),
	entity.Query(listRequests),
	entity.Command(decide),
	entity.Command(endRequests),
	entity.Command(noteRequest),
	entity.Query(listOwnRequests),
	entity.Command(createLink),
	entity.Query(listLinks),
	entity.Command(revokeLink),
	entity.After(onGroupChanged),

	entity.Query(adminLog),
	entity.Command(purgeLog),
	entity.After(audited[*pb.Pinned]),
	entity.After(audited[*pb.Unpinned]),
	entity.After(audited[*pb.ProtectionChanged]),
	entity.After(audited[*pb.ChannelChanged]),
	entity.After(audited[*pb.AutoDeleteChanged]),
}, SimHints: entity.SimHints{
	Values: map[string][]string{
		"join_rule": {"OPEN", "OPEN", "OPEN", "INVITED", "BY_REQUEST"}, // Most groups are open, so that others join them.
		"link":      {""}, "role_id": {"1", "2"}, "give": {"1", "2"}, "take": {"1", "2"}, "link_id": {"1", "2"}, "key": {"a", "b"},
		"max_uses": {"0", "1"}, "withheld": {"SEND_IMAGES", "REACT"},
	},
}}

// The maximum numbers of people. Neither the time of a Step nor the memory depends on the
// number of members: a conversation above large_above reads only the row of the caller, and
// long work is done in pages.
var (
	maxGroupMembers = policy.NewInt("max_group_members", 100_000, policy.Setting[int]{Unit: "members", Min: 2, Max: 100_000,
		About: "bounds the number of people in a group. 100,000: we have measured groups up to this size."})
	maxSubscribers = policy.NewInt("max_subscribers", 1_000_000, policy.Setting[int]{Unit: "members", Min: 2, Max: 10_000_000,
		About: "bounds the number of people in a channel. 1,000,000: each person needs four small rows, and to dissolve such a channel takes 10,000 steps."})
	subscribersShown = policy.NewInt("subscribers_shown", 200, policy.Setting[int]{Unit: "members", Min: 0, Max: 1000,
		About: "is the number of subscribers of a channel that its admins can list. 200, as in Telegram."})
	maxAdmins = policy.NewInt("max_admins", 100, policy.Setting[int]{Unit: "members", Min: 1, Max: 500,
		About: "bounds the number of admins of a group or a channel, including the owner. 100: Easemob allows 99 in addition to the owner, and Telegram allows 50."})
)

// create needs no permission: anybody may create a group.
func create(tx *entity.Tx, req *pb.CreateGroupRequest) (*pb.CreateGroupResponse, error) {
	if conversation.Info.Has(tx) {
		return nil, entity.Errorf(entity.Conflict, "this request_id has already created a group")
	}
	info := &pb.Conversation{
		Type: pb.Conversation_GROUP, CreatedAt: tx.Now().UnixMilli(),
		Name: req.Name, Announcement: req.Announcement,
		Permissions:   &pb.Permissions{Send: pb.Role_MEMBER, Invite: pb.Role_MEMBER, ChangeInfo: pb.Role_ADMIN, Pin: pb.Role_ADMIN},
		HistoryHidden: req.HistoryHidden, JoinRule: pb.JoinRule_INVITED,
	}
	if req.JoinRule != pb.JoinRule_JOIN_RULE_UNSPECIFIED {
		info.JoinRule = req.JoinRule
	}
	conversation.MergePermissions(info.Permissions, req.Permissions)
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	if _, err := conversation.AddMembers(tx, &pb.GroupCreated{Name: req.Name}, pb.Role_OWNER, tx.Caller().User); err != nil {
		return nil, err
	}
	resp := &pb.CreateGroupResponse{ConversationId: tx.Self().ID}
	if len(req.UserIds) == 0 {
		return resp, nil
	}
	willing, err := filterAddable(tx, req.UserIds, 0)
	if err != nil {
		return nil, err
	}
	all, err := admitAll(tx, req.UserIds, willing, false)
	resp.UserIds, resp.Invited, resp.Refused = all.GetUserIds(), all.GetInvited(), all.GetRefused()
	return resp, err
}

func get(v *entity.View, req *pb.GetGroupRequest) (*pb.GetGroupResponse, error) {
	if _, there := conversation.Member(v, v.Caller().User); !there && !v.Caller().IsTenant() {
		return publicPreview(v, req)
	}
	info, me, err := require(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.GetGroupResponse{
		ConversationId: req.ConversationId, Name: info.Name, Announcement: info.Announcement,
		Members: info.Members, Permissions: info.Permissions.CloneVT(), HistoryHidden: info.HistoryHidden,
		JoinRule: info.JoinRule, CreatedAt: info.CreatedAt, Role: me.Role,
		Type: info.Type, Signatures: info.Signatures, Large: info.Large, TribeId: info.ParentId,
		Me: cardOf(v, me, true), OriginalsKeptMs: conversation.OriginalsRetention(v).Milliseconds(),
	}
	for _, role := range info.Roles {
		resp.Roles = append(resp.Roles, role.CloneVT())
	}
	rights := conversation.RightsOf(v, me)
	if resp.Rights = rights.List(); rights.Has(pb.Right_APPROVE) {
		open, _ := countRequests(v, requestsBatch)
		resp.Requests = uint32(open)
	}
	return resp, nil
}

// publicPreview returns what a conversation shows to people who may join it, or may ask to.
func publicPreview(v *entity.View, req *pb.GetGroupRequest) (*pb.GetGroupResponse, error) {
	way, err := joinMethodFor(v, req.Link)
	if err != nil {
		return nil, err
	}
	info := conversation.Of(v)
	resp := &pb.GetGroupResponse{
		ConversationId: req.ConversationId, Type: info.Type, Name: info.Name, Members: info.Members, JoinRule: info.JoinRule,
		NeedsApproval: way.how == pb.Admission_APPROVED, Requested: isOpen(v, requestOf(v, v.Caller().User)),
	}
	if info.Type != pb.Conversation_TRIBE { // For strangers, a tribe has its description.
		resp.Announcement = info.Announcement
	}
	return resp, nil
}

func change(tx *entity.Tx, req *pb.ChangeGroupRequest) (*pb.ChangeGroupResponse, error) {
	old, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if req.Name != nil || req.Announcement != nil {
		if err := cmp.Or(conversation.RequireRight(tx, me, pb.Right_CHANGE_INFO), conversation.RequireNameRights(tx, me, req.GetName(), req.GetAnnouncement())); err != nil {
			return nil, err
		}
	}
	if req.Permissions != nil || req.WithholdNothing || req.HistoryHidden != nil || req.JoinRule != pb.JoinRule_JOIN_RULE_UNSPECIFIED {
		if err := conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS); err != nil {
			return nil, err
		}
	}
	if req.JoinRule == pb.JoinRule_OPEN && !showsRoles(tx) && !conversation.MayShowAdmins(tx) {
		return nil, entity.Errorf(entity.Denied, "the group cannot be opened while somebody has a role who was added and has not chosen to take part")
	}
	info := conversation.Info.Edit(tx)
	apply(info, req)
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return nil, err
	}
	if err := conversation.RequirePermissionChange(tx, me, info.Permissions); err != nil {
		return nil, err
	}
	if proto.Equal(old, info) {
		return &pb.ChangeGroupResponse{}, nil // Nothing changes, so there is no event.
	}
	conversation.AuditSettings(tx, old, info)
	conversation.Info.Put(tx, info)
	tx.Emit(&pb.GroupChanged{
		Name: info.Name, Announcement: info.Announcement, Permissions: info.Permissions.CloneVT(),
		HistoryHidden: info.HistoryHidden, JoinRule: info.JoinRule,
	})
	return &pb.ChangeGroupResponse{}, nil
}

// apply changes the fields that the request sets, and no others.
func apply(info *pb.Conversation, req *pb.ChangeGroupRequest) {
	if req.Name != nil {
		info.Name = *req.Name
	}
	if req.Announcement != nil {
		info.Announcement = *req.Announcement
	}
	if req.HistoryHidden != nil {
		info.HistoryHidden = *req.HistoryHidden
	}
	if req.JoinRule != pb.JoinRule_JOIN_RULE_UNSPECIFIED {
		info.JoinRule = req.JoinRule
	}
	if req.WithholdNothing {
		info.Permissions.Withheld = nil
	}
	conversation.MergePermissions(info.Permissions, req.Permissions)
}

// requireRight returns the caller's row, or an error if they lack a right in a conversation that has admins.
func requireRight(v entity.Viewer, right pb.Right_Kind) (*pb.Member, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	return me, conversation.RequireRight(v, me, right)
}

// require returns the group or channel and the caller's row in it. It returns an error if the
// caller is not a member, or if the conversation is neither a group nor a channel.
func require(v entity.Viewer) (*pb.Conversation, *pb.Member, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, nil, err
	}
	switch info := conversation.Of(v); {
	case conversation.IsManaged(info):
		return info, me, nil
	case info.Type == pb.Conversation_PAGE:
		return nil, nil, entity.Errorf(entity.Invalid, "this is the page of a person: use the methods of Pages")
	default:
		return nil, nil, entity.Errorf(entity.Invalid, "this conversation is neither a group nor a channel")
	}
}
