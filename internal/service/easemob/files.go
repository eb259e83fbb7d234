package easemob

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"mime/multipart"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/files"
)

const (
	// maxUploadBytes caps max_file_bytes, because these uploads cannot be resumed.
	maxUploadBytes = 50 << 20
	// minUploadRate is the slowest that an upload may arrive, in bytes per second.
	minUploadRate = 16 << 10
)

var (
	errFileMissing  = illegalArgument("file must be provided.")
	errFileTooLarge = newError(413, "file exceeding maximum limit", "the file size exceeds the maximum limit.")
	errFileNotFound = newError(404, "entity_not_found", "file may not exists")
)

// adminCaller returns the request's server key acting as the app's own account, which owns all uploads.
// Easemob uploads a file before its sender is known. With an ordinary account as the owner, expiry, scanning
// and reference counts need no special case, but one entity handles all of an app's uploads.
func (r *request) adminCaller() entity.Caller {
	return entity.KeyCaller(r.x.Caller.Tenant, r.x.Caller.Key(), entity.AdminID)
}

// uploadFile copies the file to disk first, because the file service needs its size.
func uploadFile(r *request) (any, error) {
	if p := r.x.RequireScope(pb.Op_WRITE); p != nil {
		return nil, p.Err
	}
	if err := r.ensureAdmin(); err != nil {
		return nil, err
	}
	space, err := asUser[*pb.ListFilesResponse](r, entity.AdminID, &pb.ListFilesRequest{Limit: 1})
	if err != nil {
		return nil, err
	}
	end, err := r.beginTransfer()
	if err != nil {
		return nil, err
	}
	defer end()
	limit := min(space.MaxFileBytes, maxUploadBytes)
	temp, err := r.Files.CreateTemp(r.adminCaller(), limit)
	if err != nil {
		return nil, err
	}
	defer temp.Close()
	name, size, err := r.receiveFile(io.NewOffsetWriter(temp, 0), int64(limit))
	if err != nil {
		return nil, err
	}
	put := func(original bool) (string, error) {
		ref, _, err := r.Files.Put(
			r.adminCaller(),
			&pb.BeginFileRequest{Name: name, Bytes: uint64(size), Original: original},
			io.NewSectionReader(temp, 0, size),
		)
		return ref, err
	}
	ref, err := put(false)
	if slices.Contains([]string{"metadata_not_removable", "invalid_image", "too_many_pixels"}, reasonOf(err)) {
		ref, err = put(true) // It can still be sent as a document.
	}
	// SDKs expect a share-secret. It is never checked, because every download needs a token.
	return &response{Entities: []object{{"uuid": ref, "type": "chatfile", "share-secret": rand.Text()}}}, err
}

// receiveFile copies the part named "file" of a multipart body to w.
func (r *request) receiveFile(w io.Writer, limit int64) (name string, size int64, err error) {
	req := &r.x.Ctx.Request
	if !req.IsBodyStream() {
		return "", 0, errFileMissing
	}
	r.x.Conn().MarkBusy()
	body := &uploadBody{x: r.x, began: time.Now(), limit: maxBodyBytes}
	parts := multipart.NewReader(body, string(req.Header.MultipartFormBoundary()))
	part, err := parts.NextPart()
	for err == nil && part.FormName() != "file" {
		part, err = parts.NextPart()
	}
	if err != nil {
		return "", 0, errFileMissing
	}
	body.limit += limit
	if size, err = io.Copy(w, part); err == nil {
		_, err = io.Copy(io.Discard, body) // Otherwise the connection cannot be reused.
	}
	switch {
	case size > limit:
		return "", 0, errFileTooLarge
	case errors.As(err, new(*fs.PathError)): // The disk failed.
		return "", 0, err
	case err != nil:
		return "", 0, illegalArgument("the request body is incomplete or malformed")
	}
	_ = req.CloseBodyStream() // Cannot fail once the body is fully read.
	r.x.ResetLatency()
	return strings.ToValidUTF8(part.FileName(), ""), size, nil
}

// An uploadBody reads a request's body, and limits its size and duration.
type uploadBody struct {
	x            *httpapi.Exchange
	began        time.Time
	bytes, limit int64
	err          error // the first error
}

// Read implements io.Reader.
func (b *uploadBody) Read(to []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	_ = b.x.Conn().SetReadDeadline(httpapi.TransferDeadline(b.began, b.bytes, minUploadRate)) // If this fails, Read fails too.
	n, b.err = b.x.Ctx.Request.BodyStream().Read(to)
	b.bytes += int64(n)
	if b.bytes > b.limit {
		b.err = errFileTooLarge
	}
	return n, b.err
}

func downloadFile(r *request) (any, error) {
	if p := r.x.RequireScope(pb.Op_READ); p != nil {
		return nil, p.Err
	}
	size := files.Original
	if thumbnail, _ := strconv.ParseBool(cmp.Or(r.x.Header("thumbnail"), r.query("thumbnail"))); thumbnail {
		size = files.Small
	}
	f, err := r.Files.Find(r.adminCaller(), &pb.FilePlace{Ref: r.path("id")}, size)
	switch {
	case reasonOf(err) == "file_not_found":
		return nil, errFileNotFound
	case reasonOf(err) == "file_deleted":
		return nil, newError(404, "file_expired", "file %s is expired", r.path("id"))
	case err != nil:
		return nil, err
	}
	if p := f.Send(r.x); p != nil {
		return nil, p.Err
	}
	return nil, nil
}

// isDisplayable is false for an image, video or recording in a format that clients cannot show, such as AMR.
func (r *request) isDisplayable(c *pb.Content) bool {
	ref := cmp.Or(c.GetImage().GetMedia(), c.GetVideo().GetMedia(), c.GetVoice().GetMedia()).GetRef()
	if !conversation.IsFile(ref) {
		return true
	}
	switch f, err := r.Files.Find(r.adminCaller(), &pb.FilePlace{Ref: ref}, files.Original); {
	case err != nil:
		return true // Sending reports a missing file.
	case c.GetImage() != nil:
		return f.Kind == pb.FileMetadata_IMAGE
	default:
		return f.Kind == pb.FileMetadata_VIDEO || f.Kind == pb.FileMetadata_AUDIO && c.GetVoice() != nil
	}
}
