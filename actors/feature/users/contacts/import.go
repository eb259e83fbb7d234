package contacts

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

const day = 24 * time.Hour

var (
	maxLookups = policy.NewInt("max_contact_lookups", 20_000, policy.Setting[int]{Unit: "numbers", Min: 0, Max: 1_000_000,
		Profiles: map[string]int{"embedded": 0},
		About: "limits the phone numbers that a user can look up in 10 days, to prevent enumeration. The default allows four full address " +
			"books."})
	maxFirstLookups = policy.NewInt("max_first_contact_lookups", 2_000, policy.Setting[int]{Unit: "numbers", Min: 0, Max: 1_000_000,
		Profiles: map[string]int{"embedded": 0},
		About: "limits the phone numbers that an account can look up in its first 7 days, to prevent enumeration with throwaway accounts. The " +
			"default is larger than most address books."})
	lookupInterval = policy.NewDuration("contact_search_interval", 12*time.Hour, policy.Setting[time.Duration]{Min: time.Minute, Max: 30 * day,
		About: "is the time between retries of a user's unmatched contacts. Retries pause after 30 days of inactivity. " +
			"A retry costs less than 0.1 ms of CPU time per unmatched contact."})
)

const (
	// maxImported limits the contacts in one request, to about 60 KB of JSON.
	maxImported = 500
	// lookupWindow is the period of max_contact_lookups. Accounts younger than firstDays are also subject
	// to max_first_contact_lookups.
	lookupWindow = 10 * day
	firstDays    = 7 * day
	// pageRows limits the rows that one Step reads, and pageNumbers limits the phone numbers that it looks
	// up, so that a long list does not delay other calls. Both fit within any policy's limits.
	pageRows    = 400
	pageNumbers = 100
	// pageCleared limits the contacts that one Step deletes. Each costs one tell and up to 30 rows.
	pageCleared = 50
	// retryIdleLimit is how long retries continue after the account was last used.
	retryIdleLimit = 30 * day
	// newAccountAge is how long after signing up a user is announced as having joined. An older account that
	// becomes discoverable is added to the contacts without a notice.
	newAccountAge = 30 * day
)

// hasAddressBook reports whether the user has an address book that is not being deleted.
func hasAddressBook(v entity.Viewer) bool {
	book, _ := books.Get(v)
	return book.GetImported() > 0 && !book.Clearing
}

// importAll stores address book entries. New numbers are looked up in a later Step, so that neither the
// response nor its timing reveals which numbers are registered.
func importAll(tx *entity.Tx, req *pb.ImportContactsRequest) (*pb.ImportContactsResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	book := books.Edit(tx)
	switch {
	case !user.Consented(tx, user.ImportContacts):
		return nil, errContactsConsentRequired
	case len(req.Contacts) > maxImported:
		return nil, entity.ErrTooManyItems.With("contacts", maxImported)
	case len(req.RemovedNumbers) > pageCleared:
		return nil, entity.ErrTooManyItems.With("removed_numbers", pageCleared)
	case req.CallingCode != 0 && !phonenumber.IsCallingCode(req.CallingCode):
		return nil, errInvalidCallingCode
	case book.Clearing:
		return nil, errContactsBeingDeleted
	}
	removeNumbers(tx, book, req)
	var fresh []string
	resp := &pb.ImportContactsResponse{}
	freshDigits := map[uint64]bool{}
	for _, c := range req.Contacts {
		digits, ok := phonenumber.ParseIn(c.PhoneNumber, req.CallingCode)
		if !ok {
			resp.Skipped++
			continue
		}
		if err := validateNames(tx, c.FirstName, c.LastName); err != nil {
			return nil, err
		}
		key := pb.ImportedContactKey{Number: tx.HashPhone(digits)}
		row := user.AddressBook.Edit(tx, key)
		if !user.AddressBook.Has(tx, key) {
			fresh = append(fresh, key.Number)
			freshDigits[digits] = true
		}
		row.FirstName, row.LastName = c.FirstName, c.LastName
		user.AddressBook.Put(tx, key, row)
		rename(tx, row)
	}
	if len(fresh) == 0 {
		return resp, nil
	}
	if err := chargeLookups(tx, book, len(fresh)); err != nil {
		return nil, err
	}
	reportScraping(tx, freshDigits, int(book.Lookups))
	if book.LookAt <= tx.Now().UnixMilli() {
		scheduleRetry(tx, book)
	}
	books.Put(tx, book)
	for page := range slices.Chunk(fresh, pageNumbers) {
		tx.Continue(&pb.LookUpNumbersRequest{Numbers: page})
	}
	adjustCounts(tx, fresh, 1)
	return resp, nil
}

