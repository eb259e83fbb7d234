// Package groups implements conversations with an owner, admins and members. Channels and tribes also use
// its membership and moderation methods.
//
// groups.go creates groups and changes their settings. join.go, invitations.go, join_requests.go and
// links.go implement the ways to join. members.go, roles.go and cards.go manage members, custom roles and
// titles. bans.go, restrictions.go and admin_log.go implement moderation. minors.go rechecks memberships
// after an age correction. photo.go changes the photo, and activity.go lists the changes that clients show
// between messages. public.go makes chats public. bots.go serves moderator bots, and backend.go serves
// server keys. import.go creates the chats of an import. restore.go keeps sanctions in force across a restore.
package groups

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature is the groups feature.
var Feature = entity.Feature{Name: "groups", Parts: []entity.Part{
	entity.Command(create),
	entity.Command(importGroup),
	entity.Query(get),
	entity.Command(change),
	entity.Query(activity),
	entity.After(onMessagesExpired),

	entity.Command(setUsername),
	entity.Command(usernameLost),
	entity.After(onChatEnded[*pb.GroupDissolved]),
	entity.After(onMemberExit[*pb.MemberLeft]),
	entity.After(onMemberExit[*pb.SubscriberLeft]),

	entity.Before(recallTarget[*pb.RemoveRequest]),
	entity.Before(recallTarget[*pb.RestrictMemberRequest]),
	entity.Before(recallTarget[*pb.AssignRolesRequest]),

	entity.Command(invite),
	entity.Command(inviteAll),
	entity.Query(membersToInvite),
	entity.Command(join),
	entity.Command(add),
	entity.Query(joined),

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
	entity.Query(memberIDs),
	entity.Command(setRole),
	entity.Command(remove),
	entity.Query(listBans),
	entity.Command(unban),
	entity.Command(leave),
	entity.Command(dissolve),
	entity.Command(dissolvePage),
	entity.Backfill(pb.Kind_CONVERSATION, reviewOldData),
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
	entity.Query(previewLink),
	entity.Command(holdLink),
	entity.Command(revokeLink),
	entity.After(onGroupChanged),

	entity.Query(memberStatuses),
	entity.Query(pendingRequest),

	entity.Query(adminLog),
	entity.Command(auditReply),
	entity.Command(purgeLog),
	entity.After(audited[*pb.Pinned]),
	entity.After(audited[*pb.Unpinned]),
	entity.After(audited[*pb.ProtectionChanged]),
	entity.After(audited[*pb.ChannelChanged]),
	entity.After(audited[*pb.AutoDeleteChanged]),
}}

// Membership limits. Step time and memory use do not grow with the member count: conversations larger than
// large_above read only the caller's row, and bulk work is done in batches.
var (
	maxGroupMembers = policy.NewInt("max_group_members", 100_000, policy.Setting[int]{Unit: "members", Min: 2, Max: 100_000,
		About: "limits the number of members in a group or tribe. The default of 100,000 is the largest size that has been benchmarked."})
	maxSubscribers = policy.NewInt("max_subscribers", 1_000_000, policy.Setting[int]{Unit: "members", Min: 2, Max: 10_000_000,
		About: "limits the number of subscribers in a channel. Each subscriber uses four small rows, and dissolving a channel with 1,000,000 subscribers takes 10,000 steps."})
	subscribersShown = policy.NewInt("subscribers_shown", 200, policy.Setting[int]{Unit: "members", Min: 0, Max: 1000,
		About: "limits the number of subscribers that a channel's admins can list. The default matches Telegram."})
	maxAdmins = policy.NewInt("max_admins", 100, policy.Setting[int]{Unit: "members", Min: 1, Max: 500,
		About: "limits the number of admins in a group or channel, including the owner. For comparison, Easemob allows 99 plus the owner, and Telegram allows 50."})
)

