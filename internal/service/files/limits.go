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

const (
	// bufferBytes is the buffer size per transfer.
	bufferBytes = 64 << 10
	// maxUserTransfers limits one user's concurrent transfers. Behind a proxy, a browser may request a
	// full screen of thumbnails at once.
	maxUserTransfers = 32
	// maxUserTransfersBusy is the per-user limit once half of all slots are in use, so that a few users
	// cannot take the rest.
	maxUserTransfersBusy = 2
	// visitorsPart limits anonymous visitors to a quarter of all slots, so that they alone cannot trigger
	// maxUserTransfersBusy for signed-in users.
	visitorsPart = 4
	// turnWait is how long a file waits for the same user's other files to finish processing.
	turnWait = 30 * time.Second
	// lockWait is how long a request waits for an earlier request to release the same upload.
	lockWait = 5 * time.Second
)

// Descriptors returns the maximum number of file descriptors that a Service uses. Each transfer needs two:
// the upload and its processed copy.
func Descriptors(transfers int) int { return 2*transfers + 3*maxDeletions + partitions }

var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// transfers counts the uploads and downloads in progress.
type transfers struct {
	limit   int
	metrics *metrics
	delays  ratelimit.Buckets[ratelimit.User]

	mu       sync.Mutex // guards the fields below
	all      int
	visitors int // anonymous transfers, included in all
	of       map[ratelimit.User]*userTransfers
}

// userTransfers tracks one user's transfers in progress.
type userTransfers struct {
	transfers int
	linked    map[string]int // downloads through shared links, by object name
	// cleaning is a semaphore that admits one of the user's files to the media cleaner at a time, so that
	// users share it fairly.
	cleaning chan struct{}
}

// acquireCleaner waits until none of the user's other files is being processed. The caller must call end
// to release the semaphore.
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

// delayUnit is the processing time per delayRate token. Shorter durations are free.
const delayUnit = 10 * time.Millisecond

// delayRate limits how long one user's media processing can block other users: a burst of 6 seconds, then
// 5% of the time.
var delayRate = ratelimit.Rate{Each: 20 * delayUnit, Burst: int(6 * time.Second / delayUnit)}

// chargeDelay charges spent to the user's delayRate budget, and reports whether any budget remains.
func (t *transfers) chargeDelay(who entity.Caller, spent time.Duration) bool {
	return t.delays.Charge(ratelimit.User{Tenant: who.Tenant, Number: who.Number}, delayRate, int(spent/delayUnit), time.Now()) == 0
}

// begin acquires a transfer slot. The caller must call end to release it.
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
		return nil, nil, t.metrics.problem(overloaded, errFileTransfersOverloaded)
	case ut.transfers >= maxUserTransfers || ut.transfers >= maxUserTransfersBusy && taken >= most/2:
		return nil, nil, t.metrics.problem(overloaded, errTooManyTransfers)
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

// beginLinked is like begin, for a download through a shared link. All links by one creator share a
// separate pool of slots, of which one file can use at most half.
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
		return nil, t.metrics.problem(overloaded, errTooManyLinkDownloads)
	}
	return end, nil
}

// locks gives one request at a time access to an object. A new request preempts the current holder, whose
// connection has probably dropped silently.
type locks struct {
	mu   sync.Mutex // guards held
	held map[string]*lock
}

type lock struct {
	interrupt context.CancelFunc
	released  chan struct{}
}

// take acquires the lock for name, or returns ErrLocked after lockWait. The returned context is canceled
// when another request wants the lock.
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

// claim acquires the lock for name and returns nil, or returns the current holder.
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

// requireDiskSpace returns ErrDiskFull if writing bytes would cut into the space reserved for messages.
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
		return fmt.Errorf("uploads are being rejected because the disk for files is full or unavailable: %w", err)
	}
	return nil
}

// checkDiskSpace is like requireDiskSpace, but returns the raw error and records no metrics.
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
