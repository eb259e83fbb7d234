// Package ratchet is the only user of the Olm and Megolm library, so that another can replace it.
//
// It uses the pure Go packages of maunium.net/go/mautrix, unmodified, under the Mozilla Public License 2.0. Their source
// is at https://github.com/mautrix/go. They have not been audited, so a panic while parsing a peer's data becomes an
// error.
//
// Keys and messages are strings in unpadded base64. The text form of each type is libolm's pickle, which is not
// encrypted.
package ratchet

import (
	"encoding/base64"
	"encoding/json"
	"errors"

	"maunium.net/go/mautrix/crypto/canonicaljson"
	"maunium.net/go/mautrix/crypto/signatures"
	"maunium.net/go/mautrix/id"
)

var errMalformed = errors.New("the key or message is malformed")

// recoverTo turns a panic into an error. It must be deferred.
func recoverTo(err *error) {
	if recover() != nil {
		*err = errMalformed
	}
}

func pickle(data []byte) ([]byte, error) { return base64.StdEncoding.AppendEncode(nil, data), nil }

func unpickle(text []byte, into func([]byte) error) (err error) {
	defer recoverTo(&err)
	data, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil {
		return err
	}
	return into(data)
}

// CanonicalJSON encodes a value as Matrix does for signing.
func CanonicalJSON(value any) ([]byte, error) { return canonicaljson.Marshal(value) }

// VerifyJSON checks the signature that an object has under a Matrix user ID and a key name.
func VerifyJSON(object []byte, user, keyName, key string) (err error) {
	defer recoverTo(&err)
	ok, err := signatures.VerifySignatureJSON(json.RawMessage(object), id.UserID(user), keyName, id.Ed25519(key))
	if err == nil && !ok {
		return errors.New("the signature is wrong")
	}
	return err
}
