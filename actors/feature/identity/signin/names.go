package signin

import (
	"cmp"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
)

// reservedFor is how long a login name is reserved during sign-up. The reservation ensures that concurrent
// sign-ups with the same address create one account, even across a restart.
const reservedFor = 10 * time.Minute

// maxFormerHolders limits the accounts that one login name can recover. The accounts that added it first
// take priority, so an attacker cannot displace the owner's.
const maxFormerHolders = 8

var erasedSuspensionTTL = policy.NewDuration("erased_suspension_ttl", 30*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 3660 * day,
	Promised: map[string][2]time.Duration{"baba": {time.Hour, 89 * day}, "chatters": {time.Hour, 364 * day}},
	About: "is how long a suspended user's email address, phone number and external accounts cannot be reused after the account is " +
		"deleted. Only their hashes are kept. Carriers may reassign an unused number after 30 days."})

var (
	holders       = entity.OneRow[pb.CredentialHolder]()
	formerHolders = entity.TableBy[pb.FormerHolderKey]()
	bars          = entity.OneRow[pb.BarredName]()
)

func holder(v *entity.View, _ *pb.NameHolderRequest) (*pb.NameHolderResponse, error) {
	row, _ := holders.Get(v)
	resp := &pb.NameHolderResponse{UserId: row.GetUserId(), Reserved: row.GetReservedUntil() != 0}
	if barred, ok := bars.Get(v); ok && within(v, barred.At, erasedSuspensionTTL.Of(v)) {
		until := barred.At + erasedSuspensionTTL.Of(v).Milliseconds()
		until = min(until, cmp.Or(barred.Until, until))
		if until > v.Now().UnixMilli() {
			resp.BarredUntil = until
		}
	}
	var left []*pb.FormerHolder
	for _, f := range formerHolders.Scan(v, nil) {
		if f.Until > v.Now().UnixMilli() {
			left = append(left, f)
		}
	}
	slices.SortStableFunc(left, func(a, b *pb.FormerHolder) int { return cmp.Compare(a.AddedAt, b.AddedAt) })
	for _, f := range left[:min(len(left), maxFormerHolders)] {
		resp.FormerUserIds = append(resp.FormerUserIds, f.UserId)
	}
	return resp, nil
}

// identify marks its audit entry as confidential, because it may precede a confidential order.
func identify(tx *entity.Tx, req *pb.IdentifyLoginRequest) (*pb.NameHolderResponse, error) {
	if err := trust.RequireRole(tx, pb.StaffMember_PRIVACY); err != nil {
		return nil, err
	}
	found, err := entity.Ask[*pb.NameHolderResponse](tx, &pb.NameHolderRequest{Name: req.Name})
	if err != nil {
		return nil, err
	}
	trust.Audit(tx, "user.find", &pb.Case{Queue: pb.StaffMember_PRIVACY, About: found.UserId, Confidential: true})
	return &pb.NameHolderResponse{UserId: found.UserId}, nil
}

// claim assigns a login name. If two users claim it, the loser is told to remove the credential. An
// existing account wins over a reservation.
//
// The user's credential row is the source of truth, and the name's entity only points to it. A crash between the
// two writes therefore cannot grant access.
func claim(tx *entity.Tx, req *pb.ClaimLoginNameRequest) (*pb.ClaimLoginNameResponse, error) {
	me := tx.Person(cmp.Or(req.UserId, tx.Caller().User))
	lost := &pb.LoginNameLostRequest{Name: req.Name}
	switch old, held := holders.Get(tx); {
	case !held, old.UserId == me.User && !req.Reserve:
	case old.UserId != me.User && (old.UserId == req.Replaces || old.ReservedUntil != 0 && !req.Reserve):
		tx.Tell(entity.User(me.Tenant, old.UserId), lost)
	default:
		if !req.Reserve {
			tx.Tell(me.Ref(), lost)
		}
		return &pb.ClaimLoginNameResponse{UserId: old.UserId}, nil
	}
	row := &pb.CredentialHolder{UserId: me.User}
	if req.Reserve {
		row.ReservedUntil = tx.Now().Add(reservedFor).UnixMilli()
	}
	holders.Put(tx, row)
	return &pb.ClaimLoginNameResponse{UserId: me.User}, nil
}

func release(tx *entity.Tx, req *pb.ReleaseNameRequest) (*pb.ReleaseNameResponse, error) {
	if row, ok := holders.Get(tx); ok && row.UserId == req.UserId {
		holders.Delete(tx)
	}
	return &pb.ReleaseNameResponse{}, nil
}

func setFormerHolder(tx *entity.Tx, req *pb.SetFormerHolderRequest) (*pb.SetFormerHolderResponse, error) {
	if key := (pb.FormerHolderKey{User: entity.UserNumber(tx.Self().Tenant, req.UserId)}); req.Until == 0 {
		formerHolders.Delete(tx, key)
	} else {
		formerHolders.Put(tx, key, &pb.FormerHolder{UserId: req.UserId, Until: req.Until, AddedAt: req.AddedAt})
	}
	return &pb.SetFormerHolderResponse{}, nil
}

func bar(tx *entity.Tx, req *pb.BarNameRequest) (*pb.BarNameResponse, error) {
	bars.Put(tx, &pb.BarredName{At: tx.Now().UnixMilli(), Until: req.Until})
	return &pb.BarNameResponse{}, nil
}
