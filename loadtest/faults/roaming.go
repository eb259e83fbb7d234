package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/workgroup"
)

const (
	// maxStay is the longest time that a roamer stays on one process. It is much shorter than a long fault.
	maxStay = 1500 * time.Millisecond
	// roamerWriteEvery is the pause between the messages to a roamer's groups.
	roamerWriteEvery = 100 * time.Millisecond
)

// A roamer is a device with groups in all replica sets, which keeps moving to a random node or gateway, even during
// a partition. It checks that it receives each group's events exactly once and in order.
type roamer struct {
	httpUser
	groups    []uint64
	processes []*node
	stop      func() // waits for the goroutines

	mu        sync.Mutex                 // guards the fields below
	positions map[string]client.Position // by channel
	moves     int                        // identifies the current connection
	events    int
	err       error
}

// startRoamer must be called after the last split.
func (tb *testbed) startRoamer() *roamer {
	r := &roamer{httpUser: tb.newUser("roamer"), processes: tb.processes(), positions: map[string]client.Position{}}
	for range chatsPerSet * *setCount / 2 {
		group, _ := r.createGroup()
		r.groups = append(r.groups, group)
	}
	ctx, cancel := context.WithCancel(tb.ctx)
	var running sync.WaitGroup
	r.stop = func() {
		cancel()
		running.Wait()
	}
	running.Go(func() {
		for ctx.Err() == nil {
			r.visit(ctx, r.randomProcess())
		}
	})
	running.Go(func() {
		for n := 0; workgroup.Sleep(ctx, roamerWriteEvery); n++ {
			running.Go(func() {
				req := sendRequest(r.groups[n%len(r.groups)], fmt.Sprint("roaming-", n))
				_ = r.call(ctx, r.randomProcess(), "Messages.Send", req, &pb.SendResponse{}) // Only stored messages are checked.
			})
		}
	})
	return r
}

// randomProcess does not use the testbed's generator, which must yield the same faults for a seed.
func (r *roamer) randomProcess() *node { return r.processes[rand.N(len(r.processes))] }

// visit connects to a process with the positions so far, and stays for a random time.
func (r *roamer) visit(ctx context.Context, n *node) {
	r.mu.Lock()
	r.moves++
	move := r.moves
	known := maps.Clone(r.positions)
	r.mu.Unlock()
	dialing, cancel := context.WithTimeout(ctx, maxStay)
	defer cancel()
	c, err := client.Dial(dialing, client.Config{
		URL: n.URL, Token: r.token, Known: known,
		Event: func(channel string, e *pb.Event) { r.receive(move, n, channel, e.Seq) },
	})
	if err != nil {
		workgroup.Sleep(ctx, roamerWriteEvery)
		return
	}
	defer c.Close()
	r.addChannels(c.Positions())
	workgroup.Sleep(ctx, rand.N(maxStay))
}

func (r *roamer) addChannels(all map[string]client.Position) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for channel, at := range all {
		if r.positions[channel].Epoch == "" {
			at.Seq = max(at.Seq, r.positions[channel].Seq)
			r.positions[channel] = at
		}
	}
}

func (r *roamer) receive(move int, from *node, channel string, seq uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if move != r.moves { // The next connection did not get this position.
		return
	}
	at := r.positions[channel]
	if at.Epoch != "" && seq != at.Seq+1 {
		r.err = cmp.Or(r.err, fmt.Errorf("a device that moved to %s received event %d of %s after %d", from.name, seq, channel, at.Seq))
	}
	at.Seq = seq
	r.positions[channel] = at
	r.events++
}

// check writes to each group, and waits until the device has received those messages.
func (r *roamer) check() {
	for _, group := range r.groups {
		sent := &pb.SendResponse{}
		r.mustCall("Messages.Send", sendRequest(group, fmt.Sprint("check-", time.Now().UnixNano())), sent)
		defer r.testbed.await(fmt.Sprint("the moving device to receive a message of conversation ", group), func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.testbed.must(r.err)
			return r.positions[fmt.Sprint("c:", group)].Seq >= sent.Seq
		})
	}
}
