package media

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"time"
)

// maxSpeechBytes limits the audio of a recording, because several copies are held in memory. It allows 5
// minutes at 256 kbit/s.
const maxSpeechBytes = 10 << 20

// Errors that SpeechOf returns.
var (
	ErrNotSpeech      = errors.New("the file has no audio in a supported format: Opus, AAC in MP4, MP3 or plain WAV")
	ErrSpeechTooLarge = errors.New("the audio is larger than 10 MiB")
)

// Speech is an audio recording with its metadata removed.
type Speech struct {
	Data      []byte
	Mime      string
	Extension string        // file name extension, such as "ogg"
	Length    time.Duration // computed from the frames, not taken from the header
}

// SpeechOf extracts the audio from a recording or video, and discards the pictures and metadata. It
// returns ErrNotSpeech if the file is corrupt, unsupported or has no audio track, ErrSpeechTooLarge, or an
// error from r. The sender supplies a message's duration, so SpeechOf counts the audio frames itself.
func SpeechOf(r io.ReaderAt, size int64) (Speech, error) {
	var s Speech
	c := &container{r: r, size: size, partsLeft: maxBoxes}
	whole := func() []byte {
		file := make([]byte, size)
		_, _ = c.ReadAt(file, 0) // c.err records a failure.
		return file
	}
	switch kind, mime := Sniff(c, size); {
	case mime == "audio/webm", mime == "video/webm":
		s = webmAudio(c)
	case mime == "audio/mp4", kind == Video:
		s = mp4Audio(c)
	case kind == Sound && size > maxSpeechBytes:
		return Speech{}, ErrSpeechTooLarge
	case mime == "audio/ogg":
		s = writeOpus(oggPackets(whole()))
	case mime == "audio/mpeg":
		s = mp3Frames(whole())
	case mime == "audio/wav":
		s = wavSamples(whole())
	}
	switch {
	case c.err != nil && !errors.Is(c.err, ErrUncleanable):
		return Speech{}, c.err
	case c.err != nil || s.Length <= 0:
		return Speech{}, ErrNotSpeech
	}
	return s, nil
}

// mp3Frames returns an MP3 file's audio frames, without its leading and trailing tags.
func mp3Frames(file []byte) Speech {
	s := Speech{Mime: "audio/mpeg", Extension: "mp3"}
	rest := file[id3Bytes(file):]
	for n := mp3FrameBytes(rest); n > 0 && n <= int64(len(rest)); n = mp3FrameBytes(rest) {
		samples := int64(576)
		if rest[1]>>3&3 == 3 {
			samples *= 2
		}
		// Drop a leading Xing or Info frame, which contains no audio and can identify the encoder.
		if frame := rest[:n]; s.Length > 0 || !bytes.Contains(frame, []byte("Info")) && !bytes.Contains(frame, []byte("Xing")) {
			s.Data = append(s.Data, frame...)
			s.Length += lengthOf(samples, mp3SampleRate(frame))
		}
		rest = rest[n:]
	}
	return s
}

// wavSamples rebuilds a WAV file from its fmt and data chunks. It returns the zero Speech for compressed
// audio.
func wavSamples(file []byte) Speech {
	const formatBytes, whole, floating = 16, 1, 3
	le := binary.LittleEndian
	var format, samples []byte
	for rest := file[12:]; len(rest) >= 8 && samples == nil; {
		body := rest[8:min(8+int64(le.Uint32(rest[4:])), int64(len(rest)))]
		switch {
		case hasAt(rest, 0, "fmt ") && len(body) >= formatBytes:
			format = body[:formatBytes]
		case hasAt(rest, 0, "data"):
			samples = body
		}
		rest = rest[min(8+len(body)+len(body)%2, len(rest)):]
	}
	if format == nil || le.Uint16(format) != whole && le.Uint16(format) != floating {
		return Speech{}
	}
	chunk := func(name string, body []byte) []byte {
		return append(le.AppendUint32([]byte(name), uint32(len(body))), body...)
	}
	perSecond := int64(le.Uint16(format[2:])) * int64(le.Uint32(format[4:])) * int64(le.Uint16(format[14:])/8)
	data := chunk("RIFF", slices.Concat([]byte("WAVE"), chunk("fmt ", format), chunk("data", samples)))
	return Speech{data, "audio/wav", "wav", lengthOf(int64(len(samples)), perSecond)}
}
