package backup

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage"
	"kith.example/storage/cryptfs"
	"kith.example/storage/keyfile"
	"kith.example/storage/kv"
)

// MaxBacklogBytes limits the commits that wait on the data disk for the destination. Older ones are dropped, and a new
// checkpoint covers the gap.
const MaxBacklogBytes = 1 << 30

// maxKeptRecordBytes limits the buffer that a Spool reuses, so that memory is freed after a burst.
const maxKeptRecordBytes = 1 << 20

// A Spool keeps a store's commits on its disk until they are shipped. It writes each record before the commit, without an
// fsync. So a killed process loses none, and a power failure leaves a gap, which a reader detects.
type Spool struct {
	db  *storage.DB
	fs  vfs.FS
	dir string

	// These are guarded by the store's commit lock.
	current *spoolWriter
	row     revisionRow // of the last record that has one
	buffer  []byte

	rotating sync.Mutex // held by Rotate
	mu       sync.Mutex // guards the fields below
	closed   []spoolFile
	open     spoolFile // its to is zero
	openRow  revisionRow
}

type spoolFile struct {
	number   uint64
	from, to Position
	bytes    int64
	closedAt time.Time
}

type spoolWriter struct {
	file    vfs.File
	records *record.Writer
	bytes   int64
	err     error // the first failure; later records are dropped
}

func (w *spoolWriter) append(data []byte) {
	if w.err == nil {
		w.bytes, w.err = w.records.WriteRecord(data)
	}
	if w.err == nil {
		w.err = w.records.Flush()
	}
}

