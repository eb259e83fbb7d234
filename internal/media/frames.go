package media

import "io"

// adtsHeaderBytes is the length of an ADTS frame header without its optional CRC. An MP3 header is shorter.
const adtsHeaderBytes = 7

// hasFrames reports whether a file starts with two consecutive audio frames, after an optional ID3 tag.
// One header is not enough, because it has only about 12 fixed bits.
func hasFrames(f io.ReaderAt, size int64, head []byte, frameBytes func(header []byte) int64) bool {
	at := id3Bytes(head)
	length := frameBytes(readUpTo(f, at, size, adtsHeaderBytes))
	return length > 0 && frameBytes(readUpTo(f, at+length, size, adtsHeaderBytes)) > 0
}

// adtsFrameBytes returns the length of the AAC frame with this ADTS header, or 0. See ISO/IEC 14496-3.
func adtsFrameBytes(h []byte) int64 {
	if len(h) < adtsHeaderBytes || h[0] != 0xff || h[1]&0xf6 != 0xf0 {
		return 0
	}
	return int64(h[3]&3)<<11 | int64(h[4])<<3 | int64(h[5]>>5)
}

// id3Bytes returns the length of the ID3v2 tag at the start of head, or 0 if there is none.
func id3Bytes(head []byte) (at int64) {
	if hasAt(head, 0, "ID3") && len(head) >= 10 {
		at = 10 + int64(head[6])<<21 + int64(head[7])<<14 + int64(head[8])<<7 + int64(head[9])
		if head[5]&0x10 != 0 {
			at += 10 // The tag has a footer.
		}
	}
	return at
}

// mp3FrameBytes returns the length of the MP3 frame with header h, or 0 if h is invalid.
func mp3FrameBytes(h []byte) int64 {
	if len(h) < 4 || h[0] != 0xff || h[1]&0xe6 != 0xe2 {
		return 0
	}
	version := h[1] >> 3 & 3
	bitrate := h[2] >> 4
	rate := h[2] >> 2 & 3
	if version == 1 || bitrate == 0 || bitrate == 15 || rate == 3 {
		return 0
	}
	perFrame := 72 * [15]int64{0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160}[bitrate]
	if version == 3 {
		perFrame = 144 * [15]int64{0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320}[bitrate]
	}
	return 1000*perFrame/mp3SampleRate(h) + int64(h[2]>>1&1)
}

// mp3SampleRate returns the sample rate in Hz. h must be a valid frame header.
func mp3SampleRate(h []byte) int64 {
	return [3]int64{44100, 48000, 32000}[h[2]>>2&3] / [4]int64{4, 0, 2, 1}[h[1]>>3&3]
}
