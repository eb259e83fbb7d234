package cluster

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/storage"
	"kith.example/storage/keyfile"
)

// An invitation lets a process connect to a cluster. Its text form is a prefix followed by the base64
// encoding of pin(32) secret addresses crc(1).
type invitation struct {
	pin    keyPin // of the cluster key; verified before the secret is used
	secret []byte
	addrs  []string
}

// invitationKind distinguishes the invitations of nodes and gateways.
type invitationKind struct {
	prefix      string
	secretBytes int
}

var (
	// A node's invitation admits one node within invitationTTL.
	nodeInvitation = invitationKind{"kith-invitation-", 16}
	// The secret of a gateway's invitation is the seed of a gateway key.
	gatewayInvitation = invitationKind{"kith-gateway-", ed25519.SeedSize}
)

const invitationTTL = time.Hour

func (k invitationKind) matches(text string) bool { return strings.HasPrefix(text, k.prefix) }

func (k invitationKind) format(i invitation) string {
	b := slices.Concat(i.pin[:], i.secret, []byte(strings.Join(i.addrs, ",")))
	return k.prefix + base64.RawURLEncoding.EncodeToString(append(b, byte(crc32.ChecksumIEEE(b))))
}

func (k invitationKind) parse(text string) (invitation, error) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, k.prefix))
	addrs := sha256.Size + k.secretBytes
	end := len(b) - 1
	if err != nil || end <= addrs || b[end] != byte(crc32.ChecksumIEEE(b[:end])) {
		return invitation{}, errors.New("cluster.join: the invitation is incomplete or mistyped; copy it again")
	}
	return invitation{keyPin(b), b[sha256.Size:addrs], strings.Split(string(b[addrs:end]), ",")}, nil
}

// Invite returns an invitation for one node. A single server first becomes a one-node cluster, using the
// listen address unless cluster.listen is configured.
func (n *Node) Invite(listen string) (string, error) {
	if err := n.bootstrap(listen, nil, 0); err != nil {
		return "", err
	}
	g := n.group.Load()
	i := invitation{g.transport.pin, random(nodeInvitation.secretBytes), []string{g.transport.addr}}
	hash := sha256.Sum256(i.secret)
	_, err := n.rpcs.invite(invitationRecord{Hash: hash[:], Until: n.Now().Add(invitationTTL).UTC()})
	return nodeInvitation.format(i), err
}

// bootstrap turns a single server into a one-node cluster without pausing commits. Commits that bypass the
// Raft log during the switch are still in every snapshot, because no node can join until the host has
// switched to the log.
func (n *Node) bootstrap(listen string, key []byte, replaces uint64) (err error) {
	n.bootstrapMu.Lock()
	defer n.bootstrapMu.Unlock()
	listen = cmp.Or(n.Settings.Listen, listen)
	switch {
	case n.Clustered():
		return nil
	case n.leaving.Load():
		return entity.ErrServerStopping
	case listen == "":
		return errClusterAddressRequired
	}
	if err := checkAddresses(listen, n.Settings.Advertise); err != nil {
		return errInvalidClusterAddress.With(err)
	}
	if key == nil {
		if key, err = newKey(n.Settings.SecretFile); err != nil {
			return err
		}
	}
	c := &identity{ID: newID(), Cluster: n.DB.Incarnation(), Key: key, Listen: listen}
	g, err := n.startGroup(c, func(addr string) error {
		return bootstrapStore(n.DB, member{ID: c.ID, Name: n.Settings.name(), Addr: addr}, replaces)
	})
	if err != nil {
		return err
	}
	g.machine.mu.Lock()
	g.serve()
	g.machine.mu.Unlock()
	g.begin()
	n.Log.Info("cluster created", "node", n.Settings.name(), "address", g.transport.addr)
	return nil
}

