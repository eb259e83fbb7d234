package loadtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/actors/pb"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

// returnTimeout limits the wait for reconnecting users. It equals the histograms' maximum value.
const returnTimeout = time.Minute

// population is a load whose users have several conversations per connection, and may reconnect.
// Each run creates new users, so conversations do not accumulate.
type population struct {
	*load
	hosts   []*simclient.User // the connection owners, by user index
	backend *backend          // nil unless the plan has backend calls

	// These are used only on the event loop.
	away  []*simclient.User // offline users not yet reconnecting, oldest first
	calls []result.Latency

	overload overloadStats

	during func(context.Context) error // optional; runs during the measurement and may extend it
}

// newPopulation starts a load without conversations.
func newPopulation(s *Server, p Plan, people int) (*population, error) {
	if err := CheckConnectionLimit(people); err != nil {
		return nil, err
	}
	l, err := newLoad(s, p, 0)
	if err != nil {
		return nil, err
	}
	l.pool.startReconnector(s, people)
	l.population = &population{load: l, hosts: make([]*simclient.User, people)}
	l.population.overload.rejected = map[string]int{}
	l.rules.Rejected = l.population.countRejected
	return l.population, nil
}

// addConversation adds a conversation between the users with the given indexes: direct for two users,
// otherwise a group. By default all members send; change, if not nil, adjusts the configuration.
func (pop *population) addConversation(members []int, change func(*simclient.Config)) *simclient.Conversation {
	rules := *pop.rules
	names := make([]string, len(members))
	rules.Senders = len(members)
	if change != nil {
		change(&rules)
	}
	for i, n := range members {
		names[i] = pop.name(n)
	}
	one := simclient.NewConversation(&rules, len(pop.all), names)
	for i, n := range members {
		if pop.hosts[n] != nil {
			pop.hosts[n].AddMembership(one.Users[i])
			continue
		}
		pop.hosts[n] = one.Users[i]
	}
	pop.all = append(pop.all, one)
	return one
}

func (pop *population) name(n int) string {
	return fmt.Sprintf("%s%s-%05d", UserPrefix, pop.rules.Run, n)
}

// span returns the integers in [from, to).
func span(from, to int) (numbers []int) {
	for n := from; n < to; n++ {
		numbers = append(numbers, n)
	}
	return numbers
}

// run provisions the conversations and runs the load.
func (pop *population) run(ctx context.Context) (*Report, error) {
	if err := pop.provision(ctx); err != nil {
		pop.closeBackend(ctx)
		return nil, errors.Join(err, pop.pool.close())
	}
	return pop.load.run(ctx)
}

// provision creates the users and conversations on the server, using temporary connections. The first
// member creates each conversation, and then the remaining members join.
func (pop *population) provision(ctx context.Context) error {
	if pop.server.Token == nil { // The server is not Kith.
		return pop.server.prepare(ctx, pop.hosts)
	}
	for _, p := range pop.hosts {
		token, err := pop.server.Token(p.Name) // Sign now to avoid a CPU spike during mass reconnects.
		if err != nil {
			return err
		}
		p.Script = []simclient.Step{{Frame: func(p *simclient.User, id uint32) ([]byte, error) {
			return p.Codec().Connect(id, token, p.Positions()...)
		}}}
	}
	if err := pop.runSetupSteps(ctx, "creating chats", pop.createSteps); err != nil {
		return fmt.Errorf("create conversations: %w", err)
	}
	if err := pop.runSetupSteps(ctx, "joining chats", pop.joinSteps); err != nil {
		return fmt.Errorf("join the conversations: %w", err)
	}
	return nil
}

// runSetupSteps connects every user, runs steps for each of their conversations, and disconnects.
func (pop *population) runSetupSteps(ctx context.Context, stage string, steps func(member *simclient.User) []simclient.Step) error {
	l, err := newLoad(pop.server, pop.plan, 0)
	if err != nil {
		return err
	}
	l.pool.leave = true
	var people []*simclient.User
	for n, host := range pop.hosts {
		p := simclient.NewConversation(l.rules, n, []string{host.Name}).Users[0]
		p.Script = slices.Clone(host.Script)
		for _, member := range host.Memberships() {
			p.Script = append(p.Script, steps(member)...)
		}
		people = append(people, p)
	}
	return errors.Join(l.pool.join(ctx, pop.server, people, pop.plan.Progress.Stage(stage, len(people))), l.pool.close())
}

