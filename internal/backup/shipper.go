package backup

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/storage/keyring"
)

// segmentTargetBytes is the size at which a Shipper stops merging spool files into one segment.
const segmentTargetBytes = 8 << 20

// ErrDiverged means that the log continues differently than the store.
var ErrDiverged = errors.New("the log at the backup destination has commits that this store lacks: a copy of this server " +
	"writes there, or this machine was rolled back; run kith restore on the data directory, or stop the copy")

// A Shipper moves commits from a Spool to the Log. Every node has one, and that of a replica set's leader runs.
type Shipper struct {
	Spool *Spool
	Log   Log
	// Keys is nil on a server without encryption.
	Keys *keyring.Keyring
	// SigningKeys returns the server's signing keys, by tenant.
	SigningKeys func() map[string][]byte

	head atomic.Pointer[Segment] // the last segment; nil until it is known

	mu     sync.Mutex // held while shipping; guards the fields below
	set    uint16
	keys   uint64     // the ID of the stored logKeys, or 0 if they must be stored before the next segment
	active keyring.ID // the data key that keys has
}

// Head returns the newest segment at the destination, and whether it is known.
func (s *Shipper) Head() (Segment, bool) {
	if head := s.head.Load(); head != nil {
		return *head, true
	}
	return Segment{}, false
}

// Reset makes the next Ship continue from the destination's newest segment, which another node may have written.
func (s *Shipper) Reset() { s.head.Store(nil) }

// Check compares the destination with what was shipped. It reports whether another server has written a segment after the
// given time. It also makes the next Ship replace a deleted head, and store the keys if they have changed.
func (s *Shipper) Check(ctx context.Context, after time.Time) (otherWriter bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	mine, known := s.Head()
	if !known {
		return false, nil
	}
	stored, err := s.Log.Head(ctx, s.set)
	if err != nil {
		return false, err
	}
	if stored.To.Revision < mine.To.Revision || stored == (Segment{}) {
		s.Reset()
	}
	if s.Keys != nil && s.keys != logKeysID(s.Keys, s.SigningKeys()) {
		s.keys = 0
	}
	return stored != mine && stored.To.Time().After(after), nil
}

// Ship moves the spool's closed files to the log of a replica set.
func (s *Shipper) Ship(ctx context.Context, set uint16) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	head, known := s.Head()
	if !known || set != s.set {
		var err error
		if head, err = s.Log.Head(ctx, set); err == nil {
			err = s.Spool.Rotate() // The former leader may have shipped commits that are still in the open file here.
		}
		if err != nil {
			return err
		}
		s.set = set
		s.keys = 0
	}
	files, openRow := s.Spool.snapshot()
	newest, _ := ReadPosition(openRow) // The host has encoded the row.
	if head.To != newest && head.To.Revision >= newest.Revision {
		return ErrDiverged
	}
	for len(files) > 0 {
		next, n := s.nextBatch(files, head.To.Revision)
		if next.divergesFrom(head.To) {
			return ErrDiverged
		}
		if len(next.records) > 1 || len(next.records) == 1 && next.to != head.To {
			if err := s.put(ctx, &head, next); err != nil {
				return err
			}
		}
		last := files[n-1].number
		s.Spool.dropWhile(func(f spoolFile) bool { return f.number <= last })
		files = files[n:]
	}
	if head == (Segment{}) || head.To != newest { // A segment without commits marks the start of the log, or the end of a gap.
		return s.put(ctx, &head, batch{[][]byte{openRow.record()}, newest, newest})
	}
	s.head.Store(&head)
	return nil
}

// A batch holds the records of one segment.
type batch struct {
	records  [][]byte
	from, to Position
}

// divergesFrom reports whether b has another commit with the revision of p.
func (b batch) divergesFrom(p Position) bool {
	var at Position
	for _, record := range b.records {
		_, at, _ = decodeRecord(record, at) // The spool has checked the record's checksum.
		if at.Revision >= p.Revision {
			return at.Revision == p.Revision && at != p
		}
	}
	return false
}

// nextBatch returns the next batch, and the number of files that it has used. It skips the files that end before the shipped
// revision, and ends before a gap.
func (s *Shipper) nextBatch(files []spoolFile, shipped uint64) (b batch, used int) {
	var bytes int64
	for ; used < len(files) && bytes < segmentTargetBytes; used++ {
		f := files[used]
		if b.records != nil && f.from != b.to {
			break
		}
		if f.to.Revision < shipped {
			continue
		}
		if records, ok := s.Spool.read(f); ok {
			if b.records == nil {
				b.from = f.from
			}
			b.records = append(b.records, records...)
			b.to = f.to
			bytes += f.bytes
		}
	}
	return b, used
}

// put stores the segment after head, and advances head.
func (s *Shipper) put(ctx context.Context, head *Segment, b batch) error {
	if err := s.putKeys(ctx); err != nil {
		return fmt.Errorf("store the keys: %w", err)
	}
	next := Segment{From: b.from.Revision, To: b.to, Since: head.Since, Total: head.Total, Keys: s.keys}
	if next.From > head.To.Revision {
		next.Since = next.From
	}
	if err := s.Log.putSegment(ctx, s.set, &next, b.records, s.Keys); err != nil {
		return err
	}
	*head = next
	s.head.Store(&next)
	return nil
}

func (s *Shipper) putKeys(ctx context.Context) error {
	if s.Keys == nil || s.keys != 0 && s.active == s.Keys.Active().ID {
		return nil
	}
	active := s.Keys.Active().ID
	signing := s.SigningKeys()
	id := logKeysID(s.Keys, signing)
	if err := s.Log.putKeys(ctx, id, s.Keys, signing); err != nil {
		return err
	}
	s.keys = id
	s.active = active
	return nil
}
