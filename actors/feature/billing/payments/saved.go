package payments

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxCustomers limits the sellers with whom a user can save cards, so that one Step can delete them all.
	maxCustomers = 50
	// deletionResultTTL is how long a user can see whether a provider has deleted their cards.
	deletionResultTTL = 7 * 24 * time.Hour
)

var (
	savedInfo = entity.OneRow[pb.SavedOrderInfo]()
	customers = entity.TableBy[pb.PaymentCustomerKey]()
)

func walletRef(v entity.Viewer, number uint64) entity.Ref {
	return entity.Ref{Tenant: v.Self().Tenant, Kind: pb.Kind_NAME, ID: number}
}

func linkWallet(tx *entity.Tx, req *pb.LinkWalletRequest) (*pb.LinkWalletResponse, error) {
	user.AddDataLocation(tx, walletRef(tx, req.Wallet))
	return &pb.LinkWalletResponse{}, nil
}

// saveInfo updates the saved details, and keeps those that this invoice did not need.
func saveInfo(tx *entity.Tx, info *pb.OrderInfo) {
	old := savedInfo.Edit(tx).OrderInfo
	savedInfo.Put(tx, &pb.SavedOrderInfo{UserId: tx.Caller().User, OrderInfo: &pb.OrderInfo{
		Name:            cmp.Or(info.Name, old.GetName()),
		PhoneNumber:     cmp.Or(info.PhoneNumber, old.GetPhoneNumber()),
		Email:           cmp.Or(info.Email, old.GetEmail()),
		ShippingAddress: cmp.Or(info.ShippingAddress, old.GetShippingAddress()),
	}})
}

// customerFor returns the buyer's latest customer ID with the seller of an order, or "".
func customerFor(v entity.Viewer, o *pb.StoredOrder) (id string) {
	for _, c := range customers.Scan(v, nil) {
		if c.BotId == o.BotId && c.Status == pb.PaymentCustomer_SAVED {
			id = c.CustomerId
		}
	}
	return id
}

// saveCustomer stores the customer of an order's checkout, if any, with the seller's current key.
func saveCustomer(tx *entity.Tx, o *pb.StoredOrder, id string) {
	if id == "" {
		return
	}
	key := pb.PaymentCustomerKey{Number: 1}
	for k, c := range customers.Scan(tx, nil) {
		key = k
		if c.CustomerId == id {
			break
		}
		key.Number++
	}
	customers.Put(tx, key, &pb.PaymentCustomer{
		UserId: o.UserId, BotId: o.BotId, Provider: providerName(unsealAccount(tx, o.Details.SealedAccount)),
		Status: pb.PaymentCustomer_SAVED, ChangedAt: tx.Now().UnixMilli(), CustomerId: id, SealedAccount: o.Details.SealedAccount,
	})
}

func saved(v *entity.View, _ *pb.SavedPaymentDataRequest) (*pb.SavedPaymentDataResponse, error) {
	row, _ := savedInfo.Get(v)
	resp := &pb.SavedPaymentDataResponse{OrderInfo: row.GetOrderInfo()}
	for _, c := range customers.Scan(v, nil) {
		if c.UserId == v.Caller().User { // Other rows are left from an erased account with the same ID.
			resp.Providers = append(resp.Providers, &pb.SavedPaymentDataResponse_Provider{Name: c.Provider, BotId: c.BotId, Status: c.Status})
		}
	}
	return resp, nil
}

func forget(tx *entity.Tx, _ *pb.ForgetPaymentDataRequest) (*pb.ForgetPaymentDataResponse, error) {
	savedInfo.Delete(tx)
	for _, o := range orders.Scan(tx, nil) {
		if isUnpaid(o) {
			cancel(tx, proto.CloneOf(o), pb.Order_ABANDONED)
		}
	}
	for key, c := range customers.Scan(tx, nil) {
		if c.Status == pb.PaymentCustomer_SAVED {
			setCustomerStatus(tx, key, proto.CloneOf(c), pb.PaymentCustomer_DELETING)
		}
	}
	tx.Tell(tx.Caller().Ref(), &pb.ForgetUserPaymentDataRequest{})
	return &pb.ForgetPaymentDataResponse{}, nil
}

func forgetUserData(*entity.Tx, *pb.ForgetUserPaymentDataRequest) (*pb.ForgetUserPaymentDataResponse, error) {
	return &pb.ForgetUserPaymentDataResponse{}, nil
}

