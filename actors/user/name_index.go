package user

import (
	"encoding/hex"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// NameIndex is the name of the entity that stores a tenant's name index, which the directory feature maintains. It
// contains a space, so it cannot collide with a username.
const NameIndex = "name index"

// nameIndexContract is the contract that added the name index.
const nameIndexContract = 2

// FindByName returns the users who may match req. The caller must check their names and privacy rules. The response is
// nil if the index cannot answer, and the caller must then scan.
func FindByName(v *entity.View, req *pb.FindInNameIndexRequest) *pb.FindInNameIndexResponse {
	if !v.Supports(nameIndexContract) {
		return nil
	}
	req.Index = NameIndex
	var found *pb.FindInNameIndexResponse
	entity.IfAvailable(v, func() { found = entity.AskOptional[*pb.FindInNameIndexResponse](v, req) })
	if !found.GetReady() {
		return nil
	}
	return found
}

// nameCursorPrefix marks the cursors of SealNameCursor. No other cursor contains it.
const nameCursorPrefix = "n-"

// SealNameCursor returns the cursor for a page that ends at a candidate from the index, who may be hidden from the
// caller. It is valid only for the same words, because the results of other queries would reveal that user's position.
// It also depends on the request's cursor, so that a caller cannot tell whether two pages end at the same candidate.
func SealNameCursor(v entity.Viewer, words, requested string, last *pb.DirectoryPosition) string {
	const saltBytes = 8
	salt := hex.EncodeToString(v.KeyedHash("name search salt", v.Caller().User, requested)[:saltBytes])
	return nameCursorPrefix + salt + "-" + entity.SealID(v, nameCursorPurpose(salt, words), last.Number, uint64(last.CreatedAt))
}

// UnsealNameCursor is the inverse of SealNameCursor. It returns nil for any other cursor.
func UnsealNameCursor(v entity.Viewer, words, cursor string) *pb.DirectoryPosition {
	rest, ok := strings.CutPrefix(cursor, nameCursorPrefix)
	if !ok {
		return nil
	}
	salt, sealed, _ := strings.Cut(rest, "-")
	number, createdAt := entity.UnsealID(v, nameCursorPurpose(salt, words), sealed)
	if number == 0 {
		return nil
	}
	return &pb.DirectoryPosition{Number: number, CreatedAt: int64(createdAt)}
}

func nameCursorPurpose(salt, words string) string { return "name search cursor " + salt + "-" + words }
