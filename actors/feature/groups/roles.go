package groups

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// Custom roles are in the row of the conversation, and members have their ids. So a change of a role writes one row, however many
// have it. The id of a deleted role stays with its members and means nothing: ids are never used again.

const (
	// maxRoles bounds the custom roles of a conversation, so that its row stays below 10 KB.
	maxRoles = 50
	// maxModerators bounds the members who have a moderating right through a role: each is read when a role changes.
	maxModerators = 100
	// maxRoleNameChars bounds the name of a role, and maxTitleChars the title of a member, as in Telegram.
	maxRoleNameChars = 32
	maxTitleChars    = 16
)

func createRole(tx *entity.Tx, req *pb.CreateCustomRoleRequest) (*pb.CreateCustomRoleResponse, error) {
	me, err := requireRight(tx, pb.Right_MANAGE_ROLES)
	if err != nil {
		return nil, err
	}
	info := conversation.Info.Edit(tx)
	role := &pb.CustomRole{Id: info.LastRole + 1, Name: req.Name, Allows: req.Allows, Denies: req.Denies}
	if err := acceptRole(tx, me, role); err != nil {
		return nil, err
	}
	if len(info.Roles) >= maxRoles || role.Id == 0 {
		return nil, entity.Errorf(entity.TooLarge, "a %s can have at most %d roles", conversation.Noun(info), maxRoles)
	}
	info.LastRole, info.Roles = role.Id, append(info.Roles, role)
	putRoles(tx, info, pb.AdminLogEntry_ROLE_CREATED, role)
	return &pb.CreateCustomRoleResponse{RoleId: role.Id}, nil
}

func changeRole(tx *entity.Tx, req *pb.ChangeCustomRoleRequest) (*pb.ChangeCustomRoleResponse, error) {
	me, old, err := requireOverRole(tx, req.RoleId)
	if err != nil {
		return nil, err
	}
	role := &pb.CustomRole{Id: old.Id, Name: req.Name, Allows: req.Allows, Denies: req.Denies, Given: old.Given}
	switch err := acceptRole(tx, me, role); {
	case err != nil:
		return nil, err
	case old.Given && moderates(role) && !moderates(old): // Nobody could list these moderators, and there could be thousands.
		return nil, entity.Errorf(entity.Denied, "people already have this role: create a new one for moderators, and give it to each of them")
	case role.Name == old.Name && slices.Equal(role.Allows, old.Allows) && slices.Equal(role.Denies, old.Denies):
		return &pb.ChangeCustomRoleResponse{}, nil // Nothing changes, so there is no event.
	}
	info := conversation.Info.Edit(tx)
	info.Roles[indexOfRole(info, role.Id)] = role
	putRoles(tx, info, pb.AdminLogEntry_ROLE_CHANGED, role)
	return &pb.ChangeCustomRoleResponse{}, nil
}

func deleteRole(tx *entity.Tx, req *pb.DeleteCustomRoleRequest) (*pb.DeleteCustomRoleResponse, error) {
	_, role, err := requireOverRole(tx, req.RoleId)
	if err != nil {
		return nil, err
	}
	info := conversation.Info.Edit(tx)
	i := indexOfRole(info, role.Id)
	info.Roles = slices.Delete(info.Roles, i, i+1)
	putRoles(tx, info, pb.AdminLogEntry_ROLE_DELETED, role)
	return &pb.DeleteCustomRoleResponse{}, nil
}

// requireOverRole returns the caller's row and a role, if they may change it. That acts on all who have it, so they must
// outrank each of them, and so cannot have it themselves.
func requireOverRole(tx *entity.Tx, id uint32) (*pb.Member, *pb.CustomRole, error) {
	me, err := requireRight(tx, pb.Right_MANAGE_ROLES)
	if err != nil {
		return nil, nil, err
	}
	role, err := findRole(tx, me, id)
	if err != nil || me.Role == pb.Role_OWNER {
		return me, role, err
	}
	if conversation.HasRole(me, id) {
		return nil, nil, entity.Errorf(entity.Denied, "you cannot change or delete a role that you have")
	}
	for m := range conversation.Moderators(tx) {
		if conversation.HasRole(m, id) && !conversation.Outranks(tx, me, m) {
			return nil, nil, entity.Errorf(entity.Denied, "somebody whom you do not outrank has this role")
		}
	}
	return me, role, nil
}

