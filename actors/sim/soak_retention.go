package sim

import (
	"encoding/binary"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// graceHours is how long data may outlive its retention period. It allows for the hourly sweep.
const graceHours = 1.5

// checkRetention runs daily, and checks that no row has outlived its retention period or was deleted
// early.
func (t *soakRun) checkRetention() {
	w := t.world
	now, ends := w.core.Now(), map[string]time.Time{}
	view := w.db.Snapshot()
	last := "" // key of the previous event row
	err := view.Scan(nil, nil, false, func(key, val []byte) bool {
		table, err := t.reg.TableOf(key)
		if err != nil {
			w.fail("a row of the table %q: %w", table, err)
			return false
		}
		end, limited := t.rowExpiry(table, key, val)
		if !limited {
			return true
		}
		ends[string(key)] = end
		if table != "Log" {
			t.checkNotOverdue(string(key), end, now)
			return true
		}
		// A log's last event stores the log's position, so it is kept until the next event.
		if at, _ := entity.TimeOf(key, val); last != "" && entity.RefOfKey(key) == entity.RefOfKey([]byte(last)) && now.Sub(at).Hours() > graceHours {
			t.checkNotOverdue(last, ends[last], now)
		}
		last = string(key)
		return true
	})
	if err = errors.Join(err, view.Close()); err != nil {
		w.fail("read the store: %w", err)
	}
	for key, end := range t.expiries {
		if _, there := ends[key]; !there && (end.IsZero() || end.After(now)) {
			w.fail("the row %x was deleted; it had to stay until %s, which is later than %s", key, end, now)
		}
	}
	t.expiries = ends
}

func (t *soakRun) checkNotOverdue(key string, end, now time.Time) {
	if !end.IsZero() && now.Sub(end).Hours() > graceHours {
		t.world.fail("the row %x is still there; it had to be deleted by %s, and it is %s", key, end, now)
	}
}

// rowExpiry returns the time at which a row must be deleted, or zero if only a user can delete it. limited
// is false if the row has no time-based retention rule.
func (t *soakRun) rowExpiry(table string, key, val []byte) (end time.Time, limited bool) {
	pol := &t.soak.Policy
	switch table {
	case "Log":
		at, err := entity.TimeOf(key, val)
		if err != nil {
			t.world.fail("an event: %w", err)
		}
		life := entity.RecoveryWindow.Of(pol)
		if entity.ClassOf(val) == pb.Class_HISTORY {
			life = entity.MessageTTL.Of(pol)
			if keep := time.Duration(t.soak.MessageTTL) * time.Second; keep != 0 {
				life = keep
			}
		}
		if life == policy.Unlimited {
			return end, true
		}
		return at.Add(life), true
	case "StoredReply":
		const hourAt = 16 // skips the entity prefix and the table number
		return time.Unix(int64(binary.BigEndian.Uint32(key[hourAt:])+1)*8*3600, 0).Add(entity.RequestWindow.Of(pol)), true
	}
	row, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName("kith.v1." + table))
	if err != nil {
		return end, false
	}
	option := proto.GetExtension(row.Descriptor().Options(), pb.E_Table).(*pb.Table)
	if option.At == "" {
		return end, false
	}
	m := row.New()
	if err := proto.Unmarshal(val, m.Interface()); err != nil {
		t.world.fail("a row of the table %s: %w", table, err)
	}
	at := m.Get(row.Descriptor().Fields().ByName(protoreflect.Name(option.At))).Int()
	keep := time.Duration(0)
	if option.Keep != "" {
		keep = policy.KeyOf(option.Keep).Value(pol).(time.Duration)
	}
	return time.UnixMilli(at).Add(keep), at != 0
}
