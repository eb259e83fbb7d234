package guardians

import (
	"encoding/binary"
	"slices"
	"strconv"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// codeTTL is how long a code is valid. Three days: the guardian may be travelling.
const codeTTL = 3 * 24 * time.Hour

var (
	codes   = entity.OneRow[pb.GuardianCode]()    // Of a code: it leads to the minor.
	ownCode = entity.OneRow[pb.OwnGuardianCode]() // Of the minor: it decides.

	// The feature devices writes these tables.
	devices   = entity.TableBy[pb.DeviceKey]()
	signedOut = entity.OneRow[pb.SignedOut]()
)

func invite(tx *entity.Tx, req *pb.InviteGuardianRequest) (*pb.InviteGuardianResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if !user.NeedsGuardian(tx) {
		return nil, entity.Errorf(entity.Conflict, "you can use this server without a guardian")
	}
	me, expires := tx.Caller(), validUntil(tx)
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

// validUntil returns when the user's code expires, or 0 if they have none. One that would last much longer than a code can is
// from a clock that was ahead.
func validUntil(v entity.Viewer) int64 {
	row, _ := ownCode.Get(v)
	if left := time.UnixMilli(row.GetExpiresAt()).Sub(v.Now()); left <= 0 || left > codeTTL+time.Hour {
		return 0
	}
	return row.ExpiresAt
}

// useCode ends the user's code, if it is the one that expires at a time, and reports whether it was.
func useCode(tx *entity.Tx, expires int64) bool {
	row, ok := ownCode.Get(tx)
	if ok = ok && row.ExpiresAt == expires; ok {
		ownCode.Delete(tx)
	}
	return ok
}

// endCode ends the user's code, because somebody may have seen it whom they block, or who has a device that is signed out.
func endCode[E entity.Message](tx *entity.Tx, _ E) error {
	useCode(tx, validUntil(tx))
	return nil
}

// formatCode writes a number in characters that nobody confuses. Hyphens also keep codes apart from
// usernames. There are 26 million million codes, and few are valid at a time.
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

// find returns the code of the entity, unless it has expired.
func find(v entity.Viewer) (*pb.GuardianCode, error) {
	code, ok := codes.Get(v)
	if !ok || code.ExpiresAt <= v.Now().UnixMilli() {
		return nil, errInvalidCode()
	}
	return code, nil
}

func errInvalidCode() error {
	return entity.Errorf(entity.NotFound, "this code is not valid, or was used already; ask for a new one")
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

// accept asks both sides, so that minors cannot be guardians, least of all their own.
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
		return nil, entity.Errorf(entity.Denied, "somebody else has to be your guardian")
	case !guardian.Adult:
		return nil, entity.Errorf(entity.Denied, "only adults can be guardians")
	case guardian.UsesDevice || minor.UsesDevice || me.Device == code.DeviceId:
		return nil, entity.Errorf(entity.Denied, "accept this on a device of your own, which the minor does not use")
	case guardian.Full:
		return nil, entity.Errorf(entity.TooLarge, "nobody can be the guardian of more than %d people", maxWards)
	case !minor.NeedsGuardian:
		return nil, entity.Errorf(entity.Conflict, "%s does not need a guardian any more", code.UserId)
	}
	codes.Delete(tx)
	tx.Tell(entity.User(me.Tenant, code.UserId), &pb.SetGuardianRequest{UserId: code.UserId, Purposes: req.Purposes, Begins: true, CodeExpiresAt: code.ExpiresAt})
	return &pb.AcceptGuardianResponse{UserId: code.UserId}, nil
}

// check runs on the guardian and on the minor.
func check(v *entity.View, req *pb.CheckGuardianRequest) (*pb.CheckGuardianResponse, error) {
	shutOut := user.Guardians.Has(v) && user.HasBlocked(v, v.Caller()) // Without a guardian, a minor could not end the block.
	if req.CodeExpiresAt != 0 && (req.CodeExpiresAt != validUntil(v) || shutOut) {
		return nil, errInvalidCode()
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
