package contacts

import (
	"maps"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Each imported number has a counter of the address books that contain it. Registered numbers are
// counted too, so that a hidden user is indistinguishable from an unregistered number.

var importCounts = entity.TableBy[pb.ImportCountKey]()

// byCounterShard groups hashed numbers by the entity that counts them. There are only 16 such entities,
// one per first hex digit, so that a whole page of numbers takes at most 16 calls.
func byCounterShard(numbers []string) (shards []string, groups map[string][]string) {
	groups = map[string][]string{}
	for _, number := range numbers {
		shard := "import counts " + number[1:2]
		groups[shard] = append(groups[shard], number)
	}
	return slices.Sorted(maps.Keys(groups)), groups
}

// adjustCounts adds delta to the counter of each number.
func adjustCounts(tx *entity.Tx, numbers []string, delta int32) {
	shards, groups := byCounterShard(numbers)
	for _, shard := range shards {
		tx.Tell(entity.Name(tx.Self().Tenant, shard), &pb.CountImportsRequest{Numbers: groups[shard], Delta: delta})
	}
}

func countImports(tx *entity.Tx, req *pb.CountImportsRequest) (*pb.CountImportsResponse, error) {
	for _, number := range req.Numbers {
		key := pb.ImportCountKey{Number: number}
		row := importCounts.Edit(tx, key)
		row.Count += req.Delta
		if row.Count > 0 {
			importCounts.Put(tx, key, row)
		} else {
			importCounts.Delete(tx, key)
		}
	}
	return &pb.CountImportsResponse{}, nil
}

func getImportCounts(v *entity.View, req *pb.GetImportCountsRequest) (*pb.GetImportCountsResponse, error) {
	resp := &pb.GetImportCountsResponse{}
	for _, number := range req.Numbers {
		row, _ := importCounts.Get(v, pb.ImportCountKey{Number: number})
		resp.Counts = append(resp.Counts, row.GetCount())
	}
	return resp, nil
}

func listInvitable(v *entity.View, req *pb.ListInvitableRequest) (*pb.ListInvitableResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	if !isCursor(req.Cursor) {
		return nil, entity.ErrFieldInvalid.With("cursor", "must be the cursor of the previous page")
	}
	if !hasAddressBook(v) {
		return &pb.ListInvitableResponse{}, nil
	}
	numbers, next := unmatchedNumbers(v, req.Cursor)
	own, _ := ownNumber.Get(v)
	shards, groups := byCounterShard(slices.DeleteFunc(numbers, func(n string) bool { return n == own.GetNumber() }))
	asks := make([]*pb.GetImportCountsRequest, len(shards))
	for i, shard := range shards {
		asks[i] = &pb.GetImportCountsRequest{Shard: shard, Numbers: groups[shard]}
	}
	resp := &pb.ListInvitableResponse{Cursor: next}
	for i, answer := range entity.AskAll[*pb.GetImportCountsResponse](v, asks) {
		if answer.Err != nil {
			return nil, answer.Err
		}
		for j, number := range asks[i].Numbers {
			row, _ := user.AddressBook.Get(v, pb.ImportedContactKey{Number: number})
			resp.Contacts = append(resp.Contacts, &pb.InvitableContact{
				FirstName: row.FirstName, LastName: row.LastName, MinContacts: coarse(answer.Reply.Counts[j] - 1), // Excludes the caller.
			})
		}
	}
	return resp, nil
}

// isCursor reports whether s is empty or could be a hashed number.
func isCursor(s string) bool { return strings.Trim(s, "+0123456789abcdef") == "" }

// coarse rounds a count down to 0, 3, 6 or 11, so that it does not reveal one user's address book.
func coarse(count int32) uint32 {
	for _, floor := range []int32{11, 6, 3} {
		if count >= floor {
			return uint32(floor)
		}
	}
	return 0
}
