// Package backend implements server keys and user administration for an app's backend. Other uses
// of a key are declared by the method options as_user and as_tenant, which package httpapi checks.
package backend

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature registers the Users and Keys services. Users.Create is in the profiles feature, because it sets a profile.
var Feature = entity.Feature{Name: "backend", Parts: []entity.Part{
	entity.Query(get),
	entity.Command(suspend),
	entity.Command(reinstate),
	entity.Command(actAs),
	entity.Command(setMetadata),

	entity.Command(createKey),
	entity.Command(revokeKey),
	entity.Query(listKeys),
}}

// existing returns a copy of the user's account. It fails if the user was never created, even if other
// users have referred to the ID.
func existing(v entity.Viewer, id string) (*pb.Account, error) {
	account := user.Accounts.Edit(v)
	if account.CreatedAt == 0 && !user.Bots.Has(v) {
		return nil, user.ErrNotFound.With(id)
	}
	return account, user.RequireKnown(v, id)
}

func get(v *entity.View, req *pb.GetUserRequest) (*pb.GetUserResponse, error) {
	account, err := existing(v, req.UserId)
	if err != nil {
		return nil, err
	}
	profile := user.Profiles.Edit(v)
	return &pb.GetUserResponse{
		FirstName: profile.FirstName, LastName: profile.LastName, Avatar: profile.Avatar, CustomFields: profile.CustomFields,
		Metadata:  metadata.Edit(v).Attributes,
		CreatedAt: account.CreatedAt, Online: v.Online(), SuspendedFor: account.SuspendedFor,
	}, nil
}

func suspend(tx *entity.Tx, req *pb.SuspendUserRequest) (*pb.SuspendUserResponse, error) {
	if err := user.ValidateReason(req.Reason); err != nil {
		return nil, err
	}
	if _, err := existing(tx, req.UserId); err != nil {
		return nil, err
	}
	trust.Suspend(tx, req.Reason)
	return &pb.SuspendUserResponse{}, nil
}

func reinstate(tx *entity.Tx, req *pb.ReinstateUserRequest) (*pb.ReinstateUserResponse, error) {
	if _, err := existing(tx, req.UserId); err != nil {
		return nil, err
	}
	trust.LiftSanctions(tx, trust.IsActiveSuspension)
	return &pb.ReinstateUserResponse{}, nil
}

// actAs logs a server key's call. Entries are deduplicated per key, method and hour, so most calls write
// nothing.
func actAs(tx *entity.Tx, req *pb.ActAsUserRequest) (*pb.ActAsUserResponse, error) {
	if _, err := existing(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_APP_ACTED, Detail: req.Method, At: tx.Now().Truncate(time.Hour).UnixMilli()})
	return &pb.ActAsUserResponse{Required: user.Required(tx).Proto(), Limited: user.IsLimited(tx)}, nil
}
