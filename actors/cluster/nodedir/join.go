package nodedir

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/storage"
	"kith.example/storage/keyfile"
)

// ReadShared returns the decrypted files for a new member, by path relative to the data directory.
func (f Folders) ReadShared() (map[string][]byte, error) {
	files := map[string][]byte{}
	data := os.DirFS(f.Data)
	errs := []error{}
	for _, shared := range f.Shared {
		errs = append(errs, fs.WalkDir(data, shared, func(path string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() {
				files[path], err = fs.ReadFile(data, path)
			}
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return err
		}))
	}
	secrets, err := f.SharedSecrets(f.Data)
	for _, path := range secrets {
		text, err := f.Keys.ReadSecret(path)
		files[filepath.Join(f.SecretDir, filepath.Base(path))] = text
		errs = append(errs, err)
	}
	return files, errors.Join(append(errs, err)...)
}

// writeShared stores the files from another node's ReadShared.
func (f Folders) writeShared(files map[string][]byte) error {
	for path, text := range files {
		if !filepath.IsLocal(path) {
			return fmt.Errorf("the cluster sent a file path outside the data directory: %s", path)
		}
		write := keyfile.Replace
		if filepath.Dir(path) == f.SecretDir {
			write = f.Keys.ReplaceSecret
		}
		if err := write(filepath.Join(f.Data, path), text); err != nil {
			return err
		}
	}
	return nil
}

// Prepare joins the configured cluster if the data directory is empty, and fetches a snapshot if the node
// needs one. It retries until ctx is done. Call it before opening the store.
func Prepare(ctx context.Context, s membership.Settings, f Folders, log *slog.Logger) error {
	if s.IsGateway() {
		return errors.New("cluster.join is a gateway's invitation; start this process with kith gateway")
	}
	c, err := f.ReadIdentity()
	hasStore, storeErr := storage.IsStore(f.Store)
	switch err = errors.Join(err, storeErr, f.checkFormat(), c.checkSettings(s, f)); {
	case err != nil:
		return err
	case c != nil && c.Cluster != 0:
	case c != nil && c.Recovered && hasStore:
		return nil
	case hasStore && len(s.Join) > 0 && !s.IsFounder():
		return fmt.Errorf("%s contains a standalone store, and joining would replace it. Use an empty data directory, "+
			"or create a cluster from this store by setting cluster.founder = %q", f.Data, s.NodeName())
	case hasStore, len(s.Join) == 0 && (s.Listen == "" && c == nil || s.IsFounder()): // A non-nil c means that a join was attempted.
		return nil
	case len(s.Join) == 0:
		return fmt.Errorf("%s has no store, so this node would start with no data. To join a cluster, set cluster.join to an invitation "+
			"from kith cluster invite; to create a cluster, set cluster.founder = %q", f.Data, s.NodeName())
	default:
		if c, err = join(ctx, s, f, c, log); c == nil {
			return err
		}
	}
	if len(c.Fetch) > 0 {
		return fetchSnapshot(ctx, f, c, log)
	}
	if !hasStore {
		return UnusableFolder(f.Store + " is missing")
	}
	return nil
}

// checkSettings returns an error if the configured invitation or secret belongs to a different cluster
// than the data directory.
func (c *Identity) checkSettings(s membership.Settings, f Folders) error {
	if c == nil || c.Key == nil || len(s.Join) == 0 && s.SecretFile == "" {
		return nil
	}
	meant, _, _, err := joinTransport(s)
	if err == nil && meant.Pin != transport.PinOf(ed25519.NewKeyFromSeed(c.Key)) {
		return fmt.Errorf("%s belongs to a different cluster than the one in cluster.join or cluster.secret_file. Use this node's own data directory "+
			"or an empty one; if the directory is correct, fix or remove these settings", f.Data)
	}
	return err
}

// bootstrapDelay is how long a founder with an empty data directory looks for an existing cluster before
// it creates one.
const bootstrapDelay = 3 * time.Second

