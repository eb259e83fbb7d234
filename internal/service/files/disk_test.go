package files

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
)

const mib = 1 << 20

// fakeDisk simulates a disk with room free bytes, and uses fits to admit each write.
type fakeDisk struct {
	diskCounts
	room  int64
	today map[limiter.Party]int64
}

func newFakeDisk(room int64) *fakeDisk {
	return &fakeDisk{newDiskCounts(), room, map[limiter.Party]int64{}}
}

func (d *fakeDisk) write(c diskUser, bytes int64) bool {
	held := usedBytes{d.all, d.developers[c.developer], d.tenants[c.party.Tenant], d.accounts[c.party], d.today[c.party]}
	if bytes > d.room || !fits(c, held, d.room, bytes) {
		return false
	}
	d.add(c, bytes)
	d.room -= bytes
	d.today[c.party] += bytes
	return true
}

// fill writes as much as c is allowed to, and returns the total bytes that c then stores.
func (d *fakeDisk) fill(c diskUser) int64 {
	for size := int64(256 * mib); size >= mib/4; {
		if !d.write(c, size) {
			size /= 2
		}
	}
	return d.accounts[c.party]
}

func accountOf(developer uint64, tenant entity.Tenant, number uint64) diskUser {
	return diskUser{party: limiter.Party{Tenant: tenant, Account: number}, developer: developer}
}

func TestDisk_LargestConsumerIsRefusedFirst(t *testing.T) {
	const diskBytes = 4096 * mib
	for _, c := range []struct {
		name      string
		developer uint64
		tenants   []entity.Tenant
		accounts  uint64 // in each tenant
		maxBytes  int64  // the most that these accounts can store together
		victim    diskUser
	}{
		{"one account", 0, []entity.Tenant{1}, 1, diskBytes/5 + 1, accountOf(0, 1, 1)},
		{"25 accounts", 0, []entity.Tenant{1}, 25, diskBytes * 7 / 8, accountOf(0, 1, 1)},
		{"another tenant of the operator", 0, []entity.Tenant{2}, 1000, diskBytes * 15 / 16, accountOf(0, 1, 1)},
		{"five apps, against the operator", 7, []entity.Tenant{11, 12, 13, 14, 15}, 100, diskBytes/5 + 1, accountOf(0, 1, 1)},
		{"five apps, against a developer", 7, []entity.Tenant{11, 12, 13, 14, 15}, 100, diskBytes/5 + 1, accountOf(8, 21, 1)},
		{"25 accounts of an app, against its other users", 7, []entity.Tenant{11}, 25, diskBytes/5 + 1, accountOf(7, 11, 1)},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newFakeDisk(diskBytes)
			d.write(c.victim, 1)
			for _, tenant := range c.tenants {
				for number := range c.accounts {
					d.fill(accountOf(c.developer, tenant, 100+number))
				}
			}
			if d.all > c.maxBytes {
				t.Errorf("they took %d MiB, want at most %d", d.all/mib, c.maxBytes/mib)
			}
			if !d.write(c.victim, 3*mib) {
				t.Errorf("a photo of another user is refused, with %d MiB free", d.room/mib)
			}
		})
	}
}

func TestDisk_AbusersDoNotReduceAnotherShare(t *testing.T) {
	const diskBytes = 1500 * mib
	d := newFakeDisk(diskBytes)
	d.fill(accountOf(0, 1, 100))
	for number := range uint64(100) {
		d.fill(accountOf(7, 11, 100+number))
	}
	for _, victim := range []diskUser{accountOf(8, 21, 1), accountOf(0, 1, 1)} {
		want := newFakeDisk(diskBytes).fill(victim)
		if got := d.fill(victim); got < want*3/4 {
			t.Errorf("%v stored %d MiB, want about %d as on an empty disk", victim.party, got/mib, want/mib)
		}
	}
}

func TestDisk_FilesThatOutliveTheirOwnerCannotTakeTheReserve(t *testing.T) {
	const diskBytes = 400 * mib
	d := newFakeDisk(diskBytes)
	eve := accountOf(0, 1, 100)
	for d.write(eve, mib) {
		d.accounts[eve.party] = 0 // Eve reports and deletes the file, so it stays on disk but no longer counts as hers.
	}
	if d.room < diskBytes/4 {
		t.Errorf("%d MiB are left, want a quarter of %d", d.room/mib, diskBytes/mib)
	}
}
