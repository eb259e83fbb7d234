package botapi

import (
	"io"
	"net/http"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/storage/objects"
)

// Spools reserve disk space in blocks. Each takes at least one, so the limits also bound the open files.
const (
	spoolBlockBytes = 4 << 20
	maxNodeBlocks   = 256 // for the node
	maxOwnerBlocks  = 48  // for all bots of one user, or for one bot of the operator
)

var errCannotSpool = newError(http.StatusInsufficientStorage, "the server cannot store files now")

// A spool is a temporary file for the uploads of one request. They cannot go directly to the file service,
// because it needs their sizes first, and because the other parameters may follow them.
type spool struct {
	file   *objects.Draft
	size   int64
	blocks limiter.Lease
}

func (r *request) newSpool() (*spool, error) {
	s := &spool{blocks: r.spooled.EmptyLease(r.bot.party())}
	err := s.reserve(1)
	if err != nil {
		return nil, err
	}
	if s.file, err = r.Files.CreateTemp(r.bot.caller, maxUploadBytes); err != nil {
		s.blocks.Release()
		if entity.Public(err).Code == entity.TooLarge {
			return nil, err
		}
		return nil, errCannotSpool
	}
	return s, nil
}

// add copies a file into the spool, and returns a reader of the copy.
func (s *spool) add(content io.Reader) (*io.SectionReader, error) {
	start := s.size
	n, err := io.Copy(s, content)
	return io.NewSectionReader(s.file, start, n), err
}

// Write implements io.Writer.
func (s *spool) Write(p []byte) (int, error) {
	if err := s.reserve(s.size + int64(len(p))); err != nil {
		return 0, err
	}
	n, err := s.file.WriteAt(p, s.size)
	s.size += int64(n)
	if err != nil {
		return n, errCannotSpool
	}
	return n, nil
}

// reserve lets the spool grow to size bytes.
func (s *spool) reserve(size int64) error {
	if size > maxUploadBytes {
		return errTooLarge
	}
	return resizeLease(&s.blocks, (size+spoolBlockBytes-1)/spoolBlockBytes)
}

func (s *spool) close() {
	_ = s.file.Close() // The content is no longer needed.
	s.blocks.Release()
}

func blockConfig(name string) limiter.Config {
	return limiter.Config{Name: name, Capacity: maxNodeBlocks, PerAccount: maxOwnerBlocks}
}

// resizeLease is like lease.Resize, with an error in Telegram's format.
func resizeLease(lease *limiter.Lease, blocks int64) error {
	if err := lease.Resize(blocks); err != nil {
		return tooManyRequests(time.Second)
	}
	return nil
}
