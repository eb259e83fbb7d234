package coordinator

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	"kith.example/loadtest/exit"
)

// Serve runs the worker side of the protocol. It handles requests one at a time until EOF, which also
// cancels the request in progress.
func Serve[Q, A any](ctx context.Context, in io.Reader, out io.Writer, now func() time.Time, answer func(context.Context, Q) (A, error)) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	var saying sync.Mutex
	say := func(l workerMessage) {
		saying.Lock()
		defer saying.Unlock()
		l.Protocol = protocol
		l.Now = now()
		if json.NewEncoder(out).Encode(l) != nil {
			end() // The leader is gone.
		}
	}
	go func() {
		for ; ctx.Err() == nil; time.Sleep(heartbeatInterval) {
			say(workerMessage{Heartbeat: true})
		}
	}()
	questions := make(chan []byte, 1) // The leader sends one request at a time.
	go func() {
		defer close(questions)
		defer end()
		for lines := scan(in); lines.Scan(); {
			questions <- append([]byte{}, lines.Bytes()...)
		}
	}()
	for text := range questions {
		var question *Q
		if err := json.Unmarshal(text, &question); err != nil {
			return fmt.Errorf("decode request from the leader: %w", err)
		}
		say(reply(ctx, question, answer))
	}
	return nil
}

// reply handles one request. A nil request is a clock check.
func reply[Q, A any](ctx context.Context, question *Q, answer func(context.Context, Q) (A, error)) (l workerMessage) {
	if question == nil {
		return l
	}
	a, err := answer(ctx, *question)
	if err == nil {
		l.Answer, err = json.Marshal(a)
	}
	if err != nil {
		l.Code = exit.Of(err)
		l.Error = err.Error()
	}
	return l
}
