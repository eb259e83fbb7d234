package signin

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// endConfirmations makes all other devices prove again who uses them: their last proof may be the reason
// for a change of credentials.
func endConfirmations(tx *entity.Tx) {
	for _, key := range others(tx, func(d *pb.KnownDevice) bool { return within(tx, d.ConfirmedAt, confirmedFor) }) {
		device := user.KnownDevices.Edit(tx, key)
		device.ConfirmedAt = tx.Now().Add(-confirmedFor).UnixMilli() // Zero would say that it has never proved anything.
		user.KnownDevices.Put(tx, key, device)
	}
}

// signOutProbationary signs out the devices that wait, and came in a way whose credential is gone.
func signOutProbationary(tx *entity.Tx, way pb.Credential_Method) {
	signOutAndForget(tx, others(tx, func(d *pb.KnownDevice) bool { return user.OnProbation(tx, d) && d.Unusual.GetMethod() == way })...)
}

// rejectDevice ends the device of a stranger, and later ones that the owner has not accepted. Following
// ApprovedBy would not find them all: a stranger can sign out a device in the middle, or use a passkey.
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

// removableUnconfirmed reports whether a credential may be removed without a confirmation. Whoever has found an old
// phone can call the owner a stranger, and must neither be left with less to prove, nor change the anchor.
func removableUnconfirmed(tx *entity.Tx, c *pb.Credential) bool {
	named, with, name := user.Profiles.Edit(tx).Username != "", anchor(tx), oldestName(tx)
	others := slices.DeleteFunc(listed(tx), func(other *pb.Credential) bool { return other.Id == c.Id })
	switch {
	case c.Method == pb.Credential_SECOND_PASSWORD, same(with, c), same(nextAnchor(tx), c):
		return false
	case name != nil && tooWeak(tx, &pb.VerifiedProof{Credential: name}) && !slices.ContainsFunc(others, precedes(name)) && c.Id != name.Id:
		return false // Without it the new name would be the anchor.
	}
	return slices.ContainsFunc(others, func(other *pb.Credential) bool { return allowsSignIn(other, named) })
}

// adopt makes the credentials that a device has added the owner's.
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

// signOutAndForget signs devices out, if they have not left by themselves, and forgets them.
func signOutAndForget(tx *entity.Tx, keys ...pb.KnownDeviceKey) {
	for _, key := range keys {
		user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: key.Device}, pb.SecurityEntry_SIGNED_OUT)
		user.KnownDevices.Delete(tx, key)
	}
}
