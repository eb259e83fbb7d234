package sim

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/storage"
)

const (
	deletedTenant entity.Tenant = 0x6BC3D9FF // Computing the end of this tenant's key ranges needs a carry.
	busyTenant    entity.Tenant = 0x5AC3D911
)

// idleTenants are the tenants whose keys are adjacent to deletedTenant's keys.
var idleTenants = []entity.Tenant{deletedTenant - 1, deletedTenant + 1}

// Each seed deletes a tenant under load, and cuts the power during and after every fsync of the store and
// the index. The disk after an fsync is also what a backup or a new leader would have.
func TestTenantDeletion_SurvivesPowerCutAtEveryCommit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	base := populatedNode(t)
	found := map[pb.StoredTenant_State]int{}
	for seed := range uint64(4) {
		n := base.afterPowerCut(seed)
		n.open()
		var cuts []*deletionNode
		n.atSync = func() { cuts = append(cuts, n.afterPowerCut(n.rng.Uint64())) }
		n.deleteUnderLoad(n.atSync)
		n.finishAndCheck()
		for _, cut := range cuts {
			cut.interrupted = true
			cut.open()
			state := cut.state()
			found[state]++
			if state == pb.StoredTenant_ACTIVE && cut.deletionAcked {
				t.Fatalf("seed %d: an acknowledged deletion was lost", seed)
			}
			cut.verify()
			if state == pb.StoredTenant_ACTIVE {
				cut.requestDeletion() // As the erasure list does after a restore.
			}
			cut.finishAndCheck()
		}
	}
	t.Logf("power cuts by the state that survived: %v", found)
	if len(found) != 3 {
		t.Error("want power cuts before, during and after the deletion")
	}
}

func TestTenantDeletion_LeavesNothingUnderLoad(t *testing.T) {
	base := populatedNode(t)
	for seed := range uint64(8) {
		n := base.afterPowerCut(100 + seed)
		n.open()
		n.deleteUnderLoad(func() {})
		n.finishAndCheck()
	}
}

func TestTenantDeletion_RejectsStepThatOutlastsIt(t *testing.T) {
	n := populatedNode(t)
	n.open()
	n.drain()
	n.core.Observe = func(_ *host.Activation, _ *host.Job, _ entity.Env, out *entity.Outcome) {
		if len(out.Writes) == 0 { // Wait for the Step whose writes are about to be queued.
			return
		}
		n.core.Observe = nil
		n.requestDeletion()
		n.pass(time.Second)
	}
	n.call(deletedTenant, "bob", "Groups.Join", &pb.JoinRequest{RequestId: "j", ConversationId: n.groups[deletedTenant]}, func(proto.Message) {
		n.fail("a call succeeded after the deletion")
	})
	n.finishAndCheck()
}

// A deletionNode is a world with stored tenants, a search index, and a webhook that always fails.
type deletionNode struct {
	*world
	t         *testing.T
	indexDisk *vfs.MemFS
	index     *storage.DB
	served    *tenancy.Registry
	late      []func(error) // webhook deliveries that end only after the deletion

	groups        map[entity.Tenant]uint64
	idleRows      map[string]string
	acked         []uint64 // seqs of busyTenant's acknowledged messages
	deletionAcked bool
	interrupted   bool // the power failed under load
}

