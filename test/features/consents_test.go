package features_test

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/test/featuretest"
)

// A feature that imports data in several requests asks for the consent in each of them, and
// deletes everything in the step in which the consent is withdrawn.
func TestConsents_WithdrawalDuringImport(t *testing.T) {
	t.Parallel()
	imported := entity.OneRow[pb.Profile]()
	imports := entity.Feature{Name: "imports", Parts: []entity.Part{
		entity.Before(func(tx *entity.Tx, _ *pb.ChangeProfileRequest) error {
			if !user.Consented(tx, user.ImportContacts) {
				return &entity.Error{Code: entity.Denied, Msg: "not agreed"}
			}
			return nil
		}),
		entity.After(func(tx *entity.Tx, e *pb.ConsentWithdrawn) error {
			if e.Purpose == user.ImportContacts.Name {
				imported.Delete(tx)
			}
			return nil
		}),
	}}
	reg, err := entity.New(append([]entity.Feature{imports}, feature.All...)...)
	if err != nil {
		t.Fatal(err)
	}
	s := &server{featuretest.NewServer(t, reg)}
	alice := caller(1, "alice")
	page := func() *entity.Error {
		name := "bob"
		_, refused := s.Try(alice, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &name})
		return refused
	}
	has := func() string {
		return do[*pb.GetPeopleResponse](s, alice, "People.Get", &pb.GetPeopleRequest{UserIds: []string{"alice"}}).People[0].FirstName
	}
	if page() == nil {
		t.Error("data was stored without a consent")
	}
	do[*pb.GiveConsentResponse](s, alice, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
	if refused := page(); refused != nil || has() != "bob" {
		t.Errorf("with a consent: %v, stored %q", refused, has())
	}
	do[*pb.WithdrawConsentResponse](s, alice, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "contacts"})
	if got := has(); got != "" {
		t.Errorf("%q is still stored", got)
	}
	if page() == nil || has() != "" {
		t.Error("the import went on after the consent was withdrawn")
	}
}

// A user must be able to withdraw consent even when the consent ledger is full.
func TestConsents_WithdrawalIgnoresLedgerLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	for n := 0; ; n++ {
		_, refused := s.Try(alice, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
		if refused != nil {
			if refused.Code != entity.TooLarge || n < 100 {
				t.Errorf("after %d times: %v", n, refused)
			}
			break
		}
		do[*pb.WithdrawConsentResponse](s, alice, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "contacts"})
	}
	for _, c := range do[*pb.ListConsentsResponse](s, alice, "Consents.List", &pb.ListConsentsRequest{}).Consents {
		if c.Given {
			t.Errorf("%s is still given", c.Purpose)
		}
	}
}
