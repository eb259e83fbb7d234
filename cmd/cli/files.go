package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/actors/pb"
	"kith/gateway/assist"
	"kith/gateway/files"
	"kith/gateway/outbound"
	"kith/gateway/push"
	"kith/gateway/socket"
	"kith/storage/objects"
)

const (
	// filesFolder, in the data folder, has objectsFolder and uploadsFolder.
	filesFolder   = "files"
	objectsFolder = "objects"
	uploadsFolder = "uploads"
)

// filesDir returns the folder for files.
func (c Config) filesDir() string { return cmp.Or(c.Files.Dir, filepath.Join(c.DataDir, filesFolder)) }

// objects returns the store with the bytes of files.
func (c Config) objects() (objects.Store, error) {
	if c.Files.S3.Set() {
		return objects.S3(c.Files.S3)
	}
	return objects.Folder(filepath.Join(c.filesDir(), objectsFolder))
}

// requireNoStrayObjects returns an error if a folder that is not used has objects: nobody could fetch
// them, and no erasure would delete them.
func (c Config) requireNoStrayObjects() error {
	used := filepath.Join(c.filesDir(), objectsFolder)
	for _, dir := range []string{used, filepath.Join(c.DataDir, filesFolder, objectsFolder)} {
		if stray := c.Files.S3.Set() || !sameFolder(dir, used); stray && hasAnyFile(dir) {
			return fmt.Errorf("%s has files of people, but files.dir or files.s3 names another place; move them there, as docs/operating.md says", dir)
		}
	}
	return nil
}

func sameFolder(a, b string) bool {
	one, errA := os.Stat(a)
	other, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(one, other)
}

func hasAnyFile(dir string) (has bool) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(_ string, e fs.DirEntry, err error) error { // Usually there is no such folder.
		if has = err == nil && !e.IsDir(); has {
			return fs.SkipAll
		}
		return nil
	})
	return has
}

// maxTransfers leaves half of the connections for HTTP to calls. With S3 it is no more than can read at
// once, so that the depot shares these places fairly.
func (c Config) maxTransfers() int {
	most := max(1, min(c.Files.MaxTransfers, c.HTTP.MaxConns/2))
	if c.Files.S3.Set() {
		return min(most, objects.MaxS3Readers)
	}
	return most
}

// depotFiles returns how many file descriptors the depot may need.
func (c Config) depotFiles() (n int) {
	for _, t := range c.Tenants {
		if t.Scanner.URL != "" {
			n += files.MaxScans
		}
	}
	if c.Files.S3.Set() {
		n += objects.MaxS3Connections
	}
	return n + files.Descriptors(c.maxTransfers())
}

// openDepot creates the part that moves the bytes of files.
func (n *node) openDepot(registry *entity.Registry) error {
	store, err := n.config.objects()
	if err = errors.Join(err, n.config.requireNoStrayObjects()); err != nil {
		return fmt.Errorf("the store of files: %w", err)
	}
	scanners := map[string]files.Scanner{}
	for name, t := range n.config.Tenants {
		if t.Scanner.URL != "" {
			scanners[name] = t.Scanner
		}
	}
	n.depot, err = files.New(files.Deps{
		Registry: registry, Store: store, Dir: filepath.Join(n.config.filesDir(), uploadsFolder), MaxTransfers: n.config.maxTransfers(),
		KeepFree:    2 * uint64(n.config.Storage.MinFreeBytes), // Uploads are refused long before messages are.
		MemoryBytes: n.config.Files.MemoryBytes, Scanners: scanners, Post: n.outbound.Post, Log: n.log, Metrics: n.metrics,
	})
	return err
}

// A backend runs the calls of clients, and shows the depot the uploads that they begin without it.
type backend struct {
	*host.Host
	depot *files.Depot
}

// Submit implements session.Backend and httpapi.Submitter.
func (b backend) Submit(c *entity.Call, done func(entity.Result)) {
	req, begins := c.Req.(*pb.BeginFileRequest)
	if !begins {
		b.Host.Submit(c, done)
		return
	}
	b.Host.Submit(c, func(r entity.Result) {
		var err error
		if r.Err != nil {
			err = r.Err
		}
		b.depot.Begun(req, err)
		done(r)
	})
}

// followers returns all followers of the journal, by name.
func (n *node) followers() map[string]host.Follower {
	all := map[string]host.Follower{outbound.Follower: n.outbound, push.Follower: n.push, assist.Follower: n.assist}
	for name, f := range n.depot.Followers() {
		all[name] = f
	}
	return all
}

// scannerLink returns the address at which a scanner can fetch a file.
func (n *node) scannerLink(owner entity.Caller, ref string) string {
	select {
	case <-n.socket.Started(): // The port may be known only then.
	case <-n.draining:
		return ""
	}
	listens := n.config
	listens.Listen.HTTP = n.socket.Addr(socket.HTTP).String()
	return listens.pageURL() + n.door.ScannerLink(owner, ref)
}
