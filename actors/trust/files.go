package trust

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Files lists the files in a case's evidence and attachments. The case has its own reference to each file's blob, so
// the blob remains when the owner's file is deleted. files/evidence.go explains how the case obtains it.
var Files = entity.TableBy[pb.EvidenceFileKey]()

// RequestFile asks a file's owner to share its blob with a case.
func RequestFile(tx *entity.Tx, caseID uint64, ref string) {
	if owner, _ := conversation.ParseFileRef(tx, ref); owner != 0 {
		tx.Tell(entity.Ref{Tenant: tx.Self().Tenant, Kind: pb.Kind_USER, ID: owner}, &pb.ShareOwnFileRequest{CaseId: caseID, Ref: ref})
	}
}

// retainFiles counts a new entry's files. An appeal gets them from the appealed case, because the originals of
// removed content no longer exist.
func retainFiles(tx *entity.Tx, c *pb.Case, entry *pb.CaseEntry) {
	for _, key := range fileKeys(tx, entry) {
		file := Files.Edit(tx, key)
		file.Entries++
		switch {
		case file.Entries > 1:
		case c.ParentId != 0:
			tx.Tell(entity.Case(tx.Self().Tenant, c.ParentId), &pb.ShareEvidenceFileRequest{CaseId: tx.Self().ID, Ref: key.Ref})
		default:
			RequestFile(tx, tx.Self().ID, key.Ref)
		}
		Files.Put(tx, key, file)
	}
}

// releaseFiles releases the files that only a deleted entry referred to.
func releaseFiles(tx *entity.Tx, entry *pb.CaseEntry) {
	for _, key := range fileKeys(tx, entry) {
		file := Files.Edit(tx, key)
		if file.Entries > 1 {
			file.Entries--
			Files.Put(tx, key, file)
			continue
		}
		Files.Delete(tx, key)
		ReleaseBlob(tx, key.Ref, file)
	}
}

// ReleaseBlob releases the case's reference to a file's blob, if it has one, and refunds the uploader.
func ReleaseBlob(tx *entity.Tx, ref string, file *pb.EvidenceFile) {
	if file.Content != "" {
		tx.Tell(entity.Name(tx.Self().Tenant, pb.BlobIndexShard(file.Content)), &pb.ReleaseBlobRequest{Content: file.Content})
		ChargeUploader(tx, ref, file, true)
	}
}

// ChargeUploader tells a file's uploader that the case has begun or ended to keep the file.
func ChargeUploader(tx *entity.Tx, ref string, file *pb.EvidenceFile, ended bool) {
	if file.Account != 0 {
		uploader := entity.Ref{Tenant: tx.Self().Tenant, Kind: pb.Kind_USER, ID: file.Account}
		tx.Tell(uploader, &pb.ChargeEvidenceRequest{Ref: ref, Bytes: file.Metadata.GetBytes(), Ended: ended})
	}
}

// fileKeys returns the keys of an entry's files. It skips refs without an owner, such as built-in stickers.
func fileKeys(v entity.Viewer, entry *pb.CaseEntry) (keys []pb.EvidenceFileKey) {
	for _, content := range Contents(entry) {
		for _, ref := range conversation.Files(content) {
			if owner, _ := conversation.ParseFileRef(v, ref); owner != 0 {
				keys = append(keys, pb.EvidenceFileKey{Ref: ref})
			}
		}
	}
	return keys
}
