package dialogs

import (
	"crypto/hmac"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"strconv"

	"kith/actors/entity"
)

// syncToken records that a device has all changes up to revision since. Between pages, until is the
// last revision that the sync includes, and after is the last dialog read.
//
// Clients receive it encrypted, and never the same text twice. Revisions count the commits of the
// whole server, so on a quiet server they would reveal whether a recipient has blocked the caller.
type syncToken struct {
	incarnation         uint64 // identifies the data to which the revisions belong
	since, until, after uint64
}

const (
	// A sealed token has four encrypted numbers. Before them is the nonce, which also is their check: half salt, half keyed hash.
	numbersBytes = 4 * 8
	checkBytes   = 16
)

// seal returns an empty string if the user has no data yet.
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

// openToken returns a token of no data for one that was changed, or made by another store or for another user.
func openToken(v *entity.View, s string) (syncToken, error) {
	if _, unsealed := entity.SplitCursor(s, 4); s == "" || unsealed { // Devices may have kept one from before they were sealed.
		return syncToken{}, nil
	}
	b, err := base64.RawURLEncoding.DecodeString(s)
	if err != nil || len(b) != checkBytes+numbersBytes {
		return syncToken{}, entity.Errorf(entity.Invalid, "the token is invalid; use the token of the last response, or none to begin again")
	}
	check, numbers := b[:checkBytes], b[checkBytes:]
	subtle.XORBytes(numbers, numbers, v.KeyedHash("sync pad", string(check)))
	if !hmac.Equal(check, checkOf(v, check[:checkBytes/2], numbers)) {
		return syncToken{}, nil
	}
	n := func(i int) uint64 { return binary.BigEndian.Uint64(numbers[8*i:]) }
	return syncToken{n(0), n(1), n(2), n(3)}, nil
}
