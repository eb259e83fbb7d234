package cryptfs

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"testing/iotest"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"kith.example/storage/keyring"
)

var (
	testKeys = keyring.InMemory()
	sample   = bytes.Repeat([]byte("canary "), 1500) // several disk blocks
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// create returns an open file with unsynced content, which is written in pieces that split AES blocks.
func create(t *testing.T, fs vfs.FS, name string, content []byte) vfs.File {
	t.Helper()
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	must(t, err)
	t.Cleanup(func() { must(t, f.Close()) })
	for piece := range slices.Chunk(bytes.Clone(content), 1001) {
		_, err := f.Write(piece)
		must(t, err)
	}
	return f
}

func read(fs vfs.FS, name string) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(f)
	return content, errors.Join(err, f.Close())
}

// encryptedSample returns the bytes that a new file with sample has on disk.
func encryptedSample(t *testing.T) []byte {
	t.Helper()
	disk := vfs.NewMem()
	create(t, FS{disk, testKeys}, "file", sample)
	raw, err := read(disk, "file")
	must(t, err)
	return raw
}

func TestFS_ReadsAtEveryOffset(t *testing.T) {
	fs := FS{vfs.Default, testKeys}
	for _, size := range []int{1, aes.BlockSize, HeaderBytes + 1, 4200} {
		name := filepath.Join(t.TempDir(), "file")
		create(t, fs, name, sample[:size])
		must(t, fs.Link(name, name+".link"))
		f, err := fs.Open(name + ".link")
		must(t, err)
		byName, nameErr := fs.Stat(name)
		byFile, fileErr := f.Stat()
		must(t, errors.Join(nameErr, fileErr, iotest.TestReader(f, sample[:size]), f.Close()))
		if byName.Size() != int64(size) || byFile.Size() != int64(size) {
			t.Errorf("sizes = %d and %d, want %d", byName.Size(), byFile.Size(), size)
		}
	}
}

// Existing stores depend on this format, so the test uses none of the package's constants.
func TestFS_KeepsFileFormat(t *testing.T) {
	raw := encryptedSample(t)
	key := testKeys.Active()
	derived, err := hkdf.Key(sha256.New, key.Secret, raw[:44], "kith store file", 48)
	must(t, err)
	if got, want := fmt.Sprintf("%s %x %x", raw[:4], raw[4:8], raw[44:60]), fmt.Sprintf("KEF1 %v %x", key.ID, derived[32:]); got != want {
		t.Errorf("magic, key ID and key check = %s, want %s", got, want)
	}
	block, err := aes.NewCipher(derived[:32])
	must(t, err)
	cipher.NewCTR(block, make([]byte, 16)).XORKeyStream(raw[64:], raw[64:])
	if !bytes.Equal(raw[64:], sample) {
		t.Error("the content is not AES-256-CTR with a counter that starts at 0")
	}
}

func TestFS_TellsDamagedHeaderFromUnknownKey(t *testing.T) {
	disk := vfs.NewMem()
	raw := encryptedSample(t)[:HeaderBytes+1]
	create(t, disk, "file", raw)
	if _, err := read(FS{disk, keyring.InMemory()}, "file"); !errors.Is(err, keyring.ErrUnknownKey) {
		t.Errorf("another keyring: %v, want ErrUnknownKey", err)
	}
	sameID, _ := newHeader(keyring.Key{ID: testKeys.Active().ID, Secret: make([]byte, fileKeyBytes)})
	create(t, disk, "file", append(sameID[:], 0))
	if _, err := read(FS{disk, testKeys}, "file"); !errors.Is(err, keyring.ErrUnknownKey) {
		t.Errorf("another key with the same ID: %v, want ErrUnknownKey", err)
	}
	for bit := range 8 * HeaderBytes {
		damaged := bytes.Clone(raw)
		damaged[bit/8] ^= 1 << (bit % 8)
		create(t, disk, "file", damaged)
		if _, err := read(FS{disk, testKeys}, "file"); !errors.Is(err, ErrDamagedHeader) {
			t.Errorf("bit %d flipped: %v, want ErrDamagedHeader", bit, err)
		}
	}
}

func TestFS_HeaderSurvivesPowerCut(t *testing.T) {
	disk := vfs.NewCrashableMem()
	rng := rand.New(rand.NewPCG(1, 2))
	create(t, FS{disk, testKeys}, "file", sample)
	dir, err := disk.OpenDir("")
	must(t, err)
	must(t, errors.Join(dir.Sync(), dir.Close()))
	for range 100 {
		_, err := read(FS{disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rng}), testKeys}, "file")
		must(t, err)
	}
}

func TestFS_FileWithoutDataIsEmptyAndNeedsNoKey(t *testing.T) {
	fs := FS{vfs.NewMem(), keyring.InMemory()}
	for _, raw := range [][]byte{encryptedSample(t), make([]byte, HeaderBytes)} {
		for size := range HeaderBytes + 1 {
			create(t, fs.FS, "file", raw[:size])
			info, err := fs.Stat("file")
			must(t, err)
			if got, err := read(fs, "file"); len(got) > 0 || err != nil || info.Size() != 0 {
				t.Errorf("%d bytes of header: content %q, %v, size %d, want an empty file", size, got, err, info.Size())
			}
		}
	}
}

func TestFS_NeverReusesKeystream(t *testing.T) {
	failing := &errorfs.Toggle{Injector: errorfs.ErrInjected}
	fs := FS{errorfs.Wrap(vfs.NewMem(), failing), testKeys}
	f := create(t, fs, "old", sample)
	if _, err := f.WriteAt([]byte("x"), 0); !errors.Is(err, ErrOverwrite) {
		t.Errorf("WriteAt = %v, want ErrOverwrite", err)
	}
	if _, err := fs.OpenReadWrite("old", vfs.WriteCategoryUnspecified); !errors.Is(err, ErrOverwrite) {
		t.Errorf("OpenReadWrite = %v, want ErrOverwrite", err)
	}
	for _, toggle := range []func(){failing.On, failing.Off} {
		toggle()
		if _, err := f.Write([]byte("x")); !errors.Is(err, errorfs.ErrInjected) {
			t.Errorf("Write during or after a failure = %v, want the failure", err)
		}
	}

	before, err := read(fs.FS, "old")
	must(t, err)
	reused, err := fs.ReuseForWrite("old", "new", vfs.WriteCategoryUnspecified)
	must(t, err)
	_, err = reused.Write(bytes.Clone(sample[:100]))
	must(t, errors.Join(err, reused.Close()))
	after, err := read(fs.FS, "new")
	must(t, err)
	if len(after) != HeaderBytes+100 || bytes.Contains(before, after[HeaderBytes:]) {
		t.Errorf("the reused file has %d bytes or the old keystream, want %d new bytes", len(after), HeaderBytes+100)
	}
}
