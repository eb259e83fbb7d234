package signin

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var resetDelay = policy.NewDuration("second_password_reset", 7*day, policy.Setting[time.Duration]{Min: day, Max: 30 * day,
	About: "is the waiting period for resetting a forgotten second password without the recovery email. Any of the user's trusted devices " +
		"can cancel the reset meanwhile. The default matches Telegram and Signal."})

func askReset(tx *entity.Tx, req *pb.AskResetRequest) (*pb.AskResetResponse, error) {
	switch {
	case !owns(tx, req.First) || used.Has(tx, pb.UsedProofKey{Number: req.First.Id}):
		return nil, errProofAlreadyUsed
	case reclaims.Has(tx):
		return nil, requireNoReclaim(tx)
	case req.First.Credential.Method == pb.Credential_OTHER_DEVICE:
		return nil, errResetRequiresSignedInDevice
	}
	own := beginReset(tx, numberOnly(tx, req.First))
	return &pb.AskResetResponse{ResetAt: own.ResetAt, NumberOnly: own.NumberOnly}, nil
}

func setReset(tx *entity.Tx, req *pb.SetResetRequest) (*pb.SetResetResponse, error) {
	if err := requireTrusted(tx); err != nil {
		return nil, err
	}
	if !req.Wanted {
		stopReset(tx)
		return &pb.SetResetResponse{}, nil
	}
	if err := requireNoReclaim(tx); err != nil {
		return nil, err
	}
	beginReset(tx, false)
	return &pb.SetResetResponse{}, nil
}

// beginReset schedules a reset of the second password. A pending reset is restarted only if it was based
// on a phone number alone and the new request has stronger proof.
func beginReset(tx *entity.Tx, numberOnly bool) *pb.OwnCredentials {
	own := user.Credentials.Edit(tx)
	if user.Credential(tx, pb.Credential_SECOND_PASSWORD) == nil || own.ResetAt != 0 && (numberOnly || !own.NumberOnly) {
		return own
	}
	end, _ := tx.WaitUntil(tx.MaxNow().Add(resetDelay.Of(tx)), resetDelay.Of(tx), &pb.EndResetRequest{})
	own.ResetAt = end.UnixMilli()
	own.NumberOnly = numberOnly
	changed(tx, own, pb.Credential_SECOND_PASSWORD, pb.SecurityEntry_RESET_ASKED)
	return own
}

func stopReset(tx *entity.Tx) {
	if own := user.Credentials.Edit(tx); own.ResetAt != 0 {
		own.ResetAt = 0
		own.NumberOnly = false
		tx.CancelTimer(nil, &pb.EndResetRequest{})
		changed(tx, own, pb.Credential_SECOND_PASSWORD, pb.SecurityEntry_RESET_STOPPED)
	}
}

// endReset completes a pending reset. It reschedules itself if the timer fires early, and caps a deadline
// that was stored while the clock was ahead.
func endReset(tx *entity.Tx, req *pb.EndResetRequest) (*pb.EndResetResponse, error) {
	own := user.Credentials.Edit(tx)
	if own.ResetAt == 0 {
		return &pb.EndResetResponse{}, nil
	}
	switch end, over := tx.WaitUntil(time.UnixMilli(own.ResetAt), resetDelay.Of(tx), req); {
	case !over:
		own.ResetAt = end.UnixMilli()
		user.Credentials.Put(tx, own)
	case own.NumberOnly:
		drop(tx, user.Credential(tx, pb.Credential_PHONE))
	default:
		drop(tx, user.Credential(tx, pb.Credential_SECOND_PASSWORD))
	}
	return &pb.EndResetResponse{}, nil
}
