// Package contacts implements private contact lists and contact discovery by phone number.
//
// import.go stores a user's address book and periodically looks up its unmatched numbers. numbers.go
// maps phone numbers to users and applies their privacy rules. invite.go counts the address books that
// contain each number.
package contacts

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Contacts service and its hooks.
var Feature = entity.Feature{Name: "contacts", Parts: []entity.Part{
	entity.Command(save),
	entity.Command(remove),
	entity.Query(list),
	entity.Before(beforeForgetRelation),
	entity.Verify(pb.Kind_USER, check),

	entity.Command(importAll),
	entity.Command(lookUp),
	entity.Command(unlinkContact),
	entity.Command(dropUnlisted),
	entity.Command(forget),
	entity.After(onConsentWithdrawn),
	entity.Command(clear),
	entity.Before(beforeEraseAccountPage),

	entity.Query(listInvitable),
	entity.Command(countImports),
	entity.Query(getImportCounts),

	entity.Before(beforeConnectDevice),
	entity.After(onCredentialsChanged),
	entity.Before(beforeChangeProfile),
	entity.Command(claimNumber),
	entity.Command(numberLost),
	entity.After(onAccountErased),
	entity.Query(find),
	entity.Query(mayFind),
	entity.Query(ownsNumber),
}}

var maxContacts = policy.NewInt("max_contacts", 5000, policy.Setting[int]{Unit: "people", Min: 1, Max: 100_000,
	About: "limits the number of contacts per user. The default is larger than almost any address book."})

var books = entity.OneRow[pb.ContactBook]()

func save(tx *entity.Tx, req *pb.SaveContactRequest) (*pb.SaveContactResponse, error) {
	other, err := user.RequireOther(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := validateNames(tx, req.FirstName, req.LastName); err != nil {
		return nil, err
	}
	key := pb.SavedContactKey{User: other.Number}
	old, had := user.Contacts.Get(tx, key)
	if had && old.UserId == req.UserId && old.FirstName == req.FirstName && old.LastName == req.LastName {
		return &pb.SaveContactResponse{}, nil
	}
	if !had {
		if err := count(tx, 1); err != nil {
			return nil, err
		}
	}
	user.Contacts.Put(tx, key, &pb.SavedContact{
		UserId: req.UserId, FirstName: req.FirstName, LastName: req.LastName, At: tx.Now().UnixMilli(),
	})
	user.SyncRelation(tx, other.Number)
	tx.Emit(&pb.ContactChanged{UserId: req.UserId})
	return &pb.SaveContactResponse{}, nil
}

func validateNames(tx *entity.Tx, first, last string) error {
	if first == "" && last == "" {
		return errContactNameRequired
	}
	return user.ValidateNames(tx, first, last)
}

func remove(tx *entity.Tx, req *pb.RemoveContactRequest) (*pb.RemoveContactResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	other, err := user.RequireOther(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	key := pb.SavedContactKey{User: other.Number}
	if old, _ := user.Contacts.Get(tx, key); old.GetUserId() != req.UserId {
		return &pb.RemoveContactResponse{}, nil
	}
	deleteContact(tx, key)
	user.SyncRelation(tx, other.Number)
	tx.Emit(&pb.ContactChanged{UserId: req.UserId})
	unlink(tx, other.Number)
	return &pb.RemoveContactResponse{}, count(tx, -1)
}

// beforeForgetRelation removes an erased user from the contacts.
func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	key := pb.SavedContactKey{User: req.User}
	if !user.Contacts.Has(tx, key) {
		return nil
	}
	deleteContact(tx, key)
	tx.Emit(&pb.ContactChanged{})
	unlink(tx, req.User)
	return count(tx, -1)
}

// deleteContact deletes a contact, and the notice that they joined.
func deleteContact(tx *entity.Tx, key pb.SavedContactKey) {
	user.Contacts.Delete(tx, key)
	user.RemovePersonNotice(tx, pb.PersonNotice_CONTACT_JOINED, key.User)
}

// unlink removes a former contact's user ID from the address book, where a later erasure of that user
// would miss it.
func unlink(tx *entity.Tx, who uint64) {
	if book, _ := books.Get(tx); book.GetImported() > 0 {
		tx.Continue(&pb.UnlinkContactRequest{User: who})
	}
}

// count adjusts the contact counter. It returns an error if the result would exceed max_contacts.
func count(tx *entity.Tx, by int) error {
	book := books.Edit(tx)
	n := int(book.Contacts) + by
	most := maxContacts.Of(tx)
	if by > 0 && n > most {
		return errTooManyContacts.With(most)
	}
	book.Contacts = uint32(n)
	books.Put(tx, book)
	return nil
}

func list(v *entity.View, req *pb.ListContactsRequest) (*pb.ListContactsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListContactsResponse{}
	resp.Contacts, resp.Cursor = entity.TakePage(
		user.Contacts.ScanAfter(v, nil, pb.SavedContactKey{User: after}),
		limit,
		func(k pb.SavedContactKey) uint64 { return k.User },
	)
	return resp, nil
}

// check verifies the contact counters, and that no imported data remains without consent.
func check(v *entity.View, report func(sentence string)) {
	book, _ := books.Get(v)
	n, found := 0, 0
	for _, contact := range user.Contacts.Scan(v, nil) {
		n++
		if contact.Imported {
			found++
		}
	}
	entries := user.AddressBook.Count(v, nil)
	if int(book.GetContacts()) != n || int(book.GetImported()) != entries {
		report("the contact counters do not match the stored contacts")
	}
	last := user.LastConsent(v, user.ImportContacts.Name)
	if !last.GetGiven() && !book.GetClearing() && found+entries > 0 {
		report("imported contacts are stored without the user's consent")
	}
}
