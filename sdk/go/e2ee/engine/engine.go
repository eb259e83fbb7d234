// Package engine is the end-to-end encryption of Kith's native SDKs. It is a filter between an SDK and its connection,
// and does no I/O: it takes one input at a time, and returns what the SDK must do. See sdk/engine/README.md.
//
// Apps do not use this package. They turn encryption on with an option of their SDK.
package engine

import (
	"bytes"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"

	"google.golang.org/protobuf/proto"

	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
	"kith.example/sdk/go/e2ee/internal/kithjson"
)

// deviceLock is held by the task that may change the device.
const deviceLock = "device"

var errNotOpen = &device.Error{Code: "storage", Reason: "store_not_open", Message: "the encryption store is not open"}

// An Engine is one device of one user. It is not safe for concurrent use.
type Engine struct {
	tasks   *scheduler
	outputs []*pb.Output
	pending map[uint64]*pendingOutput
	lastID  uint64
	now     int64
	isJSON  bool

	config *device.Config // nil until the store has opened
	device *device.Device // nil until then, and replaced after a failure

	background
	published publishedState
	receipts  overtakingReceipts
}

// New returns an engine that waits for its `open` input.
func New() *Engine {
	return &Engine{tasks: newScheduler(), pending: map[uint64]*pendingOutput{}, receipts: overtakingReceipts{}}
}

// Close frees the engine. Work that was not stored is dropped, as in a crash.
func (e *Engine) Close() { e.tasks.stop() }

// Exchange takes one input, and returns the outputs that it causes. It does not wait for I/O.
func (e *Engine) Exchange(in *pb.Input) *pb.Outputs {
	if e.tasks.isStopped {
		return &pb.Outputs{}
	}
	e.now = in.GetNow()
	switch in := in.GetType().(type) {
	case *pb.Input_Open:
		e.spawn(func() { e.reply(in.Open.GetId(), nil, e.protect(func() error { return e.open(in.Open) })) })
	case *pb.Input_Request:
		e.spawn(func() { e.serve(in.Request) })
	case *pb.Input_Event:
		e.spawn(func() { e.report(e.protect(func() error { return e.receive(in.Event) })) })
	case *pb.Input_Connected:
		e.setConnected(in.Connected)
	case *pb.Input_Answer:
		if waiting := e.pending[in.Answer.GetId()]; waiting != nil {
			delete(e.pending, in.Answer.Id)
			waiting.answer = in.Answer
			e.tasks.wake(waiting.task)
		}
	}
	e.tasks.run()
	wakeAt := e.startDueWork()
	out := &pb.Outputs{Outputs: e.outputs, WakeAt: wakeAt}
	e.outputs = nil
	return out
}

// ExchangeBytes is like Exchange for encoded messages: protobuf, or Kith's JSON if the input starts with "{".
func (e *Engine) ExchangeBytes(input []byte) []byte {
	e.isJSON = bytes.HasPrefix(input, []byte("{"))
	in := &pb.Input{}
	if err := e.unmarshal(input, in); err != nil {
		in = &pb.Input{Now: e.now}
		e.report(&device.Error{Code: "invalid", Reason: "invalid_input", Message: "the engine's input is malformed: " + err.Error()})
	}
	out := e.Exchange(in)
	data, err := e.marshal(out)
	if err != nil {
		failure := &pb.Output{Type: &pb.Output_Error{Error: failureOf(errors.New("the engine's output cannot be encoded"))}}
		data, _ = e.marshal(&pb.Outputs{Outputs: []*pb.Output{failure}}) // It has only constant text.
	}
	return data
}

func (e *Engine) marshal(m proto.Message) ([]byte, error) {
	if e.isJSON {
		return kithjson.Marshal(m)
	}
	return proto.Marshal(m)
}

func (e *Engine) unmarshal(data []byte, m proto.Message) error {
	if e.isJSON && len(data) > 0 {
		return kithjson.Unmarshal(data, m)
	}
	return proto.Unmarshal(data, m)
}