// bootstrapStore marks db as the initial snapshot of a one-node Raft group.
func bootstrapStore(db *storage.DB, first member, replaces uint64) error {
	first.Voter = true
	r := &membership{Cluster: db.Incarnation(), Replaces: replaces, Contract: entity.Contract, Members: []member{first}, Shards: entity.AllShards}
	return db.Commit([]entity.Write{entity.ClusterRow(membershipRow, r.text()), appliedWrite(raft.First)})
}

// admission is a join request that a node has forwarded to the leader.
type admission struct {
	*clusterpb.JoinRequest
	HasKey bool // the sender has the cluster key
}

// Join implements clusterpb.ClusterServer.
func (s service) Join(ctx context.Context, req *clusterpb.JoinRequest) (*clusterpb.JoinResponse, error) {
	g := s.group
	a := admission{req, senderOf(ctx).role == roleNode}
	if !a.HasKey {
		select {
		case g.listener.joins <- struct{}{}:
			defer func() { <-g.listener.joins }()
		default:
			return nil, errTooManyJoiningNodes
		}
	}
	if a.Id == 0 {
		return g.sendSetup(ctx, req)
	}
	given := &clusterpb.JoinResponse{Cluster: g.identity.Cluster, Key: g.identity.Key, Addresses: []string{g.transport.addr}}
	var err error
	if a.Backup == "" {
		_, err = g.rpcs.admit(a)
	} else {
		given.Sets, err = g.rpcs.admitSet(0, a)
	}
	if err != nil {
		return nil, err
	}
	for _, p := range *g.peers.Load() {
		if p.id != a.Id {
			given.Addresses = append(given.Addresses, *p.addr.Load())
		}
	}
	err = g.CatchUp()
	if err == nil {
		given.Files, err = g.Folders.readShared()
	}
	return given, err
}

