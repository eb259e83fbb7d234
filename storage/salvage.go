package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"kith/actors/entity"
)

// SalvageProgress counts the rows and bytes that Salvage has saved.
type SalvageProgress struct {
	Rows  int64 `json:"rows"`
	Bytes int64 `json:"bytes"`
}

// groupBytes is the size of the groups that Salvage commits.
const groupBytes = 4 << 20

// Salvage copies every readable row of a damaged store into a new store, in a directory
// that is empty or does not exist. lost is called for each gap, bad for each damaged
// log. As after Copy, the new store has its own incarnation, and after an interruption
// no empty store is created in its place.
//
// With older, each gap is filled with the rows that the store would have without its damaged tables.
func Salvage(from, to string, older bool, lost func(Gap), bad func(file string, err error), progress func(SalvageProgress)) (done SalvageProgress, err error) {
	cfg := Config{Dir: from, Salvage: bad, Logger: slog.New(slog.DiscardHandler)}
	source, err := Open(cfg)
	if err != nil {
		return done, err
	}
	defer func() {
		if closed := source.Close(); !errors.Is(closed, ErrClosed) {
			err = errors.Join(err, closed)
		}
	}()
	err = createDirAtomically(source.cfg.disk(), to, func(draft string) (err error) {
		made, err := Open(Config{Dir: draft, Logger: cfg.Logger, secret: source.Secret()})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, made.Close()) }()
		var gaps []Gap
		view := source.View()
		err = made.copyRows(SkipDamaged(view, func(l Gap) { gaps = append(gaps, l); lost(l) }), Gap{}, &done, progress)
		if err = errors.Join(err, view.Close(), source.Close()); err != nil || !older {
			return err
		}
		cfg.Salvage, cfg.without = func(string, error) {}, source.Damaged() // The logs are reported already.
		return made.fillGaps(cfg, gaps, &done, progress)
	})
	return done, err
}

// fillGaps stores the rows that another store has in some gaps.
func (d *DB) fillGaps(from Config, gaps []Gap, done *SalvageProgress, progress func(SalvageProgress)) error {
	source, err := Open(from)
	if err != nil {
		return err
	}
	view := source.View()
	rows := SkipDamaged(view, func(Gap) {}) // Damage that the first one has hidden is in a gap, too.
	for _, gap := range gaps {
		if gap.After != nil { // That row is there, and an older one must not replace it.
			gap.After = append(bytes.Clone(gap.After), 0)
		}
		if err == nil {
			err = d.copyRows(rows, gap, done, progress)
		}
	}
	return errors.Join(err, view.Close(), source.Close())
}

// emptyTable returns a table without rows.
func emptyTable() (vfs.File, error) {
	var table objstorage.MemObj
	err := sstable.NewWriter(&table, sstable.WriterOptions{TableFormat: sstable.TableFormatPebblev2}).Close()
	return vfs.NewMemFile(table.Data()), err
}

// copyRows stores the rows that a reader has between two keys, and counts them.
func (d *DB) copyRows(rows entity.Reader, between Gap, done *SalvageProgress, progress func(SalvageProgress)) (err error) {
	var group []entity.Write
	size := 0
	commit := func() {
		err = d.Commit(group)
		done.Rows += int64(len(group))
		done.Bytes += int64(size)
		group, size = group[:0], 0
		if progress != nil {
			progress(*done)
		}
	}
	scanErr := rows.Scan(between.After, between.Before, false, func(key, val []byte) bool {
		group = append(group, entity.Write{Key: bytes.Clone(key), Val: append([]byte{}, val...)})
		if size += len(key) + len(val); size >= groupBytes {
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
