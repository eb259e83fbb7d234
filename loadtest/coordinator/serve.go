package coordinator

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	"kith/loadtest/exit"
)

// Serve is a worker. It answers one question after the other until its input ends, which also ends the context of an answer.
func Serve[Q, A any](ctx context.Context, in io.Reader, out io.Writer, now func() time.Time, answer func(context.Context, Q) (A, error)) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	var saying sync.Mutex
	say := func(l workerMessage) {
		saying.Lock()
		defer saying.Unlock()
		if l.Protocol, l.Now = protocol, now(); json.NewEncoder(out).Encode(l) != nil {
			end() // The leader is gone.
		}
	}
	go func() { // Until the end.
		for ; ctx.Err() == nil; time.Sleep(heartbeatInterval) {
			say(workerMessage{Heartbeat: true})
		}
	}()
	questions := make(chan []byte, 1) // A leader asks one at a time.
	go func() {                       // Until the input ends.
		defer close(questions)
		defer end()
		for lines := scan(in); lines.Scan(); {
			questions <- append([]byte{}, lines.Bytes()...)
		}
	}()
	for text := range questions {
		var question *Q
		if err := json.Unmarshal(text, &question); err != nil {
			return fmt.Errorf("read a question of the process that leads the load: %w", err)
		}
		say(reply(ctx, question, answer))
	}
	return nil
}

// reply answers a question. Without one, the leader wants only the time.
func reply[Q, A any](ctx context.Context, question *Q, answer func(context.Context, Q) (A, error)) (l workerMessage) {
	if question == nil {
		return l
	}
	a, err := answer(ctx, *question)
	if err == nil {
		l.Answer, err = json.Marshal(a)
	}
	if err != nil {
		l.Code, l.Error = exit.Of(err), err.Error()
	}
	return l
}
