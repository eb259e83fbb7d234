package people

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// This is the side of user.Spend that runs on the person.

var rations = entity.TableBy[pb.SpentRationKey]()

func spent(v *entity.View, req *pb.SpentRequest) (*pb.SpentResponse, error) {
	row, _ := rations.Get(v, pb.SpentRationKey{Name: req.Name})
	return &pb.SpentResponse{CountsUntil: row.GetCountsUntil()}, nil
}

func spend(tx *entity.Tx, req *pb.SpendRequest) (*pb.SpendResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	key := pb.SpentRationKey{Name: req.Name}
	row := rations.Edit(tx, key)
	row.CountsUntil = user.Ration(req.PerDay).UseMany(tx.Now(), row.CountsUntil, int(req.Count))
	rations.Put(tx, key, row)
	return &pb.SpendResponse{}, nil
}
