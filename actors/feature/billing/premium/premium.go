// Package premium stores who has premium, through a grant or a subscription. Other features check it with
// user.IsPremium and user.Limit. internal/service/premium talks to the payment provider.
//
// Expiry is a comparison with the clock, so it needs no timer and deletes nothing.
package premium

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Premium service.
var Feature = entity.Feature{Name: "premium", Parts: []entity.Part{
	entity.Query(get),
	entity.Command(grant),

	entity.Query(loadBilling),
	entity.Command(storeBilling),
	entity.Command(poll),
	entity.Before(beforeForgetUserPaymentData),
	entity.After(onAccountErased),
	entity.Command(queueDeletion),
	entity.Query(getDeletion),
	entity.Command(finishDeletion),
	entity.ConsumedBy(entity.Consumer{Name: "premium", Events: []proto.Message{&pb.PremiumRefreshDue{}, &pb.PremiumDeletionDue{}}}),
}}

// maxGrantYears allows lifetime grants, but rejects a time in microseconds.
const maxGrantYears = 200

func get(v *entity.View, _ *pb.GetPremiumRequest) (*pb.GetPremiumResponse, error) {
	if err := user.RequireSelf(v); err != nil || !user.PremiumEnabled.Of(v) {
		return &pb.GetPremiumResponse{}, err
	}
	account, _ := user.PremiumAccounts.Get(v)
	plan := v.Policy().Premium
	resp := &pb.GetPremiumResponse{
		Enabled: true, Active: user.IsPremium(v), State: account.GetBilling().GetState(),
		Price: plan.Price, Currency: plan.Currency, Interval: plan.Interval,
		RemovesAds: conversation.ShowsAds(v) && !user.IsMinor(v),
	}
	if resp.Active {
		resp.Until = max(account.GetGrantedUntil(), account.GetBilling().GetPaidUntil())
	}
	for _, key := range policy.PremiumKeys() {
		if key.Name == "max_bots" && !user.BotsEnabled.Of(v) { // Do not sell what no user can have.
			continue
		}
		if standard, premium := key.Value(v.Policy()).(int), key.PremiumValue(v.Policy()); premium > standard {
			resp.Limits = append(resp.Limits, &pb.PremiumLimit{Name: key.Name, Standard: uint64(standard), Premium: uint64(premium)})
		}
	}
	return resp, nil
}

func grant(tx *entity.Tx, req *pb.GrantPremiumRequest) (*pb.GrantPremiumResponse, error) {
	if !user.PremiumEnabled.Of(tx) {
		return nil, errPremiumDisabled
	}
	if err := user.RequireKnown(tx, req.UserId); err != nil {
		return nil, err
	}
	if req.Until != 0 && (req.Until <= tx.Now().UnixMilli() || req.Until > tx.Now().AddDate(maxGrantYears, 0, 0).UnixMilli()) {
		return nil, entity.ErrFieldInvalid.With("until", "must be a future time in Unix milliseconds, or 0")
	}
	if account := user.PremiumAccounts.Edit(tx); account.GrantedUntil != req.Until {
		account.GrantedUntil = req.Until
		user.PremiumAccounts.Put(tx, account)
		tx.Emit(&pb.PremiumChanged{})
	}
	return &pb.GrantPremiumResponse{}, nil
}
