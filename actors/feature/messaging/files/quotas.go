package files

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// An upload counts toward its account's and its tenant's quota from the moment that it begins.
// The account's counter is in its own entity. The tenant's counters are in the shards of the blob index, and tells
// update them.

const (
	// SmallAccountBytes is what an account can store regardless of its share, as long as its tenant has room.
	SmallAccountBytes = mib
	// TenantParts limits an account to half of its tenant's space, if that is limited by a quota or a developer's share.
	TenantParts = 2
	// RetryAfter is when a client should retry an upload that did not fit. Files are deleted at unknown times.
	RetryAfter = time.Hour
)

// chargeUpload checks a new upload against the account's and the tenant's quotas, and charges the daily budget.
func chargeUpload(tx *entity.Tx, bytes uint64) error {
	used, err := accountUsage(tx)
	if err != nil {
		return err
	}
	weight := max(minWeight, bytes)
	quota := user.Limit(tx, quotaBytes)
	// Evidence has a quota of its own. If it reduced the room for files, a user could measure it and so detect a report.
	if (used.Bytes+weight > uint64(quota) || used.EvidenceBytes >= uint64(quota)) && !usesTenantQuota(tx) {
		return errFileQuotaExceeded.With(quota / mib).WithRetryAfter(RetryAfter)
	}
	if err := tx.ChargeUpload(int64(weight)); err != nil {
		return err
	}
	return requireTenantRoom(tx, HeldBytes(used), bytes)
}

// refundUpload returns the bytes of a canceled upload that never arrived to the daily budget.
func refundUpload(tx *entity.Tx, length, received uint64) {
	tx.RefundUpload(int64(max(minWeight, length)) - int64(max(minWeight, received)))
}

// usesTenantQuota reports whether tenant_file_bytes replaces the caller's own quota, because the caller
// uploads for the whole app.
func usesTenantQuota(v entity.Viewer) bool { return v.Caller().IsApp() && tenantBytes.Of(v) > 0 }

// HeldBytes returns what counts toward an account's share. It is not the sum, because a file can be in both counters.
func HeldBytes(used *pb.FileUsageResponse) uint64 {
	return max(used.GetBytes(), used.GetEvidenceBytes())
}

// accountUsage returns the storage that counts toward this user's quota. For a bot, that is its owner's storage.
func accountUsage(v entity.Viewer) (*pb.FileUsageResponse, error) {
	own := ownUsage(v)
	owner := ownerOf(v)
	if owner == 0 {
		return own, nil
	}
	used, err := entity.Ask[*pb.FileUsageResponse](v, &pb.FileUsageRequest{Account: owner})
	bytes := max(used.GetBytes(), own.Bytes) // The bot's latest tells may not have arrived.
	return &pb.FileUsageResponse{Bytes: bytes, EvidenceBytes: used.GetEvidenceBytes()}, err
}

func ownUsage(v entity.Viewer) *pb.FileUsageResponse {
	space, _ := spaces.Get(v)
	return &pb.FileUsageResponse{Bytes: space.GetBytes() + space.GetBotBytes(), EvidenceBytes: space.GetEvidenceBytes()}
}

// ownerOf returns the number of this bot's owner, or 0 if this is a user or a bot of the operator.
func ownerOf(v entity.Viewer) uint64 {
	bot, _ := user.Bots.Get(v)
	if bot.GetOwnerId() == "" {
		return 0
	}
	return entity.UserNumber(v.Self().Tenant, bot.OwnerId)
}

func usage(v *entity.View, req *pb.FileUsageRequest) (*pb.FileUsageResponse, error) {
	if req.CheckTenant {
		if err := requireTenantWithinQuota(v); err != nil {
			return nil, err
		}
	}
	return ownUsage(v), nil
}

// resizeSpace adds change to space.Bytes, and stores space. A bot also charges its owner.
func resizeSpace(tx *entity.Tx, space *pb.FileSpace, change int64) {
	space.Bytes += uint64(change)
	if space.Owner == 0 {
		space.Owner = ownerOf(tx)
		change = int64(space.Bytes) // The owner has not been charged for the earlier files either.
	}
	spaces.Put(tx, space)
	if space.Owner != 0 && change != 0 {
		tx.Tell(userOf(tx, space.Owner), &pb.ChargeFileOwnerRequest{Bytes: change})
	}
}

func chargeOwner(tx *entity.Tx, req *pb.ChargeFileOwnerRequest) (*pb.ChargeFilesResponse, error) {
	space := spaces.Edit(tx)
	if bytes := addClamped(space.BotBytes, req.Bytes); bytes != space.BotBytes && !user.IsErased(tx) {
		space.BotBytes = bytes
		spaces.Put(tx, space)
	}
	return &pb.ChargeFilesResponse{}, nil
}

