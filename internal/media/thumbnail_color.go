package media

import (
	"bytes"
	"image"
	"image/draw"
	"image/png"
	"io"
	"slices"

	"github.com/gen2brain/jpegn"
)

// jfifHeadBytes is the size of the start marker and the JFIF segment, which must come first in a JPEG.
const jfifHeadBytes = 2 + 18

// thumbnailFormat describes how an image's thumbnails are encoded.
type thumbnailFormat struct {
	mime          string
	header        []byte // the segments or chunks that declare the color space
	grey          bool
	changesColors bool // the profile was dropped because of its size or its color model, such as CMYK
}

func (s *colorSpace) thumbnailFormat(in *source, opaque bool) (f thumbnailFormat) {
	const modelAt = 16                                                                         // offset of the color model in an ICC header
	profile, _ := io.ReadAll(io.LimitReader(s.profile.reader(in), maxThumbnailProfileBytes+1)) // Errors are stored in in.err.
	f.grey = opaque && hasAt(profile, modelAt, "GRAY")
	if len(profile) > maxThumbnailProfileBytes || !f.grey && !hasAt(profile, modelAt, "RGB ") {
		f.changesColors = len(profile) > 0
		profile = nil
	}
	if opaque && !s.needsPNG() {
		f.mime = "image/jpeg"
		f.header = jpegProfile(profile)
		return f
	}
	f.mime = "image/png"
	f.header = pngProfile(profile)
	for _, name := range colorChunks {
		if payload := s.chunks[name]; payload != "" {
			f.header = append(f.header, pngChunk(name, []byte(payload))...)
		}
	}
	return f
}

// needsPNG reports whether the effective color space comes from a PNG chunk that JPEG cannot represent.
func (s *colorSpace) needsPNG() bool {
	switch {
	case s.chunks["cICP"] != "":
		return true
	case s.profile.size > 0, s.chunks["sRGB"] != "":
		return false
	}
	return s.chunks["cHRM"] != "" || s.chunks["gAMA"] != "" && s.chunks["gAMA"] != defaultGamma
}

// jpegProfile returns the APP2 segments that embed a profile. See ICC.1, annex B.4.
func jpegProfile(profile []byte) (segments []byte) {
	parts := slices.Collect(slices.Chunk(profile, profilePartBytes))
	for i, part := range parts {
		segments = append(segments, jpegSegment(markProfile, []byte(profilePrefix), []byte{byte(i + 1), byte(len(parts))}, part)...)
	}
	return segments
}

func (f thumbnailFormat) encode(m image.Image) (_ []byte, err error) {
	if f.grey {
		grey := image.NewGray(m.Bounds())
		draw.Draw(grey, grey.Rect, m, image.Point{}, draw.Src)
		m = grey
	}
	var file bytes.Buffer
	var headerAt int
	if f.mime == "image/png" {
		headerAt = pngHeadBytes
		err = png.Encode(&file, m)
	} else {
		headerAt = jfifHeadBytes
		err = jpegn.Encode(&file, m, &jpegn.EncodeOptions{Quality: thumbnailQuality})
	}
	if err != nil {
		return nil, err
	}
	return slices.Insert(file.Bytes(), headerAt, f.header...), nil
}