// findRole returns a role, if the member has all the rights that it is about: to lift a denial is to give a right.
func findRole(tx *entity.Tx, me *pb.Member, id uint32) (*pb.CustomRole, error) {
	info := conversation.Of(tx)
	i := indexOfRole(info, id)
	if i < 0 {
		return nil, entity.Errorf(entity.NotFound, "there is no role %d", id)
	}
	role := info.Roles[i]
	return role, conversation.RequireGrantable(tx, me, conversation.NewRights(role.Allows...)|conversation.NewRights(role.Denies...))
}

func indexOfRole(info *pb.Conversation, id uint32) int {
	return slices.IndexFunc(info.Roles, func(r *pb.CustomRole) bool { return r.Id == id })
}

func moderates(role *pb.CustomRole) bool {
	return conversation.NewRights(role.Allows...)&conversation.ModeratorRights != 0
}

// acceptRole checks a new or changed role, and sorts its lists.
func acceptRole(tx *entity.Tx, me *pb.Member, role *pb.CustomRole) error {
	allows, badAllows := conversation.ValidRights(role.Allows)
	denies, badDenies := conversation.ValidRights(role.Denies)
	role.Name, role.Allows, role.Denies = strings.TrimSpace(role.Name), allows.List(), denies.List()
	namesake := func(r *pb.CustomRole) bool { return r.Id != role.Id && strings.EqualFold(r.Name, role.Name) }
	switch err := cmp.Or(badAllows, badDenies, validateLine(role.Name, "the name of a role", maxRoleNameChars)); {
	case err != nil:
		return err
	case role.Name == "":
		return entity.Errorf(entity.Invalid, "a role needs a name")
	case allows&denies != 0:
		return entity.Errorf(entity.Invalid, "a role cannot both allow and deny %s", (allows & denies).List()[0])
	case slices.ContainsFunc(conversation.Of(tx).Roles, namesake):
		return entity.Errorf(entity.Conflict, "another role has this name")
	}
	return conversation.RequireGrantable(tx, me, allows|denies)
}

func validateLine(text, what string, most int) error {
	switch {
	case utf8.RuneCountInString(text) > most:
		return entity.Errorf(entity.TooLarge, "%s has at most %d characters", what, most)
	case strings.ContainsFunc(text, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) }):
		return entity.Errorf(entity.Invalid, "%s must not contain control characters", what)
	}
	return nil
}

func putRoles(tx *entity.Tx, info *pb.Conversation, what pb.AdminLogEntry_What, role *pb.CustomRole) {
	conversation.Audit(tx, &pb.AdminLogEntry{What: what, Name: role.Name, Allows: role.Allows, Denies: role.Denies})
	conversation.Info.Put(tx, info)
	tx.EmitAnonymous(&pb.CustomRolesChanged{})
	reviewInviters(tx)
}

func assignRoles(tx *entity.Tx, req *pb.AssignRolesRequest) (*pb.AssignRolesResponse, error) {
	me, here := conversation.Member(tx, tx.Caller().User)
	// Everybody can give up roles of their own: nobody was asked before they got them. What these deny still holds, as after leaving,
	// except for the owner.
	resigns := here && req.UserId == me.UserId && me.Role != pb.Role_OWNER && len(req.Give) == 0
	if !resigns {
		var err error
		if me, err = requireRight(tx, pb.Right_MANAGE_ROLES); err != nil {
			return nil, err
		}
	}
	them, err := find(tx, req.UserId)
	switch {
	case err != nil:
		return nil, err
	case me.Role != pb.Role_OWNER && !conversation.Outranks(tx, me, them) && !resigns:
		return nil, errOutranked(me, them, "change the roles of")
	case len(req.Give)+len(req.Take) > maxRoles:
		return nil, entity.Errorf(entity.TooLarge, "at most %d roles can be given and taken at a time", maxRoles)
	}
	info, now := conversation.Info.Edit(tx), them.CloneVT()
	changed, raised, err := assign(tx, info, me, now, req, resigns)
	switch {
	case err != nil:
		return nil, err
	case !changed:
		return &pb.AssignRolesResponse{}, nil
	case raised && !conversation.SeesMembers(tx, them):
		return nil, entity.Errorf(entity.Denied, "what a subscriber did would show them: make them an admin before you allow them more")
	case raised && them.Number != me.Number && !mayPromote(tx, them):
		return nil, entity.Errorf(entity.Denied, "this person cannot be given a role")
	}
	if err := updateModerators(tx, info, now); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	conversation.EditMember(tx, them.UserId, func(m *pb.Member) {
		m.Roles, m.LapsedRoles = existing(info, now.Roles), existing(info, now.LapsedRoles)
	})
	conversation.NotifyRightsChanged(tx, them)
	reviewInviters(tx)
	return &pb.AssignRolesResponse{}, nil
}

