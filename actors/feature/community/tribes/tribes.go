// Package tribes implements communities: conversations whose messages are posts. Membership, roles and
// bans are in package groups.
//
// tribes.go creates and edits tribes, names.go rejects confusable names, members.go maintains the
// membership log, groups.go manages a tribe's groups, and dissolve.go deletes tribes.
package tribes

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/geo"
)

// Feature is the tribes feature.
var Feature = entity.Feature{Name: "tribes", Parts: []entity.Part{
	entity.Command(create),
	entity.Query(get),
	entity.Command(change),
	entity.After(onGroupChanged),
	entity.Query(mayFetchFile),

	entity.Query(nameHolder),
	entity.Command(claimName),
	entity.Command(nameLost),

	conversation.OnTribeJoin(onJoin),
	entity.After(onMemberLeft),
	entity.After(onMemberRemoved),
	entity.Before(beforeRemove),
	entity.Before(beforeSetRole),
	entity.After(onRoleChanged),
	entity.Query(membershipLog),
	entity.Command(expireRecords),
	entity.Before(beforeForgetPerson),
	entity.Query(list),
	entity.Query(checkLimits),
	entity.Command(syncMembership),
	entity.After(onDialogLeft),

	entity.Command(createGroup),
	entity.Query(memberStatus),
	entity.Query(admits),
	entity.Before(beforeInvite),
	entity.Before(beforeEvict),
	entity.Command(attachGroup),
	entity.Command(review),
	entity.Query(listGroups),
	entity.Query(groupCard),
	entity.Command(removeGroup),
	entity.Command(detach),

	entity.Command(dissolve),
	entity.Command(restore),
	entity.Command(notifyDissolved),
	entity.Command(graceEnds),
	entity.Before(beforeDissolve),
	entity.Before(beforeDissolvePage),
	entity.After(onGroupDissolved),

	entity.Verify(pb.Kind_CONVERSATION, check),
}}

// Length limits in characters.
const (
	minNameChars        = 2 // the name limits match Discord's
	maxNameChars        = 100
	maxDescriptionChars = 1000 // about one phone screen
	maxRulesChars       = 4000 // about the maximum length of a message
	maxQuestionChars    = 300
)

const (
	// homeResolution is the H3 resolution of a home area. At about 36 km², a cell identifies a town but
	// not a street.
	homeResolution = 6
)

var counts = entity.OneRow[pb.TribeCounts]()

func create(tx *entity.Tx, req *pb.CreateTribeRequest) (*pb.CreateTribeResponse, error) {
	if conversation.Info.Has(tx) {
		return nil, entity.ErrRequestIDReused
	}
	conversation.Info.Put(tx, &pb.Conversation{
		Type: pb.Conversation_TRIBE, CreatedAt: tx.Now().UnixMilli(), Name: req.Name,
		Visibility: pb.Conversation_HIDDEN, JoinRule: pb.JoinRule_INVITED,
		Permissions: &pb.Permissions{Send: pb.Role_MEMBER, Invite: pb.Role_MEMBER, ChangeInfo: pb.Role_ADMIN, Pin: pb.Role_ADMIN},
		LastRole:    1, Roles: []*pb.CustomRole{{Id: 1, Name: "Moderator", Allows: []pb.Right_Kind{
			pb.Right_PIN, pb.Right_APPROVE, pb.Right_DELETE_MESSAGES, pb.Right_RESTRICT, pb.Right_BAN, pb.Right_SEE_LOG,
		}}},
	})
	if _, err := conversation.AddMembers(tx, &pb.TribeFounded{Name: req.Name}, pb.Role_OWNER, tx.Caller().User); err != nil {
		return nil, err
	}
	err := apply(tx, &pb.ChangeTribeRequest{
		Description: &req.Description, Rules: &req.Rules, Tags: &pb.TribeTags{Tags: req.Tags}, Cover: &req.Cover, Home: &req.Home,
		Question: &req.Question, Visibility: req.Visibility, JoinRule: req.JoinRule, Permissions: req.Permissions,
	})
	return &pb.CreateTribeResponse{ConversationId: tx.Self().ID}, err
}

