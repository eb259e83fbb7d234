package signin

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Account recovery is atomic, so an attacker has no chance to react. It signs out all other devices and
// removes every credential except the recovery credential and an established second password. If the
// requesting device is on probation, recovery is delayed until the probation ends. It then completes even
// if that device was signed out, and credentials cannot change in the meantime.

var reclaims = entity.OneRow[pb.Reclaim]()

// beginReclaim starts account recovery after a sign-in with the recovery credential. If a recovery is
// already pending, the caller's device takes it over without extending the delay. If unlocks is set, the
// recovery also removes the second password.
func beginReclaim(tx *entity.Tx, with *pb.Credential, unlocks bool) error {
	cancelPendingChanges(tx)
	device, _ := user.KnownDevices.Get(tx, thisDevice(tx))
	old, begun := reclaims.Get(tx)
	row := &pb.Reclaim{Credential: with, At: device.TrustedAt, Device: tx.Caller().Device, Unlocks: unlocks || old.GetUnlocks()}
	switch own, _ := user.Credentials.Get(tx); {
	case !user.OnProbation(tx, device):
		reclaimAccount(tx, row)
		return nil
	case within(tx, max(own.ReclaimStoppedAt, own.ReclaimedAt), confirmedFor): // Give the owner time to change a leaked password.
		return errAccountRecoveryCooldown.With(int(confirmedFor / time.Minute))
	case begun:
		row.At = min(row.At, old.At)
	}
	if scheduleReclaim(tx, row) {
		reclaimAccount(tx, row)
	} else {
		changed(tx, user.Credentials.Edit(tx), with.Method, pb.SecurityEntry_RECLAIM_STARTED)
	}
	return nil
}

// cancelPendingChanges cancels the delayed changes that an attacker may have started.
func cancelPendingChanges(tx *entity.Tx) {
	user.CancelDeletion(tx)
	dropNewNumber(tx)
	stopReset(tx)
}

// scheduleReclaim reports whether the recovery is due. If not, it stores the row and sets its timer.
func scheduleReclaim(tx *entity.Tx, row *pb.Reclaim) (over bool) {
	end, over := tx.WaitUntil(time.UnixMilli(row.At), probation.Of(tx), &pb.FinishReclaimRequest{})
	row.At = end.UnixMilli()
	if !over {
		reclaims.Put(tx, row)
	}
	return over
}

// finishReclaim completes a pending recovery, on behalf of the device that last requested it. It
// reschedules itself if the timer fires early.
func finishReclaim(tx *entity.Tx, _ *pb.FinishReclaimRequest) (*pb.FinishReclaimResponse, error) {
	switch row := reclaims.Edit(tx); {
	case row.Credential == nil || row.Device != tx.Caller().Device || !scheduleReclaim(tx, row):
	case owns(tx, &pb.VerifiedProof{Credential: row.Credential}):
		reclaimAccount(tx, row)
	default: // Another account took the credential, so recovery would leave no way to sign in.
		dropReclaim(tx)
	}
	return &pb.FinishReclaimResponse{}, nil
}

// reclaimAccount completes a recovery. If row has no credential, the account keeps none.
func reclaimAccount(tx *entity.Tx, row *pb.Reclaim) {
	forgetReclaim(tx)
	for _, c := range slices.Backward(user.Credentials.Edit(tx).Credentials) {
		if !same(row.Credential, c) && (c.Method != pb.Credential_SECOND_PASSWORD || row.Unlocks) {
			drop(tx, c)
		}
	}
	user.SignOutOthers(tx)
	for _, key := range others(tx, func(*pb.KnownDevice) bool { return true }) {
		user.KnownDevices.Delete(tx, key)
	}
	own := user.Credentials.Edit(tx)
	own.ReclaimedAt = tx.Now().UnixMilli()
	own.ReclaimedBy = tx.Caller().Device
	changed(tx, own, row.Credential.GetMethod(), pb.SecurityEntry_RECLAIMED)
}

// rejectReclaim cancels a pending recovery. It requires the recovery credential but not a trusted device,
// because an attacker can revoke the owner's trust.
func rejectReclaim(tx *entity.Tx, req *pb.RejectReclaimRequest) (*pb.RejectReclaimResponse, error) {
	if err := requireSignedIn(tx); err != nil {
		return nil, err
	}
	row, ok := reclaims.Get(tx)
	switch {
	case !ok:
		return nil, errAccountRecoveryNotFound
	case tx.Caller().Key() != "":
		dropReclaim(tx)
		return &pb.RejectReclaimResponse{}, nil
	case !same(row.Credential, req.Proved.Credential):
		return nil, wrongAnchorError(row.Credential)
	}
	if err := consumeProof(tx, req.Proved); err != nil {
		return nil, err
	}
	dropReclaim(tx)
	if user.Credential(tx, pb.Credential_SECOND_PASSWORD) == nil {
		setConfirmed(tx)
	}
	signOutAndForget(tx, others(tx, func(d *pb.KnownDevice) bool { return user.OnProbation(tx, d) })...)
	return &pb.RejectReclaimResponse{}, nil
}

func dropReclaim(tx *entity.Tx) {
	if row, ok := reclaims.Get(tx); ok {
		forgetReclaim(tx)
		own := user.Credentials.Edit(tx)
		own.ReclaimStoppedAt = tx.Now().UnixMilli()
		changed(tx, own, row.Credential.Method, pb.SecurityEntry_RECLAIM_STOPPED)
	}
}

func forgetReclaim(tx *entity.Tx) {
	if reclaims.Has(tx) {
		reclaims.Delete(tx)
		tx.CancelTimer(nil, &pb.FinishReclaimRequest{})
	}
}

// requireNoReclaim returns an error while account recovery is pending. Server keys are exempt.
func requireNoReclaim(v entity.Viewer) error {
	if row, ok := reclaims.Get(v); ok && v.Caller().Key() == "" && !v.Caller().Repeated {
		return errAccountRecoveryInProgress.With(user.TimeLabel(row.At))
	}
	return nil
}

func wrongAnchorError(anchor *pb.Credential) error {
	if anchor == nil {
		return errAccountRecoveryUnavailable
	}
	if anchor.Label == "" {
		return errRecoveryPasswordRequired
	}
	return errRecoveryCredentialRequired.With(anchor.Label)
}
