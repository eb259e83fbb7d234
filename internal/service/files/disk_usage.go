package files

import (
	"maps"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/storage/objects"
)

const (
	// recountInterval is how long deleted files can still count toward a share of the disk.
	recountInterval = time.Second
	// recountPart lengthens the interval on a server with many tenants, so that counting takes 1/50 of the time.
	recountPart = 50
	// maxUploaders limits the accounts in diskUsage.today to a few megabytes. Further accounts are not tracked.
	maxUploaders = 100_000
)

// usedBytes are the bytes that files occupy on this node's disk, at each of a diskUser's levels.
type usedBytes struct {
	all, developer, tenant int64
	account                int64 // only its unfinished uploads and temporary files
	uploadedToday          int64 // by the account, even if it has deleted the files
}

// diskUsage counts the bytes on this node's disk. Writes are added at once. Deletions are noticed by the next recount.
type diskUsage struct {
	mu      sync.Mutex // guards the fields below
	counts  diskCounts
	next    time.Time               // when to recount
	writers map[string]diskUser     // by the file name of an unfinished upload; empty after a restart
	today   map[limiter.Party]int64 // the bytes that each account has uploaded on day
	day     time.Time
	temps   map[*objects.Draft]diskUser // closed files are removed by the next recount
}

type diskCounts struct {
	all        int64
	developers map[uint64]int64
	tenants    map[entity.Tenant]int64
	accounts   map[limiter.Party]int64
}

func newDiskCounts() diskCounts {
	return diskCounts{developers: map[uint64]int64{}, tenants: map[entity.Tenant]int64{}, accounts: map[limiter.Party]int64{}}
}

func (d *diskCounts) add(c diskUser, bytes int64) {
	d.all += bytes
	d.developers[c.developer] += bytes
	d.tenants[c.party.Tenant] += bytes
	d.accounts[c.party] += bytes
}

// addUpload records that c has written more bytes to the upload file with the given name.
func (u *diskUsage) addUpload(c diskUser, fileName string, bytes int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.writers[fileName] = c
	u.counts.add(c, int64(bytes))
	if u.today[c.party] > 0 || len(u.today) < maxUploaders {
		u.today[c.party] += int64(bytes)
	}
}

// addTemp counts a temporary file from the next recount until it is closed.
func (u *diskUsage) addTemp(c diskUser, f *objects.Draft) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.temps[f] = c
}

// heldBy returns the bytes that c uses. If a recount is due, one caller runs it while the others use the old counts.
func (s *Service) heldBy(c diskUser) usedBytes {
	u := &s.usage
	if u.claimRecount() {
		s.recount()
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	return usedBytes{u.counts.all, u.counts.developers[c.developer], u.counts.tenants[c.party.Tenant], u.counts.accounts[c.party], u.today[c.party]}
}

func (u *diskUsage) claimRecount() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := time.Now()
	if now.Before(u.next) {
		return false
	}
	if day := now.Truncate(24 * time.Hour); !day.Equal(u.day) {
		u.day = day
		clear(u.today)
	}
	u.next = now.Add(time.Minute) // recount sets the real time when it ends.
	return true
}

// recount adds up the tenants' objects, the files in the upload directory and the temporary files.
func (s *Service) recount() {
	began := time.Now()
	counts := newDiskCounts()
	u := &s.usage
	tenantOf := func(t entity.Tenant) diskUser {
		return diskUser{party: limiter.Party{Tenant: t}, developer: s.Tenants.Developer(t)}
	}
	if s.StoredBytes != nil {
		for _, t := range s.Tenants.All() {
			counts.add(tenantOf(t.Number), int64(s.StoredBytes(t)))
		}
	}
	u.mu.Lock()
	writers := maps.Clone(u.writers)
	temps := maps.Clone(u.temps)
	u.mu.Unlock()
	for name, bytes := range s.uploadSizes() {
		c, ok := writers[name]
		if !ok {
			digits, _, _ := strings.Cut(name, "-")
			number, _ := strconv.ParseUint(digits, 10, 32) // The name matches uploadFile.
			c = tenantOf(entity.Tenant(number))
		}
		counts.add(c, bytes)
		delete(writers, name)
	}
	for f, c := range temps {
		if info, err := f.StatOnDisk(); err == nil {
			counts.add(c, info.Size())
			delete(temps, f)
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for name := range writers {
		delete(u.writers, name)
	}
	for f := range temps {
		delete(u.temps, f)
	}
	u.counts = counts
	u.next = time.Now().Add(max(recountInterval, recountPart*time.Since(began)))
}

// uploadSizes returns the size of each unfinished upload's files, by the name of its main file.
func (s *Service) uploadSizes() map[string]int64 {
	sizes := map[string]int64{}
	all, _ := os.ReadDir(s.Dir) // If the directory cannot be read, uploads fail anyway.
	for _, e := range all {
		info, err := e.Info()
		if name := uploadFile.FindString(e.Name()); name != "" && err == nil {
			sizes[name] += info.Size()
		}
	}
	return sizes
}
