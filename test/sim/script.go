// Package sim runs the server deterministically, without a network, a real clock or threads. [RunScripts]
// runs data-driven feature tests. [Crash] runs the real host and storage under random calls and injected
// faults, and checks the results against an oracle. Every run is reproducible from its seed.
package sim

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/mutant"
)

// RunScripts runs each file that matches glob against a new server, and compares the output with the
// expected output in the file. With -rewrite, it updates the file instead. For example:
//
//	alice/phone Messages.Send req=1
//	conversation_id: $team content{text{text:"hello"}}
//	----
//	ok seq:3 at:4s
//	event $team/3 MessageSent by:alice content:{text:{text:"hello"}} → alice bob
//
// The first line names the caller, the device (phone by default) and the method. The request follows as
// prototext, where <N*text> repeats text N times and $name expands to a saved value. Some callers are
// special:
//
//	USER/key     a server key acting as USER
//	app/key      a server key acting as the tenant
//	USER/server  the server acting as USER; allows internal methods
//	app/server   the server acting without a user; allows internal methods
//
// A call accepts these arguments:
//
//	req=ID         sets the request ID
//	as=NAME        saves the reply's conversation_id, call_id, campaign_id, case_id, token, ref, pack_id, query_id
//	               or agent_id as $NAME, or the ID of the first of its cases or sanctions
//	hold           delays this call's tells until the next call without hold
//	unknown=FIELD  adds an unknown field to the message in FIELD
//
// The output lists the call's asks, its reply, its events and signals with their recipients, and its
// tells. Each tell is delivered immediately, and its outcome is printed below it.
//
// Each call advances the clock by one second. The other directives are:
//
//	advance 48h                advances the clock and fires timers
//	policy baba max_invites=2  sets the tenant's profile and overrides keys
//	assistants ask             defines "assistant~ask" until the next policy directive
//	sweep ann                  sweeps a user, as a server does after a policy change
//	brief                      omits asks and tells from all later output
//	tenant 2                   sets the tenant for later calls
//	replay bob $team after=3   prints the events that bob's device would recover
//	inside ann bob             sets the occupants of every room
//	outside Webhooks.Check     sets an external service's reply, given on the next lines
//
// Each command runs twice, with a warm and a cold cache, and the outcomes must match. The script then
// runs again on four stores, where it must give the same output and pass the checks of [NewShardedServer].
func RunScripts(t *testing.T, glob string, features ...entity.Feature) {
	runScripts(t, glob, features, func(*testing.T, *entity.Registry, []datadriven.TestData) {})
}

// A rerun runs a script that has passed once more.
type rerun func(t *testing.T, reg *entity.Registry, directives []datadriven.TestData)

// runScripts reports whether it ran every script, or -run selected only some.
func runScripts(t *testing.T, glob string, features []entity.Feature, again rerun) (ranAll bool) {
	reg, err := entity.New(features...)
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(glob)
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts match %s", glob)
	}
	ran := 0
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			again(t, reg, runScript(t, reg, file))
			ran++
		})
	}
	return ran == len(files)
}

// runScript returns the script's directives, with their outputs.
func runScript(t *testing.T, reg *entity.Registry, file string) []datadriven.TestData {
	s := NewServer(reg)
	var directives []datadriven.TestData
	finished := false
	t.Cleanup(func() {
		if !finished {
			t.Log("if the new output is correct, accept it with: go test ./test/features -run TestScripts -rewrite")
		}
	})
	datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
		answer, err := s.do(d)
		if err != nil {
			d.Fatalf(t, "%v", err)
		}
		directives = append(directives, datadriven.TestData{Pos: d.Pos, Cmd: d.Cmd, CmdArgs: d.CmdArgs, Input: d.Input, Expected: answer})
		return answer
	})
	finished = true
	if err := checkOrphanedRows(reg, s.Rows()); err != nil {
		t.Error(err)
	}
	t.Run("four_stores", func(t *testing.T) {
		for _, violation := range runSharded(reg, directives) {
			t.Error(violation)
		}
	})
	return directives
}

