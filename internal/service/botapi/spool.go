package botapi

import (
	"io"
	"net/http"
	"sync"
	"time"

	"kith/actors/entity"
	"kith/storage/objects"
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
	budget *blockBudget
	owner  entity.Ref
	blocks int64 // reserved in budget
}

func (r *request) newSpool() (*spool, error) {
	s := &spool{budget: &r.spooled, owner: r.bot.owner()}
	err := s.reserve(1)
	if err != nil {
		return nil, err
	}
	if s.file, err = r.Files.CreateTemp(r.bot.caller, maxUploadBytes); err != nil {
		s.budget.release(s.owner, s.blocks)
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
	for ; s.blocks*spoolBlockBytes < size; s.blocks++ {
		if !s.budget.take(s.owner) {
			return tooManyRequests(time.Second)
		}
	}
	return nil
}

func (s *spool) close() {
	_ = s.file.Close() // The content is no longer needed.
	s.budget.release(s.owner, s.blocks)
}

// A blockBudget counts the blocks of disk space or memory that requests have reserved.
type blockBudget struct {
	mu      sync.Mutex // guards the fields below
	total   int64
	byOwner map[entity.Ref]int64
}

func (b *blockBudget) take(owner entity.Ref) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.total == maxNodeBlocks || b.byOwner[owner] == maxOwnerBlocks {
		return false
	}
	if b.byOwner == nil {
		b.byOwner = map[entity.Ref]int64{}
	}
	b.total++
	b.byOwner[owner]++
	return true
}

func (b *blockBudget) release(owner entity.Ref, blocks int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.total -= blocks
	if b.byOwner[owner] -= blocks; b.byOwner[owner] == 0 {
		delete(b.byOwner, owner)
	}
}
