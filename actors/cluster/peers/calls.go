package peers

import (
	"context"
	"errors"
	"slices"
	"sync"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/transport"
)

// OnQuorum calls do concurrently for every live peer. It returns nil as soon as this node and the
// successful peers form a quorum.
func (t *Table) OnQuorum(do func(*Peer) error) error {
	type result struct {
		id  uint64
		err error
	}
	peers := t.All()
	results := make(chan result, len(peers))
	asked := 0
	for _, p := range peers {
		if p.Silence() < gossip.DownTimeout && t.Enter() {
			asked++
			go func() { // Exits at the latest when p.ctx is done.
				defer t.Exit()
				results <- result{p.ID, do(p)}
			}()
		}
	}
	errs := []error{errors.New("failed to replicate to a majority of the cluster")}
	done := map[uint64]bool{t.Transport.ID: true}
	for ; t.Machine.Membership.Load().QuorumMargin(func(id uint64) bool { return done[id] }) < 0; asked-- {
		if asked == 0 {
			return errors.Join(errs...)
		}
		r := <-results
		done[r.id] = r.err == nil
		errs = append(errs, r.err)
	}
	return nil
}

// Probe contacts the given members and returns a predicate that is true for members that are
// running and not shutting down. Heartbeats are not enough, because a stopped node still looks alive for
// gossip.LivenessTimeout.
func (t *Table) Probe(ids []uint64) (present func(id uint64) bool) {
	ctx, cancel := context.WithTimeout(t.Ctx, gossip.LivenessTimeout)
	defer cancel()
	var asking sync.WaitGroup
	answered := make([]bool, len(ids))
	for i, id := range ids {
		if p := t.Get(id); p != nil && p.Alive() {
			asking.Go(func() { answered[i] = t.isRunning(ctx, p.Address()) }) // Exits when ctx is done.
		} else if id == t.Transport.ID {
			answered[i] = t.Stays()
		}
	}
	asking.Wait()
	return func(id uint64) bool {
		i := slices.Index(ids, id)
		return i >= 0 && answered[i]
	}
}

// isRunning reports whether a node answers and is not shutting down.
func (t *Table) isRunning(ctx context.Context, at transport.Address) bool {
	state, err := t.Transport.To(at).Probe(ctx, &clusterpb.Empty{})
	return err == nil && !state.Stopping
}

// RequestFileSync makes a peer fetch the files that it lacks, in the background.
func (t *Table) RequestFileSync(p *Peer) error {
	ctx, cancel := context.WithTimeout(p.Ctx, transport.RPCTimeout)
	defer cancel()
	_, err := t.Transport.To(p.Address()).SyncFiles(ctx, &clusterpb.Empty{})
	return err
}

// notifyMissedObject asks p to sync its files if it missed an object. The peer then reports HasFiles as
// false until the sync is complete.
func (t *Table) notifyMissedObject(p *Peer) {
	if p.Alive() && p.Missed.Swap(false) && transport.Sleep(p.Ctx, ReferenceDelay) && t.RequestFileSync(p) != nil {
		p.Missed.Store(true)
	}
}
