package nodedir

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/storage"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// Folder is the subdirectory of the data directory that holds a member's identity, Raft log and snapshots
// in transit.
const Folder = "cluster"

// Identity ties a data directory to a cluster member. It contains the cluster key, so only the file's
// owner may read it.
type Identity struct {
	ID      uint64 `json:"id"`
	Cluster uint64 `json:"cluster"` // the store's incarnation; zero until the node is admitted
	Log     uint64 `json:"log"`     // the Raft log's incarnation
	Key     []byte `json:"key"`     // the seed of the key that all members share
	Listen  string `json:"listen"`
	// Recovered is set by Recover. It makes the node bootstrap a new cluster on its next start.
	Recovered bool   `json:"recovered,omitempty"`
	Replaces  uint64 `json:"replaces,omitempty"` // ID of the cluster that was lost

	// Fetch lists the addresses to fetch a snapshot from, or is empty if no snapshot is needed. The
	// snapshot must include log index After.
	Fetch []string `json:"fetch,omitempty"`
	After uint64   `json:"after,omitempty"`
}

// Folders holds the paths of a node's data directory and store.
type Folders struct {
	Data  string
	Store string
	// Keys encrypts the identity, the Raft log and snapshots, unless it is nil. Each node has its own.
	Keys *keyring.Keyring
	// Shared lists the files and directories, relative to Data, that are copied to a new member when it
	// joins.
	Shared []string
	// SharedSecrets returns the paths of the secrets that a new member receives, and encrypts with its own
	// keyring. They are in SecretDir, which is relative to Data.
	SharedSecrets func(data string) ([]string, error)
	SecretDir     string
}

// Log returns the directory of the Raft log.
func (f Folders) Log() string { return f.Path("log") }

// Path returns the path of a file in Folder.
func (f Folders) Path(name string) string { return filepath.Join(f.Data, Folder, name) }

// IsMember reports whether the data directory belongs to a cluster.
func (f Folders) IsMember() bool {
	c, _ := f.ReadIdentity() // A corrupted identity file is rejected later.
	return c != nil && c.Cluster != 0
}

// ReadIdentity reads the identity file. It returns nil if the file does not exist.
func (f Folders) ReadIdentity() (*Identity, error) {
	text, err := f.Keys.ReadSecret(f.Path("member.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil && !errors.Is(err, keyring.ErrAltered) {
		return nil, err
	}
	c := &Identity{}
	if err != nil || json.Unmarshal(text, c) != nil || c.ID == 0 || (c.Cluster != 0 || c.Recovered) && len(c.Key) != ed25519.SeedSize {
		return nil, UnusableFolder(f.Path("member.json") + " is corrupted")
	}
	return c, nil
}

// WriteIdentity durably replaces the identity file.
func (f Folders) WriteIdentity(c *Identity) error {
	text, _ := json.MarshalIndent(c, "", "  ") // Encoding this type cannot fail.
	if err := keyfile.MakeFolder(f.Path("")); err != nil {
		return err
	}
	return f.Keys.ReplaceSecret(f.Path("member.json"), append(text, '\n'))
}

// UnusableFolder returns the error for a data directory that cannot safely rejoin its cluster.
func UnusableFolder(why string) error {
	return fmt.Errorf("%s, so this data directory cannot rejoin its cluster. If the other nodes are running, move the directory aside and join again; "+
		"if a majority of them is permanently lost, run kith cluster recover", why)
}

// The Raft log needs little memory, because it is read from disk only for lagging followers.
const logCacheBytes, logMemTableBytes, LogFiles = 4 << 20, 8 << 20, 100

// OpenLog opens the member's Raft log. If c.Log is zero, it creates a new log and stores its incarnation
// in c.Log.
func (f Folders) OpenLog(c *Identity, log *slog.Logger) (*storage.DB, *raft.Log, error) {
	dir := f.Log()
	if c.Log == 0 {
		if err := os.RemoveAll(dir); err != nil {
			return nil, nil, err
		}
	}
	db, err := storage.Open(storage.Config{
		Dir:           dir,
		Keys:          f.Keys,
		MustExist:     c.Log != 0,
		ShortLived:    true,
		CacheBytes:    logCacheBytes,
		MemTableBytes: logMemTableBytes,
		MaxOpenFiles:  LogFiles,
		Logger:        log,
	})
	if errors.Is(err, storage.ErrMissing) || errors.Is(err, storage.ErrDamaged) {
		err = UnusableFolder(fmt.Sprintf("the Raft log in %s is missing or corrupted", dir))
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

// NewKey derives the seed of the cluster key from secretFile, or generates a random seed if secretFile is
// empty.
func NewKey(secretFile string) ([]byte, error) {
	const minBytes = 32
	if secretFile == "" {
		return membership.Random(ed25519.SeedSize), nil
	}
	secret, err := keyfile.ReadPrivate(secretFile)
	if err == nil && len(secret) < minBytes {
		err = fmt.Errorf("%s must contain at least %d bytes", secretFile, minBytes)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster.secret_file: %w", err)
	}
	seed := sha256.Sum256(append([]byte("key of a cluster "), secret...))
	return seed[:], nil
}

// checkFormat rejects a data directory with a different storage format before anything in it is
// overwritten. It also checks the Raft log, because a node that is still fetching a snapshot has no store.
func (f Folders) checkFormat() error {
	return cmp.Or(storage.CheckFormat(f.Store), storage.CheckFormat(f.Log()))
}
