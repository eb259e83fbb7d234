package host

import (
	"testing"

	. "kith/actors/entity/entitytest"
)

// newConcurrentConsumer is a node with a follower that begins with the first note, and has its events together.
func newConcurrentConsumer(t *testing.T) (*node, *fakeConsumer) {
	t.Helper()
	o := &fakeConsumer{}
	return newNode(t, func(c *Config) { c.Consumers = map[string]Consumer{"courier": o} }), o
}

func TestConsumer_IdleUntilStartEvent(t *testing.T) {
	n, o := newConcurrentConsumer(t)
	n.submit("a", 1, Say("early"))
	n.settle()
	n.wantJournal("before the note", 0)
	n.submit("a", 1, Note(1))
	n.settle()
	n.start()
	n.submit("a", 1, Say("late"))
	n.settle()
	o.want(t, "after the note and a restart", "1/3")
}

func TestConsumer_ConcurrentEventsStayInJournal(t *testing.T) {
	n, o := newConcurrentConsumer(t)
	n.submit("a", 1, Say("early"), Note(1), Say("milk"), Say("bread"), Say("salt"))
	n.settle()
	o.want(t, "without waiting for each other", "1/3", "1/4", "1/5")
	o.finish(nil)
	o.finish(errBusy)
	o.finish(nil)
	n.pass(2 * handleTimeout)
	n.Tick()
	n.settle()
	o.want(t, "the one that has failed", "1/4")
	n.wantRows("while it takes its time", 0, 0, 0)

	o.open = nil
	n.start()
	n.Tick()
	n.settle()
	o.want(t, "after a crash", "1/3", "1/4", "1/5")
	for range 3 {
		o.finish(nil)
	}
	n.Tick()
	n.settle()
	n.wantJournal("when all are done", 0)
}