// scheduleRetry sets the timer that looks up the unmatched numbers again. The caller must store book.
//
// A reverse index from each number to its importers would be faster. But it would record who knows people without
// an account, and deleting an address book would take one tell per number.
func scheduleRetry(tx *entity.Tx, book *pb.ContactBook) {
	at := tx.Now().Add(lookupInterval.Of(tx))
	book.LookAt = at.UnixMilli()
	tx.TellAt(nil, at, &pb.LookUpNumbersRequest{})
}

func isIdle(v entity.Viewer) bool {
	account, _ := user.Accounts.Get(v)
	return v.Now().Sub(time.UnixMilli(max(account.GetUsedAt(), account.GetClaimedAt()))).Abs() > retryIdleLimit
}

// chargeLookups counts new numbers toward the lookup and import limits. Contacts.Forget does not refund
// lookups.
func chargeLookups(tx *entity.Tx, book *pb.ContactBook, fresh int) error {
	account, _ := user.Accounts.Get(tx)
	most := maxLookups.Of(tx)
	age := tx.Now().Sub(time.UnixMilli(account.GetCreatedAt()))
	if age < firstDays {
		most = min(most, maxFirstLookups.Of(tx))
	}
	if began := tx.Now().Sub(time.UnixMilli(book.LookupsSince)); began < 0 || began >= lookupWindow {
		book.Lookups = 0
		book.LookupsSince = tx.Now().UnixMilli()
	}
	book.Lookups += uint32(fresh)
	book.Imported += uint32(fresh)
	switch stored := maxContacts.Of(tx); {
	case int(book.Lookups) > most:
		return errTooManyContactLookups
	case int(book.Imported) > stored:
		return errTooManyImportedContacts.With(stored)
	}
	return nil
}

// lookUp matches one page of numbers to users. The user may have withdrawn consent or deleted the address
// book since the call was queued.
func lookUp(tx *entity.Tx, req *pb.LookUpNumbersRequest) (*pb.LookUpNumbersResponse, error) {
	resp := &pb.LookUpNumbersResponse{}
	if !user.Consented(tx, user.ImportContacts) || !hasAddressBook(tx) {
		return resp, nil
	}
	if req.Numbers == nil && req.After == "" && !isIdle(tx) {
		book := books.Edit(tx)
		scheduleRetry(tx, book)
		books.Put(tx, book)
	}
	numbers := req.Numbers
	next := ""
	if numbers == nil {
		numbers, next = unmatchedNumbers(tx, req.After)
	}
	own, _ := ownNumber.Get(tx)
	each := make([]*pb.FindNumberRequest, 0, len(numbers))
	for _, number := range numbers {
		each = append(each, &pb.FindNumberRequest{Number: number, OwnNumber: own.GetNumber()})
	}
	found := false
	for i, one := range entity.AskAll[*pb.FindNumberResponse](tx, each) {
		if one.Err == nil && one.Reply.UserId != "" { // Failed lookups are retried in the next search.
			found = addMatch(tx, numbers[i], one.Reply.UserId, req.Numbers == nil && one.Reply.NewAccount) || found
		}
	}
	if found {
		tx.Emit(&pb.ContactChanged{})
	}
	if next != "" {
		tx.Continue(&pb.LookUpNumbersRequest{After: next})
	}
	return resp, nil
}

// unmatchedNumbers returns the next page of unmatched numbers and a cursor, which is empty after the last
// page.
func unmatchedNumbers(v entity.Viewer, after string) (numbers []string, next string) {
	rows := 0
	for key, row := range user.AddressBook.ScanAfter(v, nil, pb.ImportedContactKey{Number: after}) {
		if row.UserId == "" && !row.Spent {
			numbers = append(numbers, key.Number)
		}
		rows++
		if rows == pageRows || len(numbers) == pageNumbers {
			return numbers, key.Number
		}
	}
	return numbers, ""
}

// addMatch adds a matched user to the contacts, and reports whether the list changed. joined is true if a
// retry found a new account.
func addMatch(tx *entity.Tx, number, id string, joined bool) bool {
	key := pb.ImportedContactKey{Number: number}
	row := user.AddressBook.Edit(tx, key)
	if !user.AddressBook.Has(tx, key) || row.Spent || row.UserId == id || id == tx.Caller().User {
		return false
	}
	row.UserId = id
	user.AddressBook.Put(tx, key, row)
	contact := pb.SavedContactKey{User: entity.UserNumber(tx.Self().Tenant, id)}
	if user.Contacts.Has(tx, contact) || count(tx, 1) != nil { // Already a contact, or the list is full.
		return false
	}
	user.Contacts.Put(tx, contact, &pb.SavedContact{
		UserId: id, FirstName: row.FirstName, LastName: row.LastName, At: tx.Now().UnixMilli(), Imported: true, Newcomer: joined,
	})
	if joined {
		user.AddPersonNotice(tx, pb.PersonNotice_CONTACT_JOINED, tx.Person(id))
	}
	user.SyncRelation(tx, contact.User)
	return true
}

