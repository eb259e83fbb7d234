// Package accounts implements data export and account deletion.
//
// export.go decides when an export can be downloaded; internal/export builds it. accounts.go
// schedules deletion, and idle.go does so for unused accounts. erase_user.go deletes the user's
// rows and notifies every entity that may refer to the user. erase_references.go runs on those
// entities.
//
// The kernel deletes rows as their tables declare. A feature that needs more adds a hook:
// After(AccountErased) runs on the user, and Before(ForgetPersonRequest) on each of their
// conversations.
package accounts

import (
	"errors"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Accounts service and its hooks.
var Feature = entity.Feature{Name: "accounts", Parts: []entity.Part{
	entity.Command(export),
	entity.Query(getExport),
	entity.Command(stopExport),
	entity.Command(downloadExport),
	entity.Command(grantExport),
	entity.Command(noteStaffExport),

	entity.Command(remove),
	entity.Query(deletionPolicy),
	entity.Command(cancelDelete),

	entity.AfterCommands(settingHook),

	entity.Query(get),
	entity.Command(setIdleDays),
	entity.Command(expireIdle),
	entity.Before(recordActivity[*pb.ConnectDeviceRequest]),
	entity.Before(recordActivity[*pb.RotateRequest]),
	entity.After(recordActivity[*pb.SignedIn]),
	entity.Before(recordAutomatedUse[*pb.ActAsUserRequest]),
	entity.Command(recordUse),
	entity.After(onUserCreated),
	entity.OnChange(defaultIdleTTL, pb.Kind_USER, applyIdlePolicy),

	entity.Command(erase),
	entity.Command(erasePage),
	entity.External[*pb.RecordErasureRequest, *pb.RecordErasureResponse](),
	entity.Query(erasureStatus),
	entity.Command(releaseUserID),

	entity.Command(forget),
	entity.Command(forgetMessages),
	entity.Command(forgetOwner),
	entity.Command(notePrivilege),
	entity.Command(forgetRelation),
}}

const day = 24 * time.Hour

var (
	deleteDelay = policy.NewDuration("account_delete_delay", 0, policy.Setting[time.Duration]{Min: 0, Max: 90 * day,
		About: "is the grace period in which a user can cancel the deletion of their account. The account is locked meanwhile. Zero erases it " +
			"immediately. Some laws and app stores expect a grace period; 15 days is common.",
		Check: checkDeleteDelay})
	erasedIDTTL = policy.NewDuration("erased_user_id_ttl", 30*day, policy.Setting[time.Duration]{Min: day, Max: 3660 * day,
		About: "is how long an erased user's ID cannot be reused, so that anything still addressed to that user is dropped. The ID's next " +
			"owner inherits no relationships, except that blocks remain in effect."})
)

func checkDeleteDelay(p *policy.Policy, delay time.Duration) error {
	if p.Name == "chatters" && delay != 0 {
		return errors.New("profile chatters promises that a deleted account cannot be restored: account_delete_delay must be 0s")
	}
	return nil
}

func remove(tx *entity.Tx, req *pb.DeleteAccountRequest) (*pb.DeleteAccountResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if req.UserId != tx.Caller().User {
		return nil, entity.ErrFieldInvalid.With("user_id", "must be your own user ID, to confirm that you want to delete your account")
	}
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	return &pb.DeleteAccountResponse{ErasedAt: scheduleErasure(tx)}, nil
}

// scheduleErasure schedules the user's erasure and returns its time in Unix milliseconds. If no delay is
// configured, it starts the erasure immediately and returns 0.
func scheduleErasure(tx *entity.Tx) int64 {
	account := user.Accounts.Edit(tx)
	delay := deleteDelay.Of(tx)
	switch {
	case account.LeavesAt != 0:
		return account.LeavesAt
	case delay == 0:
		beginErasure(tx)
		return 0
	}
	account.LeavesAt = tx.MaxNow().Add(delay).UnixMilli()
	deferErasure(tx, account)
	tx.Emit(&pb.UserRestricted{})
	return account.LeavesAt
}

// deferErasure sets the timer for a scheduled deletion, and reports whether the grace period is still
// running.
func deferErasure(tx *entity.Tx, account *pb.Account) bool {
	end, over := tx.WaitUntil(time.UnixMilli(account.LeavesAt), deleteDelay.Of(tx), &pb.EraseAccountRequest{Due: true})
	account.LeavesAt = end.UnixMilli()
	user.Accounts.Put(tx, account)
	return !over
}

func deletionPolicy(v *entity.View, _ *pb.DeletionPolicyRequest) (*pb.DeletionPolicyResponse, error) {
	return &pb.DeletionPolicyResponse{Messages: conversation.EraseMessages.Of(v), Seconds: uint32(deleteDelay.Of(v) / time.Second)}, nil
}

func cancelDelete(tx *entity.Tx, _ *pb.CancelAccountDeletionRequest) (*pb.CancelAccountDeletionResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	user.CancelDeletion(tx)
	return &pb.CancelAccountDeletionResponse{}, nil
}

// erase is idempotent. It ignores a timer that fires early or after the deletion was canceled, and an
// erasure list entry for an earlier owner of the user ID.
func erase(tx *entity.Tx, req *pb.EraseAccountRequest) (*pb.EraseAccountResponse, error) {
	account, known := user.Accounts.Get(tx)
	switch {
	case account.GetErasedAt() != 0, req.Due && account.GetLeavesAt() == 0:
	case req.Due && deferErasure(tx, user.Accounts.Edit(tx)):
	case req.Before == 0 && !known:
		return nil, errAccountNotFound
	case req.Before != 0 && !matchesErasureEntry(tx, account, req):
	default:
		if by := tx.Caller(); !tx.IsTell() && !req.Due && by.User != "" && by.Device == "" { // The operator ran kith erase.
			tx.ReleaseBudget()
		}
		beginErasure(tx)
		return &pb.EraseAccountResponse{Begun: true}, nil
	}
	return &pb.EraseAccountResponse{}, nil
}

// matchesErasureEntry reports whether an entry in the erasure list refers to account.
func matchesErasureEntry(tx *entity.Tx, account *pb.Account, line *pb.EraseAccountRequest) bool {
	switch {
	case account.GetCreatedAt() == 0 && !tx.Now().After(time.UnixMilli(line.Before).Add(erasedIDTTL.Of(tx))):
		return true // The backup predates the account, but the user ID must still be reserved.
	case account == nil:
		return false
	case line.ClaimedAt == 0:
		return account.ClaimedAt < line.Before
	}
	return account.ClaimedAt == line.ClaimedAt
}

// releaseUserID deletes an erased user's tombstone once it expires. It reschedules itself if the timer
// fires early, and caps an expiry that was stored while the clock was ahead.
func releaseUserID(tx *entity.Tx, req *pb.ReleaseUserIdRequest) (*pb.ReleaseUserIdResponse, error) {
	account := user.Accounts.Edit(tx)
	latest := tx.Now().Add(erasedIDTTL.Of(tx)).UnixMilli()
	switch {
	case account.ErasedAt == 0:
	case tx.Now().UnixMilli() >= account.FreeAt:
		user.Accounts.Delete(tx)
	default:
		account.FreeAt = min(account.FreeAt, latest)
		user.Accounts.Put(tx, account)
		tx.TellAt(nil, time.UnixMilli(account.FreeAt), req)
	}
	return &pb.ReleaseUserIdResponse{}, nil
}
