package features_test

import (
	"bytes"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Existing stores have a tenant's own account under a key that is only the tenant's number.
func TestRefunds_AccountKeyedByTenantAlone(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ledger := entity.Ref{Tenant: 1, Kind: pb.Kind_NAME, ID: 1}
	call := func(method string, req proto.Message) proto.Message {
		t.Helper()
		out, err := s.Call(&entity.Call{Method: s.Registry.ByName(method), To: ledger, Caller: moderator, Req: req})
		if err != nil || out.Err != nil {
			t.Fatalf("%s: %v, %v", method, err, out.Err)
		}
		return out.Reply
	}
	save := func(bot uint64) {
		account := &pb.BillingAccount{Tenant: 7, Bot: bot, Key: &pb.ProviderKey{Key: "sk"}}
		call("Refunds.SaveAccount", &pb.SaveBillingAccountRequest{Ledger: ledger.ID, Account: account})
	}
	wantBots := func(from uint64, want ...uint64) {
		t.Helper()
		var got []uint64
		page := call("Refunds.ListAccounts", &pb.ListBillingAccountsRequest{Ledger: ledger.ID, From: 7, FromBot: from})
		for _, a := range page.(*pb.ListBillingAccountsResponse).Accounts {
			got = append(got, a.Bot)
		}
		if !slices.Equal(got, want) {
			t.Errorf("the bots of the accounts from %d are %v, want %v", from, got, want)
		}
	}
	save(0)
	tenant := pb.Key(nil).U32(7)
	var writes []entity.Write
	err := s.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		if table, _ := s.Registry.TableOf(key); table == "BillingAccount" {
			key = bytes.Clone(key)
			short := key[:bytes.LastIndex(key, tenant)+len(tenant)]
			writes = append(writes, entity.Write{Key: key}, entity.Write{Key: short, Val: val})
		}
		return true
	})
	if err != nil || len(writes) != 2 {
		t.Fatalf("got %d rows and the error %v, want one row", len(writes)/2, err)
	}
	s.Rows().Commit(writes)

	wantBots(0, 0)
	for _, bot := range []uint64{256, 0, 9} {
		save(bot)
	}
	wantBots(0, 0, 9, 256)
	wantBots(10, 256)
	call("Refunds.DeleteAccount", &pb.DeleteBillingAccountRequest{Ledger: ledger.ID, Tenant: 7})
	wantBots(0, 9, 256)
}
