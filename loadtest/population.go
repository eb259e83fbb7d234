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
	"kith/loadtest/talk"
)

// returnTimeout bounds the wait for those who come back. It is the longest time that a histogram holds.
const returnTimeout = time.Minute

// A society is a load whose people have several conversations on one connection, and come and go. They are new in each run, because
// their conversations would add up.
type society struct {
	*load
	hosts []*talk.Person // by their number; each has a connection

	// These are used only on the event loop.
	away  []*talk.Person // in the order in which they have left; they are not on their way back
	calls []result.Latency

	during func(context.Context) error // the measurement lasts until it returns, at least; may be nil
}

// newSociety starts a load without conversations.
func newSociety(s *Server, p Plan, people int) (*society, error) {
	if err := Fits(people); err != nil {
		return nil, err
	}
	l, err := newLoad(s, p, 0)
	if err != nil {
		return nil, err
	}
	l.fleet.letComeAndGo(s, people)
	l.society = &society{load: l, hosts: make([]*talk.Person, people)}
	return l.society, nil
}

// meet adds a conversation of people with these numbers: a direct one of two, or else a group. Its rules are those of the load with
// the changes that a function makes. Without any, all members write.
func (c *society) meet(members []int, change func(*talk.Rules)) *talk.Conversation {
	rules, names := *c.rules, make([]string, len(members))
	if rules.Senders = len(members); change != nil {
		change(&rules)
	}
	for i, n := range members {
		names[i] = c.name(n)
	}
	one := talk.NewConversation(&rules, len(c.all), names)
	for i, n := range members {
		if c.hosts[n] != nil {
			c.hosts[n].Also(one.People[i])
			continue
		}
		c.hosts[n] = one.People[i]
	}
	c.all = append(c.all, one)
	return one
}

func (c *society) name(n int) string { return fmt.Sprintf("%s%s-%05d", UserPrefix, c.rules.Run, n) }

// span returns the numbers from one up to, and without, another.
func span(from, to int) (numbers []int) {
	for n := from; n < to; n++ {
		numbers = append(numbers, n)
	}
	return numbers
}

// run makes the conversations, and then runs the load.
func (c *society) run(ctx context.Context) (*Report, error) {
	if err := c.found(ctx); err != nil {
		return nil, errors.Join(err, c.fleet.close())
	}
	return c.load.run(ctx)
}

// found makes the people and their conversations at the server, on connections of their own. First each conversation is begun by its
// first member, and then the others join.
func (c *society) found(ctx context.Context) error {
	for _, p := range c.hosts {
		token, err := c.server.Token(p.Name) // Not later: many would need the load's processor at the same moment.
		if err != nil {
			return err
		}
		p.Script = []talk.Step{{Frame: func(p *talk.Person, id uint32) ([]byte, error) { return p.Codec().Connect(id, token, p.Positions()...) }}}
	}
	if err := c.errands(ctx, "making chats", c.beginning); err != nil {
		return fmt.Errorf("make the conversations: %w", err)
	}
	if err := c.errands(ctx, "joining chats", c.joining); err != nil {
		return fmt.Errorf("join the conversations: %w", err)
	}
	return nil
}

// errands lets everybody connect, take some steps for each of their conversations, and disconnect.
func (c *society) errands(ctx context.Context, stage string, steps func(seat *talk.Person) []talk.Step) error {
	l, err := newLoad(c.server, c.plan, 0)
	if err != nil {
		return err
	}
	l.fleet.leave = true
	var people []*talk.Person
	for n, host := range c.hosts {
		p := talk.NewConversation(l.rules, n, []string{host.Name}).People[0]
		p.Script = slices.Clone(host.Script)
		for _, seat := range host.Seats() {
			p.Script = append(p.Script, steps(seat)...)
		}
		people = append(people, p)
	}
	return errors.Join(l.fleet.join(ctx, c.server, people, c.plan.Progress.Stage(stage, len(people))), l.fleet.close())
}

func (c *society) beginning(seat *talk.Person) []talk.Step {
	one := seat.Conversation()
	switch {
	case seat.Member() > 0 || len(one.People) == 1:
		return nil
	case len(one.People) == 2:
		return []talk.Step{as(seat, openDirect)}
	}
	req := &pb.CreateGroupRequest{RequestId: fmt.Sprint("load-", slices.Index(seat.Host().Seats(), seat)), Name: "load " + c.rules.Run, JoinRule: pb.JoinRule_OPEN}
	return []talk.Step{{
		Frame: func(p *talk.Person, id uint32) ([]byte, error) { return p.Codec().Call(id, "Groups.Create", req) },
		Reply: func(p *talk.Person, data []byte) error {
			resp := &pb.CreateGroupResponse{}
			err := p.Codec().Decode(data, resp)
			one.Is(resp.ConversationId)
			return err
		},
	}}
}

// joining also lets the second of a pair greet the first, so that the conversation has a message.
func (c *society) joining(seat *talk.Person) []talk.Step {
	one := seat.Conversation()
	switch {
	case seat.Member() == 0:
		return nil
	case len(one.People) > 2:
		return []talk.Step{as(seat, joinGroup)}
	}
	return []talk.Step{as(seat, openDirect), {Frame: func(p *talk.Person, id uint32) ([]byte, error) {
		return p.Codec().Call(id, "Messages.Send", &pb.SendRequest{ConversationId: one.ID(), RequestId: "hello", Content: pb.TextContent("Hello.")})
	}}}
}