// readShared returns the decrypted files for a new member, by path relative to the data directory.
func (f Folders) readShared() (map[string][]byte, error) {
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

// writeShared stores the files from another node's readShared.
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
func Prepare(ctx context.Context, s Settings, f Folders, log *slog.Logger) error {
	if s.IsGateway() {
		return errors.New("cluster.join is a gateway's invitation; start this process with kith gateway")
	}
	c, err := f.readIdentity()
	hasStore, storeErr := storage.IsStore(f.Store)
	switch err = errors.Join(err, storeErr, f.checkFormat(), c.checkSettings(s, f)); {
	case err != nil:
		return err
	case c != nil && c.Cluster != 0:
	case c != nil && c.Recovered && hasStore:
		return nil
	case hasStore && len(s.Join) > 0 && !s.isFounder():
		return fmt.Errorf("%s contains a standalone store, and joining would replace it. Use an empty data directory, "+
			"or create a cluster from this store by setting cluster.founder = %q", f.Data, s.name())
	case hasStore, len(s.Join) == 0 && (s.Listen == "" && c == nil || s.isFounder()): // A non-nil c means that a join was attempted.
		return nil
	case len(s.Join) == 0:
		return fmt.Errorf("%s has no store, so this node would start with no data. To join a cluster, set cluster.join to an invitation "+
			"from kith cluster invite; to create a cluster, set cluster.founder = %q", f.Data, s.name())
	default:
		if c, err = join(ctx, s, f, c, log); c == nil {
			return err
		}
	}
	if len(c.Fetch) > 0 {
		return fetchSnapshot(ctx, f, c, log)
	}
	if !hasStore {
		return unusableFolder(f.Store + " is missing")
	}
	return nil
}

// checkSettings returns an error if the configured invitation or secret belongs to a different cluster
// than the data directory.
func (c *identity) checkSettings(s Settings, f Folders) error {
	if c == nil || c.Key == nil || len(s.Join) == 0 && s.SecretFile == "" {
		return nil
	}
	meant, _, _, err := joinTransport(s)
	if err == nil && meant.pin != pinOf(ed25519.NewKeyFromSeed(c.Key)) {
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
func join(ctx context.Context, s Settings, f Folders, c *identity, log *slog.Logger) (*identity, error) {
	c, given, err := requestAdmission(ctx, s, f, c, nil, log)
	if err != nil {
		return nil, err
	}
	if given == nil {
		return nil, os.RemoveAll(f.own(""))
	}
	db, _, err := f.openLog(c, log)
	if err != nil {
		return nil, err
	}
	c.Fetch = given.Addresses
	if err := errors.Join(db.Close(), f.writeIdentity(c)); err != nil {
		return nil, err
	}
	return c, nil
}

// requestAdmission calls requestJoin, and stores the shared files. It returns the member's identity, which the caller must
// complete and write. c is from an earlier attempt, or nil. restored describes the replica set that the node has restored, if any.
func requestAdmission(
	ctx context.Context, s Settings, f Folders, c *identity, restored *membership, log *slog.Logger,
) (*identity, *clusterpb.JoinResponse, error) {
	l, addrs, secret, err := joinTransport(s)
	if err != nil {
		return nil, nil, err
	}
	defer l.close()
	if c == nil { // Persist the ID first, so that an interrupted join resumes as the same member.
		c = &identity{ID: newID()}
		err = f.writeIdentity(c)
	}
	if err == nil {
		c.Listen, err = freeAddress(s.Listen)
	}
	if err != nil {
		return nil, nil, err
	}
	a := &clusterpb.JoinRequest{Id: c.ID, Name: s.name(), Address: cmp.Or(s.Advertise, c.Listen), Contract: entity.Contract, Region: s.Region, Secret: secret}
	if restored != nil {
		a.Backup = restored.Backup
		a.Set = uint32(restored.Shards.First)
	}
	given, err := requestJoin(ctx, l, addrs, a, s.isFounder() && restored == nil, log)
	if given == nil {
		return nil, nil, err
	}
	c.Cluster = given.Cluster
	c.Key = given.Key
	return c, given, f.writeShared(given.Files)
}

func joinTransport(s Settings) (l *transport, addrs []string, secret []byte, err error) {
	if slices.ContainsFunc(s.Join, nodeInvitation.matches) {
		i, err := nodeInvitation.parse(s.Join[0])
		return &transport{pin: i.pin}, i.addrs, i.secret, err
	}
	key, err := newKey(s.SecretFile)
	if err == nil {
		l, err = newTransport(key)
	}
	return l, s.Join, nil, err
}

// nameConflictTimeout is how long a joining node retries while its name is in use. The member with that
// name may have only just stopped.
const nameConflictTimeout = 2 * downTimeout

// requestJoin retries until a node accepts or rejects the request. If founds is true and no node responds
// within bootstrapDelay, it returns nil, nil.
func requestJoin(ctx context.Context, l *transport, addrs []string, a *clusterpb.JoinRequest, founds bool, log *slog.Logger) (*clusterpb.JoinResponse, error) {
	for began, said := time.Now(), false; ; said = true {
		var last error
		for _, addr := range addrs {
			var given *clusterpb.JoinResponse
			asking, cancel := context.WithTimeout(ctx, rpcTimeout)
			given, last = l.client(address{addr: addr}).Join(asking, a)
			cancel()
			if last == nil {
				return given, nil
			}
			switch code := entity.Public(last).Code; {
			case errors.Is(last, errNodeInOtherSet) && len(a.Secret) == 0 && time.Since(began) <= nameConflictTimeout:
				founds = false // Unlike an invitation, a list of addresses can span several sets.
			case errors.Is(last, errWrongKey), errors.Is(last, errStorageFormatMismatch), isRemote(last) && !code.Temporary() && code != entity.Unknown,
				code == entity.Exhausted && time.Since(began) > nameConflictTimeout:
				return nil, fmt.Errorf("join the cluster at %s: %w", addr, last)
			case isRemote(last):
				founds = false
			}
		}
		if founds && time.Since(began) >= bootstrapDelay {
			return nil, nil
		}
		if !said {
			log.Info("waiting to join the cluster", "addresses", addrs, "error", last)
		}
		if !sleep(ctx, heartbeatInterval) {
			return nil, fmt.Errorf("join the cluster: %w", last)
		}
	}
}
