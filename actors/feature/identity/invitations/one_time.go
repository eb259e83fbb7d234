package invitations

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

const (
	// defaultDays and maxDays limit how long a one-time invitation works.
	defaultDays = 7
	maxDays     = 365
	// maxUnused limits a tenant's unused invitations, so that one response can list them.
	maxUnused = 1000
	// keepUsed is how long a used invitation is kept, so that its user can retry the sign-up.
	keepUsed = time.Hour

	tokenPurpose = "one-time invitation"
)

var oneTime = entity.TableBy[pb.OneTimeInvitationKey]()

func createOneTime(tx *entity.Tx, req *pb.CreateOneTimeInvitationRequest) (*pb.OneTimeInvitationItem, error) {
	if req.Days > maxDays {
		return nil, entity.ErrFieldInvalid.With("days", "must be at most "+strconv.Itoa(maxDays))
	}
	if len(unused(tx)) >= maxUnused {
		return nil, errTooManyOneTimeInvitations.With(maxUnused)
	}
	roles := slices.Compact(slices.Sorted(slices.Values(req.Roles)))
	trust.RecordAudit(tx, &pb.AuditEntry{Action: "invitation.create", Detail: strings.Join(trust.RoleNames(roles), ", ")})
	return add(tx, &pb.OneTimeInvitation{Roles: roles}, cmp.Or(int(req.Days), defaultDays)), nil
}

func awaitsAdmin(v *entity.View, _ *pb.AwaitsAdminRequest) (*pb.AwaitsAdminResponse, error) {
	if found, err := hasAdmin(v); found || err != nil {
		return &pb.AwaitsAdminResponse{}, err
	}
	counts, err := entity.Ask[*pb.DirectoryCountsResponse](v, &pb.DirectoryCountsRequest{})
	return &pb.AwaitsAdminResponse{Awaits: counts.GetUsers() == 0 || firstAdminItem(v) != nil}, err
}

// forFirstAdmin returns the same invitation until it is used or expires, so that every node and restart prints the same link.
func forFirstAdmin(tx *entity.Tx, _ *pb.FirstAdminInvitationRequest) (*pb.OneTimeInvitationItem, error) {
	if item := firstAdminItem(tx); item != nil {
		return withToken(tx, item), nil
	}
	all := []pb.StaffMember_Role{ // An admin cannot give roles to themselves.
		pb.StaffMember_SUPPORT,
		pb.StaffMember_MODERATOR,
		pb.StaffMember_PRIVACY,
		pb.StaffMember_AUDITOR,
		pb.StaffMember_ADMIN,
	}
	return add(tx, &pb.OneTimeInvitation{Roles: all, FirstAdmin: true}, defaultDays), nil
}

func firstAdminItem(v entity.Viewer) *pb.OneTimeInvitationItem {
	for key, row := range oneTime.Scan(v, nil) {
		if row.FirstAdmin && isUnused(v, row) {
			return itemOf(key, row)
		}
	}
	return nil
}

func hasAdmin(v entity.Viewer) (bool, error) {
	staff, err := entity.Ask[*pb.ListStaffResponse](v, &pb.StaffRosterRequest{})
	isAdmin := func(m *pb.StaffRosterEntry) bool { return slices.Contains(m.Roles, pb.StaffMember_ADMIN) }
	return slices.ContainsFunc(staff.GetMembers(), isAdmin), err
}

// add stores a new invitation. IDs are times, so that a restore does not reuse them.
func add(tx *entity.Tx, row *pb.OneTimeInvitation, days int) *pb.OneTimeInvitationItem {
	key := pb.OneTimeInvitationKey{Id: uint64(tx.Now().UnixMilli())}
	for oneTime.Has(tx, key) {
		key.Id++
	}
	row.Until = tx.Now().AddDate(0, 0, days).UnixMilli()
	oneTime.Put(tx, key, row)
	return withToken(tx, itemOf(key, row))
}

func listOneTime(v *entity.View, _ *pb.ListOneTimeInvitationsRequest) (*pb.ListOneTimeInvitationsResponse, error) {
	return &pb.ListOneTimeInvitationsResponse{Invitations: unused(v)}, nil
}