// populatedNode returns a stopped node on which each tenant has messages, timers, dead letters, undelivered
// webhook events and index rows.
func populatedNode(t *testing.T) *deletionNode {
	reg, err := entity.New(feature.All...)
	n := &deletionNode{t: t, indexDisk: vfs.NewCrashableMem(), groups: map[entity.Tenant]uint64{}}
	n.must(err)
	n.world = &world{rng: rand.New(rand.NewPCG(0, 1)), reg: reg, disk: vfs.NewCrashableMem(), clocks: newClocks()}
	n.open()
	all := append([]entity.Tenant{deletedTenant, busyTenant}, idleTenants...)
	for _, tenant := range all {
		n.callRegistry("Tenants.Create", &pb.CreateTenantRequest{
			Tenant: &pb.StoredTenant{Number: uint32(tenant), Name: fmt.Sprint(tenant), Org: fmt.Sprint(tenant)},
		}, func() {})
		n.drain()
		n.call(tenant, "ann", "Groups.Create", &pb.CreateGroupRequest{RequestId: "g", Name: "group", JoinRule: pb.JoinRule_OPEN}, func(reply proto.Message) {
			n.groups[tenant] = reply.(*pb.CreateGroupResponse).ConversationId
		})
		n.drain()
		n.send(tenant)
	}
	n.pass(time.Second, 80*time.Hour) // The webhook events so far become dead letters.
	for _, tenant := range all {
		for range 40 { // More than the outbox holds in memory.
			n.send(tenant)
		}
		for range 4 {
			n.schedule(tenant, 24*time.Hour)
		}
	}
	n.pass(slices.Repeat([]time.Duration{time.Minute}, 15)...) // Lets the new tenants' sweeps finish.
	n.idleRows = n.rowsOf(idleTenants...)
	tables := map[string]bool{}
	for key := range n.rowsOf(deletedTenant) {
		table, _ := reg.TableOf([]byte(key[len("store "):])) // Index rows have no table.
		tables[key[:len("store")]], tables[table] = true, true
	}
	for _, want := range []string{"index", "Log", "Timer", "TimerIndex", "Outbox", "DeadLetter"} {
		if !tables[want] {
			t.Fatalf("the tenant has rows in %v, want %s too", tables, want)
		}
	}
	n.must(n.failure, n.db.Close(), n.index.Close())
	return n
}

func (n *deletionNode) must(errs ...error) {
	n.t.Helper()
	if err := errors.Join(errs...); err != nil {
		n.t.Fatal(err)
	}
}

// afterPowerCut returns a stopped node with the disks that a power cut would leave now.
func (n *deletionNode) afterPowerCut(seed uint64) *deletionNode {
	disk, err := powerCut(n.disk, "db", seed)
	indexDisk, indexErr := powerCut(n.indexDisk, "db", seed)
	if err = errors.Join(err, indexErr); err != nil {
		n.fail("cut the power: %w", err)
	}
	return &deletionNode{
		world: &world{rng: rand.New(rand.NewPCG(seed, 0)), reg: n.reg, disk: disk, clocks: n.clocks},
		t:     n.t, indexDisk: indexDisk, groups: n.groups, idleRows: n.idleRows, acked: slices.Clone(n.acked), deletionAcked: n.deletionAcked,
	}
}

func (n *deletionNode) open() {
	n.db = n.openStore(n.disk)
	n.index = n.openStore(n.indexDisk)
	n.served = new(tenancy.Registry)
	cfg := n.config(n.db)
	cfg.Served = n.served
	cfg.LoadStoredTenants = n.followRegistry
	cfg.Index = testIndex{n.index}
	cfg.Consumers = map[string]host.Consumer{"webhooks": n}
	cfg.MaxScannedTimers = 3 + 5*n.rng.IntN(3)
	var err error
	n.core, err = host.NewCore(cfg)
	n.must(err)
}

func (n *deletionNode) openStore(disk *vfs.MemFS) *storage.DB {
	fs := storage.SyncHook(disk, func() {
		if n.atSync != nil {
			n.atSync()
		}
	})
	db, err := storage.Open(storage.Config{
		FS:            fs,
		Dir:           "db",
		Keys:          diskKeys,
		MemTableBytes: 1 << 20,
		CacheBytes:    1 << 20,
		Logger:        slog.New(slog.DiscardHandler),
		Fatal:         n.fatal,
	})
	n.must(err)
	return db
}

type testIndex struct{ *storage.DB }

func (testIndex) Damaged() bool { return false }
func (ix testIndex) Discard() error {
	return ix.Commit([]entity.Write{{Key: []byte{0}, End: bytes.Repeat([]byte{0xFF}, 16)}})
}

func (n *deletionNode) followRegistry(bool) error {
	return entity.ReadStoredTenants(n.db, 0, func(row *pb.StoredTenant) {
		if t := entity.Tenant(row.Number); row.State != pb.StoredTenant_ACTIVE {
			n.served.Update(nil, []entity.Tenant{t})
		} else if n.served.Get(t) == nil {
			p, _ := policy.Profile("dev")
			n.served.Update([]*tenancy.Tenant{{Name: row.Name, Number: t, Policy: &p, Stored: true}}, nil)
		}
	})
}

func (n *deletionNode) state() (state pb.StoredTenant_State) {
	n.must(entity.ReadStoredTenants(n.db, 0, func(row *pb.StoredTenant) {
		if entity.Tenant(row.Number) == deletedTenant {
			state = row.State
		}
	}))
	return state
}

