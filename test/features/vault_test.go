package features_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/pb"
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

func TestVault_LimitsAndReleasesParts(t *testing.T) {
	t.Parallel()
	skipIfShort(t)
	s := newServer(t)
	ann := caller(1, "ann")
	put := &pb.PutVaultItemRequest{Name: "backup"}
	for range 4096 {
		put.AddParts = append(put.AddParts, s.uploadImage(ann).GetImage().Media.Ref)
		if len(put.AddParts) == 64 {
			put = &pb.PutVaultItemRequest{Name: put.Name, Version: do[*pb.PutVaultItemResponse](s, ann, "Vault.Put", put).Version}
		}
	}
	parts := do[*pb.VaultEntry](s, ann, "Vault.Get", &pb.GetVaultItemRequest{Name: put.Name}).Parts
	for reason, refs := range map[string][]string{"vault_full": {s.uploadImage(ann).GetImage().Media.Ref}, "field_invalid": parts[:101]} {
		req := &pb.PutVaultItemRequest{Name: put.Name, Version: put.Version, AddParts: refs}
		if _, err := s.Try(ann, "Vault.Put", req); err == nil || err.Reason != reason {
			t.Errorf("Put of %d more parts = %v, want %s", len(refs), err, reason)
		}
	}
	do[*pb.DeleteVaultItemResponse](s, ann, "Vault.Delete", &pb.DeleteVaultItemRequest{Name: put.Name})
	s.Advance(time.Minute)
	if files := do[*pb.ListFilesResponse](s, ann, "Files.List", &pb.ListFilesRequest{}).Files; len(files) != 1 {
		t.Errorf("%d files are left, want only the one that was not added", len(files))
	}
}
