package features_test

import (
	"fmt"
	"testing"

	"kith/actors/pb"
)

func TestVault_LimitsItems(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := caller(1, "ann")
	var last *pb.PutVaultItemRequest
	for i := range 64 {
		last = &pb.PutVaultItemRequest{Name: fmt.Sprint("passport/", i), Data: make([]byte, 16<<10)}
		last = &pb.PutVaultItemRequest{Name: last.Name, Version: do[*pb.PutVaultItemResponse](s, ann, "Vault.Put", last).Version}
	}
	if _, err := s.Try(ann, "Vault.Put", &pb.PutVaultItemRequest{Name: "link"}); err == nil || err.Reason != "vault_full" {
		t.Errorf("Put of item 65 = %v, want vault_full", err)
	}
	do[*pb.PutVaultItemResponse](s, ann, "Vault.Put", last) // An existing item can still be replaced.
}
