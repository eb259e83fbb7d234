package objects_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/iotest"

	"kith.example/storage/objects"
)

const segment, storedSegment = 64 << 10, 64<<10 + 32

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func randomContent(n int) []byte {
	content := make([]byte, n)
	_, _ = rand.Read(content) // rand.Read never fails.
	return content
}

func encrypt(t testing.TB, content []byte) (objects.Object, []byte) {
	t.Helper()
	o := objects.Object{Name: "1/0123456789abcdef0123456789abcdef", Bytes: int64(len(content)), Key: objects.NewKey()}
	var stored bytes.Buffer
	noError(t, o.Key.Encrypt(&stored, func(w io.Writer) error {
		for chunk := range slices.Chunk(content, segment/2) {
			_, err := w.Write(chunk)
			noError(t, err)
		}
		return nil
	}))
	return o, stored.Bytes()
}

// recordingStore records the lengths that are read.
type recordingStore struct {
	objects.Store
	lengths []int64
}

func (s *recordingStore) Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	s.lengths = append(s.lengths, length)
	return s.Store.Open(ctx, name, offset, length)
}

func TestObject_ReadsEachRangeWithOneRequest(t *testing.T) {
	folder, _ := newFolder(t)
	edges := []int64{0, 1, segment - 1, segment, segment + 1, 2 * segment, 4*segment + 5}
	for last, size := range edges {
		content := randomContent(int(size))
		o, stored := encrypt(t, content)
		if int64(len(stored)) != o.StoredBytes() || size > 16 && bytes.Contains(stored, content[:16]) {
			t.Fatalf("%d bytes are stored as %d, want %d bytes of ciphertext", size, len(stored), o.StoredBytes())
		}
		put(t, folder, o.Name, stored)
		noError(t, o.Verify(t.Context(), folder))
		for first, from := range edges[:last+1] {
			for _, to := range edges[first : last+1] {
				s := &recordingStore{Store: folder}
				r, err := o.Open(t.Context(), s, from, to-from)
				noError(t, err)
				got, err := io.ReadAll(r)
				noError(t, errors.Join(err, r.Close()))
				if !bytes.Equal(got, content[from:to]) || len(s.lengths) != 1 || s.lengths[0] > to-from+2*storedSegment {
					t.Errorf("range %d-%d of %d returned %d bytes, with reads of %v", from, to, size, len(got), s.lengths)
				}
			}
		}
		if _, err := o.Open(t.Context(), folder, size, 1); err == nil {
			t.Errorf("opened a range after the end of %d bytes", size)
		}
	}
}

func TestObject_DetectsDamage(t *testing.T) {
	content := randomContent(2*segment + 20)
	o, stored := encrypt(t, content)
	_, otherKey := encrypt(t, content)
	swapped := slices.Concat(stored[storedSegment:2*storedSegment], stored[:storedSegment], stored[2*storedSegment:])
	cases := [][]byte{nil, stored[:storedSegment], stored[:len(stored)-1], otherKey, swapped, content}
	for i := range 52 { // Covers the header, payload and tag of the last segment.
		for _, at := range []int{i, 2*storedSegment + i} {
			flipped := slices.Clone(stored)
			flipped[at] ^= 1 << (i % 8)
			cases = append(cases, flipped)
		}
	}
	for i, damaged := range cases {
		if got, err := io.ReadAll(o.Decrypt(bytes.NewReader(damaged))); !errors.Is(err, objects.ErrCorrupt) || !bytes.HasPrefix(content, got) {
			t.Errorf("case %d: read %d bytes and %v, want a correct prefix and ErrCorrupt", i, len(got), err)
		}
	}
}

func TestObject_BrokenConnectionIsNotCorruption(t *testing.T) {
	o, stored := encrypt(t, randomContent(100))
	if err := o.Extract(io.Discard, io.MultiReader(bytes.NewReader(stored[:50]), iotest.ErrReader(io.ErrUnexpectedEOF))); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("Extract = %v, want io.ErrUnexpectedEOF", err)
	}
}
