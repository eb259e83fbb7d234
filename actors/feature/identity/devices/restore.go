package devices

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// recordSignOut makes a restore repeat a sign-out, whatever has caused it. A replaced device is exempt, because a restore
// may also lose its successor.
func recordSignOut(tx *entity.Tx, out *pb.DeviceSignedOut) error {
	if out.Replaced {
		return nil
	}
	req := &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: out.DeviceId}}
	if out.DeviceId == "" {
		req.Which = &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}
	}
	account, _ := user.Accounts.Get(tx)
	tx.RepeatAfterRestore(entity.UserCaller(tx.Self().Tenant, account.GetUserId(), tx.Caller().Device), req)
	return nil
}

// signOutUnlisted revokes the tokens of a device that signed in after the restored state, and was signed out later.
func signOutUnlisted(tx *entity.Tx, device string) {
	dead := user.SignedOut.Edit(tx)
	user.SetRevokedThrough(dead, device, max(user.IssuedThrough(tx, nil), user.RevokedThrough(dead, device)))
	user.SignedOut.Put(tx, dead)
}
