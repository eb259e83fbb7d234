package signin

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Whoever holds an unlocked phone can prove the names of its account: the address, the number and other services.
// They can do all that the owner can, except to have been there first. So the oldest name is the account's anchor.
// It can take the account back (takeback.go), also for some days after it was replaced, removed, or put behind a
// second password. Nothing else has such a way back, so whatever the owner removes besides is gone for good.

var wayBackFor = entity.NewSpan("former_address_undoes_for", 7*day, entity.Setting[time.Duration]{Least: time.Hour, Most: 30 * day,
	About: "is how long the anchor of an account (its oldest mail address, phone number or other service) can take it back after it was replaced or removed. " +
		"For as long, a new second password does not stop it, and a new name is no anchor. " +
		"7 d: the owner has noticed by then, and no carrier has given the number to somebody else."})

// formerNames has at most one row. It stays when its name comes back: a thief may take the name away again
// through another account.
var formerNames = entity.TableBy[pb.FormerNameKey]()

// anchor returns the credential that can take the account back, or nil. A name that has come lately may be a
// thief's. Without another one the password is the anchor, but only while it is the password: people change
// it because others know it.
func anchor(v entity.Viewer) *pb.Credential {
	if row, ok := takeBacks.Get(v); ok {
		return row.Credential
	}
	if f := wayBack(v); f != nil {
		return f.Credential
	}
	var oldest *pb.Credential
	for _, c := range listed(v) {
		settled := c.Id == 1 || !within(v, c.AddedAt, wayBackFor.Of(v))
		if c.Way.Leads() && settled && (oldest == nil || c.Id < oldest.Id) {
			oldest = c
		}
	}
	if oldest == nil {
		return user.Credential(v, pb.Credential_PASSWORD)
	}
	return oldest
}

func same(a, b *pb.Credential) bool { return a != nil && a.Way == b.Way && a.Name == b.Name }

// wayBack returns the row with which the anchor can undo a change now, or nil. One that needs a second password
// cannot while there is none, or while it is the address that recovers it.
func wayBack(v entity.Viewer) *pb.FormerName {
	for _, f := range formerNames.Scan(v, nil) {
		twoSteps := user.Credential(v, pb.Credential_SECOND_PASSWORD) != nil && user.Credential(v, pb.Credential_RECOVERY_MAIL).GetName() != f.Credential.Name
		can := twoSteps || !f.Guarded
		if current(v, f) {
			can = twoSteps && !f.Guarded
		}
		if can && inTime(v, f) {
			return f
		}
	}
	return nil
}

func inTime(v entity.Viewer, f *pb.FormerName) bool {
	return f.LeftAt <= v.Now().UnixMilli() && v.Now().UnixMilli() < f.Until
}

// current reports whether the user has a name now. Then its change was a second password.
func current(v entity.Viewer, f *pb.FormerName) bool {
	return owns(v, &pb.Proved{Credential: f.Credential})
}

// beforeAdding is called before the caller adds a credential of a kind.
func beforeAdding(tx *entity.Tx, way pb.Credential_Way) {
	locks := way == pb.Credential_SECOND_PASSWORD && user.Credential(tx, way) == nil
	for _, c := range listed(tx) {
		if locks || c.Way == way && !several(way) {
			keepWayBack(tx, c)
		}
	}
}

// keepWayBack is called before a change that displaces a credential.
func keepWayBack(tx *entity.Tx, c *pb.Credential) {
	if !c.Way.Leads() || !same(anchor(tx), c) {
		return
	}
	row := &pb.FormerName{Credential: c, LeftAt: tx.Now().UnixMilli(), LeftBy: tx.Caller().Device, Until: tx.Now().Add(wayBackFor.Of(tx)).UnixMilli()}
	// A second password that the anchor can still undo is a part of this change.
	row.Guarded = user.Credential(tx, pb.Credential_SECOND_PASSWORD) != nil && wayBack(tx) == nil
	endWayBack(tx)
	formerNames.Put(tx, pb.FormerNameKey{Number: uint64(c.Id)}, row)
	tellName(tx, row, row.Until)
}

// returning returns the credential that a name was before it left, or nil. So nobody can make it younger.
func returning(v entity.Viewer, c *pb.Credential) *pb.Credential {
	for _, f := range formerNames.Scan(v, nil) {
		if same(f.Credential, c) {
			return f.Credential.CloneVT()
		}
	}
	return nil
}

// overrule is called after a change of credentials. That of a server key is final.
func overrule(tx *entity.Tx) {
	if tx.Caller().Key() != "" {
		endWayBack(tx)
		dropTakeBack(tx)
	}
}

func endWayBack(tx *entity.Tx) {
	for key, f := range formerNames.Scan(tx, nil) {
		formerNames.Delete(tx, key)
		tellName(tx, f, 0)
	}
}

func tellName(tx *entity.Tx, f *pb.FormerName, until int64) {
	tx.Tell(entity.Name(tx.Self().Tenant, f.Credential.Name), &pb.LeaveNameRequest{UserId: user.Accounts.Edit(tx).UserId, Until: until, AddedAt: f.Credential.AddedAt})
}

// undo brings the anchor back, and removes at once what has come with its change or just before. Older things
// go when the account is taken back, which may have to wait.
func undo(tx *entity.Tx, f *pb.FormerName, replaces string) {
	back, lately := f.Credential.CloneVT(), f.LeftAt-remindAfter.Of(tx).Milliseconds()
	for _, c := range slices.Backward(listed(tx)) {
		gone := c.Way == back.Way && !several(c.Way) || c.AddedAt >= lately
		if c.Way == pb.Credential_SECOND_PASSWORD || c.Way == pb.Credential_RECOVERY_MAIL {
			gone = !f.Guarded
		}
		if gone && c.Id != back.Id {
			drop(tx, c)
		}
	}
	expel(tx, others(tx, func(d *pb.KnownDevice) bool { return d.AddedAt >= f.LeftAt || d.Reminder != nil && d.AddedAt >= lately })...)
	if own := user.Credentials.Edit(tx); !current(tx, f) {
		own.Credentials = append(own.Credentials, back)
		user.Credentials.Put(tx, own)
		tx.Tell(entity.Name(tx.Self().Tenant, back.Name), &pb.HoldNameRequest{Name: back.Name, Replaces: replaces})
	}
	user.Log(tx, &pb.SecurityEntry{What: pb.SecurityEntry_CHANGE_UNDONE, Way: back.Way, Detail: back.Label})
}
