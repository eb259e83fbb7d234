package people

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// user.SpendQuota calls these handlers on the user's entity.

func quotaUsed(v *entity.View, req *pb.QuotaUsedRequest) (*pb.QuotaUsedResponse, error) {
	return &pb.QuotaUsedResponse{CountsUntil: user.QuotaUsage(v, req.Name)}, nil
}

func spendQuota(tx *entity.Tx, req *pb.SpendQuotaRequest) (*pb.SpendQuotaResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	user.RecordQuotaUsage(tx, req.Name, user.DailyQuota(req.PerDay), int(req.Count))
	return &pb.SpendQuotaResponse{}, nil
}
