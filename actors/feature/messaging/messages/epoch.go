package messages

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// sharedHead answers the kernel, which asks it when a command on another entity names one of this conversation's seqs.
func sharedHead(v *entity.View, req *pb.SharedHeadRequest) (*pb.SharedHeadResponse, error) {
	seq, err := v.SharedHead(req.Epoch)
	return &pb.SharedHeadResponse{Seq: seq}, err
}