// beforeForgetOwner keeps anonymous rows until the provider has released an erased user's holds, refunded
// their undelivered orders and deleted their cards. Erasure then deletes the rows that still name the user.
func beforeForgetOwner(tx *entity.Tx, req *pb.ForgetOwnerRequest) error {
	for key, o := range orders.Scan(tx, nil) {
		if tx.Person(o.UserId).Number != req.User {
			continue
		}
		deleteOrder(tx, key.Order)
		if o.Delivered != nil {
			order := &pb.Order{OrderId: key.Order, State: pb.Order_PAID}
			anonymous := &pb.StoredOrder{BotId: o.BotId, Order: order, ChangedAt: tx.Now().UnixMilli(), Delivered: o.Delivered}
			putOrder(tx, anonymous)
			scheduleCheck(tx, anonymous)
		}
		if o.Details.GetCheckoutId() != "" { // The report of a charge starts its refund.
			details := &pb.StoredOrder_Details{CheckoutId: o.Details.CheckoutId, SealedAccount: o.Details.SealedAccount}
			if o.Order.State != pb.Order_REFUNDING {
				details.Incarnation = o.Details.Incarnation
			}
			cancel(tx, &pb.StoredOrder{BotId: o.BotId, Order: &pb.Order{OrderId: key.Order}, Details: details}, pb.Order_ABANDONED)
		}
	}
	for key, c := range customers.Scan(tx, nil) {
		if tx.Person(c.UserId).Number == req.User && c.CustomerId != "" {
			anonymous := &pb.PaymentCustomer{BotId: c.BotId, CustomerId: c.CustomerId, SealedAccount: c.SealedAccount}
			setCustomerStatus(tx, key, anonymous, pb.PaymentCustomer_DELETING)
		}
	}
	return nil
}

// setCustomerStatus starts or ends the deletion of a customer.
func setCustomerStatus(tx *entity.Tx, key pb.PaymentCustomerKey, c *pb.PaymentCustomer, status pb.PaymentCustomer_Status) {
	c.Status = status
	c.ChangedAt = tx.Now().UnixMilli()
	if status != pb.PaymentCustomer_DELETING {
		c.CustomerId = ""
		c.SealedAccount = nil
	}
	customers.Put(tx, key, c)
	continueDeletion(tx, key)
}

func checkCustomer(tx *entity.Tx, req *pb.CheckCustomerRequest) (*pb.CheckCustomerResponse, error) {
	continueDeletion(tx, pb.PaymentCustomerKey{Number: req.Customer})
	return &pb.CheckCustomerResponse{}, nil
}

// continueDeletion repeats the request to the provider, or deletes the row once its result has expired.
func continueDeletion(tx *entity.Tx, key pb.PaymentCustomerKey) {
	c, ok := customers.Get(tx, key)
	timer := entity.Key(nil).U64(key.Number)
	check := &pb.CheckCustomerRequest{Customer: key.Number}
	switch elapsed := age(tx, c.GetChangedAt()); {
	case !ok || c.Status == pb.PaymentCustomer_SAVED:
	case c.Status == pb.PaymentCustomer_DELETING && elapsed < providerTimeout:
		tx.EmitAnonymous(&pb.PaymentJobDue{Customer: key.Number})
		tx.TellAtAnonymous(timer, tx.Now().Add(retryDelay(tx, c.ChangedAt)), check)
	case c.Status == pb.PaymentCustomer_DELETING:
		setCustomerStatus(tx, key, proto.CloneOf(c), pb.PaymentCustomer_DELETION_FAILED)
	case c.UserId != "" && elapsed < deletionResultTTL:
		tx.TellAtAnonymous(timer, tx.Now().Add(deletionResultTTL-elapsed), check)
	default:
		customers.Delete(tx, key)
		tx.CancelTimer(timer, check)
	}
}

func reportDeletion(tx *entity.Tx, req *pb.ReportCustomerDeletionRequest) (*pb.ReportCustomerDeletionResponse, error) {
	key := pb.PaymentCustomerKey{Number: req.Customer}
	if c := customers.Edit(tx, key); c.Status == pb.PaymentCustomer_DELETING {
		setCustomerStatus(tx, key, c, pb.PaymentCustomer_DELETED)
	}
	return &pb.ReportCustomerDeletionResponse{}, nil
}
