package user

import (
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// renewalGrace keeps a subscriber premium until the server learns of the renewal. It covers a lost webhook
// and one failed daily check.
const renewalGrace = 48 * time.Hour

// BillingPollInterval is how long a lost webhook of the payment provider can go unnoticed.
const BillingPollInterval = 24 * time.Hour

// deletionShards is the number of deletion queues. A failing deletion delays only its own queue.
const deletionShards = 256

// PremiumEnabled is true if the tenant sells or grants premium.
var PremiumEnabled = policy.NewBool("premium", false, policy.Setting[bool]{ServerSet: true, About: "reports whether the tenant offers premium."})

// PremiumAccounts stores the user's premium status. Only the premium feature writes to it.
var PremiumAccounts = entity.OneRow[pb.PremiumAccount]()

// IsPremium reports whether the user of this entity has premium now.
func IsPremium(v entity.Viewer) bool {
	if !PremiumEnabled.Of(v) {
		return false
	}
	account, _ := PremiumAccounts.Get(v)
	paidUntil := account.GetBilling().GetPaidUntil()
	if account.GetBilling().GetState() == pb.PremiumBilling_RENEWING {
		paidUntil += renewalGrace.Milliseconds()
	}
	return v.Now().UnixMilli() < max(paidUntil, account.GetGrantedUntil())
}

// HasPremiumFeatures reports whether the user may use the features that premium unlocks. They are free if
// the tenant does not offer premium.
func HasPremiumFeatures(v entity.Viewer) bool { return !PremiumEnabled.Of(v) || IsPremium(v) }

// Limit returns this user's value of a key that is declared with Setting.Premium. Check it only when usage
// grows, because a user whose premium has expired can be over the limit.
//
// Only limits that the user's own entity enforces can have a premium value.
func Limit(v entity.Viewer, key policy.Int) int {
	if IsPremium(v) {
		return key.PremiumOf(v)
	}
	return key.Of(v)
}

// DeleteAtProvider queues the deletion of the user's card and subscription. It returns false if the provider
// has neither.
func DeleteAtProvider(tx *entity.Tx, billing *pb.PremiumBilling) bool {
	if billing.GetCheckoutId() == "" && billing.GetCustomerId() == "" {
		return false
	}
	QueueProviderDeletion(tx, &pb.PremiumDeletion{CheckoutId: billing.CheckoutId, CustomerId: billing.CustomerId})
	return true
}

// QueueProviderDeletion hands a checkout or a customer to a queue that outlives the user's account.
func QueueProviderDeletion(tx *entity.Tx, deletion *pb.PremiumDeletion) {
	shard := entity.Name(tx.Self().Tenant, fmt.Sprint("premium deletions ", tx.Self().ID%deletionShards))
	tx.Tell(shard, &pb.QueuePremiumDeletionRequest{Shard: shard.ID, Deletion: deletion})
}
