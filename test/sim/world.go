package sim

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/storage"
	"kith.example/test/mutant"
)

// world simulates one node on a single thread. It runs the real host and storage on a disk that can lose
// unsynced data. The seed determines all scheduling.
type world struct {
	rng      *rand.Rand
	reg      *entity.Registry
	policies map[string]*policy.Policy // by tenant
	mutant   mutant.ID
	trace    func(format string, args ...any)

	disk *vfs.MemFS
	db   *storage.DB
	core *host.Core

	clocks
	queues  []*mailbox // non-empty mailboxes, in the order in which they became non-empty
	queries []func()
	timers  []*timer
	group   *host.Group // the group that is being committed; nil if there is none
	atSync  func()      // called during the fsync of a commit

	consumers []*fakeConsumer
	lastRun   bool // the final run, which enables all consumers
	erasures  []erasure

	cluster *Cluster // nil for a single server; if set, db and core belong to the latest leader
	check   *checker // nil disables checks
	tally   map[string]CallCounts

	secret  entity.Secret       // see Run.Secret
	inspect func(entity.Reader) // see Run.Inspect
	failure error               // the first failure; later failures are ignored
}

// A mailbox holds the jobs of one activation.
type mailbox struct {
	activation *host.Activation
	jobs       []*host.Job
}

type timer struct {
	at time.Duration
	f  func()
}

// tenants returns the policies of the simulated tenants. There are two, to detect leaks between tenants.
func tenants() map[string]*policy.Policy {
	all := map[string]*policy.Policy{}
	for name, profile := range map[string]string{"east": "chatters", "west": "kaliu"} {
		p, ok := policy.Profile(profile)
		if !ok {
			panic("sim: no profile " + profile)
		}
		for key, value := range map[string]any{
			"create_users": true, "erased_user_id_ttl": 24 * time.Hour, "idle_account_ttl": policy.Unlimited,
			"auto_delete_step": time.Second, "task_retry_window": 30 * 24 * time.Hour, "upload_ttl": unusedFileTTL, "view_once_ttl": unusedFileTTL,
			"tribe_grace_period": 24 * time.Hour, "translates": true, "premium": true, "developer_portal": true, "sponsored_messages": true,
			"gender_and_interests": true, "payment_records": true, "sponsored_self_service": true, "sponsored_targeting": true,
			// There are only four users, so the limits are small.
			"large_above": 3, "small_below": 2, "max_invites": 2, "max_admins": 3, "subscribers_shown": 2,
		} {
			policy.KeyOf(key).Set(&p, value)
		}
		EnableSocialFeatures(&p)
		p.Terms = &policy.Terms{{Number: 1, Texts: []policy.TermsText{{Language: "en", Text: "We store messages."}}}}
		p.Assistants = []*pb.AssistantItem{Assistant("ask")}
		all[name] = &p
	}
	policy.KeyOf("backend_reads_messages").Set(all["east"], true)
	policy.KeyOf("encounters").Set(all["east"], true)
	policy.KeyOf("security_emails").Set(all["east"], true)
	policy.KeyOf("member_directory").Set(all["east"], true)
	policy.KeyOf("spam_auto_limit").Set(all["east"], true)
	policy.KeyOf("unread_webhook_delay").Set(all["east"], time.Minute)
	policy.KeyOf("tenant_groups").Set(all["west"], 1000) // Exercises reservations, and is never reached.
	policy.KeyOf("checked").Set(all["west"], true)
	policy.KeyOf("scanned").Set(all["west"], true)
	policy.KeyOf("account_delete_delay").Set(all["west"], 10*time.Minute)
	policy.KeyOf("message_ttl").Set(all["west"], 24*time.Hour) // Clocks are sometimes years off.
	return all
}

// EnableSocialFeatures turns on friends, followers, tribes and rooms, so that a test can cover them under any profile.
func EnableSocialFeatures(p *policy.Policy) {
	for _, key := range []string{"friends", "followers", "tribes", "rooms"} {
		policy.KeyOf(key).Set(p, true)
	}
}

// policyCount returns the value of a policy key by its name, because the simulation shares no
// code with features.
func policyCount(p *policy.Policy, key string) int { return policy.KeyOf(key).Value(p).(int) }

