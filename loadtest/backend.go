package loadtest

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/simclient"
)

const (
	// BackendConnections is the number of concurrent HTTP requests of the simulated backend.
	BackendConnections = 16
	// maxBackendQueue limits the calls that wait for one connection.
	maxBackendQueue = 4096
	// backendKeyGrace is how long the backend's key outlives the planned run, to cover the setup. The key expires even
	// if the load generator is killed.
	backendKeyGrace = 24 * time.Hour
)

// A backend simulates an app's backend, which calls the HTTP API as the tenant.
type backend struct {
	pool    *connPool
	node    *Server
	keyName string
	key     string
	queues  [BackendConnections]chan backendCall
	cancel  context.CancelFunc
	calling sync.WaitGroup

	pending int // calls without a result; used only on the event loop
}

// A backendCall is a request that waits for a connection.
type backendCall struct {
	method string
	req    proto.Message
	resp   proto.Message
	done   func() error // runs on the event loop once resp is set
}

// startBackend creates a temporary server key. The caller must call close.
func (pop *population) startBackend(ctx context.Context) error {
	b := &backend{pool: pop.pool, node: pop.server, keyName: "kith-load-" + pop.rules.Run}
	if b.node.Backends != nil { // A gateway cannot create keys.
		b.node = b.node.Backends[0]
	}
	if b.node.Internal == "" {
		return exit.Errorf(exit.Usage, "--backend-messages and --backend-chats need --internal, to create a temporary server key")
	}
	var err error
	ttl := pop.plan.Warmup + pop.plan.Duration + backendKeyGrace
	if b.key, err = b.node.createKey(ctx, b.keyName, ttl, "system", "moderate"); err != nil {
		return err
	}
	ctx, b.cancel = context.WithCancel(ctx)
	for i := range b.queues {
		b.queues[i] = make(chan backendCall, maxBackendQueue)
		b.calling.Go(func() { b.serve(ctx, b.queues[i]) })
	}
	pop.backend = b
	return nil
}

// closeBackend stops the backend, if there is one, and revokes its key. Call it before closing the pool. pop may be nil.
func (pop *population) closeBackend(ctx context.Context) {
	if pop == nil || pop.backend == nil {
		return
	}
	b := pop.backend
	b.cancel()
	b.calling.Wait()
	_ = b.node.revokeKey(context.WithoutCancel(ctx), b.keyName) // If the server is down, the key expires by itself.
}

// serve makes the calls in queue, one at a time.
func (b *backend) serve(ctx context.Context, queue <-chan backendCall) {
	for {
		select {
		case <-ctx.Done():
			return
		case call := <-queue:
			if err := b.call(ctx, call); err != nil && ctx.Err() == nil {
				b.pool.fail(err)
				return
			}
		}
	}
}

func (b *backend) call(ctx context.Context, call backendCall) error {
	if err := client.PostProto(ctx, b.node.HTTP, b.key, call.method, call.req, call.resp); err != nil {
		code := exit.Server
		if _, rejected := errors.AsType[*client.Error](err); rejected {
			code = exit.Refused
		}
		return exit.Errorf(code, "the backend's call of %s failed: %w", call.method, err)
	}
	return b.pool.do(ctx, func() {
		b.pending--
		if err := call.done(); err != nil {
			b.pool.fail(err)
		}
	})
}

// enqueue queues a call. Calls with the same order run one after another.
func (b *backend) enqueue(order int, call backendCall) {
	select {
	case b.queues[order%len(b.queues)] <- call:
		b.pending++
	default:
		b.pool.fail(exit.Errorf(exit.Missed, "the server is too slow for this rate: %d backend calls are waiting", b.pending))
	}
}

// backendMessageTask returns a task that sends a system message to the conversation of a random member.
func (a *activity) backendMessageTask(rate float64, members []*simclient.User) periodicTask {
	return periodicTask{rate: rate, do: func(due int64) {
		c := members[a.rng.IntN(len(members))].Conversation()
		sender := c.Checker.Backend()
		if !c.Checker.GrowWindow(sender) {
			a.pool.fail(exit.Errorf(exit.Missed, "the server is too slow for this rate: too many backend messages are undelivered"))
			return
		}
		text := c.NewText()
		n := c.Checker.Send(sender, text, due)
		req := &pb.SendRequest{ConversationId: c.ID(), RequestId: c.RequestID("backend", n), Content: pb.TextContent(string(text))}
		resp := &pb.SendResponse{}
		a.backend.enqueue(c.Number(), backendCall{"Messages.Send", req, resp, func() error {
			c.Checker.Acked(sender, n, resp.Seq)
			simclient.Record(a.backendAcks, a.pool.now()-due)
			return nil
		}})
	}}
}

// backendChatTask returns a task that creates a group with the members of a random conversation.
func (a *activity) backendChatTask() periodicTask {
	times := a.histogramFor("create_", "chat creation latency")
	created := 0
	return periodicTask{rate: a.plan.BackendChats * float64(a.plan.Rate), do: func(due int64) {
		created++
		req := &pb.CreateGroupRequest{RequestId: a.rules.Run + "-" + strconv.Itoa(created), Name: "load " + a.rules.Run}
		for _, member := range a.all[a.rng.IntN(len(a.all))].Users {
			req.UserIds = append(req.UserIds, member.Name)
		}
		resp := &pb.CreateGroupResponse{}
		a.backend.enqueue(created, backendCall{"Groups.Create", req, resp, func() error {
			simclient.Record(times, a.pool.now()-due)
			if len(resp.UserIds) != len(req.UserIds) {
				return fmt.Errorf("the backend's new group %d has %d of its %d members", resp.ConversationId, len(resp.UserIds), len(req.UserIds))
			}
			return nil
		}})
	}}
}
