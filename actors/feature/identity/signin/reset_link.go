package signin

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// resetAccess removes every way into the account except a new reset link. The link carries its own expiry.
// An account that a team's provider controls keeps that credential, without which its access would end for good. If
// account recovery has already removed it, the account is released from the provider.
func resetAccess(tx *entity.Tx, req *pb.ResetAccessRequest) (*pb.ResetAccessResponse, error) {
	if err := user.RequireKnown(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if user.ProviderSession(tx) != nil && providerCredential(tx) == nil {
		releaseFromProvider(tx)
	}
	cancelPendingChanges(tx)
	dropFormerAnchor(tx)
	reclaimAccount(tx, &pb.Reclaim{Credential: providerCredential(tx), Unlocks: true})
	own := user.Credentials.Edit(tx)
	own.ResetLink = req.Link
	user.Credentials.Put(tx, own)
	user.ScheduleNotice(tx, &pb.AccountNoticeRequest{Kind: pb.AccountNoticeRequest_ACCESS_RESET})
	return &pb.ResetAccessResponse{}, nil
}

// redeemResetLink also trusts the caller's device, so that the user can add their other credentials at once.
func redeemResetLink(tx *entity.Tx, req *pb.RedeemResetLinkRequest) (*pb.RedeemResetLinkResponse, error) {
	own := user.Credentials.Edit(tx)
	hasNewCredential := slices.ContainsFunc(listed(tx), func(c *pb.Credential) bool { return !same(providerCredential(tx), c) })
	if req.Link == 0 || req.Link != own.ResetLink || hasNewCredential {
		return nil, ErrResetLinkInvalid
	}
	own.ResetLink = 0
	user.Credentials.Put(tx, own)
	add(tx, req.Password, "")
	if !tx.Caller().Repeated {
		setConfirmed(tx)
	}
	return &pb.RedeemResetLinkResponse{}, nil
}
