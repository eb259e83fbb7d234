package signin

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// endConfirmations requires all other devices to re-authenticate after a credential change, because they
// may have used the compromised credential.
func endConfirmations(tx *entity.Tx) {
	for _, key := range others(tx, func(d *pb.KnownDevice) bool { return within(tx, d.ConfirmedAt, confirmedFor) }) {
		device := user.KnownDevices.Edit(tx, key)
		device.ConfirmedAt = tx.Now().Add(-confirmedFor).UnixMilli() // Zero would mean that the device never authenticated.
		user.KnownDevices.Put(tx, key, device)
	}
}

// signOutProbationary signs out the other devices on probation that signed in with the given method.
func signOutProbationary(tx *entity.Tx, way pb.Credential_Method) {
	signOutAndForget(tx, others(tx, func(d *pb.KnownDevice) bool { return user.OnProbation(tx, d) && d.Unusual.GetMethod() == way })...)
}

// rejectDevice signs out an attacker's device and all newer unaccepted devices, and removes the
// credentials that they added. Following the ApprovedBy chain would miss some, because the attacker can
// sign out an intermediate device or use a passkey.
//
// An owner who ignored the warning about their own device can therefore lose that device and its credentials.
func rejectDevice(tx *entity.Tx, stranger pb.KnownDeviceKey, since int64) {
	signOutAndForget(tx, stranger)
	signOutAndForget(tx, others(tx, func(d *pb.KnownDevice) bool { return d.AddedAt >= since && mayReviewDevice(tx, d) && !accepted(tx, d) })...)
	mine, _ := user.KnownDevices.Get(tx, thisDevice(tx))
	for _, c := range slices.Backward(listed(tx)) {
		orphan := c.AddedBy != "" && !user.KnownDevices.Has(tx, pb.KnownDeviceKey{Device: c.AddedBy})
		if orphan && c.AddedAt > mine.GetAddedAt() && removableUnconfirmed(tx, c) {
			drop(tx, c)
		}
	}
}

// removableUnconfirmed reports whether c may be removed without re-authentication. An attacker with the
// owner's old phone can report the owner's new device as a stranger, so the removal must not weaken
// sign-in or change the recovery credential.
func removableUnconfirmed(tx *entity.Tx, c *pb.Credential) bool {
	named := user.Profiles.Edit(tx).Username != ""
	with := anchor(tx)
	name := oldestName(tx)
	others := slices.DeleteFunc(listed(tx), func(other *pb.Credential) bool { return other.Id == c.Id })
	switch {
	case c.Method == pb.Credential_SECOND_PASSWORD, same(with, c):
		return false
	case name != nil && tooWeak(tx, &pb.VerifiedProof{Credential: name}) && !slices.ContainsFunc(others, precedes(name)) && c.Id != name.Id:
		return false // Removing c would make the new login name the recovery credential.
	}
	return slices.ContainsFunc(others, func(other *pb.Credential) bool { return allowsSignIn(other, named) })
}

// adopt marks the credentials added by device as accepted by the owner.
func adopt(tx *entity.Tx, device string) {
	own := user.Credentials.Edit(tx)
	for _, c := range own.Credentials {
		if c.AddedBy == device {
			c.AddedBy = ""
		}
	}
	user.Credentials.Put(tx, own)
}

// others returns the known devices that match, except the caller's.
func others(v entity.Viewer, matches func(*pb.KnownDevice) bool) (keys []pb.KnownDeviceKey) {
	for key, d := range user.KnownDevices.Scan(v, nil) {
		if key != thisDevice(v) && matches(d) {
			keys = append(keys, key)
		}
	}
	return keys
}

// signOutAndForget signs out the given devices and deletes their KnownDevice rows.
func signOutAndForget(tx *entity.Tx, keys ...pb.KnownDeviceKey) {
	for _, key := range keys {
		user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: key.Device}, pb.SecurityEntry_SIGNED_OUT)
		user.KnownDevices.Delete(tx, key)
	}
}
