package signin

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var probation = policy.NewDuration("unusual_sign_in_delay", day, policy.Setting[time.Duration]{Min: 0, Max: user.MaxProbation,
	About: "is how long a new device is restricted after a risky single-factor sign-in, which gives the owner time to see the warning. " +
		"The device cannot change credentials, sign out other devices or delete the account. Another device can lift the restriction " +
		"early."})

const (
	// confirmedFor is how long a device can change credentials after authenticating.
	confirmedFor = 10 * time.Minute
	// maxFormer limits how many signed-out devices are remembered.
	maxFormer = 16
	// maxOnProbation limits the signed-in devices on probation, so that they cannot crowd out trusted ones.
	maxOnProbation = 2
)

func thisDevice(v entity.Viewer) pb.KnownDeviceKey {
	return pb.KnownDeviceKey{Device: v.Caller().Device}
}

func putKnownDevice(tx *entity.Tx, device *pb.KnownDevice) {
	device.UsedAt = tx.Now().UnixMilli()
	device.AddedAt = cmp.Or(device.AddedAt, device.UsedAt)
	user.KnownDevices.Put(tx, thisDevice(tx), device)
	if own := user.Credentials.Edit(tx); !own.SignedIn {
		own.SignedIn = true
		user.Credentials.Put(tx, own)
	}
}

// isTrustedDevice reports whether the caller's device is known and not on probation.
func isTrustedDevice(v entity.Viewer) bool {
	device, ok := user.KnownDevices.Get(v, thisDevice(v))
	return ok && !user.OnProbation(v, device)
}

// distrust revokes the trust of the caller's device after its tokens were stolen. It keeps any unreviewed
// warning about the device.
func distrust(tx *entity.Tx) {
	if device := user.KnownDevices.Edit(tx, thisDevice(tx)); device.Unusual == nil && device.Reminder == nil {
		user.KnownDevices.Delete(tx, thisDevice(tx))
	} else {
		device.TrustedAt = tx.Now().Add(probation.Of(tx)).UnixMilli()
		putKnownDevice(tx, device)
	}
}

// recordSignIn logs a sign-in and decides whether the device goes on probation. Signing in again ends a
// probation only with two factors.
func recordSignIn(tx *entity.Tx, req *pb.SignInDeviceRequest) {
	way := req.First.Credential.Method
	device := user.KnownDevices.Edit(tx, thisDevice(tx))
	entry := &pb.SecurityEntry{
		What:    pb.SecurityEntry_SIGNED_IN,
		Method:  way,
		Detail:  entity.DeviceName(req.Model, req.Os),
		Network: req.Network,
		City:    req.City,
	}
	entry.NetworkType, entry.Carrier = user.AllowedNetwork(tx, req.NetworkType, req.Carrier)
	switch own := user.Credentials.Edit(tx); {
	case device.UsedAt != 0:
	case way == pb.Credential_OTHER_DEVICE:
		entry.Risks = []pb.SecurityEntry_Risk{pb.SecurityEntry_NEW_DEVICE}
		device.ApprovedBy = user.Credential(tx, way).Verifier
	case own.SignedIn || req.First.NewSimCard || hasOlderDevice(tx, tx.Now().UnixMilli()):
		entry.Risks = riskSignals(tx, req)
	}
	user.LogSecurityEvent(tx, entry)
	if len(entry.Risks) > 0 {
		device.Unusual, device.Reminder = entry, entry
		remindLater(tx, device)
	}
	switch {
	case req.Second != nil || way == pb.Credential_PASSKEY:
		device.TrustedAt = 0
	case len(entry.Risks) > 1:
		device.TrustedAt = tx.Now().Add(probation.Of(tx)).UnixMilli()
	}
	if way != pb.Credential_OTHER_DEVICE && !tooWeak(tx, req.First) || req.Second != nil && !tooWeak(tx, req.Second) {
		device.ConfirmedAt = tx.Now().UnixMilli()
	}
	device.Network = req.Network
	device.Region = req.Region
	device.SeenAt = tx.Now().UnixMilli()
	if user.OnProbation(tx, device) {
		evictProbationary(tx)
	}
	forgetFormer(tx)
	putKnownDevice(tx, device)
	noteNumber(tx, req.First)
}

