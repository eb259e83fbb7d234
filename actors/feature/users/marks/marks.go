// Package marks stores the verification badges and warning labels that the operator assigns to
// users.
package marks

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature implements the Marks service.
var Feature = entity.Feature{Name: "marks", Parts: []entity.Part{
	entity.Command(set),
}}

func set(tx *entity.Tx, req *pb.SetMarkRequest) (*pb.SetMarkResponse, error) {
	if err := user.RequireKnown(tx, req.UserId); err != nil {
		return nil, err
	}
	if pb.Mark_name[int32(req.Mark)] == "" {
		return nil, entity.ErrFieldInvalid.With("mark", "must be VERIFIED, STAFF, SCAM, FAKE or MARK_UNSPECIFIED")
	}
	if err := user.ValidateReason(req.Reason); err != nil {
		return nil, err
	}
	old, _ := user.Marks.Get(tx)
	resp := &pb.SetMarkResponse{Before: old.GetMark()}
	if old.GetMark() == req.Mark && old.GetReason() == req.Reason || old == nil && req.Mark == pb.Mark_MARK_UNSPECIFIED {
		return resp, nil
	}
	user.Marks.Put(tx, &pb.PersonMark{Mark: req.Mark, Reason: req.Reason, At: tx.Now().UnixMilli()})
	if old.GetMark() != req.Mark {
		tx.Emit(&pb.MarkChanged{})
	}
	return resp, nil
}
