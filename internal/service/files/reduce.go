package files

import (
	"bytes"
	"context"
	"crypto/rand"
	"io"
	"path"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/media"
)

// StoreReduced stores a reduced copy of an image as a file of who, and returns its ref and metadata. The
// limits of an upload apply, and so does its expiry if the file is never sent.
func (s *Service) StoreReduced(who entity.Caller, baseName string, image []byte) (string, *pb.FileMetadata, error) {
	image, err := s.reduce(who, image)
	if err != nil {
		return "", nil, err
	}
	_, mime := media.Sniff(bytes.NewReader(image), int64(len(image)))
	return s.Put(who, &pb.BeginFileRequest{Name: baseName + "." + path.Base(mime), Mime: mime, Bytes: uint64(len(image))}, bytes.NewReader(image))
}

// Put uploads a whole file for who, and returns its ref and metadata. It sets the request ID of req.
func (s *Service) Put(who entity.Caller, req *pb.BeginFileRequest, body io.Reader) (string, *pb.FileMetadata, error) {
	req.RequestId = rand.Text()
	begun, err := s.Begin(who, req)
	if err != nil {
		return "", nil, err
	}
	if _, err := s.appendChunk(who, ownedUpload{s, who, begun.Ref}, Chunk{Body: func(context.Context) io.Reader { return body }}); err != nil {
		// The upload would count toward max_uploads.
		_ = ownedUpload{s, who, begun.Ref}.cancel() // A rejected upload is already gone, and any other expires.
		return "", nil, err
	}
	stored, err := call[*pb.UploadResponse](s, who, &pb.UploadRequest{Ref: begun.Ref})
	return begun.Ref, stored.GetFile().GetMetadata(), err
}

// reduce returns an image's medium thumbnail, or the cleaned image if it is too small to have one.
func (s *Service) reduce(who entity.Caller, image []byte) ([]byte, error) {
	end, err := s.beginTransfer(limiter.PartyOf(who))
	if err != nil {
		return nil, err
	}
	defer end()
	if !s.chargeDelay(who, 0) {
		return nil, media.ErrBusy
	}
	var out bytes.Buffer
	info, err := s.cleaner.Image(s.mediaContext(who), &out, bytes.NewReader(image), int64(len(image)))
	s.chargeDelay(who, info.HeldUp)
	if err != nil {
		return nil, err
	}
	if info.MediumBytes > 0 {
		return out.Bytes()[info.Bytes:][:info.MediumBytes], nil
	}
	return out.Bytes()[:info.Bytes], nil
}
