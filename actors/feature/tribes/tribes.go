// Package tribes implements communities: conversations whose messages are posts. Membership, roles
// and bans are in package groups.
//
// tribes.go creates and edits tribes, names.go rejects confusable names, members.go keeps the
// membership log, groups.go manages a tribe's groups, and dissolve.go ends a tribe. reports.go and
// cases.go implement the moderation queue, and operator.go escalation to the server's operator.
package tribes

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
	"kith/geo"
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

	entity.Command(report),
	entity.Query(quote),
	entity.Query(mayReport),
	entity.Command(reported),
	entity.Query(listCases),
	entity.Command(decide),
	entity.Command(expire),
	entity.Command(removeReported),
	entity.Before(beforeRevoke),
	entity.Command(notify),
	entity.Query(listNotices),
	entity.Command(updateQueue),
	entity.Query(listWaiting),
	entity.Verify(pb.Kind_CONVERSATION, check),
	entity.Verify(pb.Kind_NAME, checkWaiting),
}, SimHints: entity.SimHints{Values: map[string][]string{
	"name": {"Paddlers", "Hikers"}, "visibility": {"PUBLIC", "LISTED"}, "join_rule": {"OPEN"}, "tags": {"kayak"},
	"cover": {""}, "home": {"", "861fb4667ffffff"}, "link": {""}, "place_id": {"0"}, "item_id": {"0", "0", "0", "1"},
}}}

// Limits in characters.
const (
	minNameChars        = 2 // 2 to 100, as in Discord
	maxNameChars        = 100
	maxDescriptionChars = 1000 // a screen of a phone
	maxRulesChars       = 4000 // as long as a message
	maxQuestionChars    = 300  // a few sentences
)

const (
	// homeResolution makes a home area about 36 km² large: a town, and not a street.
	homeResolution = 6
)

var counts = entity.OneRow[pb.TribeCounts]()

// create needs no permission: anybody may found a tribe.
func create(tx *entity.Tx, req *pb.CreateTribeRequest) (*pb.CreateTribeResponse, error) {
	if conversation.Info.Has(tx) {
		return nil, entity.Errorf(entity.Conflict, "this request_id has already created a conversation")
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
		if info = conversation.Of(v); !shownToStranger(v, req.Link) {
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
	resp.Role, resp.Rights, resp.Permissions = me.Role, conversation.RightsOf(v, me).List(), info.Permissions
	resp.Large, resp.NameLost, resp.Announcement = info.Large, t.NameLost, info.Announcement
	return resp, nil
}

// shownToStranger reports whether this is a tribe that the caller may know of without being in it.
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

// announce emits what has changed since the tribe had these rows.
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
	if !proto.Equal(was.Cover, t.Cover) { // Without its ref, which would outlive an erased owner.
		conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_SETTING_CHANGED, Name: "cover"})
	}
	if info.Name != old.Name || info.JoinRule != old.JoinRule || !proto.Equal(info.Permissions, old.Permissions) {
		tx.Emit(&pb.GroupChanged{Name: info.Name, Announcement: info.Announcement, Permissions: info.Permissions.CloneVT(), JoinRule: info.JoinRule})
	}
	if !proto.Equal(t, was) || !proto.Equal(info, old) {
		tx.Emit(&pb.TribeChanged{})
	}
}

// apply stores the fields that a request sets, and no others.
func apply(tx *entity.Tx, req *pb.ChangeTribeRequest) error {
	old, info, t := conversation.Of(tx), conversation.Info.Edit(tx), conversation.Tribes.Edit(tx)
	if cmp.Or(req.Visibility, info.Visibility) != info.Visibility {
		info.Visibility, info.JoinRule, t.NameLost = req.Visibility, defaultJoinRule(req.Visibility), false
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
		return entity.Errorf(entity.TooLarge, "a tribe has at most %d tags", conversation.MaxTags)
	}
	if err := conversation.ValidateTags(t.Tags); err != nil {
		return err
	}
	if area, ok := geo.Parse(t.Home); t.Home != "" && (!ok || area.Res() != homeResolution || area.String() != t.Home) {
		return entity.Errorf(entity.Invalid, "home must be an H3 cell of resolution %d, in lower case", homeResolution)
	}
	return cmp.Or(
		conversation.ValidateTextField("the description", t.Description, maxDescriptionChars),
		conversation.ValidateTextField("the text of the rules", t.Rules, maxRulesChars),
		conversation.ValidateTextField("the question", t.Question, maxQuestionChars))
}

// mayOpen returns an error if strangers would come to see somebody with a role who has not chosen the tribe.
func mayOpen(tx *entity.Tx, old, info *pb.Conversation) error {
	if info.JoinRule == pb.JoinRule_OPEN && old.JoinRule != pb.JoinRule_OPEN && !conversation.MayShowAdmins(tx) {
		return entity.Errorf(entity.Denied, "the tribe cannot be opened while somebody has a role who was added and has not chosen to take part")
	}
	return nil
}

