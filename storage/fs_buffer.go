package storage

import (
	"bufio"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableWriteBytes is the write buffer size for new SSTables. Pebble's own 4 KB writes cost four times as
// much kernel CPU time.
const tableWriteBytes = 128 << 10

// bufferedTable buffers the writes to a new SSTable.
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
