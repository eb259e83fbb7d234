package kith

import (
	"cmp"
	"context"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/e2ee/enginepb"
)

// engineMethodPrefix starts the names of the methods that run on the device.
const engineMethodPrefix = "Engine."

// An engineUser is the side of a host that has the network and the app.
type engineUser interface {
	// serveCall and serveTransfer run concurrently.
	serveCall(ctx context.Context, call *enginepb.Call) (response []byte, err error)
	serveTransfer(ctx context.Context, t *enginepb.Transfer, path string) error
	// applyOutput handles an event, a state, a chat or an error. It must not wait for the engine.
	applyOutput(h *engineHost, output *enginepb.Output)
}

// An engineHost runs the encryption engine, and does its I/O. See sdk/engine/README.md.
type engineHost struct {
	user engineUser
	now  func() time.Time
	ctx  context.Context // canceled to stop the host
	stop context.CancelFunc
	jobs sync.WaitGroup // the loop, and the calls and transfers that it has started

	opened  chan struct{} // closed once failure is final
	failure error         // why the engine is unusable
	closed  chan struct{} // closed once the store is
	wake    trigger

	mu      sync.Mutex // guards the fields below
	inputs  []*enginepb.Input
	lastID  uint64
	waiting map[uint64]chan *enginepb.Reply
}

func newEngineHost(ctx context.Context, user engineUser, now func() time.Time) *engineHost {
	h := &engineHost{
		user:    user,
		now:     now,
		opened:  make(chan struct{}),
		closed:  make(chan struct{}),
		wake:    newTrigger(),
		waiting: map[uint64]chan *enginepb.Reply{},
	}
	h.ctx, h.stop = context.WithCancel(ctx)
	return h
}

// start opens the store and the engine in the background. It calls done with the result, before it serves any request.
func (h *engineHost) start(newEngine func() Engine, openStore func() (*engineStore, error), open *enginepb.Open, done func(error)) {
	h.jobs.Go(func() {
		store, err := openStore()
		if err == nil {
			h.jobs.Go(func() { h.run(newEngine(), store) })
			_, err = h.exchange(h.ctx, func(id uint64) *enginepb.Input {
				open.Id = id
				return &enginepb.Input{Type: &enginepb.Input_Open{Open: open}}
			})
		} else {
			close(h.closed)
		}
		h.failure = err
		done(err)
		close(h.opened)
	})
}

// awaitOpen returns nil once the engine can serve requests.
func (h *engineHost) awaitOpen(ctx context.Context) error {
	select {
	case <-h.opened:
		return h.failure
	case <-ctx.Done():
		return ctx.Err()
	}
}

// request passes a call to the engine. If pass is true, the server must get the request instead.
func (h *engineHost) request(ctx context.Context, method string, req, resp proto.Message) (pass bool, err error) {
	if err := h.awaitOpen(ctx); err != nil {
		return false, err
	}
	body, err := proto.Marshal(req)
	if err != nil {
		return false, newError(CodeInvalid, "%w", err)
	}
	reply, err := h.exchange(ctx, func(id uint64) *enginepb.Input {
		request := &enginepb.Request{Id: id, Method: method, Body: body, ConversationIds: chatsOf(req)}
		return &enginepb.Input{Type: &enginepb.Input_Request{Request: request}}
	})
	if err != nil || reply.Pass {
		return err == nil, err
	}
	if err := proto.Unmarshal(reply.Body, resp); err != nil {
		return false, newError(CodeInternal, "decode the reply of %s: %w", method, err)
	}
	return false, nil
}

// chatsOf returns the chats that a request names.
func chatsOf(req proto.Message) (ids []uint64) {
	if r, ok := req.(interface{ GetConversationId() uint64 }); ok && r.GetConversationId() != 0 {
		ids = append(ids, r.GetConversationId())
	}
	if r, ok := req.(interface{ GetToConversationId() uint64 }); ok && r.GetToConversationId() != 0 {
		ids = append(ids, r.GetToConversationId())
	}
	return ids
}

