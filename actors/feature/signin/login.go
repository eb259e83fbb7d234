package signin

import (
	"cmp"
	"fmt"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var dormantAfter = policy.NewDuration("number_trusted_for", 30*day, policy.Setting[time.Duration]{Min: 7 * day, Max: 3660 * day,
	About: "is how long after the last use of an account its phone number alone opens it on a new device. 30 d: then carriers may give the number to somebody else."})

// usedFor is how long a proof is known as used: longer than any challenge and its ticket are valid.
const usedFor = time.Hour

// maxUsed bounds the proofs of a trusted device in that time, and of all others together with one
// credential. So whoever has stolen one does not keep the owner from using the others.
const maxUsed = 30

var used = entity.TableBy[pb.UsedProofKey]()

func getState(v *entity.View, _ *pb.GetLoginStateRequest) (*pb.GetLoginStateResponse, error) {
	if user.RequireSelf(v) != nil {
		return &pb.GetLoginStateResponse{Exists: true, Erased: user.IsErased(v)}, nil
	}
	// A device that came by a link has no guesses of its own until it has proved something. Otherwise the
	// thief of one device could link others to get more.
	device, ok := user.KnownDevices.Get(v, thisDevice(v))
	proved := ok && (device.ApprovedBy == "" || device.ConfirmedAt != 0)
	return &pb.GetLoginStateResponse{
		Credentials: user.Credentials.Edit(v).Credentials, Known: proved, Dormant: dormant(v), Exists: user.Accounts.Edit(v).CreatedAt != 0,
		Former: formerAnchor(v), Urgent: hasNewSecondPassword(v) || newNumbers.Has(v) || user.Credentials.Edit(v).ResetAt != 0, KeptOut: barFor(v) != nil,
		Username: user.Profiles.Edit(v).Username,
	}, nil
}

func dormant(v entity.Viewer) bool {
	account, _ := user.Accounts.Get(v)
	return account.GetCreatedAt() != 0 && v.Now().Sub(time.UnixMilli(account.UsedAt)) >= dormantAfter.Of(v)
}

// numberOnly reports whether nothing but a phone number speaks for the caller.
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
	if login := device.GetLogin(); login != nil && login.Id == req.First.Id && login.Rotations == 0 && (login.Reclaimed || !req.Reclaim) {
		return &pb.SignInDeviceResponse{IssuedAt: issue(tx, login, device.City), Created: login.Created}, nil // The first reply was lost.
	}
	if req.Create {
		if _, err := create(tx, &pb.CreateAccountRequest{First: req.First.Credential}); err != nil {
			return nil, err
		}
	}
	created := req.Create && !user.Credentials.Edit(tx).SignedIn
	with := anchor(tx)
	anchored := same(with, req.First.Credential)
	takes, away := req.Reclaim && anchored, !owns(tx, req.First)
	if away && (!takes || formerAnchor(tx) == nil) || used.Has(tx, pb.UsedProofKey{Number: req.First.Id}) {
		return nil, errProofUsed()
	}
	unlocks := takes && hasNewSecondPassword(tx)
	if more := missingFactor(tx, req, unlocks); more != nil {
		return more, nil
	}
	if err := cmp.Or(consumeProof(tx, req.First), useSecondFactor(tx, req.Second)); err != nil {
		return nil, err
	}
	if req.Reclaim && !anchored {
		return nil, errNoAnchor(with)
	}
	if away {
		add(tx, with, req.Replaces)
	}
	if recordSignIn(tx, req); takes {
		if err := beginReclaim(tx, with, unlocks); err != nil {
			return nil, err
		}
	}
	tx.Emit(&pb.SignedIn{DeviceId: tx.Caller().Device, Model: req.Model, Os: req.Os, App: req.App})
	return &pb.SignInDeviceResponse{IssuedAt: issue(tx, &pb.Login{Id: req.First.Id, Created: created, Reclaimed: req.Reclaim}, req.City), Created: created}, nil
}

// missingFactor returns why the first proof is not enough, or nil. A passkey is two factors by itself. Whoever
// may be the new owner of a number learns nothing about the account. With unlocks, the second password is not
// asked for.
func missingFactor(tx *entity.Tx, req *pb.SignInDeviceRequest, unlocks bool) *pb.SignInDeviceResponse {
	password, recycled := user.Credential(tx, pb.Credential_SECOND_PASSWORD), numberOnly(tx, req.First) && dormant(tx)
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

// useSecondFactor uses a second factor, if there is one. A code for the recovery address removes the second
// password.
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
		return entity.Errorf(entity.Denied, "use your second password, a passkey, or a code for your recovery address")
	}
	return consumeProof(tx, p)
}

