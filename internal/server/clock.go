package server

import (
	"fmt"
	"path/filepath"
	"time"

	"kith/actors/entity"
	"kith/gateway/auth"
	"kith/internal/datadir"
	"kith/storage/keyfile"
)

// clockWait is how long a node waits for time servers before it lets anybody in. A
// machine that starts hears them some seconds after its network is there.
const clockWait = 20 * time.Second

// AwaitClock waits until it is known what time it is, or no longer.
func (n *Node) AwaitClock() {
	if !n.Host.ClockGuessed() || n.Host.Clustered() { // The leader has the time.
		return
	}
	n.Log.Warn("it is not known what time it is: the machine was off, and its clock is far from the last commit. Time servers are waited for", "most", clockWait)
	for end := time.Now().Add(clockWait); n.Host.ClockGuessed() && time.Now().Before(end); {
		time.Sleep(clockWait / 100)
	}
}

// estimatedTime returns the time that other machines most likely have.
func (n *Node) estimatedTime() time.Time {
	if n.Host.ClockOffset() == 0 {
		return time.Now()
	}
	if n.Host.ClockGuessed() {
		return n.Host.MaxNow()
	}
	return n.Host.Now()
}

var opened = time.Now()

// monotonicNow is the clock for connections and rate limits. It cannot be set, so a jump of the
// machine's clock does not affect them.
func monotonicNow() time.Time { return opened.Add(time.Since(opened)) }

// monotonicVerifier verifies tokens and converts their expiry times to the clock of monotonicNow.
type monotonicVerifier struct {
	*auth.Cache
	now func() time.Time
}

// Verify implements the interface of the Cache.
func (v monotonicVerifier) Verify(token string) (entity.Caller, auth.Lease, *entity.Error) {
	caller, lease, err := v.Cache.Verify(token)
	lease.Expires = monotonicNow().Add(lease.Expires.Sub(v.now()))
	return caller, lease, err
}

// restoredAt returns when the store was created or last restored, in Unix seconds. If that is not
// known, it is now, which only makes some waits longer.
func (n *Node) restoredAt() (at int64) {
	path, incarnation := filepath.Join(n.Config.DataDir, datadir.RestoredFile), uint64(0)
	text, _ := keyfile.Read(path) // Then it is not known.
	if _, err := fmt.Sscan(string(text), &incarnation, &at); err == nil && incarnation == n.DB.Incarnation() {
		return at
	}
	at = time.Now().Unix()
	if err := keyfile.Replace(path, fmt.Appendln(nil, n.DB.Incarnation(), at)); err != nil {
		n.Log.Warn("the next start will count as a restore, which delays the deletion of accounts", "error", err)
	}
	return at
}
