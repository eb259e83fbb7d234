package files

import (
	"context"
	"math"
	"strconv"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/gateway/ratelimit"
)

const (
	// bufferBytes is the buffer size per transfer.
	bufferBytes = 64 << 10
	// maxUserTransfers limits one user's concurrent transfers. Behind a proxy, a browser may request a
	// full screen of thumbnails at once.
	maxUserTransfers = 32
	// maxLinkDownloads limits the concurrent downloads of one file through one account's links, so that a popular
	// link leaves slots for the account's other links.
	maxLinkDownloads = maxUserTransfers / 2
	// stallTimeout is how long a transfer may make no progress.
	stallTimeout = 30 * time.Second
	// minRate is the minimum speed of a transfer in bytes per second. Even the slowest mobile networks exceed it, and a
	// disconnected client can resume. minBusyRate applies instead while over half of the slots are in use.
	minRate, minBusyRate = 2 << 10, 16 << 10
	// lockWait is how long a request waits for an earlier request to release the same upload.
	lockWait = 5 * time.Second
)

// Descriptors returns the maximum number of file descriptors that a Service uses. Each transfer needs two:
// the upload and its processed copy.
func Descriptors(transfers int) int { return 2*transfers + 3*maxDeletions + partitions }

var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// newTransferPools returns the pool of transfer slots, and the pool that enforces maxLinkDownloads.
func newTransferPools(l *limiter.Limiter, slots int) (transfers, linkDownloads *limiter.Pool) {
	transfers = l.NewPool(limiter.Config{
		Name: "file_transfers", Capacity: int64(slots), PerAccount: maxUserTransfers, ErrFull: errFileTransfersOverloaded, ErrShare: errTooManyTransfers,
	})
	return transfers, limiter.NewTenantPool(limiter.Config{Capacity: math.MaxInt32, PerAccount: maxLinkDownloads, ErrShare: errTooManyLinkDownloads})
}

// beginTransfer acquires a transfer slot. The caller must call end to release it.
func (s *Service) beginTransfer(party limiter.Party) (end func(), err error) {
	lease, err := s.transfers.Take(party, 1)
	if err != nil {
		return nil, s.metrics.problem(overloaded, err)
	}
	s.metrics.transfers.Inc()
	return sync.OnceFunc(func() {
		lease.Release()
		s.metrics.transfers.Dec()
	}), nil
}

// beginLinkDownload is like beginTransfer, for a download through a link. The links of an account and its bots are
// one party of their own, because their creator cannot stop others from using them.
func (s *Service) beginLinkDownload(creator entity.Caller, object string) (end func(), err error) {
	account := strconv.FormatUint(limiter.PartyOf(creator).Account, 10)
	partyOf := func(name string) limiter.Party {
		return limiter.Party{Tenant: creator.Tenant, Account: entity.UserNumber(creator.Tenant, name)}
	}
	ofFile, err := s.linkDownloads.Take(partyOf(account+" "+object), 1)
	if err != nil {
		return nil, s.metrics.problem(overloaded, err)
	}
	endTransfer, err := s.beginTransfer(partyOf("links of " + account))
	if err != nil {
		ofFile.Release()
		return nil, err
	}
	return sync.OnceFunc(func() {
		ofFile.Release()
		endTransfer()
	}), nil
}

// A speedCheck enforces the minimum speed of a transfer. Waiting for the client uses up the time that is left, and each
// transferred byte adds to it, up to maxStall.
type speedCheck struct {
	transfers *limiter.Pool
	maxStall  time.Duration
	behind    time.Duration // how much of maxStall is used up
}

// deadline returns when a read or write that starts now must end.
func (p *speedCheck) deadline(now time.Time) time.Time { return now.Add(p.maxStall - p.behind) }

// record accounts for a read or write.
func (p *speedCheck) record(bytes int, took time.Duration) {
	rate := time.Duration(minRate)
	if slots := p.transfers.Stats(); slots.Used > slots.Capacity/2 {
		rate = minBusyRate
	}
	p.behind = max(0, p.behind+took-time.Duration(bytes)*time.Second/rate)
}

// delayUnit is the processing time per delayRate token. Shorter durations are free.
const delayUnit = 10 * time.Millisecond

// delayRate limits how long one user's media processing can block other users: a burst of 6 seconds, then
// 5% of the time.
var delayRate = ratelimit.Rate{Each: 20 * delayUnit, Burst: int(6 * time.Second / delayUnit)}

// chargeDelay charges spent to the account's delayRate budget, and reports whether any budget remains.
func (s *Service) chargeDelay(who entity.Caller, spent time.Duration) bool {
	return s.delays.Charge(ratelimit.User{Tenant: who.Tenant, Number: limiter.PartyOf(who).Account}, delayRate, int(spent/delayUnit), time.Now()) == 0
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