// requireAdult keeps minors from calling strangers to where they are.
func requireAdult(tx *entity.Tx) error {
	if tx.Caller().IsTenant() {
		return nil
	}
	me, err := entity.Ask[*pb.PersonStatusResponse](tx, &pb.PersonStatusRequest{UserId: tx.Caller().User})
	if me.GetMinor() {
		return entity.Errorf(entity.Denied, "only adults can show a tribe to strangers, or give it a home area")
	}
	return err
}

// setCover counts the cover as a use of its file, to which file_ttl does not apply.
func setCover(tx *entity.Tx, t *pb.Tribe, ref string) error {
	if ref == t.Cover.GetMedia().GetRef() {
		return nil
	}
	dropCover(tx, t)
	if ref == "" {
		return nil
	}
	if !conversation.IsFile(ref) {
		return entity.Errorf(entity.Invalid, "the cover must be a picture that you have uploaded to this server")
	}
	image, err := conversation.AcceptContent(tx, &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}}}}, nil)
	if err != nil {
		return err
	}
	me, _ := conversation.Member(tx, tx.Caller().User)
	t.Cover, t.CoverBy = image.GetImage(), me.GetNumber()
	tx.Continue(&pb.ReserveFilesRequest{Cover: ref})
	return nil
}

func dropCover(tx *entity.Tx, t *pb.Tribe) {
	if t.Cover != nil {
		tx.Continue(&pb.ReserveFilesRequest{Cover: t.Cover.Media.Ref, Ended: true})
		t.Cover, t.CoverBy = nil, 0
	}
}

// onGroupChanged holds Groups.Change to the rules of tribes.
func onGroupChanged(tx *entity.Tx, _ *pb.GroupChanged) error {
	if !isTribe(tx) {
		return nil
	}
	return validateAndClaimName(tx)
}

// validateAndClaimName checks the settings that the tribe has now, and takes or frees its name.
func validateAndClaimName(tx *entity.Tx) error {
	info := conversation.Of(tx)
	switch n := utf8.RuneCountInString(info.Name); {
	case n < minNameChars || n > maxNameChars:
		return entity.Errorf(entity.Invalid, "the name of a tribe has %d to %d characters", minNameChars, maxNameChars)
	case strings.ContainsFunc(info.Name, func(r rune) bool { return user.IsLayoutControl(r) || unicode.Is(unicode.Bidi_Control, r) }):
		return entity.Errorf(entity.Invalid, "the name of a tribe must not contain control characters")
	case info.Visibility != pb.Conversation_HIDDEN && strings.ContainsAny(info.Name, checkMarks):
		return entity.Errorf(entity.Invalid, "the name of a tribe must not contain a check mark, which would look as if it were verified")
	case skeleton(info.Name) == "":
		return entity.Errorf(entity.Invalid, "the name of a tribe needs a letter, a digit or a symbol")
	case pb.Conversation_Visibility_name[int32(info.Visibility)] == "":
		return entity.Errorf(entity.Invalid, "there is no visibility %d", info.Visibility)
	case info.Visibility == pb.Conversation_HIDDEN && info.JoinRule != pb.JoinRule_INVITED:
		return entity.Errorf(entity.Invalid, "a hidden tribe is only for people with an invitation or a link")
	case info.HistoryHidden:
		return entity.Errorf(entity.Invalid, "a tribe cannot hide its history: each post says who may read it")
	}
	if err := conversation.Validate(tx.Policy(), info); err != nil {
		return err
	}
	return takeName(tx, info)
}

func mayFetchFile(v *entity.View, req *pb.MayFetchTribeFileRequest) (*pb.MayFetchTribeFileResponse, error) {
	_, _, err := require(v)
	if cover := conversation.CoverFor(v); cover != nil && cover.Media.Ref == req.Ref {
		return &pb.MayFetchTribeFileResponse{Yes: err == nil || shownToStranger(v, "")}, nil
	}
	return &pb.MayFetchTribeFileResponse{Yes: inCase(v, req.Ref)}, nil
}

func isTribe(v entity.Viewer) bool { return conversation.Of(v).GetType() == pb.Conversation_TRIBE }

// require returns the tribe and the caller's row in it, or an error if they are not a member of a tribe.
func require(v entity.Viewer) (*pb.Conversation, *pb.Member, error) {
	me, err := conversation.RequireMember(v)
	switch {
	case err != nil:
		return nil, nil, err
	case !isTribe(v):
		return nil, nil, entity.Errorf(entity.Invalid, "this conversation is not a tribe")
	}
	return conversation.Of(v), me, nil
}

// requireModerator is require for whoever may delete what others have written. The tenant also judges pages, and tribes that have ended.
func requireModerator(v entity.Viewer) error {
	if v.Caller().IsTenant() && conversation.HasPosts(v) {
		return nil
	}
	_, me, err := require(v)
	if err != nil {
		return err
	}
	return conversation.RequireRight(v, me, pb.Right_DELETE_MESSAGES)
}

// tell sends a command to another conversation.
func tell(tx *entity.Tx, id uint64, req entity.Message) {
	tx.Tell(entity.Conversation(tx.Self().Tenant, id), req)
}
