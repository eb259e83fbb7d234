package features_test

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// readCounter counts the rows that are looked up.
type readCounter struct {
	entity.Reader
	rows int
}

func (r *readCounter) Get(key []byte) ([]byte, bool, error) {
	r.rows++
	return r.Reader.Get(key)
}

func (r *readCounter) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	r.rows++
	return r.Reader.Scan(lower, upper, reverse, yield)
}

// If a number's owner is hidden or has blocked the caller, the number must look unregistered, both in the reply and in
// the amount of work. Adjacent rows are read together, so a number without rows costs two extra reads.
func TestContacts_HiddenNumberLooksUnregistered(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	pol, _ := policy.Profile("dev")
	ann := caller(1, "ann")
	const nobody, quiet, blocks, open = 4915100000000, 4915100000001, 4915100000002, 4915100000003
	for user, number := range map[string]uint64{"quiet": quiet, "blocks": blocks, "open": open} {
		s.signIn(caller(1, user), number)
		audience := pb.Audience_EVERYBODY
		if user == "quiet" {
			audience = pb.Audience_NOBODY
		}
		do[*pb.SetPrivacyResponse](s, caller(1, user), "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FIND_BY_NUMBER, Audience: audience})
	}
	do[*pb.BlockResponse](s, caller(1, "blocks"), "Privacy.Block", &pb.BlockRequest{UserId: "ann"})
	do[*pb.GiveConsentResponse](s, ann, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})

	turn := entity.Env{Now: time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC), Policy: &pol}
	find := func(number uint64) (reply proto.Message, rows int) {
		call, _ := s.Registry.NewCall(s.Registry.ByName("Contacts.Import"), ann, &pb.ImportContactsRequest{
			Contacts: []*pb.PhoneContact{{PhoneNumber: fmt.Sprint("+", number), FirstName: "x"}},
		})
		out, err := s.Call(call)
		if err != nil || out.Err != nil {
			t.Fatal(err, out.Err)
		}
		sealed := out.Tells[0].Call.Req.(*pb.LookUpNumbersRequest).Numbers[0]
		rowsRead := &readCounter{Reader: s.Rows()}
		found := s.Registry.Query(rowsRead, &entity.Call{
			Method: s.Registry.ByName("Contacts.Find"), To: entity.Name(1, sealed), Caller: ann, Req: &pb.FindNumberRequest{Number: sealed},
		}, turn)
		return found.Reply, rowsRead.rows
	}
	want, rows := find(nobody)
	for _, number := range []uint64{quiet, blocks} {
		if got, n := find(number); !proto.Equal(got, want) || n < rows-2 || n > rows {
			t.Errorf("%d: %v after %d rows; a number that nobody has: %v after %d", number, got, n, want, rows)
		}
	}
	if got, _ := find(open); got.(*pb.FindNumberResponse).UserId != "open" {
		t.Errorf("a number that everybody may find leads to %v", got)
	}
}

// signIn connects a device whose token has a phone number.
func (s *server) signIn(c entity.Caller, number uint64) {
	s.T.Helper()
	out, err := s.Call(&entity.Call{
		Method: s.Registry.ByName("Devices.Connect"), To: c.Ref(), Caller: c, Req: &pb.ConnectDeviceRequest{IssuedAt: 100, PhoneNumber: number},
	})
	if err != nil || out.Err != nil {
		s.T.Fatal(err, out.Err)
	}
}