var errWebhookDown = errors.New("the webhook is down")

func (n *deletionNode) Wants(entity.Tenant) bool { return true }

func (n *deletionNode) Handle(e entity.JournalEntry, done func(error)) {
	switch ofDeleted := e.Ref.Tenant == deletedTenant; {
	case ofDeleted && n.deletionAcked:
		n.fail("a consumer got an event of the deleted tenant")
	case ofDeleted && n.idleRows != nil && n.rng.IntN(2) == 0:
		n.late = append(n.late, done)
	default:
		n.queries = append(n.queries, func() { done(errWebhookDown) })
	}
}

// call submits a call, and passes its reply to ok if it succeeds.
func (n *deletionNode) call(t entity.Tenant, user, method string, req proto.Message, ok func(proto.Message)) {
	call, refused := n.reg.NewCall(n.reg.ByName(method), entity.UserCaller(t, user, "phone"), req)
	if refused != nil {
		n.t.Fatal(refused)
	}
	n.core.Submit(call, func(r entity.Result) {
		if r.Err != nil && (t != deletedTenant || n.served.Get(t) != nil) {
			n.fail("%s in tenant %d: %w", method, t, r.Err)
		} else if r.Err == nil && ok != nil {
			ok(r.Reply)
		}
	})
}

func (n *deletionNode) callRegistry(method string, req proto.Message, ok func()) {
	n.core.Submit(&entity.Call{Method: n.reg.ByName(method), To: entity.TenantRegistry, Req: req}, func(r entity.Result) {
		if r.Err != nil {
			n.fail("%s: %w", method, r.Err)
		}
		ok()
	})
}

func (n *deletionNode) requestDeletion() {
	n.callRegistry("Tenants.Delete", &pb.DeleteTenantRequest{Number: uint32(deletedTenant)}, func() { n.deletionAcked = true })
}

func (n *deletionNode) randomID() string { return fmt.Sprint("r", n.rng.Uint64()) }

func (n *deletionNode) send(t entity.Tenant) {
	n.call(t, "ann", "Messages.Send", &pb.SendRequest{
		RequestId:      n.randomID(),
		ConversationId: n.groups[t],
		Content:        pb.TextContent("hello"),
	}, func(reply proto.Message) {
		if t == busyTenant {
			n.acked = append(n.acked, reply.(*pb.SendResponse).Seq)
		}
	})
}

func (n *deletionNode) schedule(t entity.Tenant, in time.Duration) {
	at := n.core.Now().Add(in).UnixMilli()
	n.call(t, "ann", "Timers.Schedule", &pb.ScheduleRequest{
		RequestId:      n.randomID(),
		ConversationId: n.groups[t],
		Content:        pb.TextContent("later"),
		At:             at,
	}, nil)
}

// deleteUnderLoad runs calls, tells, timers and commits in random order until the tenant is deleted. It calls
// afterCommit after each commit.
func (n *deletionNode) deleteUnderLoad(afterCommit func()) {
	for step := 0; !n.core.Deletions().Finished(deletedTenant); step++ {
		n.must(n.failure)
		if step == 150 {
			n.requestDeletion()
		} else if step > 20_000 {
			n.t.Fatal("the deletion does not finish")
		}
		switch p := n.rng.IntN(100); {
		case p < 2:
			n.send(busyTenant)
		case p < 6:
			n.send(deletedTenant)
		case p < 9:
			n.schedule(deletedTenant, time.Minute)
		case p < 12:
			n.call(deletedTenant, n.randomID(), "Groups.Join", &pb.JoinRequest{RequestId: "j", ConversationId: n.groups[deletedTenant]}, nil)
		case p < 16:
			n.call(deletedTenant, n.randomID(), "Groups.Create", &pb.CreateGroupRequest{RequestId: "g", Name: "group"}, nil)
		case p < 18:
			n.advance(100 * time.Millisecond)
			n.core.Tick()
		case p < 19:
			n.core.IndexSome()
		case p < 27 && n.group == nil:
			n.take()
		case p < 27:
			n.sync()
			afterCommit()
		case p < 60 && len(n.queries) > 0:
			n.query()
		case len(n.queues) > 0:
			n.runNextJob()
		}
	}
}

