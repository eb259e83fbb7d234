// Package files controls access to files, their quotas and their retention. internal/service/files
// transfers the bytes.
//
// Three entities refer to a file:
//
//   - Its owner stores its metadata and counts the messages that use it (owner.go).
//   - A conversation decides who may download its attachments (attachments.go).
//   - The blob index deduplicates content and discards unreferenced objects (blob_index.go).
//
// The attachments of encrypted chats have no conversation (encrypted_files.go). A case keeps reported
// files independently of their owner (evidence.go), and the blob index keeps those that outlive their owner's account
// (orphans.go). quotas.go counts the bytes of each account and tenant.
//
// The owner counts references, not a consumer, because quotas must be exact and erasure must find all of a user's
// files.
package files

import (
	"crypto/aes"
	"encoding/hex"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature registers the Files and EncryptedFiles services. Its consumers and gateway methods are
// implemented in internal/service/files.
var Feature = entity.Feature{Name: "files", Parts: []entity.Part{
	entity.Command(begin),
	entity.Command(beginAttachment),
	entity.Query(upload),
	entity.Command(progress),
	entity.Command(finish),
	entity.Query(unscanned),
	entity.Command(recordScan),
	entity.Command(rescan),
	entity.ConsumedBy(entity.Consumer{Name: "scans", Events: []proto.Message{&pb.FileQuarantined{}}}),

	entity.Query(list),
	entity.Command(deleteOwn),
	entity.Query(describe),
	entity.Query(describeForApp),
	entity.Command(use),
	entity.Command(expire),
	entity.OnChange(conversation.FileTTL, pb.Kind_USER, onTTLChanged),
	entity.Command(review),
	entity.Command(purge),
	entity.Before(beforeChangeProfile),
	entity.Before(beforeCreateUser),
	entity.Before(beforeSetFriendRules),
	entity.Before(beforePutVaultItem),
	entity.Before(beforeEraseAccountPage),
	entity.Verify(pb.Kind_USER, checkOwn),

	entity.Command(announceDeleted),
	entity.Command(scrub),

	entity.Command(keepOrphan),
	entity.Command(useOrphan),
	entity.Command(expireOrphan),
	entity.OnChange(conversation.FileTTL, pb.Kind_NAME, reviewOrphans),
	entity.Command(reviewOrphansPage),
	entity.Command(shareOrphan),
	entity.Query(findOrphan),

	entity.Query(usage),
	entity.Command(chargeOwner),
	entity.Command(chargeTenant),
	entity.Backfill(pb.Kind_USER, countOldFiles),
	entity.Backfill(pb.Kind_NAME, countOldEncryptedUploads),

	entity.After(onMessageSent),
	entity.Define("files", conversation.ImportHook(onImported)),
	entity.After(onMessageEdited),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.Command(copied),
	entity.Command(detachPage),
	entity.Command(reserve),
	entity.Before(beforeForgetPerson),
	entity.Command(forgetPage),
	entity.Query(shared),
	entity.Command(open),
	entity.Query(openable),
	entity.Command(closeOnce),

	entity.Query(locate),
	entity.Query(checkAttachment),
	entity.Query(find),

	entity.Command(shareOwn),
	entity.Command(shareEvidence),
	entity.Command(shareBlob),
	entity.Command(attachEvidence),
	entity.Command(chargeEvidence),
	entity.Command(purgeEvidence),
	entity.Query(findEvidence),

	entity.Command(admitEncrypted),
	entity.Command(releaseEncrypted),
	entity.Command(createEncrypted),
	entity.Query(encryptedUpload),
	entity.Command(progressEncrypted),
	entity.Command(finishEncrypted),
	entity.Command(cancelEncrypted),
	entity.Query(locateEncrypted),
	entity.Command(removeEncrypted),
	entity.Command(expireEncrypted),
	entity.Command(reviewEncrypted),

	entity.Command(retainBlob),
	entity.Command(releaseBlob),
	entity.Query(getBlob),
	entity.Command(replaceObject),
	entity.Command(replacePartObject),
	entity.Query(discarded),
	entity.Command(deleted),
	entity.Verify(pb.Kind_NAME, checkBlobIndex),
	entity.ConsumedBy(entity.Consumer{Name: "files", Events: []proto.Message{&pb.ObjectDiscarded{}}}),
	entity.ConsumedBy(entity.Consumer{Name: "uploads", Events: []proto.Message{&pb.ObjectDiscarded{}}}),
}}

const (
	mib = 1 << 20
	gib = 1 << 30
	day = 24 * time.Hour
)

var (
	maxFileBytes = policy.NewInt("max_file_bytes", 200*mib, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 4 * gib, Premium: true,
		Profiles: map[string]int{"easemob": 10 * mib, "chatters": 2 * gib, "dev": 2 * gib, "bench": 2 * gib},
		About:    "limits the size of one file. Zero disables uploads. The default matches Agora, and the chatters profile matches Telegram."})
	quotaBytes = policy.NewInt("file_quota_bytes", 10*gib, policy.Setting[int]{Unit: "bytes", Min: mib, Max: 1 << 50, Premium: true,
		Profiles: map[string]int{"easemob": gib, "chatters": 100 * gib, "bench": 1 << 50},
		About:    "limits the total size of a user's files, including unfinished uploads, the attachments of encrypted chats and the files of their bots. Each file counts as at least 16 KiB. The default holds a few thousand photos and a few hours of video."})
	tenantBytes = policy.NewInt("tenant_file_bytes", 0, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 1 << 60,
		About: "limits the total size of all users' files, including unfinished uploads. The last quarter is reserved for accounts that store little. " +
			"With zero, only the tenant's share of the disk applies."})
	maxUploads = policy.NewInt("max_uploads", 50, policy.Setting[int]{Unit: "uploads", Min: 1, Max: 1000,
		About: "limits the number of unfinished uploads per user. The default is enough for five albums."})
	uploadTTL = policy.NewDuration("upload_ttl", day, policy.Setting[time.Duration]{Min: time.Hour, Max: 7 * day,
		About: "is how long a user has to complete an upload and send the file before it is deleted. The default allows a phone to be offline for a day."})
	viewOnceTTL = policy.NewDuration("view_once_ttl", 14*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 90 * day,
		About: "is how long recipients have to open a view-once image. The default matches WhatsApp."})

	// Scanned is set if the tenant has a file scanner. New files are then quarantined until it accepts
	// them.
	Scanned = policy.NewBool("scanned", false, policy.Setting[bool]{ServerSet: true,
		About: "indicates that the tenant has a file scanner."})
)

func refOf(v entity.Viewer, owner, id uint64) string { return conversation.FileRef(v, owner, id) }

func parseRef(v entity.Viewer, ref string) (owner, id uint64) {
	return conversation.ParseFileRef(v, ref)
}

// objectOf returns the name of the object that stores an upload. The name does not identify the owner,
// because other users' files may share the object and outlive this file.
func objectOf(v entity.Viewer, ref string) string {
	return hex.EncodeToString(v.KeyedHash("file objects", ref)[:aes.BlockSize])
}
