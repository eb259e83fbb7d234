package cluster

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// appDataContract is the contract that added an app's own data to the commands of contract 1.
const appDataContract = 2

// awaitsUpgrade reports whether a cluster with the given contract must reject a call.
func awaitsUpgrade(call *entity.Call, contract uint32) bool {
	return call.Since() > contract || contract < appDataContract && hasAppData(call.Req)
}

// hasAppData reports whether req sets a field that a leader of contract 1 would drop, while it reports success.
func hasAppData(req proto.Message) bool {
	switch req := req.(type) {
	case *pb.CreateUserRequest:
		return req.FirstName != nil || req.LastName != nil || req.Avatar != nil || len(req.CustomFields) > 0
	case *pb.ChangeProfileRequest:
		return len(req.CustomFields) > 0
	case *pb.SendRequest:
		return req.Push != nil
	case interface{ GetDetails() *pb.ChatDetails }:
		details := req.GetDetails()
		return details != nil && details.CustomType != nil
	}
	return false
}