// Server runs calls sequentially on one or more Models. Every write is immediately durable.
type Server struct {
	reg             *entity.Registry
	stores          []*store
	network         network
	traffic         Traffic // of the last call
	memories        map[entity.Ref]*entity.Memory
	results         resultMap
	partialTexts    *host.PartialTexts
	limited         limitedUsers
	tells           []*entity.Tell // not delivered yet
	answers         entity.Answers // replies to the queries of the current step
	externalReplies map[*entity.Method]func(req proto.Message) proto.Message

	now    time.Time
	policy *policy.Policy
	tenant entity.Tenant
	names  map[string]string // the values of $name
	known  map[entity.Tenant][]string
	print  printer
	// intercept, if set, runs a script's calls in place of perform.
	intercept func(d *datadriven.TestData, m *entity.Method, req proto.Message) error

	// Ahead is how far the machine's clock is ahead of the server's time.
	Ahead time.Duration
	// Restored is when the store was restored, in Unix seconds.
	Restored int64
	// Mutant activates a deliberate bug in the server's Steps.
	Mutant mutant.ID
	// Tamper, if set, changes the outcome of each Step before it is committed, to simulate a bug.
	Tamper func(method string, out *entity.Outcome)
	// OnEvent, if it is set, receives every event and every signal.
	OnEvent func(*entity.Event)
	// Online, if it is set, reports whether a user is connected.
	Online func(entity.Ref) bool
	// Occupants lists the users in each room.
	Occupants RoomOccupants
	// QueryRows, if set, replaces Rows for queries. While it is set, a tell rejected as overloaded blocks
	// the queue and is retried after the next call.
	QueryRows entity.Reader
	// Unreachable, if set, selects the stores of a sharded Server that do not answer asks. Tells are then
	// retried as for QueryRows.
	Unreachable func(store int) bool
	// Down is like Unreachable, but queries know of the failure before they ask.
	Down func(store int) bool
}

// scriptEpoch is the start time of every script. Times in the output are relative to it.
var scriptEpoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// callDuration is how far each call advances the clock.
const callDuration = time.Second

// SetPolicy sets the policy of all tenants from now on.
func (s *Server) SetPolicy(p policy.Policy) { s.policy = &p }

// NewServer returns an empty Server that uses tenant 1 and the dev profile.
func NewServer(reg *entity.Registry) *Server {
	pol, ok := policy.Profile("dev")
	if !ok {
		panic("sim: there is no profile dev")
	}
	s := &Server{
		reg: reg, memories: map[entity.Ref]*entity.Memory{}, limited: limitedUsers{},
		partialTexts:    host.NewPartialTexts(host.NewPartialMemory(nil)),
		externalReplies: map[*entity.Method]func(proto.Message) proto.Message{},
		now:             scriptEpoch,
		policy:          &pol,
		tenant:          1,
		names:           map[string]string{},
		known:           map[entity.Tenant][]string{},
		print:           printer{conversations: map[uint64]string{}, tokens: map[string]string{}, users: map[uint64]string{}, start: scriptEpoch},
	}
	s.network.server = s
	s.stores = []*store{{network: &s.network, rows: NewModel(), to: entity.Shards, lastWrites: map[entity.Ref]uint64{}}}
	return s
}

// Now returns the server's simulated time.
func (s *Server) Now() time.Time { return s.now }

// WithView calls look with a View of the caller's user entity.
func (s *Server) WithView(who entity.Caller, look func(v *entity.View)) entity.Outcome {
	st := s.storeOf(who.Ref().Shard())
	s.network.begin("WithView")
	out := s.reg.WithView(st, who, s.queryEnv(st), look)
	s.network.end()
	s.traffic = s.network.traffic
	return out
}

// do runs one directive of a script.
func (s *Server) do(d *datadriven.TestData) (answer string, err error) {
	defer s.print.Reset()
	switch {
	case d.Cmd == "brief":
		s.print.brief = true
	case len(d.CmdArgs) == 0:
		return "", fmt.Errorf("%s needs an argument", d.Cmd)
	case d.Cmd == "advance":
		var by time.Duration
		if by, err = time.ParseDuration(d.CmdArgs[0].Key); err == nil {
			err = s.Advance(by)
		}
	case d.Cmd == "policy":
		return "", s.setPolicy(d.CmdArgs[0].Key, d.CmdArgs[1:])
	case d.Cmd == "assistants":
		s.policy.Assistants = nil
		for _, arg := range d.CmdArgs {
			s.policy.Assistants = append(s.policy.Assistants, Assistant(arg.Key))
		}
	case d.Cmd == "tenant":
		n, err := strconv.ParseUint(d.CmdArgs[0].Key, 10, 32)
		s.tenant = entity.Tenant(n)
		return "", err
	case d.Cmd == "sweep":
		err = s.Sweep(s.caller(d.CmdArgs[0].Key).Ref())
	case d.Cmd == "inside":
		s.Occupants = RoomOccupants{}
		for _, arg := range d.CmdArgs {
			s.Occupants[entity.Ref{}] = append(s.Occupants[entity.Ref{}], arg.Key)
		}
	case d.Cmd == "replay":
		err = s.replay(d)
	case d.Cmd == "outside":
		m := s.reg.ByName(d.CmdArgs[0].Key)
		if m == nil {
			return "", fmt.Errorf("unknown method %s", d.CmdArgs[0].Key)
		}
		reply := m.NewReply()
		s.SetExternalReply(m.Name, reply)
		err = s.parse(d, reply)
	default:
		err = s.call(d)
	}
	return s.print.String(), err
}

