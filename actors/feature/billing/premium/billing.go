package premium

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var deletions = entity.TableBy[pb.PremiumDeletionKey]()

func loadBilling(v *entity.View, _ *pb.LoadPremiumBillingRequest) (*pb.LoadPremiumBillingResponse, error) {
	account, _ := user.PremiumAccounts.Get(v)
	return &pb.LoadPremiumBillingResponse{Billing: account.GetBilling(), Version: account.GetVersion(), Suspended: user.IsSuspended(v)}, nil
}

func storeBilling(tx *entity.Tx, req *pb.StorePremiumBillingRequest) (*pb.StorePremiumBillingResponse, error) {
	if account, _ := user.PremiumAccounts.Get(tx); account.GetVersion() != req.Version || !user.Accounts.Has(tx) {
		return &pb.StorePremiumBillingResponse{}, nil
	}
	setBilling(tx, req.Billing)
	return &pb.StorePremiumBillingResponse{Stored: true}, nil
}

// setBilling increments the version even if nothing changed, so that an older fetch cannot overwrite it.
func setBilling(tx *entity.Tx, billing *pb.PremiumBilling) {
	account := user.PremiumAccounts.Edit(tx)
	changed := !proto.Equal(account.Billing, billing)
	account.Billing = billing
	account.Version++
	user.PremiumAccounts.Put(tx, account)
	if changed {
		tx.Emit(&pb.PremiumChanged{})
		tx.TellAtAnonymous(nil, tx.Now().Add(user.BillingPollInterval), &pb.PollPremiumRequest{})
	}
}

func poll(tx *entity.Tx, req *pb.PollPremiumRequest) (*pb.PollPremiumResponse, error) {
	if account, _ := user.PremiumAccounts.Get(tx); account.GetBilling().GetState() != 0 {
		tx.Emit(&pb.PremiumRefreshDue{})
		tx.TellAtAnonymous(nil, tx.Now().Add(user.BillingPollInterval), req)
	}
	return &pb.PollPremiumResponse{}, nil
}

// beforeForgetUserPaymentData ends the subscription with its card, but keeps the time that is paid for.
func beforeForgetUserPaymentData(tx *entity.Tx, _ *pb.ForgetUserPaymentDataRequest) error {
	if account, _ := user.PremiumAccounts.Get(tx); user.DeleteAtProvider(tx, account.GetBilling()) {
		setBilling(tx, &pb.PremiumBilling{PaidUntil: account.Billing.PaidUntil})
	}
	return nil
}

func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	if account, ok := user.PremiumAccounts.Get(tx); ok {
		user.DeleteAtProvider(tx, account.Billing)
		user.PremiumAccounts.Delete(tx)
	}
	return nil
}

func queueDeletion(tx *entity.Tx, req *pb.QueuePremiumDeletionRequest) (*pb.QueuePremiumDeletionResponse, error) {
	deletions.Put(tx, pb.PremiumDeletionKey{Seq: tx.EmitAnonymous(&pb.PremiumDeletionDue{})}, req.Deletion)
	return &pb.QueuePremiumDeletionResponse{}, nil
}

func getDeletion(v *entity.View, req *pb.GetPremiumDeletionRequest) (*pb.GetPremiumDeletionResponse, error) {
	deletion, _ := deletions.Get(v, pb.PremiumDeletionKey{Seq: req.Seq})
	return &pb.GetPremiumDeletionResponse{Deletion: deletion}, nil
}

func finishDeletion(tx *entity.Tx, req *pb.FinishPremiumDeletionRequest) (*pb.FinishPremiumDeletionResponse, error) {
	deletions.Delete(tx, pb.PremiumDeletionKey{Seq: req.Seq})
	return &pb.FinishPremiumDeletionResponse{}, nil
}
