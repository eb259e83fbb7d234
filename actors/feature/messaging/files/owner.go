package files

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

const (
	// minWeight is the minimum quota charge per file, which also limits the number of files.
	minWeight = 16 << 10
	// closeWait is the grace period between marking a file as unsendable and deleting it. It lets the Use
	// tell of a just-accepted message arrive, which normally takes milliseconds. If the tell takes longer, the message
	// loses the file.
	closeWait = 10 * time.Second
	// filesBatch limits the files or messages that one Step updates. A message has up to 20 files.
	filesBatch = 40
	// PurgeBatch is the number of files that Files.Purge deletes, unless fewer are left.
	PurgeBatch = filesBatch
)

var spaces = entity.OneRow[pb.FileSpace]()

// own looks up ref among this user's files.
func own(v entity.Viewer, ref string) (id uint64, f *pb.OwnFile, err error) {
	owner, id := parseRef(v, ref)
	if owner == v.Self().ID {
		if f, ok := user.Files.Get(v, pb.OwnFileKey{Id: id}); ok {
			return id, f, nil
		}
	}
	return 0, nil, errFileNotFound
}

// put stores a file and updates its expiry timer and the user's storage usage.
func put(tx *entity.Tx, id uint64, f *pb.OwnFile) {
	key := pb.OwnFileKey{Id: id}
	switch end := endOf(tx, id, f); {
	case end == f.Due:
	case end == 0:
		tx.CancelTimer(key.AppendTo(nil), &pb.ExpireFileRequest{})
		f.Due = 0
	default:
		tx.TellAt(key.AppendTo(nil), time.UnixMilli(end), &pb.ExpireFileRequest{Id: id})
		f.Due = end
	}
	f.Counted = f.State == pb.OwnFile_UPLOADING
	old, _ := user.Files.Get(tx, key)
	count(tx, old, f)
	user.Files.Put(tx, key, f)
}

// endOf returns when the file's expiry timer should fire, in Unix milliseconds, or 0 if it never expires.
func endOf(tx *entity.Tx, id uint64, f *pb.OwnFile) int64 {
	switch life := conversation.FileTTL.Of(tx); {
	case f.Closing:
		return cmp.Or(f.Due, tx.Now().Add(closeWait).UnixMilli())
	case f.Uses == 0:
		return tx.CorrectedTime(f.At).Add(uploadTTL.Of(tx)).UnixMilli()
	case life == policy.Unlimited || f.Covers > 0 || avatar(tx) == refOf(tx, tx.Self().ID, id):
		return 0
	default:
		return tx.CorrectedTime(f.At).Add(life).UnixMilli()
	}
}

// count updates the storage of the user and the tenant when a file changes from old to f. old is nil for a new file,
// and f is nil for a deleted file.
func count(tx *entity.Tx, old, f *pb.OwnFile) {
	if change := countedUploadBytes(f) - countedUploadBytes(old); change != 0 {
		tx.Tell(uploadShardOf(tx), &pb.ChargeFileTenantRequest{Bytes: change})
	}
	if weight(old) == weight(f) && uploading(old) == uploading(f) {
		return
	}
	space := spaces.Edit(tx)
	space.Uploads += uploading(f) - uploading(old)
	resizeSpace(tx, space, int64(weight(f)-weight(old)))
}

func countedUploadBytes(f *pb.OwnFile) int64 {
	if f.GetCounted() {
		return int64(f.Length)
	}
	return 0
}

func weight(f *pb.OwnFile) uint64 {
	switch {
	case f == nil:
		return 0
	case f.State == pb.OwnFile_UPLOADING:
		return max(minWeight, f.Length)
	default:
		return max(minWeight, objectBytes(f.Metadata))
	}
}

func uploading(f *pb.OwnFile) uint32 {
	if f != nil && f.State == pb.OwnFile_UPLOADING {
		return 1
	}
	return 0
}

func objectBytes(f *pb.FileMetadata) uint64 {
	return f.GetBytes() + f.GetMediumBytes() + f.GetSmallBytes()
}

