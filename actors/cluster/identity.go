package cluster

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"kith/actors/cluster/raft"
	"kith/storage"
	"kith/storage/keyfile"
)

// Folder is the folder of a member in its data folder. It has the identity, the log, and copies that are being sent.
const Folder = "cluster"

// identity ties a data folder to a cluster member. It contains the cluster's key, so only the
// file's owner may read it.
type identity struct {
	ID      uint64 `json:"id"`
	Cluster uint64 `json:"cluster"` // the incarnation of the store; 0: it has not been admitted yet
	Log     uint64 `json:"log"`     // the incarnation of its log
	Key     []byte `json:"key"`     // the seed of the key that all members share
	Listen  string `json:"listen"`
	// Recovered says that it is all that is left of a cluster, and founds the next one.
	Recovered bool   `json:"recovered,omitempty"`
	Replaces  uint64 `json:"replaces,omitempty"` // that cluster

	// Fetch has the addresses of members, while this one needs a copy of their store that has the entry After.
	Fetch []string `json:"fetch,omitempty"`
	After uint64   `json:"after,omitempty"`
}

// Folders says where a node keeps things.
type Folders struct {
	Data  string
	Store string
	// Shared are the files and folders in Data that a new member gets with its key.
	Shared []string
}

func (f Folders) own(name string) string { return filepath.Join(f.Data, Folder, name) }

// IsMember reports whether the data folder belongs to a cluster.
func (f Folders) IsMember() bool {
	c, _ := f.readIdentity() // A damaged one is refused later.
	return c != nil && c.Cluster != 0
}

// readIdentity returns nil if the folder is no member.
func (f Folders) readIdentity() (*identity, error) {
	text, err := keyfile.ReadPrivate(f.own("member.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	c := &identity{}
	if json.Unmarshal(text, c) != nil || c.ID == 0 || (c.Cluster != 0 || c.Recovered) && len(c.Key) != ed25519.SeedSize {
		return nil, unusableFolder(f.own("member.json") + " is damaged")
	}
	return c, nil
}

func (f Folders) writeIdentity(c *identity) error {
	text, _ := json.MarshalIndent(c, "", "  ") // It cannot fail.
	if err := keyfile.MakeFolder(f.own("")); err != nil {
		return err
	}
	return keyfile.Replace(f.own("member.json"), append(text, '\n'))
}

// unusableFolder returns the error for a folder that cannot be the member that it was.
func unusableFolder(why string) error {
	return fmt.Errorf("%s, so this folder cannot take part in its cluster. If the others are running, move it aside and join again; "+
		"if most of them are lost for ever, run kith cluster recover", why)
}

// The log needs little memory: it is read only for nodes that were away.
const logCacheBytes, logMemTableBytes, logFiles = 4 << 20, 8 << 20, 100

// openLog opens the log of a member. If the identity has none yet, it creates one, and notes that in the identity.
func (f Folders) openLog(c *identity, log *slog.Logger) (*storage.DB, *raft.Log, error) {
	dir := f.own("log")
	if c.Log == 0 {
		if err := os.RemoveAll(dir); err != nil {
			return nil, nil, err
		}
	}
	db, err := storage.Open(storage.Config{
		Dir: dir, MustExist: c.Log != 0, ShortLived: true, CacheBytes: logCacheBytes, MemTableBytes: logMemTableBytes, MaxOpenFiles: logFiles, Logger: log,
	})
	if errors.Is(err, storage.ErrMissing) || errors.Is(err, storage.ErrDamaged) {
		err = unusableFolder(fmt.Sprintf("the log in %s is missing or damaged", dir))
	}
	if err != nil {
		return nil, nil, err
	}
	entries, err := raft.OpenLog(db)
	if err != nil {
		return nil, nil, errors.Join(err, db.Close())
	}
	if c.Log == 0 {
		c.Log = db.Incarnation()
	}
	return db, entries, nil
}

// newKey returns the seed of a cluster's key: from the operator's secret, or a random one.
func newKey(secretFile string) ([]byte, error) {
	const leastBytes = 32
	if secretFile == "" {
		return random(ed25519.SeedSize), nil
	}
	secret, err := keyfile.ReadPrivate(secretFile)
	if err == nil && len(secret) < leastBytes {
		err = fmt.Errorf("%s has fewer than %d bytes", secretFile, leastBytes)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster.secret_file: %w", err)
	}
	seed := sha256.Sum256(append([]byte("key of a cluster "), secret...))
	return seed[:], nil
}

func random(bytes int) []byte {
	b := make([]byte, bytes)
	_, _ = rand.Read(b) // It never fails.
	return b
}

// newID returns a number that is not 0, and none of those that raft keeps for itself.
func newID() uint64 { return binary.BigEndian.Uint64(random(8))>>1 | 1 }
