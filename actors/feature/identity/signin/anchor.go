package signin

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// An attacker with an unlocked phone can verify the account's email address, phone number and external
// accounts just as the owner can. The one thing they cannot fake is a credential's age, so the oldest of
// these is the recovery credential ("anchor" in the code).
//
// It can recover the account (see reclaim.go) even within account_reclaim_window after its removal, and
// bypasses a second password added within that window. Removing any other credential is final. An owner who
// cannot use it contacts support (see restore.go).
//
// Only one credential can recover the account, so a thief's credentials never compete with the owner's. It also
// wins over an older device. The server cannot tell a stolen phone from a compromised mailbox, but stolen phones
// are more common, and a user who leaves a mailbox can prepare.

var reclaimWindow = policy.NewDuration("account_reclaim_window", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * day,
	About: "is how long an account's recovery credential (its oldest email address, phone number or external account) can recover the " +
		"account after being replaced or removed. For the same period, recovery bypasses a newly added second password, and a " +
		"credential added after a password cannot be used for recovery. The default gives the owner time to notice, and ends before a " +
		"carrier reassigns a number."})

// formerNames holds the recovery credential after it was replaced or removed. It has at most one row.
var formerNames = entity.TableBy[pb.FormerNameKey]()

// anchor returns the account's recovery credential, or nil. A login name recently added to an account with
// a password or passkey may be an attacker's, so the current password is used instead. A former password
// never qualifies, because it may have been changed after a leak.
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

// precedes returns a predicate that matches passwords and passkeys added before name.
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

// tooWeak reports whether p cannot authorize credential changes. That applies to every login name,
// including the recovery email, while the recovery credential is not a login name.
// Otherwise an attacker could use a code to replace the password, which cannot be undone.
func tooWeak(v entity.Viewer, p *pb.VerifiedProof) bool {
	return p.Credential.Method.Leads() && !anchor(v).GetMethod().Leads()
}

// formerAnchor returns the removed recovery credential if it can still recover the account, or nil.
func formerAnchor(v entity.Viewer) *pb.FormerName {
	for _, f := range formerNames.Scan(v, nil) {
		if now := v.Now().UnixMilli(); f.LeftAt <= now && now < f.Until && !owns(v, &pb.VerifiedProof{Credential: f.Credential}) {
			return f
		}
	}
	return nil
}

// hasNewSecondPassword reports whether the second password is new enough for account recovery to bypass
// it.
func hasNewSecondPassword(v entity.Viewer) bool {
	own, _ := user.Credentials.Get(v)
	now := v.Now().UnixMilli()
	return own.GetLockedAt() <= now && now < own.GetGuardsFrom() && user.Credential(v, pb.Credential_SECOND_PASSWORD) != nil && anchor(v).GetMethod().Leads()
}

// beforeAdding updates the account recovery state before c is added.
func beforeAdding(tx *entity.Tx, c *pb.Credential) {
	old := user.Credential(tx, c.Method)
	switch {
	case c.Method == pb.Credential_SECOND_PASSWORD && (old == nil || tx.Caller().Key() != ""):
		own := user.Credentials.Edit(tx)
		own.LockedAt = tx.Now().UnixMilli()
		own.LockedBy = tx.Caller().Device
		own.GuardsFrom = own.LockedAt + reclaimWindow.Of(tx).Milliseconds()
		if tx.Caller().Key() != "" {
			own.GuardsFrom = 0
		}
		user.Credentials.Put(tx, own)
	case old != nil && !allowsMultiple(c.Method) && !same(formerAnchor(tx).GetCredential(), c):
		keepFormerAnchor(tx, old)
	}
}

// keepFormerAnchor starts the recovery window if c, which is about to be removed, is the recovery
// credential.
func keepFormerAnchor(tx *entity.Tx, c *pb.Credential) {
	if c.Method.Leads() && same(anchor(tx), c) {
		row := &pb.FormerName{Credential: c, LeftAt: tx.Now().UnixMilli(), LeftBy: tx.Caller().Device, Until: tx.Now().Add(reclaimWindow.Of(tx)).UnixMilli()}
		dropFormerAnchor(tx)
		formerNames.Put(tx, pb.FormerNameKey{Number: uint64(c.Id)}, row)
		tellName(tx, row, row.Until)
	}
}

// applyServerOverride makes a server key's credential change final, by discarding the former recovery
// credential and any pending recovery.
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
	if until != 0 { // The login name's row can outlive this user's row, and erasure must still find it.
		user.AddDataLocation(tx, entity.Name(tx.Self().Tenant, f.Credential.Name))
	}
	tx.Tell(entity.Name(tx.Self().Tenant, f.Credential.Name), &pb.SetFormerHolderRequest{
		UserId:  user.Accounts.Edit(tx).UserId,
		Until:   until,
		AddedAt: f.Credential.AddedAt,
	})
}

// warning returns the recent change that the user should confirm, or nil. The device that made the change
// is prompted only after new_device_reminder.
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
