package session

import (
	"cmp"
	"log/slog"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/activity"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
)

// A Backend runs calls and reads logs. The host implements it. Its methods never block, and call done
// exactly once: synchronously if the request is rejected, and otherwise usually from another goroutine.
type Backend interface {
	// Submit runs a call. For a command, done is called before its events are
	// published.
	Submit(c *entity.Call, done func(entity.Result))
	// Positions reads the viewer's position in each log from the durable view, in the order of refs. It
	// stops early if gone returns true. If refs starts with the viewer's own log, then all events
	// that are addressed to the viewer and committed after the read will reach the hub.
	Positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position))
	// Replay reads up to limit events after the given seq from the durable view.
	Replay(viewer entity.Caller, gone func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page))
	// InitialPositions reads the positions for a connecting device: in the user's own log, their most
	// recent conversations, and the logs in heard. heard maps each log to the last seq that the device
	// received.
	InitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions))
	// Published returns the revision of the last commit whose events have all been published
	// to the hub, in the store that holds ref.
	Published(ref entity.Ref) uint64
	// Policy returns the policy of a tenant, or nil if there is no such tenant.
	Policy(t entity.Tenant) *policy.Policy
}

// A Verifier checks a token, and returns its caller and how long it is valid. from is the client's address, or the
// zero Addr if it is unknown.
type Verifier interface {
	Verify(token string, from netip.Addr) (entity.Caller, auth.Lease, *entity.Error)
}

// A RemoteVerifier is a Verifier that can return auth.ErrSecretWithheld.
type RemoteVerifier interface {
	// VerifyRemotely checks such a token with the help of a node. It must not block.
	VerifyRemotely(token string, done func(entity.Caller, auth.Lease, *entity.Error))
}

// A Conn is the connection of one session.
type Conn interface {
	// Dirty signals that the session has data to flush. It is called from any goroutine, at most once
	// between flushes. It must not block or call back into the session.
	Dirty()
	// Write writes or buffers b, and returns the total number of bytes that the socket has not yet
	// accepted. It is called only by Flush, possibly with an empty b. It must not retain b.
	Write(b []byte) (unsent int)
}

// A RemoteConn is a Conn that knows its client's address.
type RemoteConn interface {
	// ClientIP returns the address, or the zero Addr if a proxy has not reported it. It is called from any goroutine.
	ClientIP() netip.Addr
}

// A Flusher wakes the event loops, so that they write the data that sessions have queued.
// It wakes each event loop once, no matter how many of its connections have data.
type Flusher interface{ Flush() }

// Config configures a Hub. Only Registry is required.
type Config struct {
	Registry *entity.Registry

	Version string // server version reported to clients
	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer

	// After runs a function after a delay, on any goroutine. If it is nil, write coalescing is disabled.
	After func(time.Duration, func())

	// Requests is the per-user rate limiter. Share it with the HTTP API so that each user has a single
	// budget. If it is nil, the hub creates its own.
	Requests *ratelimit.Requests

	// Activity records the use of open connections. It can be set on the Hub until Serve is called.
	Activity *activity.Recorder

	// AuthTimeout is how long a new connection has to send its connect command. The tenant is unknown
	// until then, so set it to the largest auth_timeout of any tenant. Default: 5 seconds.
	AuthTimeout time.Duration

	// PresenceDelay is how long after a user's last session closes they are reported as offline. It hides
	// brief reconnects, such as a phone switching networks. Default: 10 seconds.
	PresenceDelay time.Duration

	// MaxRecover limits the missed events replayed per channel on reconnect. A client that missed more
	// gets "recovered: false" and must page through the history. Default: 10,000.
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
		c.Requests = ratelimit.NewRequests(new(tenancy.Registry))
	}
	c.AuthTimeout = cmp.Or(c.AuthTimeout, defaultAuthTimeout)
	c.PresenceDelay = cmp.Or(c.PresenceDelay, defaultPresenceDelay)
	c.MaxRecover = cmp.Or(c.MaxRecover, defaultMaxRecover)
	return c
}
