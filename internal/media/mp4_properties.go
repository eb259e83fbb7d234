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

// isMP4 reports whether a format is MP4 or QuickTime video.
func isMP4(format string) bool { return format == "video/mp4" || format == "video/quicktime" }

// probeMP4 reads the properties of an MP4 or QuickTime file from its headers.
func probeMP4(r io.ReaderAt, size int64) (p Properties) {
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

func lengthOf(samples, hertz int64) time.Duration {
	if hertz == 0 {
		return 0
	}
	const longest = 1e6 // in seconds; prevents overflow
	return time.Duration(min(float64(samples)/float64(hertz), longest) * float64(time.Second))
}