// Advance advances the time and fires timers.
func (s *Server) Advance(by time.Duration) error {
	s.now = s.now.Add(by)
	return s.fireTimers()
}

// RerunTimers runs every timer once, as a host does after its time was set back.
func (s *Server) RerunTimers() (err error) {
	var all []entity.DueTimer
	for shard := range uint16(entity.Shards) {
		err = errors.Join(err, entity.TimersAfter(s.storeOf(shard), shard, nil, func(d entity.DueTimer) bool {
			all = append(all, d)
			return true
		}))
	}
	for _, d := range all {
		out, failed := s.step(cmp.Or(d.Method(), "sweep"), d.Ref, func(m *entity.Memory) entity.Outcome { return m.Fire(s.reg, &d, s.env()) })
		s.tells = append(s.tells, out.Tells...)
		err = errors.Join(err, failed, s.deliver())
	}
	return err
}

// SetExternalReply sets the reply that an external service returns for a method.
func (s *Server) SetExternalReply(method string, reply proto.Message) {
	s.SetExternalHandler(method, func(proto.Message) proto.Message { return reply })
}

// SetExternalHandler is like SetExternalReply for a reply that depends on the request.
func (s *Server) SetExternalHandler(method string, handle func(req proto.Message) proto.Message) {
	s.externalReplies[s.reg.ByName(method)] = handle
}

// fireTimers runs the timers that are due, in the order of their times. It does not print the
// kernel's own sweeps.
func (s *Server) fireTimers() error {
	for last := (entity.DueTimer{}); ; {
		d, ok, err := s.due()
		switch {
		case err != nil || !ok:
			return err
		case d.Ref == last.Ref && d.At == last.At && d.Name() == last.Name():
			return fmt.Errorf("a timer of %s is still stored after it has fired", d.Method())
		}
		last = d
		out, err := s.step(cmp.Or(d.Method(), "sweep"), d.Ref, func(m *entity.Memory) entity.Outcome { return m.Fire(s.reg, &d, s.env()) })
		if err != nil {
			return err
		}
		if d.Method() == "" {
			continue
		}
		if !s.print.omits(d.Method()) {
			s.print.line("timer %s %s", s.print.ref(d.Ref), d.Method())
		}
		s.tells = append(s.tells, out.Tells...)
		s.print.tellOutcome(out)
		if err := s.deliver(); err != nil {
			return err
		}
	}
}

// due returns the earliest timer that is due.
func (s *Server) due() (first entity.DueTimer, ok bool, err error) {
	for shard := range uint16(entity.Shards) {
		_, err = entity.DueTimers(s.storeOf(shard), shard, s.now, func(d entity.DueTimer) bool {
			if !ok || d.At < first.At {
				first = d
				ok = true
			}
			return false
		})
		if err != nil {
			return first, ok, err
		}
	}
	return first, ok, nil
}

// setPolicy sets a profile and changes some of its keys.
func (s *Server) setPolicy(profile string, keys []datadriven.CmdArg) error {
	p, ok := policy.Profile(profile)
	if !ok {
		return fmt.Errorf("unknown profile %s", profile)
	}
	for _, key := range keys {
		if err := Override(&p, key.String()); err != nil {
			return err
		}
	}
	s.policy = &p
	return nil
}

// policyValue parses text as a value of the same type as like.
func policyValue(like any, text string) (any, error) {
	switch like.(type) {
	case int:
		return strconv.Atoi(text)
	case time.Duration:
		if text == "unlimited" {
			return policy.Unlimited, nil
		}
		return time.ParseDuration(text)
	case string:
		return text, nil
	default:
		return strconv.ParseBool(text)
	}
}

