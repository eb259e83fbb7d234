package files

import (
	"bytes"
	"context"
	"errors"
	"hash"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

// checkpointBytes is how often a long upload is synced. It limits both the data lost in a crash and the
// dirty data that can delay a message's fsync.
const checkpointBytes = 8 << 20

// Upload is the progress of a resumable upload.
type Upload struct {
	Offset, Length uint64    // durable and total bytes; equal once the upload is complete
	Until          time.Time // when the unfinished upload expires; zero once it is complete
}

// Chunk is the next part of an upload.
type Chunk struct {
	Offset uint64
	// Retry allows the chunk to start before the current offset. Bytes that the server already has are
	// skipped.
	Retry bool
	// Body returns a reader for the chunk. Reads must fail when the context is canceled, and must return
	// os.ErrDeadlineExceeded if data arrives too slowly.
	Body func(context.Context) io.Reader
	// Hash, if set, is computed over the body and must equal Sum. On a mismatch, the whole chunk is
	// discarded.
	Hash hash.Hash
	Sum  []byte
}

// Begin creates an upload by calling Files.Begin. It fails like requireShare if the disk is low on space.
func (s *Service) Begin(who entity.Caller, req *pb.BeginFileRequest) (*pb.BeginFileResponse, error) {
	if err := s.admit(who, req.Bytes); err != nil {
		return nil, err
	}
	resp, err := call[*pb.BeginFileResponse](s, who, req)
	s.ObserveBegin(req, err)
	return resp, err
}

// ObserveBegin records problem metrics for a Files.Begin call. It is exported because clients can also
// call that method directly.
func (s *Service) ObserveBegin(req *pb.BeginFileRequest, err error) {
	switch {
	case err != nil && entity.Public(err).Code == entity.TooLarge:
		s.metrics.count(overLimit)
	case err == nil && strings.ContainsAny(req.Name, `/\`):
		s.metrics.count(unsafeName)
	}
}

// resume returns the offset at which the client should continue. It first interrupts any earlier request
// for the upload, so that the offset remains valid.
func (s *Service) resume(who entity.Caller, record uploadRow) (Upload, error) {
	u, err := s.lockUpload(who, record)
	if err != nil {
		return Upload{}, err
	}
	defer u.release()
	return u.state(), nil
}

// appendChunk appends a chunk to an upload, and completes the upload after its last byte. Unless the chunk
// has a checksum, bytes received before an error are kept.
func (s *Service) appendChunk(who entity.Caller, record uploadRow, p Chunk) (Upload, error) {
	end, err := s.beginTransfer(limiter.PartyOf(who))
	if err != nil {
		return Upload{}, err
	}
	defer end()
	u, err := s.lockUpload(who, record)
	if err != nil {
		return Upload{}, err
	}
	defer u.release()
	switch {
	case p.Offset != u.durable && !p.Retry:
		err = errUploadOffsetMismatch.With(u.durable)
	case u.durable < u.row.Length:
		err = u.write(p)
	}
	return u.state(), err
}

// upload is the state of an upload while a request holds its lock.
type upload struct {
	*Service
	who      entity.Caller
	uploader uint64   // see pb.UploadResponse.Account
	payer    diskUser // set by write
	record   uploadRow
	name     string // object name
	row      *pb.OwnFile
	durable  uint64
	key      objects.Key
	file     *objects.Draft
	deleted  bool // set by refuse

	preempted context.Context // canceled when another request wants the lock
	release   func()
}

// lockUpload locks an upload and then rereads its row. Deletion takes the same lock, so nothing can be
// written to a deleted upload.
func (s *Service) lockUpload(who entity.Caller, record uploadRow) (*upload, error) {
	found, err := record.read()
	if err != nil {
		return nil, err
	}
	u := &upload{Service: s, who: who, record: record, name: Name(who.Tenant, found.Object)}
	if u.preempted, u.release, err = s.locks.take(s.group.Context(), u.name); err != nil {
		return nil, err
	}
	if found, err = record.read(); err != nil {
		u.release()
		return nil, err
	}
	u.uploader = found.Account
	u.row = found.File
	u.durable = found.File.Received
	u.key = found.File.Key
	if len(u.key) == 0 && u.durable == 0 && u.row.Promised == "" {
		u.key = s.newKey() // The first progress report commits it, before anything depends on it.
	}
	if u.row.State == pb.OwnFile_UPLOADING && u.durable > 0 && !s.has(u.name, u.durable, u.fileBytes()) && u.adopt() != nil {
		u.durable = 0 // The data is gone, as after a restore, so start over.
	}
	return u, nil
}

// fileBytes returns the size of the file that holds the durable bytes.
func (u *upload) fileBytes() int64 { return u.key.DraftBytes(int64(u.durable)) }

func (u *upload) state() Upload {
	if u.durable == u.row.Length {
		return Upload{Offset: u.durable, Length: u.row.Length}
	}
	return Upload{Offset: u.durable, Length: u.row.Length, Until: time.UnixMilli(u.row.Due)}
}

func (u *upload) write(p Chunk) (err error) {
	if err := u.requireRoom(); err != nil {
		return err
	}
	if u.durable < u.row.Received { // Reset the stored offset first, or new bytes could be mistaken for the lost ones.
		if err := u.record.progress(0, u.key, nil); err != nil {
			return err
		}
	}
	if err := u.confirm(u.durable); err != nil {
		return u.recordStoreResult(err)
	}
	// After a crash, any bytes beyond the durable offset may be garbage.
	if u.file, err = objects.OpenDraft(u.uploadPath(u.name), u.key, int64(u.durable)); err != nil {
		return u.recordStoreResult(err)
	}
	defer u.file.Close() //nolint:errcheck // Committed bytes are already synced.
	end, err := u.receive(p)
	switch {
	case p.Hash != nil && err != nil:
		return err
	case p.Hash != nil && !bytes.Equal(p.Hash.Sum(nil), p.Sum):
		return u.metrics.problem(wrongChecksum, ErrChecksum)
	case err == nil && end == u.row.Length:
		if err = u.finish(); err == nil || u.deleted {
			return err
		}
	}
	if unsaved := u.checkpoint(end); err == nil {
		return unsaved
	}
	return err
}

// requireRoom checks that the rest of the upload fits the tenant's quota, the disk, and the uploader's share of the disk.
func (u *upload) requireRoom() (err error) {
	u.payer, err = u.diskUserOf(u.who, u.uploader, true)
	switch {
	case err != nil && entity.Public(err).Code == entity.TooLarge:
		return u.refuse(overLimit, err) // This brings the tenant back within its quota, so other uploads can finish.
	case err != nil:
		return err
	}
	rest := u.row.Length - u.durable
	if err := u.requireShare(u.payer, rest); err != nil || len(u.key) == 0 {
		return err
	}
	return u.requireDiskSpace(rest + u.row.Length) // The object is a copy of the upload.
}

// receive copies a chunk to the file and returns the new end offset.
func (u *upload) receive(p Chunk) (end uint64, err error) {
	buffer := buffers.Get().(*[bufferBytes]byte)
	defer buffers.Put(buffer)
	body := p.Body(u.preempted)
	if p.Hash != nil {
		body = io.TeeReader(body, p.Hash)
	}
	if _, err := io.CopyN(io.Discard, body, int64(u.durable-p.Offset)); err != nil {
		return u.durable, u.bodyError(err)
	}
	for end = u.durable; ; {
		n, ended := fill(body, buffer[:])
		if uint64(n) > u.row.Length-end {
			return u.durable, errUploadLengthExceeded.With(u.row.Length)
		}
		if _, err := u.file.WriteAt(buffer[:n], int64(end)); err != nil {
			return end, u.recordStoreResult(err)
		}
		end += uint64(n)
		u.usage.addUpload(u.payer, filepath.Base(u.file.Name()), n)
		u.metrics.received.Add(float64(n))
		if ended != nil {
			return end, u.bodyError(ended)
		}
		if err := u.requireShare(u.payer, 0); err != nil {
			return end, err
		}
		if p.Hash == nil && end-u.durable >= checkpointBytes && end < u.row.Length {
			if err := u.checkpoint(end); err != nil {
				return u.durable, err
			}
		}
	}
}

// fill is like io.ReadFull, but returns the reader's error unchanged.
func fill(r io.Reader, b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		var more int
		more, err = r.Read(b[n:])
		n += more
	}
	return n, err
}

// bodyError converts an error from reading the request body to a client error. It returns nil for io.EOF.
func (u *upload) bodyError(err error) error {
	switch {
	case err == io.EOF:
		return nil
	case u.group.Context().Err() != nil:
		return entity.ErrServerStopping
	case u.preempted.Err() != nil:
		return errTakenOver
	case errors.Is(err, os.ErrDeadlineExceeded):
		return u.metrics.problem(stalled, ErrStalled)
	default:
		return errUploadInterrupted
	}
}

// checkpoint syncs the upload and commits its offset up to end. It never commits the final byte, so that a
// client can retry a failed completion by resending that byte.
func (u *upload) checkpoint(end uint64) error {
	end = min(end, u.row.Length-1)
	if end <= u.durable {
		return nil
	}
	err := u.file.Sync()
	if u.durable == 0 {
		err = errors.Join(err, keyfile.SyncFolder(u.Dir))
	}
	if err != nil {
		return u.recordStoreResult(err)
	}
	if err := u.requireOwnership(); err != nil {
		return err
	}
	if err := u.record.progress(end, u.key, nil); err != nil {
		return err
	}
	u.durable = end
	if err := u.confirm(end); err != nil {
		return u.recordStoreResult(err)
	}
	return nil
}