func get(v *entity.View, req *pb.GetTribeRequest) (*pb.GetTribeResponse, error) {
	info, me, err := require(v)
	if err != nil {
		info = conversation.Of(v)
		if !shownToStranger(v, req.Link) {
			return nil, err
		}
	}
	t, _ := conversation.Tribes.Get(v)
	resp := &pb.GetTribeResponse{
		ConversationId: req.ConversationId, Name: info.Name, Description: t.Description, Rules: t.Rules, Tags: t.Tags,
		Cover: conversation.CoverFor(v), Home: t.Home, Question: t.Question, Visibility: info.Visibility, JoinRule: info.JoinRule,
		Members: info.Members, CreatedAt: info.CreatedAt, EndsAt: t.EndsAt, OnWeb: conversation.HasPublicPage(v),
	}
	if me == nil {
		resp.Banned = conversation.Bans.Has(v, pb.BanKey{User: v.Caller().Number})
		return resp, nil
	}
	resp.Role = me.Role
	resp.Rights = conversation.RightsOf(v, me).List()
	resp.Permissions = info.Permissions
	resp.Large = info.Large
	resp.NameLost = t.NameLost
	resp.Announcement = info.Announcement
	return resp, nil
}

// shownToStranger reports whether this is a tribe whose profile the caller may see without being a member.
func shownToStranger(v *entity.View, link string) bool {
	switch info := conversation.Of(v); {
	case !isTribe(v) || info.DissolvedAt != 0 || info.Members == 0:
		return false
	case v.Caller().IsAnonymous():
		return conversation.HasPublicPage(v)
	case info.Visibility != pb.Conversation_HIDDEN:
		return true
	}
	_, err := entity.Ask[*pb.GetGroupResponse](v, &pb.GetGroupRequest{ConversationId: v.Self().ID, Link: link})
	return err == nil
}

func change(tx *entity.Tx, req *pb.ChangeTribeRequest) (*pb.ChangeTribeResponse, error) {
	old, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if req.Name != nil || req.Description != nil || req.Rules != nil || req.Tags != nil || req.Cover != nil {
		if err := conversation.RequireRight(tx, me, pb.Right_CHANGE_INFO); err != nil {
			return nil, err
		}
	}
	if req.Home != nil || req.Question != nil || req.Visibility != 0 || req.JoinRule != 0 || req.Permissions != nil {
		if err := conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS); err != nil {
			return nil, err
		}
	}
	wanted := old.Permissions.CloneVT()
	conversation.MergePermissions(wanted, req.Permissions)
	if err := conversation.RequirePermissionChange(tx, me, wanted); err != nil {
		return nil, err
	}
	was, _ := conversation.Tribes.Get(tx)
	if err := apply(tx, req); err != nil {
		return nil, err
	}
	announce(tx, old, was)
	return &pb.ChangeTribeResponse{}, nil
}

// announce compares the tribe with its previous rows, old and was, and writes admin log entries and events
// for the changes.
func announce(tx *entity.Tx, old *pb.Conversation, was *pb.Tribe) {
	info := conversation.Of(tx)
	t, _ := conversation.Tribes.Get(tx)
	conversation.AuditSettings(tx, old, info)
	conversation.AuditSetting(tx, "visibility", old.Visibility.String(), info.Visibility.String())
	for _, text := range [][3]string{
		{"description", was.Description, t.Description}, {"rules", was.Rules, t.Rules}, {"question", was.Question, t.Question},
		{"tags", strings.Join(was.Tags, ", "), strings.Join(t.Tags, ", ")}, {"home", was.Home, t.Home},
	} {
		conversation.AuditSetting(tx, text[0], text[1], text[2])
	}
	if !proto.Equal(was.Cover, t.Cover) { // Omit the ref, which would outlive the uploader's erasure.
		conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_SETTING_CHANGED, Name: "cover"})
	}
	if info.Name != old.Name || info.JoinRule != old.JoinRule || !proto.Equal(info.Permissions, old.Permissions) {
		tx.Emit(&pb.GroupChanged{
			Name: info.Name, Announcement: info.Announcement, Permissions: info.Permissions.CloneVT(), JoinRule: info.JoinRule,
			Details: conversation.Details(tx), MaxMembers: info.MaxMembers,
		})
	}
	if !proto.Equal(t, was) || !proto.Equal(info, old) {
		tx.Emit(&pb.TribeChanged{})
	}
}

