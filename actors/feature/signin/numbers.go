package signin

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// A change of the phone number needs a code for both. Whoever has lost the old one waits instead. Removing
// a number needs neither, because a thief may have it; but then the next one waits.

var numberDelay = policy.NewDuration("new_number_delay", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * day,
	About: "is how long somebody waits for a new phone number who cannot get a code for the old one. Meanwhile any of their devices can stop it. 7 d, like second_password_reset."})

var newNumbers = entity.OneRow[pb.NewNumber]()

// numberConfirmed reports whether the caller has lately had a code for the user's number.
func numberConfirmed(v entity.Viewer) bool {
	number := user.Credential(v, pb.Credential_PHONE)
	device, _ := user.KnownDevices.Get(v, thisDevice(v))
	at := device.GetNumberConfirmedAt()
	return number != nil && (v.Caller().Key() != "" || at >= number.AddedAt && within(v, at, confirmedFor))
}

// noteNumber notes a proof for a credential of the user, if that is their number. So it is not lost, and a
// number that waits for that reason is a thief's. No trust is needed to stop it: a thief can take that away.
func noteNumber(tx *entity.Tx, p *pb.VerifiedProof) {
	if device := user.KnownDevices.Edit(tx, thisDevice(tx)); p.Credential.Method == pb.Credential_PHONE && tx.Caller().Key() == "" {
		device.NumberConfirmedAt = tx.Now().UnixMilli()
		putKnownDevice(tx, device)
		dropNewNumber(tx)
	}
}

// numberWaits reports whether the credential of a request is a number that has to wait. It returns an error
// if the caller has to get a code for the old one first.
func numberWaits(tx *entity.Tx, req *pb.StoreCredentialRequest) (bool, error) {
	switch {
	case req.Proved.Credential.Method != pb.Credential_PHONE || tx.Caller().Key() != "" || numberConfirmed(tx):
		return false, nil
	case user.Credential(tx, pb.Credential_PHONE) == nil:
		return within(tx, user.Credentials.Edit(tx).NumberRemovedAt, numberDelay.Of(tx)), nil
	case !req.NumberLost:
		return false, entity.Errorf(entity.Denied, "confirm your old number with a code first, or say that you have lost it")
	}
	return true, requireNotNextAnchor(tx, user.Credential(tx, pb.Credential_PHONE))
}

// replacesOnlyMethod reports whether a request replaces a lost number, without which nothing can be confirmed.
func replacesOnlyMethod(tx *entity.Tx, req *pb.StoreCredentialRequest) bool {
	all := listed(tx)
	return req.NumberLost && req.Proved.Credential.Method == pb.Credential_PHONE && len(all) == 1 && all[0].Method == pb.Credential_PHONE && !numberConfirmed(tx)
}

// beginNewNumber begins the wait, also if another number was waiting.
func beginNewNumber(tx *entity.Tx, req *pb.StoreCredentialRequest) {
	end, _ := tx.WaitUntil(tx.MaxNow().Add(numberDelay.Of(tx)), numberDelay.Of(tx), &pb.TakeNewNumberRequest{})
	c := req.Proved.Credential.CloneVT()
	c.AddedAt, c.AddedBy = end.UnixMilli(), tx.Caller().Device
	newNumbers.Put(tx, &pb.NewNumber{Credential: c})
	changed(tx, user.Credentials.Edit(tx), pb.Credential_PHONE, pb.SecurityEntry_RESET_ASKED)
}

// cancelNewNumberOnSignOut ends the wait of a new number together with the device that has asked for it, however that ends.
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

// takeNewNumber may run early. If another account uses the number by then, the old one stays.
func takeNewNumber(tx *entity.Tx, req *pb.TakeNewNumberRequest) (*pb.TakeNewNumberResponse, error) {
	resp, row := &pb.TakeNewNumberResponse{}, newNumbers.Edit(tx)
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
		return nil, entity.Errorf(entity.Overloaded, "it is not known who has the number: %s", err)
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
