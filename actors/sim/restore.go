package sim

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A backup is a copy of the disk, with what the checks knew at that moment.
type backup struct {
	disk      *vfs.MemFS
	rows      *Model
	logs      map[entity.Ref]uint64
	consumers []fakeConsumer
}

// An erasure is a line of the list beside the backups. A restore does not change that list.
type erasure struct {
	tenant entity.Tenant
	*pb.RecordErasureRequest
}

// backUp copies what is durable now. Tells may be on their way, and an erasure may be half done.
func (w *world) backUp() *backup {
	w.trace("backup")
	b := &backup{disk: w.disk.CrashClone(vfs.CrashCloneCfg{}), rows: w.check.durable.Clone(), logs: w.check.oracle.heads()}
	for _, f := range w.consumers {
		then := *f
		then.wanted, then.handled = maps.Clone(f.wanted), maps.Clone(f.handled)
		b.consumers = append(b.consumers, then)
	}
	return b
}

// restore starts the node on a backup, and erases everybody on the list again, as a server does
// before it serves.
func (d *driver) restore(b *backup) error {
	w, c := d.w, d.w.check
	w.trace("restore")
	w.disk, c.durable, c.oracle.logs, c.released = b.disk, b.rows, b.logs, nil
	for i, f := range w.consumers {
		*f = b.consumers[i]
	}
	if err := errors.Join(w.db.Close(), w.start()); err != nil {
		return fmt.Errorf("start on a backup: %w", err)
	}
	if err := c.checkAfterCrash(); err != nil {
		return err
	}
	for _, e := range slices.Clone(w.erasures) {
		d.submit(entity.Caller{Tenant: e.tenant, Number: e.User}, "Accounts.Erase", &pb.EraseAccountRequest{Before: e.At, ClaimedAt: e.ClaimedAt})
	}
	return nil
}
