package signin

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var probation = policy.NewDuration("unusual_sign_in_delay", day, policy.Setting[time.Duration]{Min: 0, Max: user.MaxProbation,
	About: "is how long a new device cannot change how its user signs in, sign others out or delete the account, if it had one factor and its sign-in was unusual in another way, too. " +
		"Another device can end the wait. 24 h: the owner has seen the warning by then."})

const (
	// confirmedFor is how long after a proof a device can change credentials.
	confirmedFor = 10 * time.Minute
	// maxFormer bounds the known devices that are not signed in.
	maxFormer = 16
	// maxWaiting bounds those that are signed in and wait, so that they cannot push the others out.
	maxWaiting = 2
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

// isTrustedDevice reports whether the caller's device is known, and does not wait.
func isTrustedDevice(v entity.Viewer) bool {
	device, ok := user.KnownDevices.Get(v, thisDevice(v))
	return ok && !user.OnProbation(v, device)
}

// distrust is for a device whose secrets were copied. A warning about it stays.
func distrust(tx *entity.Tx) {
	if device := user.KnownDevices.Edit(tx, thisDevice(tx)); device.Unusual == nil && device.Reminder == nil {
		user.KnownDevices.Delete(tx, thisDevice(tx))
	} else {
		device.TrustedAt = tx.Now().Add(probation.Of(tx)).UnixMilli()
		putKnownDevice(tx, device)
	}
}

// recordSignIn records a sign-in, and decides how far its device is trusted. Signing in again ends no wait,
// except with two factors.
func recordSignIn(tx *entity.Tx, req *pb.SignInDeviceRequest) {
	way, device := req.First.Credential.Method, user.KnownDevices.Edit(tx, thisDevice(tx))
	entry := &pb.SecurityEntry{What: pb.SecurityEntry_SIGNED_IN, Method: way, Detail: entity.DeviceName(req.Model, req.Os), Network: req.Network, City: req.City}
	switch own := user.Credentials.Edit(tx); {
	case device.UsedAt != 0:
	case way == pb.Credential_OTHER_DEVICE:
		entry.Risks, device.ApprovedBy = []pb.SecurityEntry_Risk{pb.SecurityEntry_NEW_DEVICE}, user.Credential(tx, way).Verifier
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
	device.Network, device.Region, device.SeenAt = req.Network, req.Region, tx.Now().UnixMilli()
	if user.OnProbation(tx, device) {
		endWaiting(tx)
	}
	forgetFormer(tx)
	putKnownDevice(tx, device)
	noteNumber(tx, req.First)
}

// endWaiting makes room for one more device that waits. Those that have not connected since their wait count, too.
func endWaiting(tx *entity.Tx) {
	var waiting []string
	for key, d := range user.KnownDevices.Scan(tx, nil) {
		if device, in := user.Devices.Get(tx, pb.DeviceKey(key)); in && key != thisDevice(tx) && (user.OnProbation(tx, d) || device.Extra) {
			waiting = append(waiting, key.Device)
		}
	}
	for _, id := range waiting[min(len(waiting), maxWaiting-1):] {
		user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: id, Replaced: true}, pb.SecurityEntry_SIGNED_OUT)
	}
}

// forgetFormer keeps the devices that are not signed in few. Those that nobody has recognized go first,
// so that a stranger cannot push out the owner's.
func forgetFormer(tx *entity.Tx) {
	var former []pb.KnownDeviceKey
	rank := map[pb.KnownDeviceKey]int64{}
	for key, d := range user.KnownDevices.Scan(tx, nil) {
		if !user.Devices.Has(tx, pb.DeviceKey(key)) {
			if former = append(former, key); d.Unusual == nil {
				rank[key] = d.UsedAt
			}
		}
	}
	slices.SortStableFunc(former, func(a, b pb.KnownDeviceKey) int { return cmp.Compare(rank[a], rank[b]) })
	for _, key := range former[:max(0, len(former)-maxFormer)] {
		user.KnownDevices.Delete(tx, key)
	}
}

// requireSignedIn returns an error if the caller's device was signed out while its request was on the way.
func requireSignedIn(v entity.Viewer) error {
	if err := user.RequireSelf(v); err != nil || v.Caller().Key() != "" {
		return err
	}
	if user.Credentials.Has(v) && !user.Devices.Has(v, pb.DeviceKey(thisDevice(v))) {
		return user.ErrNotSignedIn
	}
	return nil
}

// requireTrusted also returns an error if the caller's device has to wait after an unusual sign-in.
func requireTrusted(v entity.Viewer) error {
	if err := requireSignedIn(v); err != nil || v.Caller().Key() != "" {
		return err
	}
	if device, _ := user.KnownDevices.Get(v, thisDevice(v)); user.OnProbation(v, device) {
		return entity.Errorf(entity.Denied, "this device is new: say on another one that it is yours, or wait until %s", user.FormatTime(device.TrustedAt))
	}
	return nil
}

