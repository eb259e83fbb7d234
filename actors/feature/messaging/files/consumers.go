package files

import (
	"errors"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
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

	EvidenceBytes uint64 // of the files of both kinds that cases keep, including deleted ones
}

// Accounts calls yield for each of a tenant's users and bots that uses storage.
func Accounts(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy, yield func(Account)) error {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	return in.entities(t, pb.Kind_USER, func(ref entity.Ref) error {
		return in.browse(ref, func(v *entity.View) {
			if space, _ := spaces.Get(v); space.GetBytes()+space.GetBotBytes()+space.GetEvidenceBytes() > 0 {
				account, _ := user.Accounts.Get(v)
				yield(Account{
					ID:            account.GetUserId(),
					Number:        ref.ID,
					Owner:         ownerOf(v),
					Bytes:         space.Bytes,
					BotBytes:      space.BotBytes,
					EvidenceBytes: space.EvidenceBytes,
				})
			}
		})
	})
}

// EncryptedFiles calls yield for each of a tenant's encrypted files, including unfinished uploads.
func EncryptedFiles(
	registry *entity.Registry,
	rows entity.Reader,
	t entity.Tenant,
	pol *policy.Policy,
	yield func(id string, f *pb.EncryptedFile),
) (err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := 0; i < len(blobIndexDigits) && err == nil; i++ {
		var last pb.EncryptedFileKey
		err = in.pages(entity.Name(t, pb.BlobIndexShard(blobIndexDigits[i:])), func(v *entity.View) (_ []Object, more bool) {
			left := inventoryBatch
			for key, f := range encryptedFiles.ScanAfter(v, nil, last) {
				yield(key.Id, f)
				last = key
				left = left - 1
				if left == 0 {
					break
				}
			}
			return nil, left == 0
		})
	}
	return err
}

// An EvidenceFile is a file that a case keeps.
type EvidenceFile struct {
	Case     uint64
	Ref      string
	Uploader uint64 // the number of a user or a bot
	Account  uint64 // the number of the user who is charged, or 0
	Bytes    uint64
	Held     bool // whether its case, Uploader or Account is under a legal hold
}

// EvidenceFiles calls yield for each file of each of a tenant's cases.
func EvidenceFiles(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy, yield func(EvidenceFile)) error {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	held, err := in.legalHolds(t)
	if err != nil {
		return err
	}
	return in.entities(t, pb.Kind_CASE, func(ref entity.Ref) error {
		var last pb.EvidenceFileKey
		return in.pages(ref, func(v *entity.View) (_ []Object, more bool) {
			left := inventoryBatch
			for key, f := range trust.Files.ScanAfter(v, nil, last) {
				if f.Content != "" {
					uploader, _ := parseRef(v, key.Ref)
					isHeld := held[uploader] || held[f.Account] || hasHold(v)
					yield(EvidenceFile{Case: ref.ID, Ref: key.Ref, Uploader: uploader, Account: f.Account, Bytes: f.Metadata.GetBytes(), Held: isHeld})
				}
				last = key
				left = left - 1
				if left == 0 {
					break
				}
			}
			return nil, left == 0
		})
	})
}

// legalHolds returns the numbers of a tenant's users who are under a legal hold.
func (in *inventory) legalHolds(t entity.Tenant) (map[uint64]bool, error) {
	held := map[uint64]bool{}
	err := in.entities(t, pb.Kind_CASE, func(ref entity.Ref) error {
		return in.browse(ref, func(v *entity.View) {
			if c, _ := trust.Cases.Get(v); hasHold(v) {
				held[entity.UserNumber(t, c.About)] = true
			}
		})
	})
	return held, err
}
