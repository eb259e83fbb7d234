// Package turnrelay is a TURN server (RFC 8656) that forwards packets only between the participants of one
// call. Its relay sockets exist only in memory, so it needs one port and cannot reach any other host. It need not
// know its public IP address either. In return, if one peer needs the relay, both must use it, on the same node.
package turnrelay

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/pion/logging"
	"github.com/pion/turn/v5"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"kith.example/actors/limiter"
)

const realm = "kith"

// Config configures a Relay.
type Config struct {
	Listen  string // host:port, for both UDP and TCP; port 0 picks a free one
	MaxMbit int    // limit on all forwarded traffic, in Mbit/s
	Limiter *limiter.Limiter
	Metrics prometheus.Registerer
	Now     func() time.Time // the clock of the rate limits
}

// A Relay is a running TURN server. It is safe for concurrent use.
type Relay struct {
	server      *turn.Server
	tcp         *tcpListener
	secret      string // signs credentials; a restart invalidates them
	now         func() time.Time
	bandwidth   *limiter.Rate
	allocations *limiter.Pool
	metrics     *metrics

	mu           sync.RWMutex // guards the fields below, and participant.sockets
	participants map[string]*participant
	sockets      map[int]*socket // by port
	nextPort     int             // an offset from firstPort
}

// A participant is a device that may use the relay.
type participant struct {
	call      string
	party     limiter.Party
	bandwidth *rate.Limiter
	sockets   []*socket
}

// Listen starts a relay. Its goroutines exit after Close.
func Listen(cfg Config) (*Relay, error) {
	udp, tcp, err := listenBoth(cfg.Listen)
	if err != nil {
		return nil, err
	}
	r := &Relay{
		secret: rand.Text(), now: cfg.Now, metrics: newMetrics(),
		bandwidth:    cfg.Limiter.NewRate(limiter.Config{Name: "relay_bandwidth", Capacity: int64(cfg.MaxMbit) * bytesPerMbit}),
		allocations:  cfg.Limiter.NewPool(limiter.Config{Name: "relay_allocations", Capacity: maxAllocations}),
		participants: map[string]*participant{}, sockets: map[int]*socket{},
	}
	r.tcp = newTCPListener(tcp, cfg.Limiter, r.metrics)
	silent := &logging.DefaultLoggerFactory{Writer: io.Discard} // pion logs the addresses of clients.
	r.server, err = turn.NewServer(turn.ServerConfig{
		Realm: realm, LoggerFactory: silent, AuthHandler: r.authHandler(silent.NewLogger("")), EventHandler: r.eventHandler(),
		StrictAddressFamily: true, // IPv6 clients also get relayIP, so that they can reach IPv4 clients.
		PacketConnConfigs: []turn.PacketConnConfig{
			{PacketConn: newUDPListener(udp, r.now, r.metrics), RelayAddressGenerator: allocator{r}, PermissionHandler: isRelayIP},
		},
		ListenerConfigs: []turn.ListenerConfig{{Listener: r.tcp, RelayAddressGenerator: allocator{r}, PermissionHandler: isRelayIP}},
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start TURN server: %w", err), udp.Close(), tcp.Close())
	}
	r.registerMetrics(cfg.Metrics)
	return r, nil
}

// Addr returns the address on which the relay listens, for both UDP and TCP.
func (r *Relay) Addr() *net.TCPAddr { return r.tcp.Addr().(*net.TCPAddr) }

// Admit adds a participant to a call until Revoke, and returns credentials that are valid for ttl. Call it
// again to renew them. id must be unique across calls and contain no colon. Clients send it unencrypted.
// party pays for the participant's bandwidth and allocations.
func (r *Relay) Admit(party limiter.Party, call, id string, ttl time.Duration) (username, password string) {
	r.mu.Lock()
	if r.participants[id] == nil {
		r.participants[id] = &participant{call: call, party: party, bandwidth: rate.NewLimiter(maxParticipantBytes, maxParticipantBytes)}
	}
	r.mu.Unlock()
	return Credentials(r.secret, id, ttl)
}

// Revoke closes a participant's allocations and invalidates its credentials.
func (r *Relay) Revoke(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for p := r.participants[id]; p != nil && len(p.sockets) > 0; {
		p.sockets[0].closeLocked()
	}
	delete(r.participants, id)
}

// Close closes the port, all connections and all allocations.
func (r *Relay) Close() error { return r.server.Close() }

// Credentials returns the username "expiry:id" and its password, for a TURN server that knows secret. See
// draft-uberti-behave-turn-rest-00.
func Credentials(secret, id string, ttl time.Duration) (username, password string) {
	username, password, _ = turn.GenerateLongTermTURNRESTCredentials(secret, id, ttl) // Writing to a hash cannot fail.
	return username, password
}

func (r *Relay) authHandler(log logging.LeveledLogger) turn.AuthHandler {
	keyOf := turn.LongTermTURNRESTAuthHandler(r.secret, log)
	return func(req *turn.RequestAttributes) (string, []byte, bool) {
		id, key, ok := keyOf(req)
		r.mu.RLock()
		ok = ok && r.participants[id] != nil
		r.mu.RUnlock()
		if !ok {
			r.metrics.badCredentials.Inc()
		}
		return id, key, ok
	}
}

func (r *Relay) eventHandler() turn.EventHandler {
	return turn.EventHandler{
		OnAuth: func(_, _ net.Addr, _, _, _, _ string, ok bool) {
			if !ok {
				r.metrics.badCredentials.Inc()
			}
		},
		OnAllocationCreated: func(client, _ net.Addr, _, _, _ string, relayed net.Addr, _ int) {
			if s := r.socketAt(relayed); s != nil {
				r.tcp.keep(client, s.owner.party)
			}
		},
		OnAllocationDeleted: func(client, _ net.Addr, _, _, _ string) { r.tcp.release(client) },
		OnChannelCreated: func(_, _ net.Addr, _, _, _ string, relayed, _ net.Addr, _ uint16) {
			if s := r.socketAt(relayed); s != nil && s.channels.Add(1) > maxChannels {
				_ = s.Close() // It cannot fail.
			}
		},
	}
}
