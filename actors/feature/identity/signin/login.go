package signin

import (
	"cmp"
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var dormantAfter = policy.NewDuration("number_trusted_for", 30*day, policy.Setting[time.Duration]{Min: 7 * day, Max: 3660 * day,
	About: "is how long after an account's last use its phone number alone is enough to sign in on a new device. Carriers may reassign an " +
		"unused number after 30 days."})

// usedFor is how long a consumed proof is remembered. It exceeds the lifetime of any challenge and its
// ticket.
const usedFor = time.Hour

// maxUsed limits the proofs accepted within usedFor. Trusted devices are counted individually, and other
// devices per credential, so one stolen credential cannot lock the owner out of the rest.
const maxUsed = 30

var used = entity.TableBy[pb.UsedProofKey]()

func getState(v *entity.View, _ *pb.GetLoginStateRequest) (*pb.GetLoginStateResponse, error) {
	if user.RequireSelf(v) != nil {
		return &pb.GetLoginStateResponse{Exists: true, Erased: user.IsErased(v)}, nil
	}
	// A device linked by QR code gets its own attempt limit only after it verifies a credential. Otherwise
	// an attacker could link more devices to get more guesses.
	device, ok := user.KnownDevices.Get(v, thisDevice(v))
	proved := ok && (device.ApprovedBy == "" || device.ConfirmedAt != 0)
	return &pb.GetLoginStateResponse{
		Credentials: user.Credentials.Edit(v).Credentials, Known: proved, Dormant: dormant(v), Exists: user.Accounts.Edit(v).CreatedAt != 0,
		Former: formerAnchor(v), Urgent: hasNewSecondPassword(v) || newNumbers.Has(v) || user.Credentials.Edit(v).ResetAt != 0, KeptOut: barFor(v) != nil,
		Username: user.Profiles.Edit(v).Username, HasName: user.Profiles.Edit(v).FirstName != "",
	}, nil
}

func dormant(v entity.Viewer) bool {
	account, _ := user.Accounts.Get(v)
	return account.GetCreatedAt() != 0 && v.Now().Sub(time.UnixMilli(account.UsedAt)) >= dormantAfter.Of(v)
}

// numberOnly reports whether the caller has proved only a phone number, on an untrusted device.
func numberOnly(v entity.Viewer, first *pb.VerifiedProof) bool {
	return first.Credential.Method == pb.Credential_PHONE && !isTrustedDevice(v)
}

func create(tx *entity.Tx, req *pb.CreateAccountRequest) (*pb.CreateAccountResponse, error) {
	if account, _ := user.Accounts.Get(tx); account.GetCreatedAt() == 0 {
		if err := user.Claim(tx, tx.Caller().User); err != nil {
			return nil, err
		}
		add(tx, req.First, "")
		user.SignUp(tx)
	}
	return &pb.CreateAccountResponse{}, nil
}

func signInDevice(tx *entity.Tx, req *pb.SignInDeviceRequest) (*pb.SignInDeviceResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	device, _ := user.Devices.Get(tx, pb.DeviceKey(thisDevice(tx)))
	last := device.GetLogin()
	if last != nil && last.Id == req.First.Id && last.Rotations == 0 && (last.Reclaimed || !req.Reclaim) && !user.ProviderSessionEnded(tx) {
		return startSession(tx, last, device.City), nil // This is a retry.
	}
	if req.Create {
		if _, err := create(tx, &pb.CreateAccountRequest{First: req.First.Credential}); err != nil {
			return nil, err
		}
	}
	created := req.Create && !user.Credentials.Edit(tx).SignedIn
	with := anchor(tx)
	anchored := same(with, req.First.Credential)
	takes := req.Reclaim && anchored
	links := !req.Reclaim && linksByEmail(tx, req.First)
	away := !owns(tx, req.First) && !links
	if away && (!takes || formerAnchor(tx) == nil) || used.Has(tx, pb.UsedProofKey{Number: req.First.Id}) {
		return nil, errProofAlreadyUsed
	}
	applySessionAges(tx, req.SessionAges)
	said := validAssertion(tx, req.First)
	if said == nil && user.ProviderSessionEnded(tx) {
		return nil, errProviderSignInRequired.With(user.ProviderSession(tx).Title)
	}
	unlocks := takes && hasNewSecondPassword(tx)
	if more := missingFactor(tx, req, unlocks); more != nil {
		return more, nil
	}
	if err := cmp.Or(consumeProof(tx, req.First), useSecondFactor(tx, req.Second)); err != nil {
		return nil, err
	}
	if req.Reclaim && !anchored {
		return nil, wrongAnchorError(with)
	}
	if away {
		add(tx, with, req.Replaces)
	}
	recordSignIn(tx, req)
	if links {
		add(tx, req.First.Credential, "")
	}
	if takes {
		if err := beginReclaim(tx, with, unlocks); err != nil {
			return nil, err
		}
	}
	storeEmail(tx, req.First)
	tx.Emit(&pb.SignedIn{DeviceId: tx.Caller().Device, Model: req.Model, Os: req.Os, App: req.App})
	storeSignIn(tx, req.First.Credential)
	login := &pb.Login{
		Id:                   req.First.Id,
		Created:              created,
		Reclaimed:            req.Reclaim,
		TeamProvider:         said != nil,
		ProviderSecondFactor: said.GetSecondFactor(),
	}
	return startSession(tx, login, req.City), nil
}

func startSession(tx *entity.Tx, login *pb.Login, city string) *pb.SignInDeviceResponse {
	issuedAt := issue(tx, login, city)
	return &pb.SignInDeviceResponse{
		IssuedAt:      issuedAt,
		Created:       login.Created,
		SessionCutoff: entity.SessionCutoff(tx),
		SessionStart:  &pb.SessionStart{At: issuedAt, Incarnation: tx.Incarnation()},
		AccessUntil:   user.ProviderSession(tx).GetUntil(),
	}
}

// missingFactor returns a response that asks for more proof, or nil if none is needed. A passkey counts as
// two factors. If the phone number may have been reassigned, the response contains no account details. If
// unlocks is set, the second password is skipped.
func missingFactor(tx *entity.Tx, req *pb.SignInDeviceRequest, unlocks bool) *pb.SignInDeviceResponse {
	password := user.Credential(tx, pb.Credential_SECOND_PASSWORD)
	recycled := numberOnly(tx, req.First) && dormant(tx)
	if unlocks {
		password = nil
	}
	switch {
	case req.Second != nil, req.First.Credential.Method == pb.Credential_PASSKEY, password == nil && !recycled:
		return nil
	case password == nil:
		return &pb.SignInDeviceResponse{Dormant: true}
	case recycled:
		return &pb.SignInDeviceResponse{Dormant: true, SecondFactor: &pb.SecondFactor{}}
	}
	return &pb.SignInDeviceResponse{SecondFactor: &pb.SecondFactor{
		Hint: password.Label, Recovery: user.Credential(tx, pb.Credential_RECOVERY_MAIL).GetLabel(),
		Passkey: user.Credential(tx, pb.Credential_PASSKEY) != nil, ResetAt: user.Credentials.Edit(tx).ResetAt,
		Reclaim: hasNewSecondPassword(tx) && same(anchor(tx), req.First.Credential),
	}}
}

// useSecondFactor validates and consumes a second factor, which may be nil. A code sent to the recovery
// email also removes the second password.
func useSecondFactor(tx *entity.Tx, p *pb.VerifiedProof) error {
	switch {
	case p == nil:
		return nil
	case p.Credential.Method == pb.Credential_MAIL && p.Credential.Name == user.Credential(tx, pb.Credential_RECOVERY_MAIL).GetName():
		if err := requireNoReclaim(tx); err != nil {
			return err
		}
		drop(tx, user.Credential(tx, pb.Credential_SECOND_PASSWORD))
	case (p.Credential.Method == pb.Credential_SECOND_PASSWORD || p.Credential.Method == pb.Credential_PASSKEY) && owns(tx, p):
		stopReset(tx)
	default:
		return errSecondFactorRequired
	}
	return consumeProof(tx, p)
}

// owns reports whether p proves one of the user's current credentials.
func owns(v entity.Viewer, p *pb.VerifiedProof) bool {
	own, _ := user.Credentials.Get(v)
	return p.Credential.Name != "" && pb.FindCredential(own.GetCredentials(), p.Credential.Method, p.Credential.Name) != nil
}

// consumeProof marks a proof as used, and rejects replays. It also rejects a passkey whose signature
// counter has not increased, which indicates a cloned key. A proof from a team's provider renews the provider session.
func consumeProof(tx *entity.Tx, p *pb.VerifiedProof) error {
	lately := 0
	device := fmt.Sprintf("%x", tx.KeyedHash("proofs", p.Credential.Name)[:8])
	if isTrustedDevice(tx) || tx.Caller().Key() != "" {
		device = tx.Caller().Device
	}
	for key, row := range used.Scan(tx, nil) {
		if key.Number == p.Id {
			return errProofAlreadyUsed
		}
		if row.Device == device && within(tx, row.Until-usedFor.Milliseconds(), usedFor) {
			lately++
		}
	}
	if lately >= maxUsed {
		return errTooManySignIns
	}
	used.Put(tx, pb.UsedProofKey{Number: p.Id}, &pb.UsedProof{Until: tx.Now().Add(usedFor).UnixMilli(), Device: device})
	recordAssertion(tx, p)
	own := user.Credentials.Edit(tx)
	switch passkey := pb.FindCredential(own.Credentials, pb.Credential_PASSKEY, p.Credential.Name); {
	case passkey == nil || passkey.Uses == 0 && p.Credential.Uses == 0:
	case p.Credential.Uses <= passkey.Uses:
		return errPasskeyCloned
	default:
		passkey.Uses = p.Credential.Uses
		user.Credentials.Put(tx, own)
	}
	return nil
}

// rotate advances the device's refresh token. Reuse of an old token means that it was stolen, so the
// device is signed out. A token newer than the stored row is accepted, because that happens after a backup
// is restored.
func rotate(tx *entity.Tx, req *pb.RotateRequest) (*pb.RotateResponse, error) {
	device, _ := user.Devices.Get(tx, pb.DeviceKey(thisDevice(tx)))
	login := device.GetLogin()
	if endedByRestore(tx, req, device) || login.GetId() != req.Login && isLostSession(tx, req.SessionStart) {
		return nil, ErrSignInRequired.With(entity.Label{Value: "restore", Text: "the server was restored from a backup"})
	}
	if login == nil || login.Id != req.Login {
		return nil, user.ErrNotSignedIn
	}
	repeated := req.Rotations+1 == login.Rotations && req.Request == login.Request
	if req.Elsewhere || req.Rotations < login.Rotations && !repeated {
		user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: tx.Caller().Device, TokenReused: true}, pb.SecurityEntry_TOKEN_REUSED)
		distrust(tx)
		return &pb.RotateResponse{}, nil
	}
	applySessionAges(tx, req.SessionAges)
	if user.ProviderSessionEnded(tx) {
		return nil, ErrSignInRequired.With(entity.Label{Value: "session_age", Text: "your session has reached its maximum age"})
	}
	if !within(tx, device.ConnectedAt, user.ConnectedAtPrecision) { // Keep the KnownDevice row from expiring.
		putKnownDevice(tx, user.KnownDevices.Edit(tx, thisDevice(tx)))
	}
	next := login.CloneVT()
	next.Rotations = req.Rotations + 1
	next.Request = req.Request
	next.Created = false
	next.Reclaimed = false
	return &pb.RotateResponse{IssuedAt: issue(tx, next, device.City), AccessUntil: user.ProviderSession(tx).GetUntil()}, nil
}

