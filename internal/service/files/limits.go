package files

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
	"kith/internal/media"
)

// Refusals that have a status of their own in HTTP.
var (
	ErrLocked   = entity.Errorf(entity.Conflict, "the server is still busy with this upload; try again in a moment")
	ErrChecksum = entity.Errorf(entity.Invalid, "these bytes do not match their checksum; send them again")
	ErrStalled  = entity.Errorf(entity.Expired, "the bytes came too slowly; ask for the offset and go on from there")
	ErrDiskFull = entity.Errorf(entity.Overloaded, "the server has no room for files just now; try again later")
)

const (
	// bufferBytes is the memory of one transfer.
	bufferBytes = 64 << 10
	// maxUserTransfers bounds the transfers of one person. 32: behind a proxy a browser asks for a whole
	// screen of thumbnails at once.
	maxUserTransfers = 32
	// maxUserTransfersBusy applies while half of all places are taken, so that a few people cannot take the rest.
	maxUserTransfersBusy = 2
	// visitorsPart says that all who have no account share a quarter of the places. So they never make it busy for the others.
	visitorsPart = 4
	// turnWait is how long a file waits until other files of its owner are clean.
	turnWait = 30 * time.Second
	// lockWait is how long a request waits for another one of the same upload to end.
	lockWait = 5 * time.Second
)

// Descriptors returns how many files a Service has open at most: each transfer its upload, and what is made of it.
func Descriptors(transfers int) int { return 2*transfers + 3*maxDeletions + partitions }

var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// transfers counts the uploads and downloads in progress.
type transfers struct {
	limit   int
	metrics *metrics
	delays  ratelimit.Buckets[ratelimit.User]

	mu       sync.Mutex // guards the fields below
	all      int
	visitors int // of all
	of       map[ratelimit.User]*userTransfers
}

// userTransfers tracks one user's transfers in progress.
type userTransfers struct {
	transfers int
	linked    map[string]int // those that go to whoever has a link, by file
	// cleaning is full while one of their files is cleaned or waits for the cleaner. So people take turns there.
	cleaning chan struct{}
}

// acquireCleaner waits until no other file of the user is being cleaned. The turn lasts until end is called.
func (ut *userTransfers) acquireCleaner(ctx context.Context) (end func(), err error) {
	select {
	case ut.cleaning <- struct{}{}:
		return func() { <-ut.cleaning }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(turnWait):
		return nil, media.ErrBusy
	}
}

// delayUnit is what a token of delayRate stands for. Less is not counted.
const delayUnit = 10 * time.Millisecond

// delayRate is for how long one person's images and videos may hold up those of others: six seconds, and then a twentieth of the time.
var delayRate = ratelimit.Rate{Each: 20 * delayUnit, Burst: int(6 * time.Second / delayUnit)}

// chargeDelay counts such time, and reports whether the person has any left.
func (t *transfers) chargeDelay(who entity.Caller, spent time.Duration) bool {
	return t.delays.Charge(ratelimit.User{Tenant: who.Tenant, Number: who.Number}, delayRate, int(spent/delayUnit), time.Now()) == 0
}

// begin takes a place until end is called.
func (t *transfers) begin(who entity.Caller) (ut *userTransfers, end func(), err error) {
	user := ratelimit.User{Tenant: who.Tenant, Number: who.Number}
	t.mu.Lock()
	defer t.mu.Unlock()
	if ut = t.of[user]; ut == nil {
		ut = &userTransfers{linked: map[string]int{}, cleaning: make(chan struct{}, 1)}
	}
	taken, most, visitor := t.all, t.limit, 0
	if who.IsAnonymous() {
		taken, most, visitor = t.visitors, max(1, t.limit/visitorsPart), 1
	}
	switch {
	case t.all >= t.limit || taken >= most:
		return nil, nil, t.metrics.problem(overloaded, entity.Errorf(entity.Overloaded, "too many files are being sent and fetched; try again"))
	case ut.transfers >= maxUserTransfers || ut.transfers >= maxUserTransfersBusy && taken >= most/2:
		return nil, nil, t.metrics.problem(overloaded, entity.Errorf(entity.Exhausted, "you are sending and fetching too many files at once"))
	}
	t.all, t.visitors = t.all+1, t.visitors+visitor
	ut.transfers++
	t.of[user] = ut
	t.metrics.transfers.Inc()
	return ut, sync.OnceFunc(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.all, t.visitors = t.all-1, t.visitors-visitor
		if ut.transfers--; ut.transfers == 0 {
			delete(t.of, user)
		}
		t.metrics.transfers.Dec()
	}), nil
}

