package signin

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// reservedFor is how long a name leads to an account that does not exist yet. So two devices that sign
// up with one address at once get one account, also if the server stops in between.
const reservedFor = 10 * time.Minute

var holders = entity.OneRow[pb.CredentialHolder]()

func holder(v *entity.View, _ *pb.NameHolderRequest) (*pb.NameHolderResponse, error) {
	row, _ := holders.Get(v)
	return &pb.NameHolderResponse{UserId: row.GetUserId(), Reserved: row.GetReservedUntil() != 0}, nil
}

// hold decides between two users who have the same name among their credentials: one of them loses it.
// An account that exists wins against one that is only reserved.
func hold(tx *entity.Tx, req *pb.HoldNameRequest) (*pb.HoldNameResponse, error) {
	me, lost := tx.Caller(), &pb.LoseCredentialRequest{Name: req.Name}
	switch old, held := holders.Get(tx); {
	case !held, old.UserId == me.User && !req.Reserve:
	case old.UserId != me.User && (old.UserId == req.Replaces || old.ReservedUntil != 0 && !req.Reserve):
		tx.Tell(entity.User(me.Tenant, old.UserId), lost)
	default:
		if !req.Reserve {
			tx.Tell(me.Ref(), lost)
		}
		return &pb.HoldNameResponse{UserId: old.UserId}, nil
	}
	row := &pb.CredentialHolder{UserId: me.User}
	if req.Reserve {
		row.ReservedUntil = tx.Now().Add(reservedFor).UnixMilli()
	}
	holders.Put(tx, row)
	return &pb.HoldNameResponse{UserId: me.User}, nil
}

func release(tx *entity.Tx, req *pb.ReleaseNameRequest) (*pb.ReleaseNameResponse, error) {
	if row, ok := holders.Get(tx); ok && row.UserId == req.UserId {
		holders.Delete(tx)
	}
	return &pb.ReleaseNameResponse{}, nil
}
