package aiapi

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"kith.example/gateway/httpapi"
)

// eventStream is the body of a response with server-sent events. It has no buffer, so a model is read only as fast as the client reads.
type eventStream struct {
	conn    httpapi.Conn
	timeout time.Duration // for each write
	cancel  context.CancelCauseFunc
	unwatch func()
	r       *io.PipeReader
	w       *io.PipeWriter
	streams atomic.Bool
	begun   chan struct{} // closed before the first event
	done    chan struct{} // closed when the handler has finished
	read    bool          // Read was called

	stopKeepAlive func() // nil unless keepAlive was called
}

func (es *eventStream) send(event any) error {
	data, err := json.Marshal(event)
	if err != nil {
		return err
	}
	return es.write("data: ", data)
}

// keepAlive writes a comment at each interval until finish is called.
func (es *eventStream) keepAlive(interval time.Duration) {
	stop := make(chan struct{})
	es.stopKeepAlive = func() { stop <- struct{}{} } // Unbuffered, so it waits for a write in progress.
	go func() {
		for tick := time.Tick(interval); ; {
			select {
			case <-stop:
				return
			case <-tick:
				_ = es.write(": keep-alive", nil) // If the client has disconnected, the request is already canceled.
			}
		}
	}()
}

// write sends one event or comment, and starts the response if necessary. It is safe for concurrent use.
func (es *eventStream) write(prefix string, data []byte) error {
	if !es.streams.Swap(true) {
		close(es.begun)
	}
	_, err := es.w.Write(slices.Concat([]byte(prefix), data, []byte("\n\n")))
	return err
}

// finish closes the stream. If streaming has started, it first sends [DONE] on success or an error event
// on failure.
func (es *eventStream) finish(p *httpapi.Problem) {
	if es.stopKeepAlive != nil {
		es.stopKeepAlive()
	}
	if es.streams.Load() {
		last := []byte("[DONE]")
		if p != nil {
			last = encodeError(p)
		}
		_ = es.write("data: ", last) // Fails only if the client has disconnected.
	}
	_ = es.w.Close() // Closing a pipe never fails.
}

// Read implements io.Reader.
func (es *eventStream) Read(to []byte) (int, error) {
	if !es.read {
		es.read = true
		es.conn.MarkBusy() // The connection was marked idle when the handler returned.
	}
	n, err := es.r.Read(to)
	return n, cmp.Or(es.conn.SetWriteDeadline(time.Now().Add(es.timeout)), err)
}

// Close implements io.Closer. The server calls it when the response has ended, or cannot be written.
func (es *eventStream) Close() error {
	es.stop()
	es.conn.MarkIdle()
	return es.conn.SetWriteDeadline(time.Now().Add(es.timeout))
}

// stop cancels the request and waits for its handler to return.
func (es *eventStream) stop() {
	es.cancel(errClientClosed)
	_ = es.r.CloseWithError(errClientClosed) // Closing a pipe never fails.
	<-es.done
	es.unwatch()
}
