package files

import (
	"context"
	"errors"
	"hash/crc32"
	"io"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/storage/objects"
)

// recheckInterval is how often a download rechecks access, so that a removed member is cut off within a
// second. That is why downloads pass through the server: a presigned S3 URL would stay valid.
const recheckInterval = 500 * time.Millisecond

// A Size selects an image or one of its thumbnails.
type Size uint8

// The available sizes. If an image is too small to have the requested thumbnail, the next larger size is
// served.
const (
	Original Size = iota
	Medium        // at most 1280 pixels per side
	Small         // at most 320 pixels per side
)

// A File is a stored file or thumbnail that a caller is authorized to download.
type File struct {
	Kind  pb.FileMetadata_Kind
	Mime  string
	Name  string // may be empty
	Bytes int64
	// ByLink marks a download through a shared link. Such downloads do not use the transfer slots of the
	// link's creator.
	ByLink bool

	service  *Service
	who      entity.Caller
	place    *pb.FilePlace
	size     Size // as requested
	object   objects.Object
	offset   int64    // start of this size within the object
	checksum []uint32 // the expected CRC-32C; empty if unknown
	embedded []byte   // the content of a built-in sticker, which has no object

	encrypted *encryptedFile // nil for an ordinary file
}

// Find checks that who may download the file at place, and returns it in the requested size.
func (s *Service) Find(who entity.Caller, place *pb.FilePlace, size Size) (*File, error) {
	f := &File{service: s, who: who, place: place, size: size}
	f.embedded = builtinSticker(place.GetRef())
	if f.embedded != nil {
		f.Kind = pb.FileMetadata_IMAGE
		f.Mime = "image/webp"
		f.Bytes = int64(len(f.embedded))
		return f, nil
	}
	if err := f.load(); err != nil {
		return nil, err
	}
	return f, nil
}

// load checks access to the file, and fills in the properties of the requested size.
func (f *File) load() error {
	found, err := f.locate()
	if err != nil {
		return err
	}
	facts := found.Metadata
	size := f.size
	f.Kind = facts.Kind
	f.Mime = facts.Mime
	f.Name = found.Name
	f.Bytes = int64(facts.Bytes)
	f.object = f.objectOf(found)
	switch {
	case size == Small && facts.SmallBytes > 0:
		f.Mime = facts.ThumbnailMime
		f.Bytes = int64(facts.SmallBytes)
		f.offset = int64(facts.Bytes + facts.MediumBytes)
	case size != Original && facts.MediumBytes > 0:
		f.Mime = facts.ThumbnailMime
		f.Bytes = int64(facts.MediumBytes)
		f.offset = int64(facts.Bytes)
		size = Medium
	default:
		size = Original
	}
	if int(size) < len(facts.Checksums) {
		f.checksum = facts.Checksums[size : size+1]
	}
	return nil
}

func (f *File) name() string { return f.object.Name }

func (f *File) objectOf(found *pb.LocateFileResponse) objects.Object {
	return objects.Object{Name: Name(f.who.Tenant, found.Object), Bytes: objectBytes(found.Metadata), Key: found.Key}
}

func (f *File) locate() (*pb.LocateFileResponse, error) {
	if f.service.group.Context().Err() != nil {
		return nil, entity.ErrServerStopping
	}
	if f.encrypted != nil {
		return f.encrypted.locate()
	}
	return call[*pb.LocateFileResponse](f.service, f.who, &pb.LocateFileRequest{File: f.place})
}

// Open starts downloading a byte range of the file. allowed is an additional check that runs with each
// periodic access check; an error from it aborts the download.
func (f *File) Open(from, bytes int64, allowed func() error) (*Download, error) {
	end, err := f.begin()
	if err != nil {
		return nil, err
	}
	body, err := f.open(from, bytes)
	if err != nil {
		end()
		return nil, err
	}
	return &Download{file: f, body: body, allowed: allowed, asked: time.Now(), end: end}, nil
}

func (f *File) begin() (end func(), err error) {
	if f.ByLink {
		return f.service.beginLinkDownload(f.who, f.name())
	}
	return f.service.beginTransfer(limiter.PartyOf(f.who))
}

func (f *File) open(from, bytes int64) (io.ReadCloser, error) {
	if f.embedded != nil {
		return openEmbedded(f.embedded[from : from+bytes]), nil
	}
	s := f.service
	for {
		// Ranges of a plaintext object cannot be verified, so resuming would complete a corrupt download.
		if bytes < f.Bytes && len(f.object.Key) == 0 && s.IsCorrupt(f.name()) {
			return nil, s.metrics.problem(objectLost, ErrLost)
		}
		body, err := f.object.Open(s.group.Context(), s.Store, f.offset+from, bytes)
		if err == nil && bytes == f.Bytes {
			s.markRepaired(f.name(), loss{})
		}
		if !errors.Is(err, objects.ErrNotFound) && !errors.Is(err, objects.ErrDamaged) {
			return body, s.recordStoreResult(err)
		}
		found, refused := f.locate()
		switch {
		case refused != nil:
			return nil, refused
		case f.objectOf(found).Name == f.name():
			return nil, s.recordLoss(f.name(), loss{})
		}
		f.object = f.objectOf(found) // Deduplication or encryption just replaced the object; retry with the new one.
	}
}

// A Download streams a file, and fails if the user loses access to it. The caller must close it.
type Download struct {
	file     *File
	body     io.ReadCloser
	allowed  func() error
	asked    time.Time
	end      func()
	read     int64
	checksum uint32 // CRC-32C of the bytes read so far
}

// Context returns a context that is canceled when the server stops.
func (r *Download) Context() context.Context { return r.file.service.group.Context() }

// Read implements io.Reader. It returns ErrLost instead of a corrupt segment of an encrypted object, or
// instead of the final bytes of a full download that fails its checksum.
func (r *Download) Read(b []byte) (int, error) {
	if r.file.embedded == nil && time.Since(r.asked) >= recheckInterval {
		r.asked = time.Now()
		_, err := r.file.locate()
		if err = errors.Join(err, r.allowed()); err != nil {
			return 0, err
		}
	}
	n, err := r.body.Read(b)
	if f := r.file; errors.Is(err, objects.ErrCorrupt) {
		return 0, f.service.recordLoss(f.name(), loss{corrupt: true, offset: f.offset})
	}
	r.read += int64(n)
	r.checksum = crc32.Update(r.checksum, castagnoli, b[:n])
	if f := r.file; n > 0 && r.read == f.Bytes && len(f.checksum) > 0 {
		changed := loss{corrupt: true, offset: f.offset}
		if r.checksum != f.checksum[0] {
			return 0, f.service.recordLoss(f.name(), changed)
		}
		f.service.markRepaired(f.name(), changed)
	}
	r.file.service.metrics.sent.Add(float64(n))
	return n, err
}

// WriteTo implements io.WriterTo using a pooled 64 KiB buffer.
func (r *Download) WriteTo(w io.Writer) (int64, error) {
	buffer := buffers.Get().(*[bufferBytes]byte)
	defer buffers.Put(buffer)
	return io.CopyBuffer(struct{ io.Writer }{w}, struct{ io.Reader }{r}, buffer[:])
}

// Close closes the object and releases the transfer slot.
func (r *Download) Close() error {
	r.end()
	return r.body.Close()
}