func (e *Engine) emit(out *pb.Output) { e.outputs = append(e.outputs, out) }

// spawn starts a task that no panic can leave.
func (e *Engine) spawn(work func()) {
	e.tasks.spawn(func() {
		e.report(e.protect(func() error {
			work()
			return nil
		}))
	})
}

// protect turns a panic into an error. Memory may then be inconsistent, so the device is loaded again.
func (e *Engine) protect(work func() error) (err error) {
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		err = &device.Error{Code: "internal", Reason: "engine_failed", Message: fmt.Sprintf("the encryption engine failed: %v\n%s", cause, debug.Stack())}
		if e.device != nil {
			e.device.Abandon(&device.Error{Code: "storage", Reason: "engine_failed", Message: "the encryption engine is restarting"})
		}
	}()
	return work()
}

func (e *Engine) open(open *pb.Open) error {
	if e.config != nil || open.GetUserId() == "" {
		return &device.Error{Code: "invalid", Reason: "invalid_input", Message: "an engine is opened once, with a user"}
	}
	config := &device.Config{Host: host{e}, User: open.UserId, StoreKey: open.StoreKey, Preview: open.Preview}
	d, err := device.Open(*config)
	if err != nil {
		return err
	}
	e.config = config
	e.device = d
	return e.expire()
}

// change runs work that may change the device, stores the result, and then tells the host about it.
func (e *Engine) change(work func(*device.Device) error) error {
	return e.changeThen(work, func() {})
}

// changeThen is like change, but calls stored between the commit and the updates, even if the work has failed.
func (e *Engine) changeThen(work func(*device.Device) error, stored func()) error {
	return e.tasks.holding(deviceLock, func() error {
		d, err := e.workingDevice()
		if err != nil {
			return err
		}
		workErr := e.protect(func() error { return work(d) })
		err = d.Finish()
		stored()
		if err == nil {
			e.publish(d)
		}
		e.report(d.Damage())
		e.isScheduleStale = true
		if err != nil && (workErr == nil || device.ErrorOf(workErr).Code != "internal") {
			return err
		}
		return workErr
	})
}

// workingDevice loads the device again if it has failed.
func (e *Engine) workingDevice() (*device.Device, error) {
	if e.config == nil {
		return nil, errNotOpen
	}
	if e.device.Failure() == nil {
		return e.device, nil
	}
	d, err := device.Open(*e.config)
	if err != nil {
		return nil, err
	}
	e.device = d
	e.published.needsReload = true
	return d, nil
}

// read runs work that uses only the device's read-only methods, without waiting for other work.
func (e *Engine) read(work func(*device.Device) error) error {
	if e.config == nil || e.device.Failure() != nil {
		return e.change(work)
	}
	d := e.device
	err := work(d)
	e.report(d.Damage())
	if failure := d.Failure(); failure != nil {
		return failure
	}
	return err
}

func failureOf(err error) *pb.Failure {
	failure := device.ErrorOf(err)
	return &pb.Failure{Code: failure.Code, Reason: failure.Reason, Message: failure.Message, Params: failure.Params}
}

// reply answers a request with an error, or else with a response.
func (e *Engine) reply(id uint64, response proto.Message, err error) {
	reply := &pb.Reply{Id: id}
	if err == nil && response != nil {
		reply.Body, err = e.marshal(response)
	}
	if errors.Is(err, errPass) {
		reply.Pass = true
	} else if err != nil {
		reply.Error = failureOf(err)
	}
	e.emit(&pb.Output{Type: &pb.Output_Reply{Reply: reply}})
}

// report passes an error of background work to the host, unless it only means waiting.
func (e *Engine) report(err error) {
	if err != nil && (device.IsRefusal(err) || slices.Contains([]string{"storage", "internal"}, device.ErrorOf(err).Code)) && !errors.Is(err, device.ErrUnavailable) {
		e.emit(&pb.Output{Type: &pb.Output_Error{Error: failureOf(err)}})
	}
}