// as returns a step that somebody else takes in the place of a person.
func as(p *talk.Person, s talk.Step) talk.Step {
	out := talk.Step{Frame: func(_ *talk.Person, id uint32) ([]byte, error) { return s.Frame(p, id) }}
	if s.Reply != nil {
		out.Reply = func(_ *talk.Person, data []byte) error { return s.Reply(p, data) }
	}
	return out
}

// connect connects everybody, and waits until they have a position in each conversation: a list of chats learns of one a moment
// after its reply, and without a position nobody could recover.
func (c *society) connect(ctx context.Context) error {
	if err := c.fleet.join(ctx, c.server, c.hosts, c.plan.Progress.Stage("connecting", len(c.hosts))); err != nil {
		return err
	}
	people := slices.DeleteFunc(c.people(), func(p *talk.Person) bool { return p.Channel() == "" })
	return c.expect(ctx, "have not been told of one of their conversations", func() int {
		people = slices.DeleteFunc(people, func(p *talk.Person) bool { return p.Position() != nil })
		return len(people)
	})
}

var errNotAll = errors.New("it is too slow, or hangs")

// expect waits until a function on the event loop counts nobody any more. Its error says what those whom it counts do.
func (c *society) expect(ctx context.Context, what string, count func() int) error {
	n := 0
	ok, err := c.await(ctx, returnTimeout, func() bool { n = count(); return n == 0 })
	if err == nil && !ok {
		return exit.Errorf(exit.Server, "%w: after %v, %d people %s", errNotAll, returnTimeout, n, what)
	}
	return err
}

// timed returns the histogram for a kind of call.
func (c *society) timed(prefix, row string) *hdrhistogram.Histogram {
	times := talk.NewHistogram()
	c.calls = append(c.calls, result.Latency{Prefix: prefix, Row: row, Histogram: result.Histogram{Histogram: times}})
	return times
}

// warm is called on the event loop when the measurement begins. The society may be nil, as in the next two methods.
func (c *society) warm() {
	if c == nil {
		return
	}
	for _, l := range c.calls {
		l.Histogram.Reset()
	}
	c.fleet.comings.back.Reset()
	c.fleet.comings.retries = 0
}

// gather waits for all that the schedule has begun. Then it brings back those who are away, without measuring them, so that the oracle
// can see that they have missed nothing.
func (c *society) gather(ctx context.Context) error {
	if c == nil {
		return nil
	}
	comings := c.fleet.comings
	if err := c.awaitBack(ctx, func(int) {}); err != nil {
		return err
	}
	if err := c.fleet.do(ctx, func() {
		c.calls = append(c.calls, result.Latency{Prefix: "back_", Row: "back and recovered after", Histogram: result.Histogram{Histogram: comings.back}})
		comings.back = talk.NewHistogram()
		c.recall()
	}); err != nil {
		return err
	}
	return c.awaitBack(ctx, func(int) {})
}

// awaitBack waits until all who are on their way back have caught up, and shows their number meanwhile. Whoever is connected in the end,
// but has not caught up, has lost messages.
func (c *society) awaitBack(ctx context.Context, shown func(missing int)) error {
	comings := c.fleet.comings
	late := c.expect(ctx, "could not connect again", func() int {
		shown(comings.missing - len(c.away))
		return comings.missing - len(c.away)
	})
	if !errors.Is(late, errNotAll) {
		return late
	}
	behind := 0
	if err := c.fleet.do(ctx, func() {
		late = fmt.Errorf("%w; it has turned somebody away %d times", late, comings.retries)
		for p, l := range comings.links {
			if l.visit != nil && p.Ready() {
				behind++
			}
		}
	}); err != nil || behind == 0 {
		return cmp.Or(err, late)
	}
	return exit.Errorf(exit.Wrong, "%d people are back, but after %v they still lack messages that were written while they were away", behind, returnTimeout)
}

// recall lets all come back who are away.
func (c *society) recall() {
	now := c.fleet.now()
	for _, p := range c.away {
		c.fleet.comings.come(p, now)
	}
	c.away = nil
}

// addTo waits for the last calls, and adds the society's own figures to a report.
func (c *society) addTo(ctx context.Context, r *Report) error {
	if c == nil {
		return nil
	}
	busy := slices.Clone(c.hosts)
	if err := c.expect(ctx, "have no answer to a call", func() int {
		busy = slices.DeleteFunc(busy, func(p *talk.Person) bool { return !p.Busy() })
		return len(busy)
	}); err != nil {
		return err
	}
	return c.fleet.do(ctx, func() {
		for _, l := range c.calls {
			r.Time(l.Prefix, l.Row, l.Histogram.Histogram)
		}
		if back := c.calls[len(c.calls)-1].Histogram.Count(); back > 0 {
			r.More.Row("people who came back", result.Count("returns", "", back), result.Cost("retries", "turned away", float64(c.fleet.comings.retries), result.Things))
			r.Checked = append(r.Checked, "Whoever came back has recovered every message, once and in order.")
		}
	})
}

// textOf returns a change of the rules that makes texts a part of their usual length, within the limits.
func textOf(part float64) func(*talk.Rules) {
	return func(r *talk.Rules) {
		r.TextBytes = min(max(int(part*float64(r.TextBytes)), oracle.MinTextBytes), MaxSize)
	}
}
