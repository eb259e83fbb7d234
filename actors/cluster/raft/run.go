package raft

import (
	"context"
	"fmt"
	"sync"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Run calls Tick, Write and Apply as needed until ctx is done, and then stops the member.
func (m *Member) Run(ctx context.Context) {
	var running sync.WaitGroup
	for work, do := range map[chan struct{}]func() bool{m.writes: m.Write, m.applies: m.Apply} {
		running.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case <-work:
					do()
				}
			}
		})
	}
	clock := time.NewTicker(TickEvery)
	defer clock.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-clock.C:
			m.Tick()
		}
	}
	m.Stop()
	running.Wait()
}

// Write persists pending entries and hard state, and performs any pending trim. It reports whether there
// was work to do.
func (m *Member) Write() bool {
	m.writeMu.Lock()
	defer m.writeMu.Unlock()
	m.mu.Lock()
	asked := m.toWrite
	through := m.trim.synced
	if m.ended || len(asked) == 0 && through <= m.log.LastTrimmed().Index {
		m.mu.Unlock()
		return false
	}
	m.toWrite = nil
	m.writing = 1
	m.mu.Unlock()

	err := m.log.write(asked)
	m.finish(asked, err, "write the Raft log")
	if err == nil {
		m.finish(nil, m.log.trim(through), "compact the Raft log")
	}
	m.mu.Lock()
	defer m.unlock()
	m.writing = 0
	return true
}

// finish delivers the responses that were waiting for a write or an apply. If err is not nil, it stops the
// member instead.
func (m *Member) finish(asked []*pb.Message, err error, what string) {
	m.mu.Lock()
	defer m.unlock()
	if err != nil {
		m.end(fmt.Errorf("%s: %w", what, err))
	}
	for _, msg := range asked {
		for _, response := range msg.Responses {
			if !m.ended {
				m.route(response)
			}
		}
	}
}

// Apply passes committed entries to the state machine. It reports whether there was work to do.
func (m *Member) Apply() bool {
	m.mu.Lock()
	asked := m.toApply
	trim := m.trim
	m.toApply = nil
	if m.ended || len(asked) == 0 && trim.wanted == trim.synced {
		m.mu.Unlock()
		return false
	}
	m.mu.Unlock()

	var err error
	for _, msg := range asked {
		for i := 0; i < len(msg.Entries) && err == nil; i++ {
			if err = m.apply(msg.Entries[i]); err == nil && m.forking() {
				m.finish(nil, m.fork(), "start the new Raft group")
				return true
			}
		}
	}
	if trim.wanted > trim.synced && err == nil {
		err = m.cfg.Machine.Sync()
	}
	m.finish(asked, err, "apply the Raft log")
	m.mu.Lock()
	defer m.unlock()
	m.trim.synced = trim.wanted
	if trim.wanted > trim.synced {
		wake(m.writes)
	}
	m.completeThrough(m.status.Applied.Index) // Must follow finish, or Raft would reject the next membership change.
	m.releaseReads()
	return true
}

func (m *Member) apply(from *pb.Entry) error {
	e, change, err := entryOf(from)
	if err != nil {
		return err
	}
	m.mu.Lock()
	if p := m.proposed[e.Index]; p != nil && p.term == e.Term {
		e.Local = p.local
		if p.change != nil && change == nil {
			p.err = ErrChanging
			e.Local = nil
		}
	}
	m.mu.Unlock()
	if err := m.cfg.Machine.Apply(e); err != nil {
		return err
	}
	if change != nil { // Without a sync, a restart could revert two membership changes, and the old and new quorums might not overlap.
		if err := m.cfg.Machine.Sync(); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.unlock()
	m.status.Applied = e.EntryID
	if change != nil && !m.ended {
		m.log.members = m.node.ApplyConfChange(change)
	}
	m.sendDeferred()
	if s := &m.status; s.Leader == m.cfg.ID && s.Term == e.Term && !s.Leading {
		s.Leading = true
		m.cfg.Changed()
	}
	return nil
}

// entryOf decodes a Raft entry. change is nil unless the entry is a membership change.
func entryOf(from *pb.Entry) (e Entry, change *pb.ConfChangeV2, err error) {
	e = Entry{EntryID: EntryID{from.GetIndex(), from.GetTerm()}, Data: from.Data}
	if from.GetType() == pb.EntryConfChangeV2 {
		change = &pb.ConfChangeV2{}
		err = proto.Unmarshal(from.Data, change)
		e.Data = change.Context
	}
	return e, change, err
}

// Trim schedules log compaction up to index through or the applied index, whichever is lower. The state
// machine is synced first.
func (m *Member) Trim(through uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	through = min(through, m.status.Applied.Index)
	if through > max(m.trim.wanted, m.log.LastTrimmed().Index) {
		m.trim.wanted = through
		wake(m.applies)
	}
}
