package rights

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// A copy is written in attempts. Each attempt starts from the beginning with new objects, and only the latest
// can finish, so neither a crash nor a former cluster leader can corrupt the copy. The case refers to the objects
// directly, outside the blob index, so that a tenant's file quota cannot block a hold.

const (
	// A pending copy is requested again after half its age, clamped to this range.
	minRetry, maxRetry = 2 * time.Second, 15 * time.Minute
	// discardBatch is the number of parts that one Step discards. Every policy allows this many tells.
	discardBatch = 100
)

// addCopy requests a copy for the decision that was just recorded.
func addCopy(tx *entity.Tx, c *pb.Case, scope *pb.HoldScope) {
	cp := &pb.DataCopy{Id: c.DecisionSeq, State: pb.DataCopy_PENDING, Scope: scope, ApprovedAt: tx.Now().UnixMilli()}
	c.Copies = append(c.Copies, cp)
	requestCopy(tx, cp)
}

// requestCopy wakes the service. The case retries with its own timer, because a copy can take longer than the
// journal waits for a consumer.
func requestCopy(tx *entity.Tx, cp *pb.DataCopy) {
	tx.EmitAnonymous(&pb.DataCopyRequested{})
	wait := min(max(tx.Now().Sub(time.UnixMilli(cp.ApprovedAt))/2, minRetry), maxRetry)
	tx.TellAtAnonymous(nil, tx.Now().Add(wait), &pb.RetryDataCopyRequest{})
}

func retry(tx *entity.Tx, _ *pb.RetryDataCopyRequest) (*pb.HoldsResponse, error) {
	if cp := nextPending(trust.Cases.Edit(tx)); cp != nil {
		requestCopy(tx, cp)
	}
	return &pb.HoldsResponse{}, nil
}

func pending(v *entity.View, _ *pb.DataCopyPendingRequest) (*pb.DataCopyPendingResponse, error) {
	return &pb.DataCopyPendingResponse{Pending: nextPending(trust.Cases.Edit(v)) != nil}, nil
}

func start(tx *entity.Tx, _ *pb.StartDataCopyRequest) (*pb.StartDataCopyResponse, error) {
	c := trust.Cases.Edit(tx)
	resp := &pb.StartDataCopyResponse{}
	cp := nextPending(c)
	if cp == nil {
		return resp, nil
	}
	discardAttempt(tx, cp)
	if c.AboutErased {
		cp.State = pb.DataCopy_FAILED
	} else {
		cp.Attempt++
		resp.UserId = c.About
		resp.Copy = cp
	}
	trust.Save(tx, c)
	return resp, nil
}

func savePart(tx *entity.Tx, req *pb.SaveDataCopyPartRequest) (*pb.SaveDataCopyPartResponse, error) {
	if req.Part.GetObject() == "" {
		return nil, entity.ErrFieldRequired.With("part")
	}
	cp := findCopy(trust.Cases.Edit(tx), req.CopyId)
	canceled := cp == nil || cp.Attempt != req.Attempt || cp.State == pb.DataCopy_FAILED
	if canceled { // The object may have been stored after its attempt was discarded.
		discardObject(tx, req.Part.Object)
	} else {
		trust.CopyParts.Put(tx, pb.DataCopyPartKey{Copy: req.CopyId, Attempt: req.Attempt, Index: req.Index}, req.Part)
	}
	return &pb.SaveDataCopyPartResponse{Canceled: canceled}, nil
}

func finish(tx *entity.Tx, req *pb.FinishDataCopyRequest) (*pb.HoldsResponse, error) {
	c := trust.Cases.Edit(tx)
	if cp := findCopy(c, req.CopyId); cp.GetState() == pb.DataCopy_PENDING && cp.Attempt == req.Attempt {
		cp.State = pb.DataCopy_READY
		cp.Bytes = req.Bytes
		cp.Sha256 = req.Sha256
		trust.Save(tx, c)
	}
	return &pb.HoldsResponse{}, nil
}

func nextPending(c *pb.Case) *pb.DataCopy {
	for _, cp := range c.Copies {
		if cp.State == pb.DataCopy_PENDING {
			return cp
		}
	}
	return nil
}

func findCopy(c *pb.Case, id uint64) *pb.DataCopy {
	for _, cp := range c.Copies {
		if cp.Id == id {
			return cp
		}
	}
	return nil
}

func deleteCopies(tx *entity.Tx, c *pb.Case) {
	for _, cp := range c.Copies {
		discardAttempt(tx, cp)
	}
	c.Copies = nil
	c.CopiesUntil = 0
	tx.CancelTimer(nil, &pb.ExpireDataCopiesRequest{})
}

// discardAttempt deletes the parts of a copy's latest attempt, in later Steps.
func discardAttempt(tx *entity.Tx, cp *pb.DataCopy) {
	if cp.Attempt > 0 {
		tx.Continue(&pb.DiscardDataCopyRequest{CopyId: cp.Id, Attempt: cp.Attempt})
	}
}

func discard(tx *entity.Tx, req *pb.DiscardDataCopyRequest) (*pb.HoldsResponse, error) {
	discarded := 0
	for key, part := range trust.CopyParts.Scan(tx, pb.DataCopyPartByCopyAttempt(req.CopyId, req.Attempt)) {
		trust.CopyParts.Delete(tx, key)
		discardObject(tx, part.Object)
		discarded++
		if discarded == discardBatch {
			tx.Continue(req)
			break
		}
	}
	return &pb.HoldsResponse{}, nil
}

// discardObject passes an object to the blob index, which retries its deletion until it succeeds.
func discardObject(tx *entity.Tx, object string) {
	tx.Tell(entity.Name(tx.Self().Tenant, pb.BlobIndexShard(object)), &pb.ReleaseBlobRequest{Object: object})
}
