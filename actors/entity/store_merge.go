package entity

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"kith.example/actors/pb"
)

// A StorePart is the store of one replica set. Its rows in other shards are copies or leftovers.
type StorePart struct {
	Rows   Reader
	Shards ShardRange
}

// MergeStores passes the rows of a single server's store to put. The parts must be snapshots of the same
// instant, and must own each shard once. A row is valid only until put returns.
//
// Entities keep their rows, and the new store continues from the highest revision. Cluster state is dropped,
// except for the earliest session cutoff, which revokes no session that a part has accepted.
//
// Unhandled events move to a new journal, which all consumers read from its start. A consumer can therefore
// receive an event again if another consumer had not yet handled it.
func (r *Registry) MergeStores(parts []StorePart, put func(Write) error) error {
	m := storeMerger{reg: r, put: put, consumers: map[string]*Progress{}, tenants: map[string]*pb.TenantNumber{}}
	for _, p := range parts {
		if err := errors.Join(m.addCommit(p), m.addSessionCutoff(p), readTenants(p.Rows, m.addTenant), m.copyShards(p)); err != nil {
			return err
		}
	}
	m.meta.Consumers = nil
	for _, name := range slices.Sorted(maps.Keys(m.consumers)) {
		m.consumers[name].Commit = m.revision
		m.meta.Consumers = append(m.meta.Consumers, m.consumers[name])
	}
	for _, p := range parts {
		if err := m.appendJournal(p); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.tenants)) {
		if err := put(TenantRow(name, Tenant(m.tenants[name].Number), m.tenants[name].Swept)); err != nil {
			return err
		}
	}
	if m.sessionCutoff != 0 {
		if err := put(SessionCutoffRow(m.sessionCutoff, 0)); err != nil {
			return err
		}
	}
	return put(RevisionRow(m.revision, m.meta))
}

// storeMerger holds the state of one call of MergeStores.
type storeMerger struct {
	reg *Registry
	put func(Write) error

	revision  uint64
	meta      CommitMeta // of the part with the latest time
	consumers map[string]*Progress
	tenants   map[string]*pb.TenantNumber

	sessionCutoff int64
}

func (m *storeMerger) addSessionCutoff(p StorePart) error {
	cutoff, _, err := ReadSessionCutoff(p.Rows)
	if cutoff != 0 && (m.sessionCutoff == 0 || cutoff < m.sessionCutoff) {
		m.sessionCutoff = cutoff
	}
	return err
}

func (m *storeMerger) addCommit(p StorePart) error {
	revision, meta, err := ReadRevision(p.Rows)
	refiring := m.meta.Refiring || meta.Refiring
	if meta.At.After(m.meta.At) {
		m.meta = meta
	}
	m.revision = max(m.revision, revision)
	m.meta.Refiring = refiring
	for _, c := range meta.Consumers {
		old := m.consumers[c.Consumer]
		merged := &Progress{Consumer: c.Consumer, Read: old.GetRead(), Begun: slices.Concat(old.GetBegun(), c.Begun)}
		if c.Read != nil && (merged.Read == nil || bytes.Compare(c.Read, merged.Read) < 0) {
			merged.Read = c.Read
		}
		slices.Sort(merged.Begun)
		merged.Begun = slices.Compact(merged.Begun)
		m.consumers[c.Consumer] = merged
	}
	return err
}

func (m *storeMerger) addTenant(name string, row *pb.TenantNumber) {
	if old := m.tenants[name]; old != nil && old.Swept != row.Swept {
		row.Swept = 0 // One part has not finished its sweep, so repeat it.
	}
	m.tenants[name] = row
}

func (m *storeMerger) copyShards(p StorePart) (failed error) {
	lower, upper := p.Shards.Keys()
	err := p.Rows.Scan(lower, upper, false, func(key, val []byte) bool {
		failed = m.put(Write{Key: key, Val: val})
		return failed == nil
	})
	return errors.Join(err, failed)
}

// appendJournal stores a part's unhandled events under new commit numbers. It ignores the indexer, because a
// restored store gets a new index.
func (m *storeMerger) appendJournal(p StorePart) (failed error) {
	_, meta, err := ReadRevision(p.Rows)
	if err != nil {
		return err
	}
	var journal Journal
	err = ReadJournal(p.Rows, 0, func(commit uint64, events []JournalEntry) bool {
		for _, e := range events {
			isPending := func(at *Progress) bool {
				c := m.reg.Consumer(at.Consumer)
				return at.Commit < commit && (c == nil || c.Index == nil && c.Consumes(e))
			}
			if p.Shards.Has(e.Ref.Shard()) && slices.ContainsFunc(meta.Consumers, isPending) {
				journal.Add(&Event{Ref: e.Ref, Seq: e.Seq, Type: &EventType{Number: e.Type}})
			}
		}
		if row, ok := journal.Row(m.revision + 1); ok {
			m.revision++
			failed = m.put(row)
		}
		return failed == nil
	})
	return errors.Join(err, failed)
}