// uploadShardOf returns the shard that counts this user's unfinished uploads. It is always the same one, so that
// the tells arrive in order.
func uploadShardOf(v entity.Viewer) entity.Ref {
	return blobIndexOf(v, blobIndexDigits[v.Self().ID%uint64(len(blobIndexDigits)):])
}

func chargeTenant(tx *entity.Tx, req *pb.ChargeFileTenantRequest) (*pb.ChargeFilesResponse, error) {
	size := blobIndexSizes.Edit(tx)
	size.UploadBytes = addClamped(size.UploadBytes, req.Bytes)
	blobIndexSizes.Put(tx, size)
	return &pb.ChargeFilesResponse{}, nil
}

// addClamped never returns less than zero, because an erasure or a salvage can reset a counter before a refund arrives.
func addClamped(counter uint64, change int64) uint64 { return uint64(max(0, int64(counter)+change)) }

// requireTenantRoom returns an error if an account that stores held bytes may not add more under tenant_file_bytes.
func requireTenantRoom(v entity.Viewer, held, more uint64) error {
	quota := int64(tenantBytes.Of(v))
	if quota == 0 {
		return nil
	}
	used, err := tenantUsage(v)
	if err != nil {
		return err
	}
	after := limiter.Share{Held: used + int64(more), Room: quota - used - int64(more)}
	switch {
	case after.Room < 0:
		return errFileStorageFull.WithRetryAfter(RetryAfter)
	case held+more <= SmallAccountBytes || usesTenantQuota(v):
		return nil
	case after.DivideStorage(min(int64(held+more), after.Held), TenantParts).Room == 0:
		return ErrShareExceeded.WithRetryAfter(RetryAfter)
	}
	return nil
}

// requireTenantWithinQuota returns an error if the tenant's files and uploads exceed tenant_file_bytes.
func requireTenantWithinQuota(v entity.Viewer) error { return requireTenantRoom(v, 0, 0) }

// tenantUsage returns the total size of the tenant's files and unfinished uploads.
func tenantUsage(v entity.Viewer) (bytes int64, err error) {
	var each []*pb.GetBlobRequest
	for i := range blobIndexDigits {
		if digit := blobIndexDigits[i:]; blobIndexOf(v, digit) != v.Self() {
			each = append(each, &pb.GetBlobRequest{Shard: pb.BlobIndexShard(digit)})
		} else { // A command cannot ask its own entity.
			bytes += int64(shardBytes(v))
		}
	}
	for _, index := range entity.AskAll[*pb.GetBlobResponse](v, each) {
		if index.Err != nil {
			return 0, index.Err
		}
		bytes += int64(index.Reply.Bytes)
	}
	return bytes, nil
}

// shardBytes returns this shard's part of tenantUsage.
func shardBytes(v entity.Viewer) uint64 {
	size, _ := blobIndexSizes.Get(v)
	return size.GetFileBytes() + size.GetUploadBytes() + size.GetEncryptedUploadBytes()
}

// countReceived charges the tenant's daily budget for an upload's progress.
func countReceived(tx *entity.Tx, before, after uint64) {
	if after > before {
		tx.CountReceived(int64(after - before))
	}
}

// countOldFiles charges what older rows leave uncounted: a bot's files to its owner if FileSpace.owner is unset, and
// unfinished uploads to the tenant if OwnFile.counted is unset.
func countOldFiles(tx *entity.Tx) {
	space, _ := spaces.Get(tx)
	if space.GetBytes() > 0 && space.Owner == 0 && ownerOf(tx) != 0 {
		resizeSpace(tx, proto.CloneOf(space), 0)
	}
	if space.GetUploads() > 0 {
		tx.Continue(&pb.ReviewFilesRequest{})
	}
}

// countOldEncryptedUploads is like countOldFiles, for a shard's unfinished encrypted files.
func countOldEncryptedUploads(tx *entity.Tx) {
	if encryptedFiles.Any(tx, nil) {
		tx.Continue(&pb.ReviewEncryptedFilesRequest{})
	}
}

func reviewEncrypted(tx *entity.Tx, req *pb.ReviewEncryptedFilesRequest) (*pb.ReviewFilesResponse, error) {
	left := filesBatch
	for key, f := range encryptedFiles.ScanAfter(tx, nil, pb.EncryptedFileKey{Id: req.After}) {
		if !f.Counted && !isComplete(f) {
			putEncrypted(tx, key.Id, proto.CloneOf(f))
		}
		left--
		if left == 0 {
			tx.Continue(&pb.ReviewEncryptedFilesRequest{After: key.Id})
			break
		}
	}
	return &pb.ReviewFilesResponse{}, nil
}
