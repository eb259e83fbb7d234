package host

import (
	"fmt"
	"runtime/debug"

	"kith/actors/entity"
)

// Results and events are passed to callbacks once they are durable. If a callback panics,
// the others are still called. Only a Host recovers such panics; in a Core that a test
// runs, the test sees them.

// result calls done with the result of a call.
func (r *Replica) result(done func(entity.Result), result entity.Result) {
	defer r.recoverCallback()
	done(result)
}

// reply runs a question from the pool, or refuses it.
func (r *Replica) reply(answer func(refusal *entity.Error), refusal *entity.Error) {
	defer r.inFlight.Add(-1)
	defer r.recoverCallback()
	answer(refusal)
}

// publish passes an event or a signal to the listener.
func (r *Replica) publish(e *entity.Event) {
	defer r.recoverCallback()
	r.Listener.Published(e)
}

// flush tells the listener that a group is complete.
func (r *Replica) flush() {
	defer r.recoverCallback()
	r.Listener.Released()
}

// recoverCallback recovers a panic of the function that defers it. The value may contain the text
// of a message, so only its type is logged.
func (r *Replica) recoverCallback() {
	if !r.recoversPanics {
		return
	}
	if p := recover(); p != nil {
		r.metrics.panics.Inc()
		r.Log.Error("a callback panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
	}
}
