package files

import (
	"errors"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// The functions in this file tell the operator who uses the storage. They scan the store outside of Steps.

// TenantBytes returns what counts toward a tenant's quota: its files before deduplication, and its unfinished uploads.
func TenantBytes(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy) (bytes uint64, err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := range blobIndexDigits {
		err = errors.Join(err, in.browse(entity.Name(t, pb.BlobIndexShard(blobIndexDigits[i:])), func(v *entity.View) { bytes += shardBytes(v) }))
	}
	return bytes, err
}

// An Account is the storage of a user or a bot.
type Account struct {
	ID       string
	Number   uint64
	Owner    uint64 // the number of a bot's owner, or 0
	Bytes    uint64 // of its own files
	BotBytes uint64 // of its bots' files
}

// Accounts calls yield for each of a tenant's users and bots that uses storage.
func Accounts(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy, yield func(Account)) error {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	return in.entities(t, pb.Kind_USER, func(ref entity.Ref) error {
		return in.browse(ref, func(v *entity.View) {
			if space, _ := spaces.Get(v); space.GetBytes()+space.GetBotBytes() > 0 {
				account, _ := user.Accounts.Get(v)
				yield(Account{ID: account.GetUserId(), Number: ref.ID, Owner: ownerOf(v), Bytes: space.Bytes, BotBytes: space.BotBytes})
			}
		})
	})
}

// EncryptedFiles calls yield for each of a tenant's encrypted files, including unfinished uploads.
func EncryptedFiles(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy, yield func(id string, f *pb.EncryptedFile)) (err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := 0; i < len(blobIndexDigits) && err == nil; i++ {
		var last pb.EncryptedFileKey
		err = in.pages(entity.Name(t, pb.BlobIndexShard(blobIndexDigits[i:])), func(v *entity.View) (_ []Object, more bool) {
			left := inventoryBatch
			for key, f := range encryptedFiles.ScanAfter(v, nil, last) {
				yield(key.Id, f)
				last, left = key, left-1
				if left == 0 {
					break
				}
			}
			return nil, left == 0
		})
	}
	return err
}
