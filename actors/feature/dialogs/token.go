package dialogs

import (
	"crypto/hmac"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"strconv"

	"kith/actors/entity"
)

// syncToken records that a device has all changes up to revision since. During pagination, until is the
// last revision that the sync covers, and after is the last dialog read.
//
// Tokens are encrypted with a fresh salt each time. Revisions count the commits of the whole server, so on
// a quiet server they would reveal whether a recipient has blocked the caller.
type syncToken struct {
	incarnation         uint64 // identifies the store that the revisions refer to
	since, until, after uint64
}

const (
	// A sealed token is a nonce followed by four encrypted numbers. The nonce is half salt and half keyed
	// hash, so it also authenticates the token.
	numbersBytes = 4 * 8
	checkBytes   = 16
)

// seal encrypts the token. It returns "" if there is no data yet.
func (t syncToken) seal(v *entity.View) string {
	if t.since == 0 && t.until == 0 {
		return ""
	}
	var numbers []byte
	for _, n := range []uint64{t.incarnation, t.since, t.until, t.after} {
		numbers = binary.BigEndian.AppendUint64(numbers, n)
	}
	salt := v.KeyedHash("sync salt", v.Caller().User, strconv.FormatInt(v.Now().UnixNano(), 10), string(numbers))[:checkBytes/2]
	check := checkOf(v, salt, numbers)
	subtle.XORBytes(numbers, numbers, v.KeyedHash("sync pad", string(check)))
	return base64.RawURLEncoding.EncodeToString(append(check, numbers...))
}

func checkOf(v *entity.View, salt, numbers []byte) []byte {
	return append(salt[:len(salt):len(salt)], v.KeyedHash("sync check", v.Caller().User, string(salt), string(numbers))[:checkBytes/2]...)
}

// openToken decrypts a token. It returns the zero token, which forces a full sync, if s was tampered with
// or issued for another store or user.
func openToken(v *entity.View, s string) (syncToken, error) {
	if _, unsealed := entity.SplitCursor(s, 4); s == "" || unsealed { // Devices may still have a token in the old, unencrypted format.
		return syncToken{}, nil
	}
	b, err := base64.RawURLEncoding.DecodeString(s)
	if err != nil || len(b) != checkBytes+numbersBytes {
		return syncToken{}, errInvalidSyncToken
	}
	check, numbers := b[:checkBytes], b[checkBytes:]
	subtle.XORBytes(numbers, numbers, v.KeyedHash("sync pad", string(check)))
	if !hmac.Equal(check, checkOf(v, check[:checkBytes/2], numbers)) {
		return syncToken{}, nil
	}
	n := func(i int) uint64 { return binary.BigEndian.Uint64(numbers[8*i:]) }
	return syncToken{n(0), n(1), n(2), n(3)}, nil
}
