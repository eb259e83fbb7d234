package entity

import (
	"fmt"
	"strconv"
)

// A backup without its log lacks all later sign-outs, so restoring it must end every session. Instead of
// changing each user's rows, the store records one time, the session cutoff, before it serves any client. The
// cutoff is constant until the next such restore. Each replica set has its own.

// sessionCutoffRow is the name of the ClusterRow that holds the cutoff, and the incarnation that set it.
const sessionCutoffRow = "session cutoff"

// SessionCutoffRow returns the write that stores a session cutoff, in Unix seconds.
func SessionCutoffRow(cutoff int64, incarnation uint64) Write {
	return ClusterRow(sessionCutoffRow, []byte(strconv.FormatInt(cutoff, 10)+" "+strconv.FormatUint(incarnation, 10)))
}

// ReadSessionCutoff returns the values of SessionCutoffRow, or zeros if the store has no cutoff.
func ReadSessionCutoff(rows Reader) (cutoff int64, incarnation uint64, err error) {
	text, err := ReadClusterRow(rows, sessionCutoffRow)
	if err == nil && text != nil {
		_, err = fmt.Sscan(string(text), &cutoff, &incarnation)
	}
	if err != nil {
		return 0, 0, fmt.Errorf("read the session cutoff: %w", err)
	}
	return cutoff, incarnation, nil
}

// WithSessionCutoff returns a copy of r that uses a store's session cutoff.
func (r *Registry) WithSessionCutoff(cutoff int64) *Registry {
	copied := *r
	copied.sessionCutoff = cutoff
	return &copied
}

// SessionCutoff returns the time through which a restore has revoked all sessions, in Unix seconds, or 0.
func (r *Registry) SessionCutoff() int64 { return r.sessionCutoff }

// SessionCutoff returns Registry.SessionCutoff for the store of v's entity.
func SessionCutoff(v Viewer) int64 { return v.view().reg.sessionCutoff }
