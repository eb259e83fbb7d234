package user

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Consents is the append-only ledger of a user's consent decisions. Only RecordConsent writes to it.
var Consents = entity.TableBy[pb.ConsentKey]()

// ImportContacts is the consent purpose for storing a user's address book.
var ImportContacts = policy.NewPurpose("contacts", 1,
	"to find which of your contacts have an account, notify you when others join, and suggest whom to invite using anonymous counts")

// Terms is the purpose name under which the ledger records acceptance of the terms of service.
const Terms = "terms"

var acceptTerms = policy.NewBool("accept_terms", false, policy.Setting[bool]{
	About: "requires users to accept the terms before using the server, and again after a material change. It is off by default" +
		" because the app needs a screen for it, or may already ask at sign-up."})

// maxConsentEntries limits the ledger entries per purpose, since entries are never deleted. The last slot
// is reserved so that consent can always be withdrawn.
const maxConsentEntries = 1000

// Consented reports whether the user currently consents to purpose p. Consent lapses if the purpose has a
// new version or a recipient that was not disclosed to the user, or if it lacks a required CrossBorder consent.
//
// It is cheap. Call it in every Step that stores or uses the data, including continuations, because
// consent can be withdrawn between Steps.
func Consented(v entity.Viewer, p policy.Purpose) bool {
	_, last := lastConsent(v, p.Name)
	return last.GetGiven() && last.Version == p.Version && MayTransfer(v, p) &&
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

// RecordConsent appends a ledger entry that gives or withdraws consent to a version of a purpose.
func RecordConsent(tx *entity.Tx, purpose string, version uint32, given bool) error {
	key, last := lastConsent(tx, purpose)
	if last == nil {
		key = pb.ConsentKey{Purpose: purpose, Room: maxConsentEntries + 1}
	}
	key.Room--
	if given && key.Room < 2 {
		return errConsentChangedTooOften
	}
	entry := &pb.Consent{Given: given, Version: version, At: tx.Now().UnixMilli()}
	if given {
		entry.Recipients = tx.Policy().Recipients[purpose]
	}
	if tx.Caller().Ref() == tx.Self() { // Do not record a guardian's device.
		entry.Device = tx.Caller().Device
	}
	Consents.Put(tx, key, entry)
	return nil
}

// WithdrawConsent withdraws the user's consent to p, if given. Features that use the data delete it in an
// After hook on ConsentWithdrawn.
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

// TermsRequired reports whether the user must accept the current terms before continuing.
func TermsRequired(v entity.Viewer) bool {
	return acceptTerms.Of(v) && v.Policy().Terms.Required(LastConsent(v, Terms).GetVersion(), v.Now())
}