// unlinkContact clears the address book entries that matched an erased or removed contact. They are never
// matched again, because the number's next account could belong to a blocked user or a stranger.
func unlinkContact(tx *entity.Tx, req *pb.UnlinkContactRequest) (*pb.UnlinkContactResponse, error) {
	rows := 0
	for key, row := range user.AddressBook.ScanAfter(tx, nil, pb.ImportedContactKey{Number: req.After}) {
		if row.UserId != "" && tx.Person(row.UserId).Number == req.User {
			user.AddressBook.Put(tx, key, &pb.ImportedContact{FirstName: row.FirstName, LastName: row.LastName, Spent: true})
		}
		rows++
		if rows == pageRows {
			tx.Continue(&pb.UnlinkContactRequest{User: req.User, After: key.Number})
			break
		}
	}
	return &pb.UnlinkContactResponse{}, nil
}

// rename copies an address book entry's name to the matched contact, unless the user named the contact
// manually.
func rename(tx *entity.Tx, row *pb.ImportedContact) {
	if row.UserId == "" {
		return
	}
	key := pb.SavedContactKey{User: entity.UserNumber(tx.Self().Tenant, row.UserId)}
	contact := user.Contacts.Edit(tx, key)
	if !contact.Imported || contact.FirstName == row.FirstName && contact.LastName == row.LastName {
		return
	}
	contact.FirstName, contact.LastName = row.FirstName, row.LastName
	user.Contacts.Put(tx, key, contact)
	tx.Emit(&pb.ContactChanged{UserId: row.UserId})
}

func forget(tx *entity.Tx, _ *pb.ForgetContactsRequest) (*pb.ForgetContactsResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	forgetAll(tx)
	return &pb.ForgetContactsResponse{}, nil
}

func onConsentWithdrawn(tx *entity.Tx, e *pb.ConsentWithdrawn) error {
	if e.Purpose == user.ImportContacts.Name {
		forgetAll(tx)
	}
	return nil
}

// forgetAll starts deleting the address book and the contacts that were added from it.
func forgetAll(tx *entity.Tx) {
	book := books.Edit(tx)
	if book.Imported == 0 || book.Clearing {
		return
	}
	book.LookAt = 0
	book.Clearing = true
	books.Put(tx, book)
	tx.CancelTimer(nil, &pb.LookUpNumbersRequest{})
	tx.Continue(&pb.ClearContactsRequest{})
}

// deleteEntries deletes one page of the address book and lowers the counters of its numbers. It returns
// false if the book was already empty.
func deleteEntries(tx *entity.Tx) bool {
	var numbers []string
	for key := range user.AddressBook.Scan(tx, nil) {
		user.AddressBook.Delete(tx, key)
		numbers = append(numbers, key.Number)
		if len(numbers) == pageNumbers {
			break
		}
	}
	if numbers == nil {
		return false
	}
	adjustCounts(tx, numbers, -1)
	book := books.Edit(tx)
	book.Imported -= uint32(len(numbers))
	books.Put(tx, book)
	return true
}

// beforeEraseAccountPage deletes one page of an erased user's address book. Erasure continues until the
// book is empty.
func beforeEraseAccountPage(tx *entity.Tx, _ *pb.EraseAccountPageRequest) error {
	if user.IsErased(tx) {
		deleteEntries(tx)
	}
	return nil
}

// clear deletes one page of the address book or, once that is empty, of the imported contacts. Imports are
// rejected until the last page is done.
func clear(tx *entity.Tx, req *pb.ClearContactsRequest) (*pb.ClearContactsResponse, error) {
	if deleteEntries(tx) {
		tx.Continue(req)
		return &pb.ClearContactsResponse{}, nil
	}
	var gone []pb.SavedContactKey
	rows := 0
	last := uint64(0)
	for key, contact := range user.Contacts.ScanAfter(tx, nil, pb.SavedContactKey{User: req.After}) {
		if contact.Imported {
			gone = append(gone, key)
		}
		rows++
		if rows == pageRows || len(gone) == pageCleared {
			last = key.User
			break
		}
	}
	for _, key := range gone {
		deleteContact(tx, key)
		user.SyncRelation(tx, key.User)
	}
	if err := count(tx, -len(gone)); err != nil {
		return nil, err
	}
	if last != 0 {
		tx.Continue(&pb.ClearContactsRequest{After: last})
		return &pb.ClearContactsResponse{}, nil
	}
	book := books.Edit(tx)
	book.Clearing = false
	books.Put(tx, book)
	tx.Emit(&pb.ContactChanged{})
	return &pb.ClearContactsResponse{}, nil
}
