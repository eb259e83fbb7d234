package backup

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"

	"kith.example/actors/entity"
	"kith.example/storage"
	"kith.example/storage/keyring"
	"kith.example/storage/kv"
	"kith.example/storage/objects"
)

const (
	// maxPrefetched limits the segments that a replay downloads ahead. Most are small, so latency dominates.
	maxPrefetched = 16
	// replayGroupWrites is the number of writes at which a replay stops merging commits into one group.
	replayGroupWrites = 10_000
)

// A Replay applies the log of one replica set to a copy of its checkpoint.
type Replay struct {
	Log Log
	Set uint16
	DB  *storage.DB
	// Includes reports whether a commit belongs to the restored state. The first one that does not ends it. If it is
	// nil, DB is only read.
	Includes func(Position) bool
	// Holders unlock the keys in the log.
	Holders keyring.Holders
	// Scratch is a directory for temporary files.
	Scratch string

	result   ReplayResult
	pending  []kv.Write
	read     Position // the last commit that was read
	isLinked bool     // a segment has continued the checkpoint
	ended    bool     // no more commits are applied

	keysMu   sync.Mutex // guards keyrings and result.SigningKeys
	keyrings map[uint64]*keyring.Keyring
}

// A ReplayResult describes a replay.
type ReplayResult struct {
	Reached Position // the restored state
	Last    Position // the newest commit that the log names
	Commits uint64   // applied to the checkpoint
	// Gap says what is wrong with the log between the checkpoint and Last. It is empty if nothing is.
	Gap string
	// Revocations holds those after Reached, in order; see entity.Revocations.
	Revocations [][]byte
	SigningKeys map[string][]byte
}

// Run applies the commits. A missing or altered segment is not an error, but ends the restored state.
func (r *Replay) Run(ctx context.Context) (ReplayResult, error) {
	start, err := ReadPosition(r.DB)
	if err != nil {
		return r.result, err
	}
	return r.runFrom(ctx, start)
}

// AllRevocations returns the revocations in the whole log, which need not continue DB. Includes must be nil.
func (r *Replay) AllRevocations(ctx context.Context) ([][]byte, error) {
	result, err := r.runFrom(ctx, Position{})
	return result.Revocations, err
}

func (r *Replay) runFrom(ctx context.Context, start Position) (ReplayResult, error) {
	r.read = start
	r.ended = r.Includes == nil
	r.result = ReplayResult{Reached: start, Last: start, SigningKeys: map[string][]byte{}}
	r.keyrings = map[uint64]*keyring.Keyring{}
	segments, err := r.Log.segmentsFrom(ctx, r.Set, start.Revision)
	if err != nil {
		return r.result, err
	}
	var skipped error // why the last segment was not used
	for s := range r.download(ctx, segments) {
		if s.To.At > r.result.Last.At {
			r.result.Last = s.To
		}
		switch isLocked := errors.As(s.err, new(*keyring.LockedError)); {
		case errors.Is(s.err, errSegmentAltered), errors.Is(s.err, objects.ErrNotFound), isLocked && r.ended:
			skipped = fmt.Errorf("the segment %s%s cannot be used: %w", r.Log.setDir(r.Set), s.name(), s.err)
			continue
		case s.err != nil:
			return r.result, fmt.Errorf("read the commits after %s: %w", FormatTime(r.read.Time()), s.err)
		case s.From > r.read.Revision && s.To.At >= r.read.At:
			r.noteGap(skipped)
			if _, r.read, err = decodeRecord(s.records[0], Position{}); err != nil {
				return r.result, err
			}
		}
		if err := r.consume(s.records); err != nil {
			return r.result, err
		}
	}
	if r.read.At < r.result.Last.At || skipped != nil && r.read.Revision < segments[len(segments)-1].To.Revision {
		r.noteGap(skipped)
	}
	if !r.isLinked && r.result.Gap == "" {
		r.result.Gap = "there is no log"
	}
	r.result.Commits = r.result.Reached.Revision - start.Revision
	if r.Includes == nil {
		return r.result, nil
	}
	return r.result, errors.Join(r.DB.Apply(r.pending), r.DB.Sync())
}

// noteGap ends the restored state, and records the first gap. cause may be nil.
func (r *Replay) noteGap(cause error) {
	r.ended = true
	switch {
	case r.result.Gap != "":
	case cause != nil:
		r.result.Gap = cause.Error()
	default:
		r.result.Gap = "the commits after " + FormatTime(r.read.Time()) + " are missing from the log"
	}
}

// consume processes a segment's records after r.read. It ignores a segment that does not contain that commit.
func (r *Replay) consume(records [][]byte) error {
	var at Position
	isLinked := false
	for _, record := range records {
		group, next, err := decodeRecord(record, at)
		if err != nil {
			return err
		}
		at = next
		if !isLinked {
			isLinked = at == r.read
			r.isLinked = r.isLinked || isLinked
			continue
		}
		isNew := at != r.read
		r.read = at
		r.ended = r.ended || isNew && !r.Includes(at)
		if r.ended {
			r.result.Revocations = append(r.result.Revocations, entity.Revocations(group)...)
			continue
		}
		r.result.Reached = at
		r.pending = append(r.pending, group...)
		if len(r.pending) >= replayGroupWrites {
			if err := r.DB.Apply(r.pending); err != nil {
				return err
			}
			r.pending = slices.Delete(r.pending, 0, len(r.pending))
		}
	}
	return nil
}

type downloadedSegment struct {
	Segment
	records [][]byte
	err     error
}

// download yields the segments in order, and reads up to maxPrefetched of them at a time.
func (r *Replay) download(ctx context.Context, segments []Segment) iter.Seq[downloadedSegment] {
	return func(yield func(downloadedSegment) bool) {
		for chunk := range slices.Chunk(segments, maxPrefetched) {
			results := make([]downloadedSegment, len(chunk))
			var reads sync.WaitGroup
			for i, s := range chunk {
				reads.Go(func() { results[i] = r.readSegment(ctx, s) })
			}
			reads.Wait()
			for _, result := range results {
				if !yield(result) {
					return
				}
			}
		}
	}
}

func (r *Replay) readSegment(ctx context.Context, s Segment) downloadedSegment {
	keys, err := r.keyring(ctx, s.Keys)
	if err != nil {
		return downloadedSegment{Segment: s, err: err}
	}
	records, err := r.Log.readSegment(ctx, r.Set, s, keys)
	return downloadedSegment{s, records, err}
}

// keyring returns the keyring of a segment. If the log has lost it, the checkpoint's keyring usually has the same key. An
// encrypted checkpoint never accepts an unencrypted segment.
func (r *Replay) keyring(ctx context.Context, id uint64) (*keyring.Keyring, error) {
	if id == 0 || r.DB.Keys() == nil {
		return r.DB.Keys(), nil
	}
	r.keysMu.Lock()
	defer r.keysMu.Unlock()
	if keys := r.keyrings[id]; keys != nil {
		return keys, nil
	}
	keys, signing, err := r.Log.readKeys(ctx, id, r.Holders, r.Scratch)
	switch {
	case errors.Is(err, objects.ErrNotFound), errors.Is(err, keyring.ErrDamaged), errors.Is(err, keyring.ErrAltered):
		keys = r.DB.Keys()
	case errors.As(err, new(*keyring.LockedError)):
		return nil, fmt.Errorf("%w; pass the key of each node that has led, with --key-file", err)
	case err != nil:
		return nil, err
	}
	r.keyrings[id] = keys
	maps.Copy(r.result.SigningKeys, signing)
	return keys, nil
}
