package devices

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// An app's backend may sign its own tokens, so Kith cannot revoke them individually. Instead, it stores
// when a device was signed out, and Devices.Connect rejects that device's tokens if they were issued at or
// before that time. Times are in seconds, to match the iat claim.

// freshTokenSeconds is the maximum age, in seconds, of a token that was issued for the current
// connection.
const freshTokenSeconds = 60

// signOut revokes a device's current tokens. The gateway closes the device's connections when it receives
// the event.
func signOut(tx *entity.Tx, req *pb.SignOutDeviceRequest) (*pb.SignOutDeviceResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	dead := user.SignedOut.Edit(tx)
	me := tx.Caller().Device
	if tx.Caller().Key() == "" && !tx.Caller().Repeated && user.RevokedThrough(dead, me) != 0 && !user.Devices.Has(tx, pb.DeviceKey{Device: me}) {
		return nil, user.ErrNotSignedIn // The caller is signed out, but its connection was still open.
	}
	resp := &pb.SignOutDeviceResponse{}
	switch id := req.GetDeviceId(); {
	case req.GetAllOthers():
		resp.DeviceIds = user.SignOutOthers(tx)
	case id == "":
		return nil, entity.ErrFieldRequired.With("device_id or all_others")
	case tx.Caller().Repeated && !user.Devices.Has(tx, pb.DeviceKey{Device: id}):
		signOutUnlisted(tx, id)
	case !user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: id, Voluntary: id == me}, pb.SecurityEntry_SIGNED_OUT):
		return nil, errDeviceNotFound
	default:
		resp.DeviceIds = []string{id}
	}
	return resp, nil
}

// onAccountErased revokes all of the user's tokens. The gateway closes their connections when it receives
// the event.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	dead := user.SignedOut.Edit(tx)
	mine, _ := user.Devices.Get(tx, pb.DeviceKey{Device: tx.Caller().Device})
	user.RevokeOtherDevices(tx, dead)
	user.SignedOut.Put(tx, &pb.SignedOut{OthersThrough: max(dead.OthersThrough, mine.GetIssuedAt())})
	return nil
}

// endedByRestore reports whether a restore has revoked a token with the given issue time. It returns false if the
// token was also revoked by a sign-out, whose error makes the device erase its data. Tokens without an issue time stay
// valid, because the app's backend could not issue one that works.
func endedByRestore(tx *entity.Tx, issued int64) bool {
	cutoff := entity.SessionCutoff(tx)
	dead, _ := user.SignedOut.Get(tx)
	now := tx.Now().Unix()
	switch {
	case issued == 0 || issued > cutoff || issued <= user.RevokedThrough(dead, tx.Caller().Device):
		return false
	case cutoff >= now+int64(entity.TokenLeeway.Of(tx)/time.Second): // A clock is wrong, so new tokens are before the cutoff too.
		return max(issued-now, now-issued) > freshTokenSeconds
	}
	return true
}

// requireUnrevoked returns an error if the caller's token is revoked. issued is the second in which
// the token was issued, or 0 if the token does not contain it. The error code Expired tells
// the client that it can connect with a new token.
func requireUnrevoked(tx *entity.Tx, issued int64) error {
	dead, ok := user.SignedOut.Get(tx)
	if !ok {
		return nil
	}
	me := tx.Caller().Device
	now := tx.Now().Unix()
	leeway := int64(entity.TokenLeeway.Of(tx) / time.Second)
	life := int64(entity.TokenMaxTTL.Of(tx) / time.Second)
	switch last := user.RevokedThrough(dead, me); {
	case last == 0 || issued > last:
		return nil
	case issued == 0 && now > last+life+leeway:
		return nil // All tokens from before the sign-out have expired.
	case issued == 0:
		return errTokenIssueTimeRequired
	case last > now+leeway && max(issued-now, now-issued) <= freshTokenSeconds:
		// The server's clock was ahead when the device was signed out. This token was just issued, so it
		// must be newer than the sign-out.
		dead = user.SignedOut.Edit(tx)
		user.SetRevokedThrough(dead, me, issued-1)
		user.SignedOut.Put(tx, dead)
		return nil
	case now <= last+leeway && issued >= last-leeway:
		return errDeviceRecentlySignedOut
	}
	return user.ErrNotSignedIn
}
