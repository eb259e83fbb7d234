package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
	"google.golang.org/protobuf/proto"

	"kith/actors/pb"
	"kith/gateway/client"
	"kith/loadtest"
)

const (
	// operationPause is a client's pause between requests.
	operationPause = 100 * time.Millisecond
	// requestTimeout is short, so that some sends are retried while their first attempt is still running.
	requestTimeout = time.Second
	// checkTimeout limits Porcupine's search, which normally takes milliseconds.
	checkTimeout = time.Minute
)

var errNotLinearizable = errors.New("the history is not linearizable")

// A history records concurrent HTTP operations on one new conversation. Every node and gateway has one
// client that sends and one that reads. Porcupine's memory is quadratic in the number of operations, so
// a run consists of many short histories.
type history struct {
	token        string
	conversation uint64
	base         uint64 // the seq before the first message
	began        time.Time

	stop       context.CancelFunc
	clients    sync.WaitGroup
	operations [][]porcupine.Operation // by client; each client appends to its own
}

// record creates a conversation and starts the clients. They run until check is called or tb.ctx is done.
func (tb *testbed) record() *history {
	h, all := &history{began: time.Now()}, tb.processes()
	token, err := all[0].Token("historian")
	tb.must(err)
	h.token, h.operations = token, make([][]porcupine.Operation, 2*len(all))
	name, group, first := fmt.Sprint("history-", h.began.UnixNano()), &pb.CreateGroupResponse{}, &pb.SendResponse{}
	tb.await("a new group", func() bool {
		return h.call(tb.ctx, all[0], "Groups.Create", &pb.CreateGroupRequest{RequestId: name, Name: name}, group) == nil
	})
	h.conversation = group.ConversationId
	tb.await("the first message", func() bool { return h.call(tb.ctx, all[0], "Messages.Send", h.request("first"), first) == nil })
	h.base, h.operations[0] = first.Seq-1, []porcupine.Operation{{Input: send("first"), Output: uint64(1), Return: h.now()}}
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
	for count := 0; loadtest.Sleep(ctx, operationPause) == nil; count++ {
		text, resp := fmt.Sprint(n.name, "-", count), &pb.SendResponse{}
		op := porcupine.Operation{ClientId: id, Input: send(text), Call: h.now(), Return: never}
		for ; ctx.Err() == nil; _ = loadtest.Sleep(ctx, operationPause) { // The condition checks ctx.
			if h.call(ctx, n, "Messages.Send", h.request(text), resp) == nil {
				op.Output, op.Return = resp.Seq-h.base, h.now()
				break
			}
		}
		h.operations[id] = append(h.operations[id], op)
	}
}

// keepReading reads the latest messages through n. A failed read has no effect, so it is not recorded.
func (h *history) keepReading(ctx context.Context, id int, n *node) {
	for loadtest.Sleep(ctx, operationPause) == nil {
		call, page := h.now(), &pb.HistoryResponse{}
		if h.call(ctx, n, "Messages.History", &pb.HistoryRequest{ConversationId: h.conversation, Limit: tailLength}, page) != nil {
			continue
		}
		var latest tail
		for _, e := range page.Events {
			if body := (&pb.MessageSent{}); e.Seq > h.base {
				_ = body.UnmarshalVT(e.Body) // The model rejects a message without its text.
				latest = latest.with(message{e.Seq - h.base, body.Content.GetText().GetText()})
			}
		}
		h.operations[id] = append(h.operations[id], porcupine.Operation{ClientId: id, Input: read{}, Output: latest, Call: call, Return: h.now()})
	}
}

func (h *history) request(text string) *pb.SendRequest {
	return &pb.SendRequest{ConversationId: h.conversation, RequestId: text, Content: &pb.Content{Type: &pb.Content_Text{Text: &pb.Text{Text: text}}}}
}

func (h *history) call(ctx context.Context, n *node, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return client.PostProto(ctx, n.HTTP, h.token, method, req, resp)
}

func (h *history) now() int64 { return int64(time.Since(h.began)) }

// check stops the clients, adds their operations to t, and returns an error unless the history is
// linearizable. It writes a visualization of a rejected history to dir.
func (h *history) check(dir string, t *tally) error {
	h.stop()
	h.clients.Wait()
	all := slices.Concat(h.operations...)
	for _, op := range all {
		if op.Input == (read{}) {
			t.reads++
		} else if t.sends++; op.Return == never {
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
