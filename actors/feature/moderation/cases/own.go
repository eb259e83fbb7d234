package cases

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// The handlers in this file run on user entities.

// maxOwnCases limits a user's list, so that it fits in one response. A case that drops out returns with its
// next update.
const maxOwnCases = 200

var ownCases = entity.TableBy[pb.OwnCaseKey]()

func mine(v *entity.View, _ *pb.MyCasesRequest) (*pb.MyCasesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.MyCasesResponse{Cases: user.LatestFirst(ownCases.Scan(v, nil))}, nil
}

func markRead(tx *entity.Tx, req *pb.MarkCaseReadRequest) (*pb.MarkCaseReadResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if row := ownCases.Edit(tx, pb.OwnCaseKey{Id: req.CaseId}); row.Unread {
		row.Unread = false
		putOwn(tx, row)
	}
	return &pb.MarkCaseReadResponse{}, nil
}

// link emits an event only for a party, so that a user cannot tell that they were reported.
func link(tx *entity.Tx, req *pb.LinkCaseRequest) (*pb.LinkCaseResponse, error) {
	ref := entity.Case(tx.Self().Tenant, req.CaseId)
	if req.Deleted {
		user.RemoveDataLocation(tx, ref)
		ownCases.Delete(tx, pb.OwnCaseKey{Id: req.CaseId})
		return &pb.LinkCaseResponse{}, nil
	}
	if me := tx.Caller(); me.Ref() == tx.Self() {
		if err := user.Claim(tx, me.User); err != nil {
			return nil, err
		}
	}
	user.AddDataLocation(tx, ref)
	if req.Own != nil {
		for _, oldest := range user.KeysBeyondLatest(ownCases.Scan(tx, nil), maxOwnCases-1) {
			ownCases.Delete(tx, oldest)
		}
		putOwn(tx, req.Own)
	}
	return &pb.LinkCaseResponse{}, nil
}

func putOwn(tx *entity.Tx, row *pb.OwnCase) {
	ownCases.Put(tx, pb.OwnCaseKey{Id: row.Id}, row)
	tx.Emit(&pb.CaseUpdated{Case: row})
}
