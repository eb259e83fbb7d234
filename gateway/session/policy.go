package session

import (
	"fmt"
	"time"

	"kith/actors/policy"
)

// The limits of a tenant's sessions, in time and in memory.
var (
	MaxSessions = policy.NewInt("max_sessions", 16, policy.Setting[int]{Unit: "sessions", Min: 1, Max: 1000,
		Profiles: map[string]int{"bench": 1000},
		About:    "limits the connected sessions of a user; above the limit, a new session replaces an old one. 16: four platforms with four devices each."})
	// The minimum has room for the largest frame and its header.
	OutQueueBytes = policy.NewInt("out_queue_bytes", 256<<10, policy.Setting[int]{Unit: "bytes", Min: 64 << 10, Max: 16 << 20,
		About: "limits the data that waits for a slow client. Above half of the limit, signals are dropped; above the limit, the connection is closed, and the client reconnects and recovers. " +
			"256 KiB, the largest page: with 1 MiB, 10,000 slow readers would hold 10 GB."})
	MaxFollowed = policy.NewInt("max_followed", 3000, policy.Setting[int]{Unit: "people", Min: 1, Max: 3000,
		About: "limits the people whom one user follows at the same time, to see whether they are online. 3,000, as in Easemob."})
	PingEvery = policy.NewDuration("ping_interval", 25*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: 10 * time.Minute,
		About: "is how often the server pings a client. 25 s: the default of the SDKs. With pong_timeout, a lost connection is noticed within 35 s, " +
			"and the pings keep it open in NATs, many of which drop a silent connection after a minute."})
	PongTimeout = policy.NewDuration("pong_timeout", 10*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: 5 * time.Minute,
		About: "is how long the answer to a ping may take.",
		Check: beforeNextPing})
	AuthTimeout = policy.NewDuration("auth_timeout", 5*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: time.Minute,
		About: "is how long a connection may stay open without a valid token. 5 s: a slow phone needs 2 s, and a silent connection uses a socket during this time."})
)

func beforeNextPing(p *policy.Policy, timeout time.Duration) error {
	if every := PingEvery.Of(p); timeout >= every {
		return fmt.Errorf("pong_timeout is %v; it must be less than ping_interval (%v)", timeout, every)
	}
	return nil
}
