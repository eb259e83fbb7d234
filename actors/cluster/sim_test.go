package cluster

import (
	"cmp"
	"errors"
	"flag"
	"testing"

	"kith/actors/cluster/raft"
	"kith/actors/cluster/raft/rafttest"
	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/sim"
	"kith/storage"
)

var steps = flag.Int("steps", 3000, "how much happens in one simulation")

// A simulation is a cluster in one thread: the calls and the oracle of package sim, on the faults of package rafttest.
type simulation struct {
	cluster     *sim.Cluster
	bug         bug
	incarnation uint64
	nodes       map[uint64]*simNode // the last life of each
	terms       map[uint64]*simTerm
}

// A bug is a deliberate mistake around the log, which the simulation must find.
type bug uint8

const (
	noBug         bug = iota
	newIDs            // clients repeat calls with other request ids
	untold            // sessions do not hear what an earlier leader has committed and not told
	viewAhead         // the leader's store has a group before the log has
	outOfOrder        // open commands are sent again in another order
	attachesEarly     // they are sent again before the entries that answer them are passed on
	forgetsStream     // the leader takes a new stream while commands of the earlier one are on their way
)

func simulate(t *testing.T, o rafttest.Options, steps int, planted bug) (digest uint64, err error) {
	w := rafttest.New(t, o)
	s := &simulation{bug: planted, nodes: map[uint64]*simNode{}, terms: map[uint64]*simTerm{}}
	if s.cluster, err = sim.NewCluster(sim.Run{Seed: o.Seed, Trace: o.Trace}, w, feature.All...); err != nil {
		t.Fatal(err)
	}
	s.cluster.NewIDs, s.cluster.Counts = planted == newIDs, w.Counts
	err = w.Run(func() {
		w.Found(s, rafttest.NewDisk())
		w.Check(s.cluster.Run(steps))
	})
	return w.Digest(), cmp.Or(s.cluster.Err(), err)
}

// Found implements rafttest.App.
func (s *simulation) Found(db *storage.DB, m rafttest.Members) error {
	s.incarnation = db.Incarnation()
	return errors.Join(s.cluster.Found(db), db.Commit([]entity.Write{entity.ClusterRow(rosterRow, s.roster(m).text()), placeRow(raft.First)}))
}

// Read implements rafttest.App.
func (s *simulation) Read(db *storage.DB) (raft.Place, rafttest.Members, error) {
	r, applied, err := readRoster(db, db.Incarnation())
	if r == nil {
		return applied, rafttest.Members{}, cmp.Or(err, errors.New("the store is in no cluster"))
	}
	return applied, rafttest.Members{Voters: r.ids(true), Learners: r.ids(false)}, nil
}

// Encode implements rafttest.App.
func (s *simulation) Encode(m rafttest.Members) []byte {
	data, _ := (&entry{roster: s.roster(m)}).encode() // Only replies and events can fail.
	return data
}

func (s *simulation) roster(m rafttest.Members) *roster {
	r := &roster{Cluster: s.incarnation, Contract: entity.Contract}
	for _, id := range m.Voters {
		r.Members = append(r.Members, member{ID: id, Voter: true})
	}
	for _, id := range m.Learners {
		r.Members = append(r.Members, member{ID: id})
	}
	return r
}

// Nothing that was sent to anybody by any node may be lost, doubled, reordered, or shown to people who may not see it.
func TestSimulatedClustersAreLikeOneServer(t *testing.T) {
	rafttest.Seeds(t, "./actors/cluster", 2, func(o rafttest.Options) error {
		_, err := simulate(t, o, *steps, noBug)
		return err
	})
}

func TestSimulatedClustersRepeatWithTheirSeed(t *testing.T) {
	const few = 500
	first, err := simulate(t, rafttest.Options{Seed: 1}, few, noBug)
	second, again := simulate(t, rafttest.Options{Seed: 1}, few, noBug)
	if err = errors.Join(err, again); err != nil || first != second {
		t.Errorf("the traces have the hashes %x and %x (%v), want the same twice", first, second, err)
	}
}

// The bugs of the log itself are planted in package raft.
func TestSimulatedBugsAreFound(t *testing.T) {
	for _, c := range []struct {
		name string
		bug
	}{
		{"retries with new ids", newIDs},
		{"the last leader's events are not told", untold},
		{"view ahead of the log", viewAhead},
		{"commands out of order", outOfOrder},
		{"sent again too early", attachesEarly},
		{"the earlier stream is forgotten", forgetsStream},
	} {
		t.Run(c.name, func(t *testing.T) {
			rafttest.Find(t, 1, func(seed uint64) error {
				_, err := simulate(t, rafttest.Options{Seed: seed}, *steps, c.bug)
				return err
			})
		})
	}
}