// caller returns the caller for a name like "alice/phone".
func (s *Server) caller(name string) entity.Caller {
	user, device, ok := strings.Cut(name, "/")
	if !ok {
		device = "phone"
	}
	s.registerUser(user)
	switch {
	case name == "app/key":
		return entity.KeyCaller(s.tenant, "shop", "")
	case name == "app/server":
		return entity.Caller{Tenant: s.tenant}
	case device == "key":
		return entity.KeyCaller(s.tenant, "shop", user)
	}
	return entity.UserCaller(s.tenant, user, device)
}

// call runs a method and delivers its tells.
func (s *Server) call(d *datadriven.TestData) error {
	m := s.reg.ByName(d.CmdArgs[0].Key)
	if m == nil {
		return fmt.Errorf("unknown method %s", d.CmdArgs[0].Key)
	}
	req := m.New()
	if err := s.parse(d, req); err != nil {
		return err
	}
	if s.intercept != nil {
		return s.intercept(d, m, req)
	}
	_, err := s.perform(d, m, req)
	return err
}

// perform runs the parsed call of a directive, and returns its outcome.
func (s *Server) perform(d *datadriven.TestData, m *entity.Method, req proto.Message) (entity.Outcome, error) {
	caller := s.caller(d.Cmd)
	s.registerUsers(req.ProtoReflect())
	c, refused := s.newCall(m, caller, req)
	if refused != nil {
		s.print.outcome(entity.Outcome{Err: refused})
		return entity.Outcome{Err: refused}, nil
	}
	out, err := s.run(c)
	if err != nil {
		return out, err
	}
	s.bindName(d, out.Reply)
	s.tells = append(s.tells, out.Tells...)
	if !d.HasArg("hold") {
		out.Tells = nil // Printed as they are delivered.
	}
	s.print.outcome(out)
	if d.HasArg("hold") {
		return out, nil
	}
	if err := s.deliver(); err != nil {
		return out, err
	}
	return out, s.fireTimers()
}

// newCall creates a call as the gateway would. Internal user methods are addressed to the caller's own
// entity.
func (s *Server) newCall(m *entity.Method, caller entity.Caller, req proto.Message) (*entity.Call, *entity.Error) {
	if m.Internal && m.On == pb.Kind_NAME || caller.Device == "server" || caller == (entity.Caller{Tenant: s.tenant}) {
		return s.reg.NewInternalCall(caller, req)
	}
	if m.Internal && m.On == pb.Kind_USER && !caller.IsTenant() {
		return &entity.Call{Method: m, To: caller.Ref(), Caller: caller, Req: req}, nil
	}
	return s.reg.NewCall(m, caller, req)
}

var (
	variablePattern = regexp.MustCompile(`\$[a-z0-9_]+`)
	repeatPattern   = regexp.MustCompile(`<(\d+)\*([^<>]*)>`)
)

// parse reads a request from a directive.
func (s *Server) parse(d *datadriven.TestData, req proto.Message) error {
	var unknown error
	text := variablePattern.ReplaceAllStringFunc(expandRepeats(d.Input), func(name string) string {
		value, ok := s.names[name]
		if !ok {
			unknown = fmt.Errorf("undefined name %s", name)
		}
		return value
	})
	if unknown != nil {
		return unknown
	}
	if err := prototext.Unmarshal([]byte(text), req); err != nil {
		return err
	}
	r := req.ProtoReflect()
	if id, ok := d.Arg("req"); ok {
		r.Set(r.Descriptor().Fields().ByName("request_id"), protoreflect.ValueOfString(expandRepeats(id.Vals[0])))
	}
	if field, ok := d.Arg("unknown"); ok {
		fd := r.Descriptor().Fields().ByName(protoreflect.Name(field.Vals[0]))
		r.Mutable(fd).Message().SetUnknown(protoreflect.RawFields{0xd2, 0x7d, 1, 'x'}) // Field 2010, one byte.
	}
	return nil
}

// expandRepeats expands <N*text>.
func expandRepeats(s string) string {
	return repeatPattern.ReplaceAllStringFunc(s, func(macro string) string {
		parts := repeatPattern.FindStringSubmatch(macro)
		n, err := strconv.Atoi(parts[1])
		if err != nil {
			return macro // There are too many digits, so the text stays as it is.
		}
		return strings.Repeat(parts[2], n)
	})
}

// registerUsers remembers the users that a request names.
func (s *Server) registerUsers(m protoreflect.Message) {
	m.Range(func(fd protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case fd.Name() == "user_id":
			s.registerUser(v.String())
		case fd.Name() == "user_ids":
			for i := range v.List().Len() {
				s.registerUser(v.List().Get(i).String())
			}
		}
		return true
	})
}

