package signin

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// Whoever holds an unlocked phone can prove the names of its account: the address, the number and other services.
// They can do all that the owner can, except to have been there first. So the oldest name is the account's anchor.
// It can take the account back (reclaim.go), also for a week after it has left, and past a second password of the
// last week. Nothing else has such a way back, so whatever the owner removes besides is gone for good.
//
// A name that will be the anchor in some days has no way back yet. So until then no code can displace it.

var reclaimWindow = policy.NewDuration("account_reclaim_window", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * day,
	About: "is how long the anchor of an account (its oldest mail address, phone number or other service) can take it back after it was replaced or removed. " +
		"For as long, a new second password does not stop it, and a new name beside an older password is no anchor. " +
		"7 d: the owner has noticed by then, and no carrier has given the number to somebody else."})

// formerNames has at most one row: the anchor while it is not among the credentials.
var formerNames = entity.TableBy[pb.FormerNameKey]()

// anchor returns the credential that can take the account back, or nil. A name that has come lately, beside an older
// password or passkey, may be a thief's. Then the password is the anchor, but only while it is the password: people
// change it because others know it.
func anchor(v entity.Viewer) *pb.Credential {
	if row, ok := reclaims.Get(v); ok {
		return row.Credential
	}
	if f := formerAnchor(v); f != nil {
		return f.Credential
	}
	name := oldestName(v)
	if name == nil || within(v, name.AddedAt, reclaimWindow.Of(v)) && slices.ContainsFunc(listed(v), precedes(name)) {
		return user.Credential(v, pb.Credential_PASSWORD)
	}
	return name
}

// precedes returns whether a credential is a password or a passkey that was there before a name.
func precedes(name *pb.Credential) func(*pb.Credential) bool {
	return func(c *pb.Credential) bool {
		return c.Id < name.Id && (c.Method == pb.Credential_PASSWORD || c.Method == pb.Credential_PASSKEY)
	}
}

func oldestName(v entity.Viewer) (oldest *pb.Credential) {
	for _, c := range listed(v) {
		if c.Method.Leads() && (oldest == nil || c.Id < oldest.Id) {
			oldest = c
		}
	}
	return oldest
}

func same(a, b *pb.Credential) bool { return a != nil && a.Method == b.Method && a.Name == b.Name }

// nextAnchor returns the name that is the anchor as soon as the way back of a former one ends, or nil.
func nextAnchor(v entity.Viewer) *pb.Credential {
	f, name := formerAnchor(v), oldestName(v)
	if f == nil || name == nil || name.AddedAt > f.LeftAt && slices.ContainsFunc(listed(v), precedes(name)) {
		return nil
	}
	return name
}

// tooWeak reports whether a proof is a code in an account whose anchor is no name, or will be none. It confirms nothing,
// also if it is for the recovery address: a password has no way back.
func tooWeak(v entity.Viewer, p *pb.VerifiedProof) bool {
	return p.Credential.Method.Leads() && (!anchor(v).GetMethod().Leads() || formerAnchor(v) != nil && nextAnchor(v) == nil)
}

// formerAnchor returns the row of an anchor that has left, or nil.
func formerAnchor(v entity.Viewer) *pb.FormerName {
	for _, f := range formerNames.Scan(v, nil) {
		if now := v.Now().UnixMilli(); f.LeftAt <= now && now < f.Until && !owns(v, &pb.VerifiedProof{Credential: f.Credential}) {
			return f
		}
	}
	return nil
}

// hasNewSecondPassword reports whether the user has a second password that does not stop the anchor yet.
func hasNewSecondPassword(v entity.Viewer) bool {
	own, _ := user.Credentials.Get(v)
	now := v.Now().UnixMilli()
	return own.GetLockedAt() <= now && now < own.GetGuardsFrom() && user.Credential(v, pb.Credential_SECOND_PASSWORD) != nil && anchor(v).GetMethod().Leads()
}

