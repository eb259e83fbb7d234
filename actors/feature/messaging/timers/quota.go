package timers

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// dailyUsage tracks a user's scheduled messages by due date. Messages scheduled over weeks could otherwise
// all fall due at once, bypassing rate limits. The total never decreases, so canceling a message or dissolving a
// group needs no bookkeeping. Many accounts together can still schedule a burst.

var dailyUsage = entity.TableBy[pb.ScheduleQuotaKey]()

// chargeDailyQuota charges a message to the caller's quota for its due date, or returns an error if that
// quota is exhausted. It runs on the conversation.
func chargeDailyQuota(tx *entity.Tx, row *pb.ScheduledMessage) error {
	due, kib := uint32(row.At/day.Milliseconds()), uint32(proto.Size(row)>>10+1)
	so, err := entity.Ask[*pb.ScheduleQuotaUsedResponse](tx, &pb.ScheduleQuotaUsedRequest{Day: due})
	if err != nil {
		return err
	}
	if so.Kib >= uint64(maxScheduledKiB.Of(tx)) {
		return errDailyScheduleLimitReached
	}
	tx.Tell(tx.Caller().Ref(), &pb.SpendScheduleQuotaRequest{Day: due, Kib: kib})
	return nil
}

func quotaUsed(v *entity.View, req *pb.ScheduleQuotaUsedRequest) (*pb.ScheduleQuotaUsedResponse, error) {
	row, _ := dailyUsage.Get(v, pb.ScheduleQuotaKey{Day: uint64(req.Day)})
	return &pb.ScheduleQuotaUsedResponse{Kib: row.GetKib()}, nil
}

func spendQuota(tx *entity.Tx, req *pb.SpendScheduleQuotaRequest) (*pb.SpendScheduleQuotaResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	key := pb.ScheduleQuotaKey{Day: uint64(req.Day)}
	row := dailyUsage.Edit(tx, key)
	row.Kib += uint64(req.Kib)
	row.EndsAt = (int64(req.Day) + 1) * day.Milliseconds()
	dailyUsage.Put(tx, key, row)
	return &pb.SpendScheduleQuotaResponse{}, nil
}