// registerUser remembers a user, so that their number can be printed as their name, and the number of
// a direct conversation as "alice+bob".
func (s *Server) registerUser(user string) {
	n := entity.UserNumber(s.tenant, user)
	if s.print.users[n] != "" {
		return
	}
	for _, other := range s.known[s.tenant] {
		s.print.conversations[entity.Secret{}.DirectNumber(s.tenant, user, other)] = min(user, other) + "+" + max(user, other)
	}
	s.known[s.tenant] = append(s.known[s.tenant], user)
	s.print.users[n] = user
}

func (s *Server) env() entity.Env {
	return entity.Env{
		Now:         s.now,
		SystemTime:  s.now.Add(s.Ahead),
		RestoredAt:  s.Restored,
		Policy:      s.policy,
		Incarnation: uint64(1 + s.Restored),
		Answers:     s.answers,
		Online:      s.Online,
		Rooms:       s.Occupants,

		PartialTexts: s.partialTexts,
	}
}

// Call runs a call, makes it durable and delivers its tells.
func (s *Server) Call(c *entity.Call) (entity.Outcome, error) {
	out, err := s.run(c)
	if err != nil {
		return out, err
	}
	s.tells = append(s.tells, out.Tells...)
	return out, s.deliver()
}

// run runs a call and makes it durable.
func (s *Server) run(c *entity.Call) (entity.Outcome, error) {
	c.Caller.Limited = s.limited[c.Caller.Ref()]
	s.now = s.now.Add(callDuration)
	defer func() { s.traffic = s.network.traffic }()
	if c.Method.ReadOnly() {
		st := s.storeOf(c.To.Shard())
		s.network.begin(c.Method.Name)
		defer s.network.end()
		return s.reg.Query(s.queryRows(st), c, s.queryEnv(st)), nil
	}
	return s.step(c.Method.Name, c.To, func(m *entity.Memory) entity.Outcome { return m.Step(s.reg, c, s.env()) })
}

// step runs a Step to completion, answering its asks and rerunning it as needed.
func (s *Server) step(method string, ref entity.Ref, step func(*entity.Memory) entity.Outcome) (entity.Outcome, error) {
	s.network.begin(method)
	defer s.network.end()
	s.answers = entity.Answers{}
	for {
		out, err := s.stepOnce(ref, step)
		if err != nil || out.Asks == nil {
			s.limited.update(out.Events)
			return out, err
		}
		if !s.print.omits(method) {
			s.print.asks(out.Asks)
		}
		if q := out.Asks[0]; q.Reservation != nil {
			if err := s.reserve(q); err != nil {
				return out, err
			}
		} else if refused := s.answer(s.storeOf(ref.Shard()), out.Asks); refused.Err != nil {
			return refused, nil
		}
		s.answers.Add(out.Asks)
	}
}

// reserve runs a reservation while the Step that made it waits.
func (s *Server) reserve(q *entity.PendingAsk) error {
	answers := s.answers
	method := s.network.method
	path := s.network.path
	out, err := s.step(q.Method.Name, q.To, func(m *entity.Memory) entity.Outcome { return m.Step(s.reg, q.Reservation, s.env()) })
	s.answers = answers
	s.network.method = method
	s.network.path = path
	s.tells = append(s.tells, out.Tells...)
	q.Answer(out.Reply, out.Err)
	return err
}

// answer resolves a Step's asks. An external ask fails unless the script has defined its reply.
func (s *Server) answer(st *store, questions []*entity.PendingAsk) entity.Outcome {
	var inside []*entity.PendingAsk
	for _, q := range questions {
		if handle := s.externalReplies[q.Method]; handle != nil {
			q.Answer(handle(q.Req), nil)
		} else if q.To.IsExternal() {
			q.Answer(nil, entity.ErrServerOverloaded)
		} else {
			inside = append(inside, q)
		}
	}
	return s.reg.Answer(s.queryRows(st), inside, s.queryEnv(st))
}

func (s *Server) queryRows(st *store) entity.Reader { return cmp.Or[entity.Reader](s.QueryRows, st) }

