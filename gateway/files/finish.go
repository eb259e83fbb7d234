package files

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"io"
	"math"
	"os"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/media"
)

// cleaned ends the name of a picture without its metadata, beside its upload.
const cleaned = ".clean"

// finish makes a file of an upload that has all its bytes.
func (u *upload) finish() error {
	path := u.partial(u.name)
	defer remove(path + cleaned) //nolint:errcheck // It goes with the object at the latest.
	facts, object, err := u.clean()
	if err != nil {
		return err
	}
	sum, err := hashOf(object)
	if err == nil {
		err = u.Store.Put(u.ctx, u.name, object)
	}
	if err := u.stored(err); err != nil {
		return err
	}
	if _, err := call[*pb.FinishFileResponse](u.Depot, u.who, &pb.FinishFileRequest{Ref: u.ref, Facts: facts, Hash: sum}); err != nil {
		return err
	}
	u.durable = u.row.Length
	u.metrics.uploads.Inc()
	_ = remove(path) // It goes with the object at the latest.
	return nil
}

// clean finds out what an upload is and removes its metadata. It returns the path of the result.
func (u *upload) clean() (facts *pb.FileFacts, path string, err error) {
	facts = &pb.FileFacts{Mime: "application/octet-stream", Bytes: u.row.Length}
	if u.row.Original {
		return facts, u.file.Name(), nil
	}
	kind, mime := media.Sniff(u.file, int64(u.row.Length))
	switch claimed, _, _ := strings.Cut(u.row.ClaimedMime, "/"); {
	case claimed == "image" && kind != media.Picture:
		return nil, "", u.refuse(falseType, errNoPicture)
	case (claimed == "audio" || claimed == "video") && kind != media.Sound && kind != media.Film:
		return nil, "", u.refuse(falseType, errNoFilm)
	case kind == media.Document:
		return facts, u.file.Name(), nil
	case kind == media.Picture:
		facts.Kind, facts.Mime = pb.FileFacts_PICTURE, mime
		return facts, u.file.Name() + cleaned, u.cleanPicture(facts)
	}
	if facts.Kind, facts.Mime = pb.FileFacts_FILM, mime; kind == media.Sound {
		facts.Kind = pb.FileFacts_SOUND
	}
	return facts, u.file.Name(), u.cleanFilm()
}

var (
	errNoPicture = entity.Errorf(entity.Invalid, "this is not a whole picture in JPEG, PNG, GIF or WebP; send it as a document")
	errNoFilm    = entity.Errorf(entity.Invalid, "this is not a whole sound or film in a format that browsers play; send it as a document")
)

func (u *upload) cleanFilm() error {
	switch err := media.CleanFilm(u.file); {
	case errors.Is(err, media.ErrNotFilm):
		return u.refuse(falseType, errNoFilm)
	case err != nil:
		return u.stored(err)
	}
	return nil
}

func (u *upload) cleanPicture(facts *pb.FileFacts) error {
	path := u.file.Name() + cleaned
	if err := remove(path); err != nil { // It may be a link to the object of an earlier try.
		return u.stored(err)
	}
	out, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return u.stored(err)
	}
	defer out.Close() //nolint:errcheck // The store syncs it.
	w := bufio.NewWriterSize(out, bufferBytes)
	p, err := u.cleaner.Picture(u.ctx, w, u.file, int64(u.row.Length))
	if err == nil {
		err = w.Flush()
	}
	switch {
	case errors.Is(err, media.ErrNotPicture):
		return u.refuse(falseType, errNoPicture)
	case errors.Is(err, media.ErrTooManyPixels):
		return u.refuse(tooManyPixels, entity.Errorf(entity.TooLarge, "this picture has too many pixels; make it smaller, or send it as a document"))
	case errors.Is(err, media.ErrBusy):
		return u.metrics.problem(crowded, entity.Errorf(entity.Overloaded, "too many pictures are being prepared; try again"))
	case err != nil:
		return u.stored(err)
	}
	facts.Width, facts.Height, facts.Blur, facts.ThumbnailMime = uint32(p.Width), uint32(p.Height), p.Blur, p.ThumbnailType
	facts.Bytes, facts.MediumBytes, facts.SmallBytes = uint64(p.Bytes), uint64(p.MediumBytes), uint64(p.SmallBytes)
	return nil
}

// refuse deletes an upload that can never be completed.
func (u *upload) refuse(p problem, why error) error {
	if _, err := call[*pb.DeleteFileResponse](u.Depot, u.who, &pb.DeleteFileRequest{Ref: u.ref}); err != nil {
		return err
	}
	u.row = &pb.OwnFile{State: pb.OwnFile_REFUSED, Length: u.row.Length}
	return u.metrics.problem(p, why)
}

func hashOf(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	buffer, h := buffers.Get().(*[bufferBytes]byte), sha256.New()
	defer buffers.Put(buffer)
	_, err = io.CopyBuffer(h, io.NewSectionReader(f, 0, math.MaxInt64), buffer[:])
	return h.Sum(nil), errors.Join(err, f.Close())
}
