package files

import (
	"cmp"
	"crypto/hmac"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// An encrypted file's row is in the blob index, and its uploader has a second row for the quota.
// Nothing may record who downloads or deletes a file, or exactly when it was uploaded, so the commands in this file
// have no request IDs and set only anonymous timers. A quota total per account and day would reveal nearly as much
// as the second row, and could not find the files to erase.

var encryptedFileTTL = policy.NewDuration("encrypted_file_ttl", 30*day, policy.Setting[time.Duration]{Min: day, Max: 365 * day,
	About: "is how long the attachments of encrypted chats are stored, unless file_ttl is shorter. They are deleted at the following midnight (UTC). " +
		"A change affects only new files. The default matches WhatsApp's limit for undelivered messages."})

var encryptedFiles = entity.TableBy[pb.EncryptedFileKey]()

func admitEncrypted(tx *entity.Tx, req *pb.AdmitEncryptedFileRequest) (*pb.CreateEncryptedFileResponse, error) {
	if !user.Encryption.Of(tx) {
		return nil, user.ErrEncryptionDisabled
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := validateSize(req.Bytes, maxFileBytes.Of(tx)); err != nil {
		return nil, err
	}
	if err := chargeUpload(tx, req.Bytes); err != nil {
		return nil, err
	}
	create := &pb.CreateEncryptedFileRequest{
		Shard: pb.BlobIndexShard(req.Id), Id: req.Id, Bytes: req.Bytes, DeleteToken: req.DeleteToken, Uploader: tx.Self().ID,
	}
	if err := tx.Reserve(create); err != nil {
		return nil, err
	}
	user.EncryptedFiles.Put(tx, pb.OwnEncryptedFileKey{Id: req.Id}, &pb.OwnEncryptedFile{Bytes: req.Bytes})
	resizeSpace(tx, spaces.Edit(tx), int64(max(minWeight, req.Bytes)))
	expiresAt, _ := encryptedDeadlines(tx)
	return &pb.CreateEncryptedFileResponse{ExpiresAt: expiresAt}, nil
}

func releaseEncrypted(tx *entity.Tx, req *pb.ReleaseEncryptedFileRequest) (*pb.DeleteEncryptedFileResponse, error) {
	key := pb.OwnEncryptedFileKey{Id: req.Id}
	if f, ok := user.EncryptedFiles.Get(tx, key); ok {
		refundUpload(tx, f.Bytes, f.Bytes-req.MissingBytes)
		forgetEncrypted(tx, key, f)
	}
	return &pb.DeleteEncryptedFileResponse{}, nil
}

// forgetEncrypted removes an encrypted file from its uploader's quota.
func forgetEncrypted(tx *entity.Tx, key pb.OwnEncryptedFileKey, f *pb.OwnEncryptedFile) {
	user.EncryptedFiles.Delete(tx, key)
	resizeSpace(tx, spaces.Edit(tx), -int64(max(minWeight, f.Bytes)))
}

func createEncrypted(tx *entity.Tx, req *pb.CreateEncryptedFileRequest) (*pb.CreateEncryptedFileResponse, error) {
	if encryptedFiles.Has(tx, pb.EncryptedFileKey{Id: req.Id}) {
		return nil, entity.ErrFieldInvalid.With("id", "is already in use")
	}
	f := &pb.EncryptedFile{Bytes: req.Bytes, DeleteTokenHash: hashDeleteToken(tx, req.DeleteToken), Uploader: req.Uploader}
	f.ExpiresAt, f.UploadUntil = encryptedDeadlines(tx)
	putEncrypted(tx, req.Id, f)
	return &pb.CreateEncryptedFileResponse{ExpiresAt: f.ExpiresAt}, nil
}

func encryptedUpload(v *entity.View, req *pb.EncryptedUploadRequest) (*pb.UploadResponse, error) {
	f, ok := encryptedFiles.Get(v, pb.EncryptedFileKey{Id: req.Id})
	if !ok {
		return nil, errFileNotFound
	}
	file := &pb.OwnFile{Length: f.Bytes, Received: f.Received, Original: true, Promised: f.Content, Key: f.Key}
	if isComplete(f) {
		file.State = pb.OwnFile_READY
	} else {
		file.Due = encryptedDue(f)
	}
	return &pb.UploadResponse{File: file, Object: req.Id, Account: f.Uploader}, nil
}

func progressEncrypted(tx *entity.Tx, req *pb.EncryptedFileProgressRequest) (*pb.FileProgressResponse, error) {
	f, err := unfinishedEncrypted(tx, req.Id)
	if err != nil {
		return nil, err
	}
	if f.Key, err = agreeOnKey(f.Key, req.Key, f.Received > 0 || f.Content != ""); err != nil {
		return nil, err
	}
	if f.Content, err = promise(tx, f.Content, req.Hash); err != nil {
		return nil, err
	}
	received := min(req.Received, f.Bytes-1) // Only Finish may complete the file.
	countReceived(tx, f.Received, received)
	f.Received = received
	encryptedFiles.Put(tx, pb.EncryptedFileKey{Id: req.Id}, f)
	return &pb.FileProgressResponse{}, nil
}

func finishEncrypted(tx *entity.Tx, req *pb.FinishEncryptedFileRequest) (*pb.FinishFileResponse, error) {
	f, err := unfinishedEncrypted(tx, req.Id)
	if err != nil {
		return nil, err
	}
	if err := requireTenantWithinQuota(tx); err != nil {
		return nil, err
	}
	countReceived(tx, f.Received, f.Bytes)
	f.Received = f.Bytes
	f.UploadUntil = 0
	f.Content = contentOf(tx, req.Hash)
	f.Checksums = req.Checksums
	putEncrypted(tx, req.Id, f)
	resize(tx, int64(f.Bytes), int64(f.Bytes))
	return &pb.FinishFileResponse{}, nil
}

func cancelEncrypted(tx *entity.Tx, req *pb.CancelEncryptedUploadRequest) (*pb.DeleteEncryptedFileResponse, error) {
	f, err := unfinishedEncrypted(tx, req.Id)
	if err != nil {
		return nil, err
	}
	dropEncrypted(tx, req.Id, f)
	return &pb.DeleteEncryptedFileResponse{}, nil
}

func locateEncrypted(v *entity.View, req *pb.LocateEncryptedFileRequest) (*pb.LocateFileResponse, error) {
	switch f, ok := encryptedFiles.Get(v, pb.EncryptedFileKey{Id: req.Id}); {
	case !ok:
		return nil, errFileDeleted
	case !isComplete(f):
		return nil, errUploadIncomplete
	default:
		metadata := &pb.FileMetadata{Mime: "application/octet-stream", Bytes: f.Bytes, Checksums: f.Checksums}
		return &pb.LocateFileResponse{Object: cmp.Or(f.Object, req.Id), Key: f.Key, Metadata: metadata}, nil
	}
}

func removeEncrypted(tx *entity.Tx, req *pb.RemoveEncryptedFileRequest) (*pb.DeleteEncryptedFileResponse, error) {
	if f, ok := encryptedFiles.Get(tx, pb.EncryptedFileKey{Id: req.Id}); ok {
		if !req.Force && !hmac.Equal(f.DeleteTokenHash, hashDeleteToken(tx, req.DeleteToken)) {
			return nil, entity.ErrFieldInvalid.With("delete_token", "does not belong to this file")
		}
		dropEncrypted(tx, req.Id, f)
	}
	return &pb.DeleteEncryptedFileResponse{}, nil
}

func expireEncrypted(tx *entity.Tx, req *pb.ExpireEncryptedFileRequest) (*pb.ExpireFileResponse, error) {
	switch f, ok := encryptedFiles.Get(tx, pb.EncryptedFileKey{Id: req.Id}); {
	case !ok:
	case encryptedDue(f) <= tx.Now().UnixMilli():
		dropEncrypted(tx, req.Id, f)
	default: // The timer fired early, because the clock was set back. The deadlines may be far ahead.
		expiresAt, uploadUntil := encryptedDeadlines(tx)
		f = proto.CloneOf(f)
		f.ExpiresAt = min(f.ExpiresAt, expiresAt)
		f.UploadUntil = min(f.UploadUntil, uploadUntil)
		putEncrypted(tx, req.Id, f)
	}
	return &pb.ExpireFileResponse{}, nil
}

// unfinishedEncrypted returns a mutable copy of an unfinished upload. Every change except deletion goes
// through it, so recipients who know a file's ID cannot modify the file.
func unfinishedEncrypted(tx *entity.Tx, id string) (*pb.EncryptedFile, error) {
	switch f, ok := encryptedFiles.Get(tx, pb.EncryptedFileKey{Id: id}); {
	case !ok:
		return nil, errFileNotFound
	case isComplete(f):
		return nil, errUploadAlreadyComplete
	default:
		return proto.CloneOf(f), nil
	}
}

func isComplete(f *pb.EncryptedFile) bool { return f.Received == f.Bytes }

// storedBytes returns the size of the file's object, or zero if the upload is unfinished.
func storedBytes(f *pb.EncryptedFile) uint64 {
	if isComplete(f) {
		return f.Bytes
	}
	return 0
}

func hashDeleteToken(v entity.Viewer, token string) []byte {
	return v.KeyedHash("encrypted file delete tokens", token)
}

// encryptedDeadlines returns the deadlines of an upload that begins now, in Unix milliseconds.
func encryptedDeadlines(tx *entity.Tx) (expiresAt, uploadUntil int64) {
	roundUp := func(wait, unit time.Duration) int64 { return tx.Now().Add(wait + unit - 1).Truncate(unit).UnixMilli() }
	life := encryptedFileTTL.Of(tx)
	if most := conversation.FileTTL.Of(tx); most != policy.Unlimited {
		life = min(life, most)
	}
	return roundUp(life, day), roundUp(uploadTTL.Of(tx), time.Hour)
}

// encryptedDue returns when the file is deleted, in Unix milliseconds.
func encryptedDue(f *pb.EncryptedFile) int64 {
	if isComplete(f) {
		return f.ExpiresAt
	}
	return min(f.ExpiresAt, f.UploadUntil)
}

// countedEncryptedBytes returns what an unfinished file adds to its shard's encrypted_upload_bytes.
func countedEncryptedBytes(f *pb.EncryptedFile) uint64 {
	if f.GetCounted() {
		return f.Bytes
	}
	return 0
}

// countEncrypted updates the size of the shard's unfinished uploads when a file changes from old to f. Either can be nil.
func countEncrypted(tx *entity.Tx, old, f *pb.EncryptedFile) {
	if change := countedEncryptedBytes(f) - countedEncryptedBytes(old); change != 0 {
		size := blobIndexSizes.Edit(tx)
		size.EncryptedUploadBytes += change
		blobIndexSizes.Put(tx, size)
	}
}

// putEncrypted stores a file, counts it while it is unfinished, and sets its expiry timer.
func putEncrypted(tx *entity.Tx, id string, f *pb.EncryptedFile) {
	key := pb.EncryptedFileKey{Id: id}
	old, _ := encryptedFiles.Get(tx, key)
	f.Counted = !isComplete(f)
	countEncrypted(tx, old, f)
	encryptedFiles.Put(tx, key, f)
	tx.TellAtAnonymous(key.AppendTo(nil), time.UnixMilli(encryptedDue(f)), &pb.ExpireEncryptedFileRequest{Id: id})
}

// dropEncrypted deletes a file, its timer and its object or partial upload.
func dropEncrypted(tx *entity.Tx, id string, f *pb.EncryptedFile) {
	key := pb.EncryptedFileKey{Id: id}
	encryptedFiles.Delete(tx, key)
	tx.CancelTimer(key.AppendTo(nil), &pb.ExpireEncryptedFileRequest{})
	resize(tx, -int64(storedBytes(f)), -int64(storedBytes(f)))
	countEncrypted(tx, f, nil)
	discardObject(tx, cmp.Or(f.Object, id))
	if f.Uploader != 0 {
		tx.Tell(userOf(tx, f.Uploader), &pb.ReleaseEncryptedFileRequest{Id: id, MissingBytes: f.Bytes - f.Received})
	}
}
