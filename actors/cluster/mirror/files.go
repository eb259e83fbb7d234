package mirror

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/peers"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/storage"
	"kith.example/storage/objects"
)

// Files replicates file contents between nodes. It implements objects.Store for clusters that keep files
// on local disks: Put succeeds once a quorum has the object, and Open falls back to a peer if the local
// copy is missing. With S3, Files is used only to transfer and delete unfinished uploads.
type Files struct {
	objects.Store // the local object store
	node          Node
	incoming      string      // staging directory for received objects, on the same disk as Store
	uploads       Uploads     // set by Serve
	repairPending atomic.Bool // repairIfMissing has scheduled a check
}

// A Node is what Files needs from its node.
type Node struct {
	DB *storage.DB
	// Cluster returns the node's connections, or nil on a single server.
	Cluster func() *Cluster
	// SyncFiles schedules a file sync.
	SyncFiles func()
	// Serve makes the node pass the requests of other nodes to f.
	Serve func(f *Files)
}

// Cluster holds the nodes of the own replica set and of the others.
type Cluster struct {
	*peers.Table
	Sets *sets.Router
}

// Uploads provides access to a node's unfinished uploads. It is implemented by files.Service.
type Uploads interface {
	// OpenUpload opens an unfinished upload if this node has at least length valid bytes of it, in a file
	// of at least fileBytes. The two differ because an encrypted upload is padded.
	OpenUpload(name string, length uint64, fileBytes int64) (*os.File, error)
	// DeleteCopy deletes the local copy of an object, whether complete or partial.
	DeleteCopy(name string) error
}

// New returns a replicated store backed by own. It clears the incoming directory.
func New(own objects.Store, incoming string, node Node) (*Files, error) {
	return &Files{Store: own, node: node, incoming: incoming}, os.RemoveAll(incoming)
}

// Serve starts answering the other nodes' requests for objects and uploads.
func (f *Files) Serve(uploads Uploads) {
	f.uploads = uploads
	f.node.Serve(f)
}

