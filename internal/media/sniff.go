package media

import (
	"io"
	"slices"
	"strings"

	"github.com/abema/go-mp4"
	"github.com/gabriel-vasile/mimetype"
)

// Kind determines how a file is cleaned and served.
type Kind int

const (
	Document     Kind = iota // not a photo or video; stored unchanged, and served as a download
	Image                    // cleaned by Cleaner.Image
	Sound                    // cleaned by Cleaner.InPlace
	Video                    // cleaned by Cleaner.InPlace
	DownloadOnly             // HEIF, AVIF or Matroska; cleaned by Cleaner.InPlace, and served as a download
	Uncleanable              // a photo or video that may contain location data that cannot be removed
)

const (
	documentType = "application/octet-stream"
	// Sniff uses low parser limits because it runs outside the Cleaner's scheduler.
	maxSniffedParts, maxSniffedBytes = 1 << 10, 64 << 10
)

var (
	imageTypes = []string{"image/jpeg", "image/png", "image/gif", "image/webp"}
	// uncleanableTypes are the other image formats that can hold Exif or XMP. TIFF includes DNG and most camera raw formats.
	uncleanableTypes = []string{"image/tiff", "image/jp2", "image/jpx", "image/jpm", "image/jxs", "image/jxr", "image/bpg",
		"image/vnd.adobe.photoshop", "image/x-xcf"}
	// uncleanableSignatures lists the magic numbers of camera formats that package mimetype does not
	// recognize.
	uncleanableSignatures = []string{
		"\x00\x00\x00\x0cJXL ", // JPEG XL in a container; a bare codestream has no metadata
		"II+\x00", "MM\x00+",   // BigTIFF
		"IIRO\x08", "IIRS\x08", "MMOR\x00", "IIU\x00", "FUJIFILMCCD", "FOVb", "\x00MRM", "II\x1a\x00\x00\x00HEAP", // ORF, RW2, RAF, X3F, MRW, CRW
		"\x06\x0e\x2b\x34\x02\x05\x01\x01", // MXF
	}
	// heifBrands lists the ftyp brands of HEIF images and image sequences. Any other brand is treated as
	// video, because vendors define their own video brands.
	heifBrands = []string{"mif1", "mif2", "mif3", "msf1", "heic", "heix", "hevc", "avif", "avis"}
)

// Sniff returns a file's kind and the media type to serve it with, judged only by its content.
// An MP4 or WebM file without a video track is a Sound. The media type is application/octet-stream
// unless the kind is Image, Sound or Video. An unreadable file is Uncleanable.
func Sniff(f io.ReaderAt, size int64) (kind Kind, mime string) {
	head := readUpTo(f, 0, size, headBytes)
	switch mime := formatOf(head); {
	case slices.Contains(imageTypes, mime):
		return Image, mime
	case mime == "video/mp4", mime == "video/quicktime":
		return sniffMP4(f, size, mime)
	case mime == "video/webm":
		return sniffWebM(f, size)
	case mime == "video/matroska":
		return DownloadOnly, documentType
	case mime == "audio/wav", mime == "audio/flac", mime == "audio/ogg":
		return Sound, mime
	case isUncleanable(mime, head), int64(len(head)) < min(size, headBytes):
		return Uncleanable, documentType
	// Check the frames here, because package mimetype detects MP3 and AAC from only two bytes, and treats
	// anything with an ID3 tag as MP3.
	case hasFrames(f, size, head, mp3FrameBytes):
		return Sound, "audio/mpeg"
	case hasFrames(f, size, head, adtsFrameBytes):
		return Sound, "audio/aac"
	}
	return Document, documentType
}

// formatOf returns the media type that selects a file's parser: APNG is image/png, and 3GP, M4A and HEIF are video/mp4.
func formatOf(head []byte) string {
	if hasAt(head, 4, "mdat") { // Package mimetype detects QuickTime without ftyp only if the first sample starts with 0.
		return "video/quicktime"
	}
	detected := mimetype.Detect(head)
	if parent := detected.Parent(); parent != nil && (parent.Is("image/png") || parent.Is("video/mp4")) {
		return parent.String()
	}
	return detected.String()
}

func sniffMP4(f io.ReaderAt, size int64, mime string) (Kind, string) {
	m := newBoxReader(f, size, maxSniffedParts, maxSniffedBytes)
	brand, heif := m.brand()
	if heif {
		return DownloadOnly, documentType
	}
	var handlers []string
	for track := range m.named(m.find(m.root(), "moov"), "trak") {
		handlers = append(handlers, m.handler(track))
	}
	switch {
	case m.err != nil, brand == "crx ": // Canon's raw images need their vendor boxes.
	case slices.Contains(handlers, "vide") && brand != "M4A " && brand != "M4B ": // Audio files use video tracks for chapter images.
		return Video, mime
	case slices.Contains(handlers, "soun"):
		return Sound, "audio/mp4"
	}
	return Uncleanable, documentType
}

// brand returns the file's major brand, and whether any of its brands marks it as HEIF.
func (m *boxReader) brand() (major string, heif bool) {
	var ftyp mp4.Ftyp
	if first := m.boxAt(0, m.size); first.name == "ftyp" {
		m.decode(first, &ftyp)
	}
	major = string(ftyp.MajorBrand[:])
	return major, slices.ContainsFunc(heifBrands, func(b string) bool { return b == major || ftyp.HasCompatibleBrand(mp4.StrToBoxType(b)) })
}

func sniffWebM(f io.ReaderAt, size int64) (Kind, string) {
	p := parseMatroska(&container{r: f, size: size, partsLeft: maxSniffedParts}, true)
	switch {
	case p.hasVideo:
		return Video, "video/webm"
	case p.hasAudio:
		return Sound, "audio/webm"
	}
	return DownloadOnly, documentType
}

func isUncleanable(mime string, head []byte) bool {
	return strings.HasPrefix(mime, "video/") || slices.Contains(uncleanableTypes, mime) ||
		slices.ContainsFunc(uncleanableSignatures, func(s string) bool { return hasAt(head, 0, s) }) ||
		!strings.HasPrefix(mime, "text/") && (isTransportStream(head, 0) || isTransportStream(head, 4))
}

// isTransportStream detects MPEG-TS by the sync bytes of its first packets. Camcorders put a 4-byte prefix before each packet.
func isTransportStream(head []byte, prefixBytes int) bool {
	const packets, packetBytes = 5, 188
	for i := range packets {
		if !hasAt(head, prefixBytes+i*(prefixBytes+packetBytes), "\x47") {
			return false
		}
	}
	return true
}
