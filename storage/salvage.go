package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/kv"
)

// SalvageProgress counts the rows and bytes that Salvage has saved.
type SalvageProgress struct {
	Rows  int64 `json:"rows"`
	Bytes int64 `json:"bytes"`
}

// groupBytes is the size of the groups that Salvage commits.
const groupBytes = 4 << 20

// Salvage copies every readable row of a corrupted store into a new store in an empty or new directory. It
// calls lost for each unreadable range, and bad for each corrupted WAL file. As with Copy, the new store
// has its own incarnation, and Open rejects an incomplete destination.
//
// If older is true, Salvage fills each gap from the intact SSTables, which may contain outdated versions
// of the rows.
func Salvage(
	from, to Location,
	older bool,
	lost func(Gap),
	bad func(file string, err error),
	progress func(SalvageProgress),
) (done SalvageProgress, err error) {
	cfg := Config{Dir: from.Dir, Keys: from.Keys, Salvage: bad, Logger: slog.New(slog.DiscardHandler)}
	source, err := Open(cfg)
	if err != nil {
		return done, err
	}
	defer func() {
		if closed := source.Close(); !errors.Is(closed, ErrClosed) {
			err = errors.Join(err, closed)
		}
	}()
	err = createDirAtomically(vfs.Default, to.Dir, func(draft string) (err error) {
		made, err := Open(Config{Dir: draft, Keys: to.Keys, Logger: cfg.Logger, secret: source.Secret()})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, made.Close()) }()
		var gaps []Gap
		view := source.View()
		err = made.copyRows(SkipDamaged(view, func(l Gap) {
			gaps = append(gaps, l)
			lost(l)
		}), Gap{}, &done, progress)
		if err = errors.Join(err, view.Close(), source.Close()); err != nil || !older {
			return err
		}
		cfg.Salvage = func(string, error) {}
		cfg.without = source.Damaged() // Corrupted WAL files were already reported.
		return made.fillGaps(cfg, gaps, &done, progress)
	})
	return done, err
}

// fillGaps opens the store described by from and copies its rows within the gaps to d.
func (d *DB) fillGaps(from Config, gaps []Gap, done *SalvageProgress, progress func(SalvageProgress)) error {
	source, err := Open(from)
	if err != nil {
		return err
	}
	view := source.View()
	rows := SkipDamaged(view, func(Gap) {}) // Any further corruption lies within a gap that was already reported.
	for _, gap := range gaps {
		if gap.After != nil { // Skip the boundary row, so that an older version cannot overwrite it.
			gap.After = append(bytes.Clone(gap.After), 0)
		}
		if err == nil {
			err = d.copyRows(rows, gap, done, progress)
		}
	}
	return errors.Join(err, view.Close(), source.Close())
}

// emptyTable returns an empty in-memory SSTable.
func emptyTable() (vfs.File, error) {
	var table objstorage.MemObj
	err := sstable.NewWriter(&table, sstable.WriterOptions{TableFormat: sstable.TableFormatPebblev2}).Close()
	return vfs.NewMemFile(table.Data()), err
}

// copyRows copies the rows in [between.After, between.Before) to d and adds them to done.
func (d *DB) copyRows(rows kv.Reader, between Gap, done *SalvageProgress, progress func(SalvageProgress)) (err error) {
	var group []kv.Write
	size := 0
	commit := func() {
		err = d.Commit(group)
		done.Rows += int64(len(group))
		done.Bytes += int64(size)
		group = group[:0]
		size = 0
		if progress != nil {
			progress(*done)
		}
	}
	scanErr := rows.Scan(between.After, between.Before, false, func(key, val []byte) bool {
		group = append(group, kv.Write{Key: bytes.Clone(key), Val: append([]byte{}, val...)})
		size += len(key) + len(val)
		if size >= groupBytes {
			commit()
		}
		return err == nil
	})
	if err == nil && scanErr == nil {
		commit()
	}
	if err = errors.Join(err, scanErr); err != nil {
		return fmt.Errorf("copy the rows: %w", err)
	}
	return nil
}
