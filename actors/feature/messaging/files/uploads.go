package files

import (
	"bytes"
	"encoding/hex"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

const (
	// maxMimeBytes limits a media type. RFC 6838 allows 127 characters each for the type and subtype.
	maxMimeBytes = 255
	// idsPerMilli is the number of file IDs per millisecond. IDs are time-based so that they never collide
	// with refs in old messages, even after a restore or the reuse of an erased user ID.
	idsPerMilli = 1 << 12
	// contentBytes is the length of the keyed hash used for deduplication.
	contentBytes = 20
	// An inconclusive scan is retried after half the file's age, clamped to this range.
	minRescan, maxRescan = 2 * time.Second, 15 * time.Minute
)

func begin(tx *entity.Tx, req *pb.BeginFileRequest) (*pb.BeginFileResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	f := &pb.OwnFile{
		Name:        conversation.SanitizeFileName(req.Name),
		At:          tx.Now().UnixMilli(),
		Length:      req.Bytes,
		ClaimedMime: strings.ToLower(req.Mime),
		Original:    req.Original,
	}
	if err := admit(tx, f); err != nil {
		return nil, err
	}
	space := spaces.Edit(tx)
	space.LastId = max(space.LastId+1, uint64(max(0, f.At))*idsPerMilli)
	spaces.Put(tx, space)
	put(tx, space.LastId, f)
	return &pb.BeginFileResponse{Ref: refOf(tx, tx.Self().ID, space.LastId), Until: f.Due}, nil
}

func beginAttachment(tx *entity.Tx, req *pb.BeginAttachmentRequest) (*pb.BeginAttachmentResponse, error) {
	if req.Bytes > trust.MaxAttachmentBytes {
		return nil, trust.ErrAttachmentTooLarge.With(trust.MaxAttachmentBytes / mib)
	}
	begun, err := begin(tx, &pb.BeginFileRequest{Bytes: req.Bytes, Name: req.Name, Mime: req.Mime})
	if err != nil {
		return nil, err
	}
	return &pb.BeginAttachmentResponse{Ref: begun.Ref, Until: begun.Until}, nil
}

// admit validates a new upload and checks it against the user's and the tenant's limits.
func admit(tx *entity.Tx, f *pb.OwnFile) error {
	space, _ := spaces.Get(tx)
	switch err := validateSize(f.Length, user.Limit(tx, maxFileBytes)); {
	case err != nil:
		return err
	case len(f.ClaimedMime) > maxMimeBytes || !utf8.ValidString(f.ClaimedMime):
		return entity.ErrFieldInvalid.With("mime", "must be a valid media type")
	case int(space.GetUploads()) >= maxUploads.Of(tx):
		return errTooManyUploads.With(maxUploads.Of(tx)).WithRetryAfter(RetryAfter)
	}
	return chargeUpload(tx, f.Length)
}

// validateSize checks the size of a new upload against max_file_bytes.
func validateSize(bytes uint64, limit int) error {
	switch most := uint64(limit); {
	case most == 0:
		return errUploadsDisabled
	case bytes == 0:
		return errFileEmpty
	case bytes > most:
		return errFileTooLarge.With(most / mib)
	}
	return nil
}

func upload(v *entity.View, req *pb.UploadRequest) (*pb.UploadResponse, error) {
	_, f, err := own(v, req.Ref)
	if err != nil {
		return nil, err
	}
	return &pb.UploadResponse{File: f, Object: objectOf(v, req.Ref)}, nil
}

func progress(tx *entity.Tx, req *pb.FileProgressRequest) (*pb.FileProgressResponse, error) {
	id, f, err := unfinished(tx, req.Ref)
	if err != nil {
		return nil, err
	}
	if f.Key, err = agreeOnKey(f.Key, req.Key, f.Received > 0 || f.Promised != ""); err != nil {
		return nil, err
	}
	if f.Promised, err = promise(tx, f.Promised, req.Hash); err != nil {
		return nil, err
	}
	received := min(req.Received, f.Length-1) // Only Finish may report the full length, which clients treat as completion.
	countReceived(tx, f.Received, received)
	f.Received = received
	put(tx, id, f)
	return &pb.FileProgressResponse{}, nil
}

// agreeOnKey returns an upload's key. The first progress report sets it. A node that started the same upload
// with another key is rejected, and its client resumes.
func agreeOnKey(current, reported []byte, started bool) ([]byte, error) {
	if (started || len(current) > 0) && !bytes.Equal(current, reported) {
		return nil, errUploadIncomplete
	}
	return reported, nil
}

// promise returns the content hash that an upload's object must have, given the earlier promise and an
// optional SHA-256. Nodes can race to complete an upload, and must not overwrite its object with different
// content.
func promise(v entity.Viewer, promised string, hash []byte) (string, error) {
	if len(hash) == 0 {
		return promised, nil
	}
	content := contentOf(v, hash)
	if promised != "" && promised != content {
		return "", errUploadContentMismatch
	}
	return content, nil
}

func finish(tx *entity.Tx, req *pb.FinishFileRequest) (*pb.FinishFileResponse, error) {
	id, f, err := unfinished(tx, req.Ref)
	if err != nil {
		return nil, err
	}
	if err := requireTenantWithinQuota(tx); err != nil {
		return nil, err
	}
	countReceived(tx, f.Received, max(f.Length, objectBytes(req.Metadata))) // Thumbnails can be larger than their image.
	f.State = pb.OwnFile_READY
	f.Received = f.Length
	f.ClaimedMime = ""
	f.Metadata = req.Metadata
	f.Content = contentOf(tx, req.Hash)
	f.Promised = ""
	if Scanned.Of(tx) {
		f.State = pb.OwnFile_HELD
		tx.Emit(&pb.FileQuarantined{Ref: req.Ref})
	}
	put(tx, id, f)
	tx.Tell(blobIndexOf(tx, f.Content), &pb.RetainBlobRequest{Content: f.Content, Object: objectOf(tx, req.Ref), Key: f.Key, Bytes: objectBytes(f.Metadata)})
	return &pb.FinishFileResponse{}, nil
}

// contentOf returns the blob index key for a SHA-256 hash.
func contentOf(v entity.Viewer, hash []byte) string {
	return hex.EncodeToString(v.KeyedHash("file contents", string(hash))[:contentBytes])
}

// unfinished returns a mutable copy of an unfinished upload.
func unfinished(tx *entity.Tx, ref string) (uint64, *pb.OwnFile, error) {
	id, f, err := own(tx, ref)
	switch {
	case err != nil:
		return 0, nil, err
	case f.State != pb.OwnFile_UPLOADING:
		return 0, nil, errUploadAlreadyComplete
	}
	return id, proto.CloneOf(f), nil
}

func unscanned(v *entity.View, req *pb.UnscannedRequest) (*pb.UnscannedResponse, error) {
	resp := &pb.UnscannedResponse{}
	if e := v.Event(req.Seq); e != nil {
		event, _ := e.Body.(*pb.FileQuarantined)
		if _, f, err := own(v, event.GetRef()); err == nil && awaitsScan(v, f) {
			account, _ := user.Accounts.Get(v)
			resp.UserId = account.GetUserId()
			resp.File = itemOf(event.Ref, f)
		}
	}
	return resp, nil
}

func recordScan(tx *entity.Tx, req *pb.RecordScanRequest) (*pb.RecordScanResponse, error) {
	id, f, err := own(tx, req.Ref)
	if err != nil || f.State != pb.OwnFile_HELD {
		return &pb.RecordScanResponse{}, nil //nolint:nilerr // The file was deleted, or this result is a duplicate.
	}
	if req.Undecided { // Retry with a per-file timer, so that one file cannot block the queue.
		tx.TellAt(pb.OwnFileKey{Id: id}.AppendTo(nil), tx.Now().Add(rescanDelay(tx, f)), &pb.RescanFileRequest{Ref: req.Ref})
		return &pb.RecordScanResponse{}, nil
	}
	f = proto.CloneOf(f)
	f.State = pb.OwnFile_READY
	if req.Refused {
		discard(tx, id, f)
		f.State = pb.OwnFile_REFUSED
		f.Content = ""
		f.Metadata = nil
		f.Key = nil
	}
	put(tx, id, f)
	return &pb.RecordScanResponse{}, nil
}

func rescanDelay(v entity.Viewer, f *pb.OwnFile) time.Duration {
	return min(max(v.Now().Sub(time.UnixMilli(f.At))/2, minRescan), maxRescan)
}

func rescan(tx *entity.Tx, req *pb.RescanFileRequest) (*pb.RescanFileResponse, error) {
	if _, f, err := own(tx, req.Ref); err == nil && awaitsScan(tx, f) {
		tx.Emit(&pb.FileQuarantined{Ref: req.Ref})
	}
	return &pb.RescanFileResponse{}, nil
}

// awaitsScan reports whether f is quarantined. Removing the scanner from the configuration releases all
// files.
func awaitsScan(v entity.Viewer, f *pb.OwnFile) bool {
	return f.State == pb.OwnFile_HELD && Scanned.Of(v)
}
