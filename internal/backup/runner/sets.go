package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/health"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/entity"
	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/internal/workgroup"
)

// With several replica sets, one node of each set uploads that set's store. The node that started the backup only
// coordinates them:
//  1. Each node reserves itself for the backup.
//  2. Each node takes a checkpoint, while the commits of all sets are paused.
//  3. Each node uploads its checkpoint, while the coordinator polls it.

const (
	// setBackupLease is how long a node continues a backup without a request from the coordinator.
	setBackupLease = 2 * time.Minute
	// setBackupPoll is how long a request waits for the upload. It must be shorter than an RPC's timeout.
	setBackupPoll = 5 * time.Second
)

type setBackupRequest struct {
	Upload      backup.Upload
	Coordinator string
	Shards      entity.ShardRange
	Index       uint64 // of the log entry at which the checkpoint is taken
}

// setBackupRPCs holds the coordinator's calls to the nodes.
type setBackupRPCs struct {
	reserve, release func(ctx context.Context, node string, q setBackupRequest) (struct{}, error)
	checkpoint       func(ctx context.Context, node string, q setBackupRequest) (started bool, err error)
	upload           func(ctx context.Context, node string, q setBackupRequest) (*backup.Set, error) // nil until it is done
}

// Attach gives the runner its cluster node, and registers its RPCs. Call it before the host opens.
func (r *Runner) Attach(node *cluster.Node) {
	r.node = node
	rpcs := &r.sets
	rpcs.reserve = cluster.AtNode(r.node, reserveMethod, r.reserveForBackup)
	rpcs.checkpoint = cluster.AtNode(r.node, checkpointMethod, inSetBackup(r, (*setBackupJob).checkpoint))
	rpcs.upload = cluster.AtNode(r.node, uploadMethod, inSetBackup(r, (*setBackupJob).upload))
	rpcs.release = cluster.AtNode(r.node, releaseMethod, inSetBackup(r, (*setBackupJob).release))
}

