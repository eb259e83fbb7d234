package media

import (
	"bytes"
	"os"
	"slices"
	"testing"
	"time"
)

// soundLength is the duration of the recordings in testdata.
const soundLength = 200 * time.Millisecond

func recorded(t testing.TB, ending string) []byte {
	file, err := os.ReadFile("testdata/voice." + ending)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func speechOf(file []byte) (Speech, error) { return SpeechOf(bytes.NewReader(file), int64(len(file))) }

func TestSpeechOf_ExtractsOnlyTheAudioTrack(t *testing.T) {
	for name, want := range map[string]time.Duration{
		"video.mp4":     2 * soundLength,
		"video.mov":     2 * soundLength,
		"video.webm":    2 * soundLength,
		"fragments.mp4": soundLength,
	} {
		file, err := os.ReadFile("testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		s, err := speechOf(file)
		if err != nil || s.Length < want || s.Length > 2*want {
			t.Errorf("%s: the length is %v, %v; want %v", name, s.Length, err, want)
		}
		// The video encoder writes its name into the first picture.
		kind, _ := Sniff(bytes.NewReader(s.Data), int64(len(s.Data)))
		if kind != Sound || bytes.Contains(s.Data, []byte("x264")) || bytes.Contains(s.Data, []byte("CANARY")) {
			t.Errorf("%s: the result contains pictures or metadata", name)
		}
	}
}

func TestSpeechOf_ReportsLengthAndStripsTags(t *testing.T) {
	for ending, want := range map[string]time.Duration{
		"webm": soundLength,
		"opus": soundLength,
		"mp3":  soundLength,
		"m4a":  soundLength,
		"wav":  10 * time.Millisecond,
	} {
		file := recorded(t, ending)
		s, err := speechOf(file)
		if err != nil || s.Length < want*9/10 || s.Length > want*11/10+want/2 {
			t.Errorf("%s: the length is %v, %v; want %v", ending, s.Length, err, want)
		}
		if tag := []byte("Lav"); ending != "m4a" && (!bytes.Contains(file, tag) || bytes.Contains(s.Data, tag)) {
			t.Errorf("%s: the name of its encoder has not gone", ending)
		}
		if again, err := speechOf(s.Data); err != nil || !bytes.Equal(again.Data, s.Data) {
			t.Errorf("%s: what was written is not read as the same: %v", ending, err)
		}
	}
	for _, file := range [][]byte{recorded(t, "flac"), nil, []byte("RIFF0000WAVE")} {
		if _, err := speechOf(file); err != ErrNotSpeech {
			t.Errorf("SpeechOf(%.4q) = %v, want ErrNotSpeech", file, err)
		}
	}
}

func TestOggChecksum_MatchesReference(t *testing.T) {
	page := slices.Clone(recorded(t, "opus")[:oggHeadBytes+1+opusHeadBytes])
	want := uint32(page[22]) | uint32(page[23])<<8 | uint32(page[24])<<16 | uint32(page[25])<<24
	clear(page[22:26])
	if oggChecksum(page) != want {
		t.Errorf("the checksum is %x, want %x", oggChecksum(page), want)
	}
}

func FuzzSpeech(f *testing.F) {
	for _, ending := range []string{"webm", "opus", "mp3", "m4a", "wav"} {
		file := recorded(f, ending)
		for _, cut := range []int{len(file), len(file) - 1, len(file) / 2, 50} {
			f.Add(file[:cut])
		}
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		if s, err := speechOf(file); err == nil && len(s.Data) > 5*len(file)+1000 {
			t.Errorf("%d bytes have become %d", len(file), len(s.Data))
		}
	})
}
