package backup

import "time"

// maxClockSkew is how far in the future a backup's timestamp may be. Scheduling and retention ignore
// backups beyond it, because those were created while the clock was wrong.
const maxClockSkew = 5 * time.Minute

// LastSuccess returns the time of a store's newest undamaged backup, or the zero time.
// all must be sorted newest first.
func LastSuccess(all []Info, store string, now time.Time) time.Time {
	for _, b := range all {
		if b.Store == store && !b.Damaged && b.At.Sub(now) <= maxClockSkew {
			return b.At
		}
	}
	return time.Time{}
}

// NewestOf returns the newest undamaged backup at the destination that the log of a history continues. all must be sorted
// newest first.
func (r Repository) NewestOf(all []Info, history string, now time.Time) (Info, bool) {
	for _, b := range all {
		if b.History == history && b.InBucket() == (r.Bucket != nil) && !b.Damaged && b.At.Sub(now) <= maxClockSkew {
			return b, true
		}
	}
	return Info{}, false
}

// Expired returns a store's backups that exceed Keep or MaxAge. all must be sorted newest first.
// It ignores other stores, so an empty server that is started by mistake cannot expire the real backups.
//
// It always keeps the newest undamaged backup, and the newest backup with no lost files. Keep ignores named backups.
// onPeer is the time of the newest backup held only by another node, or zero. That backup is assumed to be
// good, so that a former leader's last backup eventually expires.
func (c Config) Expired(all []Info, store string, now, onPeer time.Time) (expired []Info) {
	kept := 0
	haveUndamaged := false
	haveComplete := false
	for _, b := range all {
		if b.Store != store || b.At.Sub(now) > maxClockSkew {
			continue
		}
		complete := !b.Damaged && b.LostFiles == 0
		needed := (!b.Damaged && !haveUndamaged || complete && !haveComplete) && !onPeer.After(b.At)
		haveUndamaged = haveUndamaged || !b.Damaged
		haveComplete = haveComplete || complete
		isRecent := now.Sub(b.At) <= c.MaxAge
		switch {
		case b.Named && (needed || isRecent):
		case needed, kept < c.Keep && isRecent:
			kept++
		default:
			expired = append(expired, b)
		}
	}
	return expired
}