// drop deletes a file and releases its object, quota and timer.
func drop(tx *entity.Tx, id uint64, f *pb.OwnFile) {
	discard(tx, id, f)
	forget(tx, id, f)
}

// forget is like drop, but keeps the file's object.
func forget(tx *entity.Tx, id uint64, f *pb.OwnFile) {
	key := pb.OwnFileKey{Id: id}
	count(tx, f, nil)
	user.Files.Delete(tx, key)
	tx.CancelTimer(key.AppendTo(nil), &pb.ExpireFileRequest{})
}

// discard releases a file's object. Even an unfinished upload may have one, if the server stopped between
// storing it and calling Finish.
func discard(tx *entity.Tx, id uint64, f *pb.OwnFile) {
	switch f.State {
	case pb.OwnFile_UPLOADING:
		object := objectOf(tx, refOf(tx, tx.Self().ID, id))
		tx.Tell(blobIndexOf(tx, object), &pb.ReleaseBlobRequest{Object: object})
	case pb.OwnFile_READY, pb.OwnFile_HELD:
		tx.Tell(blobIndexOf(tx, f.Content), &pb.ReleaseBlobRequest{Content: f.Content})
	}
}

func list(v *entity.View, req *pb.ListFilesRequest) (*pb.ListFilesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	before, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	used, err := accountUsage(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListFilesResponse{UsedBytes: used.Bytes, QuotaBytes: uint64(user.Limit(v, quotaBytes)), MaxFileBytes: uint64(user.Limit(v, maxFileBytes))}
	inVault := vaultFiles(v)
	resp.Files, resp.Cursor = entity.TakePage(func(yield func(uint64, *pb.FileItem) bool) {
		for key, f := range user.Files.ScanBefore(v, pb.OwnFileKey{Id: cmp.Or(before, math.MaxUint64)}) {
			if !inVault[key.Id] && !yield(key.Id, itemOf(refOf(v, v.Self().ID, key.Id), f)) {
				return
			}
		}
	}, limit, func(id uint64) uint64 { return id })
	return resp, nil
}

// vaultFiles returns the files of the user's encrypted backup and other vault items. Only the vault deletes them.
func vaultFiles(v entity.Viewer) map[uint64]bool {
	if ids, ok := entity.Defined[user.VaultFiles](v, "vault files"); ok {
		return ids(v)
	}
	return nil
}

func itemOf(ref string, f *pb.OwnFile) *pb.FileItem {
	return &pb.FileItem{
		Ref:   ref,
		Name:  f.Name,
		At:    f.At,
		State: f.State,
		Bytes: cmp.Or(f.Metadata.GetBytes(), f.Length),
		Kind:  f.Metadata.GetKind(),
		Mime:  f.Metadata.GetMime(),
	}
}

func deleteOwn(tx *entity.Tx, req *pb.DeleteFileRequest) (*pb.DeleteFileResponse, error) {
	id, f, err := own(tx, req.Ref)
	switch {
	case err != nil:
		return nil, err
	case avatar(tx) == req.Ref:
		return nil, errFileIsProfilePhoto
	case f.Lent > 0 && !tx.IsTell(): // A takedown arrives as a tell.
		return nil, errFileUsedByOthers
	case !tx.IsTell() && vaultFiles(tx)[id]:
		return nil, errFileInVault
	case f.State == pb.OwnFile_UPLOADING:
		refundUpload(tx, f.Length, f.Received)
	case f.Uses > 0:
		tx.Continue(&pb.AnnounceDeletedFileRequest{Ref: req.Ref})
	}
	drop(tx, id, f)
	return &pb.DeleteFileResponse{}, nil
}

func describe(v *entity.View, req *pb.DescribeFilesRequest) (*pb.DescribeFilesResponse, error) {
	resp := &pb.DescribeFilesResponse{}
	for _, ref := range req.Refs {
		_, f, err := usable(v, ref)
		if err != nil {
			return nil, err
		}
		facts := proto.CloneOf(f.Metadata)
		if awaitsScan(v, f) {
			facts.Blur = nil // The preview would remain in the message if the scanner rejected the image.
		}
		resp.Files = append(resp.Files, &pb.OwnFile{Name: f.Name, At: f.At, Metadata: facts, Content: f.Content})
	}
	return resp, nil
}

func describeForApp(v *entity.View, req *pb.DescribeAppFilesRequest) (*pb.DescribeFilesResponse, error) {
	return describe(v, &pb.DescribeFilesRequest{Refs: req.Refs})
}

// usable returns the user's file for ref, or an error if it cannot be used in a message or profile.
func usable(v entity.Viewer, ref string) (id uint64, f *pb.OwnFile, err error) {
	switch id, f, err = own(v, ref); {
	case err != nil || f.Closing:
		return 0, nil, errUploadNotFound
	case f.State == pb.OwnFile_UPLOADING:
		return 0, nil, errUploadIncomplete
	case f.State == pb.OwnFile_REFUSED:
		return 0, nil, errFileRejected
	}
	return id, f, nil
}

// use adjusts a file's reference count. It does nothing if the file was deleted.
func use(tx *entity.Tx, req *pb.UseFileRequest) (*pb.UseFileResponse, error) {
	key := pb.OwnFileKey{Id: req.Id}
	if !user.Files.Has(tx, key) {
		ref := refOf(tx, tx.Self().ID, req.Id)
		tx.Tell(orphanShardOf(tx, ref), &pb.UseOrphanRequest{Ref: ref, Ended: req.Ended, Cover: req.Cover})
		return &pb.UseFileResponse{}, nil
	}
	f := user.Files.Edit(tx, key)
	f.Uses = recount(f.Uses, req.Ended)
	if req.Cover {
		f.Covers = recount(f.Covers, req.Ended)
	}
	if req.Lent {
		f.Lent = recount(f.Lent, req.Ended)
	}
	f.Closing = f.Uses == 0
	if f.Closing {
		f.Due = 0
	}
	put(tx, req.Id, f)
	return &pb.UseFileResponse{}, nil
}

// recount adds a reference to n, or removes one if ended is true.
func recount(n uint32, ended bool) uint32 {
	if ended {
		return n - min(1, n)
	}
	return n + 1
}

func expire(tx *entity.Tx, req *pb.ExpireFileRequest) (*pb.ExpireFileResponse, error) {
	key := pb.OwnFileKey{Id: req.Id}
	now := tx.Now().UnixMilli()
	old, ok := user.Files.Get(tx, key)
	if !ok {
		return &pb.ExpireFileResponse{}, nil
	}
	f := proto.CloneOf(old)
	f.At = min(f.At, now) // The clock may have been set back since the upload.
	switch end := endOf(tx, req.Id, f); {
	case end == 0 || end > now: // The timer fired early.
	case f.Uses == 0 && !f.Closing:
		f.Closing = true
	default:
		drop(tx, req.Id, old)
		return &pb.ExpireFileResponse{}, nil
	}
	f.Due = 0
	put(tx, req.Id, f)
	return &pb.ExpireFileResponse{}, nil
}

func onTTLChanged(tx *entity.Tx) {
	if user.HasFiles(tx) {
		tx.Continue(&pb.ReviewFilesRequest{})
	}
}

func review(tx *entity.Tx, req *pb.ReviewFilesRequest) (*pb.ReviewFilesResponse, error) {
	left := filesBatch
	for key, f := range user.Files.ScanAfter(tx, nil, pb.OwnFileKey{Id: req.After}) {
		if endOf(tx, key.Id, f) != f.Due || f.Counted != (f.State == pb.OwnFile_UPLOADING) {
			put(tx, key.Id, proto.CloneOf(f))
		}
		left--
		if left == 0 {
			tx.Continue(&pb.ReviewFilesRequest{After: key.Id})
			break
		}
	}
	return &pb.ReviewFilesResponse{}, nil
}

func avatar(v entity.Viewer) string {
	p, _ := user.Profiles.Get(v)
	return p.GetAvatar()
}

// beforeChangeProfile moves a file reference from the old avatar to the new one. The update runs in the
// next Step, after the profile has changed, so that endOf sees which file is exempt from file_ttl.
func beforeChangeProfile(tx *entity.Tx, req *pb.ChangeProfileRequest) error {
	old := avatar(tx)
	if req.Avatar == nil || *req.Avatar == old {
		return nil
	}
	if conversation.IsFile(*req.Avatar) {
		id, f, err := usable(tx, *req.Avatar)
		if err != nil {
			return err
		}
		if f.Metadata.Kind != pb.FileMetadata_IMAGE {
			return errProfilePhotoNotImage
		}
		tx.Continue(&pb.UseFileRequest{Id: id})
	}
	if id, _, err := own(tx, old); err == nil {
		tx.Continue(&pb.UseFileRequest{Id: id, Ended: true})
	}
	return nil
}

// beforeCreateUser is like beforeChangeProfile, because Users.Create can also replace an avatar.
func beforeCreateUser(tx *entity.Tx, req *pb.CreateUserRequest) error {
	return beforeChangeProfile(tx, &pb.ChangeProfileRequest{Avatar: req.Avatar})
}

// beforePutVaultItem checks that the item's files are complete uploads of the user. The vault feature holds
// the references.
func beforePutVaultItem(tx *entity.Tx, req *pb.PutVaultItemRequest) (err error) {
	for _, ref := range req.AddParts {
		if _, _, err = usable(tx, ref); err != nil {
			return err
		}
	}
	if req.Ref != "" {
		_, _, err = usable(tx, req.Ref)
	}
	return err
}

// beforeEraseAccountPage removes one batch of an erased user's files. Erasure continues until none are
// left.
func beforeEraseAccountPage(tx *entity.Tx, _ *pb.EraseAccountPageRequest) error {
	if user.IsErased(tx) {
		dropBatch(tx, "", dropOrOrphan)
	}
	return nil
}

func purge(tx *entity.Tx, _ *pb.PurgeFilesRequest) (*pb.PurgeFilesResponse, error) {
	return dropBatch(tx, avatar(tx), drop), nil
}

// dropBatch deletes up to PurgeBatch of the user's files and encrypted files, except the file with the ref keep.
// It calls remove for each file that is not encrypted.
func dropBatch(tx *entity.Tx, keep string, remove func(*entity.Tx, uint64, *pb.OwnFile)) *pb.PurgeFilesResponse {
	dropped := &pb.PurgeFilesResponse{}
	_, keptID := parseRef(tx, keep)
	for key, f := range user.Files.Scan(tx, nil) {
		if key.Id == keptID {
			continue
		}
		remove(tx, key.Id, f)
		dropped.Files++
		dropped.Bytes += weight(f)
		if dropped.Files == PurgeBatch {
			return dropped
		}
	}
	for key, f := range user.EncryptedFiles.Scan(tx, nil) {
		forgetEncrypted(tx, key, f)
		tx.Tell(blobIndexOf(tx, key.Id), &pb.RemoveEncryptedFileRequest{Id: key.Id, Force: true})
		dropped.Files++
		dropped.Bytes += max(minWeight, f.Bytes)
		if dropped.Files == PurgeBatch {
			break
		}
	}
	return dropped
}

// checkOwn verifies the user's storage counters, and that every unused file has an expiry timer.
func checkOwn(v *entity.View, report func(sentence string)) {
	bytes := uint64(0)
	uploads := uint32(0)
	for _, f := range user.Files.Scan(v, nil) {
		bytes = bytes + weight(f)
		uploads = uploads + uploading(f)
		if f.Uses == 0 && f.Due == 0 {
			report("an unused file has no expiry timer")
		}
	}
	for _, f := range user.EncryptedFiles.Scan(v, nil) {
		bytes += max(minWeight, f.Bytes)
	}
	if space, _ := spaces.Get(v); space.GetBytes() != bytes || space.GetUploads() != uploads {
		report(fmt.Sprintf("the user has %d bytes of files and %d unfinished uploads, but the counters are %d and %d",
			bytes, uploads, space.GetBytes(), space.GetUploads()))
	}
}
