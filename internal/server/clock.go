package server

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/auth"
	"kith.example/internal/datadir"
	"kith.example/storage/keyfile"
)

// clockWait is how long a node waits for time synchronization before accepting connections. After boot,
// NTP usually syncs a few seconds after the network comes up.
const clockWait = 20 * time.Second

// AwaitClock waits up to clockWait for the system clock to become trustworthy.
func (n *Node) AwaitClock() {
	if !n.Host.ClockGuessed() || n.Host.Clustered() { // A cluster uses the leader's time.
		return
	}
	n.Log.Warn("system clock is far from the last commit after a reboot; waiting for time synchronization", "timeout", clockWait)
	for end := time.Now().Add(clockWait); n.Host.ClockGuessed() && time.Now().Before(end); {
		time.Sleep(clockWait / 100)
	}
}

// estimatedTime returns the best estimate of real time, for timestamps that other machines verify.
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

// monotonicNow is the clock for connections and rate limits. System clock jumps do not affect it.
func monotonicNow() time.Time { return opened.Add(time.Since(opened)) }

// monotonicVerifier verifies tokens and converts their expiry times to the clock of monotonicNow.
type monotonicVerifier struct {
	*auth.Cache
	now func() time.Time
}

// Verify is like auth.Cache.Verify, but returns the lease's expiry on the monotonic clock.
func (v monotonicVerifier) Verify(token string, from netip.Addr) (entity.Caller, auth.Lease, *entity.Error) {
	caller, lease, err := v.Cache.Verify(token, from)
	return caller, v.convert(lease), err
}

func (v monotonicVerifier) convert(lease auth.Lease) auth.Lease {
	lease.Expires = monotonicNow().Add(lease.Expires.Sub(v.now()))
	return lease
}

// restoredAt returns when the store was created or last restored, in Unix seconds. If that is unknown, it
// records and returns the current time, which at worst extends some waiting periods.
func (n *Node) restoredAt() (at int64) {
	path := filepath.Join(n.Config.DataDir, datadir.RestoredFile)
	incarnation := uint64(0)
	text, _ := keyfile.Read(path) // An unreadable file means the time is unknown.
	if _, err := fmt.Sscan(string(text), &incarnation, &at); err == nil && incarnation == n.DB.Incarnation() {
		return at
	}
	at = time.Now().Unix()
	if err := keyfile.Replace(path, fmt.Appendln(nil, n.DB.Incarnation(), at)); err != nil {
		n.Log.Warn("failed to save the restore time; the next start will be treated as a restore and delay account deletions", "error", err)
	}
	return at
}
