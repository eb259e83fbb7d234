package media

import (
	"io"
	"math/bits"
	"slices"
)

// Kind says how a file is shown.
type Kind int

const (
	Document Kind = iota // is only downloaded
	Image
	Sound
	Video
)

const (
	documentType = "application/octet-stream"
	// webmHeadBytes hold the list of tracks, which comes before the first frame.
	webmHeadBytes = 64 << 10
)

// Sniff returns the kind and the media type of a file, by its content alone. An MP4 or WebM without
// a track of video is a Sound, as browsers record voice. What cannot be read is a Document.
func Sniff(f io.ReaderAt, size int64) (kind Kind, mime string) {
	head := readUpTo(f, 0, size, headBytes)
	if mime := imageType(head); mime != "" {
		return Image, mime
	}
	switch {
	case hasAt(head, 4, "ftyp"):
		return sniffMP4(f, size, head)
	case hasAt(head, 0, "\x1a\x45\xdf\xa3"):
		return sniffWebM(readUpTo(f, 0, size, webmHeadBytes))
	case hasAt(head, 0, "RIFF") && hasAt(head, 8, "WAVE"):
		return Sound, "audio/wav"
	case hasAt(head, 0, "fLaC") && hasAt(head, 5, "\x00\x00\x22"): // The length of its first block is fixed.
		return Sound, "audio/flac"
	case hasAt(head, 0, "OggS\x00") && len(head) > 26:
		packet := 27 + int(head[26])
		if hasAt(head, packet, "OpusHead") || hasAt(head, packet, "\x01vorbis") || hasAt(head, packet, "\x7fFLAC") {
			return Sound, "audio/ogg"
		}
	case isMP3(f, size, head):
		return Sound, "audio/mpeg"
	}
	return Document, documentType
}

func imageType(head []byte) string {
	switch {
	case hasAt(head, 0, "\xff\xd8\xff"):
		return "image/jpeg"
	case hasAt(head, 0, pngSignature):
		return "image/png"
	case hasAt(head, 0, "GIF87a") || hasAt(head, 0, "GIF89a"):
		return "image/gif"
	case hasAt(head, 0, "RIFF") && hasAt(head, 8, "WEBPVP8"):
		return "image/webp"
	}
	return ""
}

// stillBrands mark HEIC, AVIF and Canon's raw images, which are made of the same boxes as videos. Makers
// invent brands for videos, so all others count as one.
var stillBrands = []string{"mif1", "msf1", "heic", "heix", "hevc", "avif", "avis", "crx "}

// videoBrand returns the main brand of a video, or "" for any other file.
func videoBrand(head []byte) string {
	if !hasAt(head, 4, "ftyp") || len(head) < 12 || slices.Contains(stillBrands, string(head[8:12])) {
		return ""
	}
	for at := 16; at+4 <= len(head) && int64(at) < int64(big.Uint32(head)); at += 4 {
		if slices.Contains(stillBrands, string(head[at:at+4])) {
			return ""
		}
	}
	return string(head[8:12])
}

func sniffMP4(f io.ReaderAt, size int64, head []byte) (Kind, string) {
	brand := videoBrand(head)
	if brand == "" {
		return Document, documentType
	}
	m := &mp4{r: f, left: maxSniffedBoxes}
	var handlers []string
	for track := range m.boxes(m.find(box{end: size}, "moov")) {
		if track.name == "trak" {
			handlers = append(handlers, m.handler(track))
		}
	}
	switch video := slices.Contains(handlers, "vide"); {
	case m.err != nil:
	case video && brand == "qt  ":
		return Video, "video/quicktime"
	case video && brand != "M4A " && brand != "M4B ": // Their video is the images of chapters.
		return Video, "video/mp4"
	case slices.Contains(handlers, "soun"):
		return Sound, "audio/mp4"
	}
	return Document, documentType
}

// The elements of WebM on the way to the type of the file and those of its tracks.
const (
	webmHead      = 0x1a45dfa3
	webmDocType   = 0x4282
	webmSegment   = 0x18538067
	webmTracks    = 0x1654ae6b
	webmTrack     = 0xae
	webmTrackType = 0x83
	webmCluster   = 0x1f43b675
)

func sniffWebM(b []byte) (Kind, string) {
	var webm, video, audio bool
	for len(b) > 0 {
		id, idBytes := varint(b)
		length, lengthBytes := varint(b[idBytes:])
		if lengthBytes == 0 || id == webmCluster {
			break
		}
		b = b[idBytes+lengthBytes:]
		if id == webmHead || id == webmSegment || id == webmTracks || id == webmTrack {
			continue // Their children follow.
		}
		value := b[:min(length&^(1<<(7*lengthBytes)), uint64(len(b)))]
		b = b[len(value):]
		webm = webm || id == webmDocType && hasAt(value, 0, "webm")
		if id == webmTrackType && len(value) > 0 {
			video, audio = video || value[len(value)-1] == 1, audio || value[len(value)-1] == 2
		}
	}
	switch {
	case webm && video:
		return Video, "video/webm"
	case webm && audio:
		return Sound, "audio/webm"
	}
	return Document, documentType
}

// varint returns a number of EBML, with the bit that tells its length, and that length or 0.
func varint(b []byte) (value uint64, length int) {
	if len(b) == 0 || b[0] == 0 || bits.LeadingZeros8(b[0]) >= len(b) {
		return 0, 0
	}
	length = bits.LeadingZeros8(b[0]) + 1
	for _, v := range b[:length] {
		value = value<<8 | uint64(v)
	}
	return value, length
}

// isMP3 looks for two frames in a row, because the header of one has only 11 fixed bits.
func isMP3(f io.ReaderAt, size int64, head []byte) bool {
	at := id3Bytes(head)
	length := mp3FrameBytes(readUpTo(f, at, size, 4))
	return length > 0 && mp3FrameBytes(readUpTo(f, at+length, size, 4)) > 0
}

// id3Bytes returns the length of the tag at the beginning of an MP3.
func id3Bytes(head []byte) (at int64) {
	if hasAt(head, 0, "ID3") && len(head) >= 10 {
		at = 10 + int64(head[6])<<21 + int64(head[7])<<14 + int64(head[8])<<7 + int64(head[9])
		if head[5]&0x10 != 0 {
			at += 10 // The tag has a footer.
		}
	}
	return at
}

// mp3FrameBytes returns the length of the frame of layer III with this header, or 0.
func mp3FrameBytes(h []byte) int64 {
	if len(h) < 4 || h[0] != 0xff || h[1]&0xe6 != 0xe2 {
		return 0
	}
	version, bitrate, rate := h[1]>>3&3, h[2]>>4, h[2]>>2&3
	if version == 1 || bitrate == 0 || bitrate == 15 || rate == 3 {
		return 0
	}
	perFrame := 72 * [15]int64{0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160}[bitrate]
	if version == 3 {
		perFrame = 144 * [15]int64{0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320}[bitrate]
	}
	return 1000*perFrame/mp3SampleRate(h) + int64(h[2]>>1&1)
}

// mp3SampleRate returns the rate of samples in a valid header.
func mp3SampleRate(h []byte) int64 {
	return [3]int64{44100, 48000, 32000}[h[2]>>2&3] / [4]int64{4, 0, 2, 1}[h[1]>>3&3]
}
