package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client/transport"
	"kith.example/internal/chatexport"
)

const (
	// maxParallelUploads limits concurrent uploads. It is below the server's limit for one user.
	maxParallelUploads = 4
	// minUploadRate, in bytes per second, extends an upload's timeout. A busy server requires the same rate.
	minUploadRate = 16 << 10
)

// A lostFileError means that a file can never be uploaded. Its message keeps the "file:" ref, and the server shows the
// file's name instead.
type lostFileError struct{ reason, detail string }

func (e *lostFileError) Error() string { return e.detail }

// localFiles returns the media of a message that refer to files of the export.
func localFiles(m *pb.ImportMessage) (files []*pb.Media) {
	if text := m.Content.GetText(); m.Content == nil || text != nil && text.Preview == nil { // Reflection is slow.
		return nil
	}
	_ = protorange.Options{Stable: true}.Range(m.Content.ProtoReflect(), func(values protopath.Values) error { // It returns no error.
		if value, ok := values.Index(-1).Value.Interface().(protoreflect.Message); ok {
			if media, ok := value.Interface().(*pb.Media); ok && strings.HasPrefix(media.Ref, chatexport.FilePrefix) {
				files = append(files, media)
			}
		}
		return nil
	}, nil)
	return files
}

func pathOf(media *pb.Media) string { return strings.TrimPrefix(media.Ref, chatexport.FilePrefix) }

// openFile returns a *lostFileError unless the operator can fix the cause.
func openFile(export *chatexport.Export, media *pb.Media) (io.ReadCloser, int64, error) {
	file, size, err := export.OpenFile(pathOf(media))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = &lostFileError{"file_missing", "the export does not contain this file"}
	case err != nil && !errors.Is(err, fs.ErrPermission):
		err = &lostFileError{"file_unreadable", err.Error()}
	}
	return file, size, err
}

// An upload is one file of a batch. Its goroutine owns it until it exits.
type upload struct {
	message int // the index in the batch
	media   *pb.Media
	user    string

	ref  string // set once the server has created the upload
	size int64
	err  error
}

// uploadFiles uploads the files of the batch's new messages, and replaces their refs. It returns how many messages,
// from the start of the batch, are ready to send.
func (im *importer) uploadFiles(ctx context.Context, to *target, batch []*pb.ImportMessage) (ready int, err error) {
	uploads, err := im.planUploads(ctx, to, batch)
	if err != nil {
		return 0, err
	}
	var group errgroup.Group
	group.SetLimit(maxParallelUploads)
	var firstFailed atomic.Int64 // 1 + the index of a failed upload; the earlier ones must still finish
	for i, u := range uploads {
		group.Go(func() error {
			if failed := firstFailed.Load(); failed != 0 && int64(i) >= failed {
				return nil
			}
			u.err = im.upload(ctx, u)
			if _, lost := errors.AsType[*lostFileError](u.err); u.err != nil && !lost {
				firstFailed.CompareAndSwap(0, int64(i+1))
			}
			return nil
		})
	}
	_ = group.Wait() // Each upload has its own error.
	for _, u := range uploads {
		switch lost, isLost := errors.AsType[*lostFileError](u.err); {
		case isLost:
			im.reportLostFile(im.locations[batch[u.message]], u.media, lost)
		case u.err != nil:
			return u.message, stopError{fmt.Errorf("upload %q as %s: %w", pathOf(u.media), u.user, u.err)}
		default:
			u.media.Ref = u.ref
			im.Files++
			im.FileBytes += u.size
		}
	}
	return len(batch), nil
}