// uploadAllSets has one node of each replica set upload its store, as of one instant.
func (r *Runner) uploadAllSets(ctx context.Context, u backup.Upload) ([]backup.Set, error) {
	rpcs := &r.sets
	sets := r.node.Status().Sets
	nodes := make([]string, len(sets))
	requests := make([]setBackupRequest, len(sets))
	for i, set := range sets {
		nodes[i] = chooseBackupNode(set, u.BaseSet(set.ID).Node)
		requests[i] = setBackupRequest{Upload: u, Coordinator: r.node.Name()}
		if nodes[i] == "" {
			return nil, fmt.Errorf("replica set %d has no ready node; see kith cluster status", set.ID)
		}
	}
	onEachNode := func(ctx context.Context, do func(ctx context.Context, i int) error) error {
		group, ctx := errgroup.WithContext(ctx)
		for i := range nodes {
			group.Go(func() error {
				if err := do(ctx, i); err != nil {
					return fmt.Errorf("back up replica set %d on %s: %w", sets[i].ID, nodes[i], err)
				}
				return nil
			})
		}
		return group.Wait()
	}
	defer func() {
		releasing, cancel := context.WithTimeout(context.WithoutCancel(ctx), setBackupPoll)
		defer cancel()
		_ = onEachNode(releasing, func(ctx context.Context, i int) error { // It never fails.
			_, _ = rpcs.release(ctx, nodes[i], requests[i]) // Otherwise the lease expires.
			return nil
		})
	}()
	err := onEachNode(ctx, func(ctx context.Context, i int) error {
		_, err := rpcs.reserve(ctx, nodes[i], requests[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	err = r.node.AtOneInstant(ctx, func(shards entity.ShardRange, index uint64) error {
		i := slices.IndexFunc(sets, func(set health.SetStatus) bool { return set.Shards == shards.String() })
		if i < 0 {
			return errors.New("a replica set was split; try again")
		}
		requests[i].Shards = shards
		requests[i].Index = index
		started, err := rpcs.checkpoint(ctx, nodes[i], requests[i])
		if err == nil && !started {
			return cluster.ErrTooLate
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	uploaded := make([]backup.Set, len(sets))
	err = onEachNode(ctx, func(ctx context.Context, i int) error {
		for {
			if set, err := rpcs.upload(ctx, nodes[i], requests[i]); err != nil {
				return err
			} else if set != nil {
				uploaded[i] = *set
				return nil
			}
		}
	})
	return uploaded, err
}

// chooseBackupNode returns the ready node that wrote the set's previous backup, because only that node can upload
// incrementally. Otherwise it prefers a follower. It returns "" if no node is ready.
func chooseBackupNode(set health.SetStatus, previous string) string {
	var follower, leader string
	for _, node := range set.Nodes {
		switch {
		case !node.Running || !node.Ready || node.Differs:
		case node.Name == previous && !node.DiskLow:
			return previous
		case node.Name == set.Leader || node.DiskLow:
			leader = cmp.Or(leader, node.Name)
		default:
			follower = cmp.Or(follower, node.Name)
		}
	}
	return cmp.Or(follower, leader)
}

// A setBackupJob is one node's part of a backup.
type setBackupJob struct {
	runner   *Runner
	uploadID string
	workers  *workgroup.Group
	lease    *time.Timer // calls end
	end      func()      // stops the job, and waits until its files are deleted; idempotent

	done     chan struct{} // closed when the upload has set the two fields below
	uploaded backup.Set
	err      error

	mu          sync.Mutex              // guards the fields below
	checkpoints map[uint64]func() error // by log index; each waits for its checkpoint
	uploading   bool
}

// setBackupDir returns the directory for checkpoints. It is on the store's disk, so they consist of hard links.
func (r *Runner) setBackupDir() string {
	return filepath.Join(r.Config.DataDir, nodedir.Folder, "backup")
}

// reserveForBackup starts a job. The job excludes other backups and key rotations, unless its coordinator is this node,
// which already does.
func (r *Runner) reserveForBackup(q setBackupRequest) (none struct{}, err error) {
	locks := q.Coordinator != r.node.Name()
	switch {
	case r.Repository.Bucket == nil:
		return none, errors.New("backup.s3 is not set on this node")
	case locks && !r.running.TryLock():
		return none, errBackupInProgress
	}
	j := &setBackupJob{
		runner:      r,
		uploadID:    q.Upload.Backup.UploadID,
		workers:     workgroup.New(r.Log),
		done:        make(chan struct{}),
		checkpoints: map[uint64]func() error{},
	}
	j.end = sync.OnceFunc(func() {
		r.setJob.Store(nil)
		j.deleteCheckpoints()
		if locks {
			r.running.Unlock()
		}
	})
	j.lease = time.AfterFunc(setBackupLease, j.end)
	r.setJob.Store(j)
	r.DB.PrepareCheckpoint(j.workers.Context())
	return none, cmp.Or(datadir.CheckDamage(r.DB), os.MkdirAll(r.setBackupDir(), 0o700))
}

// inSetBackup returns an RPC handler that renews the lease of the request's job, and calls do.
func inSetBackup[Resp any](r *Runner, do func(*setBackupJob, setBackupRequest) (Resp, error)) func(setBackupRequest) (Resp, error) {
	return func(q setBackupRequest) (none Resp, err error) {
		j := r.setJob.Load()
		if j == nil || j.uploadID != q.Upload.Backup.UploadID {
			return none, errors.New("the backup has expired, or its node has restarted")
		}
		j.lease.Reset(setBackupLease)
		return do(j, q)
	}
}

func (j *setBackupJob) dir(index uint64) string {
	return filepath.Join(j.runner.setBackupDir(), strconv.FormatUint(index, 10))
}

func (j *setBackupJob) checkpoint(q setBackupRequest) (started bool, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.checkpoints[q.Index] == nil && j.workers.Context().Err() == nil {
		if result := j.runner.node.StartCheckpoint(q.Index, j.dir(q.Index)); result != nil {
			j.checkpoints[q.Index] = sync.OnceValue(func() error { return <-result })
		}
	}
	return j.checkpoints[q.Index] != nil, nil
}

// upload starts the upload if necessary, and waits for it for at most setBackupPoll.
func (j *setBackupJob) upload(q setBackupRequest) (*backup.Set, error) {
	j.mu.Lock()
	awaitCheckpoint := j.checkpoints[q.Index]
	if awaitCheckpoint != nil && !j.uploading {
		j.uploading = true
		j.workers.Go(func() {
			defer close(j.done)
			j.err = awaitCheckpoint()
			if j.err == nil {
				j.uploaded, j.err = j.runner.uploadCheckpoint(j.workers.Context(), q, j.dir(q.Index))
			}
		})
	}
	j.mu.Unlock()
	if awaitCheckpoint == nil {
		return nil, errors.New("the node has no checkpoint for the backup")
	}
	select {
	case <-j.done:
		return &j.uploaded, j.err
	case <-time.After(setBackupPoll):
		return nil, nil
	}
}

func (r *Runner) uploadCheckpoint(ctx context.Context, q setBackupRequest, dir string) (backup.Set, error) {
	if err := cmp.Or(r.backUpKeys(dir), q.Upload.Backup.WriteManifest(dir)); err != nil {
		return backup.Set{}, err
	}
	db, err := r.openCheckpoint(dir)
	if err != nil {
		return backup.Set{}, err
	}
	revision, _, err := entity.ReadRevision(db)
	if err = errors.Join(err, db.Close()); err != nil {
		return backup.Set{}, err
	}
	set, err := r.Repository.Bucket.UploadSet(ctx, q.Upload, r.node.Name(), q.Shards, dir)
	set.Revision = revision
	return set, err
}

func (j *setBackupJob) release(setBackupRequest) (struct{}, error) {
	j.lease.Stop()
	j.end()
	return struct{}{}, nil
}

// deleteCheckpoints stops the upload, and deletes the job's files.
func (j *setBackupJob) deleteCheckpoints() {
	j.workers.Stop(context.Background(), 0)
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, await := range j.checkpoints {
		_ = await() // The upload reports a failure.
	}
	if err := os.RemoveAll(j.runner.setBackupDir()); err != nil {
		j.runner.Log.Warn("failed to delete the checkpoints of a backup", "error", err)
	}
}

// StopSetBackup ends the node's part of a backup, if any.
func (r *Runner) StopSetBackup() {
	if j := r.setJob.Load(); j != nil {
		j.end()
	}
}
