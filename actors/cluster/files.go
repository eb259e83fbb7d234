package cluster

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"kith/storage/objects"
)

// Files lets the nodes share the bytes of files. As a store of objects it is for nodes that each have their own folder: an
// object is stored when most voters have it, and is read from another node if this one lacks it. With S3 only unfinished
// uploads and their deletion pass through it.
type Files struct {
	objects.Store // of this node
	node          *Node
	incoming      string      // a folder on the same disk, for objects that are being received
	repairPending atomic.Bool // repairIfMissing is waiting
}

// Uploads is the part of a node that has unfinished uploads. files.Service is one.
type Uploads interface {
	// OpenUpload opens an unfinished upload, if it has so many bytes of it that count.
	OpenUpload(name string, length uint64) (*os.File, error)
	// DeleteCopy deletes what this node has of an object.
	DeleteCopy(name string) error
}

// Files returns the Files of the node. It empties a folder, which it uses from then on.
func (n *Node) Files(own objects.Store, incoming string) (*Files, error) {
	return &Files{Store: own, node: n, incoming: incoming}, os.RemoveAll(incoming)
}

// Serve answers the other nodes from now on.
func (f *Files) Serve(uploads Uploads) {
	handle := func(pattern string, do func(w http.ResponseWriter, r *http.Request, name string) error) {
		f.node.routes.HandleFunc(pattern+"/{name...}", func(w http.ResponseWriter, r *http.Request) {
			switch err := do(w, r, r.PathValue("name")); {
			case errors.Is(err, objects.ErrNotFound) || errors.Is(err, os.ErrNotExist):
				refuse(w, http.StatusNotFound, errPeerObjectNotFound)
			case err != nil:
				refuse(w, http.StatusServiceUnavailable, err)
			}
		})
	}
	handle("PUT /objects", func(_ http.ResponseWriter, r *http.Request, name string) error {
		return f.storeCopy(r.Context(), name, r.Body, int64(numberIn(r.URL.Query().Get("length"))), nil)
	})
	handle("GET /objects", func(w http.ResponseWriter, r *http.Request, name string) error {
		body, err := f.Store.Open(r.Context(), name, int64(numberIn(r.URL.Query().Get("offset"))), int64(numberIn(r.URL.Query().Get("length"))))
		if err == nil {
			send(w, body, r)
		}
		return err
	})
	handle("DELETE /objects", func(_ http.ResponseWriter, _ *http.Request, name string) error { return uploads.DeleteCopy(name) })
	handle("GET /uploads", func(w http.ResponseWriter, r *http.Request, name string) error {
		file, err := uploads.OpenUpload(name, numberIn(r.URL.Query().Get("length")))
		if err == nil {
			send(w, file, r)
		}
		return err
	})
}

// send answers with as many bytes as a request asks for. If there are fewer, its reader gets an error.
func send(w http.ResponseWriter, body io.ReadCloser, r *http.Request) {
	defer body.Close() //nolint:errcheck // It was only read.
	length := r.URL.Query().Get("length")
	w.Header().Set("Content-Length", length)
	_, _ = io.CopyN(deadlineWriter{w}, body, int64(numberIn(length))) // The other side notices.
}

// HashCheck reports whether a SHA-256 hash matches an object. A nil HashCheck accepts any hash.
type HashCheck = func(hash []byte) (bool, error)

var errChanged = errors.New("the disk of the other node has changed its bytes")

// storeCopy stores an object that comes from another node.
func (f *Files) storeCopy(ctx context.Context, name string, body io.Reader, length int64, fits HashCheck) error {
	if f.node.DB.Low() {
		return errors.New("its disk is nearly full")
	}
	if err := os.MkdirAll(f.incoming, 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(f.incoming, "")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // It goes at the next start at the latest.
	hash := sha256.New()
	_, err = io.CopyN(io.MultiWriter(file, hash), body, length)
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	if fits != nil {
		if right, err := fits(hash.Sum(nil)); !right {
			return cmp.Or(err, errChanged)
		}
	}
	return f.Store.Put(ctx, name, file.Name())
}

// Put implements objects.Store.
func (f *Files) Put(ctx context.Context, name, path string) error {
	err := f.Store.Put(ctx, name, path)
	g := f.node.group.Load()
	if err != nil || g == nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	stored := make(chan struct{})
	defer close(stored)
	for _, p := range *g.peers.Load() {
		if !p.alive() { // It may be back, and have looked, before the rows name this object.
			defer p.missed.Store(true)
		}
	}
	return g.onQuorum(func(p *peer) (err error) {
		defer func() {
			if err != nil {
				g.spawn(func() { <-stored; p.missed.Store(true) })
			}
		}()
		sending, cancel := context.WithCancel(p.ctx)
		defer cancel()
		body, err := f.Store.Open(sending, name, 0, info.Size())
		if err != nil {
			return err
		}
		defer p.whileAlive(sending, cancel)()
		resp, err := g.transport.request(sending, p.address(), http.MethodPut, fmt.Sprintf("/objects/%s?length=%d", name, info.Size()), body)
		if err != nil {
			return err
		}
		return resp.Body.Close()
	})
}

// referenceDelay is how long the rows may take to name an object that is stored. A look before that would not miss it.
const referenceDelay = 2 * time.Second

// notifyMissedObject has a peer that has missed an object compare its files with its rows. From then on it says that it lacks
// files, until it has them all.
func (g *group) notifyMissedObject(p *peer) {
	if p.alive() && p.missed.Swap(false) && sleep(p.ctx, referenceDelay) && g.call(p, fileSyncPath, struct{}{}, &struct{}{}) != nil {
		p.missed.Store(true)
	}
}

// whileAlive calls cancel when the peer is away, until ctx ends or stop is called.
func (p *peer) whileAlive(ctx context.Context, cancel func()) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	go func() { // It ends with ctx.
		for sleep(ctx, time.Second) {
			if p.silence() > downTimeout {
				cancel()
			}
		}
	}()
	return stop
}

