package sim

import (
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/mutant"
)

// Run configures one simulation run, which is fully determined by its seed.
type Run struct {
	Seed   uint64
	Steps  int       // number of random actions before the final checks
	Mutant mutant.ID // a deliberate bug in the real code; the run must fail

	// Tally, if set, counts the results of calls, by the name of the method.
	Tally map[string]CallCounts

	// Hints adds to the built-in hints, by the name of the feature.
	Hints map[string]Hints

	// Secret is the store's secret. The default is the zero Secret.
	Secret entity.Secret

	// Inspect, if set, receives the durable rows every inspectSteps actions, and before the final checks end.
	Inspect func(rows entity.Reader)

	// Trace, if set, is called for everything that happens.
	Trace func(format string, args ...any)
}

// inspectSteps is short enough for Run.Inspect to see the rows that exist only while a task is pending.
const inspectSteps = 100

// CallCounts counts a method's successful and rejected calls, excluding retries.
type CallCounts struct{ OK, Refused int }

// Crash runs random calls of every method on the real host and the real storage. It simulates
// random fsyncs, power cuts, late and repeated tells, entities that are unloaded, and clocks
// that advance and jump. It returns the first error, with the command that repeats the run.
func Crash(run Run, features ...entity.Feature) error {
	d, err := newDriver(run, features)
	if err == nil {
		err = d.w.start()
	}
	if err != nil {
		return err
	}
	w := d.w
	d.run(run.Steps)
	if w.failure == nil {
		if err := w.db.Close(); err != nil {
			w.fail("close the store: %w", err)
		}
	}
	if w.failure != nil {
		return fmt.Errorf("seed %d: %w\nreplay: go test ./test/features -run 'TestCrash$' -seed %d -steps %d -v",
			run.Seed, w.failure, run.Seed, run.Steps)
	}
	return nil
}

func newDriver(run Run, features []entity.Feature) (*driver, error) {
	if run.Trace == nil {
		run.Trace = func(string, ...any) {}
	}
	reg, err := entity.New(append(slices.Clone(features), BackfillFeature)...)
	if err != nil {
		return nil, err
	}
	mutant.Activate(reg, run.Mutant)
	w := newWorld(run.Seed, reg.WithSecret(run.Secret), run.Mutant, run.Trace)
	w.secret = run.Secret
	w.inspect = run.Inspect
	w.tally = run.Tally
	return &driver{w: w, features: features, customHints: run.Hints, methods: reg.Methods()}, nil
}

// run performs the given number of steps, followed by the final checks. Any panic, including one in the
// driver, is reported as a failure.
func (d *driver) run(steps int) {
	defer func() {
		if p := recover(); p != nil {
			d.w.fail("panic: %v\n%s", p, debug.Stack())
		}
	}()
	for i := 0; i < steps && d.w.failure == nil; i++ {
		if err := d.step(); err != nil {
			d.w.fail("%w", err)
		}
	}
	if d.w.failure == nil {
		d.leaveBadges()
		d.finish()
	}
	if d.w.failure == nil {
		d.runErasures(steps / 4)
	}
	if d.w.failure == nil {
		d.runAgents()
	}
}

// step performs one random action.
func (d *driver) step() error {
	w := d.w
	d.steps++
	if d.steps%inspectSteps == 0 {
		w.showRows()
	}
	switch p := w.rng.IntN(1000); {
	case p < 6:
		w.trace("crash")
		return w.crash(p < 3)
	case w.check.oracleOff && (p < 70 || p == 96 || p == 97): // Skip the actions that need the oracle.
		w.advance(time.Second)
	case p < 10:
		d.probePost()
	case p < 30:
		d.readLog()
	case p < 40:
		d.connect()
	case p < 70:
		d.sync(w.check.oracle.device(d.randomDeviceOwner()))
	case p < 90:
		w.advance(time.Duration(w.rng.IntN(90)) * time.Second)
		w.sweep()
	case p < 93:
		w.advance(time.Duration(w.rng.IntN(60)) * time.Hour)
	case p < 96:
		w.changeClock()
	case p < 98:
		d.settleAndCheck()
	case p < 100:
		d.checkExport(d.caller(false))
	case p < 280 && w.group != nil:
		w.trace("sync")
		w.sync()
	case p < 280:
		w.take()
	case p < 360 && len(w.queries) > 0:
		w.query()
	case p < 720 && len(w.queues) > 0:
		w.runNextJob()
	default:
		d.call()
	}
	return nil
}

// call submits the next generated call.
func (d *driver) call() {
	d.w.advance(time.Millisecond)
	if c := d.next(); c != nil {
		d.w.trace("%s/%s %s %v", c.Caller.User, c.Caller.Device, c.Method.Name, c.Req)
		d.w.check.submit(c)
	}
}

// readLog requests a position and a page of a log as one of its readers.
func (d *driver) readLog() {
	all := d.conversations()
	if len(all) == 0 {
		return
	}
	w := d.w
	d.conv = all[w.rng.IntN(len(all))]
	ref := d.conv.ref
	viewer := d.caller(false)
	if ref.Tenant != viewer.Tenant {
		return
	}
	node, _ := w.anyReplica()
	node.Positions(viewer, nil, []entity.Ref{ref}, func(all []entity.Position) {
		t := w.check.oracle.conversation(ref)
		last := w.check.oracle.lastReadable(t, viewer.User)
		if got := all[0]; got.Head != last || (got.Err == nil) != (len(t.members[viewer.User]) > 0) {
			w.fail("%s: the head is %d (%v) for %s, want %d", ref, got.Head, got.Err, viewer.User, last)
		} else if got.Err == nil && got.Ended == t.isMember(viewer.User) {
			w.fail("%s: ended for %s = %v, which is wrong", ref, viewer.User, got.Ended)
		} else if !got.Ended && got.Err == nil {
			t.subscribers[viewer.User] = true // The viewer is now subscribed.
		}
	})
	after := w.rng.Uint64N(w.check.oracle.logs[ref] + 2)
	node.Replay(viewer, nil, ref, after, 1+w.rng.IntN(12), func(page entity.Page) {
		if problem := w.check.oracle.checkReplay(ref, viewer.User, after, page); problem != "" {
			w.fail("a replay of %s after %d for %s: %s", ref, after, viewer.User, problem)
		}
	})
}

