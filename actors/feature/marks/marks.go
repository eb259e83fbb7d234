// Package marks stores the verification badges and warning labels that the operator assigns to
// users.
package marks

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Feature is the marks of people.
var Feature = entity.Feature{Name: "marks", Parts: []entity.Part{
	entity.Command(set),
}}

func set(tx *entity.Tx, req *pb.SetMarkRequest) (*pb.SetMarkResponse, error) {
	if err := user.RequireKnown(tx, req.UserId); err != nil {
		return nil, err
	}
	if pb.Mark_name[int32(req.Mark)] == "" {
		return nil, entity.Errorf(entity.Invalid, "there is no mark %d", req.Mark)
	}
	if err := user.ValidateReason(req.Reason); err != nil {
		return nil, err
	}
	old, _ := user.Marks.Get(tx)
	resp := &pb.SetMarkResponse{Before: old.GetMark()}
	if old.GetMark() == req.Mark && old.GetReason() == req.Reason || old == nil && req.Mark == pb.Mark_MARK_UNSPECIFIED {
		return resp, nil // Nothing changes, so there is no event.
	}
	user.Marks.Put(tx, &pb.PersonMark{Mark: req.Mark, Reason: req.Reason, At: tx.Now().UnixMilli()})
	if old.GetMark() != req.Mark {
		tx.Emit(&pb.MarkChanged{})
	}
	return resp, nil
}