func (pop *population) createSteps(member *simclient.User) []simclient.Step {
	one := member.Conversation()
	switch {
	case member.Member() > 0 || len(one.Users) == 1:
		return nil
	case len(one.Users) == 2:
		return []simclient.Step{as(member, openDirect)}
	}
	req := &pb.CreateGroupRequest{
		RequestId: fmt.Sprint("load-", slices.Index(member.Host().Memberships(), member)),
		Name:      "load " + pop.rules.Run,
		JoinRule:  pb.JoinRule_OPEN,
	}
	return []simclient.Step{{
		Frame: func(p *simclient.User, id uint32) ([]byte, error) { return p.Codec().Call(id, "Groups.Create", req) },
		Reply: func(p *simclient.User, data []byte) error {
			resp := &pb.CreateGroupResponse{}
			err := p.Codec().Decode(data, resp)
			one.SetID(resp.ConversationId)
			return err
		},
	}}
}

// joinSteps returns the steps that join member's conversation. In a pair, they also send a greeting so
// that the conversation is not empty.
func (pop *population) joinSteps(member *simclient.User) []simclient.Step {
	one := member.Conversation()
	switch {
	case member.Member() == 0:
		return nil
	case len(one.Users) > 2:
		return []simclient.Step{as(member, joinGroup)}
	}
	return []simclient.Step{as(member, openDirect), {Frame: func(p *simclient.User, id uint32) ([]byte, error) {
		return p.Codec().Call(id, "Messages.Send", &pb.SendRequest{ConversationId: one.ID(), RequestId: "hello", Content: pb.TextContent("Hello.")})
	}}}
}

// as binds s to p, so that another User can run the step on p's behalf.
func as(p *simclient.User, s simclient.Step) simclient.Step {
	out := simclient.Step{Retries: s.Retries, Frame: func(_ *simclient.User, id uint32) ([]byte, error) { return s.Frame(p, id) }}
	if s.Reply != nil {
		out.Reply = func(_ *simclient.User, data []byte) error { return s.Reply(p, data) }
	}
	return out
}

// connect connects all users and waits until they have a position in every conversation. Chat lists update
// asynchronously, and recovery requires a position.
func (pop *population) connect(ctx context.Context) error {
	if err := pop.pool.join(ctx, pop.server, pop.hosts, pop.plan.Progress.Stage("ramping up", len(pop.hosts))); err != nil {
		return err
	}
	if pop.server.Token == nil { // Only Kith reports positions.
		return nil
	}
	people := slices.DeleteFunc(pop.users(), func(p *simclient.User) bool { return p.Channel() == "" })
	return pop.expect(ctx, "are still missing a conversation", func() int {
		people = slices.DeleteFunc(people, func(p *simclient.User) bool { return p.Position() != nil })
		return len(people)
	})
}

var errNotAll = errors.New("the server is too slow or unresponsive")

// expect polls count on the event loop until it returns zero. On timeout, the error reads "N users
// <what>".
func (pop *population) expect(ctx context.Context, what string, count func() int) error {
	n := 0
	ok, err := pop.await(ctx, returnTimeout, func() bool {
		n = count()
		return n == 0
	})
	if err == nil && !ok {
		return exit.Errorf(exit.Server, "%w: after %v, %d users %s", errNotAll, returnTimeout, n, what)
	}
	return err
}

// histogramFor registers and returns a latency histogram for one type of call.
func (pop *population) histogramFor(prefix, row string) *hdrhistogram.Histogram {
	times := simclient.NewHistogram()
	pop.calls = append(pop.calls, result.Latency{Prefix: prefix, Row: row, Histogram: result.Histogram{Histogram: times}})
	return times
}

