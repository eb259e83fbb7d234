package audit

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"kith.example/actors/pb"
)

// A Report describes a log that matches a checkpoint.
type Report struct {
	Verified       uint64    `json:"verified"` // entries that the checkpoint covers
	Newer          uint64    `json:"newer"`    // later entries, about which it proves nothing
	Expired        uint64    `json:"expired"`  // entries of which only the hash remains
	ExpiredThrough time.Time `json:"expired_through,omitzero"`
}

// A Reader calls Audit.Read.
type Reader func(from uint64) (*pb.ReadAuditResponse, error)

// Verify rehashes a log's entries and compares them with a signed checkpoint. Its error says whether the log
// was edited, truncated or restored from a backup.
func Verify(signed string, read Reader, now time.Time) (Report, error) {
	first, err := read(0)
	if err != nil {
		return Report{}, err
	}
	head := first.Head
	c, err := openCheckpoint(signed, first.VerifierKey)
	if err != nil {
		return Report{}, err
	}
	if err := c.checkSize(head); err != nil {
		return Report{}, err
	}
	if err := c.checkEntries(head.GetSize(), read, now); err != nil {
		return Report{}, err
	}
	report := Report{Verified: c.size, Newer: head.GetSize() - c.size, Expired: head.GetExpired()}
	if report.Expired > 0 {
		report.ExpiredThrough = time.UnixMilli(head.LastExpiredAt).UTC()
	}
	return report, nil
}

// A checkpoint holds the fields of checkpointFormat.
type checkpoint struct {
	name, root string
	size       uint64
	epoch      int64
}

func openCheckpoint(signed, verifierKey string) (c checkpoint, err error) {
	verifier, err := note.NewVerifier(verifierKey)
	if err != nil {
		return c, fmt.Errorf("read the log's key: %w", err)
	}
	opened, err := note.Open([]byte(signed), note.VerifierList(verifier))
	if errors.As(err, new(*note.UnverifiedNoteError)) {
		return c, errors.New("this log did not sign the checkpoint: it belongs to another tenant or server, or the store was replaced")
	}
	if err == nil {
		_, err = fmt.Sscanf(opened.Text, checkpointFormat, &c.name, &c.size, &c.root, &c.epoch)
	}
	if err != nil {
		return c, fmt.Errorf("the checkpoint is incomplete or was altered: %w", err)
	}
	return c, nil
}

// checkSize returns an error if the log has lost entries from the checkpoint's epoch.
func (c checkpoint) checkSize(head *pb.AuditHead) error {
	epochs := head.GetEpochs()
	if i := slices.IndexFunc(epochs, func(e *pb.AuditHead_Epoch) bool { return e.StartedAt > c.epoch }); i >= 0 && epochs[i].FirstIndex < c.size {
		return fmt.Errorf("the log has a gap: entries %d to %d were lost in a restore before %s; confirm that the restore was authorized, "+
			"and verify the rest with an older and a newer checkpoint", epochs[i].FirstIndex, c.size-1, formatTime(epochs[i].StartedAt))
	}
	if head.GetSize() < c.size {
		return fmt.Errorf("the log was truncated: it has %d of the checkpoint's %d entries", head.GetSize(), c.size)
	}
	return nil
}

// checkEntries compares the first size entries with their stored hashes, and their tree with the checkpoint.
func (c checkpoint) checkEntries(size uint64, read Reader, now time.Time) error {
	var tree frontier
	for index := uint64(0); index < size; {
		batch, err := read(index)
		if err != nil {
			return err
		}
		if len(batch.Records) == 0 {
			return fmt.Errorf("the log was truncated at entry %d", index)
		}
		for _, record := range batch.Records {
			if err := checkRecord(batch.Head, index, record, now); err != nil {
				return err
			}
			if index < c.size {
				copy(tree[:], must(tlog.StoredHashesForRecordHash(int64(index), tlog.Hash(record.Hash), &tree)))
			}
			index++
		}
	}
	if must(tlog.TreeHash(int64(c.size), &tree)).String() != c.root {
		return fmt.Errorf("the log was rewritten: its first %d entries do not match the checkpoint; try older checkpoints to locate the change", c.size)
	}
	return nil
}

// checkRecord returns an error unless a record's entry matches its hash or has expired.
func checkRecord(head *pb.AuditHead, index uint64, record *pb.ReadAuditResponse_Record, now time.Time) error {
	matches := func(leaf tlog.Hash) bool { return bytes.Equal(leaf[:], record.Hash) }
	switch e := record.Entry; {
	case len(record.Hash) != tlog.HashSize, e == nil && (index >= head.Expired || head.Expired > head.Size):
		return fmt.Errorf("entry %d was deleted", index)
	case e != nil && !matches(leafHash(e.At, digest(e))):
		return fmt.Errorf("entry %d was edited", index)
	case index+1 == head.Expired:
		if !matches(leafHash(head.LastExpiredAt, head.LastExpiredDigest)) || now.Sub(time.UnixMilli(head.LastExpiredAt)) < minTTL {
			return fmt.Errorf("entries up to %d were deleted before they expired", index)
		}
	}
	return nil
}

// A frontier holds the latest hash of each level of a tree. Appending a leaf and computing the root need no
// others, so verification takes constant memory.
type frontier [64]tlog.Hash

// ReadHashes implements tlog.HashReader.
func (f *frontier) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	found := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		level, _ := tlog.SplitStoredHashIndex(index)
		found[i] = f[level]
	}
	return found, nil
}