// stepOnce runs a Step with a warm and a cold cache, checks that the outcomes match, and commits the warm
// run's writes.
func (s *Server) stepOnce(ref entity.Ref, step func(*entity.Memory) entity.Outcome) (entity.Outcome, error) {
	warm := s.memories[ref]
	if warm == nil {
		warm = s.memory(ref)
		s.memories[ref] = warm
	}
	want := step(s.memory(ref))
	out := step(warm)
	if got, want := Format(out), Format(want); got != want {
		return out, fmt.Errorf("the outcomes with and without cached rows differ. With them:\n%swithout:\n%s", got, want)
	}
	if !sameRows(out.Writes, want.Writes) {
		return out, fmt.Errorf("the rows written with and without cached rows differ")
	}
	if err := warm.CheckFrozen(); err != nil {
		return out, err
	}
	if s.Tamper != nil {
		s.Tamper(s.network.method, &out)
		delete(s.memories, ref) // It has cached the original writes.
	}
	st := s.storeOf(ref.Shard())
	s.commit(st, out.Writes)
	if len(out.Writes) > 0 {
		st.lastWrites[ref] = st.revision
	}
	warm.MarkDurable(out.Version)
	s.partialTexts.Apply(slices.Concat(out.Signals, out.Events))
	for _, e := range slices.Concat(out.Events, out.Signals) {
		if s.OnEvent != nil {
			s.OnEvent(e)
		}
	}
	return out, nil
}

func (s *Server) memory(ref entity.Ref) *entity.Memory {
	m := entity.NewMemory(ref, func() (entity.Reader, func()) { return s.storeOf(ref.Shard()), func() {} })
	mutant.Activate(m, s.Mutant)
	return m
}

// sameRows compares two lists of writes. It ignores range deletions, because sweeps may depend on the
// cache.
func sameRows(a, b []entity.Write) bool {
	rows := func(writes []entity.Write) (all []byte) {
		for _, w := range writes {
			if w.End == nil {
				all = append(append(append(append(all, w.Key...), '='), w.Val...), 0)
			}
		}
		return all
	}
	return bytes.Equal(rows(a), rows(b))
}

// deliver delivers tells until there are none left, and prints their outcomes.
func (s *Server) deliver() error {
	for len(s.tells) > 0 {
		t := s.tells[0]
		s.tells = s.tells[1:]
		s.print.tell(t)
		out, err := s.step(t.Method(), t.Call.To, func(m *entity.Memory) entity.Outcome { return m.Receive(s.reg, t, s.env()) })
		if err != nil {
			return err
		}
		if (s.QueryRows != nil || s.Unreachable != nil) && out.Err != nil && out.Err.Code == entity.Overloaded {
			s.tells = slices.Insert(s.tells, 0, t)
			return nil
		}
		s.tells = append(s.tells, out.Tells...)
		s.print.tellOutcome(out)
		s.commit(s.storeOf(t.From.Shard()), t.Done())
		if _, err := s.step(t.Method(), t.Call.To, func(m *entity.Memory) entity.Outcome { return m.DeleteInboxRow(s.reg, t, s.env()) }); err != nil {
			return err
		}
	}
	return nil
}

// replayLimit is more than the number of events in a script.
const replayLimit = 1000

// replay prints what a device receives after it has missed events.
func (s *Server) replay(d *datadriven.TestData) error {
	if len(d.CmdArgs) < 2 {
		return fmt.Errorf("usage: replay USER LOG [after=SEQ]")
	}
	viewer := s.caller(d.CmdArgs[0].Key)
	ref := entity.User(s.tenant, d.CmdArgs[1].Key)
	if name, ok := s.names[d.CmdArgs[1].Key]; ok {
		id, err := strconv.ParseUint(name, 10, entity.NumberBits)
		if err != nil {
			return err
		}
		ref = entity.Conversation(s.tenant, id)
	}
	var after uint64
	if arg, ok := d.Arg("after"); ok {
		n, err := strconv.ParseUint(arg.Vals[0], 10, 64)
		if err != nil {
			return err
		}
		after = n
	}
	st := s.storeOf(ref.Shard())
	s.network.begin("subscribe")
	position := s.reg.Position(st, ref, viewer, s.policy, 1)
	s.network.end()
	if position.Err != nil {
		s.print.outcome(entity.Outcome{Err: position.Err})
		return nil
	}
	s.network.begin("replay")
	page := s.reg.Replay(st, ref, viewer, s.policy, after, replayLimit)
	s.network.end()
	if page.Err != nil {
		s.print.outcome(entity.Outcome{Err: page.Err})
		return nil
	}
	for _, e := range page.Events {
		s.print.line("%d %s%s%s", e.Seq, e.Type.Name, s.print.by(e.By), s.print.fields(e.Body))
	}
	s.print.line("head %d", position.Head)
	return nil
}
