package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"kith.example/actors/pb"
	"kith.example/loadtest"
)

const (
	// operationPause is a client's pause between requests, per replica set, so that the total rate stays constant.
	operationPause = 100 * time.Millisecond
	// extraChats is the number of conversations in a history for each set after the first. Their shards are
	// random, so a set has one in about 94% of the histories.
	extraChats = 3
	// requestTimeout is short, so that some sends are retried while their first attempt is still running.
	requestTimeout = time.Second
	// checkTimeout limits Porcupine's search, which normally takes milliseconds.
	checkTimeout = time.Minute
)

var errNotLinearizable = errors.New("the history is not linearizable")

// A history records concurrent HTTP operations on new conversations. Every node and gateway has one
// client that sends and one that reads. Porcupine's memory is quadratic in the number of operations, so
// a run consists of many short histories.
type history struct {
	httpUser
	chats []*chat
	began time.Time
	pause time.Duration // between a client's requests

	stop    context.CancelFunc
	clients sync.WaitGroup
}

// A chat is the part of a history that concerns one conversation.
type chat struct {
	id         uint64
	base       uint64                  // the seq before the first message
	operations [][]porcupine.Operation // by client; each client appends to its own
}

// record creates the conversations and starts the clients. They run until check is called or tb.ctx is done.
func (tb *testbed) record() *history {
	all := tb.processes()
	sets := len(tb.nodes) / nodeCount
	h := &history{httpUser: tb.newUser("historian"), began: time.Now(), pause: operationPause * time.Duration(sets)}
	for range 1 + extraChats*(sets-1) {
		id, seq := h.createGroup()
		c := &chat{id, seq - 1, make([][]porcupine.Operation, 2*len(all))}
		c.operations[0] = []porcupine.Operation{{Input: send(firstText), Output: uint64(1), Return: h.now()}}
		h.chats = append(h.chats, c)
	}
	var ctx context.Context
	ctx, h.stop = context.WithCancel(tb.ctx)
	for i, n := range all {
		h.clients.Go(func() { h.keepSending(ctx, 2*i, n) })
		h.clients.Go(func() { h.keepReading(ctx, 2*i+1, n) })
	}
	return h
}

// keepSending sends messages through n. A send with an unknown outcome stays open, and is retried with the
// same request ID. Starting a new send instead would leave too many open operations to check.
func (h *history) keepSending(ctx context.Context, id int, n *node) {
	for count := 0; loadtest.Sleep(ctx, h.pause) == nil; count++ {
		c := h.randomChat()
		text := fmt.Sprint(n.name, "-", count)
		resp := &pb.SendResponse{}
		op := porcupine.Operation{ClientId: id, Input: send(text), Call: h.now(), Return: never}
		for ; ctx.Err() == nil; _ = loadtest.Sleep(ctx, h.pause) { // The condition checks ctx.
			if h.call(ctx, n, "Messages.Send", sendRequest(c.id, text), resp) == nil {
				op.Output = resp.Seq - c.base
				op.Return = h.now()
				break
			}
		}
		c.operations[id] = append(c.operations[id], op)
	}
}

// keepReading reads the latest messages through n. A failed read has no effect, so it is not recorded.
func (h *history) keepReading(ctx context.Context, id int, n *node) {
	for loadtest.Sleep(ctx, h.pause) == nil {
		c := h.randomChat()
		call := h.now()
		page := &pb.HistoryResponse{}
		if h.call(ctx, n, "Messages.History", &pb.HistoryRequest{ConversationId: c.id, Limit: tailLength}, page) != nil {
			continue
		}
		var latest tail
		for _, e := range page.Events {
			if body := (&pb.MessageSent{}); e.Seq > c.base {
				_ = body.UnmarshalVT(e.Body) // The model rejects a message without its text.
				latest = latest.with(message{e.Seq - c.base, body.Content.GetText().GetText()})
			}
		}
		c.operations[id] = append(c.operations[id], porcupine.Operation{ClientId: id, Input: read{}, Output: latest, Call: call, Return: h.now()})
	}
}

func (h *history) randomChat() *chat { return h.chats[rand.N(len(h.chats))] }

func (h *history) now() int64 { return int64(time.Since(h.began)) }

// check stops the clients, adds their operations to t, and returns an error unless the history is
// linearizable. It writes a visualization of a rejected history to dir.
func (h *history) check(dir string, t *tally) error {
	h.stop()
	h.clients.Wait()
	for _, c := range h.chats {
		if err := c.check(dir, t); err != nil {
			return err
		}
	}
	return nil
}

func (c *chat) check(dir string, t *tally) error {
	all := slices.Concat(c.operations...)
	for _, op := range all {
		if op.Input == (read{}) {
			t.reads++
			continue
		}
		t.sends++
		if op.Return == never {
			t.unknown++
		}
	}
	switch verdict, info := porcupine.CheckOperationsVerbose(logModel, all, checkTimeout); verdict {
	case porcupine.Illegal:
		file := filepath.Join(dir, "history.html")
		return errors.Join(fmt.Errorf("%w; see %s", errNotLinearizable, file), porcupine.VisualizePath(logModel, info, file))
	case porcupine.Unknown:
		return fmt.Errorf("could not check %d operations within %v", len(all), checkTimeout)
	}
	t.histories++
	return nil
}
