package accounts

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// settingLogInterval is the minimum time between two entries about the same method. It keeps an intruder from
// burying their sign-in under thousands of entries.
const settingLogInterval = time.Minute

// settingHook records the commands that are declared as settings in the user's security log. An entry has no values.
func settingHook(m *entity.Method) (entity.CommandHook, error) {
	if !m.Setting {
		return nil, nil
	}
	return func(tx *entity.Tx, _ proto.Message) error {
		if tx.HasWrites() && !loggedRecently(tx, m.Name) {
			user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_SETTING_CHANGED, Detail: m.Name})
		}
		return nil
	}, nil
}

func loggedRecently(tx *entity.Tx, method string) bool {
	keyAt := func(t time.Time) pb.SecurityEntryKey {
		return pb.SecurityEntryKey{Hour: entity.Hour(t), Number: uint64(t.UnixMilli())}
	}
	for _, e := range user.SecurityLog.ScanRange(tx, keyAt(tx.Now().Add(-settingLogInterval)), keyAt(tx.Now().Add(time.Millisecond))) {
		if e.What == pb.SecurityEntry_SETTING_CHANGED && e.Detail == method && e.ServerKey == tx.Caller().Key() {
			return true
		}
	}
	return false
}
