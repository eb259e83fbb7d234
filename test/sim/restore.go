package sim

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// backup is a snapshot of the disk and of the checker's state.
type backup struct {
	disk      *vfs.MemFS
	rows      *Model
	logs      map[entity.Ref]uint64
	consumers []fakeConsumer
}

// erasure is an entry in the erasure list, which is stored next to the backups and survives a restore.
type erasure struct {
	tenant entity.Tenant
	*pb.RecordErasureRequest
}

// backUp snapshots the durable state, which may include undelivered tells and unfinished erasures.
func (w *world) backUp() *backup {
	w.trace("backup")
	b := &backup{disk: w.disk.CrashClone(vfs.CrashCloneCfg{}), rows: w.check.durable.Clone(), logs: w.check.oracle.heads()}
	for _, f := range w.consumers {
		then := *f
		then.wanted = maps.Clone(f.wanted)
		then.handled = maps.Clone(f.handled)
		b.consumers = append(b.consumers, then)
	}
	return b
}

// restore starts the node from a backup and replays the erasure list, as a real server does at startup.
func (d *driver) restore(b *backup) error {
	w := d.w
	c := d.w.check
	w.trace("restore")
	w.disk = b.disk
	c.durable = b.rows
	c.oracle.logs = b.logs
	c.released = nil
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
