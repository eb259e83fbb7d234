package filestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/health"
	"kith.example/actors/cluster/mirror"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/internal/monitor"
	"kith.example/storage/objects"
)

const (
	// maxConcurrentMoves hides the latency of S3, and leaves most of its connections to users.
	maxConcurrentMoves = 8
	// maxDamagedMoves limits the damaged objects that a move remembers. More indicate a failing disk.
	maxDamagedMoves = 1000
)

// A FileMovePlan is the response of POST /admin/files/move/plan.
type FileMovePlan struct {
	Nodes       []string `json:"nodes"`       // running nodes with files on their disks
	Unreachable []string `json:"unreachable"` // nodes that may have some
}

// A FileMoveRequest is the body of POST /admin/files/move.
type FileMoveRequest struct {
	Node  string `json:"node"`
	Start bool   `json:"start"` // start a move unless one is running
}

// FileMoveProgress describes a node's latest move. It is the response of POST /admin/files/move.
type FileMoveProgress struct {
	Running bool     `json:"running"`
	Remains bool     `json:"remains"` // the node's disk still has files
	Objects int64    `json:"objects"` // verified in S3 and deleted from the disk
	Bytes   int64    `json:"bytes"`
	Damaged []string `json:"damaged,omitempty"` // objects that stay on the disk
	Error   string   `json:"error,omitempty"`
}

// fileMove moves a node's uploaded files to S3. It stores no progress: the files left on the disk are the work to do.
type fileMove struct {
	store   *objects.Moving // nil unless the node started with both files.s3 and files on its disk
	remains atomic.Bool
	start   chan struct{} // wakes runFileMoves
	atNode  func(ctx context.Context, node string, q FileMoveRequest) (FileMoveProgress, error)

	mu       sync.Mutex // guards progress
	progress FileMoveProgress
}

func (m *fileMove) update(change func(*FileMoveProgress)) FileMoveProgress {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.progress)
	p := m.progress
	p.Remains = m.remains.Load()
	return p
}

// openFileMove prepares the move of the objects that store has on this node's disk, if any.
func (s *Store) openFileMove(store objects.Store) {
	m := &s.fileMove
	m.store, _ = store.(*objects.Moving)
	m.remains.Store(m.store != nil)
	m.start = make(chan struct{}, 1)
	m.atNode = cluster.AtNode(s.Host, moveMethod, func(q FileMoveRequest) (FileMoveProgress, error) {
		return m.update(func(p *FileMoveProgress) {
			if q.Start && !p.Running && m.remains.Load() {
				*p = FileMoveProgress{Running: true}
				m.start <- struct{}{} // It is empty unless a move is running.
			}
		}), nil
	})
}

// peerReadingStore also reads the objects that only the disks of other nodes have.
type peerReadingStore struct {
	objects.Store
	peers *mirror.Files
}

// Open implements objects.Store.
func (s peerReadingStore) Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	return s.peers.Open(ctx, name, offset, length)
}

// Location returns where this node keeps its files.
func (s *Store) Location() gossip.FileLocation {
	switch {
	case !s.Config.Files.S3.Set():
		return gossip.FilesOnDisk
	case s.fileMove.remains.Load():
		return gossip.FilesMoving
	}
	return gossip.FilesInS3
}

// RemainsOnDisk reports whether files.s3 is set, but this node's disk still has files.
func (s *Store) RemainsOnDisk() bool { return s.fileMove.remains.Load() }

// Notices reminds the operator of a single server. A cluster's status has its own warning.
func (s *Store) Notices() []monitor.Notice {
	if !s.fileMove.remains.Load() || s.Host.Clustered() {
		return nil
	}
	return []monitor.Notice{{What: "Uploaded files are still on the disk, and backups omit them", Why: "Run kith files move.", Page: "files"}}
}

// PlanMove handles POST /admin/files/move/plan.
func (s *Store) PlanMove(string, struct{}) (plan FileMovePlan, err error) {
	if s.Config.Rehearsal {
		return plan, errBorrowed
	}
	status := s.Host.Status()
	nodes := status.AllNodes()
	if len(nodes) == 0 {
		nodes = []health.NodeStatus{{Name: status.Node, Running: true}}
	}
	var onDisk []string
	for _, node := range nodes {
		if node.Name == status.Node {
			node.Files = s.Location()
		}
		switch {
		case !node.Running:
			plan.Unreachable = append(plan.Unreachable, node.Name)
		case node.Files == gossip.FilesOnDisk:
			onDisk = append(onDisk, node.Name)
		case node.Files == gossip.FilesMoving:
			plan.Nodes = append(plan.Nodes, node.Name)
		}
	}
	if onDisk != nil {
		return plan, errMoveNeedsS3.With(strings.Join(onDisk, ", "))
	}
	return plan, nil
}

