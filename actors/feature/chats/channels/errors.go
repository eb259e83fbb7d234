package channels

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errSeqsTooFarApart = entity.DefineError(entity.TooLarge, "seqs_too_far_apart",
		"the lowest and highest values in seqs can differ by at most {limit}; split the request")
)
