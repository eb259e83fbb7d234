package sim

import (
	"cmp"
	"encoding/binary"
	"errors"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// graceHours is how long data may outlive its retention period. It allows for the hourly sweep.
const graceHours = 1.5

// ErrRetention is returned by a Soak in which a row was deleted too early or too late.
var ErrRetention = errors.New("wrong retention")

// checkRetention runs daily, and checks that no row has outlived its retention period or was deleted
// early.
func (t *soakRun) checkRetention() {
	w := t.world
	now := w.core.Now()
	ends := map[string]time.Time{}
	view := w.db.Snapshot()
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
		t.checkNotOverdue(string(key), end, now)
		return true
	})
	if err = errors.Join(err, view.Close()); err != nil {
		w.fail("read the store: %w", err)
	}
	for key, end := range t.expiries {
		if _, there := ends[key]; there {
			continue
		}
		table, _ := t.reg.TableOf([]byte(key)) // Yesterday's scan checked the key.
		if end.IsZero() || end.After(now) {
			w.fail("%w: the %s row %x was deleted; it had to stay until %s, which is later than %s", ErrRetention, table, key, end, now)
		}
		t.expired[table]++
	}
	t.expiries = ends
}

func (t *soakRun) checkNotOverdue(key string, end, now time.Time) {
	if !end.IsZero() && now.Sub(end).Hours() > graceHours {
		t.world.fail("%w: the row %x is still there; it had to be deleted by %s, and it is %s", ErrRetention, key, end, now)
	}
}

// rowExpiry returns the time at which a row must be deleted, or zero if only a user can delete it. limited
// is false if the row has no time-based retention rule.
func (t *soakRun) rowExpiry(table string, key, val []byte) (end time.Time, limited bool) {
	pol := cmp.Or(t.soak.Promised, &t.soak.Policy)
	if table == "Log" {
		if entity.IsTombstone(val) {
			return end, false // The event counts as deleted.
		}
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
	}
	return DeclaredExpiry(pol, table, key, val)
}

// DeclaredExpiry returns when a row expires according to its table's options, or false if it does not. It is
// independent of the kernel's calculation, and panics if the row is corrupt.
func DeclaredExpiry(pol *policy.Policy, table string, key, val []byte) (end time.Time, limited bool) {
	row, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName("kith.v1." + table))
	if err != nil {
		return end, false
	}
	option := proto.GetExtension(row.Descriptor().Options(), pb.E_Table).(*pb.Table)
	keep := time.Duration(0)
	if option.Keep != "" {
		keep = policy.KeyOf(option.Keep).Value(pol).(time.Duration)
	}
	if len(option.Key) > 0 && option.Key[0] == pb.Table_HOUR {
		const entityBytes, bucketSeconds = 15, 8 * 3600
		bucket := key[entityBytes+protowire.SizeVarint(uint64(option.Number)):]
		return time.Unix(int64(binary.BigEndian.Uint32(bucket)+1)*bucketSeconds, 0).Add(keep), true
	}
	if option.At == "" {
		return end, false
	}
	m := row.New()
	if err := proto.Unmarshal(val, m.Interface()); err != nil {
		panic("sim: corrupt row of the table " + table)
	}
	at := m.Get(row.Descriptor().Fields().ByName(protoreflect.Name(option.At))).Int()
	return time.UnixMilli(at).Add(keep), at != 0
}