// newWorld returns a world whose node has not started.
func newWorld(seed uint64, reg *entity.Registry, active mutant.ID, trace func(string, ...any)) *world {
	w := &world{
		rng: rand.New(rand.NewPCG(seed, 0)), reg: reg, mutant: active, trace: trace, policies: tenants(),
		disk: vfs.NewCrashableMem(), clocks: newClocks(),
	}
	w.check = newChecker(w)
	w.consumers = []*fakeConsumer{newFakeConsumer(w, BackfillFeature.Name), newFakeConsumer(w, "webhooks"), newFakeConsumer(w, "files")}
	return w
}

// start starts the node on the disk, as after a reboot.
func (w *world) start() error {
	w.queues = nil
	w.queries = nil
	w.timers = nil
	w.group = nil
	fs := storage.SyncHook(w.disk, func() {
		if w.atSync != nil {
			w.atSync()
		}
	})
	var seed [32]byte
	for i := range 8 {
		seed[i] = byte(w.rng.Uint32())
	}
	db, err := storage.Open(storage.Config{
		FS: fs, Dir: "db", Keys: diskKeys, MemTableBytes: 1 << 20, CacheBytes: 1 << 20, RowCacheBytes: 16 << 20,
		Random: rand.NewChaCha8(seed), Logger: slog.New(slog.DiscardHandler),
		Fatal: w.fatal,
	})
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	w.db = db
	w.core, err = host.NewCore(w.config(db))
	return errors.Join(err, w.onRestart())
}

// config returns the host configuration for the node's next run.
func (w *world) config(db *storage.DB) host.Config {
	config := host.Config{
		Registry: w.reg, Storage: db, Clock: w, Scheduler: w,
		Log: slog.New(slog.DiscardHandler), Tenants: w.policies, Fatal: w.fatal,
		IdleAfter: time.Minute, Resolver: w, Rooms: defaultOccupants, Consumers: w.startConsumers(),
		MaxTellsPerCaller: 3, // Low enough to trigger backpressure.
	}
	if w.check != nil {
		config.Listener = w.check
		config.Observe = w.check.observe
		config.Answered = w.check.checkAskReplies
	}
	return config
}

// fail records the first failure.
func (w *world) fail(format string, args ...any) {
	if w.failure == nil {
		w.failure = fmt.Errorf(format, args...)
	}
}

// count adds a call's result to the tally.
func (w *world) count(c *entity.Call, refused *entity.Error) {
	if w.tally == nil {
		return
	}
	t := w.tally[c.Method.Name]
	if refused == nil {
		t.OK++
	} else {
		t.Refused++
	}
	w.tally[c.Method.Name] = t
}

// checkKey checks that a row's key belongs to a table.
func (w *world) checkKey(key []byte) {
	table, err := w.reg.TableOf(key)
	if err != nil {
		w.fail("a row of the table %q has a wrong key: %w", table, err)
	}
	if entity.RefOfKey(key).IsAssistant() {
		w.fail("the entity of an assistant has a row of the table %s", table)
	}
}

func (w *world) fatal(err error) { w.fail("the node has reported a fault: %w", err) }

// Spawn, Send, Stop, Wake, Query and After implement the scheduler. They only add to queues;
// the seed decides what runs next.
func (w *world) Spawn(b *host.Activation) { b.Handle = &mailbox{activation: b} }

func (w *world) Send(b *host.Activation, j *host.Job) {
	m := b.Handle.(*mailbox)
	if len(m.jobs) == 0 {
		w.queues = append(w.queues, m)
	}
	m.jobs = append(m.jobs, j)
}

func (w *world) Stop(b *host.Activation) {
	if len(b.Handle.(*mailbox).jobs) > 0 {
		w.fail("%s was stopped with jobs queued", b.Ref())
	}
}

func (w *world) Wake() {}

func (w *world) Query(f func()) bool {
	w.queries = append(w.queries, f)
	return true
}

func (w *world) After(d time.Duration, f func()) (stop func() bool) {
	t := &timer{w.elapsed + d, f}
	w.timers = append(w.timers, t)
	return func() bool {
		t.f = nil
		w.timers = slices.DeleteFunc(w.timers, func(other *timer) bool { return other == t })
		return true
	}
}