func unused(v entity.Viewer) []*pb.OneTimeInvitationItem {
	var items []*pb.OneTimeInvitationItem
	for key, row := range oneTime.Scan(v, nil) {
		if isUnused(v, row) {
			items = append(items, itemOf(key, row))
		}
	}
	return items
}

// revokeOneTime makes the invitation expire. The row stays until the next sweep, so that its ID is not reused.
func revokeOneTime(tx *entity.Tx, req *pb.RevokeOneTimeInvitationRequest) (*pb.RevokeOneTimeInvitationResponse, error) {
	key := pb.OneTimeInvitationKey{Id: req.Id}
	if row, ok := oneTime.Get(tx, key); !ok || !isUnused(tx, row) {
		return nil, errOneTimeInvitationNotFound
	}
	oneTime.Put(tx, key, &pb.OneTimeInvitation{Until: tx.Now().UnixMilli()})
	trust.RecordAudit(tx, &pb.AuditEntry{Action: "invitation.revoke"})
	return &pb.RevokeOneTimeInvitationResponse{}, nil
}

func findOneTime(v *entity.View, req *pb.FindOneTimeInvitationRequest) (*pb.OneTimeInvitationItem, error) {
	key, row, err := usableBy(v, req.Link, v.Caller().Number)
	if err != nil || !row.FirstAdmin || row.UsedBy != nil {
		return itemOf(key, row), err
	}
	found, err := hasAdmin(v)
	if found {
		return nil, errInvitationInvalid
	}
	return itemOf(key, row), err
}

func useOneTime(tx *entity.Tx, req *pb.UseOneTimeInvitationRequest) (*pb.UseOneTimeInvitationResponse, error) {
	key, _, err := usableBy(tx, req.Link, req.User)
	if err != nil {
		return nil, err
	}
	row := oneTime.Edit(tx, key)
	row.UsedBy = userHash(tx, req.User)
	row.Until = min(row.Until, tx.Now().Add(keepUsed).UnixMilli())
	oneTime.Put(tx, key, row)
	return &pb.UseOneTimeInvitationResponse{}, nil
}

// usableBy returns the invitation with a token, if the user can use it or has done so.
func usableBy(v entity.Viewer, token string, userNumber uint64) (pb.OneTimeInvitationKey, *pb.OneTimeInvitation, error) {
	id, again := entity.UnsealID(v, tokenPurpose+v.Policy().LinkSecret, strings.TrimPrefix(token, user.OneTimePrefix))
	key := pb.OneTimeInvitationKey{Id: id}
	row, ok := oneTime.Get(v, key)
	switch {
	case !ok || id != again || isExpired(v, row):
		return key, nil, errInvitationInvalid
	case row.UsedBy != nil && !bytes.Equal(row.UsedBy, userHash(v, userNumber)):
		return key, nil, errInvitationInvalid
	}
	return key, row, nil
}

func isExpired(v entity.Viewer, row *pb.OneTimeInvitation) bool {
	return row.Until <= v.Now().UnixMilli()
}

func isUnused(v entity.Viewer, row *pb.OneTimeInvitation) bool {
	return row.UsedBy == nil && !isExpired(v, row)
}

func userHash(v entity.Viewer, userNumber uint64) []byte {
	return v.KeyedHash(tokenPurpose, strconv.FormatUint(userNumber, 10))
}

func itemOf(key pb.OneTimeInvitationKey, row *pb.OneTimeInvitation) *pb.OneTimeInvitationItem {
	return &pb.OneTimeInvitationItem{Id: key.Id, Roles: row.GetRoles(), Until: row.GetUntil()}
}

// withToken seals the ID twice, so that a forged token fails unless both halves of the block match.
func withToken(v entity.Viewer, item *pb.OneTimeInvitationItem) *pb.OneTimeInvitationItem {
	item.Token = user.OneTimePrefix + entity.SealID(v, tokenPurpose+v.Policy().LinkSecret, item.Id, item.Id)
	return item
}