// beforeAdding is called before the caller adds a credential.
func beforeAdding(tx *entity.Tx, c *pb.Credential) error {
	old := user.Credential(tx, c.Method)
	switch {
	case c.Method == pb.Credential_SECOND_PASSWORD && (old == nil || tx.Caller().Key() != ""):
		own := user.Credentials.Edit(tx)
		own.LockedAt, own.LockedBy = tx.Now().UnixMilli(), tx.Caller().Device
		// A name that follows an anchor which has left gets a whole week, too.
		if own.GuardsFrom = max(own.LockedAt, formerAnchor(tx).GetUntil()) + reclaimWindow.Of(tx).Milliseconds(); tx.Caller().Key() != "" {
			own.GuardsFrom = 0
		}
		user.Credentials.Put(tx, own)
	case old != nil && !allowsMultiple(c.Method) && !same(formerAnchor(tx).GetCredential(), c):
		return beforeDisplacing(tx, old)
	}
	return nil
}

// beforeDisplacing is called before the caller replaces or removes a credential.
func beforeDisplacing(tx *entity.Tx, c *pb.Credential) error {
	if err := requireNotNextAnchor(tx, c); err != nil {
		return err
	}
	keepFormerAnchor(tx, c)
	return nil
}

// requireNotNextAnchor returns an error if a credential has to stay, except for a server key.
func requireNotNextAnchor(v entity.Viewer, c *pb.Credential) error {
	if c != nil && same(nextAnchor(v), c) && v.Caller().Key() == "" {
		return entity.Errorf(entity.Conflict, "the oldest way to sign in has left this account lately, so this one has to stay until %s, unless that one comes back", user.FormatTime(formerAnchor(v).Until))
	}
	return nil
}

// keepFormerAnchor is called before a credential leaves.
func keepFormerAnchor(tx *entity.Tx, c *pb.Credential) {
	if c.Method.Leads() && same(anchor(tx), c) {
		row := &pb.FormerName{Credential: c, LeftAt: tx.Now().UnixMilli(), LeftBy: tx.Caller().Device, Until: tx.Now().Add(reclaimWindow.Of(tx)).UnixMilli()}
		dropFormerAnchor(tx)
		formerNames.Put(tx, pb.FormerNameKey{Number: uint64(c.Id)}, row)
		tellName(tx, row, row.Until)
	}
}

// applyServerOverride is called after a change of credentials. That of a server key is final.
func applyServerOverride(tx *entity.Tx) {
	if tx.Caller().Key() != "" {
		dropFormerAnchor(tx)
		dropReclaim(tx)
	}
}

func dropFormerAnchor(tx *entity.Tx) {
	for key, f := range formerNames.Scan(tx, nil) {
		formerNames.Delete(tx, key)
		tellName(tx, f, 0)
	}
}

func tellName(tx *entity.Tx, f *pb.FormerName, until int64) {
	if until != 0 { // The row there can outlast the one here, and an erasure must find it.
		user.AddDataLocation(tx, entity.Name(tx.Self().Tenant, f.Credential.Name))
	}
	tx.Tell(entity.Name(tx.Self().Tenant, f.Credential.Name), &pb.SetFormerHolderRequest{UserId: user.Accounts.Edit(tx).UserId, Until: until, AddedAt: f.Credential.AddedAt})
}

// warning returns what all devices have to ask about, or nil. The device that has done it asks some hours later.
func warning(v entity.Viewer) *pb.FormerCredentialItem {
	warn := func(by string, at int64) bool { return by != v.Caller().Device || !within(v, at, remindAfter.Of(v)) }
	if f := formerAnchor(v); f != nil {
		return &pb.FormerCredentialItem{LeftAt: f.LeftAt, Until: f.Until, Warn: warn(f.LeftBy, f.LeftAt)}
	}
	if own, _ := user.Credentials.Get(v); hasNewSecondPassword(v) {
		return &pb.FormerCredentialItem{LeftAt: own.LockedAt, Until: own.GuardsFrom, Warn: warn(own.LockedBy, own.LockedAt), SecondPassword: true}
	}
	return nil
}
