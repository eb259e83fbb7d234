package signin

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var resetDelay = policy.NewDuration("second_password_reset", 7*day, policy.Setting[time.Duration]{Min: day, Max: 30 * day,
	About: "is how long somebody waits who has lost their second password and its recovery address. Meanwhile any of their devices can stop it. 7 d, as in Telegram and Signal."})

func askReset(tx *entity.Tx, req *pb.AskResetRequest) (*pb.AskResetResponse, error) {
	switch {
	case !owns(tx, req.First) || used.Has(tx, pb.UsedProofKey{Number: req.First.Id}):
		return nil, errProofUsed()
	case reclaims.Has(tx):
		return nil, requireNoReclaim(tx)
	case req.First.Credential.Method == pb.Credential_OTHER_DEVICE:
		return nil, entity.Errorf(entity.Denied, "reset the second password on the device that is signed in")
	}
	if err := requireNotNextAnchor(tx, req.First.Credential); err != nil && numberOnly(tx, req.First) {
		return nil, err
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

// beginReset begins the wait. One that has begun only begins again for somebody who proves more.
func beginReset(tx *entity.Tx, numberOnly bool) *pb.OwnCredentials {
	own := user.Credentials.Edit(tx)
	if user.Credential(tx, pb.Credential_SECOND_PASSWORD) == nil || own.ResetAt != 0 && (numberOnly || !own.NumberOnly) {
		return own
	}
	end, _ := tx.WaitUntil(tx.MaxNow().Add(resetDelay.Of(tx)), resetDelay.Of(tx), &pb.EndResetRequest{})
	own.ResetAt, own.NumberOnly = end.UnixMilli(), numberOnly
	changed(tx, own, pb.Credential_SECOND_PASSWORD, pb.SecurityEntry_RESET_ASKED)
	return own
}

func stopReset(tx *entity.Tx) {
	if own := user.Credentials.Edit(tx); own.ResetAt != 0 {
		own.ResetAt, own.NumberOnly = 0, false
		tx.CancelTimer(nil, &pb.EndResetRequest{})
		changed(tx, own, pb.Credential_SECOND_PASSWORD, pb.SecurityEntry_RESET_STOPPED)
	}
}

// endReset may run early, and after a clock was ahead the row may say a time that is far too late.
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
