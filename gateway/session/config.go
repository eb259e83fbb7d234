package session

import (
	"cmp"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	"kith/actors/policy"
	"kith/gateway/auth"
	"kith/gateway/ratelimit"
)

// A Backend runs calls and reads logs. The host implements it. Its methods never block.
// Each calls done once: at once if it refuses, otherwise usually from another goroutine.
type Backend interface {
	// Submit runs a call. For a command, done is called before its events are
	// published.
	Submit(c *entity.Call, done func(entity.Result))
	// Positions reads the viewer's positions in logs, in the durable view. done gets them
	// in the order of refs. If gone returns true, the result is not needed any more, and
	// the rest is not read.
	Positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position))
	// Replay reads at most limit events after a seq, in the durable view.
	Replay(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page))
	// InitialPositions reads the positions of the logs that a device receives: the user's own, the
	// latest of their conversations, and the logs in heard, which the device has received
	// up to the given seq.
	InitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions))
	// Published returns the revision of the last commit whose events have all been published
	// to the hub.
	Published() uint64
	// Policy returns the policy of a tenant, or nil if there is no such tenant.
	Policy(t entity.Tenant) *policy.Policy
}

// A Verifier checks a token, and returns its caller and how long it is valid.
type Verifier interface {
	Verify(token string) (entity.Caller, auth.Lease, *entity.Error)
}

// A Conn is the connection of one session.
type Conn interface {
	// Dirty is called when Flush has something to write. Any goroutine may call it, once
	// until the next Flush. It must not block or call the session.
	Dirty()
	// Write writes b to the socket or to a buffer, and returns how many bytes the socket
	// has not accepted yet, including earlier ones. Only Flush calls it, also with an
	// empty b. It keeps no reference to b.
	Write(b []byte) (unsent int)
}

// A Flusher wakes the event loops, so that they write the data that sessions have queued.
// It wakes each event loop once, no matter how many of its connections have data.
type Flusher interface{ Flush() }

// Config has the settings of a Hub. Registry is required.
type Config struct {
	Registry *entity.Registry

	Version string // of the server, told to clients
	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer

	// After runs a function later, on any goroutine. Without it, events for a crowd are written as soon as all others.
	After func(time.Duration, func())

	// Requests limits the request rates of users. By default the hub creates its own. The
	// HTTP API uses the same one, so that a user has one budget for both.
	Requests *ratelimit.Requests

	// AuthTimeout is the time that a connection has to send its connect command after it
	// was accepted; default 5 s. Before that command the server cannot identify the tenant,
	// so this is the maximum of all tenants' policies.
	AuthTimeout time.Duration

	// PresenceDelay is the time between the end of a user's last session and the report
	// that the user is offline; default 10 s. A phone that changes to another network has
	// reconnected by then, so its user does not appear offline.
	PresenceDelay time.Duration

	// MaxRecover is the maximum number of missed events of one channel that are sent to a
	// client that reconnects; default 10,000. A client that has missed more gets recovered:
	// false, and reads the history in pages.
	MaxRecover uint64
}

const (
	defaultAuthTimeout   = 5 * time.Second
	defaultPresenceDelay = 10 * time.Second
	defaultMaxRecover    = 10_000
)

func (c Config) withDefaults() Config {
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Metrics == nil {
		c.Metrics = prometheus.NewRegistry()
	}
	if c.Requests == nil {
		c.Requests = ratelimit.NewRequests()
	}
	c.AuthTimeout = cmp.Or(c.AuthTimeout, defaultAuthTimeout)
	c.PresenceDelay = cmp.Or(c.PresenceDelay, defaultPresenceDelay)
	c.MaxRecover = cmp.Or(c.MaxRecover, defaultMaxRecover)
	return c
}
