package signin

import (
	"cmp"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Whoever holds an unlocked phone reads its codes, and can replace the address that gets them. So a former
// address or number can undo that for some days. Between two names the one that was added first wins.
// A second password locks the owner out just as well. So the names from before it can undo it, too, and
// until then it guards nothing against them.

var undoFor = entity.NewSpan("former_address_undoes_for", 7*day, entity.Setting[time.Duration]{Least: time.Hour, Most: 30 * day,
	About: "is how long a code for a mail address or a phone number that was replaced or removed can undo that change, and what has followed it. " +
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
	old := user.Credential(tx, way)
	if keepWayBack(tx, old); way == pb.Credential_SECOND_PASSWORD && old == nil {
		keepWayBack(tx, user.Credential(tx, pb.Credential_MAIL))
		keepWayBack(tx, user.Credential(tx, pb.Credential_PHONE))
	}
}

// keepWayBack is called before a change that a credential, which may be nil, can undo if it is a name.
func keepWayBack(tx *entity.Tx, c *pb.Credential) {
	if c.GetWay() != pb.Credential_MAIL && c.GetWay() != pb.Credential_PHONE {
		return
	}
	if tx.Caller().Key() != "" {
		endWaysBack(tx, func(f *pb.FormerName) bool { return f.Credential.Name == c.Name })
		return
	}
	now, until := tx.Now().UnixMilli(), tx.Now().Add(undoFor.Of(tx)).UnixMilli()
	row := &pb.FormerName{
		Credential: c, LeftAt: now, LeftBy: tx.Caller().Device, Until: until, KeptUntil: until,
		Guarded: user.Credential(tx, pb.Credential_SECOND_PASSWORD) != nil,
	}
	for _, old := range formerNames.Scan(tx, nil) {
		if old.Credential.Name != c.Name {
			continue
		}
		if row.Guarded && !old.Guarded && inTime(tx, old) { // The second password is a part of this change.
			row.Guarded, row.Since = false, cmp.Or(old.Since, old.LeftAt)
		}
		// A name that has undone a change gets no new time, so that a fight ends. It does not lose the rest
		// of its time either: a thief could use it up while they have the phone.
		if row.Credential = old.Credential; old.KeptUntil > max(old.Until, now) {
			row.Until, row.KeptUntil = old.Until, old.KeptUntil
		}
	}
	if row.Until <= now || row.Credential == c && newcomer(tx, c) {
		return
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

func tellName(tx *entity.Tx, f *pb.FormerName, until int64) {
	tx.Tell(entity.Name(tx.Self().Tenant, f.Credential.Name), &pb.LeaveNameRequest{UserId: user.Accounts.Edit(tx).UserId, Until: until})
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
	f = f.CloneVT()
	if current(tx, f) && f.KeptUntil == f.Until { // The caller may be a thief, who replaces the name next.
		f.Until = tx.Now().Add(undoFor.Of(tx)).UnixMilli()
	}
	back, since := f.Credential, cmp.Or(f.Since, f.LeftAt)
	lately := since - remindAfter.Of(tx).Milliseconds()
	user.KeepAccount(tx)
	dropNewNumber(tx)
	for _, c := range slices.Backward(user.Credentials.Edit(tx).Credentials) {
		gone := c.Way == back.Way || c.Way == pb.Credential_OTHER_DEVICE || c.Id > back.Id && c.AddedAt >= lately
		if c.Way == pb.Credential_SECOND_PASSWORD || c.Way == pb.Credential_RECOVERY_MAIL {
			gone = !f.Guarded
		}
		if gone && c.Id != back.Id {
			drop(tx, c)
		}
	}
	endWaysBack(tx, func(other *pb.FormerName) bool { return other.Credential.Id > back.Id })
	expel(tx, others(tx, func(d *pb.KnownDevice) bool {
		return d.AddedAt >= since || d.Reminder != nil && d.AddedAt >= since-undoFor.Of(tx).Milliseconds()
	})...)
	endConfirmations(tx)

	f.KeptUntil = f.Until + undoFor.Of(tx).Milliseconds()
	formerNames.Put(tx, formerKey(f), f)
	if own := user.Credentials.Edit(tx); !current(tx, f) {
		own.Credentials = append(own.Credentials, back)
		user.Credentials.Put(tx, own)
		tx.Tell(entity.Name(tx.Self().Tenant, back.Name), &pb.HoldNameRequest{Name: back.Name, Replaces: replaces})
	}
	user.Log(tx, &pb.SecurityEntry{What: pb.SecurityEntry_CHANGE_UNDONE, Way: back.Way, Detail: back.Label})
	tx.Emit(&pb.CredentialsChanged{})
}
