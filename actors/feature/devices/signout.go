package devices

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Tokens may be signed by the app's own server, so Kith cannot withdraw them. Instead, it stores
// when a device was signed out, and refuses tokens of that device that were issued up to that
// second. Such tokens are called revoked. The gateway calls Devices.Connect before a device can
// do anything. The unit is seconds because most tokens contain their issue time in seconds.

// freshTokenSeconds is the maximum age, in seconds, of a token that was issued for the current
// connection.
const freshTokenSeconds = 60

// signOut makes all tokens invalid that a device has now. The gateway receives the event, and
// closes the connections of the device.
func signOut(tx *entity.Tx, req *pb.SignOutDeviceRequest) (*pb.SignOutDeviceResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	dead, me := user.SignedOut.Edit(tx), tx.Caller().Device
	if tx.Caller().Key() == "" && user.RevokedThrough(dead, me) != 0 && !user.Devices.Has(tx, pb.DeviceKey{Device: me}) {
		return nil, user.ErrNotSignedIn // It sent this request before its connection was closed.
	}
	resp := &pb.SignOutDeviceResponse{}
	switch id := req.GetDeviceId(); {
	case req.GetAllOthers():
		resp.DeviceIds = user.SignOutOthers(tx)
	case id == "":
		return nil, entity.Errorf(entity.Invalid, "name the device: set device_id to an id from Devices.List, or set all_others")
	case !user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: id, Voluntary: id == me}, pb.SecurityEntry_SIGNED_OUT):
		return nil, entity.Errorf(entity.NotFound, "this device is not signed in; Devices.List returns the devices that are")
	default:
		resp.DeviceIds = []string{id}
	}
	return resp, nil
}

// onAccountErased makes all tokens invalid that the user has. The gateway receives the event, and closes the
// connections of all devices.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	dead := user.SignedOut.Edit(tx)
	mine, _ := user.Devices.Get(tx, pb.DeviceKey{Device: tx.Caller().Device})
	user.RevokeOtherDevices(tx, dead)
	user.SignedOut.Put(tx, &pb.SignedOut{OthersThrough: max(dead.OthersThrough, mine.GetIssuedAt())})
	return nil
}

// requireUnrevoked returns an error if the caller's token is revoked. issued is the second in which
// the token was issued, or 0 if the token does not contain it. The error code Expired tells
// the client that it can connect with a new token.
func requireUnrevoked(tx *entity.Tx, issued int64) error {
	dead, ok := user.SignedOut.Get(tx)
	if !ok {
		return nil
	}
	me, now := tx.Caller().Device, tx.Now().Unix()
	leeway, life := int64(entity.TokenLeeway.Of(tx)/time.Second), int64(entity.TokenMaxTTL.Of(tx)/time.Second)
	switch last := user.RevokedThrough(dead, me); {
	case last == 0 || issued > last:
		return nil
	case issued == 0 && now > last+life+leeway:
		return nil // All tokens from before the sign-out have expired.
	case issued == 0:
		return entity.Errorf(entity.Unauthorized, "this device was signed out, and its token has no claim iat to show that it was issued later")
	case last > now+leeway && max(issued-now, now-issued) <= freshTokenSeconds:
		// The server's clock was ahead when the device was signed out. This token was issued
		// just now, so it cannot be older.
		dead = user.SignedOut.Edit(tx)
		user.SetRevokedThrough(dead, me, issued-1)
		user.SignedOut.Put(tx, dead)
		return nil
	case now <= last+leeway && issued >= last-leeway:
		return entity.Errorf(entity.Expired, "this device was signed out a moment ago; connect again with a new token")
	}
	return user.ErrNotSignedIn
}