// beforeWithdrawConsent keeps an untrusted device from turning off the security alerts of the others:
// withdrawing the consent to push deletes the tokens of all devices.
func beforeWithdrawConsent(tx *entity.Tx, req *pb.WithdrawConsentRequest) error {
	if req.Purpose != "push" {
		return nil
	}
	return requireTrusted(tx)
}

// confirmed reports whether the caller has lately proved who they are, or has nothing to prove it with.
func confirmed(v entity.Viewer) bool {
	device, _ := user.KnownDevices.Get(v, thisDevice(v))
	return v.Caller().Key() != "" || len(listed(v)) == 0 || within(v, device.GetConfirmedAt(), confirmedFor)
}

func requireConfirmed(v entity.Viewer) error {
	if err := cmp.Or(requireTrusted(v), requireNoReclaim(v)); err != nil || confirmed(v) {
		return err
	}
	return entity.Errorf(entity.Denied, "confirm first that it is you (Credentials.Confirm)")
}

func confirm(tx *entity.Tx, req *pb.ConfirmLoginRequest) (*pb.ConfirmLoginResponse, error) {
	err, twoSteps := requireTrusted(tx), user.Credential(tx, pb.Credential_SECOND_PASSWORD) != nil
	onlyNumber := twoSteps && req.Number && req.Proved.Credential.Method == pb.Credential_PHONE
	switch {
	case err != nil:
	case twoSteps && !onlyNumber:
		err = useSecondFactor(tx, req.Proved)
	case owns(tx, req.Proved) && tooWeak(tx, req.Proved) && !req.Number:
		err = entity.Errorf(entity.Denied, "this is too new in your account to confirm a change; use your password or your passkey")
	case owns(tx, req.Proved) && req.Proved.Credential.Method != pb.Credential_OTHER_DEVICE:
		err = consumeProof(tx, req.Proved)
	default:
		err = entity.Errorf(entity.Denied, "this does not belong to your account")
	}
	if err != nil {
		return nil, err
	}
	if noteNumber(tx, req.Proved); !onlyNumber && !tooWeak(tx, req.Proved) {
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

// mayReviewDevice reports whether the caller is asked about the unusual sign-in of a device. Only older ones
// are, so that a stranger with two devices cannot end the warning about each of them with the other.
func mayReviewDevice(v entity.Viewer, device *pb.KnownDevice) bool {
	mine, _ := user.KnownDevices.Get(v, thisDevice(v))
	return device.Unusual != nil && mine.GetAddedAt() < device.AddedAt && device.ApprovedBy != v.Caller().Device && !user.OnProbation(v, mine) && vouched(v, mine)
}

// vouched reports whether the owner has accepted the caller's device, or has no older one on which they could.
func vouched(v entity.Viewer, device *pb.KnownDevice) bool {
	return accepted(v, device) || !hasOlderDevice(v, device.AddedAt)
}

// accepted reports whether there is no warning about a device, or none about the one that has linked it.
func accepted(v entity.Viewer, device *pb.KnownDevice) bool {
	if device.GetUnusual() == nil || device.ApprovedBy == "" {
		return device.GetUnusual() == nil
	}
	by, ok := user.KnownDevices.Get(v, pb.KnownDeviceKey{Device: device.ApprovedBy})
	return ok && by.Unusual == nil
}

// hasOlderDevice reports whether another device is signed in that came before a time, or with a token of the app.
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
		return nil, entity.Errorf(entity.Invalid, "device_id: %s", entity.DeviceRule)
	}
	key := pb.KnownDeviceKey{Device: req.DeviceId}
	device := user.KnownDevices.Edit(tx, key)
	switch warned, again := mayReviewDevice(tx, device), reminded(tx, key, device); {
	case !warned && !again:
		return &pb.RecognizeDeviceResponse{}, nil // Another device has answered.
	case req.Stranger:
		rejectDevice(tx, key, device.AddedAt)
	default:
		if warned {
			device.Unusual, device.TrustedAt = nil, 0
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

// revokeTrustOnSignOut withdraws the approval of a link, which that device may have given. A device that a trusted
// one has signed out may be stolen, so it is a stranger again.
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

// beforeSignOutDevice keeps a device that waits from keeping the owner out until its wait is over.
func beforeSignOutDevice(tx *entity.Tx, req *pb.SignOutDeviceRequest) error {
	if req.GetDeviceId() == tx.Caller().Device {
		return nil
	}
	return requireTrusted(tx)
}
