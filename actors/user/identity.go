package user

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Identities stores the user's cross-signing keys. The keys feature writes to it.
var Identities = entity.OneRow[pb.Identity]()

// Encryption is set if the tenant allows end-to-end encryption.
var Encryption = policy.NewBool("end_to_end_encryption", true, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": false, "embedded": false},
	About:    "lets users start end-to-end encrypted chats, which the server cannot read, search or moderate."})

// ErrEncryptionDisabled means that the tenant has turned Encryption off.
var ErrEncryptionDisabled = entity.DefineError(entity.Denied, "encryption_disabled",
	"end-to-end encryption is turned off on this server")

var encryptDirects = policy.NewBool("encrypt_directs", false, policy.Setting[bool]{
	Profiles: map[string]bool{"baba": true},
	About: "encrypts every new direct conversation end to end, except those with a bot or an assistant. Existing conversations do not " +
		"change. It requires end_to_end_encryption."})

// EncryptsDirects reports whether the tenant's new direct conversations are end-to-end encrypted.
func EncryptsDirects(p policy.Provider) bool { return Encryption.Of(p) && encryptDirects.Of(p) }

// ErrAddressNotFound means that the calling device has not published the address in the request.
var ErrAddressNotFound = entity.DefineError(entity.NotFound, "address_not_found",
	"this device's encryption keys are not registered; publish them again")
