package push

import (
	"context"
	"errors"
	"net"
	"time"

	"kith.example/gateway/ratelimit"
)

// New connections to unknown push services share one rate limit. A TLS handshake costs milliseconds of CPU
// time, and a malicious endpoint could force one for every notification. Legitimate services keep their
// connections open.
const (
	dialInterval = 50 * time.Millisecond
	dialBurst    = 200
)

// unknownService is the context key that marks a request to an unknown push service. See poolKey.isKnown.
type unknownService struct{}

type dialer func(ctx context.Context, network, address string) (net.Conn, error)

// rateLimited wraps dial with the rate limit for connections to unknown push services.
func (dial dialer) rateLimited(now func() time.Time) dialer {
	dials := ratelimit.NewBuckets[unknownService]()
	rate := ratelimit.Rate{Each: dialInterval, Burst: dialBurst}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if ctx.Value(unknownService{}) != nil && dials.Take(unknownService{}, rate, now()) > 0 {
			return nil, &net.OpError{Op: "dial", Err: errors.New("connection rate limit exceeded for unknown push services")}
		}
		return dial(ctx, network, address)
	}
}
