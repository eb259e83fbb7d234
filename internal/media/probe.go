package media

import "io"

// Probe reads the properties of an MP4 or QuickTime file from its headers, which may be wrong. For other
// formats, it returns only the duration, and only if SpeechOf supports them.
func Probe(r io.ReaderAt, size int64) Properties {
	if isMP4(formatOf(readUpTo(r, 0, size, headBytes))) {
		return probeMP4(r, size)
	}
	speech, _ := SpeechOf(r, size) // The length is zero on failure.
	return Properties{Duration: speech.Length}
}
