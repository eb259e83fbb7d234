// Package files transfers file contents between clients and the object store, a directory or an S3
// bucket. Permissions and upload progress belong to the entities of the files feature.
//
//	upload     Begin ▶ Write … ▶ strip metadata ▶ store ▶ Files.Finish  (upload.go, finish.go)
//	download   Files.Locate ▶ read, rechecking access twice a second    (download.go)
//	consumers  delete discarded objects; call a tenant's scanner        (consumers.go, scan.go)
//	disk       divide the disk among developers, tenants and accounts   (disk.go, disk_usage.go)
//	check      compare the store with the rows                          (check.go, losses.go)
//	convert    encrypt the objects that were stored as plaintext        (convert.go)
//
// An incomplete upload is a local file, and its row records the durable offset. Clients use tus
// (http_upload.go), HTTP ranges (http_download.go), and links if they cannot send a token (http_link.go).
// The attachments of encrypted chats take the same steps, with rows that name no chat (encrypted.go).
package files

import (
	"context"
	"crypto/cipher"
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

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/tenancy"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/media"
	"kith.example/internal/outbound"
	"kith.example/internal/workgroup"
	"kith.example/storage/objects"
)

// A Node executes calls on entities. host.Host implements it.
type Node interface {
	Await(c *entity.Call) (proto.Message, error)
}

// Deps are the dependencies of a Service.
type Deps struct {
	Registry     *entity.Registry
	Store        objects.Store
	Peers        Peers  // may be nil
	Dir          string // directory for unfinished uploads
	KeepFree     uint64 // disk space reserved for messages, in bytes
	MaxTransfers int
	MemoryBytes  int64 // memory limit for media processing
	Tenants      *tenancy.Registry
	// StoredBytes returns the size of a tenant's objects on this node's disk. It is nil if they are in S3.
	StoredBytes func(*tenancy.Tenant) uint64
	Scanner     func(*tenancy.Tenant) Scanner
	Pool        *outbound.Pool // for scanner requests
	Post        func(ctx context.Context, hook outbound.Webhook, id string, body []byte) ([]byte, error)
	Log         *slog.Logger
	Metrics     prometheus.Registerer

	UploadStallTimeout time.Duration // see Config
	EncryptAtRest      bool          // whether new files get a key
}

// Service handles the upload, storage and download of files.
type Service struct {
	Deps
	opened        time.Time
	cleaner       media.Cleaner
	metrics       *metrics
	transfers     *limiter.Pool
	linkDownloads *limiter.Pool
	delays        ratelimit.Buckets[ratelimit.User] // see delayRate
	usage         diskUsage
	locks         locks
	losses        losses
	deletionMu    sync.RWMutex // write-locked by WithoutDeletions, read-locked by each deletion

	group    *workgroup.Group
	node     Node // Serve sets node and link
	scanners *tenancy.Slot[scanner]
	link     func(owner entity.Caller, ref string) string

	failure atomic.Pointer[error] // error from the most recent store operation, or nil

	now         func() time.Time // Mount sets now and links
	links       cipher.AEAD
	sharedLinks atomic.Pointer[cipher.AEAD]
}

// New returns a Service, which stays idle until Serve is called.
func New(deps Deps) (*Service, error) {
	if err := os.MkdirAll(deps.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create upload directory: %w", err)
	}
	m, err := newMetrics(deps.Metrics)
	if err != nil {
		return nil, err
	}
	s := &Service{Deps: deps, opened: time.Now(), metrics: m, group: workgroup.New(deps.Log)}
	s.scanners = tenancy.NewSlot(s.newScanner)
	s.cleaner.MemoryBytes = deps.MemoryBytes
	s.losses.objects = map[string]loss{}
	s.cleaner.Limiter = deps.Tenants.Limiter()
	s.delays = ratelimit.NewBuckets[ratelimit.User]()
	s.cleaner.Init()
	s.transfers, s.linkDownloads = newTransferPools(deps.Tenants.Limiter(), deps.MaxTransfers)
	s.usage = diskUsage{counts: newDiskCounts(), writers: map[string]diskUser{}, today: map[limiter.Party]int64{}, temps: map[*objects.Draft]diskUser{}}
	return s, nil
}

// Serve starts the service. link returns the URL from which a scanner can download a file.
func (s *Service) Serve(node Node, link func(owner entity.Caller, ref string) string) {
	s.node = node
	s.link = link
	s.group.MarkReady()
	s.group.Go(s.probe) // Runs until the store responds or Stop is called.
}

// Stop interrupts all transfers, which clients can resume, and waits for the consumers.
func (s *Service) Stop() { s.group.Stop(context.Background(), 0) }

// Warning returns an error if the most recent object store operation failed.
func (s *Service) Warning() error {
	if err := s.failure.Load(); err != nil {
		return fmt.Errorf("files cannot be stored or read: %w", *err)
	}
	return nil
}

// call invokes a public or internal method as who, and waits for the response.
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

// recordStoreResult records the result of an object store operation, and converts err to an error that is
// safe for clients. It logs only when the store starts failing or recovers.
func (s *Service) recordStoreResult(err error) error {
	switch {
	case err == nil:
		if s.failure.Swap(nil) != nil {
			s.Log.Info("file store recovered")
		}
		return nil
	case s.group.Context().Err() != nil:
		return entity.ErrServerStopping
	case errors.Is(err, ErrDiskFull):
		return ErrDiskFull
	case isFull(err):
		return s.metrics.problem(diskFull, ErrDiskFull)
	}
	if s.failure.Swap(&err) == nil {
		s.Log.Error("file store failed; uploads and deletions are delayed", "error", err)
	}
	return s.metrics.problem(storeDown, errFileStorageUnavailable)
}

// probeInterval is how often a failed startup probe is retried.
const probeInterval = time.Minute

// probe requests a nonexistent object, so that a misconfigured store is reported before the first upload.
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

// DeleteStaleUploads deletes upload files left behind by a restore, or by a crash just after an upload
// completed. unfinished must call keep with the object name of every unfinished upload.
//
// It is safe to run during uploads: a row is created before its file, and the rows are read after the
// directory is listed.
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
		if path := filepath.Join(s.Dir, e.Name()); uploadFile.MatchString(e.Name()) &&
			!kept[strings.TrimSuffix(strings.TrimSuffix(path, cleanSuffix), confirmedSuffix)] {
			err = errors.Join(err, remove(path))
		}
	}
	return err
}

// uploadFile matches the prefix of the file names that uploadPath returns.
var uploadFile = regexp.MustCompile(`^[0-9]+-[0-9a-f]{32}`)

// remove deletes the file at path if it exists.
func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
