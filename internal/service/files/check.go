package files

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/entity"
)

const (
	// orphanGrace is how old an unreferenced object must be before it is reported, since a newer one is
	// probably about to be deleted. Objects that predate the server's start get no grace period, because a
	// restore may have orphaned them.
	orphanGrace = time.Hour
	// maxExamples limits the object names listed in each Finding.
	maxExamples = 100
	// partitions is the number of temporary files that Check spills to. Only one is loaded at a time,
	// which takes about 2 MB per million objects.
	partitions = 64
)

// ObjectLister calls yield for each object that a snapshot of the database refers to, and stops at the
// first error. bytes is 0 for an object that may not exist yet.
type ObjectLister func(yield func(name string, bytes int64) error) error

// CheckResult is the result of comparing the object store with the rows.
type CheckResult struct {
	Objects int64 `json:"objects"` // total in the object store
	Bytes   int64 `json:"bytes"`

	Missing   Finding `json:"missing"`
	Truncated Finding `json:"truncated"` // wrong size, whether too short or too long
	Changed   Finding `json:"changed"`   // wrong hash; set only if the contents were read
	Unnamed   Finding `json:"unnamed"`   // orphans that no row refers to
	Young     int64   `json:"young"`     // unreferenced, but still within the grace period
	Deleted   int64   `json:"deleted"`   // orphans that were deleted

	// The remaining fields are set only if encryption was requested.
	Encrypted int64 `json:"encrypted,omitempty"`
	Plaintext int64 `json:"plaintext,omitempty"` // objects that could not be encrypted
}

// A Finding counts objects that have the same problem.
type Finding struct {
	Objects int64    `json:"objects"`
	Bytes   int64    `json:"bytes"`
	Names   []string `json:"names,omitempty"` // up to maxExamples
}

func (f *Finding) add(name string, bytes int64) {
	f.Objects = f.Objects + 1
	f.Bytes = f.Bytes + bytes
	if len(f.Names) < maxExamples {
		f.Names = append(f.Names, name)
	}
}

// Each record in a partition starts with one of these bytes, which identifies the pass that saw the
// object.
const (
	namedBefore = 'b'
	namedAfter  = 'a'
	listedOld   = 'o'
	listedYoung = 'y'
)

// objectState is an object's state according to the rows and the store.
type objectState struct {
	before, after int64 // expected size before and after the listing; zero if not required
	size          int64 // actual size in the store
	named         bool  // whether a row refers to the object after the listing
	listed, young bool
}

// Check compares the object store with the database while the server is running, and deletes orphans if
// deleteUnnamed is set. Objects stored before settled get no grace period.
//
// It reads the references both before and after listing the store. An object is referenced continuously
// from before its upload until it is discarded. So an object required in both passes must be in the
// listing, and a listed object without a reference in the second pass is an orphan.
func (s *Service) Check(names ObjectLister, deleteUnnamed bool, settled time.Time) (done CheckResult, err error) {
	var all partitioner
	defer func() { err = errors.Join(err, all.close()) }()
	if err := all.open(s.Dir); err != nil {
		return done, fmt.Errorf("create temporary files: %w", err)
	}
	named := func(witness byte) error {
		return names(func(name string, bytes int64) error { return all.add(s.group.Context(), witness, name, bytes) })
	}
	if err := named(namedBefore); err != nil {
		return done, err
	}
	if err := s.list(&all, settled); err != nil {
		return done, err
	}
	if err := named(namedAfter); err != nil {
		return done, err
	}
	for i := range partitions {
		seen, err := all.read(i)
		if err == nil {
			err = s.classify(seen, &done, deleteUnnamed)
		}
		if err != nil {
			return done, err
		}
	}
	return done, nil
}

func (s *Service) list(all *partitioner, settled time.Time) (failed error) {
	err := s.Store.List(s.group.Context(), func(name string, bytes int64, at time.Time) bool {
		witness := byte(listedYoung)
		if at.Before(s.opened) || at.Before(settled) || time.Since(at) > orphanGrace {
			witness = listedOld
		}
		failed = all.add(s.group.Context(), witness, name, bytes)
		return failed == nil
	})
	return errors.Join(err, failed)
}

func (s *Service) classify(seen map[string]objectState, done *CheckResult, deleteUnnamed bool) error {
	for name, state := range seen {
		if state.listed {
			done.Objects = done.Objects + 1
			done.Bytes = done.Bytes + state.size
		}
		switch needed := state.before > 0 && state.after > 0; {
		case needed && !state.listed:
			done.Missing.add(name, state.after)
		case needed && state.size != state.after:
			done.Truncated.add(name, state.after)
			if s.clustered() {
				_ = s.recordLoss(name, loss{corrupt: true}) // Triggers a repair from a peer, even if the object is too long.
			}
		case state.named || !state.listed || state.before > 0: // before > 0 means that it was discarded during the check.
		case state.young:
			done.Young++
		default:
			done.Unnamed.add(name, state.size)
			if deleteUnnamed {
				if err := s.delete(name); err != nil {
					return err
				}
				done.Deleted++
			}
		}
	}
	return nil
}

// partitioner spills object records to temporary files. All records of an object go to the same
// file.
type partitioner struct {
	files   []*os.File
	writers []*bufio.Writer
}

func (p *partitioner) open(dir string) error {
	for range partitions {
		f, err := os.CreateTemp(dir, "check-")
		if err != nil {
			return err
		}
		p.files = append(p.files, f)
		p.writers = append(p.writers, bufio.NewWriter(f))
		if err := os.Remove(f.Name()); err != nil { // Unlink now, so that a crash leaves no files behind.
			return err
		}
	}
	return nil
}

func (p *partitioner) add(ctx context.Context, witness byte, name string, bytes int64) error {
	if ctx.Err() != nil {
		return entity.ErrServerStopping
	}
	_, err := fmt.Fprintf(p.writers[crc32.ChecksumIEEE([]byte(name))%partitions], "%c%d %s\n", witness, bytes, name)
	return err
}

// read loads a partition and merges its records by object name.
func (p *partitioner) read(partition int) (map[string]objectState, error) {
	err := p.writers[partition].Flush()
	if err == nil {
		_, err = p.files[partition].Seek(0, io.SeekStart)
	}
	seen := map[string]objectState{}
	lines := bufio.NewScanner(p.files[partition])
	for err == nil && lines.Scan() {
		line := lines.Text()
		number, name, _ := strings.Cut(line[1:], " ")
		state := seen[name]
		bytes := int64(0)
		switch bytes, err = strconv.ParseInt(number, 10, 64); line[0] {
		case namedBefore:
			state.before = max(state.before, bytes)
		case namedAfter:
			state.after = max(state.after, bytes)
			state.named = true
		default:
			state.size = bytes
			state.listed = true
			state.young = line[0] == listedYoung
		}
		seen[name] = state
	}
	return seen, errors.Join(err, lines.Err())
}

func (p *partitioner) close() (err error) {
	for _, f := range p.files {
		err = errors.Join(err, f.Close())
	}
	return err
}
