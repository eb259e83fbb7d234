package files

import (
	"bytes"
	"context"
	"errors"
	"hash"
	"io"
	"os"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/storage/keyfile"
)

// checkpointBytes is how much of a long request a crash can lose. It also bounds what waits for the disk
// in front of the fsync of a message.
const checkpointBytes = 8 << 20

// An Upload says how far a file has come.
type Upload struct {
	Offset, Length uint64    // Offset bytes are durable. If they are all, the file can be sent.
	Until          time.Time // when it is deleted unless it is complete; zero: it is
}

// Chunk is the next part of an upload.
type Chunk struct {
	Offset uint64
	// Retry means that the server may have its first bytes already, which it then skips.
	Retry bool
	// Body returns its bytes. Reading them must fail when the context ends, and with
	// os.ErrDeadlineExceeded if they come too slowly.
	Body func(context.Context) io.Reader
	// Hash, if it is set, must have Sum after the last byte. Otherwise none of them count.
	Hash hash.Hash
	Sum  []byte
}

// Begin begins an upload.
func (s *Service) Begin(who entity.Caller, req *pb.BeginFileRequest) (*pb.BeginFileResponse, error) {
	if err := s.requireDiskSpace(0); err != nil {
		return nil, err
	}
	resp, err := call[*pb.BeginFileResponse](s, who, req)
	s.ObserveBegin(req, err)
	return resp, err
}

// ObserveBegin counts what was wrong with a call of Files.Begin, which clients can also make themselves.
func (s *Service) ObserveBegin(req *pb.BeginFileRequest, err error) {
	switch {
	case err != nil && entity.Public(err).Code == entity.TooLarge:
		s.metrics.count(overLimit)
	case err == nil && strings.ContainsAny(req.Name, `/\`):
		s.metrics.count(unsafeName)
	}
}

// Resume says where a client has to go on. It ends an earlier request for this upload first, so that the
// answer stays true.
func (s *Service) Resume(who entity.Caller, ref string) (Upload, error) {
	u, err := s.lockUpload(who, ref)
	if err != nil {
		return Upload{}, err
	}
	defer u.release()
	return u.state(), nil
}

// Write adds a chunk to an upload, and completes it after its last byte. What has arrived is kept, also if it
// returns an error.
func (s *Service) Write(who entity.Caller, ref string, p Chunk) (Upload, error) {
	owner, end, err := s.transfers.begin(who)
	if err != nil {
		return Upload{}, err
	}
	defer end()
	u, err := s.lockUpload(who, ref)
	if err != nil {
		return Upload{}, err
	}
	defer u.release()
	switch u.owner = owner; {
	case p.Offset != u.durable && !p.Retry:
		err = entity.Errorf(entity.Conflict, "this upload goes on at offset %d", u.durable)
	case u.durable < u.row.Length:
		err = u.write(p)
	}
	return u.state(), err
}

// An upload is one on which a request works.
type upload struct {
	*Service
	who     entity.Caller
	owner   *userTransfers
	ref     string
	name    string // of its object
	row     *pb.OwnFile
	durable uint64
	file    *os.File
	deleted bool // by refuse

	preempted context.Context // ends when another request wants it
	release   func()
}

// lockUpload locks an upload. It reads the row again after that: the deletion of an upload takes the same lock, so
// nothing is written for one that is gone.
func (s *Service) lockUpload(who entity.Caller, ref string) (*upload, error) {
	found, err := call[*pb.UploadResponse](s, who, &pb.UploadRequest{Ref: ref})
	if err != nil {
		return nil, err
	}
	u := &upload{Service: s, who: who, ref: ref, name: Name(who.Tenant, found.Object)}
	if u.preempted, u.release, err = s.locks.take(s.group.Context(), u.name); err != nil {
		return nil, err
	}
	if found, err = call[*pb.UploadResponse](s, who, &pb.UploadRequest{Ref: ref}); err != nil {
		u.release()
		return nil, err
	}
	u.row, u.durable = found.File, found.File.Received
	if u.row.State == pb.OwnFile_UPLOADING && u.durable > 0 && !s.has(u.name, u.durable) && u.adopt() != nil {
		u.durable = 0 // Backups have no unfinished uploads.
	}
	return u, nil
}

func (u *upload) state() Upload {
	if u.durable == u.row.Length {
		return Upload{Offset: u.durable, Length: u.row.Length}
	}
	return Upload{Offset: u.durable, Length: u.row.Length, Until: time.UnixMilli(u.row.Due)}
}

func (u *upload) write(p Chunk) (err error) {
	if err := u.requireDiskSpace(u.row.Length - u.durable); err != nil {
		return err
	}
	if u.durable < u.row.Received { // First, or the new bytes would pass for those that were lost.
		if _, err := call[*pb.FileProgressResponse](u.Service, u.who, &pb.FileProgressRequest{Ref: u.ref}); err != nil {
			return err
		}
	}
	if err := u.confirm(u.durable); err != nil {
		return u.recordStoreResult(err)
	}
	if u.file, err = os.OpenFile(u.uploadPath(u.name), os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return u.recordStoreResult(err)
	}
	defer u.file.Close() //nolint:errcheck // What counts was synced.
	// After a crash the file may have more than what was durable, and that may be anything.
	if err := u.file.Truncate(int64(u.durable)); err != nil {
		return u.recordStoreResult(err)
	}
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

// receive copies a chunk to the file, and returns the offset after the last byte that it has written.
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
			return u.durable, entity.Errorf(entity.TooLarge, "these are more than the %d bytes that were announced", u.row.Length)
		}
		if _, err := u.file.WriteAt(buffer[:n], int64(end)); err != nil {
			return end, u.recordStoreResult(err)
		}
		end += uint64(n)
		u.metrics.received.Add(float64(n))
		if ended != nil {
			return end, u.bodyError(ended)
		}
		if err := u.requireDiskSpace(0); err != nil {
			return end, err
		}
		if p.Hash == nil && end-u.durable >= checkpointBytes && end < u.row.Length {
			if err := u.checkpoint(end); err != nil {
				return u.durable, err
			}
		}
	}
}

// fill is io.ReadFull, but returns the reader's own error.
func fill(r io.Reader, b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		var more int
		more, err = r.Read(b[n:])
		n += more
	}
	return n, err
}

// bodyError returns the refusal for the error that has ended a body, or nil if that was its end.
func (u *upload) bodyError(err error) error {
	switch {
	case err == io.EOF:
		return nil
	case u.group.Context().Err() != nil:
		return errStopping
	case u.preempted.Err() != nil:
		return errTakenOver
	case errors.Is(err, os.ErrDeadlineExceeded):
		return u.metrics.problem(stalled, ErrStalled)
	default:
		return entity.Errorf(entity.Invalid, "the body has ended early; ask for the offset and go on from there")
	}
}

// checkpoint makes the bytes before an offset durable, except the last byte of the file: who sends that again
// makes the server try again to complete the upload.
func (u *upload) checkpoint(end uint64) error {
	if end = min(end, u.row.Length-1); end <= u.durable {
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
	if _, err := call[*pb.FileProgressResponse](u.Service, u.who, &pb.FileProgressRequest{Ref: u.ref, Received: end}); err != nil {
		return err
	}
	u.durable = end
	if err := u.confirm(end); err != nil {
		return u.recordStoreResult(err)
	}
	return nil
}
