package sponsored

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/money"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// The handlers in this file run on the advertiser's entity.

const (
	// maxOrders limits a user's orders, so that they fit in one response.
	maxOrders = 20
	// orderQuota limits a user's new orders per day, because each can upload an audience and open a case.
	orderQuota     user.DailyQuota = 10
	orderQuotaName                 = "ad orders"
	// maxOrderViewers limits the size of one order.
	maxOrderViewers = 1_000_000
	// orderLifetime is the time from an order's creation to the end of its campaign. The end is fixed so early
	// because the rows of its audience expire then.
	orderLifetime = 180 * day
	// draftLifetime is how long a new order can be paid, so that most of its lifetime remains.
	draftLifetime = 30 * day
	// firstOrderID is far above the IDs of the operator's campaigns. Order IDs are less than twice this value, so
	// they are exact in JSON.
	firstOrderID = 1 << 52
)

var orders = entity.TableBy[pb.AdOrderKey]()

func listAds(v *entity.View, _ *pb.ListAdsRequest) (*pb.ListAdsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListAdsResponse{}
	if requireAdvertiser(v) == nil {
		resp = &pb.ListAdsResponse{Enabled: true, Price: int64(price.Of(v)), Currency: currency(v), Targeting: targeting.Of(v)}
	}
	for _, o := range orders.Scan(v, nil) {
		if o.Deleted {
			resp.Deleted = append(resp.Deleted, adItemOf(v, o))
		} else {
			resp.Items = append(resp.Items, adItemOf(v, o))
		}
	}
	slices.SortStableFunc(resp.Items, func(a, b *pb.AdItem) int { return cmp.Compare(b.EndsAt, a.EndsAt) })
	return resp, nil
}

func adItemOf(v entity.Viewer, o *pb.AdOrder) *pb.AdItem {
	item := &pb.AdItem{
		CampaignId:      o.Id,
		Ad:              o.Ad,
		Status:          orderStatus(v, o),
		Rejection:       o.Rejection,
		EndsAt:          endOf(o),
		Budget:          o.Budget,
		Spent:           spent(o),
		Returned:        o.Returned,
		Returning:       refundDue(o),
		Currency:        o.Currency,
		MaxViewers:      o.MaxViewers,
		Viewers:         o.Viewers,
		CheckoutOpen:    o.Payment == pb.AdOrder_AWAITING_CHECKOUT,
		AcceptsAudience: acceptsAudience(v, o),
		Ended:           o.Ended,
		HoldExpired:     o.HoldExpired,
	}
	switch o.Payment {
	case pb.AdOrder_AUTHORIZED:
		item.Held = o.Budget
	case pb.AdOrder_PAID:
		item.Charged = o.Budget
	}
	if isLive(o) {
		item.RefundAt = refundAt(o)
	}
	return item
}

func requireAdvertiser(v entity.Viewer) error {
	if !conversation.SponsoredSelfService.Of(v) || user.IsMinor(v) {
		return errAdvertisingUnavailable
	}
	return user.RequireSelf(v)
}

func currency(v entity.Viewer) string { return cmp.Or(v.Policy().Premium.Currency, "USD") }

func endOf(o *pb.AdOrder) int64 { return o.CreatedAt + orderLifetime.Milliseconds() }

func orderStatus(v entity.Viewer, o *pb.AdOrder) pb.AdItem_Status {
	unpaid := o.Payment < pb.AdOrder_AUTHORIZED
	switch age := v.Now().Sub(time.UnixMilli(o.CreatedAt)); {
	case o.Viewers >= o.MaxViewers:
		return pb.AdItem_SPENT
	case age >= orderLifetime, unpaid && age >= draftLifetime:
		return pb.AdItem_EXPIRED
	case o.Stopped, o.Ended, o.Suspended && isLive(o):
		return pb.AdItem_STOPPED
	case o.Review == pb.AdOrder_REJECTED:
		return pb.AdItem_REJECTED
	case o.Review == pb.AdOrder_PENDING:
		return pb.AdItem_IN_REVIEW
	case unpaid:
		return pb.AdItem_DRAFT
	case o.Payment != pb.AdOrder_PAID: // The charge is in progress.
		return pb.AdItem_IN_REVIEW
	case checkPolicy(v, campaignOf(o)) != nil:
		return pb.AdItem_STOPPED
	}
	return pb.AdItem_RUNNING
}

