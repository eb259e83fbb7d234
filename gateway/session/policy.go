package session

import (
	"fmt"
	"time"

	"kith.example/actors/policy"
)

// Policy keys for session limits and timeouts.
var (
	MaxSessions = policy.NewInt("max_sessions", 16, policy.Setting[int]{Unit: "sessions", Min: 1, Max: 1000,
		Profiles: map[string]int{"bench": 1000},
		About:    "limits the number of concurrent sessions per user. At the limit, a new session replaces an older one. The default allows four devices on each of four platforms."})
	// The minimum fits the largest frame and its header.
	OutQueueBytes = policy.NewInt("out_queue_bytes", 256<<10, policy.Setting[int]{Unit: "bytes", Min: 64 << 10, Max: 16 << 20,
		About: "limits the size of each connection's send queue. When the queue is half full, signals are dropped. When it is full, the connection is closed, and the client reconnects and recovers. " +
			"The default fits the largest page of results. At 1 MiB, 10,000 slow clients could use 10 GB."})
	MaxFollowed = policy.NewInt("max_followed", 3000, policy.Setting[int]{Unit: "people", Min: 1, Max: 3000,
		About: "limits the number of users whose online status one user can subscribe to at a time. The default matches Easemob."})
	PingEvery = policy.NewDuration("ping_interval", 25*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: 10 * time.Minute,
		About: "is how often the server pings a client. The default matches the SDKs and, together with pong_timeout, detects a lost connection within 35 seconds. " +
			"Pings also keep connections alive through NATs, which often drop idle connections after a minute."})
	PongTimeout = policy.NewDuration("pong_timeout", 10*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: 5 * time.Minute,
		About: "is how long a client has to respond to a ping before it is disconnected.",
		Check: beforeNextPing})
	AuthTimeout = policy.NewDuration("auth_timeout", 5*time.Second, policy.Setting[time.Duration]{Min: time.Second, Max: time.Minute,
		About: "is how long a connection may stay open without a valid token. A slow phone needs about 2 seconds. A longer timeout lets unauthenticated clients tie up more sockets."})
)

func beforeNextPing(p *policy.Policy, timeout time.Duration) error {
	if every := PingEvery.Of(p); timeout >= every {
		return fmt.Errorf("pong_timeout is %v; it must be less than ping_interval (%v)", timeout, every)
	}
	return nil
}