// apply validates and stores the fields that are set in req.
func apply(tx *entity.Tx, req *pb.ChangeTribeRequest) error {
	old := conversation.Of(tx)
	info := conversation.Info.Edit(tx)
	t := conversation.Tribes.Edit(tx)
	if cmp.Or(req.Visibility, info.Visibility) != info.Visibility {
		info.Visibility = req.Visibility
		info.JoinRule = defaultJoinRule(req.Visibility)
		t.NameLost = false
	}
	info.JoinRule = cmp.Or(req.JoinRule, info.JoinRule)
	conversation.MergePermissions(info.Permissions, req.Permissions)
	exposes := info.Visibility > old.Visibility || req.GetHome() != "" && req.GetHome() != t.Home
	for _, text := range []struct{ to, from *string }{
		{&info.Name, req.Name}, {&t.Description, req.Description}, {&t.Rules, req.Rules}, {&t.Home, req.Home}, {&t.Question, req.Question},
	} {
		if text.from != nil {
			*text.to = *text.from
		}
	}
	if req.Tags != nil {
		t.Tags = conversation.NormalizeTags(req.Tags.Tags)
	}
	if err := cmp.Or(validate(t), mayOpen(tx, old, info)); err != nil {
		return err
	}
	if exposes {
		if err := requireAdult(tx); err != nil {
			return err
		}
	}
	if req.Cover != nil {
		if err := setCover(tx, t, *req.Cover); err != nil {
			return err
		}
	}
	conversation.Info.Put(tx, info)
	conversation.Tribes.Put(tx, t)
	return validateAndClaimName(tx)
}

func defaultJoinRule(visibility pb.Conversation_Visibility) pb.JoinRule {
	switch visibility {
	case pb.Conversation_PUBLIC:
		return pb.JoinRule_OPEN
	case pb.Conversation_LISTED:
		return pb.JoinRule_BY_REQUEST
	}
	return pb.JoinRule_INVITED
}

func validate(t *pb.Tribe) error {
	if len(t.Tags) > conversation.MaxTags {
		return errTooManyTribeTags.With(conversation.MaxTags)
	}
	if err := conversation.ValidateTags(t.Tags); err != nil {
		return err
	}
	if area, ok := geo.Parse(t.Home); t.Home != "" && (!ok || area.Res() != homeResolution || area.String() != t.Home) {
		return entity.ErrFieldInvalid.With("home", fmt.Sprintf("must be a lowercase H3 cell of resolution %d", homeResolution))
	}
	return cmp.Or(
		conversation.ValidateTextField("description", t.Description, maxDescriptionChars),
		conversation.ValidateTextField("rules", t.Rules, maxRulesChars),
		conversation.ValidateTextField("question", t.Question, maxQuestionChars))
}

// mayOpen returns an error if opening the tribe would publicly expose an admin who was added and never
// chose to participate.
func mayOpen(tx *entity.Tx, old, info *pb.Conversation) error {
	if info.JoinRule == pb.JoinRule_OPEN && old.JoinRule != pb.JoinRule_OPEN && !conversation.MayShowAdmins(tx) {
		return errTribeHasInactiveAdmins
	}
	return nil
}

// requireAdult returns an error if the caller is a minor. It guards the settings that would help strangers
// find them. The ages of members are not checked, because omitting minors from a list would identify them.
func requireAdult(tx *entity.Tx) error {
	if tx.Caller().IsTenant() {
		return nil
	}
	me, err := entity.Ask[*pb.PersonStatusResponse](tx, &pb.PersonStatusRequest{UserId: tx.Caller().User})
	if me.GetMinor() {
		return errTribeSettingAdultsOnly
	}
	return err
}

