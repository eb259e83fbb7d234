package conversation

import (
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Outranks reports whether me may moderate them, a current or former member. The order is owner, admin,
// moderator, member, where a moderator has a custom role that grants a moderator right. Denials do not
// lower a rank; otherwise a member's peers could lift a restriction that the owner imposed.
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
	case isCurrent(m) && GrantedRights(info, m)&ModeratorRights != 0:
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

// SignalModerators sends a signal to every moderator who has right.
func SignalModerators(tx *entity.Tx, right pb.Right_Kind, signal proto.Message) {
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

// HasRole reports whether m has the custom role, including as a lapsed role whose denials still apply.
func HasRole(m *pb.Member, role uint32) bool {
	return slices.Contains(m.GetRoles(), role) || slices.Contains(m.GetLapsedRoles(), role)
}

// retainDenials saves a departing member's roles that deny rights, so that leaving and rejoining does not
// remove the denials.
func retainDenials(info *pb.Conversation, m *pb.Member) {
	var kept []uint32
	for _, role := range info.Roles {
		if len(role.Denies) > 0 && HasRole(m, role.Id) {
			kept = append(kept, role.Id)
		}
	}
	m.LapsedRoles = kept
}

// EditMember applies edit to a current or former member's row. edit may change only the custom roles,
// title, restriction and invite link.
func EditMember(tx *entity.Tx, user string, edit func(*pb.Member)) {
	key := memberKey(tx, user)
	m := Members.Edit(tx, key)
	edit(m)
	Members.Put(tx, key, m)
}

// NotifyRightsChanged notifies m's devices that m's rights have changed. It sends a signal, because other
// members would see an event. It also rewrites m's read marker, so that the next sync includes the dialog.
func NotifyRightsChanged(tx *entity.Tx, m *pb.Member) {
	if isCurrent(m) {
		key := pb.ReadMarkerKey{Member: m.Number}
		Markers.Put(tx, key, Markers.Edit(tx, key))
		tx.SignalAnonymous([]uint64{memberKey(tx, m.UserId).User}, &pb.OwnRightsChanged{})
	}
}

// CustomRights returns a current member's effective rights, or nil if clients can derive them from the
// member's rank and the conversation's permissions.
func CustomRights(v entity.Viewer, m *pb.Member) *pb.MemberRights {
	rights := RightsOf(v, m)
	restriction := RestrictionOf(v, m)
	if rights == RankRights(Of(v).GetPermissions(), m.Role)|defaultRights && restriction == nil {
		return nil
	}
	return &pb.MemberRights{Rights: rights.List(), Restriction: restriction}
}

// RestrictionOf returns a copy of m's active restriction, or nil.
func RestrictionOf(v entity.Viewer, m *pb.Member) *pb.Restriction {
	if restricted(v, m) == 0 {
		return nil
	}
	return m.Restriction.CloneVT()
}

// RequireGrantable returns an error unless me has all the given rights. Members can grant or deny only
// rights that they have themselves.
func RequireGrantable(v entity.Viewer, me *pb.Member, rights Rights) error {
	if rights == 0 {
		return nil
	}
	for _, right := range (rights &^ RightsOf(v, me)).List() {
		return errRightNotGrantable.With(describeRight(right))
	}
	return nil
}

// RequirePermissionChange returns an error unless me may replace the conversation's permissions with to.
func RequirePermissionChange(v entity.Viewer, me *pb.Member, to *pb.Permissions) error {
	from := Of(v).GetPermissions()
	ofAdmins := RankRights(from, pb.Role_ADMIN) ^ RankRights(to, pb.Role_ADMIN)
	if ofAdmins != 0 && rankLevel(Of(v), me) < levelAdmin {
		return errAdminPermissionsRequireAdmin
	}
	return RequireGrantable(v, me, ofAdmins|(RankRights(from, pb.Role_MEMBER)^RankRights(to, pb.Role_MEMBER)))
}

// ValidRights converts a client-supplied list to a set. It returns an error if the list contains an
// unknown right.
func ValidRights(list []pb.Right_Kind) (Rights, error) {
	for _, right := range list {
		if NewRights(right) == 0 {
			return 0, errUnknownRight.With(int32(right))
		}
	}
	return NewRights(list...), nil
}
