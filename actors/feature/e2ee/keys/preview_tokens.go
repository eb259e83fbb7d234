package keys

import (
	"crypto/hmac"
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// previewTokenTTL is how long a notification extension works without the app being opened.
const previewTokenTTL = 30 * day

func previewToken(v *entity.View, _ *pb.PreviewTokenRequest) (*pb.PreviewTokenResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	caller := v.Caller()
	address := addressOfDevice(v, caller.Device)
	if address == "" {
		return nil, user.ErrAddressNotFound
	}
	grant := &pb.PreviewGrant{Tenant: uint32(caller.Tenant), UserId: caller.User, DeviceId: caller.Device, ExpiresAt: today(v) + previewTokenTTL.Milliseconds()}
	grant.Mac = previewMAC(v, address, grant.ExpiresAt)
	return &pb.PreviewTokenResponse{Token: entity.FormatPreviewToken(grant), ExpiresAt: grant.ExpiresAt}, nil
}

// previewMAC covers the device's address, which signing out and resetting the identity delete.
func previewMAC(v entity.Viewer, address string, expiresAt int64) []byte {
	return v.KeyedHash("preview token", v.Self().String(), v.Caller().Device, address, strconv.FormatInt(expiresAt, 10))
}

func checkPreviewToken(v *entity.View, req *pb.CheckPreviewTokenRequest) (*pb.CheckPreviewTokenResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	device := v.Caller().Device
	address := addressOfDevice(v, device)
	isGenuine := address != "" && v.Now().UnixMilli() < req.ExpiresAt && hmac.Equal(req.Mac, previewMAC(v, address, req.ExpiresAt))
	// These are the conditions under which the device gets notifications.
	valid := isGenuine && len(user.Requirements(v)) == 0 && !user.AwaitsSignIn(v, device) && !user.ProviderSessionEnded(v)
	return &pb.CheckPreviewTokenResponse{Valid: valid}, nil
}
