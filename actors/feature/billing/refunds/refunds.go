// Package refunds stores the ledger of internal/service/reconciler: the refunds that are in progress, and the
// provider account of each seller. The ledger belongs to no tenant, so money is returned even after its payer or
// their tenant has been deleted.
package refunds

import (
	"cmp"
	"math"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature implements the Refunds service.
var Feature = entity.Feature{Name: "refunds", Parts: []entity.Part{
	entity.Command(queue),
	entity.Command(record),
	entity.Query(list),
	entity.Command(saveAccount),
	entity.Command(deleteAccount),
	entity.Query(listAccounts),
}}

// Ledger returns the entity that the server uses.
func Ledger() entity.Ref { return entity.Name(0, "refund ledger") }

// PageSize is the number of rows in a full page of a list.
const PageSize = 100

const (
	day = 24 * time.Hour
	// A failed attempt is repeated after the refund's age, within these bounds.
	minRetryDelay, maxRetryDelay = time.Minute, day
	// reversalWindow is how long a bank can send a completed refund back. See https://docs.stripe.com/refunds.
	reversalWindow = 30 * day
	// retryWindow is how long a refund is attempted.
	retryWindow = 180 * day

	// maxIDBytes is Stripe's limit for IDs.
	maxIDBytes = 255

	keyPurpose = "provider keys"
)

var (
	refunds  = entity.TableBy[pb.RefundKey]()
	accounts = entity.TableBy[pb.BillingAccountKey]()
)

// queue keeps the amounts of the first request, so that concurrent and repeated attempts agree on them.
func queue(tx *entity.Tx, req *pb.QueueRefundRequest) (*pb.QueueRefundResponse, error) {
	if !isID(req.Refund.GetId()) {
		return nil, entity.ErrFieldRequired.With("refund.id")
	}
	key := pb.RefundKey{Id: req.Refund.Id}
	r := refunds.Edit(tx, key)
	if r.Id == "" {
		r = proto.CloneOf(req.Refund)
		r.CreatedAt = tx.Now().UnixMilli()
		r.DueAt = r.CreatedAt
	}
	r.Keys = nil
	r.SealedKeys = seal(tx, req.Refund.Keys...)
	refunds.Put(tx, key, r)
	return &pb.QueueRefundResponse{Refund: withKeys(tx, r)}, nil
}

func isID(id string) bool { return id != "" && len(id) <= maxIDBytes && !strings.Contains(id, "\x00") }

func record(tx *entity.Tx, req *pb.RecordRefundRequest) (*pb.RecordRefundResponse, error) {
	if !isID(req.Id) {
		return nil, entity.ErrFieldRequired.With("id")
	}
	key := pb.RefundKey{Id: req.Id}
	r := refunds.Edit(tx, key)
	if r.Id == "" {
		return &pb.RecordRefundResponse{}, nil
	}
	now := tx.Now()
	age := now.Sub(time.UnixMilli(r.CreatedAt))
	done := req.Result == pb.RecordRefundRequest_DONE
	resp := &pb.RecordRefundResponse{First: done && r.DoneAt == 0, Abandoned: !done && age >= retryWindow}
	r.DueAt = now.Add(min(max(age, minRetryDelay), maxRetryDelay)).UnixMilli()
	if done {
		r.Charged = req.Charged
		r.Returned = req.Returned
		r.Currency = req.Currency
		r.Payer = 0
		r.DueAt = now.Add(day).UnixMilli()
	}
	if resp.First {
		r.DoneAt = now.UnixMilli()
	}
	if resp.Abandoned || done && (r.Unrecorded || now.Sub(time.UnixMilli(r.DoneAt)) >= reversalWindow) {
		refunds.Delete(tx, key)
	} else {
		refunds.Put(tx, key, r)
	}
	resp.Refund = withKeys(tx, r)
	return resp, nil
}

func list(v *entity.View, req *pb.ListRefundsRequest) (*pb.ListRefundsResponse, error) {
	if req.After != "" && !isID(req.After) {
		return nil, entity.ErrFieldInvalid.With("after", "must be the ID of a refund")
	}
	resp := &pb.ListRefundsResponse{}
	for _, r := range refunds.ScanAfter(v, nil, pb.RefundKey{Id: req.After}) {
		resp.Refunds = append(resp.Refunds, withKeys(v, r))
		if len(resp.Refunds) == PageSize {
			break
		}
	}
	return resp, nil
}

func withKeys(v entity.Viewer, r *pb.Refund) *pb.Refund {
	r = proto.CloneOf(r)
	r.Keys = unseal(v, r.SealedKeys)
	r.SealedKeys = nil
	return r
}

// accountKey returns the key of a seller's row. For a tenant's own account, it is only the tenant's number.
func accountKey(tenant uint32, bot uint64) pb.BillingAccountKey {
	key := pb.BillingAccountKey{Tenant: tenant}
	if bot != 0 {
		key.Bot = string(pb.Key(nil).U64(bot))
	}
	return key
}

func saveAccount(tx *entity.Tx, req *pb.SaveBillingAccountRequest) (*pb.SaveBillingAccountResponse, error) {
	key := accountKey(req.Account.GetTenant(), req.Account.GetBot())
	a := accounts.Edit(tx, key)
	isNew := a.SealedKey == nil
	if req.Account.GetKey().GetKey() != "" {
		a.SealedKey = seal(tx, req.Account.Key)
	} else if isNew || req.Account == nil {
		return nil, entity.ErrFieldRequired.With("account.key")
	}
	if isNew && req.Account.Bot != 0 {
		a.ReconciledAt = tx.Now().UnixMilli() // The first sweep need not list the seller's whole history.
	}
	if isNew || a.Incarnation != tx.Incarnation() { // A node that joins later has a later RestoredAt.
		a.Incarnation = tx.Incarnation()
		a.RestoredAt = cmp.Or(max(0, tx.RestoredAt().UnixMilli()), tx.Now().UnixMilli())
	}
	a.Tenant = key.Tenant
	a.Bot = req.Account.Bot
	a.SellsAds = a.SellsAds || req.Account.SellsAds
	a.ReconciledAt = max(a.ReconciledAt, req.Account.ReconciledAt)
	a.ServedAt = max(a.ServedAt, req.Account.ServedAt)
	accounts.Put(tx, key, a)
	return &pb.SaveBillingAccountResponse{Incarnation: a.Incarnation, RestoredAt: a.RestoredAt}, nil
}

func deleteAccount(tx *entity.Tx, req *pb.DeleteBillingAccountRequest) (*pb.DeleteBillingAccountResponse, error) {
	accounts.Delete(tx, accountKey(req.Tenant, req.Bot))
	return &pb.DeleteBillingAccountResponse{}, nil
}

func listAccounts(v *entity.View, req *pb.ListBillingAccountsRequest) (*pb.ListBillingAccountsResponse, error) {
	resp := &pb.ListBillingAccountsResponse{}
	for _, a := range accounts.ScanRange(v, accountKey(req.From, req.FromBot), pb.BillingAccountKey{Tenant: math.MaxUint32}) {
		a = proto.CloneOf(a)
		a.Key = unseal(v, a.SealedKey)[0]
		a.SealedKey = nil
		resp.Accounts = append(resp.Accounts, a)
		if len(resp.Accounts) == PageSize {
			break
		}
	}
	return resp, nil
}

func seal(v entity.Viewer, keys ...*pb.ProviderKey) []byte {
	data, err := proto.Marshal(&pb.Refund{Keys: keys})
	if err != nil {
		panic(err)
	}
	return entity.Seal(v, keyPurpose, data)
}

func unseal(v entity.Viewer, sealed []byte) []*pb.ProviderKey {
	r := &pb.Refund{}
	if data, ok := entity.Unseal(v, keyPurpose, sealed); !ok || proto.Unmarshal(data, r) != nil {
		panic("refunds: a stored key is corrupt")
	}
	return r.Keys
}
