package contacts

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errContactNameRequired = entity.DefineError(entity.Invalid, "contact_name_required",
		"enter a first or last name for the contact")
	errTooManyContacts = entity.DefineError(entity.TooLarge, "too_many_contacts",
		"you can have at most {limit} contacts; remove one first")
	errContactsConsentRequired = entity.DefineError(entity.Denied, "contacts_consent_required",
		"importing contacts requires your consent to store them")
	errInvalidCallingCode = entity.DefineError(entity.Invalid, "invalid_calling_code",
		"this country calling code does not exist")
	errContactsBeingDeleted = entity.DefineError(entity.Overloaded, "contacts_being_deleted",
		"your previously imported contacts are still being deleted; try again in a moment")
	errTooManyContactLookups = entity.DefineError(entity.TooLarge, "too_many_contact_lookups",
		"you have looked up too many phone numbers; try again in a few days")
	errTooManyImportedContacts = entity.DefineError(entity.TooLarge, "too_many_imported_contacts",
		"you can import at most {limit} contacts")
	errProfilePhoneNotVerified = entity.DefineError(entity.Invalid, "profile_phone_not_verified",
		"your profile can show only the phone number you sign in with; start with + and the country code")
)
