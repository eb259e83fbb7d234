package storage

import "kith/actors/entity"

// Errors that clients can receive.
var (
	errDataCorrupted = entity.DefineError(entity.Damaged, "data_corrupted",
		"this data is corrupted on the server's disk; contact the operator")
)
