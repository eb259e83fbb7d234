package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"
	"github.com/cockroachdb/pebble/v2/wal"

	"kith.example/storage/cryptfs"
)

// checkFiles returns ErrDamaged if a manifest or WAL file does not match the length and checksum in the
// identity file, or if the newest WAL has records after a corrupted record. Pebble itself detects missing
// or resized SSTables and corruption in older WAL files.
//
// If bad is not nil, corrupted WAL files are reported to it instead of causing an error, so that their
// valid records can be salvaged.
func checkFiles(disk vfs.FS, dir string, id identity, bad func(file string, err error)) error {
	reported := map[string]bool{} // The newest WAL is checked twice.
	forgive := func(name string, err error) error {
		if err == nil || !isLog(name) {
			return err
		}
		if bad == nil {
			return fmt.Errorf("%w. Acknowledged writes may be lost. Replace this file with an intact copy, restore a backup, "+
				"or accept the loss with `kith restore --salvage %s NEW-DIR`", err, dir)
		}
		if !reported[name] {
			reported[name] = true
			bad(name, err)
		}
		return nil
	}
	manifest, err := atomicfs.ReadMarker(disk, dir, "manifest")
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if manifest == "" {
		return fmt.Errorf("%w: the manifest marker file is missing", ErrDamaged)
	}
	known := false
	for _, f := range id.files {
		known = known || f.name == manifest
		if !isLog(f.name) && f.name != manifest {
			continue // An older manifest, which may have been deleted.
		}
		if err := forgive(f.name, f.check(disk, dir)); err != nil {
			return err
		}
	}
	if !known {
		return fmt.Errorf("%w: %s is not the store's latest manifest", ErrDamaged, manifest)
	}
	logs, err := wal.Scan(wal.Dir{FS: disk, Dirname: dir})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if len(logs) == 0 {
		return nil
	}
	newest := logs[len(logs)-1] // Older WAL files were closed cleanly, so Pebble checks them strictly.
	_, path := newest.SegmentLocation(0)
	return forgive(disk.PathBase(path), checkLog(newest, id.mark()))
}

// check verifies that the file still starts with its recorded durable prefix.
func (f syncedPrefix) check(disk vfs.FS, dir string) error {
	is, err := measure(disk, disk.PathJoin(dir, f.name), f.bytes)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: %s is missing", ErrDamaged, f.name)
	case err != nil:
		return fmt.Errorf("%w: %s cannot be read: %w", ErrDamaged, f.name, err)
	case is.bytes < f.bytes:
		return fmt.Errorf("%w: %s was truncated: it has %d bytes, but %d were written", ErrDamaged, f.name, is.bytes, f.bytes)
	case is.sum != f.sum:
		return fmt.Errorf("%w: %s has a checksum mismatch", ErrDamaged, f.name)
	}
	return nil
}

// checkLog checks the newest WAL beyond the prefix recorded in the identity file. A power failure can tear
// the last record. However, the single writer syncs each record before writing the next, so any record
// after an invalid one proves corruption.
//
// User messages could imitate the record format, so later records are recognized by a mark derived from
// the store's secret (see batchWriter).
//
// Corruption of the last record is indistinguishable from a torn write. It is detected only once the
// identity file covers the record, about a second after the commit.
func checkLog(log wal.LogicalLog, mark []byte) error {
	disk, path := log.SegmentLocation(0)
	f, err := disk.Open(path)
	if err != nil {
		return err
	}
	end, header, err := endOfRecords(f, uint32(log.Num))
	if err == nil {
		err = checkAfterBadRecord(f, path, end, header, mark)
	}
	return errors.Join(markDamagedHeader(path, err), f.Close())
}

// Pebble's record format is LevelDB's with two newer headers. A log consists of blocks
// of 32 KiB with chunks of crc(4) length(2) kind(1), then log number(4) and, since
// 2025, offset(8). Chunks of the kinds 1, 5 and 9 are whole records; 2, 6 and 10 begin
// a record, 3, 7 and 11 continue it, 4, 8 and 12 end it.
const (
	recordBlock   = 32 << 10
	chunkHeader   = 7
	chunkLogBytes = 4
	chunkOffBytes = 8
	logHeader     = chunkHeader + chunkLogBytes // the smallest chunk in a log
)