// onMeasureStart discards the warm-up statistics. It runs on the event loop. pop may be nil.
func (pop *population) onMeasureStart() {
	if pop == nil {
		return
	}
	for _, l := range pop.calls {
		l.Histogram.Reset()
	}
	pop.pool.reconnector.back.Reset()
	pop.pool.reconnector.retries = 0
	clear(pop.overload.rejected)
}

// awaitScheduled waits for the scheduled reconnects. It then reconnects the remaining offline users,
// unmeasured, so that the oracle can verify their recovery. pop may be nil.
func (pop *population) awaitScheduled(ctx context.Context) error {
	if pop == nil {
		return nil
	}
	comings := pop.pool.reconnector
	if err := pop.awaitBack(ctx, func(int) {}); err != nil {
		return err
	}
	if err := pop.pool.do(ctx, func() {
		pop.calls = append(pop.calls, result.Latency{Prefix: "back_", Row: "recovery time", Histogram: result.Histogram{Histogram: comings.back}})
		comings.back = simclient.NewHistogram()
		pop.reconnectAll()
	}); err != nil {
		return err
	}
	return pop.awaitBack(ctx, func(int) {})
}

// awaitBack waits until all reconnecting users have caught up, reporting progress to shown. A user who is
// connected but still behind at the timeout has lost messages.
func (pop *population) awaitBack(ctx context.Context, shown func(missing int)) error {
	comings := pop.pool.reconnector
	late := pop.expect(ctx, "could not reconnect", func() int {
		shown(comings.missing - len(pop.away))
		return comings.missing - len(pop.away)
	})
	if !errors.Is(late, errNotAll) {
		return late
	}
	behind := 0
	if err := pop.pool.do(ctx, func() {
		late = fmt.Errorf("%w; the server rejected %d attempts", late, comings.retries)
		for p, l := range comings.links {
			if l.attempt != nil && p.Ready() {
				behind++
			}
		}
	}); err != nil || behind == 0 {
		return cmp.Or(err, late)
	}
	return exit.Errorf(exit.Wrong, "%d users reconnected, but after %v are still missing messages sent while they were offline", behind, returnTimeout)
}

// reconnectAll reconnects all offline users.
func (pop *population) reconnectAll() {
	now := pop.pool.now()
	for _, p := range pop.away {
		pop.pool.reconnector.reconnect(p, now)
	}
	pop.away = nil
}

// addTo waits for pending calls and adds the call and reconnect metrics to r. pop may be nil.
func (pop *population) addTo(ctx context.Context, r *Report) error {
	if pop == nil {
		return nil
	}
	busy := slices.Clone(pop.hosts)
	if err := pop.expect(ctx, "are still waiting for a response", func() int {
		busy = slices.DeleteFunc(busy, func(p *simclient.User) bool { return !p.Busy() })
		if pop.backend != nil && pop.backend.pending > 0 {
			return len(busy) + 1
		}
		return len(busy)
	}); err != nil {
		return err
	}
	return pop.pool.do(ctx, func() {
		for _, l := range pop.calls {
			r.Time(l.Prefix, l.Row, l.Histogram.Histogram)
		}
		if pop.plan.Edits > 0 {
			r.Checked = append(r.Checked, "Every edit was delivered to all members exactly once and in order.")
		}
		if pop.plan.Overload || len(pop.overload.rejected) > 0 {
			pop.overload.addTo(r)
		}
		if back := pop.calls[len(pop.calls)-1].Histogram.Count(); back > 0 {
			r.More.Row("reconnects",
				result.Count("returns", "", back),
				result.Cost("retries", "rejected attempts", float64(pop.pool.reconnector.retries), result.Things))
			r.Checked = append(r.Checked, "Every reconnected user recovered all missed messages exactly once and in order.")
		}
	})
}

// textOf returns an option that multiplies the message size by part, clamped to the valid range.
func textOf(part float64) func(*simclient.Config) {
	return func(r *simclient.Config) {
		r.TextBytes = min(max(int(part*float64(r.TextBytes)), oracle.MinTextBytes), MaxSize)
	}
}
