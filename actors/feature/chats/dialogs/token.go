package dialogs

import (
	"crypto/hmac"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strconv"

	"kith.example/actors/entity"
)

// syncToken records that a device has all changes up to the revisions since. During pagination, until holds
// the last revisions that the sync covers, and after is the last dialog read.
//
// Tokens are encrypted with a fresh salt each time. Revisions count the commits of a whole store, so on a
// quiet server they would reveal whether a recipient has blocked the caller.
//
// A token has a revision per shard range, because each store numbers its own commits. It stays valid after a split,
// because both halves continue from the same revision.
type syncToken struct {
	since, until entity.Revisions
	after        uint64

	// The remaining fields are zero unless a sync has skipped unavailable dialogs.
	skipped  uint64           // bit i is set if this sync has skipped a dialog in shard i
	ownSince entity.Revisions // replaces since for the user's own rows, by the shard of their conversation
}

// next returns the token for the sync that follows the last page. It repeats the skipped shards.
func (t syncToken) next(user entity.Ref) syncToken {
	if t.skipped == 0 {
		return syncToken{since: t.until}
	}
	return syncToken{
		since:    t.until.WithShardsOf(t.since, t.skipped),
		ownSince: entity.SameRevision(t.until.Of(user)).WithShardsOf(t.sinceOfOwnRows(user), t.skipped),
	}
}

// sinceOfOwnRows returns the revisions up to which the device has the user's own rows, by the shard of their conversation.
func (t syncToken) sinceOfOwnRows(user entity.Ref) entity.Revisions {
	if t.ownSince.IsZero() {
		return entity.SameRevision(t.since.Of(user))
	}
	return t.ownSince
}

const (
	// A sealed token is a nonce followed by the encrypted after, since and until, and optionally ownSince and
	// skipped. The nonce is half salt and half keyed hash, so it also authenticates the token.
	nonceBytes   = 16
	afterBytes   = 8
	skippedBytes = 8

	minTokenBytes = nonceBytes + afterBytes
	maxTokenBytes = minTokenBytes + 3*entity.MaxRevisionsBytes + skippedBytes
)

// seal encrypts the token. It returns "" if there is no data yet.
func (t syncToken) seal(v *entity.View) string {
	if t.since.IsZero() && t.until.IsZero() {
		return ""
	}
	body := t.until.AppendTo(t.since.AppendTo(binary.BigEndian.AppendUint64(nil, t.after)))
	if t.skipped != 0 || !t.ownSince.IsZero() {
		body = binary.BigEndian.AppendUint64(t.ownSince.AppendTo(body), t.skipped)
	}
	salt := v.KeyedHash("sync salt", v.Caller().User, strconv.FormatInt(v.Now().UnixNano(), 10), string(body))[:nonceBytes/2]
	nonce := nonceOf(v, v.Incarnation(), salt, body)
	v.XORKeyStream("sync pad", string(nonce), body)
	return base64.RawURLEncoding.EncodeToString(append(nonce, body...))
}

// openToken decrypts a token. It returns the zero token, which forces a full sync, if s was tampered with,
// or was issued to another user, by another server or before a restore.
func openToken(v *entity.View, s string) (syncToken, error) {
	return openTokenOf(v, s, v.Incarnation())
}

// epochOfToken returns the epoch in which a token was issued.
func epochOfToken(v *entity.View, s string) string {
	return v.EarlierEpoch(func(incarnation uint64) (entity.Revisions, bool) {
		t, err := openTokenOf(v, s, incarnation)
		return t.read(v.Self()), err == nil && !(t.since.IsZero() && t.until.IsZero())
	})
}

// read returns the latest revisions from which the device may have data.
func (t syncToken) read(user entity.Ref) entity.Revisions {
	if t.until.IsZero() {
		return t.since
	}
	return t.next(user).since
}

// openTokenOf is openToken for a token from any incarnation of the store.
func openTokenOf(v *entity.View, s string, incarnation uint64) (syncToken, error) {
	if s == "" {
		return syncToken{}, nil
	}
	b, err := base64.RawURLEncoding.DecodeString(s)
	if err != nil || len(b) < minTokenBytes || len(b) > maxTokenBytes {
		return syncToken{}, errInvalidSyncToken
	}
	nonce, body := b[:nonceBytes], b[nonceBytes:]
	v.XORKeyStream("sync pad", string(nonce), body)
	if !hmac.Equal(nonce, nonceOf(v, incarnation, nonce[:nonceBytes/2], body)) {
		return syncToken{}, nil
	}
	since, rest, hasSince := entity.CutRevisions(body[afterBytes:])
	until, rest, hasUntil := entity.CutRevisions(rest)
	if !hasSince || !hasUntil {
		return syncToken{}, errInvalidSyncToken
	}
	t := syncToken{since: since, until: until, after: binary.BigEndian.Uint64(body)}
	if ownSince, rest, ok := entity.CutRevisions(rest); ok && len(rest) == skippedBytes {
		t.ownSince = ownSince
		t.skipped = binary.BigEndian.Uint64(rest)
	}
	return t, nil
}

// nonceOf binds a token's plaintext to the caller and to the incarnation that its revisions refer to.
func nonceOf(v *entity.View, incarnation uint64, salt, body []byte) []byte {
	check := v.KeyedHash("sync check", v.Caller().User, strconv.FormatUint(incarnation, 10), string(salt), string(body))
	return slices.Concat(salt, check[:nonceBytes/2])
}
