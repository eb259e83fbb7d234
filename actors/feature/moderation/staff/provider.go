package staff

import (
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// A team's identity provider grants and removes roles by its claims, but never removes one that a person has granted.
// Its roles work only on devices that signed in through it. Otherwise a server key could add a credential, and get the
// roles that this removes back at the provider's next answer.

// setProviderRoles grants nothing if the user cannot join the staff now. The provider's next answer tries again.
func setProviderRoles(tx *entity.Tx, req *pb.SetProviderRolesRequest) (*pb.SetProviderRolesResponse, error) {
	old := members.Edit(tx)
	manual := without(old.Roles, old.ProviderRoles)
	roles := slices.Compact(slices.Sorted(slices.Values(slices.Concat(manual, req.Roles))))
	if !slices.Equal(roles, old.Roles) && validateRoles(tx, user.Accounts.Edit(tx).UserId, roles) == nil {
		entry := &pb.AuditEntry{Action: "staff.set", Detail: strings.Join(trust.RoleNames(roles), ", ") + " (claims of " + req.Provider + ")"}
		if len(roles) == 0 {
			entry = &pb.AuditEntry{Action: "staff.remove", Detail: "claims of " + req.Provider}
		}
		tx.As(entity.Caller{Tenant: tx.Self().Tenant}, func() { storeRoles(tx, roles, entry) })
		markProviderRoles(tx, without(roles, manual))
	}
	return &pb.SetProviderRolesResponse{}, nil
}

// markProviderRoles records which of the user's roles come only from their provider.
func markProviderRoles(tx *entity.Tx, roles []pb.StaffMember_Role) {
	if member := members.Edit(tx); !slices.Equal(member.ProviderRoles, roles) {
		member.ProviderRoles = roles
		members.Put(tx, member)
	}
}
