package user

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Requirements returns the conditions that the user must meet before using the server. The gateway checks
// them only when a device connects (Devices.Connect), so a feature that adds an unmet requirement must
// emit UserRestricted to disconnect the user.
//
// Checking on connect adds nothing to the cost of a message.
func Requirements(v entity.Viewer) (unmet []pb.Requirement) {
	account, _ := Accounts.Get(v)
	if account.GetSuspendedFor() != "" {
		unmet = append(unmet, pb.Requirement_BE_REINSTATED)
	}
	if account.GetLeavesAt() != 0 {
		unmet = append(unmet, pb.Requirement_KEEP_ACCOUNT)
	}
	if r := ageRequirement(v); r != 0 {
		unmet = append(unmet, r)
	}
	if TermsRequired(v) {
		unmet = append(unmet, pb.Requirement_ACCEPT_TERMS)
	}
	if NeedsGuardian(v) && !Guardians.Has(v) {
		unmet = append(unmet, pb.Requirement_HAVE_GUARDIAN)
	}
	return unmet
}

// RequireMet returns a generic error if the user has an unmet requirement. The gateway normally rejects
// such calls first with a specific error, unless the requirement is very recent.
func RequireMet(v entity.Viewer) error {
	if len(Requirements(v)) > 0 {
		return errAccountRequirementsUnmet
	}
	return nil
}

// Required returns the error for the user's first unmet requirement, or nil.
func Required(v entity.Viewer) *entity.Error {
	unmet := Requirements(v)
	if len(unmet) == 0 {
		return nil
	}
	switch unmet[0] {
	case pb.Requirement_BE_REINSTATED:
		return errAccountSuspended
	case pb.Requirement_DECLARE_AGE:
		return errAgeDeclarationRequired
	case pb.Requirement_BE_OLDER:
		return errBelowMinimumAge
	case pb.Requirement_ACCEPT_TERMS:
		return errTermsNotAccepted
	case pb.Requirement_HAVE_GUARDIAN:
		return errGuardianRequired
	case pb.Requirement_KEEP_ACCOUNT:
		return errAccountDeletionPending
	default:
		return errRequirementNotMet
	}
}