// Open implements objects.Store.
func (f *Files) Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	body, err := f.Store.Open(ctx, name, offset, length)
	if !errors.Is(err, objects.ErrNotFound) && !errors.Is(err, objects.ErrDamaged) || !f.node.Clustered() || strings.HasPrefix(name, "0/") { // No tenant has the number 0.
		return body, err
	}
	if body, err = f.fromOthers(ctx, fmt.Sprintf("/objects/%s?offset=%d&length=%d", name, offset, length)); err == nil {
		f.repairIfMissing(name, offset, length)
	}
	return body, err
}

// repairIfMissing calls Repair, unless a range of an object comes soon: a new one may be on its way here.
func (f *Files) repairIfMissing(name string, offset, length int64) {
	if f.repairPending.Swap(true) {
		return
	}
	g := f.node.group.Load()
	g.spawn(func() {
		defer f.repairPending.Store(false)
		sleep(g.ctx, referenceDelay)
		if body, err := f.Store.Open(g.ctx, name, offset, length); err != nil || body.Close() != nil {
			f.Repair()
		}
	})
}

// fromOthers returns the bytes of the first node that has some.
func (f *Files) fromOthers(ctx context.Context, path string) (first io.ReadCloser, err error) {
	err = f.askOthers(ctx, path, func(body io.ReadCloser) error {
		first = body
		return nil
	})
	return first, err
}

// askOthers passes the bytes of one node after the other to take, until it accepts them. If most voters have none, nobody has.
func (f *Files) askOthers(ctx context.Context, path string, take func(io.ReadCloser) error) error {
	g := f.node.group.Load()
	lacks, errs := map[uint64]bool{g.identity.ID: true}, []error{errors.New("this node lacks an object, and cannot get it from those that may have it")}
	for _, p := range *g.peers.Load() {
		if !p.alive() {
			continue
		}
		reading, cancel := context.WithCancel(ctx)
		p.whileAlive(reading, cancel)
		resp, err := g.transport.request(reading, p.address(), http.MethodGet, path, nil)
		if err == nil {
			if err = take(cancelOnClose{resp.Body, cancel}); err == nil {
				return nil
			}
		}
		cancel()
		if lacks[p.id] = statusOf(err) == http.StatusNotFound || errors.Is(err, errChanged); !lacks[p.id] && resp != nil {
			errs = append(errs, err) // It has the object, whatever the others say.
		}
	}
	if len(errs) > 1 || g.machine.membership.Load().spare(func(id uint64) bool { return lacks[id] }) < 0 {
		return errors.Join(errs...)
	}
	return objects.ErrNotFound
}

type cancelOnClose struct {
	io.ReadCloser
	cancel func()
}

func (c cancelOnClose) Close() error {
	defer c.cancel()
	return c.ReadCloser.Close()
}

// Fetch makes sure that this node has an object of a size, and reports whether it had to get it.
func (f *Files) Fetch(ctx context.Context, name string, length int64, fits HashCheck) (fetched bool, err error) {
	body, err := f.Store.Open(ctx, name, 0, length)
	if err == nil {
		return false, body.Close()
	}
	if !f.node.Clustered() {
		return false, err
	}
	return true, f.Replace(ctx, name, length, fits)
}

// Replace gets an object from a node whose copy fits, in place of any that this one has.
func (f *Files) Replace(ctx context.Context, name string, length int64, fits HashCheck) error {
	return f.askOthers(ctx, fmt.Sprintf("/objects/%s?length=%d", name, length), func(body io.ReadCloser) error {
		return errors.Join(f.storeCopy(ctx, name, body, length, fits), body.Close())
	})
}

// Repair has this node compare its objects with its rows soon.
func (f *Files) Repair() { f.node.OnReconnect() }

// Clustered reports whether the node is a member of a cluster.
func (f *Files) Clustered() bool { return f.node.Clustered() }

// Upload returns the first bytes of an unfinished upload that has begun on another node.
func (f *Files) Upload(ctx context.Context, name string, length int64) (io.ReadCloser, error) {
	if !f.node.Clustered() {
		return nil, objects.ErrNotFound
	}
	return f.fromOthers(ctx, fmt.Sprintf("/uploads/%s?length=%d", name, length))
}

// DeleteCopies has the other nodes delete what they have of an object. One that does not answer does it when it next
// compares its folder with its rows, so it holds up no deletion on the others.
func (f *Files) DeleteCopies(ctx context.Context, name string) {
	g := f.node.group.Load()
	if g == nil {
		return
	}
	for _, p := range *g.peers.Load() {
		if p.alive() {
			asking, cancel := context.WithTimeout(ctx, downTimeout)
			if resp, err := g.transport.request(asking, p.address(), http.MethodDelete, "/objects/"+name, nil); err == nil {
				_ = resp.Body.Close() // It is empty.
			}
			cancel()
		}
	}
}
