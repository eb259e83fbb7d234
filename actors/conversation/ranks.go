package conversation

import (
	"iter"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Outranks reports whether a member may use their rights on another, who may be a former one. The owner outranks admins,
// admins outrank moderators, and moderators the other members. A moderator has a custom role that allows a moderating
// right. Denials do not count, or somebody whom the owner has restricted could be set free by their equals.
func Outranks(v entity.Viewer, me, them *pb.Member) bool {
	return rankLevel(Of(v), me) > rankLevel(Of(v), them)
}

const (
	levelMember = iota
	levelModerator
	levelAdmin
	levelOwner
)

func rankLevel(info *pb.Conversation, m *pb.Member) int {
	switch {
	case m.GetRole() == pb.Role_OWNER:
		return levelOwner
	case m.GetRole() == pb.Role_ADMIN:
		return levelAdmin
	case isCurrent(m) && granted(info, m)&ModeratorRights != 0:
		return levelModerator
	}
	return levelMember
}

// Moderators yields the owner, the admins and the moderators. There are at most a few hundred.
func Moderators(v entity.Viewer) iter.Seq[*pb.Member] {
	return func(yield func(*pb.Member) bool) {
		for key := range Admins.Scan(v, nil) {
			if m, _ := Members.Get(v, pb.MemberKey(key)); !yield(m) {
				return
			}
		}
		for _, number := range Of(v).GetModerators() {
			if m, _ := Member(v, Name(v, number)); rankLevel(Of(v), m) == levelModerator && !yield(m) {
				return
			}
		}
	}
}

// SignalModerators sends a signal to all who have a moderating right.
func SignalModerators(tx *entity.Tx, right pb.Right_Kind, signal entity.Message) {
	var users []uint64
	for m := range Moderators(tx) {
		if LocalRights(tx, m).Has(right) {
			users = append(users, memberKey(tx, m.UserId).User)
		}
	}
	if len(users) > 0 {
		tx.SignalAnonymous(users, signal)
	}
}

// HasRole reports whether a member has a custom role, be it only its denials.
func HasRole(m *pb.Member, role uint32) bool {
	return slices.Contains(m.GetRoles(), role) || slices.Contains(m.GetLapsedRoles(), role)
}

// retainDenials keeps the denials of somebody who leaves, so that they cannot shake them off by coming back.
func retainDenials(info *pb.Conversation, m *pb.Member) {
	var kept []uint32
	for _, role := range info.Roles {
		if len(role.Denies) > 0 && HasRole(m, role.Id) {
			kept = append(kept, role.Id)
		}
	}
	m.LapsedRoles = kept
}

// EditMember changes the custom roles, the title, the restriction or the link in the row of a current or former member.
func EditMember(tx *entity.Tx, user string, edit func(*pb.Member)) {
	key := memberKey(tx, user)
	m := Members.Edit(tx, key)
	edit(m)
	Members.Put(tx, key, m)
}

// NotifyRightsChanged lets the devices of a member know that their rights have changed. It is no event, because others must not
// see it. Their marker gets a new revision, by which a sync finds the dialog.
func NotifyRightsChanged(tx *entity.Tx, m *pb.Member) {
	if isCurrent(m) {
		key := pb.ReadMarkerKey{Member: m.Number}
		Markers.Put(tx, key, Markers.Edit(tx, key))
		tx.SignalAnonymous([]uint64{memberKey(tx, m.UserId).User}, &pb.OwnRightsChanged{})
	}
}

// CustomRights returns the rights of a current member if their rank and the permissions do not say all, or else nil.
func CustomRights(v entity.Viewer, m *pb.Member) *pb.MemberRights {
	rights, restriction := RightsOf(v, m), RestrictionOf(v, m)
	if rights == rankRights(Of(v).GetPermissions(), m.Role)|defaultRights && restriction == nil {
		return nil
	}
	return &pb.MemberRights{Rights: rights.List(), Restriction: restriction}
}

// RestrictionOf returns a copy of the restriction of a member, or nil if they have none now.
func RestrictionOf(v entity.Viewer, m *pb.Member) *pb.Restriction {
	if restricted(v, m) == 0 {
		return nil
	}
	return m.Restriction.CloneVT()
}

// RequireGrantable returns an error unless a member has all the rights that they want to give to others, or to decide about.
func RequireGrantable(v entity.Viewer, me *pb.Member, rights Rights) error {
	if rights == 0 {
		return nil
	}
	for _, right := range (rights &^ RightsOf(v, me)).List() {
		return entity.Errorf(entity.Denied, "you cannot %s, so you cannot decide whether others can", describeRight(right))
	}
	return nil
}

// RequirePermissionChange returns an error unless a member may change the permissions of the conversation to others.
func RequirePermissionChange(v entity.Viewer, me *pb.Member, to *pb.Permissions) error {
	from := Of(v).GetPermissions()
	ofAdmins := rankRights(from, pb.Role_ADMIN) ^ rankRights(to, pb.Role_ADMIN)
	if ofAdmins != 0 && rankLevel(Of(v), me) < levelAdmin {
		return entity.Errorf(entity.Denied, "only admins can change what admins may do")
	}
	return RequireGrantable(v, me, ofAdmins|(rankRights(from, pb.Role_MEMBER)^rankRights(to, pb.Role_MEMBER)))
}

// ValidRights returns the rights in a list from a client, or an error if this server does not know one.
func ValidRights(list []pb.Right_Kind) (Rights, error) {
	for _, right := range list {
		if NewRights(right) == 0 {
			return 0, entity.Errorf(entity.Invalid, "there is no right %d", right)
		}
	}
	return NewRights(list...), nil
}