// beginLinked is begin for whoever has a link to a file. They take no place of its maker, and half of those of all the maker's links.
func (t *transfers) beginLinked(maker entity.Caller, file string) (end func(), err error) {
	maker.Number = ratelimit.LinksOf(maker).Number
	ut, ended, err := t.begin(maker)
	if err != nil {
		return nil, err
	}
	count := func(more int) int {
		t.mu.Lock()
		defer t.mu.Unlock()
		if ut.linked[file] += more; ut.linked[file] == 0 {
			delete(ut.linked, file)
		}
		return ut.linked[file]
	}
	end = sync.OnceFunc(func() { count(-1); ended() })
	if count(1) > maxUserTransfers/2 {
		end()
		return nil, t.metrics.problem(overloaded, entity.Errorf(entity.Exhausted, "too many are fetching this file at once"))
	}
	return end, nil
}

// locks let only one request work on an object. A later one interrupts the earlier one, whose connection
// has probably broken without anybody noticing.
type locks struct {
	mu   sync.Mutex // guards held
	held map[string]*lock
}

type lock struct {
	interrupt context.CancelFunc
	released  chan struct{}
}

// take waits for a lock. The context that it returns ends when somebody else wants it.
func (l *locks) take(ctx context.Context, name string) (wanted context.Context, release func(), err error) {
	late := time.NewTimer(lockWait)
	defer late.Stop()
	wanted, interrupt := context.WithCancel(ctx)
	mine := &lock{interrupt, make(chan struct{})}
	for other := l.claim(name, mine); other != nil; other = l.claim(name, mine) {
		other.interrupt()
		select {
		case <-other.released:
		case <-late.C:
			interrupt()
			return nil, nil, ErrLocked
		}
	}
	return wanted, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.held, name)
		interrupt()
		close(mine.released)
	}, nil
}

// claim takes a lock, or returns who has it.
func (l *locks) claim(name string, mine *lock) *lock {
	l.mu.Lock()
	defer l.mu.Unlock()
	if other := l.held[name]; other != nil {
		return other
	}
	if l.held == nil {
		l.held = map[string]*lock{}
	}
	l.held[name] = mine
	return nil
}

// requireDiskSpace returns an error if so many more bytes would leave too little of the disk to messages.
func (s *Service) requireDiskSpace(bytes uint64) error {
	if err := s.checkDiskSpace(bytes); err != nil {
		return s.recordStoreResult(err)
	}
	return nil
}

// DiskSpaceWarning returns an error while the disk has no room for a large photo.
func (s *Service) DiskSpaceWarning() error {
	const photoBytes = 16 << 20
	if err := s.checkDiskSpace(photoBytes); err != nil {
		return fmt.Errorf("uploads are refused, because of the disk for files: %w", err)
	}
	return nil
}

// checkDiskSpace is requireDiskSpace, but counts nothing.
func (s *Service) checkDiskSpace(bytes uint64) error {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(s.Dir, &disk); err != nil {
		return err
	}
	if free := disk.Bavail * uint64(disk.Bsize); free < s.KeepFree || free-s.KeepFree < bytes {
		return syscall.ENOSPC
	}
	return nil
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
