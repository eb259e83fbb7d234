// Package sanctions records and enforces the measures that moderators take against users.
package sanctions

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Feature implements the Sanctions service.
var Feature = entity.Feature{Name: "sanctions", Parts: []entity.Part{
	entity.Command(impose),
}}

var sanctions = entity.TableBy[pb.SanctionKey]()

func impose(tx *entity.Tx, req *pb.ImposeSanctionRequest) (*pb.ImposeSanctionResponse, error) {
	sanctions.Put(tx, pb.SanctionKey{Id: req.Sanction.Id}, req.Sanction)
	return &pb.ImposeSanctionResponse{}, nil
}
