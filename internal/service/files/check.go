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
	// youngFor is the age below which an object that no row names is not reported: its deletion is
	// probably on its way. Those from before the start are never young: a restore may have left them.
	youngFor = time.Hour
	// maxExamples bounds the names of each kind in a report.
	maxExamples = 100
	// piles is the number of temporary files among which a check deals the names. One is in memory at a
	// time: 64, so that is about 2 MB for a million objects.
	piles = 64
)

// Names calls yield with each object that the rows name at one moment, until that fails. bytes is 0 if it
// need not exist.
type Names func(yield func(name string, bytes int64) error) error

// Checked is the result of a check.
type Checked struct {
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

// A witness says where a check has seen an object. Each is a letter in a pile.
const (
	namedBefore = 'b'
	namedAfter  = 'a'
	listedOld   = 'o'
	listedYoung = 'y'
)

// A sighting is all that a check knows of an object.
type sighting struct {
	before, after int64 // its size by the rows; 0: they do not need it
	size          int64 // in the store
	named         bool  // afterwards
	listed, young bool
}

// Check compares the store with the rows, while both change. It reads the rows before and after it lists the
// store. An object is named from before its upload until it is discarded, and never again. So one that is
// needed both times must be in the list, and one in the list that is not named afterwards is never needed again.
// An object that was put before settled is never young.
func (d *Depot) Check(names Names, deleteUnnamed bool, settled time.Time) (done Checked, err error) {
	var all dealer
	defer func() { err = errors.Join(err, all.close()) }()
	if err := all.open(d.Dir); err != nil {
		return done, fmt.Errorf("create temporary files: %w", err)
	}
	named := func(witness byte) error {
		return names(func(name string, bytes int64) error { return all.deal(d.crew.Working(), witness, name, bytes) })
	}
	if err := named(namedBefore); err != nil {
		return done, err
	}
	if err := d.list(&all, settled); err != nil {
		return done, err
	}
	if err := named(namedAfter); err != nil {
		return done, err
	}
	for i := range piles {
		seen, err := all.take(i)
		if err == nil {
			err = d.judge(seen, &done, deleteUnnamed)
		}
		if err != nil {
			return done, err
		}
	}
	return done, nil
}

func (d *Depot) list(all *dealer, settled time.Time) (failed error) {
	err := d.Store.List(d.crew.Working(), func(name string, bytes int64, at time.Time) bool {
		witness := byte(listedYoung)
		if at.Before(d.opened) || at.Before(settled) || time.Since(at) > youngFor {
			witness = listedOld
		}
		failed = all.deal(d.crew.Working(), witness, name, bytes)
		return failed == nil
	})
	return errors.Join(err, failed)
}

func (d *Depot) judge(seen map[string]sighting, done *Checked, deleteUnnamed bool) error {
	for name, s := range seen {
		if s.listed {
			done.Objects, done.Bytes = done.Objects+1, done.Bytes+s.size
		}
		switch needed := s.before > 0 && s.after > 0; {
		case needed && !s.listed:
			done.Missing.add(name, s.after)
		case needed && s.size != s.after:
			if done.Truncated.add(name, s.after); d.clustered() {
				_ = d.lose(name, loss{changed: true}) // So it is replaced, also if it is too long.
			}
		case s.named || !s.listed || s.before > 0: // The last was discarded during the check.
		case s.young:
			done.Young++
		default:
			if done.Unnamed.add(name, s.size); deleteUnnamed {
				if err := d.delete(name); err != nil {
					return err
				}
				done.Deleted++
			}
		}
	}
	return nil
}

// A dealer deals sightings into piles on the disk, so that all of one object are in the same.
type dealer struct {
	files   []*os.File
	writers []*bufio.Writer
}

func (p *dealer) open(dir string) error {
	for range piles {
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

func (p *dealer) deal(ctx context.Context, witness byte, name string, bytes int64) error {
	if ctx.Err() != nil {
		return errStopping
	}
	_, err := fmt.Fprintf(p.writers[crc32.ChecksumIEEE([]byte(name))%piles], "%c%d %s\n", witness, bytes, name)
	return err
}

// take reads a pile.
func (p *dealer) take(pile int) (map[string]sighting, error) {
	err := p.writers[pile].Flush()
	if err == nil {
		_, err = p.files[pile].Seek(0, io.SeekStart)
	}
	seen, lines := map[string]sighting{}, bufio.NewScanner(p.files[pile])
	for err == nil && lines.Scan() {
		line := lines.Text()
		number, name, _ := strings.Cut(line[1:], " ")
		s, bytes := seen[name], int64(0)
		switch bytes, err = strconv.ParseInt(number, 10, 64); line[0] {
		case namedBefore:
			s.before = max(s.before, bytes)
		case namedAfter:
			s.after, s.named = max(s.after, bytes), true
		default:
			s.size, s.listed, s.young = bytes, true, line[0] == listedYoung
		}
		seen[name] = s
	}
	return seen, errors.Join(err, lines.Err())
}

func (p *dealer) close() (err error) {
	for _, f := range p.files {
		err = errors.Join(err, f.Close())
	}
	return err
}
