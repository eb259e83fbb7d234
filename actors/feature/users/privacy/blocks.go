package privacy

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// block writes the row that user.May reads. Other features hook PersonBlocked to end friendships and
// similar relationships.
func block(tx *entity.Tx, req *pb.BlockRequest) (*pb.BlockResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	other, err := user.RequireOther(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	key := pb.BlockedPersonKey{User: other.Number}
	if user.HasBlocked(tx, other) {
		return &pb.BlockResponse{}, nil
	}
	n := 0
	most := maxBlocked.Of(tx)
	for range user.Blocked.Scan(tx, nil) {
		n++
		if n >= most {
			return nil, errTooManyBlockedUsers.With(most)
		}
	}
	user.Blocked.Put(tx, key, &pb.BlockedPerson{UserId: req.UserId, At: tx.Now().UnixMilli()})
	tx.Emit(&pb.PersonBlocked{UserId: req.UserId})
	return &pb.BlockResponse{}, nil
}

// unblocks is the name of the daily quota for Unblock.
const unblocks = "unblocks"

func unblock(tx *entity.Tx, req *pb.UnblockRequest) (*pb.UnblockResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	other, err := user.RequireOther(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if !user.HasBlocked(tx, other) {
		return &pb.UnblockResponse{}, nil
	}
	// Each block makes the blocked user's sessions recheck all their subscriptions. Block must never be
	// rate limited, so Unblock is limited instead to prevent repeated toggling.
	if quota := user.DailyQuota(maxBlocked.Of(tx)); tx.Caller().Key() == "" {
		if quota.Exhausted(tx.Now(), user.QuotaUsage(tx, unblocks)) {
			return nil, errTooManyUnblocks
		}
		user.RecordQuotaUsage(tx, unblocks, quota, 1)
	}
	user.Blocked.Delete(tx, pb.BlockedPersonKey{User: other.Number})
	tx.Emit(&pb.PersonUnblocked{UserId: req.UserId})
	return &pb.UnblockResponse{}, nil
}

func listBlocked(v *entity.View, req *pb.ListBlockedRequest) (*pb.ListBlockedResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListBlockedResponse{}
	resp.People, resp.Cursor = entity.TakePage(
		user.Blocked.ScanAfter(v, nil, pb.BlockedPersonKey{User: after}),
		limit,
		func(k pb.BlockedPersonKey) uint64 { return k.User },
	)
	return resp, nil
}
