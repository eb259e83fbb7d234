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
	// transfersEach bounds the transfers of one person. 32: behind a proxy a browser asks for a whole
	// screen of thumbnails at once.
	transfersEach = 32
	// transfersEachBusy applies while half of all places are taken, so that a few people cannot take the rest.
	transfersEachBusy = 2
	// visitorsPart says that all who have no account share a quarter of the places. So they never make it busy for the others.
	visitorsPart = 4
	// turnWait is how long a file waits until other files of its owner are clean.
	turnWait = 30 * time.Second
	// lockWait is how long a request waits for another one of the same upload to end.
	lockWait = 5 * time.Second
)

// Descriptors returns how many files a Depot has open at most: each transfer its upload, and what is made of it.
func Descriptors(transfers int) int { return 2*transfers + 3*maxChores + piles }

var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// transfers counts the uploads and downloads in progress.
type transfers struct {
	most    int
	metrics *metrics
	holdUps ratelimit.Buckets[ratelimit.User]

	mu       sync.Mutex // guards the fields below
	all      int
	visitors int // of all
	of       map[ratelimit.User]*sharer
}

// A sharer is somebody who has transfers.
type sharer struct {
	transfers int
	linked    map[string]int // those that go to whoever has a link, by file
	// cleaning is full while one of their files is cleaned or waits for the cleaner. So people take turns there.
	cleaning chan struct{}
}

// turn waits until no other file of the sharer is being cleaned. The turn lasts until end is called.
func (s *sharer) turn(ctx context.Context) (end func(), err error) {
	select {
	case s.cleaning <- struct{}{}:
		return func() { <-s.cleaning }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(turnWait):
		return nil, media.ErrBusy
	}
}

// holdUpUnit is what a token of holdUpRate stands for. Less is not counted.
const holdUpUnit = 10 * time.Millisecond

// holdUpRate is for how long one person's pictures and films may hold up those of others: six seconds, and then a twentieth of the time.
var holdUpRate = ratelimit.Rate{Each: 20 * holdUpUnit, Burst: int(6 * time.Second / holdUpUnit)}

// holdUp counts such time, and reports whether the person has any left.
func (t *transfers) holdUp(who entity.Caller, spent time.Duration) bool {
	return t.holdUps.Owe(ratelimit.User{Tenant: who.Tenant, Number: who.Number}, holdUpRate, int(spent/holdUpUnit), time.Now()) == 0
}

// begin takes a place until end is called.
func (t *transfers) begin(who entity.Caller) (s *sharer, end func(), err error) {
	user := ratelimit.User{Tenant: who.Tenant, Number: who.Number}
	t.mu.Lock()
	defer t.mu.Unlock()
	if s = t.of[user]; s == nil {
		s = &sharer{linked: map[string]int{}, cleaning: make(chan struct{}, 1)}
	}
	taken, most, visitor := t.all, t.most, 0
	if who.IsAnonymous() {
		taken, most, visitor = t.visitors, max(1, t.most/visitorsPart), 1
	}
	switch {
	case t.all >= t.most || taken >= most:
		return nil, nil, t.metrics.problem(crowded, entity.Errorf(entity.Overloaded, "too many files are being sent and fetched; try again"))
	case s.transfers >= transfersEach || s.transfers >= transfersEachBusy && taken >= most/2:
		return nil, nil, t.metrics.problem(crowded, entity.Errorf(entity.Exhausted, "you are sending and fetching too many files at once"))
	}
	t.all, t.visitors = t.all+1, t.visitors+visitor
	s.transfers++
	t.of[user] = s
	t.metrics.transfers.Inc()
	return s, sync.OnceFunc(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.all, t.visitors = t.all-1, t.visitors-visitor
		if s.transfers--; s.transfers == 0 {
			delete(t.of, user)
		}
		t.metrics.transfers.Dec()
	}), nil
}

// beginLinked is begin for whoever has a link to a file. They take no place of its maker, and half of those of all the maker's links.
func (t *transfers) beginLinked(maker entity.Caller, file string) (end func(), err error) {
	maker.Number = ratelimit.LinksOf(maker).Number
	s, ended, err := t.begin(maker)
	if err != nil {
		return nil, err
	}
	count := func(more int) int {
		t.mu.Lock()
		defer t.mu.Unlock()
		if s.linked[file] += more; s.linked[file] == 0 {
			delete(s.linked, file)
		}
		return s.linked[file]
	}
	end = sync.OnceFunc(func() { count(-1); ended() })
	if count(1) > transfersEach/2 {
		end()
		return nil, t.metrics.problem(crowded, entity.Errorf(entity.Exhausted, "too many are fetching this file at once"))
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

// requireRoom returns an error if so many more bytes would leave too little of the disk to messages.
func (d *Depot) requireRoom(bytes uint64) error {
	if err := d.room(bytes); err != nil {
		return d.stored(err)
	}
	return nil
}

// RoomWarning returns an error while the disk has no room for a large photo.
func (d *Depot) RoomWarning() error {
	const photoBytes = 16 << 20
	if err := d.room(photoBytes); err != nil {
		return fmt.Errorf("uploads are refused, because of the disk for files: %w", err)
	}
	return nil
}

// room is requireRoom, but counts nothing.
func (d *Depot) room(bytes uint64) error {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(d.Dir, &disk); err != nil {
		return err
	}
	if free := disk.Bavail * uint64(disk.Bsize); free < d.KeepFree || free-d.KeepFree < bytes {
		return syscall.ENOSPC
	}
	return nil
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
