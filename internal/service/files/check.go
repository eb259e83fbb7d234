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
)

const (
	// orphanGrace is the age below which an object that no row names is not reported: its deletion is
	// probably on its way. Those from before the start are never young: a restore may have left them.
	orphanGrace = time.Hour
	// maxExamples bounds the names of each kind in a report.
	maxExamples = 100
	// partitions is the number of temporary files among which a check deals the names. One is in memory at a
	// time: 64, so that is about 2 MB for a million objects.
	partitions = 64
)

// ObjectLister calls yield with each object that the rows name at one moment, until that fails. bytes is 0 if it
// need not exist.
type ObjectLister func(yield func(name string, bytes int64) error) error

// CheckResult is the result of comparing the object store with the rows.
type CheckResult struct {
	Objects int64 `json:"objects"` // in the store
	Bytes   int64 `json:"bytes"`

	Missing   Finding `json:"missing"`
	Truncated Finding `json:"truncated"` // or longer than they should be
	Changed   Finding `json:"changed"`   // only if they were read
	Unnamed   Finding `json:"unnamed"`   // no row names them
	Young     int64   `json:"young"`     // unnamed, but too young to say so
	Deleted   int64   `json:"deleted"`   // of the unnamed ones
}

// A Finding counts objects that have the same problem.
type Finding struct {
	Objects int64    `json:"objects"`
	Bytes   int64    `json:"bytes"`
	Names   []string `json:"names,omitempty"` // the first ones
}

func (f *Finding) add(name string, bytes int64) {
	if f.Objects, f.Bytes = f.Objects+1, f.Bytes+bytes; len(f.Names) < maxExamples {
		f.Names = append(f.Names, name)
	}
}

// A witness says where a check has seen an object. Each is one byte in a partition.
const (
	namedBefore = 'b'
	namedAfter  = 'a'
	listedOld   = 'o'
	listedYoung = 'y'
)

// objectState is an object's state according to the rows and the store.
type objectState struct {
	before, after int64 // its size by the rows; 0: they do not need it
	size          int64 // in the store
	named         bool  // afterwards
	listed, young bool
}

// Check compares the store with the rows, while both change. It reads the rows before and after it lists the
// store. An object is named from before its upload until it is discarded, and never again. So one that is
// needed both times must be in the list, and one in the list that is not named afterwards is never needed again.
// An object that was put before settled is never young.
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
			done.Objects, done.Bytes = done.Objects+1, done.Bytes+state.size
		}
		switch needed := state.before > 0 && state.after > 0; {
		case needed && !state.listed:
			done.Missing.add(name, state.after)
		case needed && state.size != state.after:
			if done.Truncated.add(name, state.after); s.clustered() {
				_ = s.recordLoss(name, loss{corrupt: true}) // So it is replaced, also if it is too long.
			}
		case state.named || !state.listed || state.before > 0: // The last was discarded during the check.
		case state.young:
			done.Young++
		default:
			if done.Unnamed.add(name, state.size); deleteUnnamed {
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
		p.files, p.writers = append(p.files, f), append(p.writers, bufio.NewWriter(f))
		if err := os.Remove(f.Name()); err != nil { // So a crash leaves nothing.
			return err
		}
	}
	return nil
}

func (p *partitioner) add(ctx context.Context, witness byte, name string, bytes int64) error {
	if ctx.Err() != nil {
		return errStopping
	}
	_, err := fmt.Fprintf(p.writers[crc32.ChecksumIEEE([]byte(name))%partitions], "%c%d %s\n", witness, bytes, name)
	return err
}

// read reads a partition.
func (p *partitioner) read(partition int) (map[string]objectState, error) {
	err := p.writers[partition].Flush()
	if err == nil {
		_, err = p.files[partition].Seek(0, io.SeekStart)
	}
	seen, lines := map[string]objectState{}, bufio.NewScanner(p.files[partition])
	for err == nil && lines.Scan() {
		line := lines.Text()
		number, name, _ := strings.Cut(line[1:], " ")
		state, bytes := seen[name], int64(0)
		switch bytes, err = strconv.ParseInt(number, 10, 64); line[0] {
		case namedBefore:
			state.before = max(state.before, bytes)
		case namedAfter:
			state.after, state.named = max(state.after, bytes), true
		default:
			state.size, state.listed, state.young = bytes, true, line[0] == listedYoung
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
