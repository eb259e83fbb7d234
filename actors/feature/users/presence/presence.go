// Package presence stores each user's status and last-seen time. The gateway tracks online state in
// memory, and the people feature returns all three.
//
// A status belongs to the user, not to a device, so that it does not reveal which devices the user has.
package presence

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Presence service.
var Feature = entity.Feature{Name: "presence", Parts: []entity.Part{
	entity.Command(changed),
	entity.Command(setStatus),
}}

var maxStatusChars = policy.NewInt("max_status_chars", 256, policy.Setting[int]{Unit: "code points", Min: 0, Max: 1024,
	About: "limits the length of a user's status text. The default fits Easemob's 1 KiB limit in any script."})

// seenInterval is the precision of last-seen times. It also limits how often they are written.
const seenInterval = time.Minute

func changed(tx *entity.Tx, _ *pb.PresenceChangedRequest) (*pb.PresenceChangedResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	row := user.LastSeen.Edit(tx)
	if at := tx.Now().Truncate(seenInterval).UnixMilli(); row.At != at {
		row.At = at
		user.LastSeen.Put(tx, row)
	}
	return &pb.PresenceChangedResponse{}, nil
}

func setStatus(tx *entity.Tx, req *pb.SetStatusRequest) (*pb.SetStatusResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	switch most := maxStatusChars.Of(tx); {
	case utf8.RuneCountInString(req.Status) > most:
		return nil, errStatusTooLong.With(most)
	case strings.ContainsFunc(req.Status, unicode.IsControl):
		return nil, entity.ErrFieldInvalid.With("status", "must not contain control characters")
	}
	row := user.LastSeen.Edit(tx)
	if row.Status == req.Status {
		return &pb.SetStatusResponse{}, nil
	}
	row.Status = req.Status
	row.At = tx.Now().Truncate(seenInterval).UnixMilli()
	user.LastSeen.Put(tx, row)
	tx.Emit(&pb.StatusChanged{})
	return &pb.SetStatusResponse{}, nil
}
