package auth

import (
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

var errNotInPortal = entity.DefineError(entity.Denied, "not_for_developer_accounts",
	"a developer account cannot do this; sign in as a user of one of your apps")

// portalMethods lists the services and methods that developers and their support staff can call. Anyone can
// sign up as a developer, so none of them may find or contact another user, or store files.
// Privacy defaults would not be enough, because each new feature could add a way to reach a stranger.
var portalMethods = []string{
	"Apps", "Developers",
	"Accounts", "Ages.Declare", "Ages.Get", "Consents", "Credentials", "DataRights", "Devices", "Processors", "Terms",
	"Profiles.Change", "Profiles.ClaimName",
	"Audit", "Cases", "Holds", "Sanctions", "Staff",
	// The web client needs these to start, and to show the operator's service messages.
	"Dialogs", "Folders", "Messages.History", "Notices", "People.Get", "Push", "Receipts", "ServiceMessages",
}

// CheckPortal rejects the messaging methods in the developer portal's tenant. p may be nil.
func CheckPortal(p *policy.Policy, caller entity.Caller, method string) *entity.Error {
	if p == nil || !entity.DeveloperPortal.Of(p) || caller.IsTenant() {
		return nil
	}
	if service, _, _ := strings.Cut(method, "."); slices.Contains(portalMethods, service) || slices.Contains(portalMethods, method) {
		return nil
	}
	return errNotInPortal
}
