package deflate

import (
	"bytes"
	"compress/gzip"
	"io"
	"math/rand/v2"
	"testing"
)

// Go's decoder must read the output, whichever bytes are private.
func FuzzAppendGzip(f *testing.F) {
	f.Add([]byte{}, byte(0))
	f.Add(bytes.Repeat([]byte("a"), 100_000), byte(0))
	f.Add(withAllMatches(), byte(0))
	f.Add(withAllMatches(), byte(10))
	f.Fuzz(func(t *testing.T, src []byte, privateBelow byte) {
		private := make([]bool, len(src))
		for i, c := range src {
			private[i] = c < privateBelow
		}
		r, err := gzip.NewReader(bytes.NewReader(AppendGzip(nil, src, private)))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, src) {
			t.Errorf("the decoded bytes differ (error %v)", err)
		}
	})
}

// withAllMatches returns random bytes with repetitions of every length, at distances up to twice the window.
func withAllMatches() []byte {
	source := rand.NewChaCha8([32]byte{})
	random := rand.New(source)
	b := make([]byte, 2*windowBytes)
	_, _ = source.Read(b) // Read never fails.
	for i := range 3000 {
		distance := 1 + random.IntN(1<<random.IntN(17))
		for range i % 300 {
			b = append(b, b[len(b)-distance])
		}
		b = append(b, byte(random.Int()))
	}
	return b
}

func TestAppendMessage_MatchesOnlyPublicBytes(t *testing.T) {
	size := func(text, mask string) int {
		private := make([]bool, len(mask))
		for i := range mask {
			private[i] = mask[i] == '*'
		}
		return len(AppendMessage(nil, []byte(text), private))
	}
	for mask, wantLeak := range map[string]bool{
		"code=...... code=......": true,
		"code=****** code=......": false,
		"code=...... code=******": false,
	} {
		right := size("code=481516 code=481516", mask)
		wrong := size("code=481516 code=902730", mask)
		if (right != wrong) != wantLeak {
			t.Errorf("%s: %d bytes for a right guess, and %d for a wrong one", mask, right, wrong)
		}
	}
}