// RequireInS3 returns an error unless all running nodes keep all their files in S3.
func (s *Store) RequireInS3() error {
	plan, err := s.PlanMove("", struct{}{})
	if err != nil {
		return errSplitNeedsS3
	}
	if plan.Nodes != nil {
		return errFilesNotMoved.With(strings.Join(plan.Nodes, ", "))
	}
	return nil
}

// MoveAt handles POST /admin/files/move.
func (s *Store) MoveAt(_ string, q FileMoveRequest) (FileMoveProgress, error) {
	if s.Config.Rehearsal {
		return FileMoveProgress{}, errBorrowed
	}
	return s.fileMove.atNode(s.RequestContext(), q.Node, q)
}

// runFileMoves runs the requested moves until the node stops.
func (s *Store) runFileMoves() {
	ctx, cancel := s.Draining.Context()
	defer cancel()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.fileMove.start:
		}
		err := s.moveFiles(ctx)
		done := s.fileMove.update(func(p *FileMoveProgress) {
			p.Running = false
			if err != nil {
				p.Error = err.Error()
			}
		})
		s.Log.Info("file move ended", "objects", done.Objects, "damaged", len(done.Damaged), "complete", !done.Remains)
	}
}

// moveFiles first moves the objects that it can verify against their rows. It then moves all others, because a scan
// without a snapshot can miss a reference. `kith files check` finds the real orphans afterward.
func (s *Store) moveFiles(ctx context.Context) error {
	m := &s.fileMove
	if err := s.Host.CatchUp(); err != nil {
		return err
	}
	damaged := map[string]bool{}
	err := m.moveEach(ctx, func(ctx context.Context, move func(name string)) error {
		return feature.Objects(s.Host.Registry, unpinnedReader{s.Host}, func(object feature.Object) error {
			if object.Bytes == 0 {
				return ctx.Err()
			}
			return m.verifyAndMove(ctx, StoredObject(object), move, damaged)
		})
	})
	if err != nil {
		return err
	}
	err = m.moveEach(ctx, func(ctx context.Context, move func(name string)) error {
		return m.store.Source().List(ctx, func(name string, _ int64, _ time.Time) bool {
			if !damaged[name] {
				move(name)
			}
			return true
		})
	})
	if err == nil && len(damaged) == 0 {
		m.remains.Store(false)
	}
	return err
}

// verifyAndMove calls move if the disk has an intact copy of o. It deletes a damaged copy if S3 has an intact one
// from another node, and otherwise adds it to damaged.
func (m *fileMove) verifyAndMove(ctx context.Context, o objects.Object, move func(name string), damaged map[string]bool) error {
	switch err := o.Verify(ctx, m.store.Source()); {
	case err == nil:
		move(o.Name)
		return nil
	case errors.Is(err, objects.ErrNotFound):
		return nil
	case !errors.Is(err, objects.ErrCorrupt) && !errors.Is(err, objects.ErrDamaged) && !errors.Is(err, syscall.EIO):
		return err
	case o.Verify(ctx, m.store.Destination()) == nil:
		return m.store.Source().Delete(ctx, o.Name)
	case len(damaged) == maxDamagedMoves:
		return fmt.Errorf("more than %d files are damaged; check the disk", maxDamagedMoves)
	}
	if !damaged[o.Name] {
		damaged[o.Name] = true
		m.update(func(p *FileMoveProgress) { p.Damaged = append(p.Damaged, o.Name) })
	}
	return nil
}

// moveEach concurrently moves the objects that list names. It returns after the first error, once all its
// goroutines have exited.
func (m *fileMove) moveEach(ctx context.Context, list func(ctx context.Context, move func(name string)) error) error {
	moves, ctx := errgroup.WithContext(ctx)
	moves.SetLimit(maxConcurrentMoves)
	listErr := list(ctx, func(name string) {
		moves.Go(func() error {
			size, err := m.store.Move(ctx, name)
			if errors.Is(err, objects.ErrNotFound) { // A user has deleted the file.
				return nil
			}
			if err == nil {
				m.update(func(p *FileMoveProgress) {
					p.Objects++
					p.Bytes += size
				})
			}
			return err
		})
	})
	if err := moves.Wait(); err != nil {
		return err
	}
	return listErr
}
