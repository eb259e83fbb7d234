package sponsored

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Every paid order ends, and the part of its budget that is not spent by then is refunded. The functions in this
// file run on the advertiser's entity.

// idleLifetime is how long a paid ad can stay paused, rejected or in review before it ends.
const idleLifetime = 30 * day

// advance applies what follows from an order's state and the time, and stores it. o must not be modified afterward.
func advance(tx *entity.Tx, o *pb.AdOrder) {
	old, _ := orders.Get(tx, pb.AdOrderKey{Campaign: o.Id})
	followSuspension(tx, o)
	if isLive(o) {
		endIfOver(tx, o)
	}
	if o.Ended && !old.GetEnded() || isLive(o) && o.Viewers != old.GetViewers() {
		tx.EmitAnonymous(&pb.AdPaymentDue{}) // The provider's copy of the spent amount survives a restore.
	}
	if o.UploadedHashes > 0 && (o.Ended || orderStatus(tx, o) == pb.AdItem_EXPIRED) {
		deleteAudience(tx, o.Id)
		o.UploadedHashes = 0
	}
	if o.Deleted && refundDue(o) == 0 {
		orders.Delete(tx, pb.AdOrderKey{Campaign: o.Id})
		tx.EmitAnonymous(&pb.AdChanged{CampaignId: o.Id})
	} else {
		saveOrder(tx, o)
	}
	schedulePoll(tx)
}

// isLive reports whether an order is paid and can still run.
func isLive(o *pb.AdOrder) bool { return o.Payment == pb.AdOrder_PAID && !o.Ended }

func spent(o *pb.AdOrder) int64 { return o.Budget * int64(o.Viewers) / int64(o.MaxViewers) }

// refundDue returns the amount that must still be returned to the advertiser.
func refundDue(o *pb.AdOrder) int64 {
	if !o.Ended {
		return 0
	}
	return max(0, o.Budget-spent(o)-o.Returned)
}

// followSuspension stops or resumes an order with its advertiser's suspension. A hold is not charged during one.
func followSuspension(tx *entity.Tx, o *pb.AdOrder) {
	if o.Suspended == user.IsSuspended(tx) {
		return
	}
	o.Suspended = !o.Suspended
	switch {
	case isLive(o):
		publishOrder(tx, o, nil)
	case o.Payment == pb.AdOrder_AUTHORIZED && o.Review == pb.AdOrder_APPROVED && !o.Suspended:
		tx.EmitAnonymous(&pb.AdPaymentDue{})
	}
}

func endIfOver(tx *entity.Tx, o *pb.AdOrder) {
	now := tx.Now().UnixMilli()
	switch status := orderStatus(tx, o); {
	case status == pb.AdItem_SPENT, status == pb.AdItem_EXPIRED: // The campaign has stopped, and keeps its counts.
		end(tx, o)
	case checkPolicy(tx, campaignOf(o)) != nil, matchesNobody(o.Ad), o.Returned > 0 && spent(o)+o.Returned >= o.Budget:
		endEarly(tx, o)
	case status == pb.AdItem_RUNNING:
		o.IdleSince = 0
	case o.IdleSince == 0:
		o.IdleSince = now
	case now >= refundAt(o):
		endEarly(tx, o)
	}
}

// matchesNobody reports whether none of an ad's languages, or none of its countries, exists.
func matchesNobody(ad *pb.Ad) bool {
	return len(ad.Languages) > 0 && !slices.ContainsFunc(ad.Languages, isLanguage) ||
		len(ad.Countries) > 0 && !slices.ContainsFunc(ad.Countries, isCountry)
}

// refundAt returns when a live order ends if its status stays the same, in Unix milliseconds.
func refundAt(o *pb.AdOrder) int64 {
	if o.IdleSince == 0 {
		return endOf(o)
	}
	return min(endOf(o), o.IdleSince+idleLifetime.Milliseconds())
}

func end(tx *entity.Tx, o *pb.AdOrder) {
	o.Ended = true
	o.IdleSince = 0
	cancelPendingReview(tx, o)
}

func endEarly(tx *entity.Tx, o *pb.AdOrder) {
	end(tx, o)
	tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.DeleteCampaignRequest{Id: o.Id})
}

func cancelPendingReview(tx *entity.Tx, o *pb.AdOrder) {
	if o.Review == pb.AdOrder_PENDING {
		tx.Tell(entity.Case(tx.Self().Tenant, o.CaseId), &pb.CancelAdReviewRequest{})
		o.Review = 0
	}
}

// schedulePoll sets the timer for the next time at which an order needs attention.
func schedulePoll(tx *entity.Tx) {
	var times []int64
	for _, o := range orders.Scan(tx, nil) {
		switch {
		case awaitsProvider(o):
			times = append(times, tx.Now().Add(paymentPollInterval).UnixMilli())
		case isLive(o):
			times = append(times, refundAt(o))
		case o.UploadedHashes > 0:
			times = append(times, o.CreatedAt+draftLifetime.Milliseconds())
		}
	}
	if len(times) == 0 {
		tx.CancelTimer(nil, &pb.PollAdPaymentsRequest{})
		return
	}
	tx.TellAtAnonymous(nil, time.UnixMilli(max(slices.Min(times), tx.Now().UnixMilli())), &pb.PollAdPaymentsRequest{})
}

func pollPayments(tx *entity.Tx, _ *pb.PollAdPaymentsRequest) (*pb.PollAdPaymentsResponse, error) {
	if slices.ContainsFunc(allOrders(tx), awaitsProvider) {
		tx.EmitAnonymous(&pb.AdPaymentDue{})
	}
	for _, o := range allOrders(tx) {
		advance(tx, o)
	}
	return &pb.PollAdPaymentsResponse{}, nil
}

// allOrders returns a copy of each of the user's orders.
func allOrders(v entity.Viewer) (all []*pb.AdOrder) {
	for _, o := range orders.Scan(v, nil) {
		all = append(all, proto.CloneOf(o))
	}
	return all
}

func onSanctionImposed(tx *entity.Tx, e *pb.SanctionImposed) error {
	if e.Sanction.GetKind() == pb.Sanction_SUSPENDED {
		pollAfterStep(tx)
	}
	return nil
}

func onSanctionLifted(tx *entity.Tx, e *pb.SanctionLifted) error {
	if e.Sanction.GetKind() == pb.Sanction_SUSPENDED {
		pollAfterStep(tx)
	}
	return nil
}

func beforeExpireSanction(tx *entity.Tx, _ *pb.ExpireSanctionRequest) error {
	pollAfterStep(tx)
	return nil
}

// pollAfterStep updates the orders in the next Step, because a hook runs before the account has changed.
func pollAfterStep(tx *entity.Tx) {
	if orders.Count(tx, nil) > 0 {
		tx.Continue(&pb.PollAdPaymentsRequest{})
	}
}
