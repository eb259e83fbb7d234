package user

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Consents is the ledger of what a user has agreed to. Only RecordConsent writes it.
var Consents = entity.TableBy[pb.ConsentKey]()

// ImportContacts is the purpose of storing the contacts of somebody's phone.
var ImportContacts = policy.NewPurpose("contacts", 1, "to find out which of the people in your address book are here, and to tell you when others join")

// Terms is the name under which the ledger has the versions of the terms that a user has
// accepted.
const Terms = "terms"

var acceptTerms = policy.NewBool("accept_terms", false, policy.Setting[bool]{
	About: "requires people to accept the terms before they can use the server, and again after a material change. " +
		"Usually false: an app needs a page for it, or asks when people sign up."})

// maxConsentEntries is the number of entries that a user can have for each purpose, because they are
// never deleted. A consent can always be withdrawn, so the last one is reserved for that.
const maxConsentEntries = 1000

// Consented reports whether the user agrees now that their data is used for a purpose. It reads
// one row. Ask it in each command that stores or uses the data, also if the work goes on in
// another Step: they may have withdrawn their consent meanwhile. It does not hold while somebody gets the data
// who was not named to them.
func Consented(v entity.Viewer, p policy.Purpose) bool {
	_, last := lastConsent(v, p.Name)
	return last.GetGiven() && last.Version == p.Version &&
		!slices.ContainsFunc(v.Policy().Recipients[p.Name], func(who string) bool { return !slices.Contains(last.Recipients, who) })
}

// LastConsent returns the latest entry of the ledger for a purpose, or nil.
func LastConsent(v entity.Viewer, purpose string) *pb.Consent {
	_, last := lastConsent(v, purpose)
	return last
}

func lastConsent(v entity.Viewer, purpose string) (key pb.ConsentKey, last *pb.Consent) {
	for key, last = range Consents.Scan(v, pb.ConsentByPurpose(purpose)) {
		break
	}
	return key, last
}

// RecordConsent adds an entry to the ledger: the user has agreed to a version, or has withdrawn it.
func RecordConsent(tx *entity.Tx, purpose string, version uint32, given bool) error {
	key, last := lastConsent(tx, purpose)
	if last == nil {
		key = pb.ConsentKey{Purpose: purpose, Room: maxConsentEntries + 1}
	}
	if key.Room--; given && key.Room < 2 {
		return entity.Errorf(entity.TooLarge, "you have changed this consent too often; it can only be withdrawn now")
	}
	entry := &pb.Consent{Given: given, Version: version, At: tx.Now().UnixMilli()}
	if given {
		entry.Recipients = tx.Policy().Recipients[purpose]
	}
	if tx.Caller().Ref() == tx.Self() { // Otherwise it is a guardian, whose device is their own business.
		entry.Device = tx.Caller().Device
	}
	Consents.Put(tx, key, entry)
	return nil
}

// WithdrawConsent ends a consent, if there is one. The features that use the data delete it in
// After(ConsentWithdrawn).
func WithdrawConsent(tx *entity.Tx, p policy.Purpose) error {
	if !LastConsent(tx, p.Name).GetGiven() {
		return nil
	}
	if err := RecordConsent(tx, p.Name, p.Version, false); err != nil {
		return err
	}
	tx.Emit(&pb.ConsentWithdrawn{Purpose: p.Name})
	return nil
}

// TermsRequired reports whether the user has to accept the current terms before they go on.
func TermsRequired(v entity.Viewer) bool {
	return acceptTerms.Of(v) && v.Policy().Terms.Required(LastConsent(v, Terms).GetVersion(), v.Now())
}