func create(tx *entity.Tx, req *pb.CreateGroupRequest) (*pb.CreateGroupResponse, error) {
	externalID := req.Details.GetExternalId()
	switch exists := conversation.Info.Has(tx); {
	case exists && externalID != "":
		return existingGroup(tx, externalID)
	case exists:
		return nil, entity.ErrRequestIDReused
	}
	info := &pb.Conversation{
		Type: pb.Conversation_GROUP, CreatedAt: tx.Now().UnixMilli(),
		Name: req.Name, Announcement: req.Announcement, MaxMembers: req.MaxMembers,
		Permissions:   &pb.Permissions{Send: pb.Role_MEMBER, Invite: pb.Role_MEMBER, ChangeInfo: pb.Role_ADMIN, Pin: pb.Role_ADMIN},
		HistoryHidden: req.HistoryHidden || req.Encrypted, JoinRule: pb.JoinRule_INVITED, Encrypted: req.Encrypted,
		AppOwned: tx.Caller().IsTenant(),
	}
	if req.AddDirectly && tx.Caller().Key() == "" {
		return nil, entity.ErrFieldInvalid.With("add_directly", "requires a server key")
	}
	if req.Encrypted && !user.Encryption.Of(tx) {
		return nil, user.ErrEncryptionDisabled
	}
	if req.JoinRule != pb.JoinRule_JOIN_RULE_UNSPECIFIED {
		info.JoinRule = req.JoinRule
	}
	conversation.MergePermissions(info.Permissions, req.Permissions)
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	if externalID != "" {
		conversation.SetExternalID(tx, externalID)
	}
	var owners []string
	if !info.AppOwned {
		owners = append(owners, tx.Caller().User)
	}
	if _, err := conversation.AddMembers(tx, &pb.GroupCreated{Name: req.Name}, pb.Role_OWNER, owners...); err != nil {
		return nil, err
	}
	if err := conversation.SetPhoto(tx, req.Photo); err != nil {
		return nil, err
	}
	if _, err := conversation.UpdateDetails(tx, req.Details); err != nil {
		return nil, err
	}
	resp := &pb.CreateGroupResponse{ConversationId: tx.Self().ID, Created: externalID != ""}
	if len(req.UserIds) == 0 {
		return resp, nil
	}
	if req.AddDirectly || skipsInvitations(tx) {
		added, err := addDirectly(tx, req.UserIds)
		resp.UserIds = added
		return resp, err
	}
	willing, err := filterAddable(tx, req.UserIds, 0)
	if err != nil {
		return nil, err
	}
	all, err := admitAll(tx, req.UserIds, willing, false)
	resp.UserIds = all.GetUserIds()
	resp.Invited = all.GetInvited()
	resp.Refused = all.GetRefused()
	return resp, err
}

