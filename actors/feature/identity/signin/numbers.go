package signin

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Changing the phone number requires codes for both the old and the new number. If the old number is lost,
// the change is delayed instead. Removing a number needs no code and is immediate, because an attacker may
// control it, but adding the next number is then delayed.

var numberDelay = policy.NewDuration("new_number_delay", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * day,
	About: "is the waiting period for a phone number change when the user cannot verify the old number. Any of their trusted devices can " +
		"cancel the change meanwhile."})

var newNumbers = entity.OneRow[pb.NewNumber]()

// numberConfirmed reports whether the caller's device recently verified the account's phone number.
func numberConfirmed(v entity.Viewer) bool {
	number := user.Credential(v, pb.Credential_PHONE)
	device, _ := user.KnownDevices.Get(v, thisDevice(v))
	at := device.GetNumberConfirmedAt()
	return number != nil && (v.Caller().Key() != "" || at >= number.AddedAt && within(v, at, confirmedFor))
}

// noteNumber records that the device verified the account's phone number, if p is such a proof. This shows
// that the number is not lost, so any pending number change is canceled. Untrusted devices may do this,
// because an attacker can revoke the owner's trust.
func noteNumber(tx *entity.Tx, p *pb.VerifiedProof) {
	if device := user.KnownDevices.Edit(tx, thisDevice(tx)); p.Credential.Method == pb.Credential_PHONE && tx.Caller().Key() == "" {
		device.NumberConfirmedAt = tx.Now().UnixMilli()
		putKnownDevice(tx, device)
		dropNewNumber(tx)
	}
}

// numberWaits reports whether req is a phone number change that must be delayed. It returns an error if
// the caller must verify the old number first.
func numberWaits(tx *entity.Tx, req *pb.StoreCredentialRequest) (bool, error) {
	switch {
	case req.Proved.Credential.Method != pb.Credential_PHONE || tx.Caller().Key() != "" || numberConfirmed(tx):
		return false, nil
	case tx.Caller().Repeated:
		return req.NumberLost, nil
	case user.Credential(tx, pb.Credential_PHONE) == nil:
		return within(tx, user.Credentials.Edit(tx).NumberRemovedAt, numberDelay.Of(tx)), nil
	case !req.NumberLost:
		return false, errOldNumberNotVerified
	}
	return true, nil
}

// replacesOnlyMethod reports whether req replaces a lost phone number that is the user's only credential.
// Such a user has no way to call Confirm.
func replacesOnlyMethod(tx *entity.Tx, req *pb.StoreCredentialRequest) bool {
	all := listed(tx)
	return req.NumberLost && req.Proved.Credential.Method == pb.Credential_PHONE && len(all) == 1 &&
		all[0].Method == pb.Credential_PHONE && !numberConfirmed(tx)
}

// beginNewNumber schedules a phone number change, replacing any pending one.
func beginNewNumber(tx *entity.Tx, req *pb.StoreCredentialRequest) {
	end, _ := tx.WaitUntil(tx.MaxNow().Add(numberDelay.Of(tx)), numberDelay.Of(tx), &pb.TakeNewNumberRequest{})
	c := proto.CloneOf(req.Proved.Credential)
	c.AddedAt = end.UnixMilli()
	c.AddedBy = tx.Caller().Device
	newNumbers.Put(tx, &pb.NewNumber{Credential: c})
	changed(tx, user.Credentials.Edit(tx), pb.Credential_PHONE, pb.SecurityEntry_RESET_ASKED)
}

// cancelNewNumberOnSignOut cancels a pending number change when the device that requested it is signed out
// for any reason.
func cancelNewNumberOnSignOut(tx *entity.Tx, out *pb.DeviceSignedOut) error {
	row, _ := newNumbers.Get(tx)
	if by := row.GetCredential().GetAddedBy(); by == out.DeviceId || out.DeviceId == "" && by != tx.Caller().Device {
		dropNewNumber(tx)
	}
	return nil
}

func stopNewNumber(tx *entity.Tx, _ *pb.StopNewNumberRequest) (*pb.StopNewNumberResponse, error) {
	if err := requireTrusted(tx); err != nil {
		return nil, err
	}
	dropNewNumber(tx)
	return &pb.StopNewNumberResponse{}, nil
}

func dropNewNumber(tx *entity.Tx) {
	if newNumbers.Has(tx) {
		newNumbers.Delete(tx)
		tx.CancelTimer(nil, &pb.TakeNewNumberRequest{})
		changed(tx, user.Credentials.Edit(tx), pb.Credential_PHONE, pb.SecurityEntry_RESET_STOPPED)
	}
}

// takeNewNumber completes a pending number change, or cancels it if another account now uses the new
// number. It reschedules itself if the timer fires early.
func takeNewNumber(tx *entity.Tx, req *pb.TakeNewNumberRequest) (*pb.TakeNewNumberResponse, error) {
	resp := &pb.TakeNewNumberResponse{}
	row := newNumbers.Edit(tx)
	if row.Credential == nil {
		return resp, nil
	}
	if end, over := tx.WaitUntil(time.UnixMilli(row.Credential.AddedAt), numberDelay.Of(tx), req); !over {
		row.Credential.AddedAt = end.UnixMilli()
		newNumbers.Put(tx, row)
		return resp, nil
	}
	held, err := entity.Ask[*pb.NameHolderResponse](tx, &pb.NameHolderRequest{Name: row.Credential.Name})
	var holder *pb.UsesNumberResponse
	if id := held.GetUserId(); id != "" && id != tx.Caller().User {
		holder, err = entity.Ask[*pb.UsesNumberResponse](tx, &pb.UsesNumberRequest{UserId: id, Name: row.Credential.Name})
	}
	switch {
	case err != nil:
		return nil, errNumberLookupFailed.With(err)
	case holder.GetYes() || held.Reserved || held.BarredUntil != 0:
		dropNewNumber(tx)
	default:
		newNumbers.Delete(tx)
		row.Credential.AddedBy = ""
		replace(tx, row.Credential, held.UserId)
	}
	return resp, nil
}

func usesNumber(v *entity.View, req *pb.UsesNumberRequest) (*pb.UsesNumberResponse, error) {
	return &pb.UsesNumberResponse{Yes: user.Credential(v, pb.Credential_PHONE).GetName() == req.Name && !dormant(v)}, nil
}
