package user

import (
	"cmp"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// The tables of devices and of their tokens that are dead. The feature devices describes them.
var (
	Devices   = entity.TableBy[pb.DeviceKey]()
	SignedOut = entity.OneRow[pb.SignedOut]()
)

const (
	// maxSignedOut is the maximum number of signed-out devices that are stored one by one.
	// It is 64 because many apps create a new device id with each login, and sign it out
	// with each logout.
	maxSignedOut = 64

	// ConnectedAtPrecision is the precision of the time at which a device last connected. A
	// higher precision would cost a write for every reconnection, and nobody needs it to
	// recognise their own phone.
	ConnectedAtPrecision = time.Hour
)

// SignOut signs out the device that an event names, and reports whether it was signed in. The gateway
// receives the event, and closes the connections of the device.
func SignOut(tx *entity.Tx, out *pb.DeviceSignedOut, why pb.SecurityEntry_What) bool {
	key := pb.DeviceKey{Device: out.DeviceId}
	device, ok := Devices.Get(tx, key)
	if !ok {
		return false
	}
	Devices.Delete(tx, key)
	dead := SignedOut.Edit(tx)
	SetRevokedThrough(dead, out.DeviceId, max(IssuedThrough(tx, device), RevokedThrough(dead, out.DeviceId)))
	SignedOut.Put(tx, dead)
	LogSecurityEvent(tx, &pb.SecurityEntry{What: why, Detail: cmp.Or(entity.DeviceName(device.Model, device.Os), out.DeviceId)})
	tx.Emit(out)
	return true
}

// SignOutOthers is SignOut for all devices except the caller's. It returns the ids of those that were in the list.
func SignOutOthers(tx *entity.Tx) []string {
	dead := SignedOut.Edit(tx)
	ids := RevokeOtherDevices(tx, dead)
	SignedOut.Put(tx, dead)
	LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_SIGNED_OUT})
	tx.Emit(&pb.DeviceSignedOut{KeptDeviceId: tx.Caller().Device})
	return ids
}

// RevokeOtherDevices signs out all devices except the caller's, and returns the ids of those that were
// in the list. It also makes the tokens of devices dead that are no longer in the list.
func RevokeOtherDevices(tx *entity.Tx, dead *pb.SignedOut) (ids []string) {
	me := tx.Caller().Device
	mine := RevokedThrough(dead, me)
	through := IssuedThrough(tx, nil)
	for key, d := range Devices.Scan(tx, nil) {
		if key.Device == me {
			continue
		}
		Devices.Delete(tx, key)
		through = max(through, IssuedThrough(tx, d))
		ids = append(ids, key.Device)
	}
	dead.OthersThrough = max(dead.OthersThrough, through)
	for _, d := range dead.Devices {
		d.Through = max(d.Through, through)
		dead.OthersThrough = max(dead.OthersThrough, d.Through)
	}
	// A second from a clock that was ahead does not end new tokens, so the devices then keep their own.
	if dead.OthersThrough <= tx.MaxNow().Add(entity.TokenLeeway.Of(tx)).Unix() {
		dead.Devices = nil
	}
	SetRevokedThrough(dead, me, mine)
	return ids
}

// IssuedThrough returns the second up to which the tokens that a device has now were issued. If it or the
// caller has shown a token from the future, their issuer goes by the machine's clock.
func IssuedThrough(tx *entity.Tx, device *pb.Device) int64 {
	now := tx.Now()
	mine, _ := Devices.Get(tx, pb.DeviceKey{Device: tx.Caller().Device})
	if max(device.GetIssuedAt(), mine.GetIssuedAt()) > now.Add(entity.TokenLeeway.Of(tx)).Unix() {
		now = tx.MaxNow()
	}
	return max(now.Unix(), device.GetIssuedAt())
}

// RevokedThrough returns the second up to which the tokens of a device are dead, or 0 if none is.
func RevokedThrough(dead *pb.SignedOut, id string) int64 {
	for _, d := range dead.GetDevices() {
		if d.DeviceId == id {
			return d.Through
		}
	}
	return dead.GetOthersThrough()
}

// SetRevokedThrough stores the second up to which the tokens of a device are dead. If there are too
// many devices, it removes the oldest entry and applies its second to all devices without
// an entry.
func SetRevokedThrough(dead *pb.SignedOut, id string, second int64) {
	dead.Devices = slices.DeleteFunc(dead.Devices, func(d *pb.SignedOut_Device) bool { return d.DeviceId == id })
	dead.Devices = append(dead.Devices, &pb.SignedOut_Device{DeviceId: id, Through: second})
	if len(dead.Devices) > maxSignedOut {
		dead.OthersThrough = max(dead.OthersThrough, dead.Devices[0].Through)
		dead.Devices = dead.Devices[1:]
	}
}

// maxDescriptionBytes is the maximum length of each field in which a client describes
// itself. The longest model names have 60 bytes.
const maxDescriptionBytes = 128

// ValidateDevice returns an error if a device cannot describe itself with these fields.
func ValidateDevice(fields ...string) error {
	if slices.ContainsFunc(fields, func(s string) bool { return len(s) > maxDescriptionBytes }) {
		return entity.Errorf(entity.TooLarge, "model, os, sdk and app can have at most %d bytes each", maxDescriptionBytes)
	}
	return nil
}