// storeCopy stores an object as it was received from a peer. It verifies the object if its hash is known.
func (f *Files) storeCopy(ctx context.Context, o objects.Object, body io.Reader) error {
	if f.node.DB.Low() {
		return errors.New("the node's disk is nearly full")
	}
	if err := os.MkdirAll(f.incoming, 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(f.incoming, "")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // Leftovers are removed on the next start.
	_, err = io.CopyN(file, body, o.StoredBytes())
	if err == nil && o.MatchesHash != nil {
		err = o.Extract(io.Discard, io.NewSectionReader(file, 0, o.StoredBytes()))
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	return f.Store.Put(ctx, o.Name, file.Name())
}

// Put implements objects.Store.
func (f *Files) Put(ctx context.Context, name, path string) error {
	err := f.Store.Put(ctx, name, path)
	g := f.node.Cluster()
	if err != nil || g == nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	stored := make(chan struct{})
	defer close(stored)
	for _, p := range g.All() {
		if !p.Alive() { // Deferred, because the peer could return and finish a file sync before any row references this object.
			defer p.Missed.Store(true)
		}
	}
	return g.OnQuorum(func(p *peers.Peer) (err error) {
		defer func() {
			if err != nil {
				g.Spawn(func() {
					<-stored
					p.Missed.Store(true)
				})
			}
		}()
		sending, cancel := context.WithCancel(p.Ctx)
		defer cancel()
		body, err := f.Store.Open(sending, name, 0, info.Size())
		if err != nil {
			return err
		}
		defer body.Close() //nolint:errcheck // Read-only.
		defer p.WhileAlive(sending, cancel)()
		return g.putObject(sending, p, name, info.Size(), body)
	})
}

// Open implements objects.Store.
func (f *Files) Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	body, err := f.Store.Open(ctx, name, offset, length)
	// Names under "0/" do not belong to a tenant.
	if !errors.Is(err, objects.ErrNotFound) && !errors.Is(err, objects.ErrDamaged) || !f.Clustered() ||
		strings.HasPrefix(name, "0/") {
		return body, err
	}
	if body, err = f.fromOthers(ctx, &clusterpb.GetObjectRequest{Name: name, Offset: offset, Length: length}); err == nil {
		f.repairIfMissing(name, offset, length)
	}
	return body, err
}

// repairIfMissing calls Repair if the given range is still unreadable after peers.ReferenceDelay. The delay
// gives a new object time to replicate to this node.
func (f *Files) repairIfMissing(name string, offset, length int64) {
	if f.repairPending.Swap(true) {
		return
	}
	g := f.node.Cluster()
	g.Spawn(func() {
		defer f.repairPending.Store(false)
		transport.Sleep(g.Ctx, peers.ReferenceDelay)
		if body, err := f.Store.Open(g.Ctx, name, offset, length); err != nil || body.Close() != nil {
			f.Repair()
		}
	})
}

// fromOthers requests an object from each peer in turn and returns the first successful response body.
func (f *Files) fromOthers(ctx context.Context, req *clusterpb.GetObjectRequest) (first io.ReadCloser, err error) {
	err = f.askOthers(ctx, req, func(body io.ReadCloser) error {
		first = body
		return nil
	})
	return first, err
}

// askOthers requests an object from each peer in turn until take accepts a response body. It returns
// objects.ErrNotFound only if a quorum lacks the object.
func (f *Files) askOthers(ctx context.Context, req *clusterpb.GetObjectRequest, take func(io.ReadCloser) error) error {
	g := f.node.Cluster()
	lacks := map[uint64]bool{g.Transport.ID: true}
	errs := []error{errors.New("the object is missing locally and cannot be fetched from other nodes")}
	for _, p := range g.All() {
		if !p.Alive() {
			continue
		}
		reading, cancel := context.WithCancel(ctx)
		p.WhileAlive(reading, cancel)
		body, err := g.getObject(reading, p.Address(), req)
		if err == nil {
			if err = take(cancelOnClose{body, cancel}); err == nil {
				return nil
			}
		}
		cancel()
		lacks[p.ID] = errors.Is(err, errPeerObjectNotFound) || errors.Is(err, objects.ErrCorrupt)
		if !lacks[p.ID] && body != nil {
			errs = append(errs, err) // This peer has the object, so do not report it as missing.
		}
	}
	if len(errs) > 1 || g.Machine.Membership.Load().QuorumMargin(func(id uint64) bool { return lacks[id] }) < 0 {
		return errors.Join(errs...)
	}
	return objects.ErrNotFound
}

type cancelOnClose struct {
	io.Reader
	cancel func()
}

func (c cancelOnClose) Close() error {
	c.cancel()
	return nil
}

// Fetch copies an object from a peer unless it is readable locally. It reports whether
// a copy was needed.
func (f *Files) Fetch(ctx context.Context, o objects.Object) (fetched bool, err error) {
	body, err := f.Store.Open(ctx, o.Name, 0, o.StoredBytes())
	if err == nil {
		return false, body.Close()
	}
	if !f.Clustered() {
		return false, err
	}
	return true, f.Replace(ctx, o)
}

// Replace overwrites the local copy of an object with a peer's copy that passes the hash check.
func (f *Files) Replace(ctx context.Context, o objects.Object) error {
	return f.askOthers(ctx, &clusterpb.GetObjectRequest{Name: o.Name, Length: o.StoredBytes()}, func(body io.ReadCloser) error {
		return errors.Join(f.storeCopy(ctx, o, body), body.Close())
	})
}

// Repair schedules a file sync, which reconciles this node's objects with its rows.
func (f *Files) Repair() { f.node.SyncFiles() }

// Clustered reports whether the node is a member of a cluster.
func (f *Files) Clustered() bool { return f.node.Cluster() != nil }

// Upload returns the first fileBytes of an unfinished upload that was started on another node. See Uploads.
func (f *Files) Upload(ctx context.Context, name string, length uint64, fileBytes int64) (io.ReadCloser, error) {
	if !f.Clustered() {
		return nil, objects.ErrNotFound
	}
	req := &clusterpb.GetObjectRequest{Name: name, Length: fileBytes, Upload: true, UploadValidBytes: length}
	body, err := f.fromOthers(ctx, req)
	if err == nil {
		return body, nil
	}
	g := f.node.Cluster()
	for _, from := range g.Sets.LiveNodes() {
		reading, cancel := context.WithCancel(ctx)
		stalled := time.AfterFunc(gossip.DownTimeout, cancel)
		body, err := g.getObject(reading, from, req)
		if stalled.Stop() && err == nil {
			return cancelOnClose{body, cancel}, nil
		}
		cancel()
	}
	return nil, err
}

// DeleteCopies asks the other nodes of all replica sets to delete their copies of an object. Errors are ignored,
// because a node that misses the request deletes its copy during its next file sync.
func (f *Files) DeleteCopies(ctx context.Context, name string) {
	g := f.node.Cluster()
	if g == nil {
		return
	}
	nodes := g.Sets.LiveNodes()
	for _, p := range g.All() {
		if p.Alive() {
			nodes = append(nodes, p.Address())
		}
	}
	ctx, cancel := context.WithTimeout(ctx, gossip.DownTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, to := range nodes {
		calls.Go(func() { _, _ = g.Transport.To(to).DeleteObject(ctx, &clusterpb.DeleteObjectRequest{Name: name}) }) // See above.
	}
	calls.Wait()
}
