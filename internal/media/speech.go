package media

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/abema/go-mp4"
)

// ErrNotSpeech is returned by SpeechOf for a file that is corrupt or in an unsupported format.
var ErrNotSpeech = errors.New("the file is not Opus in WebM or Ogg, AAC in MP4, MP3 or plain WAV")

// Speech is an audio recording with its metadata removed.
type Speech struct {
	Data      []byte
	Mime      string
	Extension string        // file name extension, such as "ogg"
	Length    time.Duration // computed from the frames, not taken from the header
}

// SpeechOf extracts the audio from a recording and discards its metadata. MP4 files are returned
// unchanged, so they must already have been cleaned by Cleaner.InPlace. It returns ErrNotSpeech if the
// file is corrupt or unsupported.
func SpeechOf(file []byte) (Speech, error) {
	var s Speech
	switch _, mime := Sniff(bytes.NewReader(file), int64(len(file))); mime {
	case "audio/webm":
		s = writeOpus(webmPackets(file))
	case "audio/ogg":
		s = writeOpus(oggPackets(file))
	case "audio/mp4":
		s = Speech{file, mime, "m4a", mp4Length(file)}
	case "audio/mpeg":
		s = mp3Frames(file)
	case "audio/wav":
		s = wavSamples(file)
	}
	if s.Length <= 0 {
		return Speech{}, ErrNotSpeech
	}
	return s, nil
}

func lengthOf(samples, hertz int64) time.Duration {
	if hertz == 0 {
		return 0
	}
	const longest = 1e6 // in seconds; prevents overflow
	return time.Duration(min(float64(samples)/float64(hertz), longest) * float64(time.Second))
}

// mp4Length returns the duration of a file's AAC frames, or 0 unless it has exactly one track.
func mp4Length(file []byte) time.Duration {
	const (
		frameSamples    = 1024
		maxDecodedBytes = 1 << 20 // twice the size of a 10-minute recording's sample tables
	)
	m := newBoxReader(bytes.NewReader(file), int64(len(file)), maxBoxes, maxDecodedBytes)
	tracks := slices.Collect(m.named(m.find(m.root(), "moov"), "trak"))
	if len(tracks) != 1 {
		return 0
	}
	var sizes mp4.Stsz
	var format mp4.AudioSampleEntry
	format.SetType(mp4.BoxTypeMp4a()) // All audio sample entries start with the same fields.
	table := m.find(tracks[0], "mdia", "minf", "stbl")
	formats := m.find(table, "stsd").skip(8)
	m.decode(m.boxAt(formats.body, formats.end), &format)
	m.decode(m.find(table, "stsz"), &sizes)
	frames := int64(sizes.SampleCount)
	for fragment := range m.named(m.root(), "moof") {
		for track := range m.named(fragment, "traf") {
			for b := range m.named(track, "trun") {
				var run trackRun
				m.decode(b, &run)
				frames += int64(run.SampleCount)
			}
		}
	}
	if m.err != nil {
		return 0
	}
	return lengthOf(frames*frameSamples, int64(format.GetSampleRateInt()))
}

// mp3Frames returns an MP3 file's audio frames, without its leading and trailing tags.
func mp3Frames(file []byte) Speech {
	s, rest := Speech{Mime: "audio/mpeg", Extension: "mp3"}, file[id3Bytes(file):]
	for n := mp3FrameBytes(rest); n > 0 && n <= int64(len(rest)); n = mp3FrameBytes(rest) {
		samples := int64(576)
		if rest[1]>>3&3 == 3 {
			samples *= 2
		}
		// Drop a leading Xing or Info frame, which contains no audio and can identify the encoder.
		if frame := rest[:n]; s.Length > 0 || !bytes.Contains(frame, []byte("Info")) && !bytes.Contains(frame, []byte("Xing")) {
			s.Data, s.Length = append(s.Data, frame...), s.Length+lengthOf(samples, mp3SampleRate(frame))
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
