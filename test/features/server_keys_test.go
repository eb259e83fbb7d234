package features_test

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// The audit log leaves it to the console to record the actions under this name.
func TestServerKeys_CannotTakeTheOperatorsName(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	out, err := s.Call(&entity.Call{
		Method: s.Registry.ByName("ServerKeys.Create"),
		To:     entity.TenantRef(1),
		Caller: entity.Caller{Tenant: 1},
		Req:    &pb.CreateKeyRequest{Key: &pb.ServerKey{Name: trust.OperatorKeyName, Hash: []byte("hash")}},
	})
	if err != nil || out.Err == nil || out.Err.Code != entity.Invalid {
		t.Errorf("ServerKeys.Create = %v, %v, want an invalid name", out.Err, err)
	}
}