// owns reports whether a proof is for a credential that the user has now.
func owns(v entity.Viewer, p *pb.VerifiedProof) bool {
	own, _ := user.Credentials.Get(v)
	return p.Credential.Name != "" && pb.FindCredential(own.GetCredentials(), p.Credential.Method, p.Credential.Name) != nil
}

// consumeProof uses a proof up. The counter of a passkey must rise; otherwise somebody has a copy of it.
func consumeProof(tx *entity.Tx, p *pb.VerifiedProof) error {
	lately, device := 0, fmt.Sprintf("%x", tx.KeyedHash("proofs", p.Credential.Name)[:8])
	if isTrustedDevice(tx) || tx.Caller().Key() != "" {
		device = tx.Caller().Device
	}
	for key, row := range used.Scan(tx, nil) {
		if key.Number == p.Id {
			return errProofUsed()
		}
		if row.Device == device && within(tx, row.Until-usedFor.Milliseconds(), usedFor) {
			lately++
		}
	}
	if lately >= maxUsed {
		return entity.Errorf(entity.Exhausted, "there were too many sign-ins to this account; try again in an hour")
	}
	used.Put(tx, pb.UsedProofKey{Number: p.Id}, &pb.UsedProof{Until: tx.Now().Add(usedFor).UnixMilli(), Device: device})
	own := user.Credentials.Edit(tx)
	switch passkey := pb.FindCredential(own.Credentials, pb.Credential_PASSKEY, p.Credential.Name); {
	case passkey == nil || passkey.Uses == 0 && p.Credential.Uses == 0:
	case p.Credential.Uses <= passkey.Uses:
		return entity.Errorf(entity.Denied, "this passkey seems to have been copied; sign in another way, and remove it")
	default:
		passkey.Uses = p.Credential.Uses
		user.Credentials.Put(tx, own)
	}
	return nil
}

func errProofUsed() error {
	return entity.Errorf(entity.Expired, "this does not work any more; begin again")
}

// rotate ends a device whose old token is used again: either the caller or whoever came first is a
// thief. A token can be newer than the row after a backup was restored.
func rotate(tx *entity.Tx, req *pb.RotateRequest) (*pb.RotateResponse, error) {
	device, _ := user.Devices.Get(tx, pb.DeviceKey(thisDevice(tx)))
	login := device.GetLogin()
	if login == nil || login.Id != req.Login {
		return nil, user.ErrNotSignedIn
	}
	repeated := req.Rotations+1 == login.Rotations && req.Request == login.Request
	if req.Elsewhere || req.Rotations < login.Rotations && !repeated {
		user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: tx.Caller().Device, TokenReused: true}, pb.SecurityEntry_TOKEN_REUSED)
		distrust(tx)
		return &pb.RotateResponse{}, nil
	}
	if !within(tx, device.ConnectedAt, user.ConnectedAtPrecision) { // It stays known for as long as it is used.
		putKnownDevice(tx, user.KnownDevices.Edit(tx, thisDevice(tx)))
	}
	return &pb.RotateResponse{IssuedAt: issue(tx, &pb.Login{Id: login.Id, Rotations: req.Rotations + 1, Request: req.Request}, device.City)}, nil
}

// issue stores the login of the caller's device, and returns the time at which its access token is
// issued. That is after all of its tokens that are dead, also if it was signed out just now.
func issue(tx *entity.Tx, login *pb.Login, city string) int64 {
	key, now := pb.DeviceKey(thisDevice(tx)), tx.Now().Unix()
	device := user.Devices.Edit(tx, key)
	dead, _ := user.SignedOut.Get(tx)
	if last := user.RevokedThrough(dead, key.Device); last >= now && last < now+int64(entity.TokenLeeway.Of(tx)/time.Second) {
		now, device.IssuedAt = last+1, last+1
	}
	device.Login, device.City, device.ConnectedAt = login, city, tx.Now().Truncate(user.ConnectedAtPrecision).UnixMilli()
	user.Devices.Put(tx, key, device)
	return time.Unix(now, 0).UnixMilli()
}
