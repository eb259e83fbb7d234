package media

import (
	"io"
	"time"

	"github.com/abema/go-mp4"
)

// Properties describes a video or an audio file. Fields that are unknown are zero.
type Properties struct {
	Width, Height uint32 // in pixels, as displayed
	Duration      time.Duration
}

// Probe reads the properties of an MP4 or QuickTime file from its headers, which may be wrong. For other
// formats, it returns only the duration, and only if SpeechOf supports them.
func Probe(r io.ReaderAt, size int64) (p Properties) {
	if format := formatOf(readUpTo(r, 0, size, headBytes)); format != "video/mp4" && format != "video/quicktime" {
		speech, _ := SpeechOf(r, size) // The length is zero on failure.
		return Properties{Duration: speech.Length}
	}
	m := newBoxReader(r, size, maxSniffedParts, maxSniffedBytes)
	movie := m.find(m.root(), "moov")
	var header mp4.Mvhd
	m.decode(m.find(movie, "mvhd"), &header)
	p.Duration = lengthOf(max(0, int64(header.GetDuration())), int64(header.Timescale))
	for track := range m.named(movie, "trak") {
		if m.handler(track) != "vide" {
			continue
		}
		var video mp4.Tkhd
		m.decode(m.find(track, "tkhd"), &video)
		p.Width, p.Height = uint32(video.GetWidthInt()), uint32(video.GetHeightInt())
		if video.Matrix[0] == 0 { // The video is rotated by 90° or 270°.
			p.Width, p.Height = p.Height, p.Width
		}
		break
	}
	return p
}
