package media

const (
	// maxThumbnailProfileBytes limits the ICC profile that is copied into each thumbnail.
	maxThumbnailProfileBytes = 256 << 10
	// perProfileByte is the memory needed to read and copy an ICC profile, per byte of the profile.
	perProfileByte = 16
	// profilePartBytes is the amount of ICC profile data that fits in one JPEG segment.
	profilePartBytes = 0xffff - 2 - len(profilePrefix) - 2
	// defaultGamma is the gAMA payload for a gamma of 1/2.2. Without other color chunks, it is treated as
	// sRGB.
	defaultGamma = "\x00\x00\xb1\x8f"
)

// colorChunks lists the PNG chunks, other than iCCP, that declare a color space.
var colorChunks = []string{"cICP", "mDCV", "cLLI", "sRGB", "gAMA", "cHRM"}

// colorSpace is the color space that an image declares. Thumbnails copy the declaration instead of
// converting their pixels, so that browsers render them in the same colors as the original.
type colorSpace struct {
	profile splicedFile       // ICC profile; read only after the lease is acquired
	chunks  map[string]string // the payloads of a PNG's colorChunks
}
