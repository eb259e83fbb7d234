package reconciler

import (
	"context"
	"time"

	"kith.example/internal/payment"
)

// A restored store lacks the sales that followed its backup. It cannot tell whether they are lost, or whether the
// original server still runs and delivers them. The two share only the provider, so the restored server marks such a
// sale as unclaimed there, and any server that has the sale removes the mark in its next sweep. A daily sign of life on
// each sale would also work, but would cost a request per sale and day even if nothing was ever restored.

// claimWindow is how long a sale must stay unclaimed before it is refunded. It covers one failed daily sweep.
const claimWindow = 3 * day

// MayRefund reports whether a sale that this store lacks is in no other copy of the store either. If that is not known
// yet, it marks the sale as unclaimed, and a later sweep decides. origin is the sale's checkout, or nil.
func (s *Sweep) MayRefund(ctx context.Context, p payment.Provider, sale payment.Sale, origin *payment.Checkout) (bool, error) {
	switch {
	case origin != nil && origin.Store == s.store:
		return true, nil
	case origin != nil && origin.Store != "" && origin.Created.After(s.restoredAt): // Another copy has run since the restore.
		return false, nil
	case s.isDeleted: // The erasure list extends a deletion to all copies.
		return true, nil
	}
	waited := s.started.Sub(sale.UnclaimedSince)
	isMarked := !sale.UnclaimedSince.IsZero() && waited > -day // A later mark is from a clock that was ahead.
	if isMarked && waited >= claimWindow {
		return true, nil
	}
	s.unclaimed++
	if isMarked {
		return false, nil
	}
	return false, p.MarkUnclaimed(ctx, sale, s.started)
}

// Claim keeps other copies of the store from refunding a sale that this store has.
func Claim(ctx context.Context, p payment.Provider, sale payment.Sale) error {
	if sale.UnclaimedSince.IsZero() {
		return nil
	}
	return p.MarkUnclaimed(ctx, sale, time.Time{})
}