// planUploads lists the files of the messages that the server does not have yet.
func (im *importer) planUploads(ctx context.Context, to *target, batch []*pb.ImportMessage) (uploads []*upload, err error) {
	var sourceIDs []string
	for i, m := range batch {
		for _, media := range localFiles(m) {
			uploads = append(uploads, &upload{message: i, media: media, user: cmp.Or(m.Author.GetUserId(), entity.AdminID)})
			sourceIDs = append(sourceIDs, m.SourceId)
		}
	}
	if len(uploads) > 0 && to.id == 0 {
		if _, err := im.send(ctx, to, nil); err != nil { // This returns the thread's ID.
			return nil, err
		}
	}
	seqs, err := im.find(ctx, to.id, sourceIDs)
	if err != nil {
		return nil, err
	}
	var missing []*upload
	for i, u := range uploads {
		if seqs[i] != 0 {
			continue
		}
		if err := im.requireUploader(ctx, u.user); err != nil {
			return nil, err
		}
		missing = append(missing, u)
	}
	return missing, nil
}

// requireUploader creates the app's own account, or checks that a user exists. An upload would create any account.
func (im *importer) requireUploader(ctx context.Context, user string) (err error) {
	switch {
	case im.uploaders[user]:
	case user == entity.AdminID:
		err = im.server.call(ctx, "Users.Create", &pb.CreateUserRequest{UserId: user}, &pb.CreateUserResponse{})
	default:
		err = im.server.call(ctx, "Users.Get", &pb.GetUserRequest{UserId: user}, &pb.GetUserResponse{})
	}
	im.uploaders[user] = err == nil
	return err
}

// rejectedFiles lists the errors that the same file would get again. Any other error stops the import.
var rejectedFiles = []string{
	"file_empty", "file_too_large", "invalid_image", "too_many_pixels", "unsupported_media_format", "metadata_not_removable", "uploads_disabled",
}

// upload uploads a file, and resumes after temporary errors. It is safe for concurrent use.
func (im *importer) upload(ctx context.Context, u *upload) error {
	err := im.server.retry(ctx, func() error { return im.tryUpload(ctx, u) })
	if err != nil && u.ref != "" {
		// An unfinished upload counts toward max_uploads. If it cannot be deleted, it expires.
		_ = im.server.callOnce(ctx, u.user, "Files.Delete", &pb.DeleteFileRequest{Ref: u.ref}, &pb.DeleteFileResponse{})
	}
	if e, ok := errors.AsType[*transport.Error](err); ok && slices.Contains(rejectedFiles, e.Reason) {
		return &lostFileError{e.Reason, e.Message}
	}
	return err
}

func (im *importer) tryUpload(ctx context.Context, u *upload) error {
	file, size, err := openFile(im.export, u.media)
	if err != nil {
		return permanentError{err}
	}
	defer file.Close()
	u.size = size
	ctx, cancel := context.WithTimeout(ctx, callTimeout+time.Duration(size/minUploadRate)*time.Second)
	defer cancel()
	api := im.server.as(u.user)
	var offset int64
	if u.ref == "" {
		u.ref, err = api.CreateUpload(ctx, size, map[string]string{"filename": path.Base(pathOf(u.media))})
	} else {
		offset, err = api.UploadOffset(ctx, "/v1/uploads/"+u.ref)
	}
	if e, ok := errors.AsType[*transport.Error](err); ok && u.ref != "" && (e.Code == "not_found" || e.Code == "expired") {
		u.ref = ""
		return fmt.Errorf("resume the upload: %s", e.Message) // Without the server's error, this is retried.
	}
	if err != nil || offset == size {
		return err
	}
	content := &exportReader{from: file}
	if _, err = io.CopyN(io.Discard, content, offset); err == nil {
		err = api.AppendUpload(ctx, "/v1/uploads/"+u.ref, offset, size-offset, content)
	}
	if readErr := content.err.Load(); readErr != nil {
		return permanentError{&lostFileError{"file_unreadable", (*readErr).Error()}}
	}
	return err
}

// An exportReader records a read error, which the HTTP client would report like a network error.
type exportReader struct {
	from io.Reader
	err  atomic.Pointer[error] // The HTTP client reads in its own goroutine.
}

func (r *exportReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err.Store(&err)
	}
	return n, err
}
