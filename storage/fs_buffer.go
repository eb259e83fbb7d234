package storage

import (
	"bufio"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableWriteBytes is how much of a new table is written at once. Pebble writes 4 KB at a
// time, and then the kernel needs four times as much CPU time for the same data.
const tableWriteBytes = 128 << 10

// A bufferedTable is a table file that is being written. It turns many small writes into a few
// large ones.
type bufferedTable struct {
	vfs.File
	buffer *bufio.Writer
}

func createTable(f vfs.File) bufferedTable {
	return bufferedTable{f, bufio.NewWriterSize(f, tableWriteBytes)}
}

func (t bufferedTable) Write(b []byte) (int, error) { return t.buffer.Write(b) }

func (t bufferedTable) Sync() error {
	if err := t.buffer.Flush(); err != nil {
		return err
	}
	return t.File.Sync()
}

func (t bufferedTable) SyncData() error {
	if err := t.buffer.Flush(); err != nil {
		return err
	}
	return t.File.SyncData()
}

func (t bufferedTable) SyncTo(length int64) (all bool, err error) {
	if err := t.buffer.Flush(); err != nil {
		return false, err
	}
	return t.File.SyncTo(length)
}

func (t bufferedTable) Close() error { return errors.Join(t.buffer.Flush(), t.File.Close()) }