// endedByRestore reports whether a restore has revoked or forgotten a refresh token. It returns false if the device was
// signed out since then, because that device must erase its data.
func endedByRestore(v entity.Viewer, req *pb.RotateRequest, device *pb.Device) bool {
	cutoff := entity.SessionCutoff(v)
	if dead, _ := user.SignedOut.Get(v); device == nil && user.RevokedThrough(dead, v.Caller().Device) >= max(cutoff, req.SessionCutoff) {
		return false
	}
	return req.SessionCutoff < cutoff || req.SessionCutoff > cutoff && device.GetLogin().GetId() != req.Login
}

// isLostSession reports whether a session that the store does not know began after the restored state. Otherwise its device
// was signed out.
func isLostSession(tx *entity.Tx, start *pb.SessionStart) bool {
	dead, _ := user.SignedOut.Get(tx)
	return start != nil && start.Incarnation != tx.Incarnation() && user.RevokedThrough(dead, tx.Caller().Device) < time.UnixMilli(start.At).Unix()
}

// issue stores the device's login, and returns the issue time for its access token in Unix milliseconds.
// That time is later than the revocation cutoff, even if the device was signed out within the same second.
func issue(tx *entity.Tx, login *pb.Login, city string) int64 {
	key := pb.DeviceKey(thisDevice(tx))
	now := tx.Now().Unix()
	device := user.Devices.Edit(tx, key)
	dead, _ := user.SignedOut.Get(tx)
	if last := max(user.RevokedThrough(dead, key.Device), entity.SessionCutoff(tx)); last >= now && last < now+int64(entity.TokenLeeway.Of(tx)/time.Second) {
		now, device.IssuedAt = last+1, last+1
	}
	device.Login = login
	device.City = city
	device.SessionCutoff = entity.SessionCutoff(tx)
	device.ConnectedAt = tx.Now().Truncate(user.ConnectedAtPrecision).UnixMilli()
	user.Devices.Put(tx, key, device)
	return time.Unix(now, 0).UnixMilli()
}