// finish waits until there is nothing left to do, and then checks the result.
func (d *driver) finish() {
	w := d.w
	w.lastRun = true
	if err := w.crash(false); err != nil {
		w.fail("%w", err)
		return
	}
	d.finalSettleAndCheck()
	d.awaitAnswers()
	if w.failure != nil {
		return
	}
	if n := w.core.PendingTells(); n != 0 {
		w.fail("%d tells were never delivered", n)
	}
	for shard := range uint16(entity.Shards) {
		err := w.reg.Outbox(w.check.durable, shard, func(t *entity.Tell) bool {
			w.fail("the outbox still holds a tell from %s to %s", t.From, t.Call.To)
			return false
		})
		if err != nil {
			w.fail("read the outbox: %w", err)
		}
	}
	if problem := w.check.oracle.checkBlocks(); problem != "" {
		w.fail("at the end: %s", problem)
	}
	w.checkConsumers()
	d.readEverything()
	d.compareDevices()
	d.compareFriends()
	d.comparePages()
	d.compareTribes()
	d.compareAddresses()
	d.compareDistricts()
	d.compareEncounters()
	d.comparePlaces()
	d.compareFiles()
	d.compareLiveLocations()
	d.findUnreadableContent()
	d.clearBadges()
	d.verify()
	if err := w.crash(false); err != nil {
		w.fail("%w", err)
	}
}

// verify runs the store's own consistency check.
func (d *driver) verify() {
	d.w.showRows()
	view := d.w.db.Snapshot()
	_, err := d.w.reg.Verify(view, func(p entity.Problem) { d.w.fail("at the end: %s", p) }, nil)
	scan := view.Scan(nil, nil, false, func(key, _ []byte) bool {
		d.w.checkKey(key)
		return true
	})
	if err = errors.Join(err, scan, checkOrphanedRows(d.w.reg, view), view.Close()); err != nil {
		d.w.fail("verify the store: %w", err)
	}
}

// showRows calls Run.Inspect.
func (w *world) showRows() {
	if w.inspect == nil {
		return
	}
	view := w.db.Snapshot()
	w.inspect(view)
	if err := view.Close(); err != nil {
		w.fail("close the snapshot: %w", err)
	}
}

// checkOrphanedRows returns an error if a row that should be deleted with its message has outlived the
// message.
func checkOrphanedRows(reg *entity.Registry, rows entity.Reader) error {
	// These tables may outlive a message, but then hold no content. Log records that the message was
	// revoked, and the Hidden tables hide that record from users who deleted the message. ForwardedCopies
	// and UnsignedPost track the copies of a message that everyone has deleted. The rest belong to placeholders.
	found, err := reg.OrphanedRows(rows, "Log", "HiddenMessage", "HiddenCount", "ForwardedCopies", "UnsignedPost",
		"PostSettings", "DiscussedPost", "CommentedPost", "AlbumSettings", "AlbumEntry")
	for _, p := range found {
		err = errors.Join(err, errors.New(p.String()))
	}
	return err
}

// readEverything reads every log completely as every user, and compares the dialogs of each
// user with their memberships.
func (d *driver) readEverything() {
	w := d.w
	for _, name := range []string{"east", "west"} {
		tenant, _ := w.core.Tenant(name)
		for _, user := range userIDs {
			viewer := entity.UserCaller(tenant, user, "")
			in := map[uint64]pb.Side{}
			for ref, t := range w.check.oracle.conversations {
				if ref.Tenant != tenant {
					continue
				}
				if side, listed := t.sideOf(user); listed && !t.unlisted(user) {
					in[ref.ID] = side
				}
				after := max(1, w.check.oracle.floor(ref, user)) - 1
				w.core.Replay(viewer, nil, ref, after, 1<<20, func(page entity.Page) {
					if problem := w.check.oracle.checkReplay(ref, user, after, page); problem != "" {
						w.fail("at the end, a replay of %s for %s: %s", ref, user, problem)
					}
				})
			}
			d.compareDialogs(viewer, in)
			d.checkExport(viewer)
		}
	}
	w.settle()
}

// compareDialogs checks the dialogs in all of a user's lists against the user's memberships and sides.
func (d *driver) compareDialogs(viewer entity.Caller, in map[uint64]pb.Side) {
	w := d.w
	listed := map[uint64]pb.Side{}
	for _, req := range dialogListRequests() {
		call, refused := w.reg.NewCall(w.reg.ByName("Dialogs.List"), viewer, req)
		if refused != nil {
			w.fail("Dialogs.List: %s", refused.Msg)
			return
		}
		w.core.Submit(call, func(res entity.Result) {
			if reply, ok := res.Reply.(*pb.ListDialogsResponse); ok {
				for _, item := range reply.Dialogs {
					listed[item.ConversationId] = item.Side
				}
			}
			if req.Requests && fmt.Sprint(listed) != fmt.Sprint(in) { // Queries complete in order, so this is the last response.
				w.fail("%s has the dialogs %v, want %v", viewer.User, listed, in)
			}
		})
	}
}
