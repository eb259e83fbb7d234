package push

import (
	"context"
	"errors"
	"net"
	"time"

	"kith/gateway/ratelimit"
)

// A handshake takes milliseconds of CPU time, and a service that a user has made up can ask for one with each
// notification. So new connections to all services that are not known share a rate. Real ones keep their connections.
const (
	dialInterval = 50 * time.Millisecond
	dialBurst    = 200
)

// unknownService marks the context of a request to such a service.
type unknownService struct{}

type dialer func(ctx context.Context, network, address string) (net.Conn, error)

// rateLimited returns a dialer that keeps that rate.
func (dial dialer) rateLimited(now func() time.Time) dialer {
	dials, rate := ratelimit.NewBuckets[unknownService](), ratelimit.Rate{Each: dialInterval, Burst: dialBurst}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if ctx.Value(unknownService{}) != nil && dials.Take(unknownService{}, rate, now()) > 0 {
			return nil, &net.OpError{Op: "dial", Err: errors.New("too many connections are made to services that are not known")}
		}
		return dial(ctx, network, address)
	}
}
