package signin

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// An owner who cannot recover their account signs up again and contacts support. Privacy staff then move the
// new account's login name to the lost account. Signing up has verified that name, so staff never handle an
// address or a secret.
//
// It also needs neither an anonymous support form nor a recovery secret.
func restoreAccessOutcome() trust.Outcome {
	return trust.Outcome{
		Kinds: []pb.Case_Kind{pb.Case_RIGHTS},
		Offered: func(v entity.Viewer, c *pb.Case) bool {
			return !c.AboutErased && entity.AskOptional[*pb.HasLoginNameResponse](v, &pb.HasLoginNameRequest{UserId: c.About}).GetYes()
		},
		NeedsApproval: func(entity.Viewer, *pb.Case) bool { return true },
		Validate: func(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
			if _, err := user.RequireOther(tx, d.LostUserId); err != nil {
				return err
			}
			if d.LostUserId == c.About {
				return entity.ErrFieldInvalid.With("lost_user_id", "must differ from the requester's new account")
			}
			_, err := entity.Ask[*pb.GetUserResponse](tx, &pb.GetUserRequest{UserId: d.LostUserId})
			return err
		},
		Apply: func(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
			trust.Audit(tx, "account.restore", &pb.Case{Id: c.Id, Kind: c.Kind, Queue: c.Queue, About: d.LostUserId})
			tx.Tell(tx.Person(c.About).Ref(), &pb.MoveLoginNameRequest{To: d.LostUserId})
			return nil
		},
	}
}

func hasLoginName(v *entity.View, _ *pb.HasLoginNameRequest) (*pb.HasLoginNameResponse, error) {
	return &pb.HasLoginNameResponse{Yes: oldestName(v) != nil}, nil
}

// moveLoginName runs on the new account. Its devices stay signed in, so that the owner can read the answer.
func moveLoginName(tx *entity.Tx, req *pb.MoveLoginNameRequest) (*pb.MoveLoginNameResponse, error) {
	if name := oldestName(tx); name != nil {
		drop(tx, name)
		tx.Tell(tx.Person(req.To).Ref(), &pb.RestoreAccessRequest{Credential: name, From: user.Accounts.Edit(tx).UserId})
	}
	return &pb.MoveLoginNameResponse{}, nil
}

// restoreAccess runs on the lost account.
func restoreAccess(tx *entity.Tx, req *pb.RestoreAccessRequest) (*pb.RestoreAccessResponse, error) {
	account := user.Accounts.Edit(tx)
	// A phone number cannot sign in to a dormant account.
	account.UsedAt = tx.Now().Truncate(day).UnixMilli()
	account.IdleSince = 0
	user.Accounts.Put(tx, account)
	cancelPendingChanges(tx)
	dropFormerAnchor(tx)
	add(tx, req.Credential, req.From)
	reclaimAccount(tx, &pb.Reclaim{Credential: req.Credential, Unlocks: true})
	return &pb.RestoreAccessResponse{}, nil
}
