// Package files transfers file contents between clients and the object store, a folder or an S3
// bucket. Permissions and upload progress belong to the entities of feature files.
//
//	upload     Begin ▶ Write … ▶ strip metadata ▶ store ▶ Files.Finish  (upload.go, finish.go)
//	download   Files.Locate ▶ read, rechecking access twice a second    (download.go)
//	consumers  delete discarded objects; call a tenant's scanner        (consumers.go, scan.go)
//	check      compare the store with the rows                          (check.go, losses.go)
//
// An incomplete upload is a local file, and its row records the durable offset. Package httpapi
// provides the protocols: tus and HTTP ranges.
package files

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
	"kith/internal/media"
	"kith/internal/outbound"
	"kith/internal/workgroup"
	"kith/storage/objects"
)

// A Node runs calls. host.Host is one.
type Node interface {
	Await(c *entity.Call) (proto.Message, error)
	Tenant(name string) (entity.Tenant, bool)
}

// Deps are the dependencies of a Service.
type Deps struct {
	Registry     *entity.Registry
	Store        objects.Store
	Peers        Peers  // may be nil
	Dir          string // for unfinished uploads
	KeepFree     uint64 // bytes of its disk that uploads leave to messages
	MaxTransfers int
	MemoryBytes  int64              // for cleaning
	Scanners     map[string]Scanner // by the name of their tenant
	Post         func(ctx context.Context, hook outbound.Webhook, id string, body []byte) ([]byte, error)
	Log          *slog.Logger
	Metrics      prometheus.Registerer
}

// Service handles the upload, storage and download of files.
type Service struct {
	Deps
	opened     time.Time
	cleaner    media.Cleaner
	metrics    *metrics
	transfers  transfers
	locks      locks
	losses     losses
	deletionMu sync.RWMutex // held by WithoutDeletions, and for reading by each deletion

	group    *workgroup.Group
	node     Node // set by Serve, like the next two
	scanners map[entity.Tenant]*scanner
	link     func(owner entity.Caller, ref string) string

	failure atomic.Pointer[error] // of the last use of the store
}

// New returns a Service. It does nothing before Serve.
func New(deps Deps) (*Service, error) {
	if err := os.MkdirAll(deps.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the folder for uploads: %w", err)
	}
	m, err := newMetrics(deps.Metrics)
	if err != nil {
		return nil, err
	}
	s := &Service{Deps: deps, opened: time.Now(), metrics: m, group: workgroup.New(deps.Log)}
	s.cleaner.MemoryBytes, s.losses.objects = deps.MemoryBytes, map[string]loss{}
	s.transfers = transfers{limit: deps.MaxTransfers, metrics: m, delays: ratelimit.NewBuckets[ratelimit.User](), of: map[ratelimit.User]*userTransfers{}}
	return s, nil
}

// Serve begins the work. link returns the address at which a scanner can fetch a file.
func (s *Service) Serve(node Node, link func(owner entity.Caller, ref string) string) {
	s.node, s.link, s.scanners = node, link, map[entity.Tenant]*scanner{}
	for name, sc := range s.Scanners {
		t, _ := node.Tenant(name) // Both come from one configuration.
		s.scanners[t] = &scanner{Scanner: sc, tenant: name, slots: make(chan struct{}, MaxScans)}
	}
	s.group.MarkReady()
	s.group.Go(s.probe) // Until the store answers, or Stop.
}

// Stop interrupts all transfers, which clients can resume, and waits for the consumers.
func (s *Service) Stop() { s.group.Stop(context.Background(), 0) }

// Warning returns an error if the last use of the store has failed.
func (s *Service) Warning() error {
	if err := s.failure.Load(); err != nil {
		return fmt.Errorf("files cannot be stored or read: %w", *err)
	}
	return nil
}

// call runs a method that may be internal.
func call[Resp proto.Message](s *Service, who entity.Caller, req proto.Message) (resp Resp, err error) {
	c, refused := s.Registry.NewInternalCall(who, req)
	if refused != nil {
		return resp, refused
	}
	return await[Resp](s, c)
}

func await[Resp proto.Message](s *Service, c *entity.Call) (resp Resp, err error) {
	reply, err := s.node.Await(c)
	resp, _ = reply.(Resp)
	return resp, err
}

// Name returns the name of an object in the store.
func Name(t entity.Tenant, object string) string { return fmt.Sprintf("%d/%s", t, object) }

// uploadPath returns the path of an unfinished upload.
func (s *Service) uploadPath(name string) string {
	return filepath.Join(s.Dir, strings.Replace(name, "/", "-", 1))
}

// recordStoreResult notes the result of a use of the store, and returns what a client may know of it. The log says
// only when the store begins to fail and when it works again.
func (s *Service) recordStoreResult(err error) error {
	switch {
	case err == nil:
		if s.failure.Swap(nil) != nil {
			s.Log.Info("the store of files works again")
		}
		return nil
	case s.group.Context().Err() != nil:
		return errStopping
	case isFull(err):
		return s.metrics.problem(diskFull, ErrDiskFull)
	}
	if s.failure.Swap(&err) == nil {
		s.Log.Error("the store of files fails; uploads and deletions wait", "error", err)
	}
	return s.metrics.problem(storeDown, entity.Errorf(entity.Overloaded, "files cannot be stored or read just now; try again later"))
}

var errStopping = entity.Errorf(entity.Overloaded, "the server is stopping; try again")

// probeInterval is how long a warning from the start can outlast its cause.
const probeInterval = time.Minute

// probe asks the store for an object that does not exist, so that wrong settings show before the first upload.
func (s *Service) probe() {
	for {
		r, err := s.Store.Open(s.group.Context(), Name(0, strings.Repeat("0", 32)), 0, 1)
		if err == nil {
			err = r.Close()
		} else if errors.Is(err, objects.ErrNotFound) {
			err = nil
		}
		if s.recordStoreResult(err) == nil || !workgroup.Sleep(s.group.Context(), probeInterval) {
			return
		}
	}
}

// DeleteStaleUploads deletes the uploads that are not needed any more, because the store was restored, or the server stopped
// just after their end. unfinished calls keep with the object of each unfinished upload. Its row is older than its
// file, so one that the rows do not name after the folder was read is never needed again.
func (s *Service) DeleteStaleUploads(unfinished func(keep func(name string)) error) error {
	all, err := os.ReadDir(s.Dir)
	if err != nil || len(all) == 0 {
		return err
	}
	kept := map[string]bool{}
	if err := unfinished(func(name string) { kept[s.uploadPath(name)] = true }); err != nil {
		return err
	}
	for _, e := range all {
		if path := filepath.Join(s.Dir, e.Name()); uploadFile.MatchString(e.Name()) && !kept[strings.TrimSuffix(strings.TrimSuffix(path, cleanSuffix), confirmedSuffix)] {
			err = errors.Join(err, remove(path))
		}
	}
	return err
}

// uploadFile matches how the names from uploadPath begin.
var uploadFile = regexp.MustCompile(`^[0-9]+-[0-9a-f]{32}`)

// remove deletes a file, if there is one.
func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
