package replica

import (
	"cmp"
	"errors"
	"flag"
	"testing"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/storage"
	"kith.example/test/mutant"
	"kith.example/test/mutant/mutanttest"
	"kith.example/test/rafttest"
	"kith.example/test/sim"
)

var steps = flag.Int("steps", 3000, "how much happens in one simulation")

// A simulation is a single-threaded cluster. It combines the calls and the oracle of package sim with the faults of
// package rafttest.
type simulation struct {
	cluster     *sim.Cluster
	mutant      mutant.ID
	incarnation uint64
	nodes       map[uint64]*simNode // the most recently started instance of each node
	terms       map[uint64]*simTerm
}

// These mutants are in the simulated nodes and clients, so they need no build tag.
const (
	newIDs        mutant.ID = "new-ids"        // clients retry calls with new request IDs
	eventsLost    mutant.ID = "events-lost"    // sessions miss events that an earlier leader committed but did not publish
	viewAhead     mutant.ID = "view-ahead"     // the leader's store gets a batch before the log does
	outOfOrder    mutant.ID = "out-of-order"   // pending commands are resent in a different order
	attachesEarly mutant.ID = "attaches-early" // pending commands are resent before their results are published
	forgetsStream mutant.ID = "forgets-stream" // the leader accepts a new stream while the old one has commands in flight
)

func simulate(t *testing.T, o rafttest.Options, steps int, active mutant.ID) (digest uint64, err error) {
	w := rafttest.New(t, o)
	s := &simulation{mutant: active, nodes: map[uint64]*simNode{}, terms: map[uint64]*simTerm{}}
	if s.cluster, err = sim.NewCluster(sim.Run{Seed: o.Seed, Trace: o.Trace}, w, feature.All...); err != nil {
		t.Fatal(err)
	}
	s.cluster.NewIDs = active == newIDs
	s.cluster.Counts = w.Counts
	err = w.Run(func() {
		w.Found(s, rafttest.NewDisk())
		w.Check(s.cluster.Run(steps))
	})
	return w.Digest(), cmp.Or(s.cluster.Err(), err)
}

// Found implements rafttest.App.
func (s *simulation) Found(db *storage.DB, m rafttest.Members) error {
	s.incarnation = db.Incarnation()
	return errors.Join(s.cluster.Bootstrap(db), db.Commit([]entity.Write{entity.ClusterRow(membership.StateRow, s.membership(m).Text()), membership.AppliedWrite(raft.First)}))
}

// Read implements rafttest.App.
func (s *simulation) Read(db *storage.DB) (raft.EntryID, rafttest.Members, error) {
	r, applied, err := membership.Read(db, db.Incarnation())
	if r == nil {
		return applied, rafttest.Members{}, cmp.Or(err, errors.New("the store is in no cluster"))
	}
	return applied, rafttest.Members{Voters: r.IDs(true), Learners: r.IDs(false)}, nil
}

// Encode implements rafttest.App.
func (s *simulation) Encode(m rafttest.Members) []byte {
	data, _ := (&Entry{Membership: s.membership(m)}).Encode() // Only replies and events can fail to encode.
	return data
}

func (s *simulation) membership(m rafttest.Members) *membership.State {
	r := &membership.State{Cluster: s.incarnation, Contract: entity.Contract, Shards: entity.AllShards}
	for _, id := range m.Voters {
		r.Members = append(r.Members, membership.Member{ID: id, Voter: true})
	}
	for _, id := range m.Learners {
		r.Members = append(r.Members, membership.Member{ID: id})
	}
	return r
}

// Data that any node has sent to a client must never be lost, duplicated, reordered, or shown to a user without access.
func TestSimulatedCluster_BehavesLikeOneServer(t *testing.T) {
	rafttest.Seeds(t, "./actors/cluster/replica", 2, func(o rafttest.Options) error {
		_, err := simulate(t, o, *steps, mutant.None)
		return err
	})
}

func TestSimulatedCluster_IsDeterministic(t *testing.T) {
	const few = 500
	first, err := simulate(t, rafttest.Options{Seed: 1}, few, mutant.None)
	second, again := simulate(t, rafttest.Options{Seed: 1}, few, mutant.None)
	if err = errors.Join(err, again); err != nil || first != second {
		t.Errorf("the traces have the hashes %x and %x (%v), want the same twice", first, second, err)
	}
}

// Package raft tests the mutants of the log itself.
func TestMutants(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const maxSeeds = 200
	for _, id := range []mutant.ID{newIDs, eventsLost, viewAhead, outOfOrder, attachesEarly, forgetsStream} {
		t.Run(string(id), func(t *testing.T) {
			mutanttest.Detect(t, string(id), maxSeeds, func(seed uint64) error {
				_, err := simulate(t, rafttest.Options{Seed: seed}, *steps, id)
				return err
			})
		})
	}
}