// drain runs everything that does not wait for time to pass.
func (n *deletionNode) drain() {
	for n.failure == nil {
		switch {
		case len(n.queues) > 0:
			n.runNextJob()
		case n.group != nil:
			n.sync()
		case len(n.queries) > 0:
			n.query()
		default:
			n.take()
			if n.group == nil && !n.core.IndexSome() {
				return
			}
		}
	}
	n.must(n.failure)
}

// pass lets each period pass, and runs the work that is then due.
func (n *deletionNode) pass(periods ...time.Duration) {
	n.drain()
	for _, d := range periods {
		n.advance(d)
		n.core.Tick()
		n.drain()
	}
}

// rowsOf returns the rows of the store and the index whose keys contain a tenant's number anywhere, except
// those of the registry. It does not rely on the key layout that the deletion uses.
func (n *deletionNode) rowsOf(tenants ...entity.Tenant) map[string]string {
	rows := map[string]string{}
	for name, db := range map[string]*storage.DB{"store ": n.db, "index ": n.index} {
		n.must(db.Scan(nil, nil, false, func(key, val []byte) bool {
			for _, t := range tenants {
				named := bytes.Contains(key, binary.BigEndian.AppendUint32(nil, uint32(t))) || bytes.Contains(key, fmt.Append(nil, "#", t))
				if named && entity.RefOfKey(key) != entity.TenantRegistry {
					rows[name+string(key)] = string(val)
				}
			}
			return true
		}))
	}
	return rows
}

func (n *deletionNode) verify() entity.VerifyStats {
	stats, err := n.reg.Verify(n.db, func(p entity.Problem) { n.fail("verify: %s", p) }, nil)
	n.must(err, entity.CheckNode(n.db), n.failure)
	return stats
}

// finishAndCheck lets the deletion finish, checks its result and stops the node.
func (n *deletionNode) finishAndCheck() {
	n.pass(time.Millisecond)
	for _, done := range n.late {
		done(errWebhookDown)
	}
	n.pass(time.Second, time.Second)
	n.atSync = nil
	if state := n.state(); state != pb.StoredTenant_DELETED {
		n.fail("the tenant's state = %v, want DELETED", state)
	}
	for key := range n.rowsOf(deletedTenant) {
		n.fail("the deleted tenant still has the row %q", key)
	}
	n.must(entity.ReadJournal(n.db, 0, func(commit uint64, _ []entity.JournalEntry) bool {
		n.fail("the journal still has commit %d", commit)
		return false
	}))
	idle := n.rowsOf(idleTenants...)
	for key, want := range n.idleRows {
		if got, ok := idle[key]; !ok || got != want {
			n.fail("an idle tenant's row %q = %q (exists: %t), want %q", key, got, ok, want)
		}
	}
	if len(idle) != len(n.idleRows) {
		n.fail("the idle tenants have %d rows, want %d", len(idle), len(n.idleRows))
	}
	for _, seq := range n.acked {
		if e, err := n.reg.EventAt(n.db, entity.JournalEntry{
			Ref: entity.Conversation(busyTenant, n.groups[busyTenant]),
			Seq: seq,
		}, n.core.Policy(busyTenant)); e == nil {
			n.fail("another tenant lost message %d (%v)", seq, err)
		}
	}
	if events := n.core.PendingEvents("webhooks", deletedTenant, false); len(events) > 0 || !n.core.Settled() {
		n.fail("the outbox still has tells, or the events %v", events)
	}
	// After a crash, the gauge counts busyTenant's events again if the journal still had them.
	if got, want := n.gauge("kith_host_tells_pending"), n.verify().Tells; got != float64(want) && !n.interrupted {
		n.fail("pending tells = %v, want %d", got, want)
	}
	if got := n.gauge("kith_host_entities"); got > 2 {
		n.fail("%v entities are loaded, want at most the registry and the busy group", got)
	}
	n.must(n.failure, n.db.Close(), n.index.Close())
}

func (n *deletionNode) gauge(name string) float64 {
	metrics := prometheus.NewRegistry()
	n.core.Register(metrics)
	all, err := metrics.Gather()
	n.must(err)
	for _, family := range all {
		if family.GetName() == name {
			return family.Metric[0].GetGauge().GetValue()
		}
	}
	n.t.Fatalf("there is no metric %s", name)
	return 0
}
