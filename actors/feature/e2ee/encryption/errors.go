package encryption

import "kith.example/actors/entity"

var errCommitmentMismatch = entity.DefineError(entity.Invalid, "commitment_mismatch",
	"the message did not contain this payload")
