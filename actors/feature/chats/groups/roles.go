package groups

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Custom roles are stored in the conversation's row, and members refer to them by ID, so changing a role
// writes only one row. Members may still refer to a deleted role, which is harmless because IDs are never
// reused.

const (
	// maxRoles limits a conversation's custom roles, to keep its row under 10 KB.
	maxRoles = 50
	// maxModerators limits the members with a moderator role, whose rows are all read when a role changes.
	maxModerators = 100
	// Length limits for role names and member titles. The title limit matches Telegram's.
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
		return nil, errTooManyRoles.With(maxRoles)
	}
	info.LastRole = role.Id
	info.Roles = append(info.Roles, role)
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
	case old.Given && moderates(role) && !moderates(old): // Its holders are not indexed, and could exceed maxModerators.
		return nil, errRoleAlreadyAssigned
	case role.Name == old.Name && slices.Equal(role.Allows, old.Allows) && slices.Equal(role.Denies, old.Denies):
		return &pb.ChangeCustomRoleResponse{}, nil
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

// requireOverRole returns the caller's membership and a role, or an error if the caller may not modify the
// role. Except for the owner, the caller must outrank every holder of the role, and so cannot hold it.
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
		return nil, nil, errCannotChangeOwnRole
	}
	for m := range conversation.Moderators(tx) {
		if conversation.HasRole(m, id) && !conversation.Outranks(tx, me, m) {
			return nil, nil, errRoleHolderNotOutranked
		}
	}
	return me, role, nil
}

// findRole returns a role. It also returns an error if me lacks a right that the role allows or denies,
// because lifting a denial is equivalent to granting the right.
func findRole(tx *entity.Tx, me *pb.Member, id uint32) (*pb.CustomRole, error) {
	info := conversation.Of(tx)
	i := indexOfRole(info, id)
	if i < 0 {
		return nil, errRoleNotFound.With(id)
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

// acceptRole validates a new or changed role, and normalizes its name and lists in place.
func acceptRole(tx *entity.Tx, me *pb.Member, role *pb.CustomRole) error {
	allows, badAllows := conversation.ValidRights(role.Allows)
	denies, badDenies := conversation.ValidRights(role.Denies)
	role.Name = strings.TrimSpace(role.Name)
	role.Allows = allows.List()
	role.Denies = denies.List()
	namesake := func(r *pb.CustomRole) bool { return r.Id != role.Id && strings.EqualFold(r.Name, role.Name) }
	switch err := cmp.Or(badAllows, badDenies, validateLine(role.Name, "name", maxRoleNameChars)); {
	case err != nil:
		return err
	case role.Name == "":
		return errRoleNameRequired
	case allows&denies != 0:
		return errConflictingRoleRights.With((allows & denies).List()[0])
	case slices.ContainsFunc(conversation.Of(tx).Roles, namesake):
		return errRoleNameTaken
	}
	return conversation.RequireGrantable(tx, me, allows|denies)
}

func validateLine(text, field string, most int) error {
	switch {
	case utf8.RuneCountInString(text) > most:
		return entity.ErrFieldTooLong.With(field, most)
	case strings.ContainsFunc(text, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) }):
		return entity.ErrFieldInvalid.With(field, "must not contain control characters")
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
	if tx.Caller().Repeated && isFormerMember(tx, req.UserId) {
		assignLapsedRoles(tx, req)
		return &pb.AssignRolesResponse{}, nil
	}
	me, here := conversation.Member(tx, tx.Caller().User)
	// Members can always remove their own roles, because roles are assigned without consent. Except for
	// the owner, the denied rights stay denied.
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
		return nil, errOutranked(me, them)
	case len(req.Give)+len(req.Take) > maxRoles:
		return nil, entity.ErrTooManyItems.With("give + take", maxRoles)
	}
	info := conversation.Info.Edit(tx)
	now := them.CloneVT()
	changed, raised, err := assign(tx, info, me, now, req, resigns)
	switch {
	case err != nil:
		return nil, err
	case !changed:
		return &pb.AssignRolesResponse{}, nil
	// Using the new rights would reveal a hidden subscriber.
	case raised && !conversation.SeesMembers(tx, them):
		return nil, errSubscriberRoleDenied
	case raised && them.Number != me.Number && !mayPromote(tx, them):
		return nil, conversation.ErrRoleNotAssignable
	}
	if err := updateModerators(tx, info, now); err != nil {
		return nil, err
	}
	conversation.Info.Put(tx, info)
	conversation.EditMember(tx, them.UserId, func(m *pb.Member) {
		m.Roles = existing(info, now.Roles)
		m.LapsedRoles = existing(info, now.LapsedRoles)
	})
	conversation.NotifyRightsChanged(tx, them)
	reviewInviters(tx)
	return &pb.AssignRolesResponse{}, nil
}

