package signin

import (
	"cmp"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Whoever holds an unlocked phone can prove the names of its account: the address, the number and other services.
// So a name can undo for some days that it was replaced, removed, or put behind a second password.
//
// The thief can do all that the owner can, except to have been there first. So two rules decide every fight:
//
//  1. Nobody can renew a rank. A name that returns is the credential that it was, with its id and its time.
//     The id ranks the names of an account, and the time the accounts of a name.
//  2. A name has no way back against what outranks it. It gets none while it is new beside an older way in, and
//     loses it when an older name undoes a change, when an older credential signs all other devices out (endFight),
//     or when a server key changes any credential.
//     Against all else it has one each time, so nothing younger displaces it for good.

var undoFor = entity.NewSpan("former_address_undoes_for", 7*day, entity.Setting[time.Duration]{Least: time.Hour, Most: 30 * day,
	About: "is how long a mail address, a phone number or another service that was replaced or removed can undo that change, and what has followed it. " +
		"For as long, it can undo a second password where there was none. " +
		"7 d: the owner has noticed by then, and no carrier has given the number to somebody else."})

// maxFormerNames bounds those of a user. The youngest go first, so that a thief cannot push out the owner's.
const maxFormerNames = 8

// formerNames are sorted by age. A row stays when its name comes back, and a new second password makes one for
// each name that the user has.
var formerNames = entity.TableBy[pb.FormerNameKey]()

func formerKey(f *pb.FormerName) pb.FormerNameKey {
	return pb.FormerNameKey{Number: uint64(f.Credential.Id)}
}

// keepWaysBack is called before the caller adds a credential of a kind.
func keepWaysBack(tx *entity.Tx, way pb.Credential_Way) {
	locks := way == pb.Credential_SECOND_PASSWORD && user.Credential(tx, way) == nil
	for _, c := range listed(tx) {
		if locks || c.Way == way && !several(way) {
			keepWayBack(tx, c)
		}
	}
}

// keepWayBack is called before a change that a credential can undo if it is a name.
func keepWayBack(tx *entity.Tx, c *pb.Credential) {
	if !c.Way.Leads() || newcomer(tx, c) {
		return
	}
	now, until := tx.Now().UnixMilli(), tx.Now().Add(undoFor.Of(tx)).UnixMilli()
	row := &pb.FormerName{
		Credential: c, LeftAt: now, LeftBy: tx.Caller().Device, Until: until,
		Guarded: user.Credential(tx, pb.Credential_SECOND_PASSWORD) != nil,
	}
	if old, ok := formerNames.Get(tx, formerKey(row)); ok && row.Guarded && !old.Guarded && inTime(tx, old) {
		row.Guarded, row.Since = false, cmp.Or(old.Since, old.LeftAt) // The second password is a part of this change.
	}
	formerNames.Put(tx, formerKey(row), row)
	tellName(tx, row, row.Until)
	kept := 0
	endWaysBack(tx, func(*pb.FormerName) bool { kept++; return kept > maxFormerNames })
}

// newcomer reports whether a name has come lately, beside an older way to sign in. It may be a thief's, which
// the owner has to be able to remove for good.
func newcomer(tx *entity.Tx, c *pb.Credential) bool {
	named := user.Profiles.Edit(tx).Username != ""
	return within(tx, c.AddedAt, undoFor.Of(tx)) &&
		slices.ContainsFunc(listed(tx), func(other *pb.Credential) bool { return other.Id < c.Id && opens(other, named) })
}

// returning returns the row of a name that has left, or nil.
func returning(v entity.Viewer, c *pb.Credential) *pb.FormerName {
	for _, f := range formerNames.Scan(v, nil) {
		if f.Credential.Name == c.Name && f.Credential.Way == c.Way {
			return f
		}
	}
	return nil
}

// outrank ends the ways back of the names that are younger than another, and have come since a time.
func outrank(tx *entity.Tx, older *pb.Credential, since int64) {
	endWaysBack(tx, func(f *pb.FormerName) bool { return f.Credential.Id > older.Id && f.Credential.AddedAt >= since })
}

// endFight is called when a device that has proved the credential of a rank signs all others out. A password or a
// passkey counts as no older than the oldest name, so whoever has stolen one cannot end the way back of that name.
func endFight(tx *entity.Tx, rank uint32) {
	all := listed(tx)
	slices.SortFunc(all, func(a, b *pb.Credential) int { return cmp.Compare(a.Id, b.Id) })
	proved := slices.IndexFunc(all, func(c *pb.Credential) bool { return c.Id == rank })
	name := slices.IndexFunc(all, func(c *pb.Credential) bool { return c.Way.Leads() })
	if proved >= 0 && name >= 0 {
		outrank(tx, all[max(proved, name)], 0)
	}
}

// overrule is called after a change of credentials. That of a server key is final.
func overrule(tx *entity.Tx) {
	if tx.Caller().Key() != "" {
		endWaysBack(tx, func(*pb.FormerName) bool { return true })
	}
}

func tellName(tx *entity.Tx, f *pb.FormerName, until int64) {
	tx.Tell(entity.Name(tx.Self().Tenant, f.Credential.Name), &pb.LeaveNameRequest{UserId: user.Accounts.Edit(tx).UserId, Until: until, AddedAt: f.Credential.AddedAt})
}

func endWaysBack(tx *entity.Tx, matches func(*pb.FormerName) bool) {
	for key, f := range formerNames.Scan(tx, nil) {
		if matches(f) {
			formerNames.Delete(tx, key)
			tellName(tx, f, 0)
		}
	}
}

func inTime(v entity.Viewer, f *pb.FormerName) bool {
	return f.LeftAt <= v.Now().UnixMilli() && v.Now().UnixMilli() < f.Until
}

// current reports whether the user has a name now. Then it can only undo a second password.
func current(v entity.Viewer, f *pb.FormerName) bool {
	return owns(v, &pb.Proved{Credential: f.Credential})
}

// waysBack returns the names that can undo a change now. One that needs a second password cannot
// while there is none, or while it is the address that recovers it.
func waysBack(v entity.Viewer) (all []*pb.FormerName) {
	for _, f := range formerNames.Scan(v, nil) {
		twoSteps := user.Credential(v, pb.Credential_SECOND_PASSWORD) != nil && user.Credential(v, pb.Credential_RECOVERY_MAIL).GetName() != f.Credential.Name
		can := twoSteps || !f.Guarded
		if current(v, f) {
			can = twoSteps && !f.Guarded
		}
		if can && inTime(v, f) {
			all = append(all, f)
		}
	}
	return all
}

// wayBack returns the row with which the name of a proof can undo a change, or nil.
func wayBack(v entity.Viewer, p *pb.Proved) *pb.FormerName {
	for _, f := range waysBack(v) {
		if f.Credential.Name == p.Credential.Name {
			return f
		}
	}
	return nil
}

// undo brings a former name back, and removes what may be a thief's. They may have brought it just before the
// change. Older devices stay, and are warned of the caller's like of any other: it may be the thief who calls.
func undo(tx *entity.Tx, f *pb.FormerName, replaces string) {
	back, since := f.Credential.CloneVT(), cmp.Or(f.Since, f.LeftAt)
	for _, younger := range waysBack(tx) { // Their ways back end, so this one has to undo their changes, too.
		if younger.Credential.Id > back.Id {
			since = min(since, cmp.Or(younger.Since, younger.LeftAt))
		}
	}
	lately := since - remindAfter.Of(tx).Milliseconds()
	user.KeepAccount(tx)
	dropNewNumber(tx)
	for _, c := range slices.Backward(user.Credentials.Edit(tx).Credentials) {
		gone := c.Way == back.Way && !several(c.Way) || c.Way == pb.Credential_OTHER_DEVICE || c.Id > back.Id && c.AddedAt >= lately
		if c.Way == pb.Credential_SECOND_PASSWORD || c.Way == pb.Credential_RECOVERY_MAIL {
			gone = !f.Guarded
		}
		if gone && c.Id != back.Id {
			drop(tx, c)
		}
	}
	outrank(tx, back, 0)
	wait, begun := waits.Get(tx, pb.BegunWaitKey(thisDevice(tx)))
	forgetWaits(tx, back.Id)
	expel(tx, others(tx, func(d *pb.KnownDevice) bool {
		return d.AddedAt >= since || d.Reminder != nil && d.AddedAt >= since-undoFor.Of(tx).Milliseconds()
	})...)
	endConfirmations(tx)
	if begun { // Otherwise each change that has to be undone would make the caller wait anew.
		waits.Put(tx, pb.BegunWaitKey(thisDevice(tx)), wait)
	}

	if own := user.Credentials.Edit(tx); !current(tx, f) {
		own.Credentials = append(own.Credentials, back)
		user.Credentials.Put(tx, own)
		tx.Tell(entity.Name(tx.Self().Tenant, back.Name), &pb.HoldNameRequest{Name: back.Name, Replaces: replaces})
	}
	user.Log(tx, &pb.SecurityEntry{What: pb.SecurityEntry_CHANGE_UNDONE, Way: back.Way, Detail: back.Label})
	tx.Emit(&pb.CredentialsChanged{})
}