// endOfRecords returns the offset at which a WAL's valid records end, and its chunk header size. It avoids
// Pebble's reader, which spends seconds searching a corrupted chunk for a flipped bit.
func endOfRecords(f vfs.File, log uint32) (end int64, header int, err error) {
	header = logHeader + chunkOffBytes
	block := make([]byte, recordBlock)
	open := false // open is true inside a multi-chunk record
	for start := int64(0); ; start += recordBlock {
		n, err := f.ReadAt(block, start)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, 0, err
		}
		for at := 0; at+logHeader <= n; {
			if recordBlock-at < logHeader+chunkOffBytes && bytes.Equal(block[at:at+logHeader], make([]byte, logHeader)) {
				break // the rest of the block is too short for a header
			}
			c, ok := parseLogChunk(block[at:n], log)
			if !ok || c.begins == open {
				return end, header, nil
			}
			header = c.header
			at += c.size
			open = !c.ends
			if !open {
				end = start + int64(at)
			}
		}
		if n < recordBlock {
			return end, header, nil
		}
	}
}

// checkAfterBadRecord returns ErrDamaged if another group starts after the invalid record at offset bad.
// It strips the chunk headers at block boundaries first, because a header could split a mark.
func checkAfterBadRecord(f vfs.File, path string, bad int64, header int, mark []byte) error {
	b, start, err := readFrom(f, bad)
	if err != nil {
		return err
	}
	at := int(bad - start)
	if recordBlock-at < header {
		at = recordBlock // The rest of the block is too short for a header.
	}
	var groups []byte
	for at < len(b) {
		next := at - at%recordBlock + recordBlock
		groups = append(groups, b[min(at+header, len(b)):min(next, len(b))]...)
		at = next
	}
	if len(groups) > markOffset && bytes.Contains(groups[markOffset+1:], mark) {
		return fmt.Errorf("%w: %s has a corrupted record at offset %d, followed by more records", ErrDamaged, path, bad)
	}
	return nil
}

// logChunk is the header of a chunk.
type logChunk struct {
	header int
	size   int  // including the header
	begins bool // first chunk of a record
	ends   bool // last chunk of a record
}

// parseLogChunk parses the chunk at the start of b. ok is false if the chunk is invalid or belongs to a
// different WAL number.
func parseLogChunk(b []byte, log uint32) (c logChunk, ok bool) {
	kind := b[6]
	if kind < 5 || kind > 12 || binary.LittleEndian.Uint32(b[chunkHeader:]) != log {
		return c, false
	}
	c.header = logHeader
	if kind >= 9 {
		c.header += chunkOffBytes
	}
	c.size = c.header + int(binary.LittleEndian.Uint16(b[4:]))
	c.begins = kind == 5 || kind == 6 || kind == 9 || kind == 10
	c.ends = kind == 5 || kind == 8 || kind == 9 || kind == 12
	return c, c.size <= len(b) && binary.LittleEndian.Uint32(b) == chunkSum(b[6:c.size])
}

// wholeRecords wraps a WAL file so that it appears to end after its last valid record.
func wholeRecords(f vfs.File, name string) (vfs.File, error) {
	number, err := strconv.ParseUint(strings.TrimSuffix(filepath.Base(name), ".log"), 10, 32)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	end, _, err := endOfRecords(f, uint32(number))
	if err != nil && !errors.Is(err, cryptfs.ErrDamagedHeader) { // Without its header, a WAL has no valid record.
		return nil, errors.Join(err, f.Close())
	}
	return truncatedFile{f, io.NewSectionReader(f, 0, end)}, nil
}

type truncatedFile struct {
	vfs.File
	upTo *io.SectionReader
}

func (c truncatedFile) Read(b []byte) (int, error)             { return c.upTo.Read(b) }
func (c truncatedFile) ReadAt(b []byte, at int64) (int, error) { return c.upTo.ReadAt(b, at) }

// readFrom reads a file from the start of the block that contains the position at.
func readFrom(f vfs.File, at int64) (b []byte, start int64, err error) {
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	start = at - at%recordBlock
	b = make([]byte, max(0, info.Size()-start))
	if n, err := f.ReadAt(b, start); err != nil && !(errors.Is(err, io.EOF) && n == len(b)) {
		return nil, 0, err
	}
	return b, start, nil
}

// chunkSum returns LevelDB's masked CRC-32C of b, which must exclude the chunk's checksum and length
// fields.
func chunkSum(b []byte) uint32 {
	sum := crc32.Checksum(b, castagnoli)
	return (sum>>15 | sum<<17) + 0xa282ead8
}