// evictProbationary signs out devices on probation to make room for one more. It includes over-limit devices that
// have not connected since their probation ended.
func evictProbationary(tx *entity.Tx) {
	var waiting []string
	for key, d := range user.KnownDevices.Scan(tx, nil) {
		if device, in := user.Devices.Get(tx, pb.DeviceKey(key)); in && key != thisDevice(tx) && (user.OnProbation(tx, d) || device.Extra) {
			waiting = append(waiting, key.Device)
		}
	}
	for _, id := range waiting[min(len(waiting), maxOnProbation-1):] {
		user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: id, Replaced: true}, pb.SecurityEntry_SIGNED_OUT)
	}
}

// forgetFormer trims the signed-out known devices to maxFormer. Unrecognized devices are deleted first, so
// that an attacker cannot displace the owner's.
func forgetFormer(tx *entity.Tx) {
	var former []pb.KnownDeviceKey
	rank := map[pb.KnownDeviceKey]int64{}
	for key, d := range user.KnownDevices.Scan(tx, nil) {
		if !user.Devices.Has(tx, pb.DeviceKey(key)) {
			former = append(former, key)
			if d.Unusual == nil {
				rank[key] = d.UsedAt
			}
		}
	}
	slices.SortStableFunc(former, func(a, b pb.KnownDeviceKey) int { return cmp.Compare(rank[a], rank[b]) })
	for _, key := range former[:max(0, len(former)-maxFormer)] {
		user.KnownDevices.Delete(tx, key)
	}
}

// requireSignedIn returns an error if the caller's device was signed out while the request was in flight.
func requireSignedIn(v entity.Viewer) error {
	if err := user.RequireSelf(v); err != nil || v.Caller().Key() != "" {
		return err
	}
	if user.Credentials.Has(v) && !user.Devices.Has(v, pb.DeviceKey(thisDevice(v))) {
		return user.ErrNotSignedIn
	}
	return nil
}

// requireTrusted returns an error if the caller's device is signed out, or on probation after an unusual
// sign-in.
func requireTrusted(v entity.Viewer) error {
	if err := requireSignedIn(v); err != nil || v.Caller().Key() != "" {
		return err
	}
	if device, _ := user.KnownDevices.Get(v, thisDevice(v)); user.OnProbation(v, device) {
		return errDeviceNotTrusted.With(user.TimeLabel(device.TrustedAt))
	}
	return nil
}

// beforeWithdrawConsent prevents an untrusted device from silencing security alerts. Withdrawing the push
// consent would delete the push tokens of all devices.
func beforeWithdrawConsent(tx *entity.Tx, req *pb.WithdrawConsentRequest) error {
	if req.Purpose != "push" {
		return nil
	}
	return requireTrusted(tx)
}

// confirmed reports whether the caller authenticated recently, uses a server key, or has no credentials to
// authenticate with.
func confirmed(v entity.Viewer) bool {
	device, _ := user.KnownDevices.Get(v, thisDevice(v))
	return v.Caller().Key() != "" || len(listed(v)) == 0 || within(v, device.GetConfirmedAt(), confirmedFor)
}

func requireConfirmed(v entity.Viewer) error {
	if v.Caller().Repeated {
		return nil
	}
	if err := cmp.Or(requireTrusted(v), requireNoReclaim(v)); err != nil || confirmed(v) {
		return err
	}
	return errIdentityConfirmationRequired
}

func confirm(tx *entity.Tx, req *pb.ConfirmLoginRequest) (*pb.ConfirmLoginResponse, error) {
	err := requireTrusted(tx)
	twoSteps := user.Credential(tx, pb.Credential_SECOND_PASSWORD) != nil
	onlyNumber := twoSteps && req.Number && req.Proved.Credential.Method == pb.Credential_PHONE
	switch {
	case err != nil:
	case twoSteps && !onlyNumber:
		err = useSecondFactor(tx, req.Proved)
	case owns(tx, req.Proved) && tooWeak(tx, req.Proved) && !req.Number:
		err = errCredentialTooNew
	case owns(tx, req.Proved) && req.Proved.Credential.Method != pb.Credential_OTHER_DEVICE:
		err = consumeProof(tx, req.Proved)
	default:
		err = errCredentialNotOwned
	}
	if err != nil {
		return nil, err
	}
	noteNumber(tx, req.Proved)
	if !onlyNumber && !tooWeak(tx, req.Proved) {
		setConfirmed(tx)
	}
	return &pb.ConfirmLoginResponse{}, nil
}

func setConfirmed(tx *entity.Tx) {
	if device := user.KnownDevices.Edit(tx, thisDevice(tx)); tx.Caller().Key() == "" {
		device.ConfirmedAt = tx.Now().UnixMilli()
		putKnownDevice(tx, device)
	}
}

