package signin

import (
	"cmp"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// To take an account back is one step, so that there is no order to get wrong and no gap for a thief to act in:
// all other devices are signed out, and only the anchor and a second password that guards stay. If the device has
// to wait, so does this. It then goes on whatever happens to that device, and no credential can change meanwhile.

var takeBacks = entity.OneRow[pb.TakeBack]()

// beginTakeBack is called when the caller's device has signed in with the anchor. If another device has begun,
// the caller's takes its place, and the time stays. With unlocks the second password goes, too.
func beginTakeBack(tx *entity.Tx, with *pb.Credential, unlocks bool) error {
	user.CancelDeletion(tx)
	dropNewNumber(tx)
	stopReset(tx)
	device, _ := user.KnownDevices.Get(tx, thisDevice(tx))
	old, begun := takeBacks.Get(tx)
	row := &pb.TakeBack{Credential: with, At: device.TrustedAt, Device: tx.Caller().Device, Unlocks: unlocks || old.GetUnlocks()}
	switch own, _ := user.Credentials.Get(tx); {
	case !user.OnProbation(tx, device):
		takeBack(tx, row)
		return nil
	case within(tx, max(own.TakeBackStoppedAt, own.TakenBackAt), confirmedFor): // Its owner may be changing a password that others know.
		return entity.Errorf(entity.Exhausted, "a take-back of this account has just ended; try again in %d minutes", confirmedFor/time.Minute)
	case begun:
		row.At = min(row.At, old.At)
	}
	if wait(tx, row) {
		takeBack(tx, row)
	} else {
		changed(tx, user.Credentials.Edit(tx), with.Way, pb.SecurityEntry_TAKE_BACK_BEGUN)
	}
	return nil
}

// wait stores a row and sets its timer, unless its time is over.
func wait(tx *entity.Tx, row *pb.TakeBack) (over bool) {
	end, over := tx.WaitUntil(time.UnixMilli(row.At), probation.Of(tx), &pb.EndTakeBackRequest{})
	if row.At = end.UnixMilli(); !over {
		takeBacks.Put(tx, row)
	}
	return over
}

// endTakeBack runs as the device that has last asked. It may run early.
func endTakeBack(tx *entity.Tx, _ *pb.EndTakeBackRequest) (*pb.EndTakeBackResponse, error) {
	switch row := takeBacks.Edit(tx); {
	case row.Credential == nil || row.Device != tx.Caller().Device || !wait(tx, row):
	case owns(tx, &pb.Proved{Credential: row.Credential}):
		takeBack(tx, row)
	default: // Another account has got the name. Without it no way in would be left.
		dropTakeBack(tx)
	}
	return &pb.EndTakeBackResponse{}, nil
}

func takeBack(tx *entity.Tx, row *pb.TakeBack) {
	forgetTakeBack(tx)
	for _, c := range slices.Backward(user.Credentials.Edit(tx).Credentials) {
		if !same(row.Credential, c) && (c.Way != pb.Credential_SECOND_PASSWORD || row.Unlocks) {
			drop(tx, c)
		}
	}
	user.SignOutOthers(tx)
	for _, key := range others(tx, func(*pb.KnownDevice) bool { return true }) {
		user.KnownDevices.Delete(tx, key)
	}
	own := user.Credentials.Edit(tx)
	own.TakenBackAt, own.TakenBackBy = tx.Now().UnixMilli(), tx.Caller().Device
	changed(tx, own, row.Credential.Way, pb.SecurityEntry_TAKEN_BACK)
}

// stopTakeBack needs the anchor, and no trust: a thief can take that away.
func stopTakeBack(tx *entity.Tx, req *pb.ObjectToTakeBackRequest) (*pb.ObjectToTakeBackResponse, error) {
	if err := requireSignedIn(tx); err != nil {
		return nil, err
	}
	row, ok := takeBacks.Get(tx)
	switch {
	case !ok:
		return nil, entity.Errorf(entity.NotFound, "nobody is taking this account back")
	case tx.Caller().Key() != "":
		dropTakeBack(tx)
		return &pb.ObjectToTakeBackResponse{}, nil
	case !same(row.Credential, req.Proved.Credential):
		return nil, errNoAnchor(row.Credential)
	}
	if err := spend(tx, req.Proved); err != nil {
		return nil, err
	}
	dropTakeBack(tx)
	if user.Credential(tx, pb.Credential_SECOND_PASSWORD) == nil {
		setConfirmed(tx)
	}
	expel(tx, others(tx, func(d *pb.KnownDevice) bool { return user.OnProbation(tx, d) })...)
	return &pb.ObjectToTakeBackResponse{}, nil
}

func dropTakeBack(tx *entity.Tx) {
	if row, ok := takeBacks.Get(tx); ok {
		forgetTakeBack(tx)
		own := user.Credentials.Edit(tx)
		own.TakeBackStoppedAt = tx.Now().UnixMilli()
		changed(tx, own, row.Credential.Way, pb.SecurityEntry_TAKE_BACK_STOPPED)
	}
}

func forgetTakeBack(tx *entity.Tx) {
	if takeBacks.Has(tx) {
		takeBacks.Delete(tx)
		tx.CancelTimer(nil, &pb.EndTakeBackRequest{})
	}
}

// requireNoTakeBack returns an error while the account is being taken back, except for a server key.
func requireNoTakeBack(v entity.Viewer) error {
	if row, ok := takeBacks.Get(v); ok && v.Caller().Key() == "" {
		return entity.Errorf(entity.Denied, "this account is being taken back, so this cannot be done until %s", user.FormatTime(row.At))
	}
	return nil
}

func errNoAnchor(anchor *pb.Credential) error {
	if anchor == nil {
		return entity.Errorf(entity.Denied, "nothing can take this account back yet: sign in, and remove the devices and the ways to sign in that are not yours")
	}
	return entity.Errorf(entity.Denied, "this needs %s", cmp.Or(anchor.Label, "your password"))
}