// exchange sends an input with a new ID, and waits for the reply.
func (h *engineHost) exchange(ctx context.Context, input func(id uint64) *enginepb.Input) (*enginepb.Reply, error) {
	replies := make(chan *enginepb.Reply, 1)
	h.mu.Lock()
	h.lastID++
	id := h.lastID
	h.waiting[id] = replies
	h.mu.Unlock()
	defer h.takeWaiter(id)
	h.send(input(id))
	select {
	case reply := <-replies:
		if reply.Error != nil {
			return nil, errorOfFailure(reply.Error)
		}
		return reply, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-h.ctx.Done():
		return nil, newError(CodeOffline, "the encryption engine has stopped")
	}
}

func (h *engineHost) takeWaiter(id uint64) chan *enginepb.Reply {
	h.mu.Lock()
	defer h.mu.Unlock()
	replies := h.waiting[id]
	delete(h.waiting, id)
	return replies
}

// send queues an input. It does not block.
func (h *engineHost) send(input *enginepb.Input) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.inputs = append(h.inputs, input)
	h.wake.fire()
}

// nextInput returns nil if the queue is empty.
func (h *engineHost) nextInput() *enginepb.Input {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.inputs) == 0 {
		return nil
	}
	input := h.inputs[0]
	h.inputs[0] = nil
	h.inputs = h.inputs[1:]
	return input
}

// run is the only goroutine that uses the engine and its rows.
func (h *engineHost) run(engine Engine, store *engineStore) {
	defer close(h.closed)
	defer store.close()
	defer engine.Close()
	var tick <-chan time.Time
	for h.ctx.Err() == nil {
		input := h.nextInput()
		if input == nil {
			select {
			case <-h.wake:
			case <-h.ctx.Done():
			case <-tick:
				h.send(&enginepb.Input{})
			}
			continue
		}
		input.Now = h.now().UnixMilli()
		outputs := engine.Exchange(input)
		for _, output := range outputs.Outputs {
			h.handle(output, store)
		}
		tick = nil
		if outputs.WakeAt != 0 {
			tick = time.After(time.UnixMilli(outputs.WakeAt).Sub(h.now()))
		}
	}
}

func (h *engineHost) handle(output *enginepb.Output, store *engineStore) {
	answer := &enginepb.Answer{Id: output.Id}
	var err error
	switch o := output.Type.(type) {
	case *enginepb.Output_Call:
		h.jobs.Go(func() {
			answer.Body, err = h.user.serveCall(h.ctx, o.Call)
			h.answer(answer, err)
		})
		return
	case *enginepb.Output_Transfer:
		h.jobs.Go(func() { h.answer(answer, h.user.serveTransfer(h.ctx, o.Transfer, store.path(o.Transfer.Name))) })
		return
	case *enginepb.Output_Read:
		answer.Rows, err = store.read(o.Read.Prefix)
	case *enginepb.Output_Write:
		err = store.write(o.Write.Rows)
	case *enginepb.Output_File:
		err = store.operate(o.File, answer)
	case *enginepb.Output_Reply:
		if replies := h.takeWaiter(o.Reply.Id); replies != nil {
			replies <- o.Reply
		}
	default:
		h.user.applyOutput(h, output)
	}
	h.answer(answer, err)
}

func (h *engineHost) answer(answer *enginepb.Answer, err error) {
	if answer.Id == 0 {
		return
	}
	if err != nil {
		e := toError(err)
		answer.Error = &enginepb.Failure{Code: string(e.Code), Reason: e.Reason, Message: e.Message, Params: e.Params}
	}
	h.send(&enginepb.Input{Type: &enginepb.Input_Answer{Answer: answer}})
}

func errorOfFailure(f *enginepb.Failure) *Error {
	e := newError(Code(f.Code), "%s", cmp.Or(f.Message, f.Reason))
	e.Reason = f.Reason
	e.Params = f.Params
	return e
}
