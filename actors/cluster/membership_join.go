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
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kith/actors/cluster/raft"
	"kith/actors/entity"
	"kith/storage"
	"kith/storage/keyfile"
)

// An invitation lets one node join within an hour. As text it is a prefix and, in base64, pin(32) secret(16) address crc(1).
type invitation struct {
	pin    [sha256.Size]byte // of the cluster's key, so that the secret goes to nobody else
	secret []byte
	addr   string
}

const (
	invitationPrefix = "kith-invitation-"
	invitationTTL    = time.Hour
	secretBytes      = 16

	joinPath     = "/join"
	maxJoinBytes = 4 << 10
)

func isInvitation(text string) bool { return strings.HasPrefix(text, invitationPrefix) }

func (i invitation) String() string {
	b := slices.Concat(i.pin[:], i.secret, []byte(i.addr))
	return invitationPrefix + base64.RawURLEncoding.EncodeToString(append(b, byte(crc32.ChecksumIEEE(b))))
}

func parseInvitation(text string) (i invitation, err error) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, invitationPrefix))
	if end := len(b) - 1; err == nil && end > sha256.Size+secretBytes && b[end] == byte(crc32.ChecksumIEEE(b[:end])) {
		return invitation{[sha256.Size]byte(b), b[sha256.Size:][:secretBytes], string(b[sha256.Size+secretBytes : end])}, nil
	}
	return i, errors.New("cluster.join: the invitation is not whole; copy it again")
}

// Invite returns an invitation for one node. A single server first becomes a cluster of one, which listens at an address
// if its settings have none.
func (n *Node) Invite(listen string) (string, error) {
	if err := n.bootstrap(listen, nil, 0); err != nil {
		return "", err
	}
	g := n.group.Load()
	i := invitation{g.transport.pin, random(secretBytes), g.transport.addr}
	hash := sha256.Sum256(i.secret)
	_, err := n.rpcs.invite(invitationRecord{Hash: hash[:], Until: n.Now().Add(invitationTTL).UTC()})
	return i.String(), err
}

