package directory

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// The quotas of a tenant. Zero means no limit.
var (
	TenantUsers = policy.NewInt("tenant_users", 0, policy.Setting[int]{Unit: "users", Min: 0, Max: 1_000_000_000,
		About: "limits the number of users in the tenant, not counting bots. Lowering it deletes no users. 0 means no limit."})
	TenantGroups = policy.NewInt("tenant_groups", 0, policy.Setting[int]{Unit: "conversations", Min: 0, Max: 1_000_000_000,
		About: "limits the total number of groups, channels, tribes and rooms in the tenant. Lowering it deletes none. 0 means no limit."})
)

const (
	// reservationTTL frees the place of a creation that was interrupted, for example by a crash. A successful
	// creation settles its reservation within seconds. If its tell takes longer, the quota can be exceeded.
	reservationTTL = time.Minute
	// maxReservations limits concurrent creations, and keeps their row below 20 KB.
	maxReservations = 1000
)

var reservations = entity.TableBy[pb.QuotaReservationsKey]()

// A quota limits the total length of some lists.
type quota struct {
	limit policy.Int
	lists []pb.DirectoryItem_List
}

func quotaOf(list pb.DirectoryItem_List) quota {
	if list == users {
		return quota{TenantUsers, []pb.DirectoryItem_List{users}}
	}
	return quota{TenantGroups, []pb.DirectoryItem_List{groups, rooms}}
}

func (q quota) key() pb.QuotaReservationsKey {
	return pb.QuotaReservationsKey{List: uint32(q.lists[0])}
}

// admit reserves a place for a new entity, if the tenant has a quota. A plain ask would let concurrent creations
// all see the same free place. The reservation costs one more commit, on one entity per tenant.
func admit(tx *entity.Tx, list pb.DirectoryItem_List, number uint64) (reserved bool, err error) {
	if quotaOf(list).limit.Of(tx) == 0 {
		return false, nil
	}
	err = tx.Reserve(&pb.ReserveQuotaRequest{List: list, Number: number})
	return err == nil, err
}

// reserve counts the listed items and the pending reservations. The buckets' answers can be older or newer
// than the reservations, which would miss an item or count it twice. The difference between the Settle tells
// received and sent corrects both errors.
func reserve(tx *entity.Tx, req *pb.ReserveQuotaRequest) (*pb.ReserveQuotaResponse, error) {
	q := quotaOf(req.List)
	all, err := readBuckets(tx, nil, 0, q.lists...)
	if err != nil {
		return nil, err
	}
	row := q.reservationsExcept(tx, req.Number)
	used := int64(len(row.Pending)) + int64(row.Settled)
	for _, list := range all {
		used += int64(list.Totals.Count) - int64(list.Totals.Settled)
	}
	limit := q.limit.Of(tx)
	switch full := limit != 0 && used >= int64(limit); {
	case full && req.List == users:
		return nil, errUserQuotaExceeded.With(limit)
	case full:
		return nil, errGroupQuotaExceeded.With(limit)
	case len(row.Pending) >= maxReservations:
		return nil, entity.ErrServerOverloaded
	}
	row.Pending = append(row.Pending, &pb.DirectoryPosition{CreatedAt: tx.Now().UnixMilli(), Number: req.Number})
	reservations.Put(tx, q.key(), row)
	return &pb.ReserveQuotaResponse{}, nil
}

func settle(tx *entity.Tx, req *pb.SettleQuotaRequest) (*pb.SettleQuotaResponse, error) {
	q := quotaOf(req.List)
	row := q.reservationsExcept(tx, req.Number)
	row.Settled++
	reservations.Put(tx, q.key(), row)
	return &pb.SettleQuotaResponse{}, nil
}

// reservationsExcept returns a copy of the quota's row without number's reservation and the expired ones.
func (q quota) reservationsExcept(tx *entity.Tx, number uint64) *pb.QuotaReservations {
	row := reservations.Edit(tx, q.key())
	row.Pending = slices.DeleteFunc(row.Pending, func(r *pb.DirectoryPosition) bool {
		return r.Number == number || tx.Now().Sub(time.UnixMilli(r.CreatedAt)).Abs() > reservationTTL // The clock can go back.
	})
	return row
}
