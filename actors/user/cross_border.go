package user

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

var (
	// AskCrossBorder makes transfers out of the server's region depend on the CrossBorder consent.
	AskCrossBorder = policy.NewBool("cross_border_consent", false, policy.Setting[bool]{
		Profiles: map[string]bool{"kaliu": true},
		Promised: map[string][2]bool{"kaliu": {true, true}},
		About:    "requires a user's separate consent before they use a data processor outside the server's region. It has no effect unless the region is set."})

	// CrossBorder is the consent purpose for sending data to processors outside the server's region.
	CrossBorder = policy.NewPurpose("cross_border", 1,
		"to provide the features you turn on through services outside this server’s region", AskCrossBorder, hasTransfers{})
)

// hasTransfers is the requirement that the tenant has a processor outside the server's region.
type hasTransfers struct{}

func (hasTransfers) Of(g policy.Provider) bool { return len(g.Policy().Transfers) > 0 }

// NeedsCrossBorder reports whether consent to p is valid only together with the CrossBorder consent.
func NeedsCrossBorder(g policy.Provider, p policy.Purpose) bool {
	return AskCrossBorder.Of(g) &&
		slices.ContainsFunc(g.Policy().Transfers, func(t policy.Transfer) bool { return t.Purpose == p.Name })
}

// MayTransfer reports whether the user has the CrossBorder consent, or p does not need it.
func MayTransfer(v entity.Viewer, p policy.Purpose) bool {
	return !NeedsCrossBorder(v, p) || Consented(v, CrossBorder)
}