func get(v *entity.View, req *pb.GetGroupRequest) (*pb.GetGroupResponse, error) {
	if req.ExternalId != "" && !conversation.HasExternalID(v, req.ExternalId) {
		return nil, conversation.ErrNotFound
	}
	if _, there := conversation.Member(v, v.Caller().User); !there && !v.Caller().IsTenant() {
		return publicPreview(v, req)
	}
	info, me, err := require(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.GetGroupResponse{
		ConversationId: v.Self().ID, Name: info.Name, Photo: info.Photo, Announcement: info.Announcement,
		Members: info.Members, Permissions: info.Permissions.CloneVT(), HistoryHidden: info.HistoryHidden,
		JoinRule: info.JoinRule, CreatedAt: info.CreatedAt, Role: me.Role, Username: info.Username, SlowModeSeconds: info.SlowModeSeconds,
		Type: info.Type, Signatures: info.Signatures, Comments: info.Comments, Large: info.Large, TribeId: info.ParentId, Encrypted: info.Encrypted,
		Me: cardOf(v, me, true), OriginalsKeptMs: conversation.OriginalsRetention(v).Milliseconds(),
		Details: conversation.Details(v), MaxMembers: info.MaxMembers, Imported: info.ImportState != nil,
	}
	if v.Caller().IsTenant() {
		resp.OwnerId = conversation.Owner(v)
		resp.MaxMembers = uint32(memberLimit(v))
	}
	for _, role := range info.Roles {
		resp.Roles = append(resp.Roles, role.CloneVT())
	}
	rights := conversation.RightsOf(v, me)
	resp.Rights = rights.List()
	if rights.Has(pb.Right_APPROVE) {
		open, _ := countRequests(v, requestsBatch)
		resp.Requests = uint32(open)
	}
	return resp, nil
}

// publicPreview returns the details shown to non-members who can join or request to join.
func publicPreview(v *entity.View, req *pb.GetGroupRequest) (*pb.GetGroupResponse, error) {
	way, err := joinMethodFor(v, req.Link)
	if err != nil {
		return nil, err
	}
	info := conversation.Of(v)
	resp := &pb.GetGroupResponse{
		ConversationId: v.Self().ID, Type: info.Type, Name: info.Name, Photo: info.Photo, Members: info.Members, JoinRule: info.JoinRule,
		NeedsApproval: way.how == pb.Admission_APPROVED, Requested: isOpen(v, requestOf(v, v.Caller().User)), Encrypted: info.Encrypted,
	}
	if request := requestOf(v, v.Caller().User); request.GetDeclined() {
		resp.DeclinedUntil = request.Until
	}
	if info.Type != pb.Conversation_TRIBE { // A tribe shows non-members its description instead.
		resp.Announcement = info.Announcement
	}
	if conversation.IsPublic(v) {
		resp.Username = info.Username
		resp.Signatures = info.Signatures
		resp.Protected = len(info.ProtectedBy) > 0
	}
	return resp, nil
}

func change(tx *entity.Tx, req *pb.ChangeGroupRequest) (*pb.ChangeGroupResponse, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if req.Name != nil || req.Photo != nil || req.Announcement != nil || req.Details != nil {
		if err := cmp.Or(
			conversation.RequireRight(tx, me, pb.Right_CHANGE_INFO),
			conversation.RequireNameRights(tx, me, req.GetName(), req.GetAnnouncement()),
		); err != nil {
			return nil, err
		}
	}
	if req.Permissions != nil || req.WithholdNothing || req.HistoryHidden != nil || req.SlowModeSeconds != nil || req.MaxMembers != nil ||
		req.JoinRule != pb.JoinRule_JOIN_RULE_UNSPECIFIED {
		if err := conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS); err != nil {
			return nil, err
		}
	}
	if req.JoinRule == pb.JoinRule_OPEN && !showsRoles(tx) && !conversation.MayShowAdmins(tx) {
		return nil, errGroupHasInactiveAdmins
	}
	if req.Photo != nil {
		if err := changePhoto(tx, *req.Photo); err != nil {
			return nil, err
		}
	}
	old := conversation.Of(tx)
	info := conversation.Info.Edit(tx)
	apply(info, req)
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return nil, err
	}
	if err := conversation.RequirePermissionChange(tx, me, info.Permissions); err != nil {
		return nil, err
	}
	detailsChanged, err := conversation.UpdateDetails(tx, req.Details)
	if err != nil {
		return nil, err
	}
	if !detailsChanged && proto.Equal(old, info) {
		return &pb.ChangeGroupResponse{}, nil
	}
	saveSettings(tx, old, info)
	return &pb.ChangeGroupResponse{}, nil
}

// saveSettings stores info, logs how it differs from old, and notifies the members.
func saveSettings(tx *entity.Tx, old, info *pb.Conversation) {
	conversation.AuditSettings(tx, old, info)
	conversation.Info.Put(tx, info)
	seq := tx.Emit(&pb.GroupChanged{
		Name: info.Name, Announcement: info.Announcement, Permissions: info.Permissions.CloneVT(),
		HistoryHidden: info.HistoryHidden, JoinRule: info.JoinRule, Username: info.Username, SlowModeSeconds: info.SlowModeSeconds,
		Details: conversation.Details(tx), MaxMembers: info.MaxMembers,
	})
	if info.Name != old.Name {
		conversation.RecordActivity(tx, seq, pb.GroupActivity_RENAMED, tx.Caller().User)
	}
}

// apply copies the fields that are set in req to info.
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
	if req.SlowModeSeconds != nil {
		info.SlowModeSeconds = *req.SlowModeSeconds
	}
	if req.MaxMembers != nil {
		info.MaxMembers = *req.MaxMembers
	}
	if req.WithholdNothing {
		info.Permissions.Withheld = nil
	}
	conversation.MergePermissions(info.Permissions, req.Permissions)
}

// requireRight is like require, but also returns an error if the caller lacks right.
func requireRight(v entity.Viewer, right pb.Right_Kind) (*pb.Member, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	return me, conversation.RequireRight(v, me, right)
}

// require returns the conversation and the caller's membership. It returns an error unless the caller is a
// member and the conversation is a group, channel or tribe.
func require(v entity.Viewer) (*pb.Conversation, *pb.Member, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, nil, err
	}
	switch info := conversation.Of(v); {
	case conversation.IsManaged(info):
		return info, me, nil
	case info.Type == pb.Conversation_PAGE:
		return nil, nil, errNotAvailableForPages
	default:
		return nil, nil, conversation.ErrNotGroupOrChannel
	}
}