func campaignOf(o *pb.AdOrder) *pb.Campaign {
	ad := o.Ad
	return &pb.Campaign{
		Advertiser: ad.Advertiser, Text: ad.Text, Url: ad.Url, EndsAt: endOf(o), Topics: ad.Topics, Languages: ad.Languages,
		Locations: ad.Countries, AudienceOnly: ad.AudienceOnly,
	}
}

func createAd(tx *entity.Tx, req *pb.CreateAdRequest) (*pb.CreateAdResponse, error) {
	if err := cmp.Or(requireAdvertiser(tx), user.Claim(tx, tx.Caller().User)); err != nil {
		return nil, err
	}
	// The ID includes the time, so that an advertiser cannot create a deleted order again with the same noise.
	hash := tx.KeyedHash("ad order", tx.Caller().User, req.RequestId, fmt.Sprint(tx.Now().UnixMilli()))
	o := &pb.AdOrder{
		Id: firstOrderID + binary.BigEndian.Uint64(hash)%firstOrderID, Ad: req.Ad, CreatedAt: tx.Now().UnixMilli(),
		MaxViewers: req.MaxViewers, Budget: int64(req.MaxViewers/viewerStep) * int64(price.Of(tx)), Currency: currency(tx),
	}
	limit := min(maxOrderViewers, money.MaxCharge/price.Of(tx)*viewerStep)
	if req.Ad.GetAudienceOnly() {
		limit = min(limit, maxOrderHashes)
	}
	budgetErr := money.CheckCharge(o.Budget, o.Currency)
	switch err := validateAd(tx, o); {
	case err != nil:
		return nil, err
	case req.MaxViewers == 0 || req.MaxViewers%viewerStep != 0 || int(req.MaxViewers) > limit:
		return nil, entity.ErrFieldInvalid.With("max_viewers", fmt.Sprintf("must be a multiple of %d, up to %d", viewerStep, limit))
	case budgetErr != nil:
		return nil, entity.ErrFieldInvalid.With("max_viewers", "sets the budget, which "+budgetErr.Error())
	case orders.Has(tx, pb.AdOrderKey{Campaign: o.Id}):
		return nil, entity.ErrRequestIDReused
	case orders.Count(tx, nil) >= maxOrders:
		return nil, errTooManyAds.With(maxOrders)
	case orderQuota.Exhausted(tx.Now(), user.QuotaUsage(tx, orderQuotaName)):
		return nil, errDailyAdLimit.With(int(orderQuota))
	}
	user.RecordQuotaUsage(tx, orderQuotaName, orderQuota, 1)
	saveOrder(tx, o)
	return &pb.CreateAdResponse{CampaignId: o.Id}, nil
}

func validateAd(v entity.Viewer, o *pb.AdOrder) error {
	if o.Ad == nil {
		return entity.ErrFieldRequired.With("ad")
	}
	if o.Ad.AudienceOnly && len(o.Ad.Topics)+len(o.Ad.Languages)+len(o.Ad.Countries) > 0 {
		return entity.ErrFieldInvalid.With("audience_only", "cannot be combined with topics, languages or countries")
	}
	for _, country := range o.Ad.Countries {
		if !isCountry(country) {
			return entity.ErrFieldInvalid.With("countries", "must be ISO 3166-1 codes such as NL or GB")
		}
	}
	return validateCampaign(v, campaignOf(o))
}

// saveOrder stores an order, and emits an event if it changed. o must not be modified afterward.
func saveOrder(tx *entity.Tx, o *pb.AdOrder) {
	key := pb.AdOrderKey{Campaign: o.Id}
	if old, _ := orders.Get(tx, key); !proto.Equal(old, o) {
		orders.Put(tx, key, o)
		tx.EmitAnonymous(&pb.AdChanged{CampaignId: o.Id})
	}
}