// bootstrap makes a single server a cluster of one. Commits go on meanwhile. Those that are not in the log yet are in every
// copy of the store, because nobody can join before the host has changed over.
func (n *Node) bootstrap(listen string, key []byte, replaces uint64) (err error) {
	n.bootstrapMu.Lock()
	defer n.bootstrapMu.Unlock()
	switch listen = cmp.Or(n.Settings.Listen, listen); {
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
	n.Log.Info("this server is now the first node of a cluster", "node", n.Settings.name(), "address", g.transport.addr)
	return nil
}

// bootstrapStore makes a store the first snapshot of a group of one.
func bootstrapStore(db *storage.DB, first member, replaces uint64) error {
	first.Voter = true
	r := &membership{Cluster: db.Incarnation(), Replaces: replaces, Contract: entity.Contract, Members: []member{first}}
	return db.Commit([]entity.Write{entity.ClusterRow(membershipRow, r.text()), appliedWrite(raft.First)})
}

// joinRequest is a node's request to join the cluster.
type joinRequest struct {
	ID       uint64
	Name     string
	Addr     string
	Contract uint32
	Secret   []byte // of its invitation
	HasKey   bool   // set by the member that gets it
}

// joinResponse holds the data that a new member needs besides the store.
type joinResponse struct {
	Cluster uint64
	Key     []byte
	Addrs   []string
	Files   map[string][]byte // by their paths in the data folder
}

// handleJoin answers a join request.
func (g *group) handleJoin(r *http.Request, a joinRequest) (joinResponse, error) {
	if a.HasKey = g.transport.isMember(r.TLS); !a.HasKey {
		select {
		case g.listener.joins <- struct{}{}:
			defer func() { <-g.listener.joins }()
		default:
			return joinResponse{}, errTooManyJoiningNodes
		}
	}
	if _, err := g.rpcs.admit(a); err != nil {
		return joinResponse{}, err
	}
	given := joinResponse{Cluster: g.identity.Cluster, Key: g.identity.Key, Addrs: []string{g.transport.addr}, Files: map[string][]byte{}}
	for _, p := range *g.peers.Load() {
		if p.id != a.ID {
			given.Addrs = append(given.Addrs, *p.addr.Load())
		}
	}
	data, errs := os.DirFS(g.Folders.Data), []error{g.CatchUp()}
	for _, shared := range g.Folders.Shared {
		errs = append(errs, fs.WalkDir(data, shared, func(path string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() {
				given.Files[path], err = fs.ReadFile(data, path)
			}
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return err
		}))
	}
	return given, errors.Join(errs...)
}

// Prepare is called before the store is opened. It lets an empty folder join its cluster, and fetches a copy of the
// store if the node needs one. It waits for the other nodes until ctx ends.
func Prepare(ctx context.Context, s Settings, f Folders, log *slog.Logger) error {
	c, err := f.readIdentity()
	hasStore, storeErr := storage.IsStore(f.Store)
	switch err = errors.Join(err, storeErr, f.checkFormat(), c.checkSettings(s, f)); {
	case err != nil:
		return err
	case c != nil && c.Cluster != 0:
	case c != nil && c.Recovered && hasStore:
		return nil
	case hasStore && len(s.Join) > 0 && !s.isFounder():
		return fmt.Errorf("%s has a store that belongs to no cluster, and joining would replace it. Use an empty data folder; "+
			"or, to found a cluster with this store, set cluster.founder = %q", f.Data, s.name())
	case hasStore, len(s.Join) == 0 && (s.Listen == "" && c == nil || s.isFounder()): // With an identity, it has tried to join.
		return nil
	case len(s.Join) == 0:
		return fmt.Errorf("%s has no store, and this node would serve an empty one. To join a cluster, set cluster.join to an invitation "+
			"from kith cluster invite; to found one, set cluster.founder = %q", f.Data, s.name())
	default:
		if c, err = join(ctx, s, f, c, log); c == nil {
			return err
		}
	}
	if len(c.Fetch) > 0 {
		return fetchCopy(ctx, f, c, log)
	}
	if !hasStore {
		return unusableFolder(f.Store + " is missing")
	}
	return nil
}

// checkSettings refuses a folder whose cluster is not the one of the invitation or the secret in the settings.
func (c *identity) checkSettings(s Settings, f Folders) error {
	if c == nil || c.Key == nil || len(s.Join) == 0 && s.SecretFile == "" {
		return nil
	}
	meant, _, _, err := joinTransport(s)
	if err == nil && meant.pin != pinOf(ed25519.NewKeyFromSeed(c.Key)) {
		return fmt.Errorf("%s belongs to another cluster than cluster.join or cluster.secret_file does. Start this node on its own data folder, "+
			"or on a new one; if the folder is the right one, correct or remove these settings", f.Data)
	}
	return err
}

// bootstrapDelay is for how long a founder with an empty folder looks for a cluster that it has belonged to.
const bootstrapDelay = 3 * time.Second

// join returns the identity of a new member, or nil if this node is to found the cluster.
func join(ctx context.Context, s Settings, f Folders, c *identity, log *slog.Logger) (*identity, error) {
	l, addrs, secret, err := joinTransport(s)
	if err != nil {
		return nil, err
	}
	defer l.close()
	if c == nil { // It is written first, so that an interrupted join goes on as the same member.
		c = &identity{ID: newID()}
		err = f.writeIdentity(c)
	}
	if err == nil {
		c.Listen, err = freeAddress(s.Listen)
	}
	if err != nil {
		return nil, err
	}
	a := joinRequest{ID: c.ID, Name: s.name(), Addr: cmp.Or(s.Advertise, c.Listen), Contract: entity.Contract, Secret: secret}
	given, err := requestJoin(ctx, l, addrs, a, s.isFounder(), log)
	if err != nil {
		return nil, err
	}
	if given == nil {
		return nil, os.RemoveAll(f.own(""))
	}
	for path, text := range given.Files {
		if !filepath.IsLocal(path) {
			return nil, fmt.Errorf("the cluster sends the file %s, which is outside of the data folder", path)
		}
		path = filepath.Join(f.Data, path)
		if err := cmp.Or(keyfile.MakeFolder(filepath.Dir(path)), keyfile.Replace(path, text)); err != nil {
			return nil, err
		}
	}
	db, _, err := f.openLog(c, log)
	if err != nil {
		return nil, err
	}
	c.Cluster, c.Key, c.Fetch = given.Cluster, given.Key, given.Addrs
	if err := errors.Join(db.Close(), f.writeIdentity(c)); err != nil {
		return nil, err
	}
	return c, nil
}

// freeAddress makes sure that a node can listen before it becomes a member, and chooses a port if the address has none.
func freeAddress(addr string) (string, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return "", fmt.Errorf("listen for other nodes (cluster.listen): %w", err)
	}
	if strings.HasSuffix(addr, ":0") {
		addr = l.Addr().String()
	}
	return addr, l.Close()
}

func joinTransport(s Settings) (l *transport, addrs []string, secret []byte, err error) {
	if slices.ContainsFunc(s.Join, isInvitation) {
		i, err := parseInvitation(s.Join[0])
		return pinnedTransport(i.pin), []string{i.addr}, i.secret, err
	}
	key, err := newKey(s.SecretFile)
	if err == nil {
		l, err = newTransport(key)
	}
	return l, s.Join, nil, err
}

// nameConflictTimeout is how long a node tries to take the place of one with its name, which may have been stopped just now.
const nameConflictTimeout = 2 * downTimeout

// requestJoin asks until a node admits or refuses it. It returns neither an admission nor an error if a founder finds nobody.
func requestJoin(ctx context.Context, l *transport, addrs []string, a joinRequest, founds bool, log *slog.Logger) (*joinResponse, error) {
	for began, said := time.Now(), false; ; said = true {
		var last error
		for _, addr := range addrs {
			given := &joinResponse{}
			asking, cancel := context.WithTimeout(ctx, rpcTimeout)
			last = l.call(asking, address{addr: addr}, joinPath, a, given)
			cancel()
			if last == nil {
				return given, nil
			}
			switch code := entity.Public(last).Code; {
			case errors.Is(last, errWrongKey), errors.Is(last, errStorageFormatMismatch), statusOf(last) != 0 && !code.Temporary() && code != entity.Unknown,
				code == entity.Exhausted && time.Since(began) > nameConflictTimeout:
				return nil, fmt.Errorf("join the cluster at %s: %w", addr, last)
			case statusOf(last) != 0:
				founds = false
			}
		}
		if founds && time.Since(began) >= bootstrapDelay {
			return nil, nil
		}
		if !said {
			log.Info("waiting for a node of the cluster to let this one join", "addresses", addrs, "error", last)
		}
		if !sleep(ctx, heartbeatInterval) {
			return nil, fmt.Errorf("join the cluster: %w", last)
		}
	}
}
