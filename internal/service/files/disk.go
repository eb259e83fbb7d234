package files

import (
	"errors"
	"fmt"
	"syscall"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
)

// Quotas are fixed numbers, and their sum can exceed the disk. The disk is therefore also divided by the limiter's
// rule, which needs no setting: the space for files is what they use plus what is free. A default quota that is
// computed at setup would miss resized disks.

const (
	// diskParts limits an account, or a developer with all their apps, to a fifth of the space for files. Two abusers
	// then leave a full share for a third party, outside the reserve. The pools' rule, half of what the others leave,
	// does not fit, because files stay for months and early abusers would keep most of the disk.
	diskParts = 5
	// tenantReserveParts reserves the last 1/16 of the space for files for tenants that hold less than 1/16.
	tenantReserveParts = 16
)

// A diskUser is an account that writes to the disk.
type diskUser struct {
	party     limiter.Party
	developer uint64 // 0 if the operator owns the tenant
	isApp     bool   // the account holds the files of a whole app
	quotaUsed int64  // the account's files and declared uploads, or its evidence; 0 with S3, where they are not on the disk
}

// diskUserOf looks up the account that pays for who's uploads. If uploader is not 0, it pays instead.
// It fails with a TooLarge error if checkTenant is set and the tenant is over its quota.
func (s *Service) diskUserOf(who entity.Caller, uploader uint64, checkTenant bool) (diskUser, error) {
	c := diskUser{party: limiter.PartyOf(who), developer: s.Tenants.Developer(who.Tenant), isApp: who.IsApp()}
	if uploader != 0 {
		c.party.Account = uploader
	}
	used, err := call[*pb.FileUsageResponse](s, who, &pb.FileUsageRequest{Account: c.party.Account, CheckTenant: checkTenant})
	if s.StoredBytes != nil {
		c.quotaUsed = int64(feature.HeldBytes(used))
	}
	return c, err
}

// admit returns an error if who may not begin an upload of the given size, because of the disk.
func (s *Service) admit(who entity.Caller, bytes uint64) error {
	room, err := s.roomFor(0)
	if err != nil {
		return s.recordStoreResult(err)
	}
	c, err := s.diskUserOf(who, 0, false)
	if err != nil || bytes > room { // An upload that exceeds the disk probably exceeds a limit with a better error.
		return err
	}
	c.quotaUsed += int64(bytes)
	return s.requireShareOf(room, c, bytes)
}

// requireShare returns ErrDiskFull if the disk has no room for more bytes, and feature.ErrShareExceeded if the room is
// reserved for others than c.
func (s *Service) requireShare(c diskUser, more uint64) error {
	room, err := s.roomFor(more)
	if err != nil {
		return s.recordStoreResult(err)
	}
	return s.requireShareOf(room, c, more)
}

// requireShareOf is like requireShare, for a disk that has the given room.
func (s *Service) requireShareOf(room uint64, c diskUser, more uint64) error {
	if !fits(c, s.heldBy(c), int64(room), int64(more)) {
		return s.metrics.problem(overShare, feature.ErrShareExceeded.WithRetryAfter(feature.RetryAfter))
	}
	return nil
}

// fits reports whether c stays within its share of the disk after it writes more bytes.
func fits(c diskUser, held usedBytes, room, more int64) bool {
	share := limiter.Share{Held: held.all + more, Room: room - more}
	tenant := held.tenant + more
	tenantReserve := (held.all + room) / tenantReserveParts
	parts := int64(diskParts)
	switch {
	case c.developer != 0:
		// A developer's apps are not a level of their own, because the fractions and reserves of all levels multiply.
		share = share.DivideStorage(held.developer+more, diskParts)
		parts = feature.TenantParts
	case held.tenant < held.all && tenant > tenantReserve:
		// A tenant of the operator is often the only busy one, so it gets nearly the whole disk.
		share.Room = max(0, share.Room-tenantReserve)
	}
	if c.isApp {
		parts = 1
	}
	account := max(c.quotaUsed, held.account+more)
	if share.Room <= share.Held/3 {
		// Only the reserve is left, and deleted files may still use the disk, as the evidence of a report or in a backup.
		account = max(account, held.uploadedToday+more)
	}
	account = min(account, tenant) // quotaUsed includes duplicates, and data that has not arrived.
	if account > feature.SmallAccountBytes {
		share = share.DivideStorage(account, parts)
	}
	return share.Room > 0
}

// requireDiskSpace returns ErrDiskFull if writing bytes would cut into the space reserved for messages.
func (s *Service) requireDiskSpace(bytes uint64) error {
	if _, err := s.roomFor(bytes); err != nil {
		return s.recordStoreResult(err)
	}
	return nil
}

// DiskSpaceWarning returns an error while the disk has no room for a large photo.
func (s *Service) DiskSpaceWarning() error {
	const photoBytes = 16 << 20
	if _, err := s.roomFor(photoBytes); err != nil {
		return fmt.Errorf("uploads are being rejected because the disk for files is full or unavailable: %w", err)
	}
	return nil
}

// roomFor is like DiskRoom, but returns syscall.ENOSPC unless the given bytes fit.
func (s *Service) roomFor(bytes uint64) (uint64, error) {
	room, err := s.DiskRoom()
	if err == nil && (room == 0 || room < bytes) {
		return 0, syscall.ENOSPC
	}
	return room, err
}

// DiskRoom returns the free bytes that files can use.
func (s *Service) DiskRoom() (uint64, error) {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(s.Dir, &disk); err != nil {
		return 0, err
	}
	free := disk.Bavail * uint64(disk.Bsize)
	return free - min(free, s.KeepFree), nil
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