// mayReviewDevice reports whether the caller may review device's unusual sign-in. Only older devices may,
// so that an attacker's two devices cannot approve each other.
func mayReviewDevice(v entity.Viewer, device *pb.KnownDevice) bool {
	mine, _ := user.KnownDevices.Get(v, thisDevice(v))
	return device.Unusual != nil && mine.GetAddedAt() < device.AddedAt && device.ApprovedBy != v.Caller().Device &&
		!user.OnProbation(v, mine) && vouched(v, mine)
}

// vouched reports whether the owner has accepted the caller's device, or has no older device from which to
// accept it.
func vouched(v entity.Viewer, device *pb.KnownDevice) bool {
	return accepted(v, device) || !hasOlderDevice(v, device.AddedAt)
}

// accepted reports whether device has no unreviewed warning, or was linked by a device that has none.
func accepted(v entity.Viewer, device *pb.KnownDevice) bool {
	if device.GetUnusual() == nil || device.ApprovedBy == "" {
		return device.GetUnusual() == nil
	}
	by, ok := user.KnownDevices.Get(v, pb.KnownDeviceKey{Device: device.ApprovedBy})
	return ok && by.Unusual == nil
}

// hasOlderDevice reports whether another signed-in device was added before at. A device with an app-issued
// token always counts as older.
func hasOlderDevice(v entity.Viewer, at int64) bool {
	for key := range user.Devices.Scan(v, nil) {
		if d, _ := user.KnownDevices.Get(v, pb.KnownDeviceKey(key)); key.Device != v.Caller().Device && d.GetAddedAt() < at {
			return true
		}
	}
	return false
}

func recognize(tx *entity.Tx, req *pb.RecognizeDeviceRequest) (*pb.RecognizeDeviceResponse, error) {
	if err := requireTrusted(tx); err != nil {
		return nil, err
	}
	if !entity.ValidDevice(req.DeviceId) {
		return nil, entity.ErrInvalidDeviceID
	}
	key := pb.KnownDeviceKey{Device: req.DeviceId}
	device := user.KnownDevices.Edit(tx, key)
	switch warned, again := mayReviewDevice(tx, device), reminded(tx, key, device); {
	case !warned && !again:
		return &pb.RecognizeDeviceResponse{}, nil // Already reviewed on another device.
	case req.Stranger:
		rejectDevice(tx, key, device.AddedAt)
	default:
		if warned {
			device.Unusual = nil
			device.TrustedAt = 0
			adopt(tx, req.DeviceId)
		}
		if again {
			endReminder(tx, device)
		}
		user.KnownDevices.Put(tx, key, device)
	}
	tx.Emit(&pb.CredentialsChanged{})
	return &pb.RecognizeDeviceResponse{}, nil
}

// revokeTrustOnSignOut cancels any QR code approval, which the signed-out device may have given. If a
// trusted device requested the sign-out, the signed-out device may be stolen, so it also loses its known
// status.
func revokeTrustOnSignOut(tx *entity.Tx, out *pb.DeviceSignedOut) error {
	drop(tx, user.Credential(tx, pb.Credential_OTHER_DEVICE))
	if out.Replaced || requireTrusted(tx) != nil {
		return nil
	}
	for key := range user.KnownDevices.Scan(tx, nil) {
		if key != thisDevice(tx) && (out.DeviceId == "" || key.Device == out.DeviceId) {
			user.KnownDevices.Delete(tx, key)
		}
	}
	return nil
}

func checkRequesterIdentity(v *entity.View, _ *pb.CheckRequesterIdentityRequest) (*pb.DataRightsResponse, error) {
	return &pb.DataRightsResponse{}, requireConfirmed(v)
}

func beforeDeleteAccount(tx *entity.Tx, _ *pb.DeleteAccountRequest) error {
	return requireConfirmed(tx)
}

func trusted[Req proto.Message](tx *entity.Tx, _ Req) error {
	return cmp.Or(requireTrusted(tx), requireNoReclaim(tx))
}

func beforeDownloadExport(tx *entity.Tx, req *pb.DownloadExportRequest) error {
	if req.Operator {
		return nil
	}
	return trusted(tx, req)
}

// beforeSignOutDevice prevents a device on probation from signing out the owner's devices.
func beforeSignOutDevice(tx *entity.Tx, req *pb.SignOutDeviceRequest) error {
	if req.GetDeviceId() == tx.Caller().Device {
		return nil
	}
	return requireTrusted(tx)
}
