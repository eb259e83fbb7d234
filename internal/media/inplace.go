package media

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"
)

const (
	// inPlaceMemoryBytes is the memory needed to clean a file at the parser limits, such as maxBoxes and
	// maxSamples.
	inPlaceMemoryBytes = 96 << 20
	// A file that exceeds 1/usualShare of any parser limit is scheduled as costly.
	usualShare = 32
)

// A File is a file that can be edited in place, such as an *os.File.
type File interface {
	io.ReaderAt
	io.WriterAt
	Stat() (fs.FileInfo, error)
}

// InPlace overwrites the metadata of a Sound, Video or DownloadOnly file: locations,
// device details, titles, recording times, and the samples of subtitle and metadata tracks. The file size
// does not change. Files in other formats, and files rejected with ErrUncleanable, are left untouched.
//
// InPlace is idempotent, and can be rerun after an interruption. The caller must sync f. worked is the
// CPU time of the call, and is set even on error.
func (c *Cleaner) InPlace(ctx context.Context, f File) (worked time.Duration, err error) {
	if worked, err = c.cleanInPlace(ctx, f, usualShare); !errors.Is(err, ErrUncleanable) {
		return worked, err
	}
	more, err := c.cleanInPlace(ctx, f, 1) // Retry with the full limits.
	return worked + more, err
}

// cleanInPlace cleans f with each parser limit divided by share.
func (c *Cleaner) cleanInPlace(ctx context.Context, f File, share int64) (worked time.Duration, err error) {
	turn, err := c.newLease(ctx, min(inPlaceMemoryBytes/share, c.budget()), share == 1)
	if err != nil {
		return 0, err
	}
	defer turn.release()
	err = cleanWithLease(ctx, f, share, turn)
	return turn.worked + turn.sliceWork(), err
}

func cleanWithLease(ctx context.Context, f File, share int64, turn *lease) error {
	info, err := f.Stat()
	if err != nil {
		return fmt.Errorf("read the file: %w", err)
	}
	turn.noTimeLimit = true
	c := &container{r: &source{ctx: ctx, r: f, size: info.Size(), yield: turn.yield}, size: info.Size()}
	c.parse(share)
	if c.err != nil {
		return c.err
	}
	if err := c.write(f); err != nil {
		return fmt.Errorf("clean the file: %w", err)
	}
	return nil
}

func (c *container) write(f File) error {
	zeros := make([]edit, 0, len(c.blanks))
	slices.SortFunc(c.blanks, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var at int64 // Never moves backward, so overlapping blanks are written once.
	for _, s := range c.blanks {
		for at = max(at, s.from); at < s.to; at = min(s.to, at+bufferBytes) {
			zeros = append(zeros, edit{span: span{at, min(s.to, at+bufferBytes)}})
		}
	}
	if err := c.overwrite(f, c.patches); err != nil {
		return err
	}
	return c.overwrite(f, zeros)
}

// overwrite applies edits to f. Nearby edits are batched into one read and one write, so the I/O is
// limited by the file size rather than the number of edits. Unchanged ranges are not written.
func (c *container) overwrite(f File, edits []edit) error {
	slices.SortFunc(edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	have, want := make([]byte, bufferBytes), make([]byte, bufferBytes)
	for len(edits) > 0 {
		from := edits[0].from
		to := edits[0].to
		n := 1
		for ; n < len(edits) && edits[n].to <= from+bufferBytes; n++ {
			to = max(to, edits[n].to)
		}
		have = have[:to-from]
		want = want[:to-from]
		if _, err := c.r.ReadAt(have, from); err != nil {
			return err
		}
		copy(want, have)
		for _, e := range edits[:n] {
			clear(want[e.from-from : e.to-from])
			copy(want[e.from-from:], e.text)
		}
		edits = edits[n:]
		if bytes.Equal(have, want) {
			continue
		}
		if _, err := f.WriteAt(want, from); err != nil {
			return err
		}
	}
	return nil
}
