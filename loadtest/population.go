package loadtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith/actors/pb"
	"kith/loadtest/exit"
	"kith/loadtest/oracle"
	"kith/loadtest/result"
	"kith/loadtest/simclient"
)

// returnTimeout bounds the wait for those who come back. It is the longest time that a histogram holds.
const returnTimeout = time.Minute

// population is a load whose users have several conversations per connection, and may reconnect.
// Each run creates new users, so conversations do not accumulate.
type population struct {
	*load
	hosts []*simclient.User // by their number; each has a connection

	// These are used only on the event loop.
	away  []*simclient.User // in the order in which they have left; they are not on their way back
	calls []result.Latency

	during func(context.Context) error // the measurement lasts until it returns, at least; may be nil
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
	return l.population, nil
}

// addConversation adds a conversation of people with these numbers: a direct one of two, or else a group. Its rules are those of the load with
// the changes that a function makes. Without any, all members write.
func (pop *population) addConversation(members []int, change func(*simclient.Config)) *simclient.Conversation {
	rules, names := *pop.rules, make([]string, len(members))
	if rules.Senders = len(members); change != nil {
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

// span returns the numbers from one up to, and without, another.
func span(from, to int) (numbers []int) {
	for n := from; n < to; n++ {
		numbers = append(numbers, n)
	}
	return numbers
}

// run makes the conversations, and then runs the load.
func (pop *population) run(ctx context.Context) (*Report, error) {
	if err := pop.provision(ctx); err != nil {
		return nil, errors.Join(err, pop.pool.close())
	}
	return pop.load.run(ctx)
}

// provision makes the people and their conversations at the server, on connections of their own. First each conversation is begun by its
// first member, and then the others join.
func (pop *population) provision(ctx context.Context) error {
	for _, p := range pop.hosts {
		token, err := pop.server.Token(p.Name) // Not later: many would need the load's processor at the same moment.
		if err != nil {
			return err
		}
		p.Script = []simclient.Step{{Frame: func(p *simclient.User, id uint32) ([]byte, error) {
			return p.Codec().Connect(id, token, p.Positions()...)
		}}}
	}
	if err := pop.runSetupSteps(ctx, "making chats", pop.createSteps); err != nil {
		return fmt.Errorf("make the conversations: %w", err)
	}
	if err := pop.runSetupSteps(ctx, "joining chats", pop.joinSteps); err != nil {
		return fmt.Errorf("join the conversations: %w", err)
	}
	return nil
}

// runSetupSteps lets everybody connect, take some steps for each of their conversations, and disconnect.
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
	req := &pb.CreateGroupRequest{RequestId: fmt.Sprint("load-", slices.Index(member.Host().Memberships(), member)), Name: "load " + pop.rules.Run, JoinRule: pb.JoinRule_OPEN}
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

// joinSteps also lets the second of a pair greet the first, so that the conversation has a message.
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

// as returns a step that somebody else takes in the place of a person.
func as(p *simclient.User, s simclient.Step) simclient.Step {
	out := simclient.Step{Frame: func(_ *simclient.User, id uint32) ([]byte, error) { return s.Frame(p, id) }}
	if s.Reply != nil {
		out.Reply = func(_ *simclient.User, data []byte) error { return s.Reply(p, data) }
	}
	return out
}

// connect connects everybody, and waits until they have a position in each conversation: a list of chats learns of one a moment
// after its reply, and without a position nobody could recover.
func (pop *population) connect(ctx context.Context) error {
	if err := pop.pool.join(ctx, pop.server, pop.hosts, pop.plan.Progress.Stage("connecting", len(pop.hosts))); err != nil {
		return err
	}
	people := slices.DeleteFunc(pop.users(), func(p *simclient.User) bool { return p.Channel() == "" })
	return pop.expect(ctx, "have not been told of one of their conversations", func() int {
		people = slices.DeleteFunc(people, func(p *simclient.User) bool { return p.Position() != nil })
		return len(people)
	})
}

var errNotAll = errors.New("it is too slow, or hangs")

// expect waits until a function on the event loop counts nobody any more. Its error says what those whom it counts do.
func (pop *population) expect(ctx context.Context, what string, count func() int) error {
	n := 0
	ok, err := pop.await(ctx, returnTimeout, func() bool { n = count(); return n == 0 })
	if err == nil && !ok {
		return exit.Errorf(exit.Server, "%w: after %v, %d people %s", errNotAll, returnTimeout, n, what)
	}
	return err
}

// histogramFor returns the histogram for a kind of call.
func (pop *population) histogramFor(prefix, row string) *hdrhistogram.Histogram {
	times := simclient.NewHistogram()
	pop.calls = append(pop.calls, result.Latency{Prefix: prefix, Row: row, Histogram: result.Histogram{Histogram: times}})
	return times
}

// onMeasureStart is called on the event loop when the measurement begins. The population may be nil, as in the next two methods.
func (pop *population) onMeasureStart() {
	if pop == nil {
		return
	}
	for _, l := range pop.calls {
		l.Histogram.Reset()
	}
	pop.pool.reconnector.back.Reset()
	pop.pool.reconnector.retries = 0
}

// awaitScheduled waits for all that the schedule has begun. Then it brings back those who are away, without measuring them, so that the oracle
// can see that they have missed nothing.
func (pop *population) awaitScheduled(ctx context.Context) error {
	if pop == nil {
		return nil
	}
	comings := pop.pool.reconnector
	if err := pop.awaitBack(ctx, func(int) {}); err != nil {
		return err
	}
	if err := pop.pool.do(ctx, func() {
		pop.calls = append(pop.calls, result.Latency{Prefix: "back_", Row: "back and recovered after", Histogram: result.Histogram{Histogram: comings.back}})
		comings.back = simclient.NewHistogram()
		pop.reconnectAll()
	}); err != nil {
		return err
	}
	return pop.awaitBack(ctx, func(int) {})
}

// awaitBack waits until all who are on their way back have caught up, and shows their number meanwhile. Whoever is connected in the end,
// but has not caught up, has lost messages.
func (pop *population) awaitBack(ctx context.Context, shown func(missing int)) error {
	comings := pop.pool.reconnector
	late := pop.expect(ctx, "could not connect again", func() int {
		shown(comings.missing - len(pop.away))
		return comings.missing - len(pop.away)
	})
	if !errors.Is(late, errNotAll) {
		return late
	}
	behind := 0
	if err := pop.pool.do(ctx, func() {
		late = fmt.Errorf("%w; it has turned somebody away %d times", late, comings.retries)
		for p, l := range comings.links {
			if l.attempt != nil && p.Ready() {
				behind++
			}
		}
	}); err != nil || behind == 0 {
		return cmp.Or(err, late)
	}
	return exit.Errorf(exit.Wrong, "%d people are back, but after %v they still lack messages that were written while they were away", behind, returnTimeout)
}

// reconnectAll lets all come back who are away.
func (pop *population) reconnectAll() {
	now := pop.pool.now()
	for _, p := range pop.away {
		pop.pool.reconnector.reconnect(p, now)
	}
	pop.away = nil
}

// addTo waits for the last calls, and adds the population's own figures to a report.
func (pop *population) addTo(ctx context.Context, r *Report) error {
	if pop == nil {
		return nil
	}
	busy := slices.Clone(pop.hosts)
	if err := pop.expect(ctx, "have no answer to a call", func() int {
		busy = slices.DeleteFunc(busy, func(p *simclient.User) bool { return !p.Busy() })
		return len(busy)
	}); err != nil {
		return err
	}
	return pop.pool.do(ctx, func() {
		for _, l := range pop.calls {
			r.Time(l.Prefix, l.Row, l.Histogram.Histogram)
		}
		if back := pop.calls[len(pop.calls)-1].Histogram.Count(); back > 0 {
			r.More.Row("people who came back", result.Count("returns", "", back), result.Cost("retries", "turned away", float64(pop.pool.reconnector.retries), result.Things))
			r.Checked = append(r.Checked, "Whoever came back has recovered every message, once and in order.")
		}
	})
}

// textOf returns a change of the rules that makes texts a part of their usual length, within the limits.
func textOf(part float64) func(*simclient.Config) {
	return func(r *simclient.Config) {
		r.TextBytes = min(max(int(part*float64(r.TextBytes)), oracle.MinTextBytes), MaxSize)
	}
}