// assign changes copies of two rows. raised says whether the member has got a role that allows something. One that only denies
// is shown to nobody else, and needs no care: a block must not protect from it.
func assign(tx *entity.Tx, info *pb.Conversation, me, them *pb.Member, req *pb.AssignRolesRequest, resigns bool) (changed, raised bool, err error) {
	for i, id := range slices.Concat(req.Give, req.Take) {
		role, err := findRole(tx, me, id)
		give, is := i < len(req.Give), func(other uint32) bool { return other == id }
		switch {
		case err != nil && (role == nil || !resigns):
			return false, false, err
		case give && slices.Contains(req.Take, id):
			return false, false, entity.Errorf(entity.Invalid, "role %d cannot be both given and taken", id)
		case give && slices.Contains(them.Roles, id), !give && !conversation.HasRole(them, id), resigns && !slices.Contains(them.Roles, id):
			continue
		}
		act := &pb.AdminLogEntry{What: pb.AdminLogEntry_ROLE_TAKEN, UserId: them.UserId, Name: role.Name}
		them.Roles, them.LapsedRoles = slices.DeleteFunc(them.Roles, is), slices.DeleteFunc(them.LapsedRoles, is)
		if changed = true; give {
			them.Roles, raised, act.What = append(them.Roles, id), raised || len(role.Allows) > 0, pb.AdminLogEntry_ROLE_GIVEN
			info.Roles[indexOfRole(info, id)].Given = true
		} else if resigns && len(role.Denies) > 0 {
			them.LapsedRoles = append(them.LapsedRoles, id)
		}
		conversation.Audit(tx, act)
	}
	return changed, raised, nil
}

// updateModerators adds a member to the moderators, if they are one now. It drops those who are none any more.
func updateModerators(tx *entity.Tx, info *pb.Conversation, m *pb.Member) error {
	if !hasModeratingRole(info, m) || slices.Contains(info.Moderators, m.Number) {
		return nil
	}
	info.Moderators = slices.DeleteFunc(info.Moderators, func(number uint32) bool {
		other, _ := conversation.Member(tx, conversation.Name(tx, number))
		return !hasModeratingRole(info, other)
	})
	if len(info.Moderators) >= maxModerators {
		return entity.Errorf(entity.TooLarge, "at most %d members can have a role that moderates", maxModerators)
	}
	info.Moderators = append(info.Moderators, m.Number)
	return nil
}

func hasModeratingRole(info *pb.Conversation, m *pb.Member) bool {
	return slices.ContainsFunc(info.Roles, func(r *pb.CustomRole) bool { return moderates(r) && slices.Contains(m.GetRoles(), r.Id) })
}

// existing returns those of some ids whose roles were not deleted, in ascending order.
func existing(info *pb.Conversation, ids []uint32) (rest []uint32) {
	for _, role := range info.Roles {
		if slices.Contains(ids, role.Id) {
			rest = append(rest, role.Id)
		}
	}
	return rest
}

// errOutranked is the error for somebody who does not outrank another. act completes "only the owner can … an admin".
func errOutranked(me, them *pb.Member, act string) error {
	switch {
	case me.Number == them.Number:
		return entity.Errorf(entity.Denied, "you cannot do this to yourself")
	case them.Role == pb.Role_OWNER:
		return entity.Errorf(entity.Denied, "nobody can %s the owner", act)
	case them.Role == pb.Role_ADMIN:
		return entity.Errorf(entity.Denied, "only the owner can %s an admin", act)
	}
	return entity.Errorf(entity.Denied, "only admins can %s a moderator", act)
}

// check reports roles that could be confused, and moderators whom nobody would find.
func check(v *entity.View, report func(sentence string)) {
	info, last := conversation.Of(v), uint32(0)
	for _, role := range info.GetRoles() {
		if role.Id <= last || role.Id > info.LastRole {
			report("the ids of its roles are not rising, or will be used again")
		}
		last = role.Id
	}
	if last == 0 {
		return
	}
	for _, m := range conversation.Members.Scan(v, nil) {
		if hasModeratingRole(info, m) && !slices.Contains(info.Moderators, m.Number) {
			report("somebody has a role that moderates, and is not among its moderators")
		}
	}
}
