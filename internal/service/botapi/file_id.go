package botapi

import (
	"crypto/hmac"
	"encoding/base64"
	"encoding/binary"
	"strconv"

	"kith.example/actors/pb"
	"kith.example/internal/service/files"
)

// fileMACBytes is the length of the truncated HMAC in a file_id or file_unique_id.
const fileMACBytes = 12

var errInvalidFileID = badRequest("invalid file_id")

// A fileID names a file and the place where a bot saw it. It grants no access: each use checks that the bot
// can still see that place.
type fileID struct {
	ref               string
	size              files.Size
	conversation, seq uint64 // the message; seq is 0 for the photo of a chat
	user              uint64 // the user number, for a profile photo
}

// formatFileID returns a file_id that only this bot can use. It survives restarts and a new token.
func (r *request) formatFileID(id fileID) string {
	payload := []byte{byte(id.size)}
	for _, n := range []uint64{id.conversation, id.seq, id.user} {
		payload = binary.AppendUvarint(payload, n)
	}
	payload = append(payload, id.ref...)
	return base64.RawURLEncoding.EncodeToString(append(r.fileMAC(payload), payload...))
}

// parseFileID is the inverse of formatFileID.
func (r *request) parseFileID(text string) (fileID, error) {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil || len(raw) <= fileMACBytes || !hmac.Equal(raw[:fileMACBytes], r.fileMAC(raw[fileMACBytes:])) {
		return fileID{}, errInvalidFileID
	}
	id := fileID{size: files.Size(raw[fileMACBytes])}
	rest := raw[fileMACBytes+1:]
	for _, field := range []*uint64{&id.conversation, &id.seq, &id.user} {
		value, n := binary.Uvarint(rest)
		*field = value
		rest = rest[n:]
	}
	id.ref = string(rest)
	return id, nil
}

func (r *request) fileMAC(payload []byte) []byte {
	return r.Registry.KeyedHash(r.bot.caller.Tenant, "bot file ids", r.bot.caller.User, string(payload))[:fileMACBytes]
}

// fileInfo returns the identifiers of a file. bytes is 0 if the size is unknown.
func (r *request) fileInfo(id fileID, bytes uint64) FileInfo {
	unique := r.Registry.KeyedHash(r.bot.caller.Tenant, "bot file unique ids", id.ref, strconv.Itoa(int(id.size)))
	return FileInfo{FileID: r.formatFileID(id), FileUniqueID: base64.RawURLEncoding.EncodeToString(unique[:fileMACBytes]), FileSize: bytes}
}

// with returns the ID of another file in the same place.
func (id fileID) with(file *pb.Media) fileID {
	id.ref = file.GetRef()
	return id
}
