package sim

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planPremium plans a grant, a subscription, and a deletion and a refund at the payment provider.
func (d *driver) planPremium() {
	who := d.signInCaller(d.pick(userIDs...))
	until := d.w.core.Now().Add(time.Hour).UnixMilli()
	server := entity.Caller{Tenant: who.Tenant}
	d.planOwn(who, &pb.ConnectDeviceRequest{IssuedAt: d.w.core.Now().Unix()})
	d.planOwn(entity.KeyCaller(who.Tenant, "shop", ""), &pb.GrantPremiumRequest{UserId: who.User, Until: until})
	d.planOwn(server, &pb.StorePremiumBillingRequest{User: who.Number, Billing: &pb.PremiumBilling{CustomerId: "cus_1", PaidUntil: until}})
	d.planOwn(server, &pb.QueuePremiumDeletionRequest{Shard: 1, Deletion: &pb.PremiumDeletion{CustomerId: "cus_2"}})
	key := &pb.ProviderKey{Key: "sk_test_1"}
	d.planOwn(server, &pb.SaveBillingAccountRequest{Ledger: 2, Account: &pb.BillingAccount{Tenant: 1, Key: key}})
	d.planOwn(server, &pb.QueueRefundRequest{Ledger: 2, Refund: &pb.Refund{Id: "cs_1", Keys: []*pb.ProviderKey{key}}})
	d.planOwn(server, &pb.RecordRefundRequest{Ledger: 2, Id: "cs_1", Result: pb.RecordRefundRequest_DONE})
}

// planCampaign plans an ad campaign that is counted and hidden, and a new order.
func (d *driver) planCampaign() {
	who := d.signInCaller(d.pick(userIDs...))
	until := d.w.core.Now().Add(time.Hour).UnixMilli()
	server := entity.Caller{Tenant: who.Tenant}
	d.planOwn(server, &pb.CreateCampaignRequest{Campaign: &pb.Campaign{Advertiser: "Shop", Text: "Sale", Url: "https://example.com", EndsAt: until}})
	d.planOwn(server, &pb.AddCampaignCountsRequest{Entries: []*pb.AddCampaignCountsRequest_Entry{{Id: 1, Counts: &pb.CampaignCounts{Views: 1}}}})
	d.planOwn(who, &pb.HideSponsoredRequest{Message: &pb.SponsoredMessage{CampaignId: 1, EndsAt: until}})
	d.planOwn(who, &pb.ConnectDeviceRequest{IssuedAt: d.w.core.Now().Unix(), PhoneNumber: 31612345678})
	d.planOwn(server, &pb.AddAudienceMatchesRequest{List: 3, Users: []uint64{who.Number}, Join: &pb.JoinAudienceRequest{CampaignId: 2, Until: until}})
	ad := &pb.Ad{Advertiser: "Shop", Text: "Sale", Url: "https://example.com", AudienceOnly: true}
	d.planOwn(who, &pb.CreateAdRequest{Ad: ad, MaxViewers: 100})
	for _, id := range userIDs {
		d.planAdOrders(d.signInCaller(id))
	}
}

// planAdOrders plans an upload, an edit and a payment for each of a user's durable drafts.
func (d *driver) planAdOrders(who entity.Caller) {
	list := d.ownCall(who, &pb.ListAdsRequest{})
	reply, _ := d.w.reg.Query(d.w.check.durable, list, d.w.check.queryEnv(list.To)).Reply.(*pb.ListAdsResponse)
	for _, item := range reply.GetItems() {
		if item.Status != pb.AdItem_DRAFT {
			continue
		}
		edited := proto.CloneOf(item.Ad)
		edited.Text = "Hats"
		d.planOwn(who, &pb.AddAdAudienceRequest{CampaignId: item.CampaignId})
		d.planOwn(who, &pb.EditAdRequest{CampaignId: item.CampaignId, Ad: edited})
		for _, payment := range []pb.AdOrder_Payment{pb.AdOrder_AWAITING_CHECKOUT, pb.AdOrder_AUTHORIZED, pb.AdOrder_PAID} {
			d.planOwn(entity.Caller{Tenant: who.Tenant}, &pb.RecordAdPaymentRequest{
				User: who.Number, CampaignId: item.CampaignId, CheckoutId: "cs_1", Payment: payment,
			})
		}
	}
}

// planApp plans a developer with a subscribed app, which is sometimes removed.
func (d *driver) planApp() {
	who := d.signInCaller(d.pick(userIDs...))
	number := uint32(entity.FirstStoredTenant)
	d.planOwn(who, &pb.ConnectDeviceRequest{IssuedAt: d.w.core.Now().Unix()})
	d.planOwn(who, &pb.SetDeveloperRequest{Developer: &pb.Developer{Name: "Dev", Email: "dev@example.org", Phone: "+442079460123"}})
	d.planOwn(who, &pb.AddDeveloperAppRequest{App: &pb.DeveloperApp{Number: number, Name: "shop", Tenant: "shop-1"}})
	d.planOwn(who, &pb.StoreAppBillingRequest{User: who.Number, Number: number, Billing: &pb.PremiumBilling{CustomerId: "cus_3"}})
	if d.pick("keep", "remove") == "remove" {
		d.planOwn(who, &pb.RemoveDeveloperAppRequest{User: who.Number, Number: number})
	}
}
