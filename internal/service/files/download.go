package files

import (
	"context"
	"errors"
	"hash/crc32"
	"io"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/storage/objects"
)

// recheckInterval is how often a download asks whether it may go on. Half a second, so that whoever is removed
// gets nothing a second later.
const recheckInterval = 500 * time.Millisecond

// ErrLost says that the store works, and does not have all bytes of a file.
var ErrLost = entity.Errorf(entity.Damaged, "the server has lost this file; ask for it to be sent again")

// A Size selects an image or one of its thumbnails.
type Size uint8

// If an image is too small to have a thumbnail, the next larger size takes its place.
const (
	Original Size = iota
	Medium        // fits into 1280 pixels
	Small         // fits into 320 pixels
)

// A File is one that somebody may fetch.
type File struct {
	Kind  pb.FileMetadata_Kind
	Mime  string
	Name  string // may be empty
	Bytes int64
	// ByLink says that it goes to whoever has a link. Their transfers must not take the places of its maker.
	ByLink bool

	service  *Service
	who      entity.Caller
	place    *pb.FilePlace
	object   string
	offset   int64    // in the object
	checksum []uint32 // one, or none
}

// Find returns a file, or why the caller cannot fetch it.
func (s *Service) Find(who entity.Caller, place *pb.FilePlace, size Size) (*File, error) {
	f := &File{service: s, who: who, place: place}
	found, err := f.locate()
	if err != nil {
		return nil, err
	}
	facts := found.Metadata
	f.Kind, f.Mime, f.Name, f.Bytes, f.object = facts.Kind, facts.Mime, found.Name, int64(facts.Bytes), found.Object
	switch {
	case size == Small && facts.SmallBytes > 0:
		f.Mime, f.Bytes, f.offset = facts.ThumbnailMime, int64(facts.SmallBytes), int64(facts.Bytes+facts.MediumBytes)
	case size != Original && facts.MediumBytes > 0:
		f.Mime, f.Bytes, f.offset = facts.ThumbnailMime, int64(facts.MediumBytes), int64(facts.Bytes)
		size = Medium
	default:
		size = Original
	}
	if int(size) < len(facts.Checksums) {
		f.checksum = facts.Checksums[size : size+1]
	}
	return f, nil
}

func (f *File) name() string { return Name(f.who.Tenant, f.object) }

func (f *File) locate() (*pb.LocateFileResponse, error) {
	if f.service.group.Context().Err() != nil {
		return nil, errStopping
	}
	return call[*pb.LocateFileResponse](f.service, f.who, &pb.LocateFileRequest{File: f.place})
}

// Open returns a range of the file. allowed is called whenever the right to the file is checked again.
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
		return f.service.transfers.beginLinked(f.who, f.name())
	}
	_, end, err = f.service.transfers.begin(f.who)
	return end, err
}

func (f *File) open(from, bytes int64) (io.ReadCloser, error) {
	s := f.service
	for {
		if bytes < f.Bytes && s.IsCorrupt(f.name()) { // A range has no checksum, and would complete a download that was broken off.
			return nil, s.metrics.problem(objectLost, ErrLost)
		}
		body, err := s.Store.Open(s.group.Context(), f.name(), f.offset+from, bytes)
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
		case found.Object == f.object:
			return nil, s.recordLoss(f.name(), loss{})
		}
		f.object = found.Object // An equal one has just taken its place.
	}
}

// A Download has bytes of a file for as long as its reader may have them. It must be closed.
type Download struct {
	file     *File
	body     io.ReadCloser
	allowed  func() error
	asked    time.Time
	end      func()
	read     int64
	checksum uint32 // of these bytes
}

// Context returns a context that ends when the server stops.
func (r *Download) Context() context.Context { return r.file.service.group.Context() }

// Read implements io.Reader. Of a whole file that the disk has changed, it keeps back the end.
func (r *Download) Read(b []byte) (int, error) {
	if time.Since(r.asked) >= recheckInterval {
		r.asked = time.Now()
		_, err := r.file.locate()
		if err = errors.Join(err, r.allowed()); err != nil {
			return 0, err
		}
	}
	n, err := r.body.Read(b)
	r.read, r.checksum = r.read+int64(n), crc32.Update(r.checksum, castagnoli, b[:n])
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

// WriteTo implements io.WriterTo, with a buffer that is larger than that of most callers.
func (r *Download) WriteTo(w io.Writer) (int64, error) {
	buffer := buffers.Get().(*[bufferBytes]byte)
	defer buffers.Put(buffer)
	return io.CopyBuffer(struct{ io.Writer }{w}, struct{ io.Reader }{r}, buffer[:])
}

// Close implements io.Closer.
func (r *Download) Close() error {
	r.end()
	return r.body.Close()
}
