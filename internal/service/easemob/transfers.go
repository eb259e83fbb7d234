package easemob

import "kith.example/actors/limiter"

// maxTransfers limits concurrent uploads and history downloads, which each hold a temporary file or a compressor.
const maxTransfers = 64

var errTooManyTransfers = newError(429, "resource_limited", "too many uploads and history downloads are in progress; try again shortly")

// beginTransfer admits an upload or a history download. The caller must call end.
func (r *request) beginTransfer() (end func(), err error) {
	lease, err := r.transfers.Take(limiter.PartyOf(r.x.Caller), 1)
	if err != nil {
		return nil, errTooManyTransfers
	}
	return lease.Release, nil
}
