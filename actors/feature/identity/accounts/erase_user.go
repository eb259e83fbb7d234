package accounts

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// relatedEntitiesBatch is the number of rows that one Step scans for related entities. Every policy allows a Step
// to send this many tells.
const relatedEntitiesBatch = 200

// beginErasure marks the user as erased, so that they can no longer be found or contacted. Later Steps
// delete their data in batches.
func beginErasure(tx *entity.Tx) {
	if trust.HoldPending(tx) {
		waitForHold(tx)
		return
	}
	account, _ := user.Accounts.Get(tx)
	seq := tx.Emit(&pb.AccountErased{})
	user.Accounts.Put(tx, &pb.Account{
		ClaimedAt: account.GetClaimedAt(), ErasedAt: tx.Now().UnixMilli(), FreeAt: tx.Now().Add(erasedIDTTL.Of(tx)).UnixMilli(),
		ErasedId: account.GetUserId(), ErasedSeq: seq,
	})
	tx.Continue(&pb.EraseAccountPageRequest{UserId: account.GetUserId()})
}

// holdPollInterval is how often a waiting erasure checks its holds. Most copies take a few seconds.
const holdPollInterval = time.Second

// waitForHold locks the account irrevocably, and retries its erasure until the hold has made its copy or ended.
func waitForHold(tx *entity.Tx) {
	account := user.Accounts.Edit(tx)
	if !account.ErasureQueued {
		account.ErasureQueued = true
		account.LeavesAt = tx.Now().UnixMilli()
		user.Accounts.Put(tx, account)
		tx.Emit(&pb.UserRestricted{})
	}
	tx.TellAtAnonymous(nil, tx.Now().Add(holdPollInterval), &pb.EraseAccountRequest{})
}

// afterAll is a cursor that sorts after every row of an entity.
const afterAll = "\xFF"

// erasePage notifies the next batch of related entities of the erasure. After the last batch, it adds the
// user to the erasure list, and only then deletes the user's own rows.
func erasePage(tx *entity.Tx, req *pb.EraseAccountPageRequest) (*pb.EraseAccountPageResponse, error) {
	resp := &pb.EraseAccountPageResponse{}
	account := user.Accounts.Edit(tx)
	if account.ErasedAt == 0 || account.Done {
		return resp, nil
	}
	places, next := tx.RelatedEntities(req.UserId, req.After, relatedEntitiesBatch)
	for _, to := range places {
		user.PropagateErasure(tx, to)
	}
	account.Places += uint32(len(places))
	if next == nil && (len(places) > 0 || user.HasFiles(tx) || user.AddressBook.Any(tx, nil)) { // Hooks delete one batch of each per page.
		next = []byte(afterAll)
	}
	if next != nil {
		user.Accounts.Put(tx, account)
		tx.Continue(&pb.EraseAccountPageRequest{UserId: req.UserId, After: next})
		return resp, nil
	}
	recorded, err := entity.Ask[*pb.RecordErasureResponse](tx, &pb.RecordErasureRequest{User: tx.Self().ID, At: account.ErasedAt, ClaimedAt: account.ClaimedAt})
	if err != nil {
		return nil, errErasureListUnavailable.With(err)
	}
	dead, _ := user.SignedOut.Get(tx)
	if tx.EraseAll() {
		tx.Continue(req)
		return resp, nil
	}
	user.SignedOut.Put(tx, &pb.SignedOut{OthersThrough: dead.GetOthersThrough()}) // Keep old tokens invalid if the user ID is reused.
	account.Done = true
	account.ClaimedAt = 0
	if !recorded.Followed {
		account.ErasedId = ""
		account.ErasedSeq = 0
	}
	user.Accounts.Put(tx, account)
	tx.TellAt(nil, time.UnixMilli(account.FreeAt), &pb.ReleaseUserIdRequest{})
	return resp, nil
}

func erasureStatus(v *entity.View, _ *pb.ErasureStatusRequest) (*pb.ErasureStatusResponse, error) {
	account, _ := user.Accounts.Get(v)
	return &pb.ErasureStatusResponse{ErasedAt: account.GetErasedAt(), Done: account.GetDone(), Places: account.GetPlaces()}, nil
}
