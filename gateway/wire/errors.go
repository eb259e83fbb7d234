package wire

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errRequestNotJSONObject = entity.DefineError(entity.Invalid, "request_not_json_object",
		"the request must be a JSON object")
	errPayloadTooLarge = entity.DefineError(entity.TooLarge, "payload_too_large",
		"the payload is larger than {limit} bytes")
	errMalformedProtobuf = entity.DefineError(entity.Invalid, "malformed_protobuf",
		"the payload is not a valid protobuf message of type {type}")
	errUnknownProtobufField = entity.DefineError(entity.Invalid, "unknown_protobuf_field",
		"the request contains an unknown field; use the .proto files of this server's version")
	errMalformedJSON = entity.DefineError(entity.Invalid, "malformed_json",
		"the JSON is malformed at byte {offset}: {detail}")
	errUnknownField = entity.DefineError(entity.Invalid, "unknown_field",
		"unknown field \"{field}\"; valid fields: {valid_fields}")
	errRequestTooComplex = entity.DefineError(entity.TooLarge, "request_too_complex",
		"the request contains too many values; send fewer at a time")
)