func editAd(tx *entity.Tx, req *pb.EditAdRequest) (*pb.EditAdResponse, error) {
	o, err := requireOrder(tx, req.CampaignId, pb.AdItem_DRAFT, pb.AdItem_RUNNING, pb.AdItem_REJECTED)
	if err != nil {
		return nil, err
	}
	old := o.Ad
	o.Ad = req.Ad
	switch err := validateAd(tx, o); {
	case err != nil:
		return nil, err
	case o.Ad.AudienceOnly != old.AudienceOnly:
		return nil, entity.ErrFieldInvalid.With("audience_only", "cannot change")
	case proto.Equal(o.Ad, old):
		return &pb.EditAdResponse{}, nil
	}
	o.Review = 0
	o.Rejection = ""
	if o.Payment >= pb.AdOrder_AUTHORIZED {
		submit(tx, o)
	}
	if o.Payment == pb.AdOrder_PAID {
		publishOrder(tx, o, nil)
	}
	advance(tx, o)
	return &pb.EditAdResponse{}, nil
}

// requireOrder returns a copy of the caller's order, if it has one of the statuses.
func requireOrder(v entity.Viewer, id uint64, statuses ...pb.AdItem_Status) (*pb.AdOrder, error) {
	if err := requireAdvertiser(v); err != nil {
		return nil, err
	}
	o, ok := orders.Get(v, pb.AdOrderKey{Campaign: id})
	if !ok || o.Deleted {
		return nil, errCampaignNotFound
	}
	if !slices.Contains(statuses, orderStatus(v, o)) {
		return nil, errAdStatusConflict
	}
	return proto.CloneOf(o), nil
}

// deleteAd keeps only the amounts of a paid order, until its refund is done.
func deleteAd(tx *entity.Tx, req *pb.DeleteAdRequest) (*pb.DeleteAdResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	switch o := orders.Edit(tx, pb.AdOrderKey{Campaign: req.CampaignId}); {
	case o.Id == 0 || o.Deleted:
	case o.Payment == pb.AdOrder_PAID:
		endEarly(tx, o)
		o.Deleted = true
		o.Ad = &pb.Ad{Advertiser: o.Ad.Advertiser}
		o.Rejection = ""
		advance(tx, o)
	default:
		deleteOrder(tx, o)
		tx.EmitAnonymous(&pb.AdChanged{CampaignId: o.Id})
	}
	return &pb.DeleteAdResponse{}, nil
}

func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	for _, o := range allOrders(tx) {
		deleteOrder(tx, o)
	}
	forgetMatches(tx)
	return nil
}

// deleteOrder leaves the release of a hold, or the refund of a charge, to a queue that outlives the account.
func deleteOrder(tx *entity.Tx, o *pb.AdOrder) {
	orders.Delete(tx, pb.AdOrderKey{Campaign: o.Id})
	cancelPendingReview(tx, o)
	if o.Payment == pb.AdOrder_PAID {
		endEarly(tx, o)
	}
	if o.UploadedHashes > 0 {
		deleteAudience(tx, o.Id)
	}
	if o.CheckoutId != "" && (o.Payment != pb.AdOrder_PAID || refundDue(o) > 0) {
		user.QueueProviderDeletion(tx, &pb.PremiumDeletion{CheckoutId: o.CheckoutId, Spent: spent(o)})
	}
}

// recordDelivery ignores the viewers that are reported after an order has ended, because its refund is final.
func recordDelivery(tx *entity.Tx, req *pb.RecordAdDeliveryRequest) (*pb.RecordAdDeliveryResponse, error) {
	if o := orders.Edit(tx, pb.AdOrderKey{Campaign: req.CampaignId}); isLive(o) {
		o.Viewers = min(req.Viewers, o.MaxViewers)
		o.Stopped = req.Stopped
		if req.Deleted {
			end(tx, o)
		}
		advance(tx, o)
	}
	return &pb.RecordAdDeliveryResponse{}, nil
}
