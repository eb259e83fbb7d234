package sim

import (
	"errors"
	"hash/fnv"
	"io"
	"math/rand/v2"
	"path"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/keyring"
)

// diskKeys encrypts every simulated store. Keys and salts are random, but no outcome depends on them.
var diskKeys = keyring.InMemory()

// powerCut returns the disk as it would be after a power failure, with all synced data and a random subset
// of the unsynced blocks. Pebble's CrashClone is not reproducible, because it draws random numbers in map
// order. Here, whether a block survives depends only on the seed, the file type and the offset.
func powerCut(disk *vfs.MemFS, dir string, seed uint64) (*vfs.MemFS, error) {
	synced := disk.CrashClone(vfs.CrashCloneCfg{})
	full := disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(seed, 0))})
	percent := int(blockHash(seed, "percent", 0) % 101)
	names, err := full.List(dir)
	if err != nil {
		return nil, err
	}
	slices.Sort(names)
	for _, name := range names {
		if err := applyTornWrites(synced, full, path.Join(dir, name), seed, percent); err != nil {
			return nil, err
		}
	}
	folder, err := synced.OpenDir(dir)
	if err != nil {
		return nil, err
	}
	return synced, errors.Join(folder.Sync(), folder.Close())
}

// blockBytes is the size of an atomic disk write.
const blockBytes = 4096

// applyTornWrites copies a file's surviving unsynced blocks from full to synced.
func applyTornWrites(synced, full *vfs.MemFS, name string, seed uint64, percent int) error {
	if info, err := full.Stat(name); err != nil || info.IsDir() {
		return err
	}
	all, err := readFile(full, name)
	if err != nil {
		return err
	}
	kept, err := readFile(synced, name)
	if err != nil && int(blockHash(seed, "entry"+path.Ext(name), 0)%100) >= percent {
		return nil // The file is lost with its directory entry.
	}
	for at := 0; at < len(all); at += blockBytes {
		if int(blockHash(seed, path.Ext(name), at)%100) >= percent {
			continue
		}
		block := all[at:min(at+blockBytes, len(all))]
		for len(kept) < at+len(block) {
			kept = append(kept, ^all[len(kept)]) // Lost bytes are inverted, because zeros would decrypt differently in each run.
		}
		copy(kept[at:], block)
		if at+len(block) == len(all) {
			kept = kept[:len(all)] // The file replaced a longer file.
		}
	}
	f, err := synced.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(kept)
	return errors.Join(err, f.Sync(), f.Close())
}

func readFile(fs *vfs.MemFS, name string) (content []byte, err error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return io.ReadAll(f)
}

// blockHash returns a pseudo-random number that depends only on its arguments.
func blockHash(seed uint64, kind string, at int) uint64 {
	h := fnv.New64a()
	_, _ = io.WriteString(h, kind) // Writing to a hash cannot fail.
	return rand.New(rand.NewPCG(seed^h.Sum64(), uint64(at))).Uint64()
}
