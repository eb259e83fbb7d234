// Package staff manages the roles of the users who review cases for a tenant.
package staff

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Feature implements the Staff service.
var Feature = entity.Feature{Name: "staff", Parts: []entity.Part{
	entity.Command(grant),
	entity.Query(roles),
}}

var members = entity.OneRow[pb.StaffMember]()

func grant(tx *entity.Tx, req *pb.GrantStaffRolesRequest) (*pb.GrantStaffRolesResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	members.Put(tx, &pb.StaffMember{Roles: req.Roles})
	return &pb.GrantStaffRolesResponse{}, nil
}

func roles(v *entity.View, _ *pb.StaffRolesRequest) (*pb.StaffRolesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	if v.Caller().Key() != "" || user.IsSuspended(v) {
		return &pb.StaffRolesResponse{}, nil
	}
	return &pb.StaffRolesResponse{Roles: members.Edit(v).Roles}, nil
}
