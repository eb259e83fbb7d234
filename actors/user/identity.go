package user

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Identities stores the user's cross-signing keys. The keys feature writes to it.
var Identities = entity.OneRow[pb.Identity]()

// Encryption is set if the tenant allows end-to-end encryption.
var Encryption = policy.NewBool("end_to_end_encryption", true, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": false},
	About:    "lets users start end-to-end encrypted chats, which the server cannot read, search or moderate."})

// ErrEncryptionDisabled means that the tenant has turned Encryption off.
var ErrEncryptionDisabled = entity.DefineError(entity.Denied, "encryption_disabled",
	"end-to-end encryption is turned off on this server")
