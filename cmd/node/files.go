package node

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	feature "kith/actors/feature/files"
	"kith/actors/host"
	"kith/actors/pb"
	"kith/cmd/datadir"
	"kith/gateway/files"
	"kith/gateway/socket"
)

// openDepot creates the part that moves the bytes of files.
func (n *Node) openDepot(registry *entity.Registry) error {
	store, err := n.Config.Objects()
	if err = errors.Join(err, n.Config.RequireNoStrayObjects()); err != nil {
		return fmt.Errorf("the store of files: %w", err)
	}
	scanners := map[string]files.Scanner{}
	for name, t := range n.Config.Tenants {
		if t.Scanner.URL != "" {
			scanners[name] = t.Scanner
		}
	}
	n.Depot, err = files.New(files.Deps{
		Registry: registry, Store: store, Dir: filepath.Join(n.Config.FilesDir(), datadir.Uploads), MaxTransfers: n.Config.MaxTransfers(),
		KeepFree:    2 * uint64(n.Config.Storage.MinFreeBytes), // Uploads are refused long before messages are.
		MemoryBytes: n.Config.Files.MemoryBytes, Scanners: scanners, Post: n.Webhooks.Post, Log: n.Log, Metrics: n.Metrics,
	})
	return err
}

// A backend runs the calls of clients, and shows the depot the uploads that they begin without it.
type backend struct {
	*host.Host
	depot *files.Depot
}

// Submit implements session.Backend and inward.Submitter.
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

// scannerLink returns the address at which a scanner can fetch a file.
func (n *Node) scannerLink(owner entity.Caller, ref string) string {
	select {
	case <-n.Socket.Started(): // The port may be known only then.
	case <-n.Draining:
		return ""
	}
	listens := n.Config
	listens.Listen.HTTP = n.Socket.Addr(socket.HTTP).String()
	return listens.PageURL() + n.Door.ScannerLink(owner, ref)
}

// CheckFiles implements httpapi.Admin.
func (o Operator) CheckFiles(deleteUnnamed bool) (files.Checked, error) {
	if !o.checking.TryLock() {
		return files.Checked{}, entity.Errorf(entity.Conflict, "another check of the files is not finished yet")
	}
	defer o.checking.Unlock()
	done, err := o.Depot.Check(func(yield func(string, int64) error) error {
		rows := o.DB.Snapshot()
		return errors.Join(o.namedObjects(rows, yield), rows.Close())
	}, deleteUnnamed)
	o.Log.Info("checked the files", "objects", done.Objects, "missing", done.Missing.Objects, "truncated", done.Truncated.Objects,
		"unnamed", done.Unnamed.Objects, "deleted", done.Deleted, "complete", err == nil)
	return done, err
}

// namedObjects calls yield with each object that rows name, as files.Names does.
func (n *Node) namedObjects(rows entity.Reader, yield func(name string, bytes int64) error) error {
	return feature.Objects(n.Host.Registry, rows, func(o feature.Object) error {
		return yield(files.Name(o.Tenant, o.Name), int64(o.Bytes))
	})
}

// storedFiles returns the metric for the size of all files. It reads sixteen rows for each tenant.
func (n *Node) storedFiles() prometheus.Collector {
	tenants := slices.Collect(maps.Keys(n.Config.Tenants))
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "kith_files_stored_bytes", Help: "Size of all files with their thumbnails; equal ones count once."}, func() (sum float64) {
		rows := n.DB.Snapshot()
		defer rows.Close() //nolint:errcheck // A view that was only read has no error.
		for _, name := range tenants {
			t, _ := n.Host.Tenant(name)
			bytes, err := feature.StoredBytes(n.Host.Registry, rows, t, n.Host.Policy(t))
			if err != nil {
				return math.NaN() // The damage has its own metric.
			}
			sum += float64(bytes)
		}
		return sum
	})
}