// setCover replaces the tribe's cover, and reserves the file so that file_ttl does not delete it.
func setCover(tx *entity.Tx, t *pb.Tribe, ref string) error {
	if ref == t.Cover.GetMedia().GetRef() {
		return nil
	}
	dropCover(tx, t)
	if ref == "" {
		return nil
	}
	if !conversation.IsFile(ref) {
		return errInvalidTribeCover
	}
	image, err := conversation.AcceptContent(tx, &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}}}}, nil)
	if err != nil {
		return err
	}
	me, _ := conversation.Member(tx, tx.Caller().User)
	t.Cover = image.GetImage()
	t.CoverBy = me.GetNumber()
	tx.Continue(&pb.ReserveFilesRequest{Cover: ref})
	return nil
}

func dropCover(tx *entity.Tx, t *pb.Tribe) {
	if t.Cover != nil {
		tx.Continue(&pb.ReserveFilesRequest{Cover: t.Cover.Media.Ref, Ended: true})
		t.Cover = nil
		t.CoverBy = 0
	}
}

// onGroupChanged applies tribe validation to changes made with Groups.Change.
func onGroupChanged(tx *entity.Tx, _ *pb.GroupChanged) error {
	if !isTribe(tx) {
		return nil
	}
	return validateAndClaimName(tx)
}

// validateAndClaimName validates the tribe's stored settings, then claims or releases its name.
func validateAndClaimName(tx *entity.Tx) error {
	info := conversation.Of(tx)
	switch n := utf8.RuneCountInString(info.Name); {
	case n < minNameChars || n > maxNameChars:
		return errInvalidTribeNameLength.With(minNameChars, maxNameChars)
	case strings.ContainsFunc(info.Name, func(r rune) bool { return user.IsLayoutControl(r) || unicode.Is(unicode.Bidi_Control, r) }):
		return errTribeNameControlCharacters
	case info.Visibility != pb.Conversation_HIDDEN && strings.ContainsAny(info.Name, checkMarks):
		return errTribeNameCheckMark
	case skeleton(info.Name) == "":
		return errTribeNameBlank
	case pb.Conversation_Visibility_name[int32(info.Visibility)] == "":
		return entity.ErrFieldInvalid.With("visibility", "must be HIDDEN, LISTED or PUBLIC")
	case info.Visibility == pb.Conversation_HIDDEN && info.JoinRule != pb.JoinRule_INVITED:
		return errHiddenTribeInviteOnly
	case info.HistoryHidden:
		return entity.ErrFieldInvalid.With("history_hidden", "is not supported in tribes; set readers on each post instead")
	}
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return err
	}
	return takeName(tx, info)
}

func mayFetchFile(v *entity.View, req *pb.MayFetchTribeFileRequest) (*pb.MayFetchTribeFileResponse, error) {
	if conversation.MayFetchPhoto(v, req.Ref) {
		return &pb.MayFetchTribeFileResponse{Yes: true}, nil
	}
	_, _, err := require(v)
	if cover := conversation.CoverFor(v); cover != nil && cover.Media.Ref == req.Ref {
		return &pb.MayFetchTribeFileResponse{Yes: err == nil || shownToStranger(v, "")}, nil
	}
	return &pb.MayFetchTribeFileResponse{}, nil
}

func isTribe(v entity.Viewer) bool { return conversation.Of(v).GetType() == pb.Conversation_TRIBE }

// require returns the tribe and the caller's membership. It returns an error if the caller is not a member
// or the conversation is not a tribe.
func require(v entity.Viewer) (*pb.Conversation, *pb.Member, error) {
	me, err := conversation.RequireMember(v)
	switch {
	case err != nil:
		return nil, nil, err
	case !isTribe(v):
		return nil, nil, errTribeRequired
	}
	return conversation.Of(v), me, nil
}

// requireModerator returns an error unless the caller has the DELETE_MESSAGES right in this tribe.
func requireModerator(v entity.Viewer) error {
	_, me, err := require(v)
	if err != nil {
		return err
	}
	return conversation.RequireRight(v, me, pb.Right_DELETE_MESSAGES)
}

// tell sends a command to another conversation.
func tell(tx *entity.Tx, id uint64, req proto.Message) {
	tx.Tell(entity.Conversation(tx.Self().Tenant, id), req)
}
