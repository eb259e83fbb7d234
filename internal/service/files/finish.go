package files

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/media"
	"kith.example/storage/objects"
)

// cleanSuffix is appended to an upload's path for its object, if that is a cleaned or encrypted copy.
const cleanSuffix = ".clean"

// finish processes a fully received upload, stores its object, and marks the file as complete.
func (u *upload) finish() error {
	path := u.uploadPath(u.name)
	defer remove(path + cleanSuffix) //nolint:errcheck // On failure, it is removed when the object is deleted.
	facts, object, err := u.clean()
	if err != nil {
		return err
	}
	if object == path && len(u.key) > 0 {
		object += cleanSuffix
		if err := u.stage(object, u.key, u.copyTo); err != nil {
			return u.recordStoreResult(err)
		}
	}
	sum, err := measure(object, u.key, facts)
	if err != nil {
		return u.recordStoreResult(err)
	}
	if err := u.requireOwnership(); err != nil {
		return err
	}
	switch err := u.record.progress(u.durable, u.key, sum); {
	case err != nil && entity.Public(err).Code == entity.Invalid:
		return u.refuse(wrongChecksum, err)
	case err != nil:
		return err
	}
	if err := u.recordStoreResult(u.Store.Put(u.group.Context(), u.name, object)); err != nil {
		return err
	}
	switch err := u.record.finish(facts, sum); {
	case err != nil && entity.Public(err).Code == entity.TooLarge:
		return u.refuse(overLimit, err)
	case err != nil:
		return err
	}
	u.durable = u.row.Length
	u.metrics.uploads.Inc()
	_ = errors.Join(remove(path+confirmedSuffix), remove(path)) // On failure, the next startup removes them.
	return nil
}

func (u *upload) copyTo(w io.Writer) error {
	buffer := buffers.Get().(*[bufferBytes]byte)
	defer buffers.Put(buffer)
	_, err := io.CopyBuffer(w, io.NewSectionReader(u.file, 0, int64(u.row.Length)), buffer[:])
	return err
}

// clean detects an upload's type, strips its metadata, and returns the path of the result. It rejects a
// photo or video whose metadata cannot be stripped.
func (u *upload) clean() (facts *pb.FileMetadata, path string, err error) {
	facts = &pb.FileMetadata{Mime: "application/octet-stream", Bytes: u.row.Length}
	if u.row.Original {
		return facts, u.file.Name(), nil
	}
	kind, mime := media.Sniff(u.file, int64(u.row.Length))
	switch claimed, _, _ := strings.Cut(u.row.ClaimedMime, "/"); {
	case kind == media.Uncleanable:
		return nil, "", u.refuse(falseType, errUncleanable)
	case kind == media.DownloadOnly: // It is stored as a document, so the declared type does not matter.
	case claimed == "image" && kind != media.Image:
		return nil, "", u.refuse(falseType, errInvalidImage)
	case (claimed == "audio" || claimed == "video") && kind != media.Sound && kind != media.Video:
		return nil, "", u.refuse(falseType, errInvalidVideo)
	case kind == media.Document:
		return facts, u.file.Name(), nil
	}
	facts.Mime = mime
	path, err = u.cleanMedia(kind, facts)
	switch {
	case err == nil, errors.Is(err, ErrDiskFull):
		return facts, path, err
	case errors.Is(err, media.ErrNotImage):
		err = u.refuse(falseType, errInvalidImage)
	case errors.Is(err, media.ErrUncleanable):
		err = u.refuse(falseType, errUncleanable)
	case errors.Is(err, media.ErrTooManyPixels):
		err = u.refuse(tooManyPixels, errTooManyPixels)
	case errors.Is(err, limiter.ErrShareExceeded):
		err = u.metrics.problem(overloaded, limiter.ErrShareExceeded)
	case errors.Is(err, media.ErrBusy):
		err = u.metrics.problem(overloaded, errMediaProcessingBusy)
	default:
		err = u.recordStoreResult(err)
	}
	return nil, "", err
}

func (u *upload) cleanMedia(kind media.Kind, facts *pb.FileMetadata) (path string, err error) {
	if !u.chargeDelay(u.who, 0) {
		return "", limiter.ErrShareExceeded
	}
	switch kind {
	case media.Image:
		facts.Kind = pb.FileMetadata_IMAGE
		path = u.file.Name() + cleanSuffix
		return path, u.cleanImage(path, facts)
	case media.Sound:
		facts.Kind = pb.FileMetadata_AUDIO
	case media.Video:
		facts.Kind = pb.FileMetadata_VIDEO
	}
	worked, err := u.cleaner.InPlace(u.mediaContext(u.who), u.file)
	u.chargeDelay(u.who, worked)
	return u.file.Name(), err
}

func (s *Service) mediaContext(who entity.Caller) context.Context {
	return media.WithParty(s.group.Context(), limiter.PartyOf(who))
}

func (u *upload) cleanImage(path string, facts *pb.FileMetadata) error {
	if err := u.requireDiskSpace(u.row.Length); err != nil {
		return err
	}
	return u.stage(path, u.key, func(out io.Writer) error {
		w := bufio.NewWriterSize(out, bufferBytes)
		p, err := u.cleaner.Image(u.mediaContext(u.who), w, u.file, int64(u.row.Length))
		u.chargeDelay(u.who, p.HeldUp)
		facts.Width = uint32(p.Width)
		facts.Height = uint32(p.Height)
		facts.Blur = p.Blur
		facts.ThumbnailMime = p.ThumbnailType
		facts.Bytes = uint64(p.Bytes)
		facts.MediumBytes = uint64(p.MediumBytes)
		facts.SmallBytes = uint64(p.SmallBytes)
		return errors.Join(err, w.Flush())
	})
}

// refuse deletes an upload that can never be completed, counts the problem, and returns why.
func (u *upload) refuse(p problem, why error) error {
	if err := u.record.cancel(); err != nil {
		return err
	}
	u.deleted = true
	return u.metrics.problem(p, why)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// measure returns the SHA-256 of the plaintext at path, and appends the CRC-32C of each of its parts to facts.
func measure(path string, key objects.Key, facts *pb.FileMetadata) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	buffer := buffers.Get().(*[bufferBytes]byte)
	whole := sha256.New()
	defer buffers.Put(buffer)
	plaintext := objects.Object{Bytes: objectBytes(facts), Key: key}.Decrypt(f)
	for _, bytes := range []uint64{facts.Bytes, facts.MediumBytes, facts.SmallBytes} {
		part := crc32.New(castagnoli)
		_, failed := io.CopyBuffer(io.MultiWriter(whole, part), io.LimitReader(plaintext, int64(bytes)), buffer[:])
		facts.Checksums = append(facts.Checksums, part.Sum32())
		err = errors.Join(err, failed)
	}
	return whole.Sum(nil), errors.Join(err, f.Close())
}

// objectBytes returns the size of a file with its thumbnails.
func objectBytes(facts *pb.FileMetadata) int64 {
	return int64(facts.Bytes + facts.MediumBytes + facts.SmallBytes)
}
