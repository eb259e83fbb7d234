package timers

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// What somebody schedules over weeks can be due in one moment, and no rate limit applies then. So
// their entity counts it by the day on which it is due.

var dailyUsage = entity.TableBy[pb.ScheduleQuotaKey]()

// chargeDailyQuota runs on the conversation. It counts a message towards its day, if that has room.
func chargeDailyQuota(tx *entity.Tx, row *pb.ScheduledMessage) error {
	due, kib := uint32(row.At/day.Milliseconds()), uint32(row.SizeVT()>>10+1)
	so, err := entity.Ask[*pb.ScheduleQuotaUsedResponse](tx, &pb.ScheduleQuotaUsedRequest{Day: due})
	if err != nil {
		return err
	}
	if so.Kib >= uint64(maxScheduledKiB.Of(tx)) {
		return entity.Errorf(entity.TooLarge, "you have scheduled too much for that day; choose another one")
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
