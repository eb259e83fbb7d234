package guardians

import (
	"encoding/binary"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// codeTTL is how long a code is valid. It allows for a guardian who is traveling.
const codeTTL = 3 * 24 * time.Hour

var (
	codes   = entity.OneRow[pb.GuardianCode]()    // On the code's entity; points to the minor.
	ownCode = entity.OneRow[pb.OwnGuardianCode]() // On the minor's entity; the source of truth.

	// Package devices owns these tables.
	devices   = entity.TableBy[pb.DeviceKey]()
	signedOut = entity.OneRow[pb.SignedOut]()
)

func invite(tx *entity.Tx, req *pb.InviteGuardianRequest) (*pb.InviteGuardianResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if !user.NeedsGuardian(tx) {
		return nil, errGuardianNotRequired
	}
	me := tx.Caller()
	expires := validUntil(tx)
	renews := req.Renew || expires == 0
	if renews {
		expires = max(tx.Now().Add(codeTTL).UnixMilli(), expires+1)
	}
	code := formatCode(binary.BigEndian.Uint64(tx.KeyedHash("guardian code", me.User, strconv.FormatInt(expires, 10))))
	if renews {
		ownCode.Put(tx, &pb.OwnGuardianCode{ExpiresAt: expires})
		user.AddDataLocation(tx, entity.Name(me.Tenant, code))
		tx.Tell(entity.Name(me.Tenant, code), &pb.StoreGuardianCodeRequest{Code: code, UserId: me.User, DeviceId: me.Device, ExpiresAt: expires})
	}
	return &pb.InviteGuardianResponse{Code: code, ExpiresAt: expires}, nil
}

// validUntil returns when the user's code expires, or 0 if they have no valid code. A code that expires
// too far in the future was created while the clock was ahead, and is ignored.
func validUntil(v entity.Viewer) int64 {
	row, _ := ownCode.Get(v)
	if left := time.UnixMilli(row.GetExpiresAt()).Sub(v.Now()); left <= 0 || left > codeTTL+time.Hour {
		return 0
	}
	return row.ExpiresAt
}

// useCode deletes the user's code if its expiry time matches, and reports whether it did.
func useCode(tx *entity.Tx, expires int64) bool {
	row, ok := ownCode.Get(tx)
	ok = ok && row.ExpiresAt == expires
	if ok {
		ownCode.Delete(tx)
	}
	return ok
}

// endCode invalidates the user's code after a block or a sign-out, because the blocked user or the
// device's holder may have seen it.
func endCode[E proto.Message](tx *entity.Tx, _ E) error {
	useCode(tx, validUntil(tx))
	return nil
}

// formatCode encodes n as nine unambiguous characters, which gives about 26 trillion possible codes. The
// hyphens distinguish codes from usernames.
func formatCode(n uint64) string {
	const alphabet = "23456789abcdefghjkmnpqrstuvwxyz"
	var code []byte
	for i := range 9 {
		if i == 3 || i == 6 {
			code = append(code, '-')
		}
		code = append(code, alphabet[n%uint64(len(alphabet))])
		n /= uint64(len(alphabet))
	}
	return string(code)
}

func storeCode(tx *entity.Tx, req *pb.StoreGuardianCodeRequest) (*pb.StoreGuardianCodeResponse, error) {
	codes.Put(tx, &pb.GuardianCode{UserId: req.UserId, DeviceId: req.DeviceId, ExpiresAt: req.ExpiresAt})
	return &pb.StoreGuardianCodeResponse{}, nil
}

// find returns this entity's invitation, or an error if it is missing or expired.
func find(v entity.Viewer) (*pb.GuardianCode, error) {
	code, ok := codes.Get(v)
	if !ok || code.ExpiresAt <= v.Now().UnixMilli() {
		return nil, errGuardianCodeInvalid
	}
	return code, nil
}

func show(v *entity.View, _ *pb.ShowGuardianCodeRequest) (*pb.ShowGuardianCodeResponse, error) {
	code, err := find(v)
	if err != nil {
		return nil, err
	}
	if _, err := entity.Ask[*pb.CheckGuardianResponse](v, &pb.CheckGuardianRequest{UserId: code.UserId, CodeExpiresAt: code.ExpiresAt}); err != nil {
		return nil, err
	}
	return &pb.ShowGuardianCodeResponse{UserId: code.UserId}, nil
}

// accept checks both users, to ensure that the guardian is an adult and not the minor's second account.
//
// If the code is invalidated at the same moment, the call succeeds but has no effect, because the minor's entity
// decides.
func accept(tx *entity.Tx, req *pb.AcceptGuardianRequest) (*pb.AcceptGuardianResponse, error) {
	code, err := find(tx)
	if err != nil {
		return nil, err
	}
	if err := validate(req.Purposes); err != nil {
		return nil, err
	}
	me := tx.Caller()
	answers := entity.AskAll[*pb.CheckGuardianResponse](tx, []*pb.CheckGuardianRequest{
		{UserId: me.User, DeviceId: code.DeviceId},
		{UserId: code.UserId, DeviceId: me.Device, CodeExpiresAt: code.ExpiresAt},
	})
	for _, a := range answers {
		if a.Err != nil {
			return nil, a.Err
		}
	}
	switch guardian, minor := answers[0].Reply, answers[1].Reply; {
	case me.User == code.UserId:
		return nil, errCannotBeOwnGuardian
	case !guardian.Adult:
		return nil, errGuardianMustBeAdult
	case guardian.UsesDevice || minor.UsesDevice || me.Device == code.DeviceId:
		return nil, errGuardianDeviceShared
	case guardian.Full:
		return nil, errTooManyWards.With(maxWards)
	case !minor.NeedsGuardian:
		return nil, errGuardianNoLongerRequired.With(code.UserId)
	}
	codes.Delete(tx)
	tx.Tell(entity.User(me.Tenant, code.UserId), &pb.SetGuardianRequest{
		UserId:        code.UserId,
		Purposes:      req.Purposes,
		Begins:        true,
		CodeExpiresAt: code.ExpiresAt,
	})
	return &pb.AcceptGuardianResponse{UserId: code.UserId}, nil
}

// check runs on the guardian and on the minor.
func check(v *entity.View, req *pb.CheckGuardianRequest) (*pb.CheckGuardianResponse, error) {
	shutOut := user.Guardians.Has(v) && user.HasBlocked(v, v.Caller()) // Ignore blocks by a minor without a guardian, who cannot unblock anyone.
	if req.CodeExpiresAt != 0 && (req.CodeExpiresAt != validUntil(v) || shutOut) {
		return nil, errGuardianCodeInvalid
	}
	age, _ := user.Ages.Get(v)
	out, _ := signedOut.Get(v)
	count := wards.Count(v, nil)
	return &pb.CheckGuardianResponse{
		Adult: age.GetBand() == pb.AgeBand_ADULT, NeedsGuardian: user.NeedsGuardian(v), Full: count >= maxWards,
		UsesDevice: devices.Has(v, pb.DeviceKey{Device: req.DeviceId}) ||
			slices.ContainsFunc(out.GetDevices(), func(d *pb.SignedOut_Device) bool { return d.DeviceId == req.DeviceId && d.Through != 0 }),
	}, nil
}