// join joins a cluster and returns the new member's identity. It returns nil, nil if this node should
// bootstrap the cluster instead.
func join(ctx context.Context, s membership.Settings, f Folders, c *Identity, log *slog.Logger) (*Identity, error) {
	c, given, err := requestAdmission(ctx, s, f, c, nil, log)
	if err != nil {
		return nil, err
	}
	if given == nil {
		return nil, os.RemoveAll(f.Path(""))
	}
	db, _, err := f.OpenLog(c, log)
	if err != nil {
		return nil, err
	}
	c.Fetch = given.Addresses
	if err := errors.Join(db.Close(), f.WriteIdentity(c)); err != nil {
		return nil, err
	}
	return c, nil
}

// requestAdmission calls requestJoin, and stores the shared files. It returns the member's identity, which the caller must
// complete and write. c is from an earlier attempt, or nil. restored describes the replica set that the node has restored, if any.
func requestAdmission(
	ctx context.Context, s membership.Settings, f Folders, c *Identity, restored *membership.State, log *slog.Logger,
) (*Identity, *clusterpb.JoinResponse, error) {
	l, addrs, secret, err := joinTransport(s)
	if err != nil {
		return nil, nil, err
	}
	defer l.Close()
	if c == nil { // Persist the ID first, so that an interrupted join resumes as the same member.
		c = &Identity{ID: membership.NewID()}
		err = f.WriteIdentity(c)
	}
	if err == nil {
		c.Listen, err = transport.FreeAddress(s.Listen)
	}
	if err != nil {
		return nil, nil, err
	}
	a := &clusterpb.JoinRequest{Id: c.ID, Name: s.NodeName(), Address: cmp.Or(s.Advertise, c.Listen), Contract: entity.Contract, Region: s.Region, Secret: secret}
	if restored != nil {
		a.Backup = restored.Backup
		a.Set = uint32(restored.Shards.First)
	}
	given, err := requestJoin(ctx, l, addrs, a, s.IsFounder() && restored == nil, log)
	if given == nil {
		return nil, nil, err
	}
	c.Cluster = given.Cluster
	c.Key = given.Key
	return c, given, f.writeShared(given.Files)
}

func joinTransport(s membership.Settings) (l *transport.Client, addrs []string, secret []byte, err error) {
	if slices.ContainsFunc(s.Join, membership.NodeInvitation.Matches) {
		i, err := membership.NodeInvitation.Parse(s.Join[0])
		return &transport.Client{Pin: i.Pin}, i.Addrs, i.Secret, err
	}
	key, err := NewKey(s.SecretFile)
	if err == nil {
		l, err = transport.NewClient(key)
	}
	return l, s.Join, nil, err
}

// nameConflictTimeout is how long a joining node retries while its name is in use. The member with that
// name may have only just stopped.
const nameConflictTimeout = 2 * gossip.DownTimeout

// requestJoin retries until a node accepts or rejects the request. If founds is true and no node responds
// within bootstrapDelay, it returns nil, nil.
func requestJoin(ctx context.Context, l *transport.Client, addrs []string, a *clusterpb.JoinRequest, founds bool, log *slog.Logger) (*clusterpb.JoinResponse, error) {
	for began, said := time.Now(), false; ; said = true {
		var last error
		for _, addr := range addrs {
			var given *clusterpb.JoinResponse
			asking, cancel := context.WithTimeout(ctx, transport.RPCTimeout)
			given, last = l.To(transport.Address{Addr: addr}).Join(asking, a)
			cancel()
			if last == nil {
				return given, nil
			}
			switch code := entity.Public(last).Code; {
			case errors.Is(last, transport.ErrNodeInOtherSet) && len(a.Secret) == 0 && time.Since(began) <= nameConflictTimeout:
				founds = false // Unlike an invitation, a list of addresses can span several sets.
			case errors.Is(last, transport.ErrWrongKey), errors.Is(last, transport.ErrStorageFormatMismatch), transport.IsRemote(last) && !code.Temporary() && code != entity.Unknown,
				code == entity.Exhausted && time.Since(began) > nameConflictTimeout:
				return nil, fmt.Errorf("join the cluster at %s: %w", addr, last)
			case transport.IsRemote(last):
				founds = false
			}
		}
		if founds && time.Since(began) >= bootstrapDelay {
			return nil, nil
		}
		if !said {
			log.Info("waiting to join the cluster", "addresses", addrs, "error", last)
		}
		if !transport.Sleep(ctx, gossip.HeartbeatInterval) {
			return nil, fmt.Errorf("join the cluster: %w", last)
		}
	}
}
