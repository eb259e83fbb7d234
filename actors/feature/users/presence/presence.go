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

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Presence service.
var Feature = entity.Feature{Name: "presence", Parts: []entity.Part{
	entity.Command(changed),
	entity.AfterCommands(hookFor),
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
	markSeen(tx)
	return &pb.PresenceChangedResponse{}, nil
}

func hookFor(m *entity.Method) (entity.CommandHook, error) {
	if _, ok := m.New().(*pb.ConnectDeviceRequest); ok {
		return afterConnectDevice, nil
	}
	return nil, nil
}

// afterConnectDevice stores the start of a session, in case its server crashes before it can report the end.
func afterConnectDevice(tx *entity.Tx, req proto.Message) error {
	if req.(*pb.ConnectDeviceRequest).OpensSession && user.Required(tx) == nil {
		markSeen(tx)
	}
	return nil
}

func markSeen(tx *entity.Tx) {
	row := user.LastSeen.Edit(tx)
	if at := tx.Now().Truncate(seenInterval).UnixMilli(); row.At != at {
		row.At = at
		user.LastSeen.Put(tx, row)
	}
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