// Answer simulates external responders: a tenant's message-checking backend and the erasure list. It
// usually succeeds immediately, but sometimes fails, responds too late or never responds.
func (w *world) Answer(q *entity.PendingAsk, done func()) {
	answer := func() {
		if req, ok := q.Req.(*pb.RecordErasureRequest); ok {
			w.erasures = append(w.erasures, erasure{q.To.Tenant, req})
		}
		q.Answer(q.Method.NewReply(), nil)
		done()
	}
	switch w.rng.IntN(64) {
	case 0:
	case 1:
		w.After(5*time.Second, answer)
	case 2:
		q.Answer(nil, entity.ErrServerOverloaded)
		done()
	default:
		w.queries = append(w.queries, answer)
	}
}

// runNextJob runs the next job of a random entity. Tells and timers may be delayed or duplicated.
func (w *world) runNextJob() {
	i := w.rng.IntN(len(w.queues))
	m := w.queues[i]
	j := m.jobs[0]
	m.jobs = m.jobs[1:]
	if len(m.jobs) == 0 {
		w.queues = append(w.queues[:i], w.queues[i+1:]...)
	}
	if j.Redeliverable() && w.rng.IntN(8) == 0 {
		w.core.Redeliver(j)
	}
	m.activation.Run(j)
}

// take starts a group commit. Steps keep running until sync completes the commit.
func (w *world) take() {
	w.group = w.core.Take()
	if w.group != nil && w.check != nil {
		w.check.onTake()
	}
}

// sync makes the group durable and releases its outcomes.
func (w *world) sync() {
	g := w.group
	w.group = nil
	if err := w.core.Sync(g); err != nil {
		w.fail("commit: %w", err)
		return
	}
	if w.check != nil {
		w.check.onSync()
	}
	w.core.Release(g)
}

// query runs the oldest pending query.
func (w *world) query() {
	f := w.queries[0]
	w.queries = w.queries[1:]
	f()
}

// anyReplica returns a replica that a client could read from, and the last seq that it has published for
// each log.
func (w *world) anyReplica() (*host.Replica, map[entity.Ref]uint64) {
	if w.cluster == nil {
		return w.core.Replica, w.check.heads
	}
	n := w.cluster.anyNode()
	return n.Replica, n.heads
}

// advance moves simulated time forward by d and runs the timers that are due.
func (w *world) advance(d time.Duration) {
	w.clocks.advance(d)
	due := w.timers
	w.timers = nil
	for _, t := range due {
		switch {
		case t.f == nil: // Stopped by an earlier timer.
		case t.at <= w.elapsed:
			t.f()
		default:
			w.timers = append(w.timers, t)
		}
	}
}

// crash cuts the power and restarts the node, losing some unsynced data. If midSync is true, the power
// fails during a commit's fsync.
func (w *world) crash(midSync bool) error {
	if w.cluster != nil {
		w.cluster.machines.CutAllPower()
		w.settle()
		return nil
	}
	var left *vfs.MemFS
	var failed error
	seed := w.rng.Uint64()
	clone := func() {
		if left == nil && failed == nil {
			left, failed = powerCut(w.disk, "db", seed)
		}
	}
	if midSync {
		if w.group == nil {
			w.take()
		}
		if w.group != nil {
			w.atSync = clone
			err := w.core.Sync(w.group)
			w.atSync = nil
			if err != nil {
				return fmt.Errorf("commit: %w", err)
			}
		}
	}
	clone()
	if failed != nil {
		return fmt.Errorf("cut the power: %w", failed)
	}
	if err := w.db.Close(); err != nil {
		return fmt.Errorf("close the old store: %w", err)
	}
	w.disk = left
	before := w.core.Now()
	w.reboot(w.rng)
	if err := w.start(); err != nil {
		return fmt.Errorf("start after a crash: %w", err)
	}
	if now := w.core.Now(); now.Before(before) {
		w.earlier = now.UnixMilli()
	}
	defer w.interruptAnswers() // After the check, which records the last commit if it has survived.
	return w.check.checkAfterCrash()
}

// settle runs until there is nothing left to do.
func (w *world) settle() {
	if w.cluster != nil {
		w.cluster.settle()
		return
	}
	for w.failure == nil {
		switch {
		case len(w.queues) > 0:
			w.runNextJob()
		case w.group != nil:
			w.sync()
		case len(w.queries) > 0:
			w.query()
		default:
			w.take()
			if w.group == nil && len(w.timers) == 0 {
				return
			}
			w.advance(time.Second)
		}
	}
}
