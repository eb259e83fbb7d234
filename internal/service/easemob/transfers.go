package easemob

import (
	"sync"

	"kith/actors/entity"
)

// These limit concurrent uploads and history downloads, which each hold a temporary file or a compressor.
const (
	maxTransfers    = 64
	maxAppTransfers = 16
)

var errTooManyTransfers = newError(429, "resource_limited", "too many uploads and history downloads are in progress; try again shortly")

// A transferLimiter counts the transfers in progress. Its zero value is ready to use.
type transferLimiter struct {
	mu    sync.Mutex // guards the fields below
	total int
	byApp map[entity.Tenant]int
}

// begin admits a transfer. The caller must call end once.
func (l *transferLimiter) begin(app entity.Tenant) (end func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	// An app may not hold more slots than remain free, so that a few apps cannot take them all.
	if l.byApp[app] >= min(maxAppTransfers, maxTransfers-l.total) {
		return nil, errTooManyTransfers
	}
	if l.byApp == nil {
		l.byApp = map[entity.Tenant]int{}
	}
	l.total++
	l.byApp[app]++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.total--
		if l.byApp[app]--; l.byApp[app] == 0 {
			delete(l.byApp, app)
		}
	}, nil
}
