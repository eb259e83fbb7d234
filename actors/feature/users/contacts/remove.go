package contacts

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/actors/user"
)

// removeNumbers deletes the address book entries that req removes, and stores book. It does not refund their lookups.
func removeNumbers(tx *entity.Tx, book *pb.ContactBook, req *pb.ImportContactsRequest) {
	var numbers []string
	var matched []uint64
	for _, digits := range removedDigits(req) {
		key := pb.ImportedContactKey{Number: tx.HashPhone(digits)}
		row, ok := user.AddressBook.Get(tx, key)
		if !ok {
			continue
		}
		if row.UserId != "" {
			matched = append(matched, tx.Person(row.UserId).Number)
		}
		user.AddressBook.Delete(tx, key)
		numbers = append(numbers, key.Number)
	}
	if len(numbers) == 0 {
		return
	}
	adjustCounts(tx, numbers, -1)
	book.Imported -= uint32(len(numbers))
	if book.Imported == 0 {
		book.LookAt = 0
		tx.CancelTimer(nil, &pb.LookUpNumbersRequest{})
	}
	books.Put(tx, proto.CloneOf(book))
	if len(matched) > 0 {
		tx.Continue(&pb.DropUnlistedContactsRequest{Users: matched})
	}
}

// removedDigits returns the valid numbers that req removes and does not also import.
func removedDigits(req *pb.ImportContactsRequest) (removed []uint64) {
	for _, number := range req.RemovedNumbers {
		if digits, ok := phonenumber.ParseIn(number, req.CallingCode); ok {
			removed = append(removed, digits)
		}
	}
	if len(removed) == 0 {
		return nil
	}
	for _, c := range req.Contacts {
		if digits, ok := phonenumber.ParseIn(c.PhoneNumber, req.CallingCode); ok {
			removed = slices.DeleteFunc(removed, func(other uint64) bool { return other == digits })
		}
	}
	return removed
}

// dropUnlisted scans the whole address book first, because a user who changed their number can match two entries.
func dropUnlisted(tx *entity.Tx, req *pb.DropUnlistedContactsRequest) (*pb.DropUnlistedContactsResponse, error) {
	resp := &pb.DropUnlistedContactsResponse{}
	unlisted := slices.Clone(req.Users)
	rows := 0
	for key, row := range user.AddressBook.ScanAfter(tx, nil, pb.ImportedContactKey{Number: req.After}) {
		if row.UserId != "" {
			listed := tx.Person(row.UserId).Number
			unlisted = slices.DeleteFunc(unlisted, func(number uint64) bool { return number == listed })
		}
		rows++
		if rows == pageRows {
			tx.Continue(&pb.DropUnlistedContactsRequest{Users: unlisted, After: key.Number})
			return resp, nil
		}
	}
	dropped := 0
	for _, number := range unlisted {
		key := pb.SavedContactKey{User: number}
		if contact, _ := user.Contacts.Get(tx, key); contact.GetImported() {
			deleteContact(tx, key)
			user.SyncRelation(tx, number)
			dropped++
		}
	}
	if dropped == 0 {
		return resp, nil
	}
	tx.Emit(&pb.ContactChanged{})
	return resp, count(tx, -dropped)
}
