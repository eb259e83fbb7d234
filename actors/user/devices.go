package user

import (
	"cmp"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Tables for signed-in devices and revoked tokens. See the devices feature.
var (
	Devices   = entity.TableBy[pb.DeviceKey]()
	SignedOut = entity.OneRow[pb.SignedOut]()
)

// DeviceTTL is the retention period of inactive devices and of sign-in details.
var DeviceTTL = policy.NewDuration("device_ttl", 365*day, policy.Setting[time.Duration]{Min: 30 * day, Max: 1095 * day,
	Profiles: map[string]time.Duration{"baba": 90 * day},
	Promised: map[string][2]time.Duration{
		"kaliu": {180 * day, 1095 * day}, "baba": {30 * day, 90 * day}, "chatters": {30 * day, 365 * day},
	},
	About: "is how long an inactive device stays in its user's device list, and how long an active one keeps the time and place of " +
		"its sign-in. The baba profile promises to keep such data for at most 90 days."})

const (
	// maxSignedOut limits the signed-out devices that are tracked individually. It allows for apps that
	// generate a new device ID at every sign-in.
	maxSignedOut = 64

	// ConnectedAtPrecision is the precision of a device's last connection time. An hour is enough for
	// users to recognize their devices, and avoids a write on every reconnect.
	ConnectedAtPrecision = time.Hour
)

// SignOut signs out the device in out and reports whether it was signed in. It emits out, which makes the
// gateway close the device's connections.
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

// SignOutOthers signs out every device except the caller's, and returns the IDs of the devices it removed.
func SignOutOthers(tx *entity.Tx) []string {
	dead := SignedOut.Edit(tx)
	ids := RevokeOtherDevices(tx, dead)
	SignedOut.Put(tx, dead)
	LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_SIGNED_OUT})
	tx.Emit(&pb.DeviceSignedOut{KeptDeviceId: tx.Caller().Device})
	return ids
}

// RevokeOtherDevices removes every device except the caller's and returns their IDs. It updates dead to
// revoke the tokens of all other devices, including unlisted ones.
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
	// A cutoff set while the clock was ahead does not revoke new tokens, so keep the per-device entries in
	// that case.
	if dead.OthersThrough <= tx.MaxNow().Add(entity.TokenLeeway.Of(tx)).Unix() {
		dead.Devices = nil
	}
	SetRevokedThrough(dead, me, mine)
	return ids
}

// IssuedThrough returns the latest possible issue time of device's current tokens, in Unix seconds. If the
// device or the caller presented a future-dated token, it assumes that the issuer follows the machine's
// clock.
func IssuedThrough(tx *entity.Tx, device *pb.Device) int64 {
	now := tx.Now()
	mine, _ := Devices.Get(tx, pb.DeviceKey{Device: tx.Caller().Device})
	if max(device.GetIssuedAt(), mine.GetIssuedAt()) > now.Add(entity.TokenLeeway.Of(tx)).Unix() {
		now = tx.MaxNow()
	}
	return max(now.Unix(), device.GetIssuedAt())
}

// RevokedThrough returns the time, in Unix seconds, up to which tokens issued to a device are revoked, or
// 0 if none are.
func RevokedThrough(dead *pb.SignedOut, id string) int64 {
	for _, d := range dead.GetDevices() {
		if d.DeviceId == id {
			return d.Through
		}
	}
	return dead.GetOthersThrough()
}

// AwaitsSignIn reports whether a restore has ended a device's session, and the device has not started a new one.
func AwaitsSignIn(v entity.Viewer, id string) bool {
	device, _ := Devices.Get(v, pb.DeviceKey{Device: id})
	return device.GetSessionCutoff() < entity.SessionCutoff(v)
}

// SetRevokedThrough revokes the tokens issued to a device up to the given Unix second. Beyond maxSignedOut
// entries, it evicts the oldest and applies that cutoff to all devices without an entry.
func SetRevokedThrough(dead *pb.SignedOut, id string, second int64) {
	dead.Devices = slices.DeleteFunc(dead.Devices, func(d *pb.SignedOut_Device) bool { return d.DeviceId == id })
	dead.Devices = append(dead.Devices, &pb.SignedOut_Device{DeviceId: id, Through: second})
	if len(dead.Devices) > maxSignedOut {
		dead.OthersThrough = max(dead.OthersThrough, dead.Devices[0].Through)
		dead.Devices = dead.Devices[1:]
	}
}

var (
	recordNetworkType = policy.NewBool("record_network_type", true, policy.Setting[bool]{
		Profiles: map[string]bool{"baba": false, "chatters": false},
		About:    "stores the network type that an app reports, such as Wi-Fi, in the user's device list and sign-in history."})
	recordCarrier = policy.NewBool("record_carrier", true, policy.Setting[bool]{
		Profiles: map[string]bool{"baba": false, "chatters": false, "easemob": false},
		About:    "stores the mobile carrier that an app reports in the user's device list and sign-in history."})
)

// AllowedNetwork returns the network type and carrier that a client reported, replacing each with "" if the
// tenant does not record it.
func AllowedNetwork(v entity.Viewer, networkType, carrier string) (string, string) {
	if !recordNetworkType.Of(v) {
		networkType = ""
	}
	if !recordCarrier.Of(v) {
		carrier = ""
	}
	return networkType, carrier
}

// maxDescriptionBytes limits each field of a device description. The longest model names are about 60
// bytes.
const maxDescriptionBytes = 128

// ValidateDevice returns an error if any field of a device description is too long.
func ValidateDevice(fields ...string) error {
	if slices.ContainsFunc(fields, func(s string) bool { return len(s) > maxDescriptionBytes }) {
		return errDeviceInfoTooLarge.With(maxDescriptionBytes)
	}
	return nil
}