// assign applies req to info and them, which must be copies. raised reports whether the member gained a
// role that allows a right. Deny-only roles do not count: other members cannot see them, and blocking a
// moderator must not prevent them.
func assign(tx *entity.Tx, info *pb.Conversation, me, them *pb.Member, req *pb.AssignRolesRequest, resigns bool) (changed, raised bool, err error) {
	for i, id := range slices.Concat(req.Give, req.Take) {
		role, err := findRole(tx, me, id)
		give := i < len(req.Give)
		is := func(other uint32) bool { return other == id }
		switch {
		case err != nil && (role == nil || !resigns):
			return false, false, err
		case give && slices.Contains(req.Take, id):
			return false, false, entity.ErrFieldInvalid.With("take", "must not contain a role that is also in give")
		case give && slices.Contains(them.Roles, id), !give && !conversation.HasRole(them, id), resigns && !slices.Contains(them.Roles, id):
			continue
		}
		act := &pb.AdminLogEntry{What: pb.AdminLogEntry_ROLE_TAKEN, UserId: them.UserId, Name: role.Name}
		them.Roles = slices.DeleteFunc(them.Roles, is)
		them.LapsedRoles = slices.DeleteFunc(them.LapsedRoles, is)
		changed = true
		if give {
			them.Roles = append(them.Roles, id)
			raised = raised || len(role.Allows) > 0
			act.What = pb.AdminLogEntry_ROLE_GIVEN
			info.Roles[indexOfRole(info, id)].Given = true
		} else if resigns && len(role.Denies) > 0 {
			them.LapsedRoles = append(them.LapsedRoles, id)
		}
		conversation.Audit(tx, act)
	}
	return changed, raised, nil
}

// updateModerators adds m to info.Moderators if m has a moderator role, pruning stale entries first.
func updateModerators(tx *entity.Tx, info *pb.Conversation, m *pb.Member) error {
	if !hasModeratingRole(info, m) || slices.Contains(info.Moderators, m.Number) {
		return nil
	}
	info.Moderators = slices.DeleteFunc(info.Moderators, func(number uint32) bool {
		other, _ := conversation.Member(tx, conversation.Name(tx, number))
		return !hasModeratingRole(info, other)
	})
	if len(info.Moderators) >= maxModerators {
		return errTooManyModerators.With(maxModerators)
	}
	info.Moderators = append(info.Moderators, m.Number)
	return nil
}

func hasModeratingRole(info *pb.Conversation, m *pb.Member) bool {
	return slices.ContainsFunc(info.Roles, func(r *pb.CustomRole) bool { return moderates(r) && slices.Contains(m.GetRoles(), r.Id) })
}

// existing returns ids without the deleted roles, in ascending order.
func existing(info *pb.Conversation, ids []uint32) (rest []uint32) {
	for _, role := range info.Roles {
		if slices.Contains(ids, role.Id) {
			rest = append(rest, role.Id)
		}
	}
	return rest
}

// errOutranked returns the error for an action on a member whom the caller does not outrank.
func errOutranked(me, them *pb.Member) error {
	switch {
	case me.Number == them.Number:
		return errCannotModerateSelf
	case them.Role == pb.Role_OWNER:
		return errCannotModerateOwner
	case them.Role == pb.Role_ADMIN:
		return errCannotModerateAdmin
	}
	return errCannotModerateModerator
}

// check verifies that role IDs are unique and that every moderator is listed in Conversation.Moderators.
func check(v *entity.View, report func(sentence string)) {
	info := conversation.Of(v)
	last := uint32(0)
	for _, role := range info.GetRoles() {
		if role.Id <= last || role.Id > info.LastRole {
			report("role IDs are out of order or greater than last_role")
		}
		last = role.Id
	}
	if last == 0 {
		return
	}
	for _, m := range conversation.Members.Scan(v, nil) {
		if hasModeratingRole(info, m) && !slices.Contains(info.Moderators, m.Number) {
			report("a member with a moderator role is missing from the moderator list")
		}
	}
}