// OpenSpool starts to record the commits of db in dir, after those that dir already holds.
func OpenSpool(db *storage.DB, dir string) (*Spool, error) {
	s := &Spool{db: db, fs: vfs.Default, dir: dir}
	if keys := db.Keys(); keys != nil {
		s.fs = cryptfs.FS{FS: s.fs, Keys: keys}
	}
	if err := keyfile.MakeFolder(dir); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var found []spoolFile
	for _, e := range entries {
		number, notOurs := strconv.ParseUint(e.Name(), 10, 64)
		info, err := e.Info()
		if notOurs != nil || err != nil {
			continue
		}
		f := spoolFile{number: number, bytes: info.Size(), closedAt: info.ModTime()}
		var ok bool
		if f.from, ok = s.readStart(number); !ok { // A kill left it empty, or its key was dropped.
			s.remove(f)
			continue
		}
		found = append(found, f)
		s.open.number = number
	}
	w, err := s.create(s.open.number + 1)
	if err != nil {
		return nil, err
	}
	db.OnWrite(s.append)
	db.BetweenWrites(func() {
		s.row, _, err = db.Get(revisionKey)
		s.switchTo(w)
	})
	for i, f := range found {
		f.to = s.open.from
		if i+1 < len(found) {
			f.to = found[i+1].from
		}
		s.closed = append(s.closed, f)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Spool) path(number uint64) string { return filepath.Join(s.dir, fmt.Sprintf("%020d", number)) }

func (s *Spool) create(number uint64) (*spoolWriter, error) {
	file, err := s.fs.Create(s.path(number), vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	return &spoolWriter{file: file, records: record.NewWriter(file)}, nil
}

// append records a group. A failure never fails the commit.
func (s *Spool) append(group []kv.Write) {
	if s.current == nil {
		return
	}
	if row, ok := findRevisionRow(group); ok {
		s.row = append(s.row[:0], row...)
	}
	s.buffer = kv.AppendWrites(s.buffer[:0], group)
	s.current.append(s.buffer)
	if cap(s.buffer) > maxKeptRecordBytes {
		s.buffer = nil
	}
}

// switchTo makes w the open file, and returns the previous one. The caller must hold the commit lock.
func (s *Spool) switchTo(w *spoolWriter) (previous *spoolWriter) {
	at, _ := ReadPosition(s.row) // The host has encoded the row.
	w.append(s.row.record())
	previous = s.current
	s.current = w
	s.mu.Lock()
	defer s.mu.Unlock()
	if previous != nil {
		s.open.to = at
		s.open.bytes = previous.bytes
		s.open.closedAt = time.Now()
		s.closed = append(s.closed, s.open)
	}
	s.open = spoolFile{number: s.open.number + 1, from: at}
	s.openRow = slices.Clone(s.row)
	return previous
}

// Rotate makes the commits so far available for shipping. It returns an error if some could not be recorded.
func (s *Spool) Rotate() error {
	s.rotating.Lock()
	defer s.rotating.Unlock()
	if now, err := ReadPosition(s.db); err != nil || now == s.open.from {
		return err
	}
	w, err := s.create(s.open.number + 1)
	if err != nil {
		return err
	}
	s.db.BetweenWrites(func() { w = s.switchTo(w) })
	return errors.Join(w.err, w.file.Close())
}

// Trim deletes the files that were closed before a time, and then the oldest ones, until at most maxBytes remain. It
// reports whether it deleted any.
func (s *Spool) Trim(before time.Time, maxBytes int64) bool {
	_, excess := s.Backlog()
	excess -= maxBytes
	return s.dropWhile(func(f spoolFile) bool {
		drop := excess > 0 || f.closedAt.Before(before)
		excess -= f.bytes
		return drop
	})
}

// dropWhile deletes the oldest closed files while drop returns true, and reports whether there were any.
func (s *Spool) dropWhile(drop func(spoolFile) bool) bool {
	s.mu.Lock()
	n := 0
	for n < len(s.closed) && drop(s.closed[n]) {
		n++
	}
	dropped := s.closed[:n]
	s.closed = s.closed[n:]
	s.mu.Unlock()
	for _, f := range dropped {
		s.remove(f)
	}
	return n > 0
}

func (s *Spool) remove(f spoolFile) {
	_ = s.fs.Remove(s.path(f.number)) // The next OpenSpool finds a leftover, and it is dropped again.
}

// Backlog returns when the oldest closed file was closed, or the zero time, and the size of all closed files.
func (s *Spool) Backlog() (since time.Time, size int64) {
	closed, _ := s.snapshot()
	for _, f := range closed {
		size += f.bytes
	}
	if len(closed) > 0 {
		since = closed[0].closedAt
	}
	return since, size
}

// snapshot returns the closed files, oldest first, and the revision row at which the open file starts.
func (s *Spool) snapshot() ([]spoolFile, revisionRow) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closed, s.openRow
}

// readRecords returns up to limit records of a file, which are all intact. sizeHint is the file's size, or 0.
func (s *Spool) readRecords(number uint64, limit int, sizeHint int64) (records [][]byte) {
	file, err := s.fs.Open(s.path(number))
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // It was only read.
	all := bytes.NewBuffer(make([]byte, 0, sizeHint+bytes.MinRead))
	for reader := record.NewReader(file, 0); len(records) < limit; {
		start := all.Len()
		next, err := reader.Next()
		if err == nil {
			_, err = all.ReadFrom(next)
		}
		if err != nil { // This is the end, or a torn write.
			break
		}
		records = append(records, all.Bytes()[start:])
	}
	return records
}

func (s *Spool) readStart(number uint64) (Position, bool) {
	records := s.readRecords(number, 1, 0)
	if len(records) == 0 {
		return Position{}, false
	}
	_, start, err := decodeRecord(records[0], Position{})
	return start, err == nil
}

// read returns the records of a closed file, or false if any is missing. It omits the records after f.to, whose commit a kill
// has prevented. It decodes only the last few, to save CPU time.
func (s *Spool) read(f spoolFile) (records [][]byte, ok bool) {
	records = s.readRecords(f.number, math.MaxInt, f.bytes)
	for i, data := range slices.Backward(records) {
		switch _, at, err := decodeRecord(data, Position{}); {
		case err != nil:
			return nil, false
		case at.Revision > f.to.Revision:
			records = records[:i]
		case at != Position{} || i == 0:
			return records, at == f.to
		}
	}
	return nil, false
}

// Close stops recording. The files stay for the next OpenSpool.
func (s *Spool) Close() error {
	s.db.OnWrite(nil)
	return s.current.file.Close()
}
