package httpapi

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"syscall"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// blockCalls makes calls wait until the test lets them continue.
func (fx *fixture) blockCalls() (asked chan func(entity.Result)) {
	asked = make(chan func(entity.Result), 1)
	fx.node.answers(func(_ *entity.Call, done func(entity.Result)) { asked <- done })
	return asked
}

// send sends a request from another goroutine, and returns its response or error.
func send(r *http.Request) (answer chan any) {
	answer = make(chan any, 1)
	go func() {
		resp, err := (&http.Client{Transport: &http.Transport{}}).Do(r)
		if err != nil {
			answer <- err
			return
		}
		_, err = io.Copy(io.Discard, resp.Body)
		if err = errors.Join(err, resp.Body.Close()); err != nil {
			answer <- err
			return
		}
		answer <- resp
	}()
	return answer
}

func TestShutdown_FinishesRequests(t *testing.T) {
	fx := start(t, nil)
	asked := fx.blockCalls()
	answer := send(fx.request(t, "Messages.Send", hello))
	done := <-asked
	ended := make(chan error, 1)
	go func() { ended <- fx.server.Shutdown(context.Background()) }()
	for { // Wait until the server stops accepting connections.
		c, err := net.Dial("tcp", fx.addr)
		if err != nil {
			break
		}
		_ = c.Close() // The test only checks that dialing works.
	}
	done(entity.Result{Reply: &pb.SendResponse{Seq: 1}})
	if err := <-ended; err != nil {
		t.Errorf("Shutdown = %v, want nil", err)
	}
	resp, ok := (<-answer).(*http.Response)
	if !ok || resp.StatusCode != http.StatusOK || !resp.Close {
		t.Errorf("answer = %+v, want 200 and the connection's end", resp)
	}
}

func TestShutdown_TimesOut(t *testing.T) {
	fx := start(t, nil)
	asked := fx.blockCalls()
	answer := send(fx.request(t, "Messages.Send", hello))
	done := <-asked
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	if err := fx.server.Shutdown(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Shutdown = %v, want the deadline's error", err)
	}
	if err, ok := (<-answer).(error); !ok {
		t.Errorf("answer = %v, want a connection that was cut", err)
	}
	// The client is gone, so this result only releases the waiting goroutine.
	done(entity.Result{Reply: &pb.SendResponse{Seq: 1}})
}

func TestShutdown_PreventsServe(t *testing.T) {
	fx := prepare(t, nil)
	if err := fx.server.Shutdown(context.Background()); err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := fx.server.Serve(ln); err != nil {
		t.Errorf("Serve = %v, want nil", err)
	}
	if _, err := net.Dial("tcp", ln.Addr().String()); err == nil {
		t.Error("the listener is open")
	}
}

// failingListener is a listener that returns the given errors.
type failingListener struct {
	net.Listener
	errs []error
}

func (s *failingListener) Accept() (net.Conn, error) {
	if len(s.errs) == 0 {
		return s.Listener.Accept()
	}
	err := s.errs[0]
	s.errs = s.errs[1:]
	return nil, err
}

func TestListener_SurvivesDescriptorExhaustion(t *testing.T) {
	t.Parallel()
	fx := prepare(t, nil)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	full := &net.OpError{Op: "accept", Err: syscall.EMFILE}
	go func() { fx.served <- fx.server.Serve(&failingListener{ln, []error{full, full}}) }()
	fx.addr = ln.Addr().String()
	get(t, fx.dial(t), "Connection: close\r\n")
	if err := errors.Join(fx.server.Shutdown(context.Background()), <-fx.served); err != nil {
		t.Error(err)
	}
}

func TestListener_ReturnsFatalError(t *testing.T) {
	t.Parallel()
	fx := prepare(t, nil)
	broken := errors.New("the network is gone")
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := fx.server.Serve(&failingListener{ln, []error{broken}}); !errors.Is(err, broken) {
		t.Errorf("Serve = %v, want %v", err, broken)
	}
	if err := ln.Close(); err != nil {
		t.Error(err)
	}
}
