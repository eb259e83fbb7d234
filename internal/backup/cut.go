package backup

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// A Cut is the revision of every replica set at one instant. Several sets can be restored only to a cut, because a tell
// between two of them would otherwise be lost or repeated. It is stored as the name of an empty object.
type Cut struct {
	At        time.Time
	Revisions map[uint16]uint64 // by set ID
}

// name starts with the complement of the time, so that a listing starts with the newest cut.
func (c Cut) name() string {
	name := fmt.Sprintf("%016x", math.MaxInt64-c.At.UnixMilli())
	for _, set := range slices.Sorted(maps.Keys(c.Revisions)) {
		name += fmt.Sprintf("-%d_%d", set, c.Revisions[set])
	}
	return name
}

func parseCut(name string) (c Cut, ok bool) {
	parts := strings.Split(name, "-")
	var complement int64
	_, _ = fmt.Sscanf(parts[0], "%x", &complement) // The comparison below detects any error.
	c = Cut{At: time.UnixMilli(math.MaxInt64 - complement).UTC(), Revisions: map[uint16]uint64{}}
	for _, part := range parts[1:] {
		var set uint16
		var revision uint64
		_, _ = fmt.Sscanf(part, "%d_%d", &set, &revision) // See above.
		c.Revisions[set] = revision
	}
	return c, c.name() == name
}

// PutCut stores a cut.
func (l Log) PutCut(ctx context.Context, c Cut) error {
	return l.blobs.Put(ctx, l.dir+logCutsDir+c.name(), nil)
}

// eachCut calls yield with each cut, newest first, until it returns false.
func (l Log) eachCut(ctx context.Context, yield func(Cut) bool) error {
	return listWhile(ctx, l.blobs, l.dir+logCutsDir, func(name string) bool {
		c, ok := parseCut(name)
		return !ok || yield(c)
	})
}

// FindCut returns the newest cut up to a time that the segments of every set reach from the checkpoint b. If there is none,
// its revisions are zero, which stands for the checkpoint itself.
func (l Log) FindCut(ctx context.Context, b Info, until time.Time) (found Cut, err error) {
	reached := map[uint16]uint64{}
	for set, revision := range b.Revisions {
		if reached[set], _, err = l.reach(ctx, set, revision); err != nil {
			return found, err
		}
	}
	found.At = b.At
	err = l.eachCut(ctx, func(c Cut) bool {
		fits := !c.At.After(until) && len(c.Revisions) == len(reached)
		for set, revision := range c.Revisions {
			first, known := b.Revisions[set]
			fits = fits && known && first <= revision && revision <= reached[set]
		}
		if fits {
			found = c
		}
		return !fits && c.At.After(b.At)
	})
	return found, err
}

// reach returns the last revision to which a set's segments continue a revision, and whether that is the end of its log.
func (l Log) reach(ctx context.Context, set uint16, revision uint64) (reached uint64, isWhole bool, err error) {
	segments, err := l.segmentsFrom(ctx, set, revision)
	for _, s := range segments {
		isWhole = s.From <= revision
		if isWhole {
			revision = s.To.Revision
		}
	}
	return revision, isWhole, err
}

// IsWhole reports whether no set of the checkpoint b lacks a segment. It reads only their names.
func (l Log) IsWhole(ctx context.Context, b Info) (bool, error) {
	for set, revision := range b.Revisions {
		if _, isWhole, err := l.reach(ctx, set, revision); !isWhole || err != nil {
			return false, err
		}
	}
	return true, nil
}
