package sponsored

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// The handlers in this file run on the advertiser's entity. internal/service/premium calls the provider.

// paymentPollInterval is how long a lost webhook or an expired hold can go unnoticed.
const paymentPollInterval = time.Hour

func payable(v *entity.View, req *pb.PayableAdRequest) (*pb.PayableAdResponse, error) {
	o, err := requireOrder(v, req.CampaignId, pb.AdItem_DRAFT)
	if err != nil {
		return nil, err
	}
	if err := validateAd(v, o); err != nil {
		return nil, err
	}
	if least := max(viewerStep, minAudience.Of(v)); o.Ad.AudienceOnly && int(o.AudienceSize) < least+int(noise(v, o.Id, 0)) {
		return nil, errAdAudienceTooSmall.With(least)
	}
	return &pb.PayableAdResponse{Order: o}, requireSlot(v, o.Id)
}

func pendingPayments(v *entity.View, req *pb.PendingAdPaymentsRequest) (*pb.PendingAdPaymentsResponse, error) {
	resp := &pb.PendingAdPaymentsResponse{}
	for _, o := range allOrders(v) {
		if awaitsProvider(o) || req.Paid && o.Payment == pb.AdOrder_PAID {
			o.Suspended = user.IsSuspended(v)
			resp.Orders = append(resp.Orders, o)
		}
	}
	return resp, nil
}

// awaitsProvider reports whether an order has an open checkout, a hold, or a refund in progress.
func awaitsProvider(o *pb.AdOrder) bool {
	return o.Payment == pb.AdOrder_AWAITING_CHECKOUT || o.Payment == pb.AdOrder_AUTHORIZED || refundDue(o) > 0
}

// recordPayment accepts a new checkout only if the order has none, and only moves a checkout forward. Repeated
// and reordered calls therefore change nothing.
func recordPayment(tx *entity.Tx, req *pb.RecordAdPaymentRequest) (*pb.RecordAdPaymentResponse, error) {
	o := orders.Edit(tx, pb.AdOrderKey{Campaign: req.CampaignId})
	if o.Payment == pb.AdOrder_PAID && req.Payment == pb.AdOrder_PAID && o.CheckoutId == req.CheckoutId {
		o.Returned = max(o.Returned, min(req.Returned, o.Budget))
		advance(tx, o)
		return &pb.RecordAdPaymentResponse{}, nil
	}
	isNew := o.CheckoutId == "" && req.Payment == pb.AdOrder_AWAITING_CHECKOUT
	advances := o.CheckoutId == req.CheckoutId && o.Payment != pb.AdOrder_PAID && (req.Payment == 0 || req.Payment > o.Payment)
	if o.Id == 0 || req.CheckoutId == "" || !isNew && !advances {
		return &pb.RecordAdPaymentResponse{}, nil
	}
	if req.Payment >= pb.AdOrder_AUTHORIZED || o.Payment == pb.AdOrder_AUTHORIZED {
		o.HoldExpired = req.Payment == 0 && o.Review != pb.AdOrder_REJECTED
	}
	o.CheckoutId = req.CheckoutId
	o.Payment = req.Payment
	if o.Payment >= pb.AdOrder_AUTHORIZED && o.Review == 0 {
		submit(tx, o)
	}
	switch o.Payment {
	case pb.AdOrder_AWAITING_CHECKOUT:
	case pb.AdOrder_AUTHORIZED:
		if o.Review != pb.AdOrder_PENDING { // An earlier hold expired during the review.
			tx.EmitAnonymous(&pb.AdPaymentDue{})
		}
	case pb.AdOrder_PAID:
		account, _ := user.Accounts.Get(tx)
		o.Returned = max(0, min(req.Returned, o.Budget))
		publishOrder(tx, o, &pb.Prepayment{
			Buyer:      tx.Self().ID,
			BuyerId:    account.GetUserId(),
			MaxViewers: o.MaxViewers,
			Budget:     o.Budget,
			Currency:   o.Currency,
		})
	default:
		o.CheckoutId = ""
		o.Payment = 0
	}
	advance(tx, o)
	return &pb.RecordAdPaymentResponse{Stored: true}, nil
}

// publishOrder sends a paid order to the tenant, which shows it only if this version is approved.
func publishOrder(tx *entity.Tx, o *pb.AdOrder, first *pb.Prepayment) {
	tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.PublishCampaignRequest{
		Id: o.Id, Campaign: campaignOf(o), InReview: o.Review != pb.AdOrder_APPROVED, Prepayment: first,
		BuyerSuspended: user.IsSuspended(tx),
	})
}