// Repeatedly importing and forgetting contacts must not bypass the limit on phone number lookups.
func TestContacts_NumbersCannotBeEnumerated(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	eve := caller(1, "eve")
	s.signIn(eve, 4915100000000)
	do[*pb.GiveConsentResponse](s, eve, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
	tried := 0
	for next := uint64(4915200000000); ; {
		req := &pb.ImportContactsRequest{}
		for range 500 {
			req.Contacts = append(req.Contacts, &pb.PhoneContact{PhoneNumber: fmt.Sprint("+", next), FirstName: "x"})
			next++
		}
		if _, refused := s.Try(eve, "Contacts.Import", req); refused != nil {
			if refused.Code != entity.TooLarge {
				t.Errorf("after %d numbers: %v", tried, refused)
			}
			break
		}
		tried += len(req.Contacts)
		do[*pb.ForgetContactsResponse](s, eve, "Contacts.Forget", &pb.ForgetContactsRequest{})
	}
	if tried != 2000 {
		t.Errorf("a new account has tried %d numbers, want 2,000", tried)
	}
}

func TestContacts_FindsNameAmongThousand(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	for i := range 1000 {
		s.saveContact(ann, s.SignUp(fmt.Sprint("person", i)))
	}
	if page := do[*pb.SearchNamesResponse](s, ann, "Search.Names", &pb.SearchNamesRequest{Words: "nobody"}); page.Cursor != "" {
		t.Error("the search needs more than one page")
	}
}

func TestContacts_ImportedNumberCreatesContactOnce(t *testing.T) {
	t.Parallel()
	s, kim, eve := newImportedContact(t)
	do[*pb.DeleteAccountResponse](s, eve, "Accounts.Delete", &pb.DeleteAccountRequest{UserId: eve.User})
	again := s.SignUp("leo")
	s.signIn(again, bobsNumber)
	do[*pb.SetPrivacyResponse](s, again, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FIND_BY_NUMBER, Audience: pb.Audience_EVERYBODY})
	s.WaitAndSettle(24 * time.Hour)
	s.signIn(kim, 15550000007) // Signing in looks up kim's imported numbers again.
	s.importBob(kim)
	if got := do[*pb.ListContactsResponse](s, kim, "Contacts.List", &pb.ListContactsRequest{}).Contacts; len(got) != 0 {
		t.Errorf("kim has the contacts %v", got)
	}
}

func TestContacts_AddressBookForgetsRemovedContact(t *testing.T) {
	t.Parallel()
	s, kim, eve := newImportedContact(t)
	do[*pb.RemoveContactResponse](s, kim, "Contacts.Remove", &pb.RemoveContactRequest{UserId: eve.User})
	s.WithView(kim, func(v *entity.View) {
		for _, row := range entity.TableBy[pb.ImportedContactKey]().Scan(v, nil) {
			if row.UserId != "" {
				t.Errorf("her address book has %v", row)
			}
		}
	})
}

var contactActs = []pb.PrivacyAction{pb.PrivacyAction_SEND_MESSAGE, pb.PrivacyAction_INVITE, pb.PrivacyAction_FOLLOW}

func (s *server) openTo(c entity.Caller, audience pb.Audience) {
	for _, act := range contactActs {
		do[*pb.SetPrivacyResponse](s, c, "Privacy.Set", &pb.SetPrivacyRequest{Act: act, Audience: audience})
	}
}

func (s *server) saveContact(by, who entity.Caller) {
	do[*pb.SaveContactResponse](s, by, "Contacts.Save", &pb.SaveContactRequest{UserId: who.User, FirstName: "Leo"})
}

func (s *server) importBob(c entity.Caller) {
	do[*pb.GiveConsentResponse](s, c, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
	do[*pb.ImportContactsResponse](s, c, "Contacts.Import", &pb.ImportContactsRequest{
		Contacts: []*pb.PhoneContact{{PhoneNumber: "+15550000001", FirstName: "Leo"}},
	})
}

// newImportedContact returns a server on which eve became kim's contact through an address book import.
func newImportedContact(t *testing.T) (s *server, kim, eve entity.Caller) {
	s = newServer(t)
	kim, eve = s.SignUp("kim"), s.SignUp("eve")
	s.signIn(eve, bobsNumber)
	do[*pb.SetPrivacyResponse](s, eve, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FIND_BY_NUMBER, Audience: pb.Audience_EVERYBODY})
	s.WaitAndSettle(24 * time.Hour)
	s.importBob(kim)
	if got := do[*pb.ListContactsResponse](s, kim, "Contacts.List", &pb.ListContactsRequest{}).Contacts; len(got) != 1 {
		t.Fatalf("kim has the contacts %v, want eve", got)
	}
	return s, kim, eve
}
